// The judges of a database that several services share (L15a).
#pragma once

#include "tests/sim/swarm/judges.hpp"

namespace fairway::sim::swarm {

class DatabaseJudge {
  public:
    explicit DatabaseJudge(Stage& stage) : stage_(stage) {}

    /// No switch takes a working service down, unless an operator has accepted that.
    void begun(const Run& run);
    /// After a switch, the services of a database answer one site.
    void look(const std::vector<Subject>& subjects);

  private:
    bool may_stay_behind(const Subject& s, std::size_t primary, const Promotion& promotion);

    Stage& stage_;
    /// For each server and service, when it was first and last seen to stay behind.
    std::map<std::string, std::pair<Moment, Moment>> behind_;
};

} // namespace fairway::sim::swarm
