// L15, L16: what delays an automatic failover, or makes it ask.
#include "tests/sim/cluster/three_locations.hpp"

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

TEST_CASE("L15: an interruption that is shorter than failover.after runs no hook") {
    for (const Duration lasts : {10s, 16s, 25s}) {
        ThreeLocations s(after_30s);
        s.interrupt(lasts);
        s.pager.runs(2min);
        CHECK(s.runbook().text() == "");
        CHECK(s.serves());
    }
}

TEST_CASE("L15: failover.after delays the fence, and not the page") {
    ThreeLocations s(after_30s);
    const Moment loss = s.kill("east");
    s.pager.runs(28s);
    INFO(s.pager.log());
    CHECK(s.has_paged("critical", "A failover to west starts at 07:01:3"));
    CHECK(s.has_paged("critical", "fairwayctl failover shop.gtm.example.com --to west"));
    s.pager.runs(17s);
    REQUIRE(s.runbook().text() == "fence east, promote west");
    CHECK(s.runbook().runs().front().begun - loss >= 30s);
    CHECK(s.serves());
}

TEST_CASE("L15: the offered command starts the failover before failover.after") {
    ThreeLocations s(after_30s);
    s.kill("east");
    s.pager.runs(12s);
    REQUIRE(s.failover("ns3", "shop", "west").accepted);
    s.pager.runs(12s);
    CHECK(s.serves());
}

TEST_CASE("L15: the services of a database use the longest failover.after") {
    ThreeLocations s({}, sites(2,
                               {{"api", shipped_service("automatic")},
                                {"shop", shipped_service("{mode: automatic, after: 30s}")}},
                               with_references));
    s.kill("east");
    s.pager.runs(28s);
    CHECK(s.runbook().text() == "");
    s.pager.runs(17s);
    CHECK(s.runbook().text() == "fence east, promote west");
}

TEST_CASE("L21: failover.after counts against the rto") {
    const std::string service = shipped_service(after_30s) + "objectives: {rto: 20s}\n";
    ThreeLocations s({}, sites(2, {{"shop", service}}, with_references));
    s.pager.runs(2min);
    CHECK(mentions(s.alarm("ns2", "objectives"), "failover waits for 30s"));
}

TEST_CASE("L16, G2: a failover needs approval once the application has passed for longer than the bound") {
    for (const Duration tunnel_down : {8s, 20s, 45s}) {
        CAPTURE(seconds(tunnel_down));
        ThreeLocations s;
        s.nodes_use_vpn = true;
        s.east_links(true, false);
        s.pager.runs(tunnel_down);
        const bool is_within_bound = tunnel_down < 15s;
        CHECK(mentions(s.not_ready(), "passed while its database was unreachable") == !is_within_bound);
        s.east_links(false, false);
        s.pager.runs(40s);
        CHECK(s.runbook().text() == (is_within_bound ? "fence east, promote west" : ""));
    }
}

TEST_CASE("L15: a second failover within an hour needs approval if only the application fails") {
    ThreeLocations s;
    s.target("10.1.0.1:8080", saying::status(503));
    s.run_until_hooks("fence east, promote west, rejoin east");
    s.target_works("10.1.0.1:8080");
    s.pager.runs(2min);
    for (const char* node : {"ns1", "ns2", "ns3"}) {
        s.stop_node(node);
        s.start_node(node);
        s.pager.runs(20s);
    }
    SUBCASE("the application fails") {
        s.target("10.2.0.1:8080", saying::status(503));
        s.pager.runs(50min);
        CHECK(s.runbook().promotions().size() == 1);
        CHECK(mentions(s.alarm("ns1", "approval"), "had an automatic failover at"));
        s.pager.runs(10min);
    }
    SUBCASE("the database dies") { s.west().crash(); }
    SUBCASE("the site is lost") { s.kill("west"); }
    s.pager.runs(90s);
    CHECK(s.runbook().promotions().size() == 2);
}

TEST_CASE("L15, G6: a slow check of the database makes no second failover ask for approval") {
    std::string service = shipped_service("automatic");
    service.replace(service.find("stateful: db"), 12,
                    "stateful: {name: slow, type: postgres, port: 5432, user: fairway, dbname: postgres, "
                    "max_lag: 5m, interval: 20s, timeout: 10s}");
    ThreeLocations s({}, sites(2, {{"shop", service}}, with_references));
    s.kill("east");
    s.pager.runs(90s);
    s.revive("east");
    s.east().recover();
    s.pager.runs(5min);
    REQUIRE(s.not_ready() == "");
    const auto asks_within = [&](Duration time) {
        for (Duration passed{}; passed < time; passed += 250ms) {
            s.pager.runs(250ms);
            for (const std::string& node : s.running())
                if (!s.alarm(node, "approval").empty()) return true;
        }
        return false;
    };
    SUBCASE("the site is lost") {
        s.kill("west");
        CHECK_FALSE(asks_within(90s));
        CHECK(s.runbook().promotions().size() == 2);
    }
    SUBCASE("the database dies, and the application with it") {
        s.west().crash();
        s.target("10.2.0.1:8080", saying::status(503));
        CHECK_FALSE(asks_within(90s));
        CHECK(s.runbook().promotions().size() == 2);
    }
    SUBCASE("only the application fails") {
        s.target("10.2.0.1:8080", saying::status(503));
        CHECK(asks_within(5s));
    }
}

TEST_CASE("G7: while the application passes, no page says that clients are failing") {
    for (const bool nodes_use_vpn : {false, true}) {
        ThreeLocations s;
        s.nodes_use_vpn = nodes_use_vpn;
        s.east_links(true, false);
        s.pager.runs(100s);
        INFO(s.pager.log());
        CHECK(s.has_paged("critical", "passes, and only the probes of its database time out"));
        CHECK(mentions(s.alarm("ns2", "approval"), "First check from another network") == nodes_use_vpn);
        s.east_links(true, true);
        s.pager.runs(2min);
        CHECK_FALSE(s.has_paged("critical", "are failing"));
        CHECK(s.runbook().text() == "");
    }
}

TEST_CASE("G7: a node without a majority only warns that the database times out") {
    ThreeLocations s;
    s.nodes_use_vpn = true;
    s.world().site("eu").vpn = false;
    s.pager.runs(3min);
    INFO(s.pager.log());
    CHECK_FALSE(s.has_paged("critical", ""));
}

TEST_CASE("L17: a switchover that has stopped for the lag ends when the standby has caught up") {
    ThreeLocations s;
    s.west().lags(30s);
    s.pager.runs(1min);
    REQUIRE(s.failover("ns2", "shop", "west").accepted);
    s.pager.runs(5s);
    REQUIRE(s.alarm("ns2", "approval") != "");
    s.west().lags(2ms);
    s.pager.runs(10s);
    CHECK_FALSE(s.report("ns2").services.back().running);
    CHECK(s.runbook().text() == "");
}
