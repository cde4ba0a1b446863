// Cold standbys (L16a): datacenters whose application, and possibly whose database, are down until the
// runbook starts them.
//
// The stateful checks with `max_lag` measure the copy of the data there. All other checks may fail.
#pragma once

#include "policies/service/stage.hpp"

#include <optional>
#include <string>

namespace fairway::policies {

/// watch_start() writes this state.
struct ColdStart {
    /// The site is a cold standby, or was one and its application has not passed since.
    bool pending = false;
    std::optional<Instant> since; ///< The site has been followed since then, and is still pending.
    std::optional<Instant> due;   ///< `start_timeout` ends then. It is unset while the promote hook runs.
};

/// It is cold, and no old primary that has yet to rejoin. All but the checks of its copy fail on purpose.
bool is_at_rest(const ServiceState& s, const ServiceContext& c, EndpointIndex e);

/// Whether the checks of the copy pass, whatever lag they report. Undecided: they have no recent result.
Readiness copy_verdict(const ServiceContext& c, EndpointIndex e);

/// A check of the copy, or a standby database, responds there.
bool copy_is_seen(const ServiceContext& c, EndpointIndex e);

/// A database there reports that it is primary, and has not been seen to stop.
bool claims_primary(const ServiceContext& c, EndpointIndex e);

/// It is a superseded primary whose data have not been replaced. A cold site without a running database
/// cannot show that it has rejoined. It keeps the mark, so that its claims stay stale, and may be promoted.
bool is_replaced(const ServiceState& s, const ServiceContext& c, EndpointIndex e);

/// With `standby: backup`: what a restore in `e` would lose, as a sentence.
std::string restore_loss(const ServiceContext& c, EndpointIndex e);

// ---- from the promotion to the first passing probe of the application

/// The stage that follows the start. It runs after the followed site is decided.
void watch_start(Turn& t);

/// The followed site was cold, and its application has not passed since.
bool has_not_started(const ServiceState& s);

/// The same, and `start_timeout` has not expired.
bool is_starting(const ServiceState& s, const ServiceContext& c);

/// Describes a site that has not started, for its alarm and for the status.
std::string start_text(const ServiceState& s, const ServiceContext& c);

/// The old site, as long as the answer stays there because the followed one is starting.
std::optional<EndpointIndex> answered_during_start(const Turn& t);

/// A switch has begun to stop the application in the followed site, and needs no operator.
bool is_stopped_by_switch(const ServiceState& s, const ServiceContext& c);

/// The same for a switch that loses no write.
bool is_stopped_by_switchover(const ServiceState& s, const ServiceContext& c);

} // namespace fairway::policies
