// What http.listen serves to people and to programs that only read: the status page, /metrics, /healthz,
// /readyz, /status.
#pragma once

#include "daemon/http/control_thread.hpp"
#include "daemon/http/history.hpp"
#include "daemon/http/metrics.hpp"
#include "daemon/http/server.hpp"
#include "daemon/page/status.hpp"

#include <map>
#include <memory>
#include <mutex>

namespace fairway::daemon {

/// What a service's page needs of the control thread.
struct ServiceView {
    std::set<MemberId> members;
    std::optional<policies::Explanation> explanation; ///< where a client was named
};

/// What the approval of switches would do, by their ids.
using IfApproved = std::map<std::string, std::vector<std::string>>;

class Pages {
  public:
    struct Callbacks {
        std::function<Vitals()> vitals; ///< any thread
        std::function<std::optional<ServiceView>(const Title&, std::optional<IpAddress>)> view;
        std::string node;
        /// Metrics with what was counted before this process; any thread. Empty: nothing was.
        std::function<std::string(std::string)> carried{};
        /// Engine::if_approved of each of these switches; control thread.
        std::function<IfApproved(std::shared_ptr<const policies::Report>, std::vector<std::string>)>
            if_approved{};
    };

    Pages(ControlThread& control_thread, NewestReport& reports, const Metrics& metrics, History& history,
          Callbacks callbacks)
        : control_(control_thread),
          reports_(reports),
          metrics_(metrics),
          history_(history),
          callbacks_(std::move(callbacks)) {}

    HttpResponse answer(const HttpRequest& request) const; ///< any thread but control

  private:
    HttpResponse metrics() const;
    HttpResponse status() const;
    HttpResponse ready() const;
    HttpResponse html(const HttpRequest& request) const;
    HttpResponse service(const HttpRequest& request, page::Facts& facts, const std::string& name) const;
    HttpResponse timeline(const HttpRequest& request, page::Facts& facts) const;
    void remember(page::Facts& facts, const JournalQuery& query) const;
    /// Asks control only while a decision waits, and once for each report.
    void preview(page::Facts& facts, const std::shared_ptr<const policies::Report>& report,
                 const std::vector<std::string>& switches) const;

    ControlThread& control_;
    NewestReport& reports_;
    const Metrics& metrics_;
    History& history_;
    Callbacks callbacks_;
    mutable std::mutex mutex_;
    mutable std::weak_ptr<const policies::Report> previewed_; ///< under the mutex
    mutable IfApproved previews_;                             ///< under the mutex: of that report
};

} // namespace fairway::daemon
