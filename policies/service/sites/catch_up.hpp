// The stage that delays the return of a site until Cassandra has delivered the writes that it has missed
// (L14a).
#pragma once

#include "policies/service/stage.hpp"

namespace fairway::policies {

/// Part of an endpoint's state. Only this stage changes it, and the first three fields are stored.
struct CatchUp {
    bool away = false;              ///< The site has left the rotation, and its store keeps hints.
    bool waits = false;             ///< It may not return yet.
    std::optional<Instant> since{}; ///< It has worked, without an override, since then.
    bool store_fails = false;
    std::optional<Instant> store_failed{}; ///< Hints for it could last go unseen then.
};

/// Decides whether the endpoint waits. It expects `work` and `excluded` of this turn.
void review_catch_up(Turn& t, EndpointIndex e);
/// Notes which endpoints the plan of this turn leaves out of rotation.
void note_absences(Turn& t);

std::string catch_up_text(const ServiceState& s, const ServiceContext& c, EndpointIndex e);
std::optional<Alarm> catch_up_alarm(const ServiceState& s, const ServiceContext& c, EndpointIndex e);

} // namespace fairway::policies
