// What an operator can copy from a report, read as `fairwayctl` would read it.
#pragma once

#include "policies/report/report.hpp"

#include <string>
#include <vector>

namespace fairway::sim {

/// Throws std::invalid_argument unless the whole line is a command that changes something.
policies::Command parse_command(const std::string& line);

/// The commands of the open incidents and their alarms that change something, each once and in their order.
/// With `service`, only those of its incidents.
std::vector<std::string> offered_commands(const policies::Report& report, const std::string& service = {});

inline bool accepts_risk(const std::string& line) {
    return line.find("--accept-") != line.npos || line.find("--force") != line.npos ||
           line.find("--without-cluster") != line.npos;
}

} // namespace fairway::sim
