// An endpoint that has failed and works again waits for its hold-down and its damping (L5). These delays are
// a preference, and use_last_resorts() decides when they yield (L10).
#pragma once

#include "policies/health/damping.hpp"
#include "policies/service/stage.hpp"

namespace fairway::policies {

/// is_damped() and use_last_resorts() write this state. Overrides and other nodes call its functions.
struct Delays {
    Damping damping;
    std::optional<Instant> held_until{}; ///< Other nodes keep the endpoint out until then, because it flaps.
    std::optional<Instant> failing_since{}; ///< The present outage began then.
    /// No majority of the cluster has seen the last outage, so `damping` is not shared.
    bool is_lone = false;
    bool last_resort = false;      ///< The endpoint has failed, works again, and is used at once.
    bool last_resort_told = false; ///< That use has been logged.

    void hold_until(Instant end) { held_until = std::max(held_until.value_or(Instant{}), end); }
    bool binds_others() const { return damping.suppressed && !is_lone; }
    bool is_damping() const { return damping.suppressed || held_until; }
    /// Returns whether the endpoint was suppressed.
    void end_suppression() { damping.suppressed = false; }
    void end_damping() {
        damping = {.brief = damping.brief};
        held_until.reset();
    }
    void end_turn() { last_resort_told &= last_resort; }
};

/// The latch of the service is there, or that of its group's leader, which it is about to follow.
bool is_latched(const Turn& t, EndpointIndex e);

/// Measures the outages that damping counts, and forgets those that a majority has not confirmed.
void review_outage(Turn& t, EndpointIndex e);
/// It is healthy again, and stays out because it flaps. Notes the return otherwise.
bool is_damped(Turn& t, EndpointIndex e);
std::string suppressed_text(const ServiceContext& c, const EndpointState& state);

/// Whether nothing else keeps the service, or another one of its group, out of that datacenter.
bool waits_only_for_damping(const ServiceState& s, const ServiceContext& c, EndpointIndex e);

/// No endpoint is eligible, except for a stopgap.
bool lacks_site(const ServiceState& s, const ServiceContext& c);
/// An unchecked endpoint that is chosen last, such as a maintenance page.
bool is_stopgap(const Service& service, EndpointIndex e);

/// Damping delays a return, and a last resort has returned. The other nodes are told.
void end_damping(Turn& t, EndpointIndex e);

} // namespace fairway::policies
