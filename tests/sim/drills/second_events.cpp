// A second event meets the first: a restart in self-doubt, a drill in an outage, a switch after a rejoin.
#include "policies/preview/what_if.hpp"
#include "tests/sim/drill.hpp"

#include <algorithm>

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;
using policies::WhatIf;

namespace {

std::string with_check(std::string yaml, const std::string& check) {
    return yaml.insert(yaml.find("  web:"), "  " + check + "\n");
}

/// With the readiness that `fairwayctl what-if` takes from the status.
WhatIf after_loss(const Story& s, const std::string& site) {
    policies::WhatIfQuestion question{.lose = {site}};
    policies::add_observed(question, s.report());
    return policies::what_if(s.engine(), question, s.clock());
}

/// A second service of the database, whose alias in west has no address.
std::string with_api(const std::string& yaml, const std::string& more_endpoints = "") {
    return yaml +
           "  api.gtm.example.com: {policy: {type: active_passive, follow: primary}, application: web, "
           "stateful: db, endpoints: {east: {addresses: [10.1.0.2], stateful: [10.1.0.1]}, "
           "west: {alias: lb.example.net., stateful: [10.2.0.1]}" +
           more_endpoints + "}}\n";
}

const std::string standby_meanwhile = "on_no_primary: standby\nno_primary_hold: 10s\n";

} // namespace

TEST_CASE("L4: a restart during self-doubt removes no site") {
    Drill s{sites(3, {{"www", weighted}}, "defaults: {check: {fall: 2}}\n")};
    s.runs(1min);
    const Moment cut = s.cut_uplink();
    s.runs(2min);
    s.restart();
    s.runs(1min);
    CHECK(s.moves("www", cut) == 0);
}

TEST_CASE("a drill does not hide a real outage beside the primary") {
    Drill s{sites(2, {{"shop", follow}})};
    s.runs(1min);
    SUBCASE("of the application") { s.application("east", saying::status(503)); }
    SUBCASE("of the database") { s.database("east").crash(); }
    s.runs(20s);
    CHECK_FALSE(s.loses("east", 10min).accepted);
}

TEST_CASE("a strict branch whose sites have no address raises its alarm") {
    Drill s{
        sites_with(2,
                   {"www", "application: web\npolicy: {type: geo, branches: [{when: {networks: "
                           "[192.0.2.0/24]}, policy: {type: weighted, weights: {west: 1}}, strict: true}, "
                           "{policy: weighted}]}\n"},
                   "east: {addresses: [10.1.0.1]}\nwest: {alias: lb.example.net.}\n")};
    s.runs(1min);
    CHECK(s.alarm("strict_branch_down"));
}

TEST_CASE("L14: clients of the standby do not return to the lost site while its promotion is confirmed") {
    Drill s{sites(2, {{"shop", follow + standby_meanwhile}}, with_references)};
    s.runs(1min);
    s.kill("east");
    s.runs(1min);
    REQUIRE(s.answers("shop") == "west");
    const Moment promoted = s.now();
    s.database("west").promote();
    s.runs(1min);
    CHECK_FALSE(s.named("shop", "east", promoted));
}

TEST_CASE("L10: a site that returns without the required role does not end the switch away from it") {
    Drill s{with_check(sites(2, {{"shop", ordered("east, west") + "stateful: leader\n"}}, with_references),
                       "leader: {type: postgres, port: 5432, user: fairway, role: primary}")};
    s.runs(1min);
    s.database("east").steps_down();
    s.kill("east");
    s.database("west").promote();
    s.runs(2min);
    REQUIRE(s.waiting_switch("shop") != "");
    const Moment back = s.revive("east");
    s.runs(1min);
    CHECK(s.count(Change::switch_obsolete, back) == 0);
}

TEST_CASE("L16: a promotion in one of two databases leaves automatic failover ready") {
    std::string keys = automatic;
    keys.replace(keys.find("stateful: db"), 12, "stateful: {all: [db, shard]}");
    Drill s{
        with_check(sites_with(2, {"shop", keys},
                              "east: {addresses: [10.1.0.1], targets: {db: [10.1.1.1], shard: [10.1.2.1]}}\n"
                              "west: {addresses: [10.2.0.1], targets: {db: [10.2.1.1], shard: [10.2.2.1]}}\n",
                              with_references),
                   "shard: {type: postgres, port: 5432, user: fairway, max_lag: 10s}")};
    s.runs(1min);
    Database& shard = *s.world().target("10.1.2.1:5432").database;
    shard.steps_down();
    shard.promote();
    s.world().target("10.2.2.1:5432").database->rejoin();
    s.runs(2min);
    CHECK(s.count(Change::another_history) == 0);
    CHECK(s.report("shop").automatic_off == "");
    s.kill("east");
    s.runs(1min);
    CHECK(s.answers("shop") == "west");
}

