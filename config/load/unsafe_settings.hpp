// Valid settings that would harm clients or data. check-config and a reload refuse them, and a start loads
// them (Diagnostics::unsafe).
#pragma once

#include "config/load/binding.hpp"

namespace fairway::load {

/// Reports the unsafe services, and makes their hooks need approval and their failback manual. The groups and
/// the zones must have been read.
void review_unsafe_services(Binding& b);

/// Reports a name server that could not tell its own isolation from the loss of other datacenters (L4).
void review_missing_references(Binding& b);

} // namespace fairway::load
