// The hooks of a service: the shipped ones that `use` selects, and the operator's own.
#pragma once

#include "config/load/binding.hpp"

namespace fairway::load {

void read_hooks(const Mapping& service, Service& s, Binding& b);

/// Decides whether this name server runs the hooks, and checks that an automatic promotion is fenced.
void review_hooks(Service& s, const Place& place, Binding& b);

/// Warns of services whose shipped hooks would act on the servers of another database.
void review_sites_files(Binding& b);

} // namespace fairway::load
