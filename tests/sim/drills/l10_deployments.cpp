// Routine deployments of an application: rolling restarts, releases with a canary, and cloud names (L10).
#include "tests/sim/drill.hpp"

using namespace fairway::sim;
using namespace std::chrono_literals;
using fairway::Duration;
using fairway::policies::Override;
using fairway::policies::SetOverride;

namespace {

const std::string three_servers = "east: {addresses: [10.1.0.1, 10.1.0.2, 10.1.0.3]}\n"
                                  "west: {addresses: [10.2.0.1]}\n";
const std::string blue_and_green =
    "east: {addresses: [10.1.0.1], weight: 100}\nwest: {addresses: [10.2.0.1], weight: 0}\n";

void restart(Drill& s, const std::string& address, Duration pause = 2s) {
    s.target(address + ":8080", saying::refused());
    s.runs(3s);
    s.target_works(address + ":8080");
    s.runs(pause);
}

void restart_east(Drill& s, Duration pause = 2s) {
    for (const char* address : {"10.1.0.1", "10.1.0.2", "10.1.0.3"}) restart(s, address, pause);
}

void fail_for(Drill& s, const std::string& site, Duration time) {
    s.application(site, saying::refused());
    s.runs(time);
    s.application_works(site);
}

SetOverride weights(unsigned east, unsigned west, Duration over = 0s) {
    return {.scope = {.service = "www.gtm.example.com"},
            .reason = "release",
            .lasts = fairway::policies::until_ended,
            .kind = Override::Kind::weight,
            .weights = {{"east", east}, {"west", west}},
            .over = over};
}

/// Whether an incident would reach the pager.
bool pages(const Drill& s) {
    return std::ranges::any_of(s.report().incidents, [](const fairway::policies::Incident& i) {
        return !i.planned && !i.quiet && i.severity > fairway::policies::Severity::info;
    });
}

} // namespace

TEST_CASE("L10: rolling restarts take no site out of rotation, whatever the policy") {
    for (const std::string policy :
         {"weighted", "sticky", "round_robin", "all", "latency", "active_passive"}) {
        CAPTURE(policy);
        Drill s{sites_with(2, {"www", "policy: " + policy + "\napplication: web\n"}, three_servers)};
        s.runs(1min);
        const Moment begin = s.now();
        for (int n = 0; n < 5; ++n) restart_east(s);
        s.runs(1min);
        CHECK(s.count(Change::endpoint_unfit, begin) == 0);
        CHECK(s.count(Change::redundancy_lost, begin) == 0);
        CHECK(s.addresses("www", "east").size() == 3);
    }
}

TEST_CASE("L10: addresses in their hold-down are answered only as far as min_healthy requires") {
    for (const std::size_t least : {1U, 2U}) {
        Drill s{
            sites_with(2, {"www", weighted + "min_healthy: " + std::to_string(least) + "\n"}, three_servers)};
        s.runs(1min);
        restart_east(s, 3s);
        CHECK(s.addresses("www", "east").size() == least);
        CHECK(s.endpoint("www", "east").fit);
    }
}

TEST_CASE("L10: a site whose servers all fail waits for the hold-down, also after a rolling restart") {
    Drill s{sites_with(2, {"www", weighted}, three_servers)};
    s.runs(1min);
    restart_east(s);
    fail_for(s, "east", 6s);
    s.runs(28s);
    CHECK(s.answers("www") == "west");
    s.runs(6s);
    CHECK(s.answers("www") == "east+west");
}

TEST_CASE("L10: neither a restart of the name server nor one failed probe ends a rolling restart's bridge") {
    Drill s{sites_with(2, {"www", weighted}, three_servers)};
    s.runs(1min);
    const Moment begin = s.now();
    restart_east(s);
    s.restart(1s);
    s.runs(12s);
    const std::size_t failures = s.count(Change::member_down);
    s.application("east", saying::refused());
    s.runs_until([&] { return s.report().members.front().fails > 0; }, 3s);
    s.application_works("east");
    s.runs(1min);
    REQUIRE(s.count(Change::member_down) == failures);
    CHECK(s.count(Change::endpoint_unfit, begin) == 0);
}

TEST_CASE("L10: a standby in a rolling restart is promoted only after a hold-down, and pages nobody") {
    Drill s{sites_with(2, {"shop", automatic},
                       "east: {addresses: [10.1.0.1], stateful: [10.1.100.1]}\n"
                       "west: {addresses: [10.2.0.1, 10.2.0.2], stateful: [10.2.100.1]}\n")};
    s.runs(2min);
    restart(s, "10.2.0.1");
    restart(s, "10.2.0.2");
    CHECK_FALSE(s.move("shop", "west").accepted);
    CHECK_FALSE(pages(s));
    s.runs(35s);
    CHECK(s.move("shop", "west").accepted);
}

TEST_CASE("L9: the brake keeps no dead site while a working one waits") {
    SUBCASE("the waiting site has just failed") {
        Drill s{sites(3, {{"www", weighted}})};
        s.runs(1min);
        fail_for(s, "east", 3s);
        s.runs(3s);
        s.application("west", saying::refused());
        s.runs(10s);
        CHECK(s.answers("www") == "east+eu");
    }
    SUBCASE("it has been out for long, and the dead site stays out when it is healthy") {
        Drill s{sites(4, {{"www", weighted}})};
        s.runs(1min);
        fail_for(s, "east", 5min);
        s.runs(12s);
        for (const char* site : {"west", "eu"}) s.application(site, saying::refused());
        s.runs(4s);
        s.application("asia", saying::refused());
        s.runs(4s);
        const Moment lost = s.now();
        s.runs(2min);
        for (const char* site : {"west", "eu", "asia"}) CHECK_FALSE(s.named("www", site, lost + 15s));
    }
}

