// For scenarios in which a failover waits for minutes, and is to stay automatic.
#pragma once

#include <string>
#include <string_view>

namespace fairway::sim {

/// The configuration with a `max_lag` that covers the silence of the primary's datacenter (L16).
inline std::string with_long_lag(std::string yaml) {
    constexpr std::string_view usual = "max_lag: 10s";
    return yaml.replace(yaml.find(usual), usual.size(), "max_lag: 15m");
}

} // namespace fairway::sim
