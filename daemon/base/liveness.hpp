// When the control thread last showed that it runs. It beats there, and any thread may read it without
// waiting.
#pragma once

#include "config/time.hpp"

#include <atomic>

namespace fairway::daemon {

class Liveness {
  public:
    /// As WatchdogSec of the systemd unit.
    static constexpr Duration stuck_after = 30s;

    explicit Liveness(Instant now) : last_(now) {}

    void beat(Instant now) { last_ = now; }
    bool is_stuck(Instant now) const { return now - last_.load() >= stuck_after; }

  private:
    std::atomic<Instant> last_;
};

} // namespace fairway::daemon
