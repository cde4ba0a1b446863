// G1 to G5 (docs/guarantees.md) in a random world, judged by what happened to the data and to the clients.
#pragma once

#include "tests/sim/swarm/faults.hpp"

#include <map>
#include <set>

namespace fairway::sim {

class DataWatch {
  public:
    DataWatch(Story& story, const Settings& settings, const Faults& faults)
        : story_(story), settings_(settings), faults_(faults) {}

    /// Once a simulated second. Returns the violations since the last call.
    std::vector<std::string> look();

  private:
    void judge_promotion(const Promotion& p);
    void judge_run(std::size_t index);
    void judge_answers();
    void see_witnesses();
    void see_denials();
    const Service& service_of(const std::string& name) const;
    /// An operator has approved or requested something for a service of this database.
    bool commanded(const Cluster& cluster) const;

    Story& story_;
    const Settings& settings_;
    const Faults& faults_;
    std::size_t promotions_ = 0, runs_ = 0;
    /// By service: the primaries that it left for one that a hook promoted, and that have not rejoined.
    std::map<std::string, std::set<const Database*>> replaced_;
    std::map<std::string, Promotion> awaited_; ///< by service: not answered yet
    /// By service: since when its application passes beside a primary from which a readable standby receives.
    std::map<std::string, std::pair<std::string, Moment>> witnessed_;
    std::map<const Database*, Moment> last_reached_; ///< when Fairway could last reach its site
    /// How far a primary had written when it last reported, falsely, that it does not serve.
    std::map<const Database*, std::uint64_t> denied_up_to_;
    std::vector<std::string> found_;
};

} // namespace fairway::sim
