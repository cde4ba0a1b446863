// G1 to G6 (docs/guarantees.md), with hooks that do what the shipped ones do.
#include "tests/sim/drill.hpp"

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

std::string runbook_with(const std::string& more,
                         const std::string& failover = "{mode: automatic, after: 0s}") {
    return follow + "failover: " + failover +
           "\nno_primary_hold: 20s\nhooks: {fence: {exec: [/srv/fence]}, " +
           "promote: {exec: [/srv/promote]}" + more + "}\n";
}
const std::string and_unfence = ", unfence: {exec: [/srv/unfence]}",
                  and_rejoin = ", rejoin: {exec: [/srv/rejoin]}",
                  and_preflight = ", preflight: {exec: [/srv/preflight]}";

struct Verified : Drill {
    Verified(int count, const std::string& keys) : Drill(sites(count, {{"shop", keys}}, with_references)) {
        runbook().verifies = true;
        runs(30s);
    }
    void runs_until_hook(Hook::Step step) {
        const auto begun = [&] { return !runbook().runs().empty() && runbook().runs().back().step == step; };
        REQUIRE(runs_until(begun, 2min));
    }
};

} // namespace

TEST_CASE("G1: a planned switch waits for a standby that is behind, and loses nothing") {
    Verified s(2, runbook_with(""));
    s.database("west").lags(20s);
    s.runs(1min);
    const auto asked = s.now();
    REQUIRE(s.move("shop", "west").accepted);
    s.runs(1min);
    REQUIRE(s.runbook().text() == "fence east, promote west");
    CHECK(s.runbook().runs().front().begun - asked >= 20s);
    CHECK(s.runbook().runs().back().no_loss);
    CHECK(s.runbook().promotions().at(0).lost == 0s);
    CHECK(s.report("shop").last_switch->done);
}

TEST_CASE("G1: a planned switch over a broken line ends unfenced") {
    Verified s(2, runbook_with(""));
    s.world().cut("east", "west");
    SUBCASE("switch") { REQUIRE(s.move("shop", "west").accepted); }
    SUBCASE("switch from a failing application") {
        s.application("east", saying::status(503));
        s.runs(5s);
        REQUIRE(s.move("shop", "west").accepted);
    }
    SUBCASE("failover") { REQUIRE(s.failover("shop", "west").accepted); }
    s.runs(8s);
    CHECK(s.report("shop").reason.find("has not caught up") != std::string::npos);
    s.runs(1min);
    CHECK(s.runbook().text().empty());
    CHECK(s.database("east").takes_writes());
}

TEST_CASE("G1: a line that breaks during the fence makes promote refuse, and the switch is rolled back") {
    Verified s(2, runbook_with(and_unfence));
    s.program(Hook::Step::unfence).takes = 30s; // longer than no_primary_hold
    REQUIRE(s.move("shop", "west").accepted);
    s.runs_until_hook(Hook::Step::fence);
    s.world().cut("east", "west");
    SUBCASE("by one process") {}
    SUBCASE("over a restart") {
        s.runs_until_hook(Hook::Step::unfence);
        s.runs(1s);
        s.restart(40s);
    }
    s.runs(5min);
    CHECK(s.runbook().text().starts_with("fence east, promote west, unfence east"));
    CHECK(s.runbook().runs().back().step == Hook::Step::unfence);
    CHECK(s.runbook().promotions().empty());
    CHECK(s.database("east").takes_writes());
    CHECK_FALSE(s.report("shop").running);
}

TEST_CASE("G1: a switch right after a rollback is a planned one, too") {
    Verified s(2, runbook_with(and_unfence));
    s.program(Hook::Step::promote) = {.takes = 10s, .failure = "exit status 113"};
    REQUIRE(s.move("shop", "west").accepted);
    s.runs_until_hook(Hook::Step::unfence);
    s.runs(5s);
    REQUIRE(s.database("east").takes_writes());
    s.program(Hook::Step::promote) = {};
    REQUIRE(s.move("shop", "west").accepted);
    CHECK(s.report("shop").running->no_loss());
}

