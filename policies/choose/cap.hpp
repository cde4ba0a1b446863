// Caps on the share of a site, and where the traffic above them goes (L19).
#pragma once

#include <optional>
#include <span>
#include <vector>

namespace fairway::policies {

/// The largest share that one cause allows, by endpoint.
using Caps = std::vector<double>;

/// `shares` sum to 1. Each site has the lowest of its caps, and the excess goes to the sites with room: in
/// proportion, or with `in_turn` to the next one. While there is no room, the causes yield in the order in
/// which they are given, each only as far as it must. The last one allows `shares`. Unset: nothing moves.
std::optional<std::vector<double>> redistributed(std::span<const double> shares,
                                                 const std::vector<Caps>& causes, bool in_turn);

} // namespace fairway::policies
