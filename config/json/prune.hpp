// Removes fields from JSON text, which is many times faster than parsing them.
#pragma once

#include <string>
#include <string_view>

namespace fairway {

/// `parent` is the name of the nearest enclosing field, or empty. Names are passed without unescaping.
using JsonFieldFilter = bool (*)(std::string_view parent, std::string_view name);

/// Keeps the fields for which `keep` is true. It validates nothing: that is left to the parser of the result.
std::string pruned_json(std::string_view text, JsonFieldFilter keep);

} // namespace fairway
