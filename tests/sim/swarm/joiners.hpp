// Objects of Kubernetes clusters that join, drain and leave services at random, beside the faults of a world.
#pragma once

#include "tests/sim/swarm/faults.hpp"
#include "tests/sim/teams.hpp"

namespace fairway::sim {

class Joiners {
  public:
    Joiners(Story& story, const Settings& settings, Faults& faults, Random random)
        : story_(story), settings_(settings), faults_(faults), random_(random) {}

    void look(bool acts); ///< once a simulated second
    void converged();     ///< all is well, and has been for long

  private:
    void act();
    std::string expected(const std::string& label) const;

    Story& story_;
    const Settings& settings_;
    Faults& faults_;
    Random random_;
    Teams teams_{story_};
    Moment reviewed_{};
};

} // namespace fairway::sim
