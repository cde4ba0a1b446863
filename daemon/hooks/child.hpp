// One hook as the helper runs it: a child in a process group of its own, its input, its output, its deadline.
#pragma once

#include "daemon/hooks/helper.hpp"
#include "policies/timeouts.hpp"

#include <sys/wait.h>

#include <functional>

namespace fairway::daemon {

class HookChild {
  public:
    using Clock = std::chrono::steady_clock;
    static constexpr Duration grace = policies::hook_killed_after; ///< time to release a lock, not to finish

    /// Forks; a failure to is its end. The child calls `announce` with its process group before the hook
    /// runs, so that the daemon can end that group whenever the helper dies.
    HookChild(HookJob job, const std::function<void(pid_t)>& announce);

    pid_t pid() const { return pid_; }
    int input() const { return input_.fd(); }   ///< to poll for writing; -1 once all is written
    int output() const { return output_.fd(); } ///< to poll for reading; -1 once closed
    Clock::time_point deadline() const { return deadline_; }

    /// When progress() will return something; the end of time while there is no news.
    Clock::time_point progress_due() const {
        return progress_.empty() ? Clock::time_point::max() : next_report_;
    }
    /// The newest line `FAIRWAY_PROGRESS=TEXT` since the last call, at most once a second.
    std::optional<HookEnd> progress();

    void feed();
    void drain();
    void overdue(); ///< at its deadline: TERM, then KILL
    HookEnd reaped(int wait_status);
    HookEnd not_started() const;
    void abandon(int signal) const; ///< to the whole group

  private:
    [[noreturn]] void become(int in, int out) const;
    void take_progress();

    HookJob job_;
    pid_t pid_ = -1;
    Descriptor input_, output_;
    std::size_t fed_ = 0;
    std::string tail_;
    std::string progress_;
    Clock::time_point next_report_{};
    Clock::time_point deadline_;
    int terms_ = 0; ///< how often the deadline has passed
    std::string error_;
};

} // namespace fairway::daemon
