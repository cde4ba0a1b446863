// Whether the primary of a service may have been replaced while this node had no news (L27, L30).
#pragma once

#include "policies/service/service.hpp"

namespace fairway::policies {

/// Probes show that no database there has been promoted. That of a cold standby may be stopped.
bool is_seen_as_standby(const SiteClaim& site, const ServiceState& s, const ServiceContext& c);
/// Only a hook can replace the primary without an operator.
bool may_be_failed_over(const ServiceState& s, const ServiceContext& c);

/// The claim has ended. An isolated node believes no timeout (L4), but here it has to: a fence looks the
/// same. A verdict that only rests on earlier probes is no break.
bool is_broken(const SiteClaim& site, const ServiceContext& c);

} // namespace fairway::policies
