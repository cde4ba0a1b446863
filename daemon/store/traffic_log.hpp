// Samples the answers and the health of the datacenters for traffic.db. It belongs to the control thread.
//
// The DNS workers count their answers anyway, so a query does no additional work. Health is read from the
// report of an incident step; a report is made only after a transition that no such step has followed.
#pragma once

#include "daemon/base/traffic.hpp"
#include "daemon/store/storage.hpp"
#include "policies/report/report.hpp"
#include "probes/async/loop.hpp"

namespace fairway::daemon {

class TrafficLog {
  public:
    struct Sources {
        std::function<NewAnswers()> answers; ///< Returns those since its previous call.
        std::function<std::shared_ptr<const policies::Report>()> report;
        std::function<void(const std::string& error)> failed; ///< Called when writes begin to fail.
    };
    TrafficLog(Loop& loop, Storage& storage, Sources sources);
    TrafficLog(const TrafficLog&) = delete;
    TrafficLog& operator=(const TrafficLog&) = delete;
    ~TrafficLog() { flush(); }

    void changed(); ///< There has been a transition.
    void observe(const policies::Report& report);
    void flush(); ///< Stores a sample now.

  private:
    void tick();
    void store(WallTime at, bool after_gap);

    Loop& loop_;
    Storage& storage_;
    const Sources sources_;
    std::shared_ptr<const std::vector<TrafficKey>> keys_;
    std::vector<SiteHealth> health_;
    bool is_outdated_ = true;  ///< `health_` may have changed.
    bool was_outdated_ = true; ///< That was already so at the previous tick.
    WallTime awake_{}, stored_{}, changed_{};
    std::shared_ptr<bool> fails_ = std::make_shared<bool>(); ///< The result of a write may arrive after us.
    Loop::HandlePtr timer_;
};

} // namespace fairway::daemon
