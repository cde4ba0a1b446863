// L16 for datacenters with several standbys or several databases, and for standbys that receive but do not
// apply.
#include "tests/sim/drill.hpp"
#include "tests/sim/long_lag.hpp"

#include <algorithm>

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

const std::string one_each = "{db: [10.S.0.7]}", two_standbys = "{db: [10.S.0.7, 10.S.0.8]}",
                  with_shard = "{db: [10.S.0.7], shard: [10.S.0.9]}";

std::string in_site(std::string targets, char site) {
    std::ranges::replace(targets, 'S', site);
    return targets;
}

/// East has one server of each database. `west` names the targets there, with S for the number of the site.
std::string layout(const std::string& west, const std::string& stateful = "db",
                   const std::string& more_of_db = "") {
    const bool shard = west.find("shard") != std::string::npos;
    return with_references +
           "datacenters: {east: {}, west: {}}\nchecks:\n  web: {type: http, port: 8080}\n"
           "  db: {type: postgres, max_lag: 10s" +
           more_of_db +
           "}\n  shard: {type: postgres, max_lag: 10s}\n"
           "services:\n  shop.gtm.example.com:\n    policy: {type: active_passive, follow: primary}\n"
           "    failover: {mode: automatic, after: 0s}\n    no_primary_hold: 20s\n    application: web\n    "
           "stateful: " +
           stateful +
           "\n    hooks: {fence: {exec: [/srv/fence]}, promote: {exec: [/srv/promote]}, preflight: {exec: "
           "[/srv/preflight]}, "
           "unfence: {exec: [/srv/unfence]}, rejoin: {exec: [/srv/rejoin]}}\n    endpoints:\n"
           "      east: {addresses: [10.1.0.1], targets: " +
           in_site(shard ? with_shard : one_each, '1') +
           "}\n"
           "      west: {addresses: [10.2.0.1], targets: " +
           in_site(west, '2') + "}\n";
}

struct RealSites : Drill {
    explicit RealSites(const std::string& yaml, bool reports = false, std::uint64_t seed = 1)
        : Drill(yaml, seed) {
        runbook().verifies = runbook().one_server = true;
        runbook().reports_server = reports;
        runs(90s);
    }
    Database& server(const std::string& host) { return *world().target(host + ":5432").database; }
    bool fenced() { return std::ranges::count(runbook().runs(), Hook::Step::fence, &Run::step) > 0; }
    std::string why_not() const { return report("shop").automatic_off; }
};

} // namespace

TEST_CASE("L16: of two standbys the one counts that the hook promotes, or else the worst") {
    for (const bool reported : {false, true})
        for (const std::string behind : {"10.2.0.7", "10.2.0.8"}) {
            INFO(reported, behind);
            RealSites s(layout(two_standbys), reported);
            s.server(behind).lags(1h);
            s.runs(40s);
            const bool counts = !reported || behind == "10.2.0.7";
            CHECK((s.endpoint("shop", "west").lag > 30s) == counts);
            CHECK((s.why_not().find(behind) != std::string::npos) == counts);
            s.kill("east");
            s.runs(1min);
            CHECK(s.answers("shop") == (counts ? "east" : "west"));
            CHECK((s.report("shop").fault->lag > 30s) == counts);
        }
}

TEST_CASE("L16: under `require: all` the worst standby counts, whichever is promoted") {
    RealSites s(layout(two_standbys, "db", ", require: all"), true);
    s.server("10.2.0.8").lags(1h);
    s.runs(40s);
    CHECK(s.why_not().find("10.2.0.8") != std::string::npos);
}

TEST_CASE("L16: across databases the worst counts, as far as the expression requires them") {
    const std::pair<const char*, bool> cases[] = {{"{all: [db, shard]}", true},
                                                  {"{any: [db, shard]}", false},
                                                  {"{at_least: 2, of: [db, shard]}", true},
                                                  {"{all: [db, {all: [shard], required: false}]}", false}};
    for (const auto& one : cases) {
        INFO(std::string(one.first));
        RealSites s(layout(with_shard, one.first));
        s.server("10.2.0.9").lags(1h);
        s.runs(40s);
        s.kill("east");
        s.runs(1min);
        CHECK(s.fenced() == !one.second);
    }
}

TEST_CASE("L16: with synchronous replication the standby to be promoted needs the highest position") {
    RealSites s(layout(two_standbys), true);
    s.database_of("shop").synchronous = true;
    s.server("10.2.0.7").lags(3s);
    s.runs(20s);
    s.kill("east");
    s.runs(1min);
    CHECK(s.runbook().promotions().empty());
    CHECK(alarm_text(s, "approval").find("10.2.0.8:5432 is ahead") != std::string::npos);
}

