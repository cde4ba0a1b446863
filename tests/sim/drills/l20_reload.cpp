// L20: a reload leaves a name the answer that it had until the new checks have passed.
#include "tests/sim/drill.hpp"

#include <algorithm>

using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

std::string zone(const std::string& records) {
    return "zones: {gtm.example.com: {nameservers: {ns1: [192.0.2.53]}, records: [" + records + "]}}\n";
}
std::string with_other_check(std::string yaml) { return yaml.replace(yaml.find("/healthz"), 8, "/ready"); }

} // namespace

TEST_CASE("L20: a name that was a record keeps its addresses until it is decided as a service") {
    for (auto* record : {"\"www 5 A 10.1.0.1\"", "\"*.gtm.example.com. 5 A 10.1.0.1\""}) {
        CAPTURE(record);
        Drill s{sites(2, {{"other", weighted}}, zone(record))};
        s.runs(1min);
        s.kill("west");
        s.reload(sites(2, {{"other", weighted}, {"www", weighted}}, zone("")));
        s.runs(1min);
        CHECK(s.history("www").all().front().text == "east");
        CHECK(s.moves("www") == 0);
        CHECK(s.answers("www") == "east");
    }
}

TEST_CASE(
    "L20: a name keeps its answer as long as nothing has passed under the new checks, and that is critical") {
    const std::string yaml =
        sites(3, {{"www", weighted + "on_all_down: nodata\n"}, {"batch", ordered("east, west, eu")}});
    Drill s{yaml};
    s.runs(1min);
    for (auto* site : {"east", "west", "eu"}) s.application(site, saying::status(404));
    const auto reloaded = s.now();
    s.reload(with_other_check(yaml));
    s.runs(10min);
    CHECK(s.answers("www") == "east+eu+west");
    CHECK(s.answers("batch") == "east");
    CHECK(s.moves("www", reloaded) == 0);
    CHECK(s.moves("batch", reloaded) == 0);
    CHECK(s.count(Change::checks_never_passed, reloaded) == 2);
    CHECK(s.alarm("checks_never_passed"));
    SUBCASE("unless an operator excludes it") {
        REQUIRE(s.drain("batch", "east", true).accepted);
        s.runs(1s);
        CHECK(s.answers("batch") != "east");
        CHECK(s.answers("batch") != "SERVFAIL");
    }
    SUBCASE("the checks are mended") {
        for (auto* site : {"east", "west", "eu"}) s.application_works(site);
        s.runs(1min);
        CHECK_FALSE(s.alarm("checks_never_passed"));
        CHECK(s.moves("batch", reloaded) == 0);
        CHECK(s.count(Change::failover) == 0);
    }
}

TEST_CASE("L20: the standby's passing first under new checks moves nothing") {
    const std::string yaml = sites(2, {{"batch", ordered("east, west")}, {"www", weighted}});
    Drill s{yaml};
    s.runs(1min);
    s.world().target("10.1.0.1:8080").slow = 1900ms;
    const auto reloaded = s.now();
    s.reload(with_other_check(yaml));
    s.runs(1min);
    CHECK(s.moves("batch", reloaded) == 0);
    CHECK(s.moves("www", reloaded) == 0);
}

TEST_CASE("L20: what fails under the new checks is left as soon as another has passed") {
    const std::string yaml = sites(2, {{"batch", ordered("east, west")}, {"www", weighted}});
    Drill s{yaml};
    s.runs(1min);
    s.application("east", saying::refused());
    s.reload(with_other_check(yaml));
    s.runs(5s);
    CHECK(s.answers("batch") == "west");
    CHECK(s.answers("www") == "west");
}

TEST_CASE("L20: a service that moves to other sites altogether is answered at the old ones until a new one "
          "passes") {
    Drill s{sites_with(4, {"www", weighted}, "east: {addresses: [10.1.0.1]}\n")};
    s.runs(1min);
    const auto reloaded = s.now();
    s.kill("eu");
    s.reload(
        sites_with(4, {"www", weighted}, "eu: {addresses: [10.3.0.1]}\nasia: {addresses: [10.4.0.1]}\n"));
    s.runs(1min);
    CHECK_FALSE(s.said("www", "SERVFAIL", reloaded));
    CHECK(s.answers("www") == "asia");
}

TEST_CASE("L20: what a reload adds begins as at a start: at its preferred site") {
    Drill s{sites(2, {{"www", weighted}})};
    s.runs(1min);
    s.reload(sites(2, {{"www", weighted}, {"batch", ordered("east, west")}}));
    s.runs(1min);
    CHECK(s.history("batch").all().front().text == "undecided");
    CHECK(s.moves("batch") == 1);
    CHECK(s.answers("batch") == "east");
}

