// No node answers a site whose application fails for everybody, while a healthy one passes for some node
// (L8). Unlike the judge of needless outages, this one also applies to nodes that see differently.
#include "tests/sim/swarm/trial.hpp"

#include <algorithm>

namespace fairway::sim::swarm {

namespace {

bool sees_site(const Subject& s, const Server& server, std::size_t site) {
    const Eye& eye = s.stage.story.eye(server.name);
    const auto is_distorted = [&](const std::string& target) { return eye.says.contains(target); };
    return std::ranges::none_of(s.drawn.places[site].targets, is_distorted);
}

bool is_better_site(const Subject& s, EndpointIndex e, Duration settles) {
    const Endpoint& endpoint = s.service.endpoints[e];
    const auto passes_it = [&](const Server* server) {
        return sees_site(s, *server, endpoint.datacenter) &&
               server->stalled_until < s.stage.now() - settles &&
               (server == &s.server || s.stage.story.linked(server->name, s.server.name));
    };
    return endpoint.weight > 0 && includes(s.service.policy, e) && !endpoint.addresses.empty() &&
           s.truth(endpoint.datacenter).healthy.held_for(s.stage.now(), settles) &&
           std::ranges::any_of(s.stage.running(), passes_it);
}

} // namespace

bool is_left_to_ranking(const Subject& s) {
    const Service& service = s.service;
    const bool may_ask = service.stateful || !service.hooks.empty() ||
                         service.failover == Service::Failover::approval ||
                         !s.engine.model().rules.hold_windows.empty();
    return !has_fixed_outage_mode(s) && !(s.drawn.ordered && may_ask) && !s.drawn.follows && !service.group &&
           s.engine.overrides().empty() && s.drawn.yaml.find("strict") == std::string::npos;
}

void judge_ranking(const Subject& s) {
    Stage& stage = s.stage;
    const Moment now = stage.now();
    const Duration settles = stage.setup.detection() + stage.setup.rise() + 12s;
    if (!stage.views_differ.within(now) || now - stage.changed < settles || now - s.server.started < settles)
        return;
    if (stage.network.within(now, settles) || !is_left_to_ranking(s)) return;
    std::optional<EndpointIndex> failing;
    bool has_failing = false;
    bool has_better = false;
    for (EndpointIndex e = 0; e < s.service.endpoints.size(); ++e) {
        const std::size_t site = s.service.endpoints[e].datacenter;
        const bool fails = s.drawn.places[site].checked &&
                           s.truth(site).application_fails.held_for(now, settles) &&
                           sees_site(s, s.server, site);
        has_failing |= fails;
        has_better |= is_better_site(s, e, settles);
        if (fails && s.served.sites[site]) failing = e;
    }
    if (has_failing && has_better) ++stage.counts["Ranking: a site fails while the nodes see differently"];
    if (!failing || !has_better) return;
    const policies::Report report = stage.report(s.server);
    if (report.doubt && stage.excused(Excuse::self_doubt)) return;
    if (report_of(report, s.title()).endpoints[*failing].braked && stage.excused(Excuse::brake)) return;
    const auto has_just_stopped = [&](const auto& other) {
        return now - other.second.said_goodbye < 1min + settles;
    };
    if (!stage.setup.pair && std::ranges::any_of(stage.servers, has_just_stopped) &&
        stage.excused(Excuse::last_votes))
        return;
    stage.violated("Ranking", s.answers() + ", although a better site exists");
}

} // namespace fairway::sim::swarm
