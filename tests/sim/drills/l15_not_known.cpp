// L15, principle 2: what Fairway does not know starts nothing, however it came to be unknown.
#include "tests/sim/drill.hpp"
#include "tests/sim/long_lag.hpp"

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

Sight turned_away(int status) {
    auto says = saying::status(status);
    says.perhaps_ours = true;
    return says;
}

/// Nothing was run, prepared or moved since `begun`.
void nothing_moved(Drill& s, Moment begun) {
    CHECK(s.runbook().runs().empty());
    CHECK(s.moves("shop", begun) == 0);
    CHECK(s.count(Change::switch_started, begun) == 0);
}

const std::string with_reports =
    "checks: {says: {type: push, ttl: 15s, hold_down: 0s, rise: 1, fall: 2, max_lag: 10s,"
    " tokens: {east: /dev/null, west: /dev/null}},"
    " web: {type: http, port: 8080, path: /healthz}}\n"
    "datacenters: {east: {}, west: {}}\nservices:\n  shop.gtm.example.com:\n";

/// The databases report their roles themselves, every ten seconds; Fairway looks at the applications.
struct Reporting : Drill {
    std::map<std::string, Facts> reports{
        {"east", {.role = Role::primary, .epoch = 3, .system = "s"}},
        {"west", {.role = Role::standby, .epoch = 3, .system = "s", .lag = 0s}}};
    explicit Reporting(const std::string& more = "")
        : Drill(with_reports +
                "    policy: {type: active_passive, follow: primary}\n    application: web\n    stateful: "
                "says\n"
                "    failover: {mode: automatic, after: 0s}\n    hooks: {fence: {exec: [/srv/fence]}, "
                "promote: {exec: "
                "[/srv/promote]}}\n" +
                more + "    endpoints: {east: {addresses: [10.1.0.1]}, west: {addresses: [10.2.0.1]}}\n") {
        start();
    }
    void runs_reporting(Duration d) {
        for (const auto until = now() + d; now() < until; runs(10s))
            for (const auto& [site, facts] : reports) pushes("says", site, facts);
    }
};

} // namespace

TEST_CASE(
    "L15: a primary that restarts, and is full of clients when it is back, is neither left nor called gone") {
    for (const std::string instead : {"hold", "standby"}) {
        CAPTURE(instead);
        Drill s{sites(2, {{"shop", automatic + "on_no_primary: " + instead + "\n"}})};
        s.runs(1min);
        const auto begun = s.target(db_east, saying::refused());
        s.runs(3s);
        s.target(db_east, saying::about_us(Reason::not_admitted));
        s.runs(a_quiet_day());
        nothing_moved(s, begun);
        CHECK(s.count(Change::no_primary_critical, begun) == 0); // "promote one" would make two
        CHECK_FALSE(s.alarm("no_primary"));
        CHECK(s.alarm("database_unreadable"));
    }
}

TEST_CASE("L15: a site that shuts our host out altogether looks like a dead one, and is not fenced") {
    // its web firewall answers 403, and the one before the database drops our packets
    Drill s{sites(2, {{"shop", automatic}})};
    s.runs(1min);
    const auto begun = s.application("east", turned_away(403));
    s.target(db_east, saying::nothing());
    s.runs(1h);
    nothing_moved(s, begun);
}

TEST_CASE("L1a, L15: a database that reports itself lives, whatever its application does") {
    Reporting s;
    s.runs_reporting(1min);
    REQUIRE(s.answers("shop") == "east");
    const auto begun = s.application("east", saying::refused());
    s.runs_reporting(50s);
    nothing_moved(s, begun);
    CHECK(s.alarm("partial_failure"));
    // it has had no_primary_hold to come back
    s.program(Hook::Step::fence).hangs = true;
    s.runs_reporting(30s);
    CHECK(s.runbook().text() == "fence east");
}

