// Names as people write them, in the form in which resolvers ask for them.
#pragma once

#include "config/name.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace fairway::load {

/// The text with each label outside of ASCII as its xn-- form (RFC 5891; Unicode's UTS 46, as browsers have
/// it). Nothing if it holds what no name can: `why` says what, "has a no-break space (U+00A0), which nobody
/// sees".
std::optional<std::string> ascii_name(std::string_view text, std::string& why);

/// Name::parse of that. Relative to `origin`, if one is given. `why` is empty where the text simply is no
/// name.
std::optional<Name> parse_name(std::string_view text, std::string& why, const Name* origin = nullptr);

/// Has dots, and none at its end.
bool has_inner_dot(std::string_view name);

/// The name of something that people ask for, such as a service: a URL, a port or a blank is refused, too.
std::optional<Name> parse_host(std::string_view text, std::string& why);

} // namespace fairway::load
