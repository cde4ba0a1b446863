// The releases whose programs this one works with: as nodes of one cluster, in a takeover, and as the daemon
// of fairwayctl (docs/internals/formats.md).
#pragma once

#include <array>
#include <charconv>
#include <optional>
#include <string_view>

namespace fairway {

/// The previous release.
inline constexpr std::string_view oldest_supported_release = "0.6.0";

/// The numbers at the beginning of a version such as "0.6.0+20270104T120000.d11a66d".
inline std::optional<std::array<unsigned, 3>> release_of(std::string_view version) {
    std::array<unsigned, 3> numbers{};
    for (unsigned& number : numbers) {
        const auto [end, error] = std::from_chars(version.data(), version.data() + version.size(), number);
        if (error != std::errc{}) return std::nullopt;
        version.remove_prefix(static_cast<std::size_t>(end - version.data()));
        if (version.starts_with('.')) version.remove_prefix(1);
    }
    return numbers;
}

/// Every release begins its version with its numbers, so a version without them is not an old one.
inline bool is_too_old(std::string_view version) {
    const auto release = release_of(version);
    return release && release < release_of(oldest_supported_release);
}

} // namespace fairway
