// approve --datacenter: approves all pending failovers from one datacenter, and accepts no further risk.
#pragma once

#include "daemon/ctl/command.hpp"

namespace fairway::ctl {

/// Returns `ok` if no failover that it has listed still needs approval.
int approve_datacenter(Context& c);

} // namespace fairway::ctl