TEST_CASE("G3: a promotion that timed out is not rolled back") {
    Verified s(2, runbook_with(and_unfence));
    s.program(Hook::Step::promote).hangs = true;
    REQUIRE(s.move("shop", "west").accepted);
    s.runs(10min);
    CHECK(s.runbook().text() == "fence east, promote west");
    CHECK_FALSE(s.gives_up("shop").accepted);
    s.database("west").promote(); // it completes after all
    s.runs(1min);
    CHECK(s.answers("shop") == "west");
}

TEST_CASE("G1, G6: a planned switch whose primary dies makes way for the failover") {
    Verified s(2, runbook_with(and_preflight + and_unfence));
    s.program(Hook::Step::preflight).takes = 50s;
    const Moment requested = s.now();
    REQUIRE(s.move("shop", "west").accepted);
    s.runs(1s);
    s.kill("east");
    s.runs(20s);
    CHECK(s.runbook().text(requested) == "preflight west, fence east, promote west");
    CHECK_FALSE(s.runbook().runs().back().no_loss);
}

TEST_CASE("G2: of synchronous standbys the most advanced one is promoted, or an operator is asked") {
    Verified s(3, runbook_with(""));
    s.database_of("shop").synchronous = true;
    s.runs(10s);
    s.world().cut("east", "west");
    s.runs(100ms);
    SUBCASE("it is eligible") {
        s.kill("east");
        s.runs(1min);
        CHECK(s.answers("shop") == "eu");
    }
    SUBCASE("its application is down") {
        s.application("eu", saying::status(503));
        s.kill("east");
        s.runs(5min);
        CHECK(s.runbook().text().empty());
        CHECK(alarm_text(s, "approval").find("eu is ahead of the one in west") != std::string::npos);
    }
}

TEST_CASE("G2: a standby that gets ahead between the failure and the fence is promoted instead") {
    Verified s(3, runbook_with(""));
    s.database_of("shop").synchronous = true;
    s.program(Hook::Step::fence).takes = 3s;
    s.application("east", saying::status(503));
    s.runs_until_hook(Hook::Step::fence);
    const std::string first = s.runbook().runs().back().to;
    s.world().cut("east", first);
    s.runs(1min);
    REQUIRE(s.runbook().promotions().size() == 1);
    CHECK(s.answers("shop") != first);
    CHECK(s.runbook().promotions().front().lost == 0s);
}

TEST_CASE("G2: after a restart a standby behind the first sample has an unknown lag") {
    Verified s(2, runbook_with(""));
    s.world().cut("east", "west");
    s.runs(10min);
    s.restart();
    s.runs(3s);
    s.kill("east");
    s.runs(5min);
    CHECK(s.runbook().text().empty());
    CHECK_FALSE(s.waiting_switch("shop").empty());
}

TEST_CASE("G6: an upgrade while the loss of a site is being detected keeps the failover automatic") {
    const auto play = [](Duration broken_link, Duration until_upgrade, Duration absence) {
        Verified s(2, runbook_with(""));
        if (broken_link > 0s) s.world().cut("east", "west");
        s.runs(broken_link);
        s.kill("east");
        s.runs(until_upgrade);
        REQUIRE(s.hold_still().empty());
        s.runs(10ms);
        fairway::daemon::StateWrite handover;
        handover.alive = s.report().at.wall;
        s.disk().apply(handover);
        s.restart(absence);
        s.runs(20s);
        CHECK(s.answers("shop") == (broken_link == 0s && absence < 1s ? "west" : "east"));
    };
    for (Duration delay = 0s; delay <= 6s; delay += 500ms) {
        CAPTURE(delay / 1ms);
        play(0s, delay, 100ms);
        play(5s, delay, 100ms);
        play(0s, delay, 10s);
    }
}

