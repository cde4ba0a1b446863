#include "policies/choose/cap.hpp"

#include "policies/choose/shed.hpp"

#include <algorithm>
#include <numeric>

namespace fairway::policies {

namespace {

constexpr double rounding = 1e-9;

/// A site without a share gets nothing.
Caps lowest_caps(std::span<const double> shares, std::span<const Caps> causes) {
    Caps lowest;
    lowest.reserve(shares.size());
    for (const double share : shares) lowest.push_back(share > 0 ? 1 : 0);
    for (const Caps& caps : causes)
        for (std::size_t e = 0; e < lowest.size(); ++e) lowest[e] = std::min(lowest[e], caps[e]);
    return lowest;
}

double room_below(const Caps& caps) { return std::accumulate(caps.begin(), caps.end(), 0.0); }

} // namespace

std::optional<std::vector<double>> redistributed(std::span<const double> shares,
                                                 const std::vector<Caps>& causes, bool in_turn) {
    Caps caps = lowest_caps(shares, causes);
    const auto fits = [](double share, double cap) { return share <= cap + rounding; };
    if (std::ranges::equal(shares, caps, fits)) return std::nullopt;
    if (room_below(caps) > 1 - rounding) return within_limits(shares, caps, in_turn);
    for (std::size_t yielded = 1; yielded < causes.size(); ++yielded) {
        Caps remaining = lowest_caps(shares, std::span(causes).subspan(yielded));
        if (room_below(remaining) > 1 - rounding) {
            const double room = room_below(caps);
            for (double& cap : caps) cap /= room;
            return within_limits(caps, remaining, false);
        }
        caps = std::move(remaining);
    }
    return std::nullopt;
}

} // namespace fairway::policies
