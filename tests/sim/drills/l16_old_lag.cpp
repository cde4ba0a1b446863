// L16 for a store that reports its own lag while it replicates, and none otherwise.
#include "tests/sim/drill.hpp"

#include <algorithm>

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

Facts volume(Role role, std::optional<Duration> lag = std::nullopt) { return {.role = role, .lag = lag}; }

struct Volumes : Drill {
    Volumes()
        : Drill(with_references +
                "datacenters: {east: {}, west: {}}\nchecks:\n  web: {type: http, port: 8080}\n"
                "  copy: {type: redis, max_lag: 10s}\nservices:\n  shop.gtm.example.com:\n"
                "    policy: {type: active_passive, follow: primary}\n    failover: {mode: automatic, after: "
                "0s}\n    "
                "application: web\n"
                "    stateful: copy\n    " +
                hooks + "    endpoints: {east: {addresses: [10.1.0.1]}, west: {addresses: [10.2.0.1]}}\n") {
        target("10.1.0.1:6379", {.facts = volume(Role::primary)});
        target("10.2.0.1:6379", {.facts = volume(Role::standby, 0s)});
        runs(1min);
    }
};

} // namespace

TEST_CASE("L16: a lag that is too old for the gate is unknown everywhere") {
    Volumes s;
    REQUIRE(s.endpoint("shop", "west").lag);
    s.target("10.2.0.1:6379", {.facts = volume(Role::standby)});
    s.runs(40s);
    CHECK_FALSE(s.endpoint("shop", "west").lag);
    CHECK_FALSE(s.endpoint("shop", "west").lags.at(0).lag);
    for (const auto& member : s.report().members) CHECK_FALSE(member.lag);
    s.kill("east");
    s.runs(30s);
    CHECK(s.waiting_switch("shop") != "");
    CHECK_FALSE(s.report("shop").fault.value().lag);
}

TEST_CASE("L13: an old primary without a position has rejoined only once it reports a lag") {
    Volumes s;
    s.kill("east");
    REQUIRE(s.runs_until([&] { return s.runbook().runs().size() == 2; }, 1min));
    s.target("10.2.0.1:6379", {.facts = volume(Role::primary)});
    s.target("10.1.0.1:6379", {.facts = volume(Role::standby)});
    s.runs(30s);
    s.revive("east");
    s.runs(1min);
    CHECK(s.endpoint("shop", "east").replaced);
    s.target("10.1.0.1:6379", {.facts = volume(Role::standby, 0s)});
    s.runs(10s);
    CHECK_FALSE(s.endpoint("shop", "east").replaced);
}