TEST_CASE("L16: a failover prefers the site that can serve all services of the database") {
    Drill s{with_api(sites(3, {{"shop", automatic}}), ", eu: {addresses: [10.3.0.2], stateful: [10.3.0.1]}")};
    s.runs(1min);
    s.kill("east");
    s.runs(1min);
    CHECK(s.answers("shop") == "eu");
    CHECK(s.answers("api") == "eu");
}

TEST_CASE("what-if knows that a service follows its database to a site without an address") {
    Drill s{with_api(sites(2, {{"shop", automatic}}, with_references))};
    s.runs(1min);
    for (const WhatIf::ServiceLine& line : after_loss(s, "east").services)
        CHECK(line.fate == (line.name.starts_with("api") ? WhatIf::Fate::nowhere : WhatIf::Fate::runbook));
}

TEST_CASE("what-if applies on_no_primary where automatic failover is not ready") {
    Drill s{sites(2, {{"shop", automatic + standby_meanwhile}},
                  with_references + "node: {name: ns1, datacenter: east}\n")};
    s.runs(1min);
    const WhatIf::ServiceLine line = after_loss(s, "east").services[0];
    CHECK(line.fate == WhatIf::Fate::held);
    CHECK(line.after == WhatIf::Shares{{"west", 1.0}});
}

TEST_CASE("L18: a switch that follows a rejoin at once does not repeat it") {
    std::string keys = automatic;
    keys.insert(keys.find("fence:"), "rejoin: {exec: [/srv/rejoin]}, ");
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
        CAPTURE(seed);
        Drill s{sites(3, {{"shop", keys}}, "defaults: {check: {interval: 10s}}\n"), seed};
        s.runs(1min);
        s.kill("east");
        s.runs(2min);
        const Moment back = s.revive("east");
        REQUIRE(s.runs_until([&] { return s.count(Change::rejoin_started, back) == 1; }, 1min));
        REQUIRE(s.failover("shop", "eu").accepted);
        s.runs(2min);
        CHECK(s.runbook().text(back) == "rejoin east, fence west, promote eu, rejoin west");
    }
}

TEST_CASE("L19: a freeze that holds SERVFAIL is critical") {
    Drill s{
        sites_with(2, {"shop", follow},
                   "east: {alias: lb.example.net., stateful: [10.1.0.1]}\nwest: {addresses: [10.2.0.1]}\n")};
    s.runs(1min);
    REQUIRE(s.command(policies::SetOverride{.reason = "work", .kind = policies::Override::Kind::freeze})
                .accepted);
    s.world().names["lb.example.net"].addresses = {*IpAddress::parse("10.1.0.1")};
    s.runs(5min);
    REQUIRE(s.answers("shop") == "SERVFAIL");
    const auto alarms = s.report().alarms;
    CHECK(std::ranges::count(alarms, policies::Severity::critical, &policies::Alarm::severity) == 1);
}

TEST_CASE("L19: a freeze that keeps traffic from the new primary is critical") {
    Drill s{sites(2, {{"shop", follow}})};
    s.runs(1min);
    REQUIRE(s.command(policies::SetOverride{.reason = "work", .kind = policies::Override::Kind::freeze})
                .accepted);
    s.database("east").steps_down();
    s.database("west").promote();
    s.runs(1min);
    const auto alarms = s.report().alarms;
    CHECK(std::ranges::count(alarms, policies::Severity::critical, &policies::Alarm::severity) == 1);
}

TEST_CASE("G6: a site that is really lost during a drill fails over without approval") {
    Drill s{sites(2, {{"shop", automatic}}, with_references)};
    s.runs(1min);
    REQUIRE(s.loses("east", 10min).accepted);
    s.runs(2min);
    s.kill("east");
    s.runs(30s);
    CHECK(s.answers("shop") == "west");
}

TEST_CASE("L15: an application that returns later than its database has no_primary_hold again") {
    const std::string rules =
        "rules: {hold_windows: [{when: \"Fri 07:00-Fri 07:03\", also_failover: true}]}\n";
    Drill s{sites(2, {{"shop", automatic}}, with_references + rules)};
    s.runs(1min);
    s.kill("east");
    s.runs(1min);
    s.partition("west");
    s.runs(2min);
    s.application("east", saying::refused());
    s.revive("east");
    s.heal("west");
    s.runs(20s);
    s.application_works("east");
    s.runs(3min);
    CHECK(s.report("shop").active == "east");
    CHECK(s.runbook().text() == "");
}

