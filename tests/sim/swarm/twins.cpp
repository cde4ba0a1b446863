#include "tests/sim/swarm/twins.hpp"

#include <algorithm>

namespace fairway::sim::swarm {

namespace {

/// A restart may begin a delay anew. The longest ones that end within a step take this long.
constexpr Duration restart_settles = 100s;
/// So many runs with other probe times must agree before a difference is blamed on the twin.
constexpr std::uint64_t controls = 12;

void run_safely(Trial& trial, bool recovers) {
    try {
        trial.run();
        if (recovers) trial.recover();
    } catch (const std::exception& e) { trial.stage.violated("exception", e.what()); }
    trial.stage.story.take_problems();
}

/// Returns when. The node is back before the next event, which may be a command.
Moment plan_restart(Trial& trial, Random& random) {
    Stage& stage = trial.stage;
    const Duration within = random.between(100ms, one_of<Duration>(random, {10s, 30s, Schedule::step - 15s}));
    const Moment at = Schedule::begins + random.below(trial.schedule.steps) * Schedule::step + within;
    Server& server = stage.servers.at(stage.setup.nodes[random.below(stage.setup.nodes.size())].node);
    stage.after(at, [&trial, &server, how = random.below(4), away = random.between(10ms, 8s)] {
        if (!trial.stage.story.controller(server.name)) return;
        if (trial.stage.engine(server).in_drill()) return void(trial.stage.excused(Excuse::drill_ends));
        if (how == 0) return trial.install(server);
        if (how == 1) return trial.upgrade(server);
        trial.stage.note(server.name + (how == 2 ? " stops" : " crashes"));
        trial.restart(server, away, how == 2);
    });
    return at;
}

/// The first checkpoint at which they differ.
std::optional<std::size_t> first_difference(const Trial& a, const Trial& b, Moment restart) {
    for (std::size_t i = 0; i < std::min(a.checkpoints.size(), b.checkpoints.size()); ++i) {
        const Checkpoint &x = a.checkpoints[i], &y = b.checkpoints[i];
        if (x.answers != y.answers || x.hooks != y.hooks)
            // If the next event meets a delay that the restart has prolonged, the worlds may part for good.
            return x.at > restart && x.at - restart < restart_settles ? std::nullopt : std::optional(i);
    }
    return std::nullopt;
}

/// Where two failures race, the phase of the probes decides, and no twin can be expected to do the same.
bool depends_on_timing(const Trial& world, std::size_t checkpoint, const Tamper& tamper) {
    for (std::uint64_t n = 1; n <= controls; ++n) {
        Schedule schedule = world.schedule;
        schedule.seed += n;
        Trial control(std::move(schedule));
        if (tamper) tamper(control, std::nullopt);
        run_safely(control, false);
        if (first_difference(world, control, long_ago).value_or(checkpoint + 1) <= checkpoint) return true;
    }
    return false;
}

void compare_with(const Trial& world, Twin twin, Random& random, const Tamper& tamper, Verdict& verdict) {
    Schedule schedule = world.schedule;
    if (twin == Twin::lone) {
        schedule.setup.cluster = schedule.setup.etcd = false;
        schedule.setup.nodes = {{"ns1", "outside", false, true}};
    }
    Trial trial(std::move(schedule));
    Stage& stage = trial.stage;
    const Moment restart = twin == Twin::restart ? plan_restart(trial, random) : long_ago;
    stage.story.etcd().stopped = twin == Twin::no_etcd;
    if (twin == Twin::clocks)
        stage.after(random.between(20s, 5min), [&stage, node = random.below(stage.setup.nodes.size()),
                                                ahead = random.chance(0.5)] {
            stage.note("a clock is stepped");
            stage.has_stepped_clock = true;
            stage.story.step_clock(stage.setup.nodes[node].node, (ahead ? 24h : -24h) * 3654); // whole weeks
        });
    if (tamper) tamper(trial, twin);
    run_safely(trial, false);
    const std::string name =
        std::array{"Restart", "Cluster", "invariant 10", "invariant 11"}[static_cast<std::size_t>(twin)];
    ++verdict.counts[name + ": a twin is compared"];
    if (const auto at = stage.violation ? std::nullopt : first_difference(world, trial, restart)) {
        const Checkpoint &is = world.checkpoints[*at], &its = trial.checkpoints[*at];
        const bool hooks = is.hooks != its.hooks;
        const auto asks = [](const Trial& t) {
            return t.stage.story.journal().find(":5432 is unknown.") != std::string::npos;
        };
        const bool forgotten = (hooks && asks(trial) && !asks(world)) || (its.lag_unknown && !is.lag_unknown);
        // A restart changes the order in which sites that fail together are found dead. None serves a client.
        const bool races = !hooks && is.all_died && restart >= *is.all_died &&
                           restart - *is.all_died < stage.setup.detection();
        if (twin == Twin::restart && forgotten) stage.excused(Excuse::lag_forgotten);
        else if (races || depends_on_timing(world, *at, tamper))
            ++verdict.counts[name + ": the world depends on the timing of probes"];
        else
            stage.violated(name, std::string(hooks ? "the hooks" : "the answers") + " differ at " +
                                     fairway::to_string(is.at) +
                                     "\n  world: " + (hooks ? is.hooks : is.answers) +
                                     "\n  twin:  " + (hooks ? its.hooks : its.answers));
    }
    for (const auto& [what, n] : stage.counts) verdict.counts[what] += n;
    if (!stage.violation) return;
    verdict.violation = stage.violation;
    const std::string journal = stage.story.journal();
    verdict.story +=
        "---- the twin\n" + stage.timeline + "---- its journal\n" + journal.substr(journal.find("s ns") - 11);
}

} // namespace

Verdict judge(const Schedule& schedule, const Tamper& tamper) try {
    Trial world(schedule);
    if (tamper) tamper(world, std::nullopt);
    run_safely(world, true);
    Verdict verdict{world.stage.violation, world.stage.counts, world.stage.story.journal(),
                    world.stage.timeline};
    if (schedule.steps == 0) return verdict;
    Random random(schedule.seed);
    std::vector<Twin> twins{schedule.setup.cluster ? Twin::lone : Twin::restart};
    const auto has_hooks = [](const DrawnService& s) { return s.yaml.find("hooks:") != std::string::npos; };
    const bool needs_etcd = std::ranges::any_of(schedule.setup.services, has_hooks) || !schedule.setup.etcd;
    if (schedule.setup.cluster && random.chance(0.6)) twins.push_back(Twin::restart);
    else if (random.chance(schedule.setup.cluster ? 0.6 : 0.1))
        twins.push_back(needs_etcd || random.chance(0.5) ? Twin::clocks : Twin::no_etcd);
    for (const Twin twin : twins)
        if (!verdict.violation) compare_with(world, twin, random, tamper, verdict);
    return verdict;
} catch (const std::invalid_argument& e) {
    const std::string problems = e.what(), error = problems.substr(problems.find("error: "));
    return {
        Violation{"configuration", error.substr(0, error.find('\n'))}, {}, schedule.setup.yaml({}), problems};
}

} // namespace fairway::sim::swarm
