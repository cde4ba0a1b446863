// The rules for a datacenter whose databases have different system identifiers, such as shards (L16b).
#pragma once

#include "policies/service/database/site_data.hpp"

namespace fairway::policies {

/// Returns the databases of the required checks that report an identifier. The result is empty if there is
/// only one, and for a service with cold standbys.
std::vector<SiteDatabase> several_systems(const ServiceContext& c, EndpointIndex e);
/// Names the primaries of the followed datacenter of which `to` has no copy. The text is empty if it has all.
std::string missing_copies(const ServiceState& s, const ServiceContext& c, EndpointIndex to);
/// Names the primaries that `e` has lost while others still run there. The text is empty otherwise.
std::string partial_loss(const ServiceContext& c, EndpointIndex e);
/// Whether the latest probes have missed the primary of this system in `e`, whatever the other systems do.
bool is_system_lost(const ServiceContext& c, EndpointIndex e, const std::string& system);
/// Whether Fairway is promoting `e`, and each primary there replaces one that has ended in the followed
/// datacenter.
bool is_partly_promoted(const ServiceState& s, const ServiceContext& c, std::span<const SiteClaim> claims,
                        EndpointIndex e);

} // namespace fairway::policies
