// Reads traffic.db while the storage thread writes it. The graphs, the API and reports all get their figures
// here.
#pragma once

#include "daemon/base/traffic.hpp"

#include <filesystem>

namespace fairway::daemon {

struct TrafficQuery {
    WallTime since{}, until{}, now{};
    std::string service{}; ///< Its title, or empty for all services together.
};

/// The step is the finest that is still kept for `since`. While the daemon runs, a period that reaches the
/// present ends with the latest sample. Any thread may call this. Throws std::runtime_error.
Traffic read_traffic(const std::filesystem::path& file, const TrafficQuery& query);

} // namespace fairway::daemon