TEST_CASE("L17: a target that fails during its promotion gets the clients when it returns") {
    Drill s{sites(2, {{"www", ordered("east, west") + "failover: automatic\n" + hooks}}, with_references)};
    s.program(Hook::Step::promote).takes = 9s;
    s.runs(1min);
    s.application("east", saying::refused());
    REQUIRE(s.runs_until([&] { return s.runbook().text() == "fence east, promote west"; }, 1min));
    s.application("west", saying::refused());
    s.runs(1min);
    s.application_works("east");
    s.application_works("west");
    s.runs(5min);
    CHECK(s.answers("www") == "west");
}

TEST_CASE("L19: expired weights outlast a failure of their own site, and a restart") {
    for (const bool restarts : {false, true}) {
        CAPTURE(restarts);
        Drill s{sites_with(2, {"www", weighted},
                           "east: {addresses: [10.1.0.1]}\nwest: {addresses: [10.2.0.1], weight: 0}\n",
                           with_references)};
        s.runs(1min);
        REQUIRE(s.command(policies::SetOverride{.scope = {"www.gtm.example.com"},
                                                .reason = "test",
                                                .lasts = 20s,
                                                .kind = policies::Override::Kind::weight,
                                                .weights = {{"east", 0}, {"west", 1}}})
                    .accepted);
        s.runs(10s);
        s.application("east", restarts ? saying::nothing() : saying::refused());
        if (restarts) s.restart(15s);
        s.runs(1min);
        s.application("west", saying::refused());
        s.runs(10s);
        s.application_works("west");
        s.runs(1min);
        CHECK(s.answers("www") == "west");
        CHECK(s.alarm("weights_overdue"));
        s.application_works("east");
        s.runs(1min);
        CHECK(s.answers("www") == "east");
    }
}

TEST_CASE("G7: a site that is forced up pages when its database fails") {
    Drill s{sites(2, {{"www", weighted + "stateful: db\n"}})};
    s.runs(1min);
    REQUIRE(s.sets(policies::Override::Kind::force_up, "www", "west").accepted);
    s.database("west").crash();
    s.runs(30s);
    CHECK(s.report("www").failing);
}

TEST_CASE("incidents: a lagging standby has failed since it began to lag") {
    Drill s{sites(2, {{"shop", follow}})};
    s.runs(10min);
    s.database("west").lags(1h);
    s.runs(1min);
    const policies::Report report = s.report();
    CHECK(report.at.mono - report.incidents.at(0).since <= 1min);
}

TEST_CASE("G6: a service is not ready if another one would move its database to a site that fails for it") {
    std::string yaml = sites(3, {{"shop", automatic}, {"api", automatic}}, with_references);
    yaml.replace(yaml.rfind("application: web"), 16, "application: api");
    Drill s{with_check(yaml, "api: {type: tcp, port: 8443}")};
    s.runs(1min);
    CHECK(s.report("api").automatic_off == "");
    s.target("10.2.0.1:8443", saying::refused());
    s.runs(1min);
    CHECK(s.report("api").automatic_off == "");
    s.target("10.3.0.1:8080", saying::refused());
    s.runs(1min);
    CHECK(s.report("api").automatic_off.find("would move the database to west") != std::string::npos);
    REQUIRE(s.sets(policies::Override::Kind::drain, "shop", "west").accepted);
    CHECK(s.report("api").automatic_off == "");
}

TEST_CASE("L20: all sites fail during an upgrade, and the service ends in its first one when they recover") {
    for (std::uint64_t seed = 1; seed <= 6; ++seed) {
        CAPTURE(seed);
        Drill s{sites(2, {{"www", ordered("west, east") + "failback: {mode: delayed, after: 40s}\n"}}), seed};
        s.runs(1min);
        for (const char* site : {"east", "west"}) s.application(site, saying::refused());
        s.runs(360ms);
        s.restart(50ms);
        s.runs(2min);
        CHECK(s.alarm("all_down"));
        CHECK((s.answers("www") == "east" || s.answers("www") == "west"));
        for (const char* site : {"east", "west"}) s.application_works(site);
        s.runs(2min);
        CHECK(s.answers("www") == "west");
    }
}
