// $GENERATE of zone files: one line for many records, as BIND, Knot and PowerDNS know it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace fairway::load {

/// "1-254" or "0-100/2": the numbers that are put in the place of `$`.
struct GeneratedRange {
    std::uint32_t first = 0, last = 0, step = 1;
    std::uint64_t count() const { return (std::uint64_t{last} - first) / step + 1; }
};

/// One line makes at most so many records: a reverse zone of a /16.
inline constexpr std::uint64_t most_generated = 65536;
/// And all lines of a zone together.
inline constexpr std::uint64_t most_generated_in_all = 1'000'000;
/// And so much text, in MiB.
inline constexpr std::uint64_t most_generated_mib = 64;

std::optional<GeneratedRange> parse_range(std::string_view text);

/// The template with `$` as the number, and with ${OFFSET,WIDTH,BASE} as the number so written: BASE is d, o,
/// x or X, or n or N for hexadecimal digits in reverse order with dots between them. `\$` is a dollar sign.
/// Nothing where it is none of that, or where the number would be below 0 or beyond 32 bits.
std::optional<std::string> generated(std::string_view text, std::uint32_t number);

} // namespace fairway::load
