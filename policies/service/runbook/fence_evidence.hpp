// What the probes show of a switch between its fence and its promotion (L17a).
#pragma once

#include "policies/service/service.hpp"

namespace fairway::policies {

/// Whether the primary and the application of the lost datacenter have passed since the failover began.
bool source_has_returned(const Switch& w, const ServiceContext& c);

/// Whether `unfence` could start the old primary again, as far as the fence and its datacenter are concerned.
bool is_reversible(const Switch& w, const ServiceContext& c);

/// Whether the datacenter has returned, and its final position has not been seen on the target.
bool misses_last_writes(const Switch& w, const ServiceState& s, const ServiceContext& c);

/// Whether the lag blocks the failover no longer: the machine is off, so waiting saves no write, and the
/// target still has the data that was judged or approved when the fence began.
bool is_loss_settled(const Switch& w, const ServiceState& s, const ServiceContext& c);

} // namespace fairway::policies
