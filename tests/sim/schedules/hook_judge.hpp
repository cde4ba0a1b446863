// Judges each hook by the databases: G1, G3, G5, and that every hook has a cause (G8).
#pragma once

#include "tests/sim/schedules/ledger.hpp"

namespace fairway::sim::schedules {

class HookJudge {
  public:
    explicit HookJudge(Ledger& ledger) : ledger_(ledger) {}

    void look(); ///< before and after each change of the world
    void begun(const Run& run);
    void ended(const Run& run);

    /// An operator's `switch` or `approve`, until a promotion, a rollback or an abort has ended that switch.
    std::optional<Moment> ordered;

  private:
    void judge_step(const Run& run, const std::string& what);
    void judge_rejoin(const Run& run, const std::string& what);
    void judge_promotion(const Promotion& p);
    bool primary_is_seen_well() const;

    Ledger& ledger_;
    std::optional<Moment> well_since_;
    /// The promote hook of the present primary that has succeeded on a node which could tell the others.
    std::optional<Run> confirmed_;
    std::size_t promotions_ = 0;
    std::map<std::string, Moment> rejoined_; ///< by site, since it last had the primary
};

} // namespace fairway::sim::schedules
