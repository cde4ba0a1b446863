// Weights, partial drains and strict branches together with restarts, freezes, reports and load.
#include "tests/sim/drill.hpp"

using namespace fairway::sim;
using namespace std::chrono_literals;
using fairway::policies::Override;
using fairway::policies::SetOverride;

namespace {

SetOverride shift_to_west() {
    return {.scope = {.service = "www.gtm.example.com"},
            .reason = "rollout",
            .lasts = fairway::policies::until_ended,
            .kind = Override::Kind::weight,
            .weights = {{"east", 0}, {"west", 100}},
            .over = 10min};
}

double share_of_west(const Drill& s) { return s.endpoint("www", "west").share; }

const std::string european_client = "192.0.2.7";
const std::string europeans = "clients: {networks: {192.0.2.0/25: {continent: EU}}}\n";

std::string by_continent(const std::string& strict) {
    return "application: web\npolicy: {type: geo, branches: [{when: {continent: EU}, strict: " + strict +
           ", policy: {type: active_passive, order: [eu]}}, {policy: {type: active_passive, order: [east, "
           "west]}}]}\n";
}

Sight reporting_weight(double weight) { return {.facts = {.weight = weight}}; }

} // namespace

TEST_CASE("L19: a shift continues after a restart, stands still during a freeze, and never pages") {
    Drill s{sites(2, {{"www", weighted}})};
    s.runs(1min);
    REQUIRE(s.command(shift_to_west()).accepted);
    s.runs(4min + 10s);
    CHECK(share_of_west(s) == doctest::Approx(0.7));
    s.restart();
    s.runs(10s);
    CHECK(share_of_west(s) == doctest::Approx(0.7));
    REQUIRE(s.sets(Override::Kind::freeze, "www", "").accepted);
    s.runs(20min);
    REQUIRE(s.ends(Override::Kind::freeze, "www").accepted);
    s.runs(10s);
    CHECK(share_of_west(s) == doctest::Approx(0.7));
    s.runs(7min);
    CHECK(s.answers("www") == "west");
    s.step_clock(72h);
    s.runs(1min);
    CHECK(s.answers("www") == "west");
    CHECK_FALSE(s.critical("www"));
}

TEST_CASE("a reported weight divides the clients of a geo branch only with reported_weights") {
    for (const bool obeyed : {false, true}) {
        CAPTURE(obeyed);
        Drill s{sites(3, {{"www", by_continent("false") + (obeyed ? "reported_weights: true\n" : "")}},
                      europeans)};
        s.runs(1min);
        s.application("eu", reporting_weight(0.5));
        s.runs(1min);
        CHECK(s.answers("www", european_client) == (obeyed ? "east+eu" : "eu"));
        s.application_works("eu");
        s.runs(1min);
        CHECK(s.answers("www", european_client) == "eu");
    }
}

TEST_CASE("the clients of a strict branch get no other site, whatever happens to their own") {
    for (const std::string mode : {"as_if_all_up", "last_good", "all"}) {
        CAPTURE(mode);
        Drill s{sites(3,
                      {{"www", by_continent("true") + "reported_weights: true\non_all_down: " + mode + "\n"}},
                      europeans)};
        const auto stays = [&] {
            s.runs(1min);
            return s.answers("www", european_client) == "eu";
        };
        CHECK(stays());
        CHECK_FALSE(
            s.command(
                 SetOverride{.scope = {.datacenter = "eu"}, .reason = "cooling", .lasts = 1h, .share = 0.9})
                .accepted);
        CHECK(stays());
        s.application("eu", reporting_weight(0.1));
        CHECK(stays());
        s.application("eu", saying::refused());
        CHECK(stays());
        CHECK(s.alarm("strict_branch_down"));
        for (const char* site : {"east", "west"}) s.application(site, saying::refused());
        CHECK(stays());
        for (const char* site : {"east", "west", "eu"}) s.application_works(site);
        CHECK(stays());
        CHECK_FALSE(s.alarm("strict_branch_down"));
    }
}

TEST_CASE("a backup lends no address family while another site is healthy") {
    Drill s{sites_with(
        2, {"www", "policy: sticky\napplication: web\n"},
        "east: {addresses: [10.1.0.1]}\nwest: {addresses: [10.2.0.1, \"fd00:2::1\"], backup: true}\n")};
    s.runs(1min);
    CHECK(s.answers("www") == "east");
    CHECK(s.addresses("www", "east") == std::vector<std::string>{"10.1.0.1"});
}

TEST_CASE("an outage that an override prolongs names the command that ends the override") {
    const auto next_steps = [](const Drill& s) {
        std::string all;
        for (const auto& alarm : s.report().alarms) all += alarm.next;
        return all;
    };
    for (const Override::Kind kind : {Override::Kind::drain, Override::Kind::freeze}) {
        const bool drains = kind == Override::Kind::drain;
        Drill s{sites(2, {{"www", weighted}})};
        s.runs(1min);
        REQUIRE(s.sets(kind, "www", drains ? "west" : "").accepted);
        s.application("east", saying::refused());
        s.runs(1min);
        CHECK(next_steps(s) == (drains ? "fairwayctl undrain --service www.gtm.example.com --datacenter west"
                                       : "fairwayctl unfreeze --service www.gtm.example.com"));
    }
}

TEST_CASE("the alarm about objectives ends with the drain that caused it") {
    Drill s{sites(2, {{"www", weighted + "objectives: {rto: 2m}\n"}})};
    s.runs(1min);
    REQUIRE(s.drain("www", "east").accepted);
    s.runs(1min);
    REQUIRE(s.alarm("objectives"));
    REQUIRE(s.undrain("www", "east").accepted);
    CHECK_FALSE(s.alarm("objectives"));
}
