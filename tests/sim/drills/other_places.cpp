// A reload that names other places: a mistyped address, and a datacenter under another name.
#include "tests/sim/drill.hpp"

#include <algorithm>

using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

std::string shop_in(const std::string& east, const std::string& keys = automatic) {
    return sites_with(2, {"shop", keys}, "east: {" + east + "}\nwest: {addresses: [10.2.0.1]}\n",
                      with_references);
}

/// Under other names, in the same regions.
std::string renamed(std::string yaml, const std::string& from, const std::string& to) {
    for (std::size_t i = 0; (i = yaml.find(from, i)) != yaml.npos; i += to.size())
        if (yaml[i - 1] != '-') yaml.replace(i, from.size(), to);
    return yaml;
}

void nobody_is_at(Drill& s, const std::string& address, bool refuses) {
    s.runs(0s); // it is looked at for the first time
    for (const auto* t : s.world().targets("east"))
        if (t->name.starts_with(address + ":"))
            s.target(t->name, refuses ? saying::refused() : saying::nothing());
}

} // namespace

TEST_CASE("L15: a mistyped address of the primary's datacenter fences nobody, and a person is told of it") {
    for (const std::string east : {"addresses: [10.1.0.9]", "addresses: [10.1.0.9], stateful: [\"10.1.0.1\"]",
                                   "addresses: [10.1.0.1], stateful: [\"10.1.0.9\"]"})
        for (const bool refuses : {true, false})
            for (const bool restarts : {false, true}) {
                CAPTURE(east);
                CAPTURE(refuses);
                CAPTURE(restarts);
                const std::string good = shop_in("addresses: [10.1.0.1]");
                Drill s{good};
                s.runs(1min);
                REQUIRE(s.answers("shop") == "east");
                if (restarts) s.kill_daemon();
                s.reload(shop_in(east));
                if (restarts) s.start();
                nobody_is_at(s, "10.1.0.9", refuses);
                s.runs(10min);
                CHECK(s.runbook().text().empty());
                CHECK(s.answers("shop") == "east");
                if (const std::string text = alarm_text(s, "approval"); !text.empty())
                    CHECK(text.find("10.1.0.9") != text.npos);
                // when it is put right, nobody has to do anything
                s.reload(good);
                s.runs(2min);
                CHECK(s.waiting_switch("shop").empty());
                CHECK(s.answers("shop") == "east");
                // and then the datacenter really dies
                s.kill("east");
                s.runs(3min);
                CHECK(s.runbook().text() == "fence east, promote west");
            }
}

TEST_CASE("L15: a mistyped address of a service that moves along fences nobody") {
    const auto both = [](const std::string& cart) {
        return sites_with(
                   2, {"shop", automatic}, "east: {addresses: [10.1.0.1]}\nwest: {addresses: [10.2.0.1]}\n",
                   with_references +
                       "groups: {checkout: {services: [shop.gtm.example.com, cart.gtm.example.com]}}\n") +
               "  cart.gtm.example.com:\n    policy: {type: active_passive, order: [east, west]}\n    "
               "application: web\n"
               "    endpoints: {east: {addresses: [" +
               cart + "]}, west: {addresses: [10.2.0.2]}}\n";
    };
    Drill s{both("10.1.0.2")};
    s.runs(1min);
    s.reload(both("10.1.0.9"));
    nobody_is_at(s, "10.1.0.9", true);
    s.runs(10min);
    CHECK(s.runbook().text().empty());
    CHECK(s.answers("shop") == "east");
}

TEST_CASE("L15: what has passed before a restart is known after it, however long that took") {
    for (const auto away : {5s, 300s}) {
        Drill s{shop_in("addresses: [10.1.0.1]")};
        s.runs(1min);
        s.kill("east");
        s.restart(away);
        s.runs(3min);
        CHECK_FALSE(s.waiting_switch("shop").empty()); // nothing tells how far west is behind
        CHECK(alarm_text(s, "approval").find("wrong address") == std::string::npos);
    }
}

TEST_CASE(
    "L19: a datacenter under another name is the same one: what is drained stays out, and traffic stays") {
    const std::string yaml = sites(
        3,
        {{"www", weighted}, {"batch", ordered("east, west, eu") + "failback: manual\n"}, {"shop", follow}});
    Drill s{yaml};
    s.runs(1min);
    SUBCASE("drained") {
        REQUIRE(s.drain("", "eu").accepted);
        s.runs(1min);
        REQUIRE(s.answers("www") == "east+west");
        const auto reloaded = s.now();
        s.reload(renamed(yaml, "eu", "frankfurt"));
        s.runs(1min);
        CHECK(s.moves("www", reloaded) == 0);
        s.restart();
        s.runs(1min);
        CHECK(s.answers("www") == "east+west");
        CHECK(s.undrain("", "frankfurt").accepted);
        s.runs(1min);
        CHECK(s.answers("www") == "east+frankfurt+west");
    }
    SUBCASE("traffic stays where it is") {
        REQUIRE(s.drain("batch", "east").accepted);
        s.runs(1min);
        REQUIRE(s.undrain("batch", "east").accepted);
        s.reload(renamed(yaml, "west", "denver"));
        s.runs(5min);
        CHECK(s.answers("batch") == "denver");
    }
}

TEST_CASE("L19: what is drained and is no longer configured is said to do nothing, and can be ended") {
    Drill s{sites(3, {{"www", weighted}})};
    s.runs(1min);
    REQUIRE(s.drain("", "eu").accepted);
    s.reload(sites(2, {{"www", weighted}}));
    s.runs(1min);
    const auto& incidents = s.report().incidents;
    CHECK(
        std::ranges::any_of(incidents, [](auto& i) { return i.text.find("has no effect") != i.text.npos; }));
    CHECK(s.undrain("", "eu").accepted);
}

TEST_CASE("a service that waits for its return, and gets another policy, waits for nothing") {
    Drill s{sites(2, {{"www", ordered("east, west")}})};
    s.runs(1min);
    REQUIRE(s.drain("www", "east").accepted);
    s.runs(1min);
    REQUIRE(s.undrain("www", "east").accepted);
    s.runs(5s);
    REQUIRE(s.report("www").state == fairway::policies::ServiceStatus::awaiting_failback);
    CHECK(s.report("www").reason.starts_with("east is healthy again."));
    s.reload(sites(2, {{"www", weighted}}));
    s.runs(1min);
    CHECK(s.report("www").state == fairway::policies::ServiceStatus::serving);
    CHECK_FALSE(s.alarm("awaiting_failback"));
}
