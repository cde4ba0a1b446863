// StartQueue: starts the probes of one thread no faster than that thread can finish them.
//
// It limits the work that is started per second, and not the number of probes in progress, because a probe
// that waits for an unreachable target costs nothing. Under overload the probes wait here in order, which
// stretches all intervals evenly. Belongs to the thread of its loop, and outlives its tickets.
#pragma once

#include "probes/async/loop.hpp"

#include <array>
#include <coroutine>
#include <list>

namespace fairway::probes {

class StartQueue {
  public:
    /// Highest first. `confirming` is a retest, or a probe that a decision waits for.
    enum class Priority : std::uint8_t { stateful, confirming, routine };

    /// `cpu_time` reads the CPU clock of the thread, by which the estimated costs are corrected.
    /// `waited` receives the delay of each probe that could not start at once.
    StartQueue(Loop& loop, std::function<Duration()> cpu_time, std::function<void(Duration)> waited)
        : loop_(loop), cpu_time_(std::move(cpu_time)), waited_(std::move(waited)) {}

    bool empty() const;

    /// The place of one member. `co_await ticket.wait(priority)` before each probe, and `finished()` after.
    class Ticket {
      public:
        Ticket(StartQueue& queue, Duration estimated_cost) : queue_(queue), cost_(estimated_cost) {}
        ~Ticket();
        Ticket(const Ticket&) = delete;
        Ticket& operator=(const Ticket&) = delete;

        struct Awaiter {
            Ticket& ticket;
            Priority priority;
            bool await_ready() const { return ticket.queue_.admit_at_once(ticket); }
            void await_suspend(std::coroutine_handle<> h) const { ticket.queue_.add(ticket, priority, h); }
            void await_resume() const noexcept {}
        };
        Awaiter wait(Priority priority) { return {*this, priority}; }

        /// Has no effect unless it is waiting with a lower priority.
        void raise_to(Priority priority);
        /// `abandoned`: the thread was too far behind to judge the probe's timeout.
        void finished(bool abandoned) {
            queue_.calibrate(cost_);
            queue_.adjust_spacing(abandoned);
        }

      private:
        friend class StartQueue;
        StartQueue& queue_;
        const Duration cost_;
        Priority priority_ = Priority::routine;
        std::coroutine_handle<> waiter_; ///< null unless it is waiting
        std::list<Ticket*>::iterator place_;
        Instant queued_{};
    };

  private:
    using Line = std::list<Ticket*>;

    Line& line(Priority p) { return lines_.at(static_cast<std::size_t>(p)); }
    bool spend(Duration estimated_cost);
    bool admit_at_once(const Ticket& ticket);
    void add(Ticket& ticket, Priority priority, std::coroutine_handle<> waiter);
    Line& next_line();
    void start_waiting();
    void schedule();
    void calibrate(Duration estimated_cost);
    void adjust_spacing(bool abandoned);

    Loop& loop_;
    std::function<Duration()> cpu_time_;
    std::function<void(Duration)> waited_;
    std::array<Line, 3> lines_;
    unsigned started_ = 0;
    Instant busy_until_{}; ///< when the thread will have done the work that was started
    double scale_ = 1;     ///< measured over estimated cost
    Duration estimated_{}; ///< of the probes that have finished since `cpu_before_` was read
    Duration cpu_before_{};
    /// The least time between two starts. A thread that gets little CPU time also uses little, so `scale_`
    /// does not show that.
    Duration spacing_{};
    Instant spaced_{}, last_abandoned_{};
    Loop::HandlePtr timer_;
};

} // namespace fairway::probes
