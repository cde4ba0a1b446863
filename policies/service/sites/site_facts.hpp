// These functions state facts about one site that its probes show, and that many stages ask for.
#pragma once

#include "policies/service/service.hpp"

namespace fairway::policies {

/// The check reports the age of a cold standby's copy.
bool measures_copy(const MemberState& m);

/// The service has cold standbys, and its primary is not known to be in `e`.
bool is_cold(const ServiceState& s, const ServiceContext& c, EndpointIndex e);

/// The check of the copy that explains best why it is not ready; null: all are.
const MemberState* copy_culprit(const ServiceContext& c, EndpointIndex e);

bool none_fit(const ServiceState& s);

/// Whether these addresses are all of the endpoint's that could keep it in rotation. `healthy`: of its
/// healthy ones.
bool are_last_addresses(std::span<const IpAddress> gone, const Endpoint& endpoint, const Assessment* healthy);

/// Begin of the unbroken run of passes of everything the endpoint rests on.
Instant passing_since(const ServiceContext& c, EndpointIndex e);

/// A drill plays the endpoint lost, and may run nothing for it.
bool only_played(const ServiceContext& c, EndpointIndex e);

/// The application of `e` is DOWN and failing: one that passes in its hold-down is on its way back.
bool application_fails(const ServiceContext& c, EndpointIndex e);

/// Another service of its group is known not to be fit there.
inline bool group_fails(const EndpointState& e) { return e.group.verdict == Readiness::unready; }

/// Its application is down, or that of another service of its group.
inline bool application_is_down(const EndpointState& e) {
    return proven_application(e) == Readiness::unready || group_fails(e);
}

/// All databases there are down.
bool target_down(const ServiceContext& c, EndpointIndex to);

/// A target there refuses connections, so its machine runs.
bool refuses(const ServiceContext& c, EndpointIndex e);

/// What says something about a site from within: Prometheus tells what it heard there itself, wherever it
/// stands.
bool speaks_itself(const MemberState& m);

/// The application fails, and no operator has forced the site up (L19).
bool application_justifies_failover(const ServiceContext& c, EndpointIndex e);

/// Nothing that the service looks at in the site has answered for `fall` looks.
bool site_gone(const ServiceContext& c, EndpointIndex e);

/// The site is gone, and no machine there refuses connections either.
bool site_is_silent(const ServiceContext& c, EndpointIndex e);

} // namespace fairway::policies
