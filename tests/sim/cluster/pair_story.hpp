// A simulated pair of name servers with one database.
#pragma once

#include "tests/sim/cluster.hpp"

#include <algorithm>

namespace fairway::sim {

inline const std::string pair_service =
    follow + "failover: {mode: automatic, after: 0s}\n" +
    "hooks: {fence: {exec: [/srv/fence], timeout: 10s}, promote: {exec: [/srv/promote], timeout: 30s}, "
    "unfence: {exec: [/srv/unfence]}, rejoin: {exec: [/srv/rejoin], timeout: 2m}}\n";

struct PairSide {
    std::string site, node;
};

/// A pair that is ready. `home` has the primary, and `away` the standby.
class PairStory : public ClusterStory {
  public:
    explicit PairStory(bool reversed,
                       const std::string& yaml = sites(2, {{"shop", pair_service}}, with_references))
        : ClusterStory(yaml, {{"ns1", "east"}, {"ns2", "west"}}, as_pair) {
        allow_outages();
        compare_answers(false);
        hooks_end_with_process = runbook().verifies = true;
        runbook().power_switch = true;
        runs(1min);
        if (reversed) {
            REQUIRE(command("ns1", fairway::policies::Move{shop, "west"}).accepted);
            std::swap(home, away);
            runs(3min);
        }
        began_ = now();
        REQUIRE(both_answer(home.site));
        REQUIRE(not_ready(home) + not_ready(away) == "");
    }

    PairSide home{"east", "ns1"}, away{"west", "ns2"};
    const std::string shop = "shop.gtm.example.com";

    Database& database(const PairSide& side) { return world().database(side.site); }
    std::string answer(const PairSide& side) const { return answers(side.node, "shop"); }
    bool both_answer(const std::string& site) const { return answer(home) == site && answer(away) == site; }
    std::string not_ready(const PairSide& side) const {
        return report(side.node).services.back().automatic_off;
    }
    std::string hooks_run() { return runbook().text(began_); }
    std::string failover_hooks() const { return "fence " + home.site + ", promote " + away.site; }
    bool all_hooks_ran_on(const PairSide& side) {
        return std::ranges::all_of(runbook().runs(),
                                   [&](const Run& r) { return r.begun < began_ || r.node == side.node; });
    }
    void links(bool public_link, bool private_link) {
        world().public_link = public_link;
        world().private_link = private_link;
        world().settle();
    }
    void lose_power(const PairSide& side) {
        power_off(side.node);
        kill(side.site);
    }
    /// Everything boots, also a database that a fence has switched off.
    void regain_power(const PairSide& side) {
        revive(side.site);
        database(side).recover();
        start_node(side.node);
    }
    void reboot(const PairSide& side) {
        power_off(side.node);
        runs(30s);
        start_node(side.node);
        runs(30s);
    }
    void run_until_hook(fairway::Hook::Step step) {
        const auto has_begun = [&](const Run& r) { return r.begun >= began_ && r.step == step; };
        for (int n = 0; n < 3000 && std::ranges::none_of(runbook().runs(), has_begun); ++n) runs(100ms);
        REQUIRE(std::ranges::any_of(runbook().runs(), has_begun));
    }
    bool accept_claim(const PairSide& side) {
        return command(side.node, fairway::policies::Failover{shop, side.site, true}).accepted;
    }
    std::string waiting_switch(const PairSide& side) const {
        const auto running = report(side.node).services.back().running;
        return running && running->waits() ? running->id : "";
    }

  private:
    Moment began_{};
};

template<class F> void in_both_directions(F scenario) {
    for (const bool reversed : {false, true}) {
        CAPTURE(reversed);
        PairStory s(reversed);
        scenario(s);
    }
}

inline bool mentions(const std::string& text, const std::string& part) {
    return text.find(part) != std::string::npos;
}

} // namespace fairway::sim
