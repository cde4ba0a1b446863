#include "daemon/store/traffic_format.hpp"

#include <optional>

namespace fairway::daemon {

namespace {

constexpr unsigned leb128_bits = 7;
constexpr std::uint64_t leb128_more = 1U << leb128_bits;

void append_leb128(std::string& bytes, std::uint64_t n) {
    for (; n >= leb128_more; n >>= leb128_bits) bytes += static_cast<char>(n % leb128_more + leb128_more);
    bytes += static_cast<char>(n);
}

std::optional<std::uint64_t> take_leb128(std::string_view& bytes) {
    std::uint64_t n = 0;
    for (unsigned shift = 0; shift < 64 && !bytes.empty(); shift += leb128_bits) {
        const std::uint64_t byte = static_cast<unsigned char>(bytes.front());
        bytes.remove_prefix(1);
        n |= (byte % leb128_more) << shift;
        if (byte < leb128_more) return n;
    }
    return std::nullopt;
}

} // namespace

std::string pack_counts(const StepCounts& counts) {
    std::string bytes;
    std::uint64_t previous = 0;
    for (const auto& [series, count] : counts) {
        append_leb128(bytes, series - std::exchange(previous, series));
        append_leb128(bytes, count);
    }
    return bytes;
}

StepCounts unpack_counts(std::string_view bytes, std::uint64_t last) {
    StepCounts counts;
    for (std::uint64_t series = 0; series < last;) {
        const auto distance = take_leb128(bytes);
        const auto count = take_leb128(bytes);
        if (!distance || !count) break;
        counts.emplace_back(series += *distance, *count);
    }
    return counts;
}

} // namespace fairway::daemon
