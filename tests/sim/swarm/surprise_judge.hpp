// No surprise: a preview that denies a loss is right, and `force up` keeps the hooks away from a working
// primary.
#pragma once

#include "tests/sim/swarm/judges.hpp"

namespace fairway::sim::swarm {

class SurpriseJudge {
  public:
    explicit SurpriseJudge(Stage& stage) : stage_(stage) {}

    /// An operator's command has begun or approved a switch of this service, after this dry run.
    void commanded(const DrawnService& s, const std::optional<policies::CommandResult>& preview);
    void begun(const Run& run);
    void promoted(const Promotion& p);

  private:
    Stage& stage_;
    std::map<unsigned, Moment> denied_loss_; ///< The key is the database.
};

} // namespace fairway::sim::swarm
