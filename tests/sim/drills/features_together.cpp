// Features that meet: optional checks and ramps, previews and drills, restarts and delays.
#include "policies/preview/what_if.hpp"
#include "tests/sim/drill.hpp"

#include <algorithm>

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;
using Kind = policies::Override::Kind;
using Shares = policies::WhatIf::Shares;

namespace {

std::string with_check(std::string yaml, const std::string& check) {
    return yaml.insert(yaml.find("  web:"), "  " + check + "\n");
}

Shares after_loss(const Story& s, const std::string& site) {
    return policies::what_if(s.engine(), {.lose = {site}}, s.clock()).services.front().after;
}

} // namespace

TEST_CASE("a check that need not pass stalls no ramp") {
    for (const std::string other : {"{not: closed}", "{check: closed, required: false}"}) {
        const std::string keys =
            "policy: weighted\nramp: {steps: [10%], hold: 10s}\napplication: {all: [web, " + other + "]}\n";
        Drill s{with_check(sites(2, {{"www", keys}}), "closed: {type: tcp, port: 8099}")};
        s.target("10.1.0.1:8099", saying::refused());
        s.target("10.2.0.1:8099", saying::refused());
        s.runs(1min);
        s.target("10.1.0.1:8080", saying::refused());
        s.runs(1min);
        s.target_works("10.1.0.1:8080");
        s.runs(3min);
        CHECK(s.endpoint("www", "east").share == doctest::Approx(0.5));
    }
}

TEST_CASE("what-if predicts the failover that comes before on_no_primary") {
    Drill s{sites(
        2,
        {{"shop", automatic + "on_no_primary: on_all_down\nno_primary_hold: 10s\non_all_down: servfail\n"}},
        with_references)};
    s.runs(1min);
    CHECK(after_loss(s, "east") == Shares{{"west", 1.0}});
}

TEST_CASE("what-if knows that a real loss ends a drill") {
    Drill s{sites(3, {{"www", ordered("east, west") + "failback: auto\n"}})};
    s.runs(1min);
    REQUIRE(s.loses("east", 10min).accepted);
    s.runs(1min);
    REQUIRE(s.answers("www") == "west");
    CHECK(after_loss(s, "eu") == Shares{{"east", 1.0}});
    CHECK(s.engine().in_drill());
    s.kill("eu");
    s.runs(1min);
    CHECK(s.answers("www") == "east");
}

TEST_CASE("weight says that a partial drain changes its shares") {
    Drill s{sites(2, {{"www", weighted}})};
    s.runs(1min);
    const std::string name = "www.gtm.example.com";
    REQUIRE(
        s.command(policies::SetOverride{.scope = {name, "east"}, .reason = "work", .share = 0.5}).accepted);
    const auto result = s.command(policies::SetOverride{
        .scope = {name}, .reason = "canary", .kind = Kind::weight, .weights = {{"east", 90}, {"west", 10}}});
    CHECK(std::ranges::any_of(result.details,
                              [](auto& line) { return line.starts_with("A partial drain moves 50%"); }));
}

TEST_CASE("L20: a restart keeps the clients in a site that is still recovering") {
    Drill s{sites(2, {{"www", ordered("east, west") + "failover: {mode: approval, lost_share: spread}\n"}})};
    s.runs(1min);
    s.application("east", saying::refused());
    s.runs(1min);
    REQUIRE(s.answers("www") == "west");
    s.application_works("east");
    s.runs(5s);
    REQUIRE(s.answers("www") == "east");
    const Moment stopped = s.now();
    s.restart();
    s.runs(1min);
    CHECK_FALSE(s.named("www", "west", stopped));
}

TEST_CASE("L19: a forced-up cname that fails is critical") {
    Drill s{sites_with(
        2, {"www", weighted},
        "east: {addresses: [10.1.0.1]}\nwest: {cname: lb.example.net., targets: {web: [lb.example.net]}}\n")};
    s.world().names["lb.example.net"].addresses = {*IpAddress::parse("10.2.0.1")};
    s.runs(1min);
    REQUIRE(s.sets(Kind::force_up, "www", "west").accepted);
    s.application("west", saying::status(503));
    s.runs(1min);
    CHECK(s.report("www").failing);
}

TEST_CASE("L14: a primary that hangs beside that of another database is missing") {
    const std::string keys =
        "policy: {type: active_passive, follow: primary}\napplication: web\nstateful: {all: [db, shard]}\n";
    Drill s{with_check(
        sites_with(2, {"shop", keys},
                   "east: {addresses: [10.1.0.1], targets: {db: [10.1.1.1, 10.1.1.2], shard: [10.1.2.1]}}\n"
                   "west: {addresses: [10.2.0.1], targets: {db: [10.2.1.1], shard: [10.2.2.1]}}\n"),
        "shard: {type: postgres, port: 5432, user: fairway, dbname: postgres}")};
    s.runs(1min);
    REQUIRE_FALSE(s.alarm("missing_primary"));
    s.world().target("10.1.1.1:5432").database->freeze();
    s.runs(1min);
    CHECK(s.alarm("missing_primary"));
}
