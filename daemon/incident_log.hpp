// Keeps the incidents: tracks those of every report, stores them, and reports their changes to the log, the
// journal and the receivers of alerts.
//
// Belongs to the control thread.
#pragma once

#include "daemon/alerts/alerts.hpp"
#include "daemon/log/incidents.hpp"
#include "daemon/log/log.hpp"
#include "daemon/report/newest_report.hpp"
#include "daemon/store/storage.hpp"
#include "policies/incidents/incident_tracker.hpp"

#include <cstdint>
#include <memory>

namespace fairway::daemon {

class IncidentLog {
  public:
    struct Parts {
        Log& log;
        NewestReport& reports;
        Alerts& alerts;
        Storage& storage;
    };
    /// `records`: the incidents that the previous process left open.
    IncidentLog(const Parts& parts, const std::vector<std::string>& records, Instant now);

    /// Call it for every report that is made, before anybody reads it.
    void track(policies::Report& report);

    /// Call it at an interval. It makes a report only after something has happened, and every ten seconds
    /// while there is an incident, whose severity may rise with time alone. `quiet`: no alarm or override
    /// exists, so a new report is not worth its cost.
    void write(Now now, bool quiet);

  private:
    void store();

    const Parts parts_;
    policies::IncidentTracker tracker_;
    IncidentBook incidents_;
    std::uint64_t changes_ = 0; ///< those of the report that `incidents_` has seen
    Instant seen_{};
    /// Set if the last write failed. It is shared with the write's callback, which may outlive this object.
    std::shared_ptr<bool> unstored_ = std::make_shared<bool>(false);
};

} // namespace fairway::daemon
