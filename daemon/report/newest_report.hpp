// The newest report, as an immutable copy that any thread may read.
#pragma once

#include "daemon/base/control_thread.hpp"
#include "policies/report/report.hpp"

#include <array>
#include <mutex>
#include <string>

namespace fairway::daemon {

class NewestReport {
  public:
    /// A report in which nothing has happened is good for as long; members' last results are then this old at
    /// most.
    static constexpr Duration good_for = 1s;
    /// How long a reader waits for the control thread before it is given the last one with its age.
    static constexpr Duration patience = 2s;

    /// It runs in the control thread, and may reuse the entries of the earlier report.
    using Make = std::function<policies::Report(policies::Report earlier)>;
    using Clock = std::function<Now()>; ///< any thread

    NewestReport(ControlThread& control_thread, Make make, Clock clock)
        : control_(control_thread), make_(std::move(make)), clock_(std::move(clock)) {}

    void changed() { changed_ = true; }                                ///< something happened; control thread
    std::shared_ptr<const policies::Report> here() { return fresh(); } ///< control thread

    void discard() { made_.reset(); } ///< frees the report unless a reader has it; control thread

    struct Latest {
        std::shared_ptr<const policies::Report> report; ///< null only before the first
        Duration age{};
    };
    Latest latest(); ///< any thread but control
    /// The same as strangers are told it; made once for all of them. Any thread but control.
    Latest latest_for_strangers();

    /// A report that was given out, as JSON. Written once for as long as somebody is sent it. Any thread.
    std::shared_ptr<const std::string> json(const std::shared_ptr<const policies::Report>& report);

  private:
    using Ptr = std::shared_ptr<const policies::Report>;
    struct Written {
        std::weak_ptr<const policies::Report> of;
        std::weak_ptr<const std::string> text;
    };
    Ptr fresh(); ///< control thread
    policies::Report take_unread();
    ControlThread& control_;
    Make make_;
    Clock clock_;
    bool changed_ = true; ///< control thread's
    Ptr made_;            ///< control thread's
    std::mutex mutex_;
    Ptr last_;           ///< under the mutex: what was given out last
    Ptr told_of_, told_; ///< under the mutex: a report, and what strangers are told of it
    std::array<Written, 2>
        written_; ///< under the mutex, the latest first: one for strangers, one for operators
};

} // namespace fairway::daemon