TEST_CASE("G3: a switch whose fence failed ends when the primary is back") {
    Verified s(2, runbook_with(""));
    s.program(Hook::Step::fence).failure = "exit status 1: no route";
    s.partition("east");
    s.runs(2min);
    REQUIRE_FALSE(s.waiting_switch("shop").empty());
    s.heal("east");
    s.runs(1min);
    CHECK_FALSE(s.report("shop").running);
    CHECK(s.runbook().text() == "fence east");
}

TEST_CASE("G3: a failed rejoin does not keep the hook from another old primary that accepts writes") {
    Verified s(3, runbook_with(and_rejoin));
    s.program(Hook::Step::rejoin).failure = "exit status 1: errant transactions";
    s.kill("east");
    s.runs(2min);
    const std::string second = s.answers("shop");
    s.kill(second);
    s.runs(2min);
    REQUIRE(s.runbook().promotions().size() == 2);
    s.revive("east");
    s.database("east").crash();
    s.runs(1min);
    const std::string before = s.runbook().text();
    REQUIRE(before.ends_with("rejoin east"));
    s.revive(second);
    s.database(second).recover();
    REQUIRE(s.database(second).takes_writes());
    s.runs(10min);
    CHECK(s.runbook().text() == before + ", rejoin " + second);
}

TEST_CASE("G3: no failover hook begins while the rejoin hook runs") {
    Verified s(3, runbook_with(and_rejoin));
    s.program(Hook::Step::rejoin).takes = 20s;
    REQUIRE(s.move("shop", "west").accepted);
    s.runs_until_hook(Hook::Step::rejoin);
    CHECK(s.runbook().runs().back().superseded);
    CHECK(s.report("shop").automatic_off == "a rejoin is in progress for east");
    CHECK(s.failback("shop").message.find("The rejoin hook is still running") != std::string::npos);
    s.kill("west");
    s.runs(3min);
    const auto& runs = s.runbook().runs();
    REQUIRE(runs.size() >= 5);
    CHECK(runs[3].begun >= *runs[2].ended);
}

TEST_CASE("G4: a replaced primary is not followed, whatever its epoch, until an operator accepts it") {
    Verified s(2, runbook_with(""));
    s.kill("east");
    s.runs(1min);
    REQUIRE(s.answers("shop") == "west");
    s.restart(5min);
    s.revive("east");
    s.database("east").recover();
    s.database("east").promote_to(3);
    s.database("west").crash();
    s.runs(10min);
    CHECK(s.answers("shop") == "west");
    CHECK(s.alarm("stale_claim"));
    REQUIRE(s.failover("shop", "east", true).accepted);
    s.database("west").recover();
    s.database("west").promote_to(9);
    s.database("east").crash();
    s.runs(10min);
    CHECK(s.answers("shop") == "east");
}

TEST_CASE("G4: a fenced primary that starts as a standby is no target until it replicates") {
    Verified s(2, runbook_with(""));
    REQUIRE(s.move("shop", "west").accepted);
    s.runs(1min);
    s.database("east").recover();
    s.runs(2min);
    CHECK(s.report("shop").automatic_off == "no standby can take over");
    CHECK(s.failback("shop").message.find("has not rejoined") != std::string::npos);
    s.database("east").rejoin();
    s.runs(10s);
    CHECK(s.report("shop").automatic_off.empty());
}

TEST_CASE("G4: after two failovers both old primaries rejoin") {
    Verified s(3, runbook_with(and_rejoin));
    s.kill("east");
    s.runs(2min);
    s.kill("west");
    s.runs(2min);
    REQUIRE(s.answers("shop") == "eu");
    s.revive("east");
    s.runs(1min);
    s.revive("west");
    s.runs(1min);
    CHECK(s.runbook().text().ends_with("promote eu, rejoin east, rejoin west"));
}

