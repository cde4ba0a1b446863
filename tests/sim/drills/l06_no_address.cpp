// An endpoint whose name has no address (L6), beside overrides, restarts, groups and the primary.
#include "policies/preview/what_if.hpp"
#include "tests/sim/drill.hpp"

#include <algorithm>

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;
using Kind = policies::Override::Kind;

namespace {

const std::string lb = "lb.example.net";
const std::string west_by_alias = "east: {addresses: [10.1.0.1]}\nwest: {alias: " + lb + ".}\n";
const std::string primary_by_alias =
    "east: {alias: " + lb + "., stateful: [10.1.0.1]}\nwest: {addresses: [10.2.0.1]}\n";

/// The service api, in one group with www.
std::string grouped_api(const std::string& policy, const std::string& west) {
    return "  api.gtm.example.com: {policy: " + policy +
           ", application: web, endpoints: {east: {addresses: [10.1.0.2]}, west: {" + west +
           "}}}\ngroups: {both: {services: [www.gtm.example.com, api.gtm.example.com], together: true}}\n";
}

void resolve_to(Story& s, const char* address) {
    s.world().names[lb].addresses = {*IpAddress::parse(address)};
}

} // namespace

TEST_CASE("L19: force up sends no client to an endpoint without an address") {
    Drill s{sites_with(2, {"www", weighted}, west_by_alias)};
    s.runs(1min);
    REQUIRE(s.sets(Kind::force_up, "www", "west").accepted);
    s.runs(1min);
    CHECK(s.endpoint("www", "east").share == doctest::Approx(1));
}

TEST_CASE("L14: a primary without an address is SERVFAIL, with a critical alarm") {
    Drill s{sites_with(2, {"www", follow}, primary_by_alias)};
    s.runs(2min);
    CHECK(s.answers("www") == "SERVFAIL");
    CHECK(std::ranges::any_of(s.report().alarms, [](const policies::Alarm& a) {
        return a.id == "alias" && a.severity == policies::Severity::critical;
    }));
    resolve_to(s, "10.1.0.9");
    s.runs(2min);
    CHECK(s.answers("www") == "east");
}

TEST_CASE("L20: a freeze in the first second does not hold the queries for ever") {
    Drill s{sites_with(2, {"www", follow}, primary_by_alias)};
    s.runs(800ms);
    REQUIRE(s.sets(Kind::freeze, "", "").accepted);
    s.runs(2s);
    CHECK(s.answers("www") == "SERVFAIL");
}

TEST_CASE("L20: an endpoint without an address does not suspend on_all_down after a restart") {
    Drill s{sites_with(2, {"www", weighted + "on_all_down: servfail\n"}, west_by_alias)};
    s.runs(1min);
    s.application("east", saying::refused());
    s.runs(1min);
    REQUIRE(s.answers("www") == "SERVFAIL");
    const Moment stopped = s.now();
    s.restart();
    s.runs(20s);
    CHECK_FALSE(s.named("www", "east", stopped));
}

TEST_CASE("L20: a renamed datacenter keeps the addresses of its alias") {
    const std::string before = sites_with(2, {"www", weighted}, west_by_alias);
    std::string after = before;
    for (auto at = after.find(" west:"); at != std::string::npos; at = after.find(" west:"))
        after.replace(at, 6, " oregon:");
    Drill s{before};
    resolve_to(s, "10.2.0.9");
    s.runs(1min);
    s.world().names.erase(lb);
    s.world().rename("west", "oregon");
    s.reload(after);
    s.runs(5s);
    CHECK(s.addresses("www", "oregon") == std::vector<std::string>{"10.2.0.9"});
}

TEST_CASE("L11: a family that only an endpoint outside the policy has is NODATA, and no outage") {
    Drill s{sites_with(3, {"www", ordered("east, west") + "families: independent\n"},
                       "east: {addresses: [10.1.0.1]}\nwest: {addresses: [10.2.0.1]}\n"
                       "eu: {addresses: [10.3.0.1, \"fd00:3::1\"]}\n")};
    s.runs(1min);
    CHECK(s.answers("www AAAA") == "NODATA");
    CHECK_FALSE(s.alarm("all_excluded"));
}

TEST_CASE("what-if moves a group with its primary, except for a service without an address there") {
    const auto api_after_loss = [](const std::string& west) {
        Drill s{sites(2, {{"www", automatic}}, with_references) +
                grouped_api("{type: active_passive, order: [east, west]}", west)};
        s.runs(1min);
        return policies::what_if(s.engine(), {.lose = {"east"}}, s.clock())
            .services[*s.model().find_titled("api.gtm.example.com")];
    };
    CHECK(api_after_loss("addresses: [10.2.0.2]").after == policies::WhatIf::Shares{{"west", 1.0}});
    CHECK(api_after_loss("alias: " + lb + ".").fate == policies::WhatIf::Fate::nowhere);
}

