// Each judge can fail: here hooks and probes lie, and operators act without the judges' knowledge.
#include "tests/sim/swarm/twins.hpp"

#include <algorithm>

namespace fairway::sim::swarm {

namespace {

using Step = Hook::Step;
using Act = std::function<void(Trial&)>;

const std::string first_service = "s0" + zone_suffix;

/// The first drawn setup of two sites whose only service has all of `words`, and nothing that adds a rule.
Schedule world_with(std::initializer_list<const char*> words, std::vector<Event> events = {},
                    bool cluster = false) {
    for (std::uint64_t seed = 1;; ++seed) {
        const Setup setup =
            draw_setup(Random(seed), {cluster, cluster, false, {"s1", "s2", "groups", "rules", "joins"}});
        const auto has = [&](const char* word) {
            return setup.services[0].yaml.find(word) != std::string::npos;
        };
        const auto extras = {"alias",       "cname",    "unchecked",     "shard",
                             "independent", "required", "on_no_primary", "backup",
                             "weight:",     ".100.2",   "spread",        "failback: {exec"};
        const bool plain = setup.sites == 2 && setup.nodes[0].datacenter != "east" &&
                           (!cluster || setup.etcd) &&
                           setup.nodes[0].keys.find("false") == std::string::npos &&
                           setup.sections.find("references") != std::string::npos;
        if (plain && std::ranges::all_of(words, has) && std::ranges::none_of(extras, has))
            return {setup, std::move(events)};
    }
}

Schedule runbook_world(std::vector<Event> events = {}) {
    Schedule schedule = world_with({"follow", "mode: automatic, after: 0s", "prepare", "unfence", "rejoin"},
                                   std::move(events));
    schedule.seed = 2; // With seed 1, each promote hook fails after its effect, and an operator steps in.
    return schedule;
}
Schedule weighted_world(bool cluster = false) {
    return world_with({"policy: weighted", "application: web"}, {}, cluster);
}

const Event loss_of_east{.kind = Kind::site_loss, .at = 30s, .lasts = 1min, .seed = 3, .at_primary = true};

/// "G3: text"; empty: all judges pass.
std::string finding(const Schedule& schedule, const Tamper& tamper) {
    const Verdict v = judge(schedule, tamper);
    return v.violation ? v.violation->judge + ": " + v.violation->text : "";
}

/// The world passes after `honest`, and fails in this way if `dishonest` follows.
void check_finds(
    const Schedule& schedule, const Act& dishonest, const std::string& judge, const std::string& words,
    const Act& honest = [](Trial&) {}) {
    CHECK(finding(schedule, [&](Trial& t, auto) { honest(t); }) == "");
    const std::string found = finding(schedule, [&](Trial& t, auto) { honest(t), dishonest(t); });
    CHECK_MESSAGE((found.starts_with(judge + ":") && found.find(words) != found.npos), found);
}

Act at(Duration when, const Act& act) {
    return [=](Trial& t) { t.stage.after(when, [&t, act] { act(t); }); };
}
Act openly(const Order& order) {
    return [=](Trial& t) { REQUIRE(t.command(*t.stage.running()[0], "a command", order).accepted); };
}
Act secretly(const Order& order) {
    return [=](Trial& t) { REQUIRE(t.stage.story.command("ns1", order, true).accepted); };
}
Act lies(Step step) {
    return [=](Trial& t) { t.stage.story.runbook().programs[step].lies = true, t.recovers_within = 1min; };
}

/// A hook that no node has asked for.
Act runs(Step step) {
    return [=](Trial& t) {
        const Service& service = t.stage.story.model("ns1").services[0];
        t.stage.story.runbook().start(service.hooks.at(step), service,
                                      {.step = step, .from = "east", .to = "west"}, [](const auto&) {},
                                      {"ns1"});
    };
}

/// The application in east fails for its clients, and its probes pass.
void hide_failure(Trial& t) {
    for (const std::string& name : t.stage.setup.services[0].places[0].targets) {
        t.stage.target(name).script = [] { return Sight{}; };
        t.stage.target(name).says = saying::refused();
    }
    t.stage.after(2min, [] {});
}

const policies::SetOverride drain_of_east{.scope = {first_service, "east"}, .reason = "work"};
const policies::Move switchover{first_service, "west"};

} // namespace

TEST_CASE("swarm: Restart finds a drain that a restart forgets") {
    Schedule schedule = weighted_world();
    schedule.steps = 3;
    const Act forgets = at(30s, [](Trial& t) {
        t.restart(t.stage.servers.at("ns1"), 1min, true);
        t.stage.story.lose_disk("ns1");
    });
    const auto tamper = [&](bool forgetful) {
        return [&forgets, forgetful](Trial& t, std::optional<Twin> twin) {
            at(20s, openly(drain_of_east))(t);
            if (twin == Twin::restart && forgetful) forgets(t);
        };
    };
    CHECK(finding(schedule, tamper(false)) == "");
    CHECK(finding(schedule, tamper(true)).starts_with("Restart: the answers differ"));
}

TEST_CASE("swarm: Cluster finds a command that only the lone server obeys") {
    Schedule schedule = weighted_world(true);
    schedule.steps = 1;
    CHECK(finding(schedule, [](Trial& t, auto) { at(20s, openly(drain_of_east))(t); }) == "");
    const Tamper only_lone = [](Trial& t, std::optional<Twin> twin) {
        if (twin == Twin::lone) at(20s, openly(drain_of_east))(t);
    };
    CHECK(finding(schedule, only_lone).starts_with("Cluster: the answers differ"));
}

TEST_CASE("swarm: Preview finds shares that are announced wrongly") {
    const auto falsifies = [](const std::string& whose) {
        return [=](Trial& t) {
            t.previews.falsify = [=](Shares& shares, const std::string& by) {
                shares[1] += by == whose ? 0.05 : 0;
            };
        };
    };
    Schedule schedule = weighted_world();
    check_finds(schedule, falsifies("status"), "Preview", "status announces");
    const policies::SetOverride canary{.scope = {first_service},
                                       .reason = "canary",
                                       .kind = policies::Override::Kind::weight,
                                       .weights = {{"east", 95}, {"west", 5}}};
    check_finds(schedule, falsifies("weight"), "Preview", "weight announces", at(70s, openly(canary)));
    policies::SetOverride partial = drain_of_east;
    partial.share = 0.3;
    check_finds(schedule, falsifies("drain --share"), "Preview", "--share announces",
                at(70s, openly(partial)));
    schedule.steps = 1;
    schedule.events = {{Kind::site_loss, Schedule::begins, Schedule::step}};
    check_finds(schedule, falsifies("what-if"), "Preview", "what-if announces");
}

TEST_CASE("swarm: No needless move finds a fence and a failover of a passing site") {
    check_finds(runbook_world(), at(30s, runs(Step::fence)), "No needless move", "fence");
    check_finds(world_with({"order: [east, west]", "application: web", "mode: automatic, lost"}),
                at(30s,
                   [](Trial& t) {
                       t.hooks.happened(
                           t.stage.servers.at("ns1"),
                           {.change = Change::failover, .service = first_service, .from = "east"});
                   }),
                "No needless move", "failover");
}

TEST_CASE("swarm: No needless outage finds a dead site, and one without an alarm") {
    check_finds(weighted_world(), at(30s, hide_failure), "No needless outage", "beside a healthy site");
    policies::SetOverride forced = drain_of_east;
    forced.kind = policies::Override::Kind::force_up;
    check_finds(weighted_world(), at(30s, hide_failure), "No needless outage", "no critical alarm",
                at(20s, openly(forced)));
}

TEST_CASE("swarm: the judges of the guarantees find hooks that lie") {
    const Act no_proof = [](Trial& t) { t.stage.story.runbook().verifies = false; };
    check_finds(runbook_world(), no_proof, "G1", "has lost", at(30s, openly(switchover)));
    check_finds(runbook_world({loss_of_east}), lies(Step::promote), "G6", "have not resumed");
    check_finds(runbook_world(), lies(Step::rejoin), "G9", "is no standby", at(30s, openly(switchover)));
    Event isolation = loss_of_east;
    isolation.kind = Kind::site_isolation;
    check_finds(runbook_world({isolation}), lies(Step::fence), "G3", "accepts writes");
}

TEST_CASE("swarm: Fenced finds a stopped primary that is neither replaced nor started") {
    Event isolation = loss_of_east;
    isolation.kind = Kind::site_isolation;
    isolation.lasts = 5min;
    Schedule world = runbook_world({isolation});
    world.setup.shipped_fence = {.power_off_takes = 1s}; // After a power-off, no lag is an excuse.
    check_finds(world, lies(Step::promote), "Fenced", "no database accepts writes");
}

TEST_CASE("swarm: the judges of the guarantees find hooks without a cause") {
    check_finds(runbook_world(), at(1min, runs(Step::prepare)), "G8", "has no cause");
    check_finds(runbook_world(), at(30s, secretly(switchover)), "G8", "no operator's order");
    const Act switches = at(30s, openly(switchover));
    check_finds(runbook_world(), at(2min, runs(Step::promote)), "G8", "is finished", switches);
    check_finds(runbook_world(), at(2min, runs(Step::rejoin)), "G8", "repeats", switches);
    check_finds(runbook_world(), at(30s, [](Trial& t) { runs(Step::unfence)(t), runs(Step::unfence)(t); }),
                "G3", "begins beside");
    const Act unreadable = at(20s, [](Trial& t) {
        Target& database = t.stage.target(t.stage.setup.services[0].places[0].servers[0]);
        database.says = saying::about_us();
        t.stage.hold(t.stage.probe_errors, 1min);
        t.stage.after(1min, [&database] { database.says.reset(); });
    });
    check_finds(runbook_world(), at(1min, runs(Step::fence)), "G5", "meets a healthy primary", unreadable);
}

TEST_CASE("swarm: the judges of the guarantees find wrong answers") {
    check_finds(weighted_world(), at(30s, secretly(drain_of_east)), "G8", "has always been healthy");
    const policies::SetOverride freeze{.reason = "work", .kind = policies::Override::Kind::freeze};
    check_finds(weighted_world(), at(30s, secretly(drain_of_east)), "G8", "is frozen",
                [&](Trial& t) { at(20s, openly(freeze))(t), at(1min, [](Trial&) {})(t); });
    const Act returns = [](Trial& t) {
        lies(Step::rejoin)(t);
        at(100s, [](Trial& u) { u.stage.story.world().database("east").recover(); })(t);
        at(150s, secretly(policies::Failover{first_service, "east", true}))(t);
        at(3min, [](Trial&) {})(t);
    };
    const std::string found = finding(runbook_world({loss_of_east}), [&](Trial& t, auto) { returns(t); });
    CHECK_MESSAGE(found.starts_with("G4:"), found);
}

TEST_CASE("swarm: the judge of a pair finds a replaced primary, and a needless abstention") {
    Schedule schedule = runbook_world({loss_of_east});
    schedule.setup.cluster = schedule.setup.pair = true;
    schedule.setup.nodes = {{"ns1", "east"}, {"ns2", "west"}};
    const Act partition = at(80s, [](Trial& t) { cut_links(t.stage, true, true, 2min); });
    const policies::Failover claim{"s0" + zone_suffix, "east", true};
    check_finds(schedule, at(2min, secretly(claim)), "G4", "replaced primary accepts writes", partition);

    schedule.events.clear();
    const Act survives = [](Trial& t) {
        Stage& stage = t.stage;
        stage.after(30s, [&stage] {
            stage.take_down(stage.servers.at("ns2"), false, true), stage.story.kill("west");
        });
        stage.after(7min, [&t] { t.restart(t.stage.servers.at("ns1"), 30s, false, true); });
        stage.after(9min, [&stage] { stage.story.revive("west"), stage.bring_up(stage.servers.at("ns2")); });
    };
    const Act forgets = at(7min + 1s, [](Trial& t) { t.stage.story.lose_disk("ns1"); });
    check_finds(schedule, forgets, "Pair", "sole survivor", survives);
}

} // namespace fairway::sim::swarm
