// What clients get from a file without optional keys, and from a failover that may follow planned work.
#include "tests/sim/drill.hpp"

#include <algorithm>

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;
using Kind = policies::Override::Kind;

namespace {

const std::string by_default = follow + "failover: automatic\n" + hooks;

bool has_fenced(Story& s) {
    return std::ranges::count(s.runbook().runs(), Hook::Step::fence, &Run::step) > 0;
}

} // namespace

TEST_CASE("L15: without `failover.after`, an interruption of 25 s fences nothing, and a loss fails over") {
    Drill s{sites(2, {{"shop", by_default}}, with_references)};
    s.runs(1min);
    s.partition("east");
    s.runs(25s);
    s.heal("east");
    s.runs(2min);
    CHECK_FALSE(has_fenced(s));
    s.kill("east");
    s.runs(45s);
    CHECK(s.answers("shop") == "west");
}

TEST_CASE(
    "L15: a written `failover.after` replaces the default for the whole database, also if it is shorter") {
    const std::string other = follow + "failover: {mode: approval, after: 0s}\n";
    Drill s{sites(2, {{"api", other}, {"shop", by_default}}, with_references)};
    s.runs(1min);
    s.kill("east");
    s.runs(20s);
    CHECK(s.answers("shop") == "west");
}

TEST_CASE("G4: a service with a promote hook and no stateful check does not return to the fenced site") {
    Drill s{sites(2, {{"shop", ordered("east, west") + hooks}}, with_references)};
    s.runs(1min);
    s.kill("east");
    s.runs(2min);
    CHECK_FALSE(has_fenced(s));
    REQUIRE(s.approve(s.waiting_switch("shop")).accepted);
    s.runs(30s);
    const Moment back = s.revive("east");
    s.runs(20min);
    CHECK_FALSE(s.named("shop", "east", back));
}

TEST_CASE("L19: the failover from an outage that began under a freeze needs approval") {
    Drill s{sites(2, {{"api", follow}, {"shop", by_default}}, with_references)};
    s.runs(1min);
    std::string frozen = "shop";
    bool restarts = false;
    SUBCASE("of the service") {}
    SUBCASE("across a restart") { restarts = true; }
    SUBCASE("of another service of the database") { frozen = "api"; }
    REQUIRE(s.sets(Kind::freeze, frozen, "").accepted);
    s.application("east", {.outcome = Outcome::fail, .reason = Reason::refused});
    s.runs(3min);
    if (restarts) s.restart();
    s.runs(1min);
    REQUIRE(s.ends(Kind::freeze, frozen).accepted);
    s.runs(1s);
    if (restarts) s.restart();
    s.runs(3min);
    CHECK_FALSE(has_fenced(s));

    // The next outage is an ordinary one.
    s.application_works("east");
    s.runs(2min);
    s.kill("east");
    s.runs(45s);
    CHECK(s.answers("shop") == "west");
}

TEST_CASE("L19: the page of an outage under a freeze quotes the freeze before it offers its end") {
    Drill s{sites(2, {{"shop", by_default}}, with_references)};
    s.runs(1min);
    REQUIRE(s.sets(Kind::freeze, "shop", "").accepted);
    s.database("east").crash();
    s.runs(2min);
    const std::string text = alarm_text(s, "no_primary");
    CAPTURE(text);
    REQUIRE(text.find("fairwayctl unfreeze") != std::string::npos);
    CHECK(text.find("has frozen") < text.find("fairwayctl unfreeze"));
    REQUIRE(s.ends(Kind::freeze, "shop").accepted);
    s.runs(2min);
    CHECK_FALSE(has_fenced(s));
    CHECK(alarm_text(s, "approval").find("under a freeze") != std::string::npos);
    REQUIRE(s.approve(s.waiting_switch("shop")).accepted);
    s.runs(30s);
    CHECK(s.answers("shop") == "west");
}

TEST_CASE("L19: a freeze that only interrupts the wait for a failover leaves it automatic") {
    Drill s{sites(2, {{"shop", by_default}}, with_references)};
    s.runs(1min);
    s.database("east").crash();
    s.runs(20s);
    REQUIRE(s.sets(Kind::freeze, "shop", "").accepted);
    s.runs(2min);
    REQUIRE(s.ends(Kind::freeze, "shop").accepted);
    s.runs(30s);
    CHECK(s.answers("shop") == "west");
}

TEST_CASE("G3: a start with an unsafe file answers, and promotes nothing without approval") {
    const std::string unfenced = follow + "failover: automatic\nhooks: {promote: {exec: [/srv/promote]}}\n";
    Drill s{sites(2, {{"shop", unfenced}}, with_references + unsafe_file)};
    s.runs(1min);
    CHECK(s.answers("shop") == "east");
    s.partition("east");
    s.runs(3min);
    CHECK(s.runbook().runs().empty());
    CHECK(s.waiting_switch("shop") != "");
}
