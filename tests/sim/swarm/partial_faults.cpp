// Faults that are the only event of their world, each with its judge: one node fails again and again, the
// last sites that run fail half of their requests, or one site does.
#include "tests/sim/swarm/trial.hpp"

#include <algorithm>

namespace fairway::sim::swarm {

namespace {

/// Calls `judge` for each plain web service of each running node, once a second.
void watch_answers(Stage& stage, Duration from, Duration until,
                   const std::function<void(const Subject&)>& judge) {
    for (Duration at = from; at < until; at += 1s)
        stage.after(at, [&stage, judge] {
            for (Server* server : stage.running())
                for (const Subject& s : subjects_of(stage, *server))
                    if (is_plain_web_service(s)) judge(s);
        });
}

bool has_three_locations(const Stage& stage) {
    std::set<std::string> locations;
    for (const Stands& node : stage.wanted.nodes) locations.insert(node.datacenter);
    return stage.setup.cluster && locations.size() >= 3;
}

/// Minority: the other nodes keep every site that they have answered before.
void expect_same_answers(Stage& stage, const std::string& faulty, Duration lasts) {
    std::map<std::pair<std::string, std::string>, Sites> before;
    for (Server* server : stage.running())
        for (const auto& [title, served] : server->served) before[{server->name, title}] = served.sites;
    watch_answers(stage, 1s, lasts, [before, faulty](const Subject& s) {
        const auto answered = before.find({s.server.name, s.title()});
        if (s.server.name == faulty || answered == before.end()) return;
        ++s.stage.counts["Minority: one node has a fault"];
        if ((answered->second & ~s.served.sites).any())
            s.stage.violated("Minority", s.answers() + ", although only " + faulty + " has a fault");
    });
}

/// The node's checks break, or it loses the other sites and nodes. It may be restarted meanwhile.
void fail_node_repeatedly(Happening& h) {
    Stage& stage = h.stage;
    if (!has_three_locations(stage)) return;
    const std::string node = h.server.name;
    const bool is_partitioned = h.random.chance(0.5);
    const Sight says =
        is_partitioned ? saying::nothing() : one_of(h.random, {saying::bad_certificate(), saying::refused()});
    const std::string home = std::ranges::find(stage.wanted.nodes, node, &Stands::node)->datacenter;
    std::vector<std::string> targets = application_targets(stage.setup, std::nullopt);
    if (is_partitioned)
        std::erase_if(targets,
                      [&](const std::string& name) { return stage.target(name).site->name == home; });
    const auto set_fault = [&stage, node, targets, says, is_partitioned](bool fails) {
        for (const std::string& target : targets)
            fails ? stage.story.target_for(node, target, says) : stage.story.target_works_for(node, target);
        if (is_partitioned) stage.story.cut_streams_of(node, fails);
        stage.note(node + (fails ? " has a fault: " + says.detail : " works"));
        stage.changed = stage.disturbed = stage.now();
    };
    for (Period* period : {&stage.views_differ, &stage.network}) stage.hold(*period, h.event.lasts);
    stage.impair(h.server, h.event.lasts, true);
    for (Duration at{}; at + 90s < h.event.lasts; at += h.random.between(5s, 45s)) {
        stage.after(at, [set_fault] { set_fault(true); });
        const Duration lasts = h.random.between(15s, 40s);
        if (h.random.chance(0.6))
            stage.after(at + lasts / 2,
                        [&trial = h.trial, &server = h.server] { trial.restart(server, 2s, true); });
        at += lasts;
        stage.after(at, [set_fault] { set_fault(false); });
    }
    expect_same_answers(stage, node, h.event.lasts);
    h.fault(node + " fails repeatedly", [] {});
}

/// Long dead: no client is sent to the dead site while another site that it may use serves some requests.
void judge_dead_site(const Subject& s, std::size_t dead) {
    const auto is_survivor = [&](const Endpoint& endpoint) {
        const auto e = static_cast<EndpointIndex>(&endpoint - s.service.endpoints.data());
        return endpoint.datacenter != dead && endpoint.weight > 0 && includes(s.service.policy, e) &&
               !endpoint.addresses.empty();
    };
    if (!is_left_to_ranking(s) || !s.drawn.places[dead].checked ||
        std::ranges::none_of(s.service.endpoints, is_survivor))
        return;
    ++s.stage.counts["Long dead: the other sites struggle"];
    if (!s.served.sites[dead]) return;
    const policies::Report report = s.stage.report(s.server);
    if (report.doubt && s.stage.excused(Excuse::self_doubt)) return;
    const auto e = s.service.endpoint_in(static_cast<DatacenterIndex>(dead));
    if (report_of(report, s.title()).endpoints[*e].braked && s.stage.excused(Excuse::brake)) return;
    s.stage.violated("Long dead", s.answers() + ", although another site serves some requests");
}

void overload_survivors(Happening& h) {
    Stage& stage = h.stage;
    const std::vector<std::string> all = application_targets(stage.setup, std::nullopt);
    const std::vector<std::string> dead = application_targets(stage.setup, h.site);
    for (const std::string& name : dead) stage.target(name).says = saying::refused();
    const Duration overloaded = stage.setup.detection() + 50s;
    bool fails = true;
    for (Duration at = overloaded; at < h.event.lasts;
         at += h.random.between(stage.setup.timing.interval + 1s, 3 * stage.setup.timing.interval + 2s)) {
        stage.after(at, [&stage, all, dead, fails] {
            for (const std::string& name : all)
                if (std::ranges::count(dead, name) == 0)
                    stage.target(name).says = fails ? std::optional(saying::status(503)) : std::nullopt;
            stage.changed = stage.disturbed = stage.now();
        });
        fails = !fails;
    }
    watch_answers(stage, overloaded, h.event.lasts,
                  [site = h.site](const Subject& s) { judge_dead_site(s, site); });
    h.fault("every application in " + h.site_name() + " refuses, and the other sites struggle",
            [&stage, all] {
                for (const std::string& name : all) stage.target(name).says.reset();
            });
}

/// Errors: no client is sent to the site with errors while it may use a checked site without them.
void judge_site_with_errors(const Subject& s, std::size_t faulty) {
    const Model& model = s.engine.model();
    const auto has_runbook = [](const Service& one) { return one.follows_primary() || !one.hooks.empty(); };
    const auto is_replacement = [&](const Endpoint& endpoint) {
        const auto e = static_cast<EndpointIndex>(&endpoint - s.service.endpoints.data());
        return endpoint.datacenter != faulty && endpoint.weight > 0 && includes(s.service.policy, e) &&
               s.drawn.places[endpoint.datacenter].checked && s.served.sites[endpoint.datacenter];
    };
    const bool is_turned_off = s.stage.setup.checks.find("max_failure_rate") != std::string::npos;
    if (is_turned_off || model.rules.min_datacenters > 1 || model.brake.is_set || !is_left_to_ranking(s) ||
        !s.drawn.places[faulty].checked || std::ranges::any_of(model.services, has_runbook) ||
        std::ranges::none_of(s.service.endpoints, is_replacement))
        return;
    ++s.stage.counts["Errors: one site fails half of its requests"];
    if (s.served.sites[faulty])
        s.stage.violated("Errors", s.answers() + ", although one of them fails half of its requests");
}

void fail_at_random(Happening& h) {
    Stage& stage = h.stage;
    const std::vector<std::string> targets = application_targets(stage.setup, h.site);
    // Each node draws its own results, and remembers them for 30 probes. Their alarm ends five minutes later.
    stage.hold(stage.views_differ, h.event.lasts + 30 * stage.setup.timing.interval + 5min);
    for (Duration at{}; at < h.event.lasts; at += 200ms)
        stage.after(at, [&stage, targets, fails = h.random.chance(0.5)] {
            for (const std::string& name : targets)
                stage.target(name).says = fails ? std::optional(saying::status(503)) : std::nullopt;
            stage.changed = stage.disturbed = stage.now();
        });
    watch_answers(stage, 3min, h.event.lasts,
                  [site = h.site](const Subject& s) { judge_site_with_errors(s, site); });
    h.fault("every application in " + h.site_name() + " fails half of its requests", [&stage, targets] {
        for (const std::string& name : targets) stage.target(name).says.reset();
    });
}

} // namespace

void fail_in_part(Happening& h) {
    if (h.event.kind == Kind::faulty_node) fail_node_repeatedly(h);
    else if (h.event.kind == Kind::random_errors) fail_at_random(h);
    else overload_survivors(h);
}

} // namespace fairway::sim::swarm
