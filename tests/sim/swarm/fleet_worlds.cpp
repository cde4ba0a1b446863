#include "tests/sim/swarm/fleet_worlds.hpp"

#include "tests/sim/fleet.hpp"

namespace fairway::sim::swarm {

namespace {

constexpr unsigned fleet_size = 30;

FleetSetup draw_fleet_setup(Random& r) {
    return {.databases = fleet_size,
            .clones = one_of(r, {2u, 5u, 15u, fleet_size}),
            .automatic = r.chance(0.5),
            .seed = r.next()};
}

class FleetTrial {
  public:
    FleetTrial(std::uint64_t seed, Counts& counts)
        : r_(Random(seed).fork()), setup_(draw_fleet_setup(r_)), fleet_(setup_), counts_(counts) {}

    StoreVerdict run() {
        note(std::to_string(setup_.clones) + " clones, " + (setup_.automatic ? "automatic" : "approval"));
        for (const Hook::Step step : {Hook::Step::fence, Hook::Step::promote})
            fleet_.runbook().programs[step].takes = r_.between(100ms, 6s);
        fleet_.runs(r_.between(35s, 45s));
        if (setup_.automatic) require(fleet_.not_ready() == 0, "all databases are ready");
        note("east is lost");
        const Moment loss = fleet_.kill("east");
        fleet_.etcd().elects_until = loss + r_.between(0s, 3s);
        const Moment deadline = setup_.automatic ? loss + Fleet::resumes_within : approve_all();
        require(fleet_.all_move_to("west", deadline + Fleet::hooks_within),
                "all databases fail over in time");
        require(fleet_.runbook().runs().size() == 2 * fleet_size, "each is fenced and promoted once");
        require(fleet_.runbook().collisions().empty(), "its hooks follow each other, with growing tokens");
        const std::string broken = fleet_.take_problems();
        return {violation_ + broken.substr(0, broken.find('\n')), fleet_.journal() + events_};
    }

  private:
    /// Returns the moment of the last approval.
    Moment approve_all() {
        fleet_.runs(r_.between(25s, 35s));
        for (const char* node : {"ns2", "ns3"}) {
            if (r_.chance(0.4)) continue;
            note(std::string(node) + " restarts");
            fleet_.restart(node);
            fleet_.runs(15s);
        }
        const std::set<std::string> requests = fleet_.requests();
        require(requests.size() == fleet_size, "each database requests approval");
        for (const std::string& id : requests) {
            const policies::CommandResult result = fleet_.approve(one_of(r_, {"ns2", "ns3"}), id);
            note("approve " + id + ": " + result.message);
            require(result.accepted, "no approval withdraws another request");
            fleet_.runs(r_.between(0s, 200ms));
        }
        return fleet_.now();
    }

    void require(bool holds, const std::string& what) {
        ++counts_["Fleet: " + what];
        if (holds || !violation_.empty()) return;
        violation_ = "it is not true that " + what + "; " + std::to_string(fleet_.served_from("west")) +
                     " are served from west";
        note("VIOLATION: " + violation_);
    }

    void note(const std::string& what) {
        events_ += std::to_string(seconds(fleet_.now())) + "s " + what + "\n";
    }

    Random r_;
    const FleetSetup setup_;
    Fleet fleet_;
    Counts& counts_;
    std::string violation_, events_;
};

} // namespace

StoreVerdict judge_fleet_world(std::uint64_t seed, Counts& counts) { return FleetTrial(seed, counts).run(); }

} // namespace fairway::sim::swarm
