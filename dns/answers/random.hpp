// The generator that draws answers: small, seeded, one a worker. Not for secrets.
#pragma once

#include "config/rendezvous.hpp"

#include <cstdint>

namespace fairway::dns {

__extension__ using uint128 = unsigned __int128;

/// Sebastiano Vigna's splitmix64: a counter and a mix, so every seed is a good one.
class Random {
  public:
    explicit Random(std::uint64_t seed) : state_(seed) {}

    std::uint64_t next() noexcept { return spread_bits(state_ += 0x9e3779b97f4a7c15); }

  private:
    std::uint64_t state_;
};

} // namespace fairway::dns
