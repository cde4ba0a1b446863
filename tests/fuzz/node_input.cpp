// The input is one message from another node of the cluster.
#include "daemon/cluster/messages.hpp"
#include "tests/fuzz/parsers.hpp"

namespace fairway::fuzz {

std::size_t check_node(std::string_view input) {
    const Now now{.mono = Instant(std::chrono::hours(1)), .wall = WallTime(std::chrono::years(57))};
    const auto message = daemon::decode(input, now);
    if (!message || std::holds_alternative<daemon::NotKnown>(*message)) return 0;
    // Receivers compute the offset of the sender's clock as a Duration, which must not overflow.
    const auto check_clock = [&](WallTime clock) {
        require(clock > now.wall - std::chrono::years(290) && clock < now.wall + std::chrono::years(290),
                "the offset of a clock fits a Duration");
    };
    if (const auto* heartbeat = std::get_if<daemon::Heartbeat>(&*message)) check_clock(heartbeat->clock);
    // The first encoding normalizes the message: it drops unknown fields and clamps ages.
    const std::string normalized = daemon::encode(*message, now);
    const auto again = daemon::decode(normalized, now);
    require(again && again->index() == message->index(), "an encoded message can be decoded");
    require(daemon::encode(*again, now) == normalized, "a round trip does not change a message");
    return 1;
}

} // namespace fairway::fuzz
