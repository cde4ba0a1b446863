// G6: "ready" means that the failover would complete if the primary's datacenter vanished, with everything in
// it.
#include "policies/preview/what_if.hpp"
#include "tests/sim/drill.hpp"

#include <algorithm>

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

std::string with_all_hooks() {
    return follow +
           "failover: {mode: automatic, after: 0s}\nno_primary_hold: 20s\nhooks: {fence: {exec: [/srv/fence]"
           "}, promote: {exec: [/srv/promote]}, preflight: {exec: [/srv/preflight]}, rejoin: {exec: "
           "[/srv/rejoin]}, "
           "after_failover: {exec: [/srv/after]}}\n";
}

/// The only Fairway of a zone that lists two name servers.
std::string on_node(const std::string& node, const std::string& keys = with_all_hooks()) {
    return sites(
        2, {{"shop", keys}},
        with_references + "node: " + node +
            "\nzones: {gtm.example.com: {nameservers: {ns1: [192.0.2.53], ns2: [198.51.100.53]}}}\n");
}

policies::WhatIf::ServiceLine predicted(const Story& s, const std::string& lost) {
    policies::WhatIfQuestion question{.lose = {lost}};
    policies::add_observed(question, s.report());
    return policies::what_if(s.engine(), question, s.clock()).services.front();
}

} // namespace

TEST_CASE("G6: failover is not ready while the only node that runs hooks is in the primary's datacenter") {
    Drill s{on_node("{name: ns1, datacenter: east, runbook: true}")};
    s.runs(2min);
    CHECK(s.report("shop").automatic_off ==
          "the name server that runs the hooks, ns1, would be lost with the primary in east");
    CHECK(predicted(s, "east").fate == policies::WhatIf::Fate::held);
    CHECK(predicted(s, "east").why.starts_with("Automatic failover is not ready"));

    // The failover from a datacenter in which the name server survives still works, and then it is ready.
    s.database("east").crash();
    s.runs(2min);
    CHECK(s.answers("shop") == "west");
    s.database("east").recover();
    s.runs(5min);
    CHECK(s.report("shop").automatic_off == "");
    CHECK(predicted(s, "west").fate == policies::WhatIf::Fate::runbook);
}

TEST_CASE("G6: a node without a datacenter does not count against readiness") {
    Drill s{on_node("{name: ns1, runbook: true}")};
    s.runs(30s);
    CHECK(s.report("shop").automatic_off == "");
}

TEST_CASE("G6: a preflight that cannot fence an unreachable machine ends readiness, and blocks nothing") {
    Drill s{on_node("{name: ns2, datacenter: west, runbook: true}")};
    s.program(Hook::Step::preflight).warning = "a slot is not moved";
    s.runs(2min);
    CHECK(s.report("shop").automatic_off == "");
    CHECK(s.report("shop").preflights.front().warnings == std::vector<std::string>{"a slot is not moved"});

    s.program(Hook::Step::preflight).cannot_fence = "there is no cut_off";
    REQUIRE(s.preflight("shop").accepted);
    s.runs(5s);
    s.restart();
    s.runs(20s);
    CHECK(s.report("shop").automatic_off ==
          "the preflight hook reports that an unreachable machine in east cannot be fenced");
    CHECK(s.report("shop").preflights.front().warnings.size() == 2);
    CHECK(s.report().alarms.empty());
    CHECK(predicted(s, "east").fate == policies::WhatIf::Fate::held);
    SUBCASE("it is corrected") {
        s.program(Hook::Step::preflight).cannot_fence.clear();
        s.runs(6min);
        CHECK(s.report("shop").automatic_off == "");
    }
    SUBCASE("a switchover") {
        REQUIRE(s.move("shop", "west").accepted);
        s.runs(1min);
        CHECK(s.answers("shop") == "west");
    }
    SUBCASE("only the database fails") {
        s.database("east").crash();
        s.runs(1min);
        CHECK(s.answers("shop") == "west");
    }
}

TEST_CASE(
    "G6: a service that is healthy only beside the primary does not make its group's failover unready") {
    const std::string group =
        "  www.gtm.example.com: {policy: {type: active_passive, order: [east, west]}, application: web, "
        "endpoints: {east: {addresses: [10.1.0.2]}, west: {addresses: [10.2.0.2]}}}\n"
        "groups: {both: {services: [shop.gtm.example.com, www.gtm.example.com], together: true}}\n";
    Drill s{sites(2, {{"shop", automatic}}, with_references) + group};
    s.runs(1min);
    s.target("10.2.0.2:8080", saying::refused());
    s.runs(1min);
    CHECK(s.report("shop").automatic_off.empty());
    CHECK(predicted(s, "east").fate == policies::WhatIf::Fate::runbook);
    s.kill("east");
    s.runs(1min);
    CHECK(s.answers("shop") == "west");
}

TEST_CASE("G6: a cold standby without an address is the last choice, and is not ready") {
    const std::string endpoints = "east: {addresses: [10.1.0.1]}\n"
                                  "west: {alias: lb.example.net., stateful: [10.2.0.1]}\n";
    const Named shop{"shop", automatic + "standby: cold\n"};
    Drill two{sites_with(2, shop, endpoints, with_references)};
    two.runs(1min);
    CHECK(two.report("shop").automatic_off == "lb.example.net in west has no address");

    Drill three{sites_with(3, shop, endpoints + "eu: {addresses: [10.3.0.1]}\n", with_references)};
    three.runs(1min);
    CHECK(three.report("shop").automatic_off.empty());
    three.kill("east");
    three.runs(1min);
    CHECK(three.answers("shop") == "eu");
}

TEST_CASE("what-if: a spread service that fails over to its preferred site is served there alone") {
    const std::string keys = ordered("east, west, eu") + "failover: {lost_share: spread}\nfailback: manual\n"
                                                         "hooks: {prepare: {exec: [/srv/prepare]}}\n";
    Drill s{sites(3, {{"www", keys}}, with_references)};
    s.runs(1min);
    s.application("east", saying::refused());
    s.runs(1min);
    s.application_works("east");
    s.runs(2min);
    CHECK(predicted(s, "west").after == policies::WhatIf::Shares{{"east", 1.0}});
}

TEST_CASE("readiness: a standby that sees no leader could not take over") {
    Drill s{sites(2, {{"shop", with_all_hooks()}}, with_references)};
    s.runs(1min);
    REQUIRE(s.report("shop").automatic_off.empty());
    s.world().target(db_west).script = [&] {
        return Sight{.outcome = Outcome::degraded,
                     .reason = Reason::no_quorum,
                     .facts = s.database("west").facts(s.now())};
    };
    s.runs(30s);
    CHECK(s.report("shop").automatic_off.starts_with("the database in west sees no leader"));
    s.world().target(db_west).script = {};
    s.runs(30s);
    CHECK(s.report("shop").automatic_off.empty());
}
