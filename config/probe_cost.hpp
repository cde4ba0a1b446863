// The CPU time that a probe takes on a probe thread.
#pragma once

#include "config/check.hpp"

namespace fairway {

/// An estimate by the type of the check, close to the figures of tests/bench/health.py. A type that
/// may negotiate TLS is assumed to do so.
Duration probe_cost(const Check& check);

} // namespace fairway
