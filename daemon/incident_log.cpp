#include "daemon/incident_log.hpp"

namespace fairway::daemon {

void IncidentLog::write(Now now, bool quiet) {
    if (quiet && incidents_.empty()) return;
    constexpr auto longest_unseen = 1min;
    const bool old = !incidents_.empty() && now.mono - seen_ >= longest_unseen;
    if (reports_.changes() == changes_ && !incidents_.waits() && !old) return;
    changes_ = reports_.changes();
    seen_ = now.mono;
    const auto report = reports_.here();
    for (const auto& line : incidents_.update(report->incidents, now))
        log_.write(line.severity, line.id, line.fields);
}

} // namespace fairway::daemon
