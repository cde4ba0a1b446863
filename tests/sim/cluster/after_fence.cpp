// L17a, G10: the table between the fence and the promotion, with a fence like the shipped one. L27 and G4 for
// the node beside the fenced primary.
#include "tests/sim/cluster/three_locations.hpp"

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

/// East is lost, and the target's database stops while the fence runs.
void lose_target_during_fence(ThreeLocations& s) {
    s.east_links(false, false);
    s.run_until_hooks("fence east");
    s.west().crash();
}

/// The links return before the first attempt of the fence has failed.
void return_during_login(ThreeLocations& s, bool stream_resumes) {
    s.west().stream_stalls = !stream_resumes;
    s.east_links(false, false);
    s.run_until_hooks("fence east");
    s.east_links(true, true);
}

policies::CommandResult approve(ThreeLocations& s) {
    const auto running = s.report("ns2").services.back().running;
    REQUIRE(running);
    return s.approve("ns2", running->id);
}

} // namespace

TEST_CASE("G10: an outage of the uplink ends with a primary, whatever the power switch") {
    for (const ShippedFence& fence :
         {ShippedFence{}, ShippedFence{.power_off_takes = 15s}, ShippedFence{.power_off_takes = 50s},
          ShippedFence{.shares_uplink = true}})
        for (const Duration lasts : {30s, 35s, 40s, 60s, 80s}) {
            ThreeLocations s(after_30s, fence);
            s.interrupt(lasts);
            s.pager.runs(1min);
            INFO(seconds(lasts), " s: ", s.runbook().text(), "\n", s.journal());
            CHECK(s.serves());
        }
}

TEST_CASE("G10: a power switch that is slower than the fence's timeout leaves a primary") {
    for (const bool approves : {false, true})
        for (const Duration lasts : {80s, 120s, 600s}) {
            ThreeLocations s(approves ? "approval" : after_30s, {.power_off_takes = 70s});
            s.west().stream_stalls = true;
            s.east_links(false, false);
            s.pager.runs(40s);
            if (approves) REQUIRE(approve(s).accepted);
            s.pager.runs(lasts - 40s);
            s.east_links(true, true);
            s.pager.runs(3min);
            INFO(approves, ", ", seconds(lasts), " s: ", s.runbook().text(), "\n", s.journal());
            CHECK(s.serves());
        }
}

TEST_CASE("L17: a power-off that a second fence cannot confirm needs an operator") {
    ThreeLocations s(after_30s, {.power_off_takes = 1h});
    s.east_links(false, false);
    s.pager.runs(10min);
    CHECK(s.runbook().text() == "fence east, fence east");
    CHECK(s.has_paged("critical", "run the fence again"));
}

TEST_CASE("L17a: a failed unfence is not repeated when the primary has outlived its fence") {
    ThreeLocations s(after_30s, {.power_off_takes = 1h});
    s.runbook().programs[Hook::Step::fence].takes = 1h;
    s.runbook().programs[Hook::Step::unfence].failure = "exit status 1";
    s.east_links(false, false);
    s.run_until_hooks("fence east");
    s.pager.runs(20s);
    s.east_links(true, true);
    s.pager.runs(5min);
    INFO(s.journal());
    CHECK(s.runbook().text() == "fence east, unfence east");
    CHECK(s.serves());
}

TEST_CASE("G10: an approved failover ends with a primary if the site returns during its fence") {
    for (const Duration power_off_takes : {1s, 15s, 50s})
        for (const Duration returns_after : {2s, 8s, 30s}) {
            ThreeLocations s("approval", {.power_off_takes = power_off_takes});
            s.west().stream_stalls = true;
            s.east_links(false, false);
            s.pager.runs(40s);
            REQUIRE(approve(s).accepted);
            s.pager.runs(returns_after);
            s.east_links(true, true);
            s.pager.runs(90s);
            INFO(seconds(power_off_takes), " s, ", seconds(returns_after), " s: ", s.runbook().text(), "\n",
                 s.journal());
            CHECK(s.serves());
        }
}

