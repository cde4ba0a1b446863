// Each scenario tests one condition of the safety gate or of the trigger (L14 to L18).
#include "tests/sim/drill.hpp"

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

/// The 20 s of the prepare hook let a scenario change the world between the start of a switch and its fence.
const std::string with_prepare =
    follow + "failover: {mode: automatic, after: 0s}\nno_primary_hold: 10s\n"
             "hooks: {prepare: {exec: [/srv/prepare], timeout: 1m}, fence: {exec: [/srv/fence]}, "
             "promote: {exec: [/srv/promote]}}\n";
const std::string with_recovery = follow +
                                  "failover: {mode: automatic, after: 0s}\nno_primary_hold: 10s\n"
                                  "hooks: {fence: {exec: [/srv/fence]}, promote: {exec: [/srv/promote]}, "
                                  "unfence: {exec: [/srv/unfence]}, rejoin: {exec: [/srv/rejoin]}}\n";

/// One service that has been healthy for long enough to fail over.
struct ReadyShop : Drill {
    explicit ReadyShop(const std::string& keys = with_recovery, int datacenters = 2,
                       const std::string& top = with_references)
        : Drill(sites(datacenters, {{"shop", keys}}, top)) {
        program(Hook::Step::prepare).takes = 20s;
        runs(40s);
    }
    void run_until_hooks(const std::string& begun) {
        REQUIRE(runs_until([&] { return runbook().text() == begun; }, 2min));
    }
    void check_needs_approval(const char* reason) const {
        CHECK(doctest::String(alarm_text(*this, "approval").c_str()) == doctest::Contains(reason));
    }
};

} // namespace

TEST_CASE("L16: a standby that is no longer the synchronous one may lack unobserved writes") {
    ReadyShop s{automatic, 2, "node: {name: ns2, datacenter: west}\n" + with_references};
    s.database_of("shop").synchronous = true;
    s.database_of("shop").write(0); // The disconnected standby shows no lag.
    // A standby that Fairway does not probe confirms the commits when west does not.
    s.world().target(db_east).script = [&] {
        Sight sight{.facts = s.database("east").facts(s.now())};
        sight.facts.awaits_all = true;
        sight.facts.standbys = 1;
        return sight;
    };
    s.runs(10s);
    s.world().cut("east", "west");
    // West does not report the lost connection, which would block the failover too.
    s.world().target(db_west).script = [&] {
        Sight sight{.facts = s.database("west").facts(s.now())};
        sight.facts.receives.reset();
        return sight;
    };
    s.runs(15s);
    s.partition("east");
    s.references(saying::nothing());
    s.database_of("shop").write(100'000);
    s.runs(50s);
    s.references_work();
    s.runs(20s);
    CHECK(s.runbook().text() == "");
    s.check_needs_approval("may have accepted writes while it was unreachable");
}

TEST_CASE("G5: a primary whose standby resumes replication during the prepare hook is not fenced") {
    ReadyShop s{with_prepare};
    s.database("east").crash();
    s.run_until_hooks("prepare west");
    s.target(db_east, saying::refused());
    s.database("east").recover();
    s.runs(30s);
    CHECK(s.runbook().text() == "prepare west");
    s.check_needs_approval("is still replicating");
}

TEST_CASE("L16: nothing is fenced for a standby whose applier fails during the prepare hook") {
    ReadyShop s{with_prepare};
    s.database("east").crash();
    s.run_until_hooks("prepare west");
    s.database("west").apply_error = "duplicate key";
    s.runs(30s);
    CHECK(s.runbook().text() == "prepare west");
    s.check_needs_approval("duplicate key");
}

TEST_CASE("G2: a standby that exceeds max_lag during the prepare hook needs approval") {
    ReadyShop s{with_prepare};
    s.application("east", saying::status(503));
    s.run_until_hooks("prepare west");
    s.database("west").lags(5min);
    s.runs(30s);
    CHECK(s.runbook().text() == "prepare west");
    s.check_needs_approval("max_lag is 10s");
}

TEST_CASE("L17: nothing is fenced for a standby that becomes unreadable during the prepare hook") {
    ReadyShop s{with_prepare};
    s.database("east").crash();
    s.run_until_hooks("prepare west");
    s.target(db_west, saying::about_us());
    s.runs(90s);
    CHECK(s.runbook().text() == "prepare west");
    s.check_needs_approval("cannot read the database in west");
}

TEST_CASE("G3: a rollback waits until the target reports that it is still a standby") {
    ReadyShop s;
    s.runbook().verifies = true;
    s.program(Hook::Step::promote).failure = "exit status 113: it lacks the last writes";
    REQUIRE(s.move("shop", "west").accepted);
    s.run_until_hooks("fence east, promote west");
    s.target(db_west, saying::about_us());
    s.runs(8s);
    CHECK(s.runbook().text() == "fence east, promote west");
    s.target_works(db_west);
    s.runs(10s);
    CHECK(s.runbook().text() == "fence east, promote west, unfence east");
}

TEST_CASE("L18: an old primary is not rewound while the new one is down") {
    ReadyShop s;
    s.kill("east");
    s.runs(30s);
    REQUIRE(s.answers("shop") == "west");
    s.database("west").crash();
    s.runs(10s);
    s.revive("east");
    s.runs(40s);
    CHECK(s.runbook().text() == "fence east, promote west");
    s.database("west").recover();
    s.run_until_hooks("fence east, promote west, rejoin east");
}

TEST_CASE("G3: a second standby needs approval if the first one was lost during its promotion") {
    ReadyShop s{automatic, 3};
    s.database("east").crash();
    s.run_until_hooks("fence east, promote west");
    s.partition("west");
    s.runs(2min);
    REQUIRE(s.database("west").takes_writes());
    CHECK(s.runbook().text() == "fence east, promote west");
    s.check_needs_approval("promotion of west was started earlier");
    CHECK(s.count(Change::switch_started) == 2);
}

TEST_CASE("L14: an application that fails beside a read-only primary needs failover approval") {
    ReadyShop s;
    s.database("east").read_only = true;
    s.application("east", saying::status(503));
    s.runs(30s);
    CHECK(s.runbook().text() == "");
    s.check_needs_approval("cannot commit");
}

TEST_CASE("L15: three failures of the primary in more than 10 minutes need no approval") {
    ReadyShop s;
    for (int n = 0; n < 2; ++n) {
        s.database("east").crash();
        s.runs(5s);
        s.database("east").recover();
        s.runs(5min);
    }
    REQUIRE(s.runbook().text() == "");
    s.database("east").crash();
    s.run_until_hooks("fence east, promote west");
}
