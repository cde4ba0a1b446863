// These functions present the endpoints of a service to the routing policies.
#pragma once

#include "policies/service/service.hpp"

namespace fairway::policies {

std::vector<Candidate> with_all_addresses(const ServiceState& s, const ServiceContext& c);

std::vector<Candidate> without_drained_addresses(std::vector<Candidate> list, const ServiceState& s);

std::vector<Candidate> candidates(const ServiceState& s, const ServiceContext& c);

} // namespace fairway::policies
