// The hooks of a service: the shipped ones that `use` selects, and the operator's own.
#pragma once

#include "config/load/draft.hpp"

namespace fairway::load {

void read_hooks(const Mapping& service, Draft& d, Binding& b);

} // namespace fairway::load
