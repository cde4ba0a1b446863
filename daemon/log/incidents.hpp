// What the log says of incidents: a line when one begins, when what it says has changed, and when it ends.
//
// Services move one after the other, and checks fail within some seconds, so each of these is told when it
// has lasted for a moment. A value; its owner gives it what there is now, and writes the lines.
#pragma once

#include "daemon/log/log.hpp"
#include "policies/incidents/report.hpp"

#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace fairway::daemon {

class IncidentBook {
  public:
    static constexpr Duration settles = 4s;

    struct Line {
        std::string_view id; ///< "incident-began", "incident-changed" or "incident-ended"
        policies::Severity severity{};
        std::vector<LogField> fields;
    };

    /// `all`: the incidents there are at `now`.
    std::vector<Line> update(std::span<const policies::Incident> all, Now now);
    /// Something waits until it has lasted for long enough.
    bool waits() const;
    bool empty() const { return entries_.empty(); }

  private:
    struct Entry {
        std::optional<policies::Incident> told; ///< as the log has it; unset: it has not begun there
        std::optional<policies::Incident> is;   ///< unset: it is over
        std::optional<Instant> differs;         ///< since when one is not the other
    };
    std::map<std::string, Entry> entries_; ///< by id
};

} // namespace fairway::daemon
