// Limits the requests of each team, so that a flood of one delays neither another team nor a decision. Any
// thread.
#pragma once

#include "daemon/base/clock.hpp"
#include "policies/teams/allowance.hpp"

#include <map>
#include <mutex>
#include <string>

namespace fairway::daemon {

class TeamAdmission {
  public:
    /// Of the 64 connections that remote control takes by default.
    static constexpr unsigned most_requests = 24;
    static constexpr double burst = 300, per_second = 10;

    /// Holds a team's place for the time of one request.
    class Ticket {
      public:
        Ticket(TeamAdmission& admission, const std::string& team) : mutex_(admission.mutex_) {
            const std::scoped_lock lock(mutex_);
            Use& use = admission.uses_[team];
            if (use.requests >= most_requests || !use.allowance.is_open(clock_now().mono)) return;
            use_ = &use;
            ++use.requests;
            use.allowance.spend(1, clock_now().mono);
        }
        Ticket(const Ticket&) = delete;
        Ticket& operator=(const Ticket&) = delete;
        ~Ticket() {
            const std::scoped_lock lock(mutex_);
            if (use_) --use_->requests;
        }

        explicit operator bool() const { return use_ != nullptr; }

        /// Counts a large request as so many more.
        void charge(double requests) {
            const std::scoped_lock lock(mutex_);
            use_->allowance.spend(requests, clock_now().mono);
        }

      private:
        friend TeamAdmission;
        struct Use {
            unsigned requests = 0;
            policies::Allowance allowance{burst, std::chrono::seconds(static_cast<int>(burst / per_second))};
        };
        std::mutex& mutex_;
        Use* use_ = nullptr;
    };

  private:
    std::mutex mutex_;
    std::map<std::string, Ticket::Use> uses_;
};

} // namespace fairway::daemon
