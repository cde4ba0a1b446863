// These functions decide which sites are answered although they are not fit (L8, L10). A move to such a site
// may need approval, so they ask the safety gate.
#pragma once

#include "policies/service/service.hpp"

namespace fairway::policies {

/// Sets `last_resort` of the waiting endpoints that are needed, or that have clients. `needed`: all are.
void use_last_resorts(Turn& t, bool needed);

/// Whether the safety gate would ask an operator before the latch moves there.
bool move_needs_approval(const ServiceState& s, const ServiceContext& c, EndpointIndex to);

/// Leaves only the candidates of the best class usable.
std::vector<Candidate> in_best_class(std::vector<Candidate> list, const ServiceState& s,
                                     const ServiceContext& c);

} // namespace fairway::policies