TEST_CASE("a group fails over past a site in which one of its services has no address") {
    const std::string api =
        "  api.gtm.example.com: {policy: {type: active_passive, order: [east, west, eu]}, application: web, "
        "endpoints: {east: {addresses: [10.1.0.2]}, west: {alias: " +
        lb +
        ".}, eu: {addresses: [10.3.0.2]}}}\n"
        "groups: {both: {services: [www.gtm.example.com, api.gtm.example.com], together: true}}\n";
    Drill s{sites(3, {{"www", ordered("east, west, eu")}}) + api};
    s.runs(1min);
    s.kill("east");
    s.runs(1min);
    CHECK(s.answers("www") == "eu");
    CHECK(s.answers("api") == "eu");
}

TEST_CASE("a group spreads no traffic to a site in which one of its services has no address") {
    const std::string api =
        "  api.gtm.example.com: {policy: {type: active_passive, order: [east, west, eu]}, application: web, "
        "endpoints: {east: {alias: east.example.net.}, west: {alias: west.example.net.}, "
        "eu: {addresses: [10.3.0.2]}}}\n"
        "groups: {both: {services: [api.gtm.example.com, www.gtm.example.com], together: true}}\n";
    Drill s{sites(3, {{"www", ordered("east, west, eu") + "failover: {lost_share: spread}\n"}}) + api};
    s.runs(15s);
    CHECK(s.answers("api") == "eu");
    CHECK(s.answers("www") == "eu");
}

TEST_CASE("L8: on_all_down: all answers with a cname if no endpoint has an address") {
    Drill s{sites_with(2, {"www", weighted + "on_all_down: all\n"},
                       "east: {cname: " + lb +
                           ".,  targets: {web: [10.1.0.1]}}\n"
                           "west: {cname: other.example.net., targets: {web: [10.2.0.1]}}\n")};
    s.runs(1min);
    s.application("east", saying::refused());
    s.application("west", saying::refused());
    s.runs(1min);
    CHECK(s.answers("www") == "east+west");
}

TEST_CASE("a drill ends when a cname in its datacenter is really deleted") {
    Drill s{sites_with(2, {"www", follow},
                       "east: {cname: " + lb + "., targets: {web: [" + lb + "], db: [10.1.0.1]}}\n" +
                           "west: {addresses: [10.2.0.1]}\n")};
    resolve_to(s, "10.1.0.9");
    s.runs(1min);
    REQUIRE(s.loses("east", 1h, false).accepted);
    s.runs(1min);
    REQUIRE(s.engine().in_drill());
    s.world().names.erase(lb);
    s.runs(2min);
    CHECK_FALSE(s.engine().in_drill());
    CHECK(s.alarm("partial_failure"));
}

TEST_CASE("L8: on_all_down: all returns a cname if no other endpoint has an address") {
    Drill s{sites_with(2, {"www", weighted + "on_all_down: all\n"},
                       "east: {cname: east.example.net., targets: {web: [10.1.0.1]}}\nwest: {alias: " + lb +
                           ".}\n")};
    s.runs(1min);
    s.target("10.1.0.1:8080", saying::refused());
    s.runs(1min);
    REQUIRE(s.alarm("all_down"));
    CHECK(s.answers("www") == "east");
}

TEST_CASE("G7: a freeze that holds SERVFAIL is an unplanned incident") {
    Drill s{sites_with(2, {"www", follow}, primary_by_alias)};
    s.runs(1min);
    REQUIRE(s.sets(Kind::freeze, "www", "").accepted);
    resolve_to(s, "10.1.0.1");
    s.runs(2min);
    REQUIRE(s.answers("www") == "SERVFAIL");
    CHECK(std::ranges::any_of(s.report().incidents, [](const policies::Incident& i) {
        return !i.planned && i.severity == policies::Severity::critical;
    }));
}

TEST_CASE("G6: a service without any address does not hold back the failover of its group") {
    const std::string api =
        "  api.gtm.example.com: {policy: {type: active_passive, order: [east, west]}, application: web, "
        "endpoints: {east: {alias: east.example.net.}, west: {alias: west.example.net.}}}\n"
        "groups: {both: {services: [www.gtm.example.com, api.gtm.example.com], together: true}}\n";
    Drill s{sites(2, {{"www", automatic}}, with_references) + api};
    s.runs(1min);
    REQUIRE(s.report("www").automatic_off.empty());
    s.kill("east");
    s.runs(30s);
    CHECK(s.answers("www") == "west");
}