TEST_CASE("L17a: an approved failover turns back, and the next request offers what would complete it") {
    ThreeLocations s("approval");
    s.runbook().programs[Hook::Step::fence].takes = 6s;
    s.target("10.1.0.1:8080", saying::status(503));
    s.pager.runs(90s);
    REQUIRE(approve(s).accepted);
    s.run_until_hooks("fence east");
    s.target("10.2.0.1:8080", saying::status(503));
    s.run_until_hooks("fence east, unfence east");
    s.target_works("10.2.0.1:8080");
    s.pager.runs(3min);
    CHECK(s.east().takes_writes());
    CHECK(s.runbook().text() == "fence east, unfence east");
    CHECK(mentions(s.alarm("ns2", "approval"), "has turned back"));
    CHECK(s.has_paged("critical", "--accept-unhealthy"));
}

TEST_CASE("L17a: a fence that fails after it has stopped the primary is undone") {
    ThreeLocations s;
    s.runbook().programs[Hook::Step::fence] = {.failure = "exit status 1", .fails_late = true};
    s.target("10.1.0.1:8080", saying::status(503));
    s.run_until_hooks("fence east, unfence east");
    s.pager.runs(5min);
    CHECK(s.east().takes_writes());
    CHECK(s.runbook().text() == "fence east, unfence east");
}

TEST_CASE("L17a: a returned site is replaced only if the fence has seen its final position on the target") {
    for (const bool delivered : {false, true}) {
        ThreeLocations s;
        return_during_login(s, delivered);
        s.pager.runs(30s);
        CHECK(s.runbook().text() ==
              (delivered ? "fence east, promote west, rejoin east" : "fence east, unfence east"));
        CHECK(s.serves());
        for (const Promotion& p : s.runbook().promotions()) CHECK(p.lost == 0s);
    }
}

TEST_CASE("L17a: after a power-off the lag does not block the promotion") {
    for (const Duration power_off_takes : {15s, 50s}) {
        ThreeLocations s("automatic", {.power_off_takes = power_off_takes});
        s.runbook().programs[Hook::Step::fence].takes = 55s; // The stop hangs, so the power switch wins.
        s.west().stream_stalls = true;
        s.east_links(false, false);
        s.pager.runs(16s);
        s.east_links(true, true);
        s.pager.runs(90s);
        INFO(s.pager.log());
        CHECK(s.west().takes_writes());
    }
}

TEST_CASE("L17a: a health page that needs the stopped primary undoes the fence") {
    ThreeLocations s;
    s.runbook().programs[Hook::Step::fence].takes = 6s;
    s.target("10.1.0.1:8080", saying::status(503));
    s.run_until_hooks("fence east");
    s.target("10.2.0.1:8080", saying::status(503));
    s.run_until_hooks("fence east, unfence east");
    s.target_works("10.2.0.1:8080");
    s.pager.runs(5min);
    CHECK(s.east().takes_writes());
    CHECK(s.runbook().text() == "fence east, unfence east");
}

TEST_CASE("L17a: after its page, the switch fences again before it promotes") {
    ThreeLocations s;
    lose_target_during_fence(s);
    s.pager.runs(1min);
    CHECK(s.alarm("ns2", "approval").starts_with("Fairway has switched off the primary in east"));
    CHECK_FALSE(mentions(s.alarm("ns2", "approval"), "fairwayctl approve"));
    CHECK_FALSE(s.has_paged("critical", "fairwayctl approve"));
    s.west().recover();
    s.pager.runs(1min);
    INFO(s.journal());
    // An operator may have switched east on since the page, and it may be isolated.
    CHECK(s.runbook().text() == "fence east");
    CHECK(s.has_paged("critical", "fairwayctl approve"));
    REQUIRE(approve(s).accepted);
    s.pager.runs(1min);
    CHECK(s.runbook().text() == "fence east, fence east, promote west");
}

TEST_CASE("L17a: the switch ends if the old primary serves first") {
    ThreeLocations s;
    lose_target_during_fence(s);
    s.pager.runs(1min);
    s.east_links(true, true);
    s.east().recover();
    s.pager.runs(20s);
    CHECK_FALSE(s.report("ns2").services.back().running);
    s.west().recover();
    s.pager.runs(2min);
    CHECK(s.runbook().text() == "fence east");
    CHECK(s.serves());
}

