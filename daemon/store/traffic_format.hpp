// What the writer and the reader of traffic.db have in common.
#pragma once

#include "config/time.hpp"

#include <array>
#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace fairway::daemon {

inline std::filesystem::path traffic_file_beside(const std::filesystem::path& journal) {
    return journal.parent_path() / "traffic.db";
}

/// Each answer is counted at all resolutions.
struct TrafficResolution {
    std::chrono::milliseconds step, kept;

    WallTime step_of(WallTime t) const { return t - t.time_since_epoch() % step; }
};
inline constexpr std::array<TrafficResolution, 3> traffic_resolutions{
    {{1min, 2h}, {15min, 48h}, {2h, 35 * 24h}}};

/// A running daemon stores a sample at least this often.
inline constexpr std::chrono::milliseconds traffic_sample_every = 15s;

/// The answers of one step by the number of their series, in ascending order of that number.
using StepCounts = std::vector<std::pair<std::uint64_t, std::uint64_t>>;

/// Each pair becomes two LEB128 numbers: the distance from the previous series, and the count.
std::string pack_counts(const StepCounts& counts);
/// Stops after the series `last`, and at bytes that are cut off.
StepCounts unpack_counts(std::string_view bytes, std::uint64_t last = UINT64_MAX);

} // namespace fairway::daemon