TEST_CASE("L20: a reload in the middle of an opening goes on with it") {
    const std::string yaml = sites(2, {{"batch", ordered("east, west")}});
    Drill s{yaml};
    s.world().target("10.1.0.1:8080").slow = 1800ms;
    for (int i = 0; i < 8; ++i) {
        s.runs(200ms);
        s.reload(yaml);
    }
    s.runs(1min);
    CHECK(s.answers("batch") == "east");
    CHECK(s.count(Change::failover) == 0);
    CHECK_FALSE(s.said("batch", "SERVFAIL", {}));
}

TEST_CASE("L20: what is kept because the new checks have never passed is kept by a restart, too") {
    const auto checked = [](const std::string& path) {
        std::string yaml = sites(2, {{"www", weighted + "on_all_down: nodata\n"}});
        const std::string old = "path: /healthz";
        return yaml.replace(yaml.find(old), old.size(), "path: " + path);
    };
    Drill s{checked("/healthz")};
    s.runs(1min);
    REQUIRE(s.answers("www") == "east+west");
    for (const char* site : {"east", "west"})
        s.application(site, saying::status(404)); // there is no such page
    s.reload(checked("/heatlhz"));
    s.runs(1min);
    REQUIRE(s.answers("www") == "east+west");
    const auto killed = s.now();
    s.restart(5s);
    s.runs(5min);
    CHECK(s.answers("www") == "east+west");
    CHECK_FALSE(s.said("www", "NODATA", killed));
    CHECK(s.alarm("checks_never_passed"));
    for (const char* site : {"east", "west"}) s.application_works(site);
    s.runs(1min);
    CHECK(s.answers("www") == "east+west");
    CHECK_FALSE(s.alarm("checks_never_passed"));
}

TEST_CASE(
    "L20: a target that returns to the configuration does not bring back the verdict that it left with") {
    const auto with_eu = sites(3, {{"www", weighted}}), without_eu = sites(2, {{"www", weighted}});
    Drill s{with_eu};
    s.runs(1min);
    REQUIRE(s.answers("www") == "east+eu+west");
    const auto restart_with = [&](const std::string& yaml) {
        s.kill_daemon();
        s.reload(yaml);
        s.start();
    };
    s.application("eu", saying::refused());
    SUBCASE("it left by a reload") { s.reload(without_eu); }
    SUBCASE("it left by a restart") { restart_with(without_eu); }
    s.runs(1h);
    const auto returned = s.now();
    restart_with(with_eu);
    s.runs(1min);
    CHECK(s.answers("www") == "east+west");
    CHECK_FALSE(s.named("www", "eu", returned));
}

TEST_CASE("L20: new checks have passed, and then all sites fail: on_all_down applies, and nobody is told "
          "SERVFAIL") {
    const auto checked = [](const std::string& path) {
        std::string yaml = sites(3, {{"www", weighted}});
        const std::string old = "path: /healthz";
        return yaml.replace(yaml.find(old), old.size(), "path: " + path);
    };
    Drill s{checked("/healthz")};
    s.runs(1min);
    for (const char* site : {"west", "eu"}) s.kill(site);
    s.runs(10min);
    s.reload(checked("/status"));
    s.runs(1s);
    const auto begun = s.application("east", saying::refused());
    s.runs(5min);
    CHECK_FALSE(s.said("www", "SERVFAIL", begun));
    CHECK(s.answers("www") == "east+eu+west");
}

TEST_CASE("L20: under checks that have never passed, a site that dies is left") {
    const std::string yaml = sites(2, {{"www", weighted}, {"batch", ordered("east, west")}});
    Drill s{yaml};
    s.runs(1min);
    for (auto* site : {"east", "west"}) s.application(site, saying::status(404));
    s.reload(with_other_check(yaml));
    s.runs(2min);
    CHECK(s.alarm("checks_never_passed"));
    CHECK_FALSE(s.alarm("endpoint_unfit"));
    s.kill("east");
    s.runs(15s);
    CHECK(s.answers("www") == "west");
    CHECK(s.answers("batch") == "west");
    CHECK(s.alarm("endpoint_unfit"));
    s.revive("east");
    s.runs(15s);
    CHECK(s.answers("www") == "east+west");
    CHECK(s.answers("batch") == "east");
}

TEST_CASE("L20: a mistyped address that replaces a working one is never answered") {
    for (const std::string& policy : {weighted, ordered("east, west")}) {
        const auto with_east_at = [&](const std::string& address) {
            return sites_with(2, {"www", policy},
                              "east: {addresses: [" + address + "]}\nwest: {addresses: [10.2.0.1]}\n");
        };
        Drill s{with_east_at("10.1.0.1")};
        s.runs(1min);
        s.reload(with_east_at("10.1.0.19"));
        s.target("10.1.0.19:8080", saying::nothing());
        for (int n = 0; n < 100; ++n) {
            s.runs(100ms);
            REQUIRE(std::ranges::count(s.addresses("www", "east"), "10.1.0.19") == 0);
        }
        CHECK(s.answers("www") == "west");
    }
}
