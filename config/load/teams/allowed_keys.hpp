// The keys of a service that a team may set. Every other key is denied, including those of later versions.
#pragma once

#include "config/load/node.hpp"
#include "config/team.hpp"

#include <span>
#include <string_view>

namespace fairway::load {

/// Paths of the schema. Those below `checks.*` apply to a check that is written inside `application`.
std::span<const std::string_view> keys_for_teams();

/// Whether a team's service may have a check of this type, in its body or from a template.
bool is_check_type_for_teams(std::string_view type);

/// Reports each key and check that is denied or unknown, and removes it from the tree. No reader ever sees
/// it, because some readers open the files that a key names.
void remove_denied_keys(Node& service, TeamProblems& problems);

} // namespace fairway::load