TEST_CASE("L1a, L15: a missing report counts as silence once nothing else answers in that site") {
    Reporting s;
    s.runs_reporting(1min);
    s.reports.erase("east");
    s.runs_reporting(10min);
    CHECK(s.runbook().runs().empty()); // its application answers
    CHECK(s.answers("shop") == "east");
}

TEST_CASE("L15: a switch whose reason turns out to be unknown ends before the fence, and a person can act") {
    Drill s{sites(2, {{"shop", follow + "failover: {mode: automatic, after: 0s}\n"
                                        "hooks: {prepare: {exec: [/srv/scale], timeout: 120s}, "
                                        "fence: {exec: [/srv/fence]}, promote: {exec: [/srv/promote]}}\n"}})};
    s.program(Hook::Step::prepare).takes = 30s;
    s.runs(1min);
    s.kill("east");
    REQUIRE(s.runs_until([&] { return !s.runbook().runs().empty(); }, 1min));
    // when east is back while it prepares, and its database is full
    s.revive("east");
    s.target(db_east, saying::about_us(Reason::not_admitted));
    s.runs(10min);
    CHECK(s.runbook().text() == "prepare west");
    CHECK(s.answers("shop") == "east");
    CHECK_FALSE(s.report("shop").running);
    // then a person who knows more is not refused
    CHECK(s.failover("shop", "west").accepted);
    s.runs(2min);
    CHECK(s.answers("shop") == "west");
}

TEST_CASE("L15: a primary that has come and gone three times, and stays away, goes on waiting for a person") {
    Drill s{sites(2, {{"shop", automatic}})};
    s.runs(1min);
    for (int i = 0; i < 3; ++i) {
        s.database("east").crash();
        s.runs(20s);
        if (i < 2) s.database("east").recover();
        if (i < 2) s.runs(60s);
    }
    REQUIRE_FALSE(s.waiting_switch("shop").empty());
    s.runs(1h);
    CHECK(s.runbook().runs().empty());
    CHECK_FALSE(s.waiting_switch("shop").empty());
}

TEST_CASE("L15: a third site that cannot be read holds a switch, status says so beforehand, and it goes on "
          "by itself") {
    Drill s{with_long_lag(sites(3, {{"shop", automatic}}))};
    s.runs(1min);
    s.target("10.3.0.1:5432", saying::about_us());
    s.runs(1h);
    CHECK(s.report("shop").automatic_off.find("eu") != std::string::npos);
    s.kill("east");
    s.runs(5min);
    CHECK(s.runbook().runs().empty());
    REQUIRE_FALSE(s.waiting_switch("shop").empty());
    s.target_works("10.3.0.1:5432");
    s.runs(1min);
    CHECK(s.runbook().text() == "fence east, promote west");
    CHECK(s.answers("shop") == "west");
}

TEST_CASE("L15: a person is asked about a standby that can take over now, not about one that could before") {
    Drill s{sites(3, {{"shop", follow + hooks}})};
    s.runs(1min);
    s.kill("east");
    s.runs(1min);
    REQUIRE(s.report("shop").running);
    CHECK(s.report("shop").running->to == "west");
    s.target("10.2.0.1:5432", saying::about_us());
    s.runs(1min);
    REQUIRE(s.report("shop").running);
    CHECK(s.report("shop").running->to == "eu");
    CHECK(s.runbook().runs().empty());
}

TEST_CASE(
    "L15: status says that nobody could tell a dead site from a cut link while the references are silent") {
    Drill s{sites(2, {{"shop", automatic}}, "node: {datacenter: west}\n" + with_references)};
    s.runs(1min);
    CHECK(s.report("shop").automatic_off.empty());
    s.references(saying::nothing());
    s.runs(1min);
    CHECK_FALSE(s.report("shop").automatic_off.empty());
    s.kill("east");
    s.runs(10min);
    CHECK(s.runbook().runs().empty());
}

