// Writes what the incidents have become into the log.
//
// Belongs to the control thread.
#pragma once

#include "daemon/log/incidents.hpp"
#include "daemon/log/log.hpp"
#include "daemon/report/newest_report.hpp"

#include <cstdint>

namespace fairway::daemon {

class IncidentLog {
  public:
    IncidentLog(Log& log, NewestReport& reports) : log_(log), reports_(reports) {}

    /// Looks only after something has happened, and once a minute while there is an incident: planned work
    /// stops being planned by time alone. `quiet`: no incident can exist, so a new report is not worth its
    /// cost.
    void write(Now now, bool quiet);

  private:
    Log& log_;
    NewestReport& reports_;
    IncidentBook incidents_;
    std::uint64_t changes_ = 0; ///< those of the report that `incidents_` has seen
    Instant seen_{};
};

} // namespace fairway::daemon
