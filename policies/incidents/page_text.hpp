// The text of a page. It stands in for all alarms of its incident, so it names what they name.
#pragma once

#include "policies/incidents/report.hpp"

#include <map>
#include <string>

namespace fairway::policies {

/// The texts of Report::pages, by uid.
std::map<std::string, PageText> page_texts(const Report& report);

} // namespace fairway::policies
