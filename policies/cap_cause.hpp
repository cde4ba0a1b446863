// What keeps a site below the share that the policy alone would give it.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace fairway::policies {

enum class CapCause : std::uint8_t { none, load, drain, ramp, reported_weight, max_share };

/// Empty for `none`.
constexpr std::string_view to_string(CapCause cause) {
    constexpr std::array<std::string_view, 6> words{"",         "load", "drain", "ramp", "reported_weight",
                                                    "max_share"};
    return words.at(static_cast<std::size_t>(cause));
}

} // namespace fairway::policies