TEST_CASE("L17a: a third site replaces a target that dies during the fence") {
    ThreeLocations s({}, sites(3, {{"shop", shipped_service("automatic")}}, with_references));
    lose_target_during_fence(s);
    s.pager.runs(1min);
    CHECK(s.runbook().text() == "fence east, promote eu");
}

TEST_CASE("L17a: a failed unfence pages, and voids the fence") {
    ThreeLocations s;
    Program& unfence = s.runbook().programs[Hook::Step::unfence];
    unfence.failure = "exit status 1";
    return_during_login(s, false);
    s.pager.runs(2min);
    CHECK(s.runbook().text() == "fence east, unfence east");
    CHECK(s.has_paged("critical", "Fairway has stopped the primary in east"));
    CHECK(s.has_paged("critical", "fairwayctl switch shop.gtm.example.com --abort"));
    unfence.failure.clear();
    SUBCASE("the operator starts the old primary") {
        REQUIRE(s.command("ns2", policies::Abort{s.shop}).accepted);
        s.pager.runs(30s);
        CHECK(s.runbook().text() == "fence east, unfence east, unfence east");
    }
    SUBCASE("the operator approves") {
        REQUIRE(s.approve("ns2", s.report("ns2").services.back().running->id).accepted);
        s.pager.runs(30s);
        CHECK(s.runbook().text() == "fence east, unfence east, fence east, promote west, rejoin east");
    }
    CHECK(s.serves());
}

TEST_CASE("L17a: another node runs an interrupted unfence again") {
    ThreeLocations s;
    s.runbook().programs[Hook::Step::unfence] = {.takes = 5s, .hangs = true};
    return_during_login(s, false);
    s.run_until_hooks("fence east, unfence east");
    s.pager.runs(1s);
    s.power_off("ns2");
    s.runbook().programs[Hook::Step::unfence] = {};
    s.pager.runs(3min);
    CHECK(s.runbook().text() == "fence east, unfence east, unfence east");
    CHECK(s.runbook().runs().back().node == "ns3");
    CHECK(s.east().takes_writes());
}

TEST_CASE("L17a: an interrupted fence is undone if the target cannot take over") {
    ThreeLocations s;
    s.runbook().programs[Hook::Step::fence].takes = 6s;
    s.target("10.1.0.1:8080", saying::status(503));
    s.run_until_hooks("fence east");
    s.pager.runs(1s);
    s.east().fence();
    s.target("10.2.0.1:8080", saying::status(503));
    s.power_off("ns2");
    s.pager.runs(2min);
    CHECK(s.runbook().text() == "fence east, unfence east");
    CHECK(s.east().takes_writes());
}

TEST_CASE("L27, G4: a node that is cut off abstains once the primary beside it has stopped") {
    ThreeLocations s;
    s.nodes_use_vpn = true;
    s.east_links(false, false);
    s.run_until_hooks("fence east, promote west");
    s.pager.runs(1min);
    INFO(s.pager.log());
    CHECK(mentions(s.journal(), "The switch will not be known to ns1"));
    CHECK(s.has_paged("warning",
                      "Before that, restore the private network to east, and wait until ns1 is connected"));
    s.east_links(true, false);
    s.east().recover();
    s.pager.runs(2min);
    CHECK(s.answers("ns1", "shop") == "SERVFAIL");
    SUBCASE("the node is connected again") {
        s.east_links(true, true);
        s.pager.runs(10s);
        CHECK(s.answers("ns1", "shop") == "west");
    }
    SUBCASE("an operator accepts the claim") {
        REQUIRE(s.command("ns1", policies::Failover{s.shop, "east", true}).accepted);
        s.pager.runs(10s);
        CHECK(s.answers("ns1", "shop") == "east");
    }
}

TEST_CASE("L27: a node that is cut off answers while the claim beside it is unbroken") {
    ThreeLocations s;
    s.nodes_use_vpn = true;
    s.east_links(true, false);
    s.pager.runs(10min);
    CHECK(s.answers("ns1", "shop") == "east");
}
