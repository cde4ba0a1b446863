// What a new process learns from the status of the one that it is about to replace.
#pragma once

#include "config/model.hpp"

#include <string>

namespace fairway::daemon {

/// Asks the running process at the control socket of `model`, and blocks until it has responded. Returns a
/// service whose automatic failover is pending there, or an empty string.
std::string service_with_pending_failover(const Model& model);

} // namespace fairway::daemon
