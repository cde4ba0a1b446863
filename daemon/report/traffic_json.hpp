// The figures of a period as JSON, for GET /v1/traffic and for reports.
#pragma once

#include "daemon/base/traffic.hpp"

namespace fairway::daemon {

std::string traffic_json(const Traffic& traffic);

} // namespace fairway::daemon