TEST_CASE("L14: a followed datacenter without the primary of one database is a critical incident, and "
          "nothing else") {
    RealSites s(layout(with_shard, "{all: [db, shard]}"));
    s.runbook().knows_shard = false;
    s.kill("east");
    s.runs(1min);
    REQUIRE(s.answers("shop") == "west");
    const auto hooks_run = s.runbook().runs().size();
    s.runs(10min);
    CHECK(alarm_text(s, "missing_primary").find("10.2.0.9:5432") != std::string::npos);
    CHECK(s.report("shop").failing);
    CHECK_FALSE(s.loses("west", 5min).accepted); // A drill would hide the alarm.
    CHECK(s.answers("shop") == "west");
    CHECK(s.runbook().runs().size() == hooks_run);
    s.server("10.2.0.9").promote();
    s.runs(10s);
    CHECK_FALSE(s.alarm("missing_primary"));
}

TEST_CASE("G7: the crash of one of two required primaries pages until it is back") {
    for (const bool required : {true, false}) {
        CAPTURE(required);
        RealSites s(layout(with_shard, required ? "{all: [db, shard]}" : "{any: [db, shard]}"));
        s.server("10.1.0.9").crash();
        s.runs(30s);
        CHECK(s.report("shop").failing == required);
        if (required) CHECK(alarm_text(s, "missing_primary").find("10.1.0.9:5432") != std::string::npos);
        s.server("10.1.0.9").recover();
        s.runs(10s);
        CHECK_FALSE(s.alarm("missing_primary"));
        CHECK_FALSE(s.fenced());
    }
}

TEST_CASE("L16: nothing is fenced for a standby that cannot be promoted") {
    RealSites s(with_long_lag(layout(one_each)));
    std::string quoted;
    SUBCASE("a setting") {
        s.server("10.1.0.7").max_connections = 200;
        quoted = "max_connections is 100, and 200 on the primary";
    }
    SUBCASE("a failed applier") { quoted = s.server("10.2.0.7").apply_error = "Duplicate entry '1'"; }
    s.runs(10s);
    CHECK(s.why_not().find(quoted) != std::string::npos);
    CHECK(alarm_text(s, "not_promotable").find(quoted) != std::string::npos);
    CHECK(s.move("shop", "west").message.find(quoted) != std::string::npos);
    s.kill("east");
    s.runs(1min);
    CHECK_FALSE(s.fenced());
    CHECK(alarm_text(s, "approval").find(quoted) != std::string::npos);

    s.server("10.2.0.7").max_connections = 200;
    s.server("10.2.0.7").apply_error.clear();
    s.runs(1min);
    CHECK(s.answers("shop") == "west");
    CHECK_FALSE(s.alarm("not_promotable"));
}

TEST_CASE("L16: a backlog delays a switchover for a bounded time, and blocks nothing") {
    for (const Duration lasts : {Duration(8s), Duration(1h)}) {
        RealSites s(layout(one_each));
        s.server("10.2.0.7").applies_from = s.now() + lasts;
        CHECK(s.why_not() == "");
        const auto asked = s.now();
        REQUIRE(s.move("shop", "west").accepted);
        s.runs(5s);
        CHECK(s.report("shop").reason.find("still applying") != std::string::npos);
        s.runs(1min);
        const auto fence = std::ranges::find(s.runbook().runs(), Hook::Step::fence, &Run::step);
        REQUIRE(fence != s.runbook().runs().end());
        CHECK(fence->begun - asked >= std::min<Duration>(lasts, 20s));
        CHECK(fence->begun - asked <= std::min<Duration>(lasts, 20s) + 3s);
        CHECK(s.answers("shop") == "west");
    }
}

TEST_CASE("G2: a primary that is stopping continues to write, as far as Fairway knows") {
    RealSites s(layout(one_each));
    Database& primary = s.server("10.1.0.7");
    bool loses = true;
    SUBCASE("replication broke before") {
        s.world().cut("east", "west");
        s.runs(5s);
        primary.shutting_down = true;
    }
    SUBCASE("replication breaks meanwhile") {
        primary.shutting_down = true;
        s.runs(3s);
        s.world().cut("east", "west");
    }
    SUBCASE("it has stopped by the time of the decision") {
        s.world().cut("east", "west");
        s.runs(5s);
        primary.shutting_down = true;
        s.runs(15s);
        primary.crash();
    }
    SUBCASE("it recovers from a crash, with which replication has ended") {
        primary.starts_up();
        loses = false;
    }
    s.runs(2min);
    CHECK(s.fenced() == !loses);
    CHECK((alarm_text(s, "approval").find("has received nothing since") != std::string::npos) == loses);
}

