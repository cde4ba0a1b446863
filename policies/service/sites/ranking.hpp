// The stage that ranks the sites of a service for the time in which none is healthy (L8).
#pragma once

#include "policies/service/service.hpp"

namespace fairway::policies {

void rank_sites(Turn& t);

/// Whether the ranking may choose the answer. It may not if a key, a group, an approval or a hook decides.
bool is_ranked(const Service& service);

/// Returns the last good sites, with those that one fault of a shared store has failed together with them.
std::vector<EndpointIndex> last_good_sites(const ServiceState& s, const ServiceContext& c);

/// Whether this node lacks a majority, and only timeouts of their stores speak against the sites that it
/// answers.
bool answers_unreached_stores(const ServiceState& s, const ServiceContext& c);

} // namespace fairway::policies
