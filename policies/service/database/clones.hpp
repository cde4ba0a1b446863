// Clones are separate databases with one system identifier, such as those made from one machine image (L15a).
//
// The positions of their primaries tell them apart. Those are not stored, and a lost primary reports none, so
// each service stores the result of the comparison.
#pragma once

#include "policies/service/stage.hpp"

namespace fairway::policies {

/// Whether two services that follow the same system are known to have separate databases.
bool are_clones(const ServiceState& s, const ServiceContext& c, const ServiceState& other);

/// Brings ServiceState::clones up to date.
void note_clones(Turn& t);

} // namespace fairway::policies
