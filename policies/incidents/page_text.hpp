// The text of a page: what clients experience, a row for each affected site, and what stands in the way with
// its command.
#pragma once

#include "policies/incidents/site_rows.hpp"

#include <map>
#include <string>

namespace fairway::policies {

/// The texts of Report::pages, by uid.
std::map<std::string, PageText> page_texts(const Report& report, Figures figures = Figures::shown);

} // namespace fairway::policies
