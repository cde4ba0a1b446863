// The judge Fenced: a database that a switch has stopped is replaced or runs again (G10).
//
// It reads only the world. A request for approval excuses nothing.
#pragma once

#include "tests/sim/swarm/judges.hpp"

namespace fairway::sim::swarm {

class FenceJudge {
  public:
    explicit FenceJudge(Stage& stage) : stage_(stage) {}

    void begun(const Run& run);
    void ended(const Run& run);
    void look();
    /// A stopped database still has time, and no exception applies to it.
    bool is_pending() const;
    /// The database is stopped, and an exception applies.
    bool needs_operator(const Cluster* database) const;

  private:
    struct Stop {
        Run fence;
        bool is_judged_anew = false; ///< The first fence does not stand, or an exception has applied since.
        bool has_paged = false;      ///< An operator was paged while an exception applied.
        bool irreversible = false, hook_failed = false;
        std::optional<Moment> since{}; ///< the end of the fence, or of the latest exception
        Duration allowance{};          ///< for hooks and locks
        std::optional<Excuse> excuse{};
    };
    std::optional<Excuse> excuse_for(const Stop& stop, const DrawnService& s);
    bool is_loss_allowed(const Stop& stop, const DrawnService& s);
    bool has_runner(const Run& fence, const DrawnService& s);
    bool can_be_read(const Database& d);

    Stage& stage_;
    std::map<const Cluster*, Stop> stops_;
};

} // namespace fairway::sim::swarm
