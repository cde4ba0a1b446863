// Whether an endpoint works, by its probes alone, and whether it has done so without a break (L10).
// policies/service/sites/delays.hpp decides when one that has failed gets traffic again.
#pragma once

#include "policies/service/stage.hpp"

namespace fairway::policies {

/// Whether an endpoint has had enough working addresses at all times since it was last healthy (L10).
enum class Continuity : std::uint8_t {
    unknown,
    unbroken,
    bridged, ///< it has, but only with addresses that are in their hold-down
    broken,  ///< it has failed, and waits for its hold-down
};

/// review_work() writes this state.
struct WorkState {
    Readiness verdict = Readiness::undecided; ///< Only the probes count for it, and no delay does.
    Continuity continuity = Continuity::unknown;
    std::optional<Instant> since; ///< The last outage ended then.
};

/// Expects the assessment by the verdicts of the targets, and
/// replaces it if the endpoint is bridged.
void review_work(Turn& t, EndpointIndex e);

/// As if no target had to wait for `rise` and its hold-down.
Assessment working_assessment(const ServiceState& s, const ServiceContext& c, EndpointIndex e);
/// As if every target that passes for one node worked.
Assessment reached_assessment(const ServiceState& s, const ServiceContext& c, EndpointIndex e);
/// As if the targets had to wait only for `rise`.
Assessment risen_assessment(const ServiceState& s, const ServiceContext& c, EndpointIndex e);
bool has_risen(const ServiceState& s, const ServiceContext& c, EndpointIndex e);
/// A drained address keeps no endpoint in rotation, even if it is the only one that passes.
Assessment without_drained(Assessment a, const Endpoint& endpoint, const EndpointState& state);

/// Its agent requests no traffic, and no override has taken it out.
bool has_announced_drain(const ServiceState& s, const ServiceContext& c, EndpointIndex e);
/// It works, and waits for the hold-down after routine work: a rolling restart, or one while it had no
/// traffic.
bool recovers_from_routine_work(const EndpointState& state);

/// Only the hold-down of other nodes keeps it out, after a failure that this node's checks have not seen. If
/// a reload has brought those checks, the earlier ones have counted that failure already.
bool inherits_hold_down(const ServiceContext& c, EndpointIndex e);

} // namespace fairway::policies