TEST_CASE("G5: a primary from which a standby still receives is not fenced while its application passes") {
    Verified s(2, runbook_with(""));
    s.target(db_east, saying::refused());
    s.runs(10min);
    CHECK(s.runbook().text().empty());
    CHECK(alarm_text(s, "approval").find("west is still replicating from the primary in east") !=
          std::string::npos);
    CHECK(s.alarm("no_primary"));
    s.database("east").crash();
    s.runs(1min);
    CHECK(s.answers("shop") == "west");
}

TEST_CASE("G3: a site that only Fairway cannot reach is left only with a required fence") {
    const auto cut_off = [](Story& s) {
        s.application("east", saying::nothing());
        s.target(db_east, saying::nothing());
        s.runs(2min);
    };
    Verified fenced(2, runbook_with(""));
    cut_off(fenced);
    CHECK(fenced.answers("shop") == "west");
    Verified unfenced(2, follow + "hooks: {promote: {exec: [/srv/promote]}}\n");
    cut_off(unfenced);
    CHECK(unfenced.runbook().text().empty());
    CHECK_FALSE(unfenced.approve(unfenced.waiting_switch("shop")).accepted);
}

TEST_CASE("L1a: an error with an open cause counts only while the application fails too") {
    Verified s(2, runbook_with(""));
    s.database("east").crash();
    Sight pooler = saying::about_us(Reason::not_admitted);
    pooler.cause_open = true;
    s.target(db_east, pooler);
    SUBCASE("it passes") {
        s.runs(5min);
        CHECK(s.runbook().text().empty());
    }
    SUBCASE("it fails") {
        s.application("east", saying::status(503));
        s.runs(1min);
        CHECK(s.answers("shop") == "west");
    }
}

TEST_CASE("L1a: the fence explains an error with an open cause") {
    Verified s(2, runbook_with(""));
    s.runbook().programs[Hook::Step::fence].takes = 15s;
    Sight pooler = saying::about_us(Reason::not_admitted);
    pooler.cause_open = true;
    const auto lose_target_briefly = [&] {
        s.target(db_west, saying::refused());
        s.runs(30s);
        REQUIRE(s.answers("shop") == "east");
        s.runbook().programs[Hook::Step::promote].failure.clear();
        s.target_works(db_west);
    };
    s.database("east").crash();
    s.runs_until_hook(Hook::Step::fence);
    s.target(db_east, pooler);
    SUBCASE("the failover continues") {}
    SUBCASE("the target is lost during the fence") { lose_target_briefly(); }
    SUBCASE("the target is lost during its promotion") {
        s.runbook().programs[Hook::Step::promote].failure = "exit status 1";
        s.runs_until_hook(Hook::Step::promote);
        lose_target_briefly();
    }
    s.runs(3min);
    if (s.report("shop").running) REQUIRE(s.approve(s.waiting_switch("shop")).accepted);
    s.runs(1min);
    CHECK(s.answers("shop") == "west");
    CHECK(alarm_text(s, "unreadable").empty());
}

TEST_CASE("L1a: a fence that has failed explains no error with an open cause") {
    Verified s(2, runbook_with(""));
    s.runbook().programs[Hook::Step::fence].failure = "exit status 1";
    s.database("east").crash();
    s.runs_until_hook(Hook::Step::fence);
    s.database("east").recover();
    Sight pooler = saying::about_us(Reason::not_admitted);
    pooler.cause_open = true;
    s.target(db_east, pooler);
    s.runs(1min);
    s.runbook().programs[Hook::Step::fence].failure.clear();
    s.runs(5min);
    CHECK_FALSE(s.report("shop").running);
    CHECK(s.database("east").takes_writes());
}

