// Which keys of a check apply to which types.
#pragma once

#include <string_view>

namespace fairway::load {

/// Returns true for an unknown type.
bool applies_to(std::string_view key, std::string_view type);

} // namespace fairway::load
