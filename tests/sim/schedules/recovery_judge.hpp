// Judges how a cluster recovers: in time from the loss of the primary's site (G6), and fully in the end.
//
// Fairway's status is read only for its promise that automatic failover is ready.
#pragma once

#include "tests/sim/schedules/answer_judge.hpp"

namespace fairway::sim::schedules {

class RecoveryJudge {
  public:
    RecoveryJudge(Ledger& ledger, const AnswerJudge& answers) : ledger_(ledger), answers_(answers) {}

    void primary_site_dies(); ///< just before it does
    void look();
    /// What is still wrong although every fault has healed and every override has ended; empty: nothing.
    std::string unrecovered() const;

  private:
    struct Promise {
        Moment loss{};
        const Database* lost = nullptr;
        std::string by;
    };
    std::string why_not_ready(const std::string& node) const;
    bool writes_resumed() const;

    Ledger& ledger_;
    const AnswerJudge& answers_;
    std::optional<Promise> promise_;
};

} // namespace fairway::sim::schedules
