// The client of one query.
#pragma once

#include "config/address.hpp"

#include <cstdint>

namespace fairway::dns {

/// Who asks, and over what.
struct Client {
    enum class Transport : std::uint8_t { udp, tcp };
    IpAddress address;
    Transport transport = Transport::udp;
    std::uint16_t keepalive = 0; ///< of TCP: how long its connection may be idle, in 100 ms
    std::uint32_t now = 0;       ///< Unix time in seconds; cookies are dated
};

/// Whether the place of a query's client was known, if the answer depends on it.
enum class Location : std::uint8_t { not_needed, located, unlocated };

/// The counters of the services in one response (AnswerCounters), in the order of a chain of CNAMEs. 0: none.
using Answered = std::array<std::uint32_t, 2>;

} // namespace fairway::dns
