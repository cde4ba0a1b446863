// Whether a redirect stays at the target that was probed.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace fairway::probes {

/// Returns the path and query of an absolute `location` if it keeps the scheme, names one of `names`, and
/// names no port or one that the request asked for. `names` are HOST or HOST:PORT, as the request used them.
std::optional<std::string> path_at_target(std::string_view location, bool tls,
                                          std::span<const std::string> names, std::uint16_t port);

} // namespace fairway::probes
