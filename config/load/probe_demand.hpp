// How much probing a configuration asks for, and how many threads that takes.
#pragma once

#include "config/model.hpp"

namespace fairway::load {

struct Binding;

/// `probes.threads`, or without it as many as the estimated cost of the checks needs, up to `cores`.
unsigned probe_threads(const Model& model, unsigned cores);

/// Warns of checks that cannot keep their intervals.
void review_probe_demand(Binding& b);

} // namespace fairway::load
