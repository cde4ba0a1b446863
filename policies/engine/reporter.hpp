// Builds the report and the alarms from all parts. It owns the alarm about an interrupted step.
#pragma once

#include "policies/engine/part.hpp"
#include "policies/mistake.hpp"

namespace fairway::policies {

class Reporter : public Part {
  public:
    // raised_alarms.cpp
    /// It includes the muted ones.
    std::vector<Alarm> all_alarms(Now now) const;
    /// A broken invariant has interrupted a step.
    void note_mistake(const Mistake& mistake, Effects& out, Now now);

    // report.cpp
    Report report(Now now, Report earlier) const;

  private:
    std::optional<Alarm> interrupted_; ///< It lasts until a restart.
};

} // namespace fairway::policies
