// Standing decisions as lines of the file `serials`. Older versions skip these lines.
//
//     service "TITLE" "PLACE" "FROZEN CNAME" "FROZEN ADDRESSES"
//     site "DATACENTER" in|out|configured "DRAINED ADDRESSES" "SOURCE" "RESOLVED ADDRESSES"
#pragma once

#include "policies/zones/standing.hpp"

#include <string>

namespace fairway::daemon {

std::string standing_text(const policies::StandingDecisions& decisions);
policies::StandingDecisions parse_standing(const std::string& text); ///< skips lines that it cannot read

} // namespace fairway::daemon
