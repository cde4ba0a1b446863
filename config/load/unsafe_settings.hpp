// Valid settings that would harm clients or data. check-config and a reload refuse them, and a start loads them
// (Diagnostics::unsafe).
#pragma once

#include "config/load/binding.hpp"

namespace fairway::load {

/// Reports the unsafe services, and restricts them. The groups and the zones must have been read.
void review_unsafe_services(Binding& b);

/// Reports a name server that could not tell its own isolation from the loss of other datacenters (L4).
void review_missing_references(Binding& b);

/// Makes the hooks of an unsafe service need approval, and its failback manual.
void restrict_service(Service& s);

} // namespace fairway::load
