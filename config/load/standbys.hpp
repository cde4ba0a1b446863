// What runs in the datacenters without the primary (L16a): the key `standby`, and its default.
#pragma once

#include "config/load/draft.hpp"

namespace fairway::load {

void read_standby(const Mapping& service, Draft& d, Binding& b);

/// Gives the services of each database the `standby` of its shipped hooks, unless the file sets another, and
/// checks that they agree. The groups must have been read.
void settle_standbys(Binding& b);

/// Whether a stateful check has `max_lag`. That of a backup need not be required.
bool limits_lag(const Service& s, const Model& model);

} // namespace fairway::load
