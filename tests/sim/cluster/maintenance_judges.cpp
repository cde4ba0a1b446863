// Each judge of the random schedules can fail: here hooks lie, and people act behind the judges' back.
#include "tests/sim/schedules/trial.hpp"

using namespace fairway::sim;
using namespace fairway::sim::schedules;
using namespace std::chrono_literals;
using fairway::Duration;
using fairway::Hook;
namespace policies = fairway::policies;

namespace {

const Event switchover{.kind = Kind::planned_switch, .node = "ns3"};
const Event loss_of_east{.kind = Kind::site_loss, .lasts = 30s, .variant = 1};

/// The first violation, as "G3: text".
std::string verdict(Trial& trial) {
    trial.play();
    const auto& all = trial.violations();
    return all.empty() ? "" : all.front().guarantee + ": " + all.front().text;
}

void check_finds(Trial& trial, const std::string& guarantee, const std::string& words) {
    const std::string found = verdict(trial);
    INFO(trial.timeline());
    CHECK_MESSAGE((found.starts_with(guarantee) && found.find(words) != std::string::npos), found);
}

/// A hook that no node has asked for.
void run_hook(Trial& trial, Duration at, Hook::Step step, const std::string& from, const std::string& to) {
    trial.at(Trial::begins + at, [=, &story = trial.story()] {
        const fairway::Model& model = story.model("ns1");
        const fairway::Service& service = model.services[*model.find_titled(shop)];
        story.runbook().start(service.hooks.at(step), service, {.step = step, .from = from, .to = to},
                              [](auto) {}, {"ns1"});
    });
}

void give(Trial& trial, Duration at, decltype(policies::Command::what) what) {
    trial.at(Trial::begins + at,
             [what, &story = trial.story()] { REQUIRE(story.command("ns2", what, true).accepted); });
}

} // namespace

TEST_CASE("the judges of schedules pass a switchover and a failover with honest hooks") {
    Trial planned({.events = {switchover}}), lost({.events = {loss_of_east}});
    CHECK_MESSAGE(verdict(planned) == "", planned.timeline());
    CHECK(planned.counts().contains("G1: a planned switch loses nothing"));
    CHECK_MESSAGE(verdict(lost) == "", lost.timeline());
    CHECK(lost.counts().contains("G6: writes resume in time"));
}

TEST_CASE("the judges of schedules find hooks that lie") {
    SUBCASE("G1: the hooks do not compare the final positions") {
        Trial t({.events = {switchover}});
        t.story().runbook().verifies = false;
        check_finds(t, "G1", "has lost");
    }
    SUBCASE("G3: the fence does nothing") {
        Trial t({.events = {loss_of_east}});
        t.story().runbook().programs[Hook::Step::fence].lies = true;
        check_finds(t, "G3", "may accept writes");
    }
    SUBCASE("G6: the promotion does nothing") {
        Trial t({.events = {loss_of_east}});
        t.story().runbook().programs[Hook::Step::promote].lies = true;
        check_finds(t, "G6", "have not resumed");
    }
    SUBCASE("recovery: the rejoin does nothing") {
        Trial t({.setup = {.sites = 2}, .events = {switchover}});
        t.story().runbook().programs[Hook::Step::rejoin].lies = true;
        t.recovers_within = 30s;
        check_finds(t, "recovery", "is no standby");
    }
}

TEST_CASE("the judges of schedules find hooks without a cause") {
    Trial t({.setup = {.sites = 2}, .events = {{.kind = Kind::planned_switch, .at = 5s, .node = "ns3"}}});
    SUBCASE("G3") {
        for (int i = 0; i < 2; ++i) run_hook(t, -10s, Hook::Step::prepare, "east", "west");
        check_finds(t, "G3", "begins beside");
    }
    SUBCASE("G5") {
        run_hook(t, 0s, Hook::Step::fence, "east", "west");
        check_finds(t, "G5", "meets a healthy primary");
    }
    SUBCASE("G8: routine") {
        run_hook(t, 4s, Hook::Step::prepare, "east", "west");
        check_finds(t, "G8", "has no cause");
    }
    SUBCASE("G8: a finished switch") {
        run_hook(t, 50s, Hook::Step::fence, "east", "west");
        check_finds(t, "G8", "is finished");
    }
    SUBCASE("G8: a finished promotion") {
        run_hook(t, 50s, Hook::Step::promote, "east", "west");
        check_finds(t, "G8", "is finished");
    }
    SUBCASE("G8: a finished rejoin") {
        run_hook(t, 60s, Hook::Step::rejoin, "east", "west");
        check_finds(t, "G8", "repeats");
    }
    SUBCASE("G8: a planned switch that nobody has ordered") {
        give(t, -8s, policies::Move{shop, "west"});
        check_finds(t, "G8", "no operator's order");
    }
}

TEST_CASE("the judges of schedules find wrong answers") {
    SUBCASE("G4") {
        Trial t({.events = {{.kind = Kind::site_loss, .lasts = 30s}}});
        t.story().runbook().programs[Hook::Step::rejoin].lies = true;
        give(t, 40s, policies::Failover{.service = shop, .to = "east", .accept_claim = true});
        check_finds(t, "G4", "which it had left");
    }
    SUBCASE("G8: a site is left") {
        Trial t({});
        give(t, 0s, policies::SetOverride{.scope = {www, "west"}, .reason = "work"});
        check_finds(t, "G8", "all sites are well");
    }
    SUBCASE("G8: a service moves") {
        Trial t({});
        give(t, 0s, policies::Failover{mail, "west"});
        check_finds(t, "G8", "east is well");
    }
    SUBCASE("G8: a drain is lost") {
        Trial t({.events = {{.kind = Kind::drain, .lasts = 20s}}});
        give(t, 10s, policies::EndOverride{{www, "east"}});
        check_finds(t, "G8", "east is drained");
    }
    SUBCASE("G8: a frozen answer changes") {
        Trial t({.events = {{.kind = Kind::freeze, .lasts = 20s, .variant = 1}}});
        give(t, 10s, policies::Failover{mail, "west"});
        check_finds(t, "G8", "is frozen");
    }
}
