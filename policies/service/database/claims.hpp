// These functions collect what the databases of each site claim, and name those databases (L13).
#pragma once

#include "policies/service/service.hpp"

namespace fairway::policies {

std::vector<SiteClaim> claims_of(const ServiceState& s, const ServiceContext& c);

/// The targets of an endpoint's database, for whoever must stop it: those that last reported the primary
/// role, or else all of them. Empty if no check has an address.
std::string database_targets(const ServiceContext& c, EndpointIndex e);

/// What follows "the database": "10.1.0.7:5432 (east)", or "in east" if no check has an address.
std::string database_address(const ServiceContext& c, EndpointIndex e);

} // namespace fairway::policies
