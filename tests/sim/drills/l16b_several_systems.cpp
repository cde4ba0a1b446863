// L16b: a coordinator and its workers, each with a system identifier of its own.
#include "tests/sim/drill.hpp"

#include <algorithm>

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

std::string with_workers(const std::string& in_east, const std::string& role = "") {
    return with_references +
           "datacenters: {east: {}, west: {}}\nchecks:\n  web: {type: http, port: 8080}\n"
           "  db: {type: postgres, max_lag: 10s}\n  shard: {type: postgres, max_lag: 10s, require: all" +
           role +
           "}\n"
           "services:\n  shop.gtm.example.com:\n    policy: {type: active_passive, follow: primary}\n"
           "    failover: {mode: automatic, after: 0s}\n    application: web\n    stateful: {all: [db, "
           "shard]}\n    " +
           hooks + "    endpoints:\n      east: {addresses: [10.1.0.1], targets: {shard: [" + in_east +
           "]}}\n"
           "      west: {addresses: [10.2.0.1], targets: {shard: [10.2.0.8]}}\n";
}

Database& worker(Story& s, const std::string& host) { return *s.world().target(host + ":5432").database; }

/// East has a second worker, which has no standby.
struct LoneWorker : Drill {
    explicit LoneWorker(const std::string& role = "") : Drill(with_workers("10.1.0.8, 10.1.0.9", role)) {
        world().target("10.1.0.9:5432").database = nullptr;
        facts.role = Role::primary;
        facts.system = "9";
        target("10.1.0.9:5432", {.facts = facts});
        runs(1min);
    }
    Facts facts;
};

bool mentions(const std::string& text, const char* part) { return text.find(part) != text.npos; }

} // namespace

TEST_CASE("L16b: a target without a copy of one worker is not promotable") {
    LoneWorker s;
    CHECK(mentions(alarm_text(s, "not_promotable"), "copy of 10.1.0.9:5432"));
    CHECK(mentions(s.report("shop").automatic_off, "copy of 10.1.0.9:5432"));
    CHECK_FALSE(s.move("shop", "west").accepted);
    s.kill("east");
    s.runs(30s);
    s.restart();
    s.runs(1min);
    CHECK(s.runbook().text() == "");
    CHECK(mentions(alarm_text(s, "approval"), "copy of 10.1.0.9:5432"));
    CHECK_FALSE(mentions(s.journal_text(), "Less than a second"));
    REQUIRE(s.approve(s.waiting_switch("shop")).accepted);
    s.runs(30s);
    CHECK(s.answers("shop") == "west");
}

TEST_CASE("L16b: a worker that cannot commit pages beside one that can, unless its check allows any role") {
    for (const bool needed : {true, false}) {
        LoneWorker s(needed ? "" : ", role: any");
        s.facts.cannot_commit = "no synchronous standby is connected";
        s.target("10.1.0.9:5432", {.facts = s.facts});
        s.runs(30s);
        CHECK(mentions(alarm_text(s, "cannot_commit"), "10.1.0.9:5432") == needed);
    }
}

TEST_CASE(
    "L16b: a worker that the switch has promoted first is no split brain, unless its old primary returns") {
    for (const bool returns : {false, true}) {
        Drill s{with_workers("10.1.0.8")};
        s.program(Hook::Step::promote).takes = 25s;
        s.runs(1min);
        s.kill("east");
        REQUIRE(s.runs_until([&] { return mentions(s.runbook().text(), "promote"); }, 1min));
        worker(s, "10.2.0.8").promote();
        if (returns) {
            s.revive("east");
            worker(s, "10.1.0.8").recover();
        }
        s.runs(15s);
        CHECK(s.alarm("stale_claim") == returns);
        s.runs(30s);
        if (!returns) CHECK(s.answers("shop") == "west");
    }
}

TEST_CASE("L16b: the loss of one primary needs approval, which names it") {
    Drill s{with_workers("10.1.0.8")};
    s.runs(1min);
    worker(s, "10.1.0.8").crash();
    s.application("east", saying::status(503));
    s.runs(2min);
    CHECK(s.runbook().text() == "");
    CHECK(mentions(alarm_text(s, "approval"), "only some primaries in east are lost (10.1.0.8:5432)"));
}

TEST_CASE("L16b: the lag that a standby reports after the loss of its own primary does not count") {
    Drill s{with_workers("10.1.0.8")};
    for (const char* name : {"10.1.0.8:5432", "10.2.0.8:5432"}) s.world().target(name).database = nullptr;
    s.target("10.1.0.8:5432", {.facts = {.role = Role::primary, .system = "8"}});
    s.target("10.2.0.8:5432", {.facts = {.role = Role::standby, .system = "8", .lag = 0s}});
    s.runs(1min);
    REQUIRE(s.report("shop").automatic_off == "");
    s.target("10.1.0.8:5432", saying::nothing());
    s.runs(20s);
    CHECK(mentions(s.report("shop").automatic_off, "10.1.0.8:5432"));
    SUBCASE("the application fails") { s.application("east", saying::status(503)); }
    SUBCASE("the other primaries follow") { s.kill("east"); }
    s.runs(2min);
    CHECK(s.runbook().text() == "");
    CHECK(s.waiting_switch("shop") != "");
}