TEST_CASE("L15: a service that keeps its place has the same patience before its runbook touches data") {
    const std::string keeps =
        ordered("east, west") + "stateful: " + any_role + "failover: automatic\n" + hooks;
    Drill s{sites(2, {{"shop", keeps}})};
    s.runs(1min);
    const auto begun = s.now();
    SUBCASE("a database that restarts") {
        s.database("east").crash();
        s.runs(30s);
        s.database("east").recover();
        s.runs(10min);
        nothing_moved(s, begun);
    }
    SUBCASE("a firewall that drops our packets to it") {
        s.target(db_east, saying::nothing());
        s.runs(1h);
        nothing_moved(s, begun);
        CHECK_FALSE(s.waiting_switch("shop").empty());
    }
    SUBCASE("an application that turns us away") {
        s.application("east", turned_away(401));
        s.runs(1h);
        nothing_moved(s, begun);
    }
    SUBCASE("a database that stays away") {
        s.database("east").crash();
        s.runs(90s);
        CHECK(s.runbook().text() == "fence east, promote west");
        CHECK(s.runbook().runs().front().begun - begun >= 60s);
        CHECK(s.answers("shop") == "west");
    }
    SUBCASE("a site that is gone") {
        s.kill("east");
        s.runs(30s);
        CHECK(s.answers("shop") == "west");
    }
}

TEST_CASE(
    "L15: from the fence on a switch goes on, and only a claim that is seen after it stops the promotion") {
    Drill s{sites(2, {{"shop", automatic}})};
    s.program(Hook::Step::fence).takes = 8s;
    s.runs(1min);
    s.kill("east");
    REQUIRE(s.runs_until([&] { return !s.runbook().runs().empty(); }, 1min));
    SUBCASE("the site comes back while it is fenced") {
        s.revive("east");
        s.runs(1min);
        CHECK(s.runbook().text() == "fence east, promote west");
        CHECK(s.answers("shop") == "west");
    }
    SUBCASE("the fence has ended well, and has stopped nothing") {
        s.revive("east");
        s.target(db_east,
                 Sight{.facts = {.role = Role::primary, .epoch = 1, .system = "7000000000000000001"}});
        s.runs(10min);
        CHECK(s.runbook().text() == "fence east");
        CHECK(s.answers("shop") == "east");
        CHECK_FALSE(s.report("shop").running); // The old primary serves (L17a).
    }
}

TEST_CASE("L15: the probe errors of a crash loop neither restart the hold nor withdraw the approval") {
    std::string yaml = sites(2, {{"shop", automatic}});
    bool patroni = true, holds_lock = false;
    SUBCASE("Patroni") {}
    SUBCASE("Patroni keeps the leader lock") { holds_lock = true; }
    SUBCASE("another check, and the application fails") { patroni = false; }
    const std::size_t check = yaml.find("type: postgres");
    if (patroni)
        yaml.replace(check, yaml.find('}', check) - check, "type: patroni, port: 5432, max_lag: 10s");
    Drill s{yaml};
    s.runs(1min);
    s.database("east").crash();
    if (!patroni) s.application("east", saying::status(503));
    Sight crashed{.outcome = Outcome::fail, .reason = Reason::reported_down};
    if (holds_lock) crashed.facts.role = Role::primary;
    const auto begun = s.now();
    for (int cycle = 0; cycle < 5; ++cycle) {
        CHECK((cycle > 3 || s.runbook().runs().empty()));
        s.target(db_east, crashed);
        s.runs(10s);
        s.target(db_east, saying::about_us(Reason::not_admitted));
        s.runs(9s);
    }
    CHECK(s.count(Change::switch_obsolete, begun, "shop") == 0);
    CHECK(s.runbook().text() == (holds_lock ? "" : "fence east, promote west"));
    if (!holds_lock) return;
    CHECK(s.count(Change::no_primary_over, begun, "shop") == 0);
    CHECK_FALSE(s.waiting_switch("shop").empty());
    // Probe errors that last are no reason for a failover.
    s.runs(1min);
    CHECK(s.waiting_switch("shop").empty());
}