TEST_CASE("L10: a service stays where on_all_down has sent its clients, if both sites start together") {
    for (std::uint64_t seed = 1; seed <= 12; ++seed)
        for (const std::string rise : {"1", "5"}) {
            Drill s{"defaults: {check: {rise: " + rise + "}}\n" +
                        sites(2, {{"www", ordered("east, west") + "failback: manual\n"}}),
                    seed};
            for (const char* site : {"east", "west"}) s.application(site, saying::status(503));
            s.runs(10s + 170ms * seed);
            for (const char* site : {"east", "west"}) s.application_works(site);
            s.runs(1min);
            CHECK_FALSE(s.named("www", "west", 5s));
        }
}

TEST_CASE("L12: the failback delay counts from the last outage") {
    const std::string name = "app.cloud.example.net";
    Drill s{sites_with(2, {"www", ordered("east, west") + "failback: {mode: delayed, after: 2m}\n"},
                       "east: {alias: " + name + ".}\nwest: {addresses: [10.2.0.1]}\n")};
    const auto rotate = [&](int n) {
        s.world().names[name] = {{*fairway::IpAddress::parse("10.1.0." + std::to_string(n))}, 5s};
    };
    rotate(1);
    s.runs(1min);
    s.target("10.1.0.1:8080", saying::refused());
    s.runs(10s);
    REQUIRE(s.answers("www") == "west");
    s.target_works("10.1.0.1:8080");
    s.runs(40s);
    SUBCASE("new addresses do not start it again") {
        for (int n = 2; n < 6; ++n) rotate(n), s.runs(19s);
    }
    SUBCASE("nor does one failed probe") {
        s.target("10.1.0.1:8080", saying::refused());
        REQUIRE(s.runs_until([&] { return s.report().members.front().fails > 0; }, 3s));
        s.target_works("10.1.0.1:8080");
        s.runs(74s);
    }
    CHECK(s.answers("www") == "west");
    s.runs(10s);
    CHECK(s.answers("www") == "east");
}

TEST_CASE("L5: restarts at weight 0 are no flapping, and the canary of each release gets its share") {
    Drill s{sites_with(2, {"www", weighted}, blue_and_green)};
    s.runs(1min);
    for (int release = 0; release < 3; ++release) {
        REQUIRE(s.command(weights(100, 0)).accepted);
        restart(s, "10.2.0.1");
        const auto result = s.command(weights(95, 5));
        CHECK(std::ranges::count(result.details,
                                 "west is unhealthy or drained, and gets its share when it returns.") == 1);
        s.runs(15s);
        CHECK_FALSE(pages(s));
        s.runs(20s);
        CHECK(s.endpoint("www", "west").share == doctest::Approx(0.05));
    }
}

TEST_CASE("an application that fails at weight 0 pages after ten minutes") {
    Drill s{sites_with(2, {"www", weighted}, blue_and_green)};
    s.runs(1min);
    s.application("west", saying::refused());
    s.runs(9min);
    CHECK(alarm_text(s, "endpoint_unfit").starts_with("west has weight 0"));
    CHECK_FALSE(pages(s));
    s.runs(2min);
    CHECK(pages(s));
}

TEST_CASE("a drain that an agent announces is planned work, with the restart during it") {
    Drill s{sites(2, {{"www", weighted}})};
    s.runs(1min);
    for (int n = 0; n < 2; ++n) {
        s.application("east", {.facts = {.weight = 0.0}});
        s.runs(30s);
        REQUIRE(s.answers("www") == "west");
        CHECK_FALSE(pages(s));
        s.application("east", saying::refused());
        s.runs(1min);
        CHECK_FALSE(pages(s));
        s.application_works("east");
        s.runs(15s);
        CHECK_FALSE(pages(s));
        s.runs(20s);
        CHECK(s.answers("www") == "east+west");
    }
}

TEST_CASE("L19: a gradual rollback from a dead site returns no traffic to it") {
    for (const bool dies_first : {true, false}) {
        Drill s{sites(2, {{"www", weighted}})};
        s.runs(1min);
        if (!dies_first) REQUIRE(s.command(weights(100, 0, 10min)).accepted);
        s.application("west", saying::refused());
        s.runs(10s);
        if (dies_first) REQUIRE(s.command(weights(100, 0, 10min)).accepted);
        const Moment recovery = s.application_works("west");
        s.runs(11min);
        CHECK_FALSE(s.named("www", "west", recovery));
    }
}

TEST_CASE("L10: a service leaves its maintenance page as soon as a site works") {
    const std::string page =
        "east: {addresses: [10.1.0.1]}\nwest: {cname: sorry.cdn.example.net., unchecked: true";
    for (const bool in_order : {false, true}) {
        Drill s{sites_with(2, {"www", in_order ? ordered("east, west") + "failback: automatic\n" : weighted},
                           page + (in_order ? "}\n" : ", backup: true}\n"))};
        s.runs(1min);
        for (int outage = 0; outage < 3; ++outage) {
            fail_for(s, "east", 10s);
            REQUIRE(s.answers("www") == "west");
            s.runs(11s);
            CHECK(s.answers("www") == "east");
            s.runs(1min);
        }
    }
}
