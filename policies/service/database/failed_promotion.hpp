// A hook that has failed although its database has become the primary (L18).
#pragma once

#include "policies/service/stage.hpp"

namespace fairway::policies {

/// The role does not show what the hook has left undone, so the failure outlasts its switch.
struct FailedPromotion {
    std::string switch_id;
    WallTime started{}; ///< The start of the switch distinguishes it from others with the same id.
    EndpointIndex from = 0, to = 0;
    std::string error;
    Instant since{};
    /// The record lapses then, because the hook had no effect. It is unset once this node follows `to`.
    std::optional<Instant> awaited_until;
};

/// Records how the promotion of a switch has ended, if it had one.
void note_promotion_result(ServiceState& s, const ServiceContext& c, const SwitchEnd& end);
/// Does the same with the ends that the nodes of a cluster share.
void adopt_promotion_result(ServiceState& s, const ServiceContext& c);
/// Ends the alarm on all nodes.
void end_failed_promotion(ServiceState& s, const ServiceContext& c, std::string why);
/// This stage ends the alarm when the primary has moved again.
void review_failed_promotion(Turn& t);
std::optional<Alarm> failed_promotion_alarm(const ServiceState& s, const ServiceContext& c);

} // namespace fairway::policies
