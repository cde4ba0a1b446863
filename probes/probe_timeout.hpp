// The timeout of a probe, which does not count the time that the probe waited for its own thread.
#pragma once

#include "probes/async/loop.hpp"
#include "probes/async/task.hpp"
#include "probes/checks/check.hpp"

#include <functional>

namespace fairway::probes {

struct ProbeTimeout {
    Instant deadline;
    Duration length;                   ///< as configured
    const Duration* stalled = nullptr; ///< as UvLoop::stalled(); null: not measured
    /// Called at `late` if the probe is still running. One timer serves both times in turn.
    std::function<void()> on_late{};
    Instant late{};
};

/// The finding of the probe, or after the timeout a failure for the reason that `silence` then has. The
/// outcome is unknown if the thread was too far behind to tell whether the target responded in time.
Task<Finding> limit_probe(Loop& loop, Task<Finding> probe, ProbeTimeout timeout, const Reason& silence);

/// The finding of a thread that was this far behind.
Finding behind_by(Duration late);

} // namespace fairway::probes
