// The text of a page. It stands in for all alarms of its incident, so it names what they name.
#pragma once

#include "policies/incidents/report.hpp"

#include <map>
#include <string>

namespace fairway::policies {

struct PageText {
    std::string summary;     ///< one line
    std::string description; ///< several lines; each command stands on its own
    std::string command;     ///< the next one to run; never one that accepts a risk without showing it
    std::string status_url, runbook_url;
};

/// The texts of Report::pages, by uid.
std::map<std::string, PageText> page_texts(const Report& report);

} // namespace fairway::policies