TEST_CASE("L14: a primary that cannot commit raises a critical alarm and starts no failover") {
    Verified s(2, runbook_with(""));
    s.database("east").read_only = true;
    s.runs(10min);
    CHECK(alarm_text(s, "cannot_commit").find("it is read-only") != std::string::npos);
    CHECK(s.critical("shop", 30s));
    CHECK(s.runbook().text().empty());
    s.database("east").read_only = false;
    s.runs(5s);
    CHECK_FALSE(s.alarm("cannot_commit"));
}

TEST_CASE("L15: equal identifiers are one database, unless positions or the configuration deny it") {
    for (const std::string how : {"", "positions", "names"}) {
        CAPTURE(how);
        const auto named = [&](const char* name) { return by_approval + (how == "names" ? name : ""); };
        std::string yaml =
            sites(2, {{"shop", named("database: shop\n")}, {"billing", named("database: billing\n")}});
        for (const char* address : {"10.1.0.1", "10.2.0.1"}) yaml[yaml.rfind(address) + 7] = '2'; // billing's
        Drill s{yaml};
        for (const char* service : {"shop", "billing"})
            for (auto& server : s.database_of(service).servers()) server.another_system("7000");
        if (how == "positions") s.database_of("billing").write(900'000);
        s.runs(3min);
        CHECK(s.report().alarms.empty());
        s.program(Hook::Step::fence).takes = 5s;
        REQUIRE(s.move("shop", "west").accepted);
        CHECK(s.move("billing", "west").accepted == !how.empty());
    }
}

TEST_CASE("L18: a preflight that fails warns, stops a planned switch, and delays no failover") {
    Verified s(2, runbook_with(and_preflight));
    s.runs(130min);
    CHECK(s.runbook().text() == "preflight west, preflight west, preflight west");
    s.program(Hook::Step::preflight).failure = "exit status 1: unknown host key";
    REQUIRE(s.preflight("shop").accepted);
    s.runs(5s);
    CHECK(alarm_text(s, "preflight").find("unknown host key") != std::string::npos);
    CHECK_FALSE(s.report("shop").automatic_off.empty());
    REQUIRE(s.move("shop", "west").accepted);
    s.runs(1min);
    CHECK(s.runbook().text().find("fence") == std::string::npos);
    CHECK(s.report("shop").last_switch->reason.find("unknown host key") != std::string::npos);
    SUBCASE("it passes again") {
        s.program(Hook::Step::preflight).failure.clear();
        s.runs(6min);
        CHECK(s.report().alarms.empty());
    }
    SUBCASE("the site dies while it hangs") {
        s.program(Hook::Step::preflight).hangs = true;
        REQUIRE(s.preflight("shop").accepted);
        s.kill("east");
        s.runs(15s);
        CHECK(s.answers("shop") == "west");
    }
}

TEST_CASE("L18: a preflight that failed before a change of the primary raises nothing afterwards") {
    Verified s(2, runbook_with(and_preflight + and_rejoin));
    s.program(Hook::Step::preflight).failure = "exit status 1: east is unreachable";
    REQUIRE(s.preflight("shop").accepted);
    s.kill("east");
    s.runs(1min);
    REQUIRE(s.answers("shop") == "west");
    s.program(Hook::Step::preflight).failure.clear();
    s.revive("east");
    s.runs(2min);
    REQUIRE(s.move("shop", "east").accepted);
    for (int second = 0; second < 90; ++second) {
        s.runs(1s);
        REQUIRE(alarm_text(s, "preflight").empty());
    }
    CHECK(s.answers("shop") == "east");
}

TEST_CASE("L18: the warning of the promote hook stands until the old primary has rejoined") {
    Verified s(2, runbook_with(and_rejoin));
    s.program(Hook::Step::promote).warning = "Synchronous replication is off.";
    s.kill("east");
    s.runs(1min);
    s.restart(5min);
    s.runs(1h);
    CHECK(alarm_text(s, "replication_relaxed").find("Synchronous replication is off") != std::string::npos);
    s.revive("east");
    s.runs(1min);
    CHECK_FALSE(s.alarm("replication_relaxed"));
}

TEST_CASE("G2: a slow standby has not caught up when it reaches the last sample of an unreachable primary") {
    for (const Duration lag : {2s, 13s, 25s}) {
        CAPTURE(lag.count());
        Verified s(2, runbook_with(""));
        s.database("west").lags(lag);
        s.runs(1min);
        s.application("east", saying::nothing());
        s.target(s.database("east").address, saying::nothing());
        s.runs(5min);
        CHECK(s.runbook().text() == (lag == 2s ? "fence east, promote west" : ""));
        CHECK(s.waiting_switch("shop").empty() == (lag == 2s));
    }
}

TEST_CASE("G2: a primary that falls silent after its replication broke may have written on") {
    Verified s(2, runbook_with(""));
    s.world().cut("east", "west");
    s.runs(5s);
    s.partition("east");
    s.runs(2min);
    CHECK(s.runbook().text().empty());
    CHECK(alarm_text(s, "approval").find("has received nothing since") != std::string::npos);
}

TEST_CASE(
    "G3, G4: a promotion that Fairway cannot see promotes no second standby, and ends with the rejoin") {
    Verified s(3, runbook_with(and_rejoin));
    s.database("east").crash();
    s.runs_until_hook(Hook::Step::promote);
    const std::string to = s.runbook().runs().back().to, target = s.database(to).address;
    s.target(target, saying::refused());
    s.runs(5min);
    CHECK(s.runbook().text() == "fence east, promote " + to);
    s.target_works(target);
    s.runs(1min);
    CHECK(s.answers("shop") == to);
    CHECK(s.runbook().text().ends_with("rejoin east"));
}

TEST_CASE("G1: a target that dies during the promotion does not turn a planned switch into a failover") {
    Verified s(2, runbook_with(and_unfence));
    REQUIRE(s.move("shop", "west").accepted);
    s.runs_until_hook(Hook::Step::fence);
    s.world().cut("east", "west");
    s.runs_until_hook(Hook::Step::promote);
    s.database("west").crash();
    s.runs(2min);
    s.database("west").recover();
    s.runs(5min);
    CHECK(s.runbook().text() == "fence east, promote west, fence east, promote west");
    CHECK_FALSE(s.gives_up("shop").accepted);
    REQUIRE(s.approve(s.waiting_switch("shop")).accepted);
    s.runs(1min);
    CHECK(s.runbook().text() == "fence east, promote west, fence east, promote west, unfence east");
    CHECK(s.runbook().promotions().empty());
    CHECK(s.database("east").takes_writes());
}

TEST_CASE("L17a: a switchover turns back if the gate refuses its promotion") {
    Verified s(3, runbook_with(and_unfence));
    s.program(Hook::Step::fence).takes = 5s;
    REQUIRE(s.move("shop", "west").accepted);
    s.runs_until_hook(Hook::Step::fence);
    s.target(db_eu, saying::about_us()); // it may be a primary, so the gate refuses
    s.runs(10s);
    CHECK(s.runbook().text() == "fence east, unfence east");
    CHECK(s.database("east").takes_writes());
    CHECK_FALSE(s.report("shop").running);
}

TEST_CASE("L18: a preflight that failed while a site was down is repeated when that site returns") {
    Verified s(2, runbook_with(and_preflight));
    s.kill("west");
    s.program(Hook::Step::preflight).failure = "exit status 1: west is unreachable";
    REQUIRE(s.preflight("shop").accepted);
    s.runs(1min);
    REQUIRE_FALSE(alarm_text(s, "preflight").empty());
    s.program(Hook::Step::preflight).failure.clear();
    s.restart(70s);
    s.runs(30s);
    CHECK_FALSE(alarm_text(s, "preflight").empty());
    s.revive("west");
    s.runs(1min);
    CHECK(alarm_text(s, "preflight").empty());
}
