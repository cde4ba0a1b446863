// In each scenario, a single condition keeps a node of a pair from answering or from running a hook (L30).
#include "tests/sim/cluster/pair_story.hpp"

using namespace fairway::sim;
using namespace std::chrono_literals;

TEST_CASE("G4: a reboot is no short restart, even if the clock has not counted the downtime") {
    PairStory s(false);
    s.lose_power(s.home);
    s.runs(20s);
    REQUIRE(s.hooks_run() == s.failover_hooks());
    s.links(false, false);
    // Without a hardware clock, the machine resumes at the time of its last write.
    s.step_clock(s.home.node, *s.disk(s.home.node).restored().alive + 1s - s.clock(s.away.node).wall);
    s.regain_power(s.home);
    s.runs(15s);
    CHECK(s.answer(s.home) == "SERVFAIL");
}

TEST_CASE("G4: all services of a database abstain while the peer's promotion for one of them is in doubt") {
    PairStory s(false, sites(2, {{"reports", follow}, {"shop", pair_service}}, with_references));
    s.lose_power(s.home);
    s.run_until_hook(fairway::Hook::Step::promote);
    s.runbook().interrupt(s.away.node, true);
    s.lose_power(s.away);
    s.runs(10s);
    s.regain_power(s.home);
    s.regain_power(s.away);
    s.database(s.away).starts_up();
    s.runs(20s);
    CHECK(s.both_answer("SERVFAIL"));
    for (const std::string& node : s.running()) CHECK(s.answers(node, "reports") == "SERVFAIL");
    s.database(s.away).recover();
    s.runs(40s);
    for (const std::string& node : s.running()) CHECK(s.answers(node, "reports") == s.away.site);
}

TEST_CASE("L30: a node fences nothing unless a reference has responded since the other site was lost") {
    PairStory s(false);
    // Targets that are already unhealthy cause no self-doubt when they time out.
    s.database(s.home).starts_up();
    s.target("10.1.0.1:8080", saying::status(503));
    s.runs(10s);
    s.references(saying::nothing());
    s.links(false, false);
    s.runs(20s);
    INFO(s.journal());
    CHECK(s.hooks_run() == "");
    CHECK(mentions(s.alarm(s.away.node, "approval"), "no reference has responded since"));
}

TEST_CASE("L15a: a service with probes of its own does not repeat the failover of its database") {
    std::string yaml = sites(2, {{"api", pair_service}, {"shop", pair_service}}, with_references);
    yaml.replace(yaml.rfind("stateful: db"), 12, "stateful: slow");
    yaml.insert(yaml.find("  db:"),
                "  slow: {type: postgres, port: 5432, user: other, max_lag: 60s, interval: 9s}\n");
    for (const auto phase : {0s, 3s, 6s}) {
        PairStory s(false, yaml);
        s.runbook().programs[fairway::Hook::Step::fence].takes = 9s;
        s.runs(phase);
        s.database(s.home).crash();
        s.runs(100s);
        CHECK(std::ranges::count(s.runbook().runs(), fairway::Hook::Step::promote, &Run::step) == 1);
        CHECK(s.both_answer("west"));
    }
}