TEST_CASE("G2: a standby that had stalled before the primary fell silent may have missed its writes") {
    for (const bool stalled : {true, false}) {
        RealSites s(layout(one_each));
        s.server("10.2.0.7").lags(stalled ? Duration(1h) : Duration(2s));
        s.runs(7s);
        s.partition("east");
        s.runs(2min);
        CHECK(s.fenced() == !stalled);
        CHECK((alarm_text(s, "approval").find("has received nothing since") != std::string::npos) == stalled);
    }
}

TEST_CASE("L17: a promotion that left its target without a role runs again after the approval") {
    RealSites s(layout(one_each));
    s.program(Hook::Step::promote).failure = "exit status 1: the server has gone away";
    s.program(Hook::Step::promote).takes = 3s;
    s.kill("east");
    REQUIRE(s.runs_until([&] { return s.runbook().runs().back().step == Hook::Step::promote; }, 1min));
    s.server("10.2.0.7").without_role = true;
    s.runs(1min);
    s.program(Hook::Step::promote).failure.clear();
    REQUIRE(s.approve(s.waiting_switch("shop")).accepted);
    s.runs(20s);
    CHECK(s.answers("shop") == "west");
}

TEST_CASE("L18: another standby in its datacenter does not count as the old primary's rejoin") {
    RealSites s(layout(two_standbys), true);
    REQUIRE(s.move("shop", "west").accepted);
    s.runs(5min);
    s.program(Hook::Step::rejoin).failure = "exit status 1: the disk is full";
    REQUIRE(s.move("shop", "east").accepted);
    s.runs(5min);
    REQUIRE(s.answers("shop") == "east");
    CHECK(s.alarm("rejoin"));
    CHECK(s.why_not() != "");
}

TEST_CASE("L18: a failed rejoin runs again on the command that its alarm offers") {
    RealSites s(layout(one_each));
    CHECK_FALSE(s.command(policies::RetryRejoin{"shop.gtm.example.com"}).accepted);
    s.program(Hook::Step::rejoin).failure = "exit status 1: the disk is full";
    REQUIRE(s.move("shop", "west").accepted);
    s.runs(5min);
    const auto alarms = s.report().alarms;
    const auto alarm = std::ranges::find(alarms, "rejoin", &policies::Alarm::id);
    REQUIRE(alarm != alarms.end());
    CHECK(alarm->next == "fairwayctl rejoin shop.gtm.example.com");
    s.program(Hook::Step::rejoin).failure.clear();
    REQUIRE(s.command(policies::RetryRejoin{"shop.gtm.example.com"}).accepted);
    s.runs(2min);
    CHECK(s.report().alarms.empty());
    CHECK(s.why_not() == "");
}

TEST_CASE("G2 and G6 hold in random datacenters with several standbys and databases") {
    std::size_t promised = 0, held_back = 0;
    for (std::uint64_t seed = 1; seed <= 60; ++seed) {
        INFO(seed);
        Random random(seed);
        const bool shard = random.chance(0.5), reader = random.chance(0.6);
        const std::string west = std::string("{db: [10.S.0.7") + (reader ? ", 10.S.0.8]" : "]") +
                                 (shard ? ", shard: [10.S.0.9]}" : "}");
        RealSites s(layout(west, shard ? "{all: [db, shard]}" : "db"), random.chance(0.5), seed);
        for (auto* target : s.world().targets("west")) {
            if (!target->database || random.chance(0.6)) continue;
            switch (random.below(5)) {
            case 0: target->database->lags(1h); break;
            case 1: target->database->lags(random.between(1s, 8s)); break;
            case 2: target->database->crash(); break;
            case 3: target->database->max_connections = 50; break;
            default: target->database->applies_from = s.now() + 1h;
            }
        }
        s.runs(random.between(30s, 90s));
        if (random.chance(0.3)) s.restart(), s.runs(20s);
        const bool ready = s.why_not().empty();
        s.kill("east");
        s.runs(90s);
        for (const Promotion& p : s.runbook().promotions()) CHECK(p.lost <= 16s);
        CHECK(s.fenced() == (s.answers("shop") == "west"));
        CHECK_FALSE(s.alarm("missing_primary"));
        if (ready) CHECK(s.answers("shop") == "west");
        else CHECK((s.answers("shop") == "west" || s.critical("shop")));
        ++(ready ? promised : held_back);
    }
    CHECK(promised >= 15);
    CHECK(held_back >= 10);
}
