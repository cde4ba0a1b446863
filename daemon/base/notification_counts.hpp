// The counters of one Alertmanager or webhook.
#pragma once

#include <cstdint>
#include <string>

namespace fairway::daemon {

struct NotificationCounts {
    std::string via, host;
    std::uint64_t sent = 0;    ///< messages that were accepted
    std::uint64_t failed = 0;  ///< attempts
    std::uint64_t dropped = 0; ///< transitions that were given up
};

} // namespace fairway::daemon
