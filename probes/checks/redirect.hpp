// Where a redirect leads, and whether that is the target that was probed.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace fairway::probes {

/// With percent signs for spaces, control characters and all that is not ASCII, as browsers send them.
std::string url_encoded(std::string_view text);

/// The absolute URL of a Location header (RFC 3986 section 5.2), or the header itself if it is none.
std::string resolved_location(std::string_view location, const std::string& base);

/// Returns the path and query of an absolute `location` if it keeps the scheme, names one of `names`, and
/// names no port or one that the request asked for. `names` are HOST or HOST:PORT, as the request used them.
std::optional<std::string> path_at_target(std::string_view location, bool tls,
                                          std::span<const std::string> names, std::uint16_t port);

} // namespace fairway::probes
