// Owns self-doubt, and the targets whose timeouts wait for its judgment (L4).
#pragma once

#include "policies/engine/part.hpp"
#include "policies/health/doubt.hpp"
#include "policies/health/readiness.hpp"

#include <functional>

namespace fairway::policies {

/// Self-doubt under way. The witnesses are fixed while it lasts (L4).
struct Doubt {
    bool active = false;
    Instant since{};
    std::vector<MemberSlot> witnesses;
    std::optional<Instant> clear_since; ///< when its condition ended
    bool references_silent = false;
    Instant references_since{};
};

/// A member that silence is about to take down, and until when the other witnesses are waited for.
struct AboutToFall {
    MemberSlot slot;
    std::optional<Instant> deadline{};
    std::vector<MemberSlot> asked{}; ///< all of these are waited for
    /// `fall` timeouts in turn end then. Neither a raised bar nor self-doubt is judged by time before.
    std::optional<Instant> postponed{};
    bool suspects_uplink = false; ///< That is why it is postponed.
};

class SelfDoubt : public Part {
  public:
    bool is_active() const { return doubt_.active; }
    void forget_suspects() { about_to_fall_.clear(); }

    void review(Effects& out, Now now);
    Instant next_due() const;
    /// Timeouts are about to make the target unhealthy.
    void suspect(MemberSlot slot);
    void forget_suspects_in(const std::string& datacenter);
    /// `new_slot` is unset for a target that is gone.
    void renumber_targets(const std::function<std::optional<MemberSlot>(MemberSlot)>& new_slot);
    /// Call it after each batch of results and each tick.
    void weigh_silence(Effects& out, Now now);
    void report_doubt(Report& r) const;

  private:
    std::vector<Witness> witnesses(Now now) const;
    void judge_silence(Effects& out, Now now);
    bool waits_for_others(AboutToFall& b, const World& world, Effects& out, Now now);
    void judge_references(Effects& out, Now now);
    void enter_doubt(const World& world, Effects& out, Now now);
    void leave_doubt(Effects& out, Now now);

    Doubt doubt_;
    std::vector<AboutToFall> about_to_fall_;
};

} // namespace fairway::policies
