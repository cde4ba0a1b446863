// A drill: the loss of a datacenter is played to the real decision, while the site goes on working.
//
// What is seen of its members is replaced by silence at the control's edge; everything behind that is real,
// verdicts and answers. It lasts as an override does, so that it ends in time whoever is gone, and is over at
// once when anything real happens. Then the members are what they truly are, of which account was kept. It
// promotes nothing and runs no hook unless that was asked for: a service that would need one is told and
// stays.
#pragma once

#include "policies/engine/part.hpp"
#include "policies/health/readiness.hpp"

#include <map>
#include <set>

namespace fairway::policies {

struct DrillState {
    DrillReport report;
    std::map<MemberId, MemberHealth> truth; ///< what the site's members really are
    std::set<std::string> down_before;      ///< services that had nothing fit when it began
    MemberId first_new_member = 0;          ///< those from here on were added during the drill
    std::set<Name> spared; ///< services that have joined since: nobody checked that they can bear it
    /// The services that it has changed and that have not recovered yet, with whether each has moved away.
    std::map<std::string, bool> affected;
    std::set<std::string> switches; ///< the ids of those that it has started
};

class Drill : public Part {
  public:
    bool is_running() const { return drill_ && drill_->report.running; }
    const DrillReport* report() const {
        return drill_ ? &drill_->report : nullptr;
    } ///< Null: there was none.
    bool spares(const Name& service) const { return drill_ && drill_->spared.contains(service); }
    Instant next_due() const {
        return is_running() ? drill_->report.begun + (drill_->report.until - drill_->report.since)
                            : Instant::max();
    }

    // drill.cpp
    CommandResult start_drill(const SetOverride& set, const std::string& who, Effects& out, Now now);
    std::string begin_drill(const Override& o, Effects& out, Now now);
    void adopt_drill(Now now);
    void end_drill(Effects& out, const std::string& why, Severity severity, Now now,
                   const std::optional<std::string>& who = {});
    /// Runs after each step. Returns whether a real failure has ended the drill.
    bool review(Effects& out, Now now);
    /// Whether the drill simulates the loss of this target.
    bool played_lost(const MemberState& m) const;
    std::optional<Observation> lost_in_drill(const Observation& truth) const;
    void take_truth(const Observation& seen, Effects& out, Now now);
    /// Notes when the first simulated failure was seen.
    void note_drill_probe(const MemberState& m, const Observation& seen);
    void follow_clock(std::chrono::milliseconds step);
    void forget_drill_votes();
    /// Exempts the services that have joined during the drill.
    void spare_new_services(const Model& old_model);

    // drill_marks.cpp
    /// Marks the transitions that the drill or its recovery has caused.
    void mark_transitions(Effects& out);

  private:
    // drill.cpp
    std::string guard_of_drill(const Effects& out) const;

    // drill_marks.cpp
    void mark_drill(Effects& out);
    void await_drill_recovery(Now now);
    void mark_drill_recovery(Effects& out);

    std::optional<DrillState> drill_; ///< the one under way, or the last
};

} // namespace fairway::policies
