// The judge of a pair: no node names a replaced primary, and none abstains without need (L30).
//
// Unlike the other judges, it makes no exception for overlapping faults, partitions or starts.
#pragma once

#include "tests/sim/swarm/judges.hpp"

namespace fairway::sim::swarm {

class PairJudge {
  public:
    explicit PairJudge(Stage& stage) : stage_(stage) {}
    void promoted(const Promotion& p);
    void look();

  private:
    /// What a node could know about the primary in its own site.
    struct Knowledge {
        Fact informed;      ///< it reaches its peer, or the standby in the other site
        Moment last_sign{}; ///< of the other site, as far as the rule for a sole node goes
        std::optional<Moment>
            broken{}; ///< the first failure of the node or its primary since it was informed
        bool sole = false;
        Moment in_doubt = long_ago; ///< a promotion had begun, and a database could not be read
        std::optional<Moment> abstains{}, names_replaced{};
    };
    void track(Knowledge& k, const Server& server, const DrawnService& s);
    void judge_replaced(Knowledge& k, const Subject& s);
    void judge_abstention(Knowledge& k, const Subject& s);

    Stage& stage_;
    std::map<std::pair<std::string, std::string>, Knowledge> knowledge_; ///< by server and label
    std::set<const Database*> replaced_;
};

} // namespace fairway::sim::swarm
