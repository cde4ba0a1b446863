// These functions tell whether a service, or another one of its database, would fail over without an operator
// (L15).
#pragma once

#include "policies/service/service.hpp"

namespace fairway::policies {

/// Whether the gate would ask an operator if the failover started now.
bool failover_would_ask(const ServiceState& s, const ServiceContext& c, EndpointIndex to);

/// The service has an outage, and needs no approval for its failover.
bool starts_automatically(const ServiceState& s, const ServiceContext& c);

/// Another service of the same database has a switch, or would move it now without asking anybody.
bool another_moves_it(const ServiceState& s, const ServiceContext& c);

} // namespace fairway::policies
