// The past of the datacenters as one name server has observed it: its answers, and their health.
#pragma once

#include "config/time.hpp"

#include <array>
#include <compare>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace fairway::daemon {

/// The numbers are stored.
enum class SiteHealth : std::uint8_t { unknown, healthy, degraded, down, taken_out };
inline constexpr std::size_t site_health_states = 5;

struct TrafficKey {
    std::string service;    ///< Empty for a datacenter as a whole.
    std::string datacenter; ///< Empty for the static addresses of `on_all_down`.
    auto operator<=>(const TrafficKey&) const = default;
};
using NewAnswers = std::vector<std::pair<TrafficKey, std::uint64_t>>;

/// What has been observed since the previous sample.
struct TrafficSample {
    WallTime at{};
    bool after_gap = false; ///< Nothing was observed between the previous sample and `at`.
    NewAnswers answers{};
    /// Samples share the list for as long as the configuration has the same endpoints.
    std::shared_ptr<const std::vector<TrafficKey>> keys{};
    std::vector<SiteHealth> health{}; ///< Of each key, from `at` on.
};

/// The figures of a period, for one service or for all.
struct Traffic {
    struct Span {
        WallTime since{}, until{};
        SiteHealth health = SiteHealth::unknown;
    };
    struct Site {
        std::string datacenter;
        std::vector<std::uint64_t> answers{}; ///< For each step.
        std::uint64_t total = 0;
        std::vector<Span> spans{}; ///< They cover the period, the oldest first.
        std::array<Duration, site_health_states> time{};
    };

    WallTime since{}, until{};
    /// Answers are counted in whole steps, so they may include some time before and after the period.
    WallTime first_step{};
    std::chrono::milliseconds step{};
    std::size_t steps = 0;
    std::vector<Site> sites{}; ///< Sorted by name.
    std::uint64_t total = 0;

    double share(const Site& site) const {
        return total == 0 ? 0 : static_cast<double>(site.total) / static_cast<double>(total);
    }
};

} // namespace fairway::daemon
