// Clients get a dead site or SERVFAIL beside a healthy one only where a key, a command or a documented rule
// says so, and then a critical alarm is raised.
#include "policies/service/overrides/overrides.hpp"
#include "policies/service/overrides/steering.hpp"
#include "tests/sim/swarm/judges.hpp"

#include <algorithm>

namespace fairway::sim::swarm {

using policies::Override;

namespace {

const std::string outage_judge = "No needless outage";
/// A name is resolved every 5 s, and an answer may wait for the disk and for other nodes.
constexpr Duration outage_slack = 8s;
/// G7 allows 60 s until the page. Fairway itself waits half of that before a short outage is critical.
constexpr Duration alarm_within = 45s;

bool has_alarm(const policies::Report& report, const std::string& id, const std::string& service = "") {
    return std::ranges::any_of(report.alarms, [&](auto& a) { return a.id == id && a.service == service; });
}

bool is_critical(const policies::Report& report, const std::string& title) {
    const auto critical = policies::Severity::critical;
    const auto alarms = [&](auto& a) {
        return a.severity == critical && (a.service == title || a.service.empty());
    };
    const auto pages = [&](auto& i) {
        return i.severity == critical && std::ranges::count(i.services, title) > 0;
    };
    return std::ranges::any_of(report.alarms, alarms) || std::ranges::any_of(report.incidents, pages);
}

} // namespace

std::string Subject::answers() const { return server.name + " answers " + served.text + " for " + title(); }

const Override* Subject::under(std::initializer_list<Override::Kind> kinds,
                               std::optional<std::size_t> site) const {
    if (engine.overrides().empty()) return nullptr;
    const std::string name = title();
    for (const Override& o : engine.overrides()) {
        if (std::ranges::count(kinds, o.kind) == 0 || o.rests) continue;
        for (std::size_t i = 0; i < stage.setup.sites; ++i) {
            const auto place =
                policies::place_of(engine.model(), service, name, engine.model().datacenters[i].name);
            const bool of_site =
                o.scope.address.empty() ||
                std::ranges::count(parsed(drawn.places[i].addresses), *IpAddress::parse(o.scope.address)) > 0;
            if (site.value_or(i) == i && of_site && covers(o.scope, place, !o.scope.address.empty()))
                return &o;
        }
    }
    return nullptr;
}

bool Subject::excluded(std::optional<std::size_t> site) const {
    using enum Override::Kind;
    return under({force_down, maintenance, drain, address_drain}, site) != nullptr;
}

std::vector<Subject> subjects_of(Stage& stage, Server& server) {
    std::vector<Subject> all;
    const policies::Engine& engine = stage.engine(server);
    for (const Service& service : engine.model().services) {
        const auto served = server.served.find(service.title());
        const DrawnService* drawn = served == server.served.end() ? nullptr : stage.setup.find(served->first);
        if (drawn) all.push_back({stage, server, engine, service, *drawn, served->second});
    }
    return all;
}

const policies::ServiceReport& report_of(const policies::Report& report, std::string_view title) {
    const auto found = std::ranges::find(report.services, title, &policies::ServiceReport::name);
    if (found == report.services.end()) throw std::out_of_range("no report of " + std::string(title));
    return *found;
}

bool has_fixed_outage_mode(const Subject& s) {
    return s.drawn.yaml.find("on_all_down: ") != std::string::npos &&
           s.service.on_all_down.mode != OnAllDown::Mode::last_good;
}

bool abstains(const Subject& s) {
    // In a larger cluster a node may only after a start without the others.
    const bool may = s.stage.setup.pair || !s.stage.sees_clearly(s.server, 12s);
    return may && s.served.servfail > 0 &&
           report_of(s.stage.report(s.server), s.title()).state == policies::ServiceStatus::abstains;
}

/// An empty answer needs a key or a command, even if no site is healthy.
void OutageJudge::judge_empty(const Subject& s) {
    const auto mode = s.service.on_all_down.mode;
    const bool nodata = s.served.nodata > 0 && mode != OnAllDown::Mode::nodata && !s.service.family;
    const bool servfail = s.served.servfail > 0 && mode != OnAllDown::Mode::servfail;
    if ((!nodata && !servfail) || s.served.undecided || stage_.now() - s.served.at < 3s) return;
    if (s.excluded() || s.frozen() || !stage_.sees_clearly(s.server, 12s)) return;
    if (abstains(s)) return void(stage_.excused(Excuse::abstains)); // PairJudge decides whether it may.
    const auto lacks_address = [](const Endpoint& e) { return e.addresses.empty() && !e.cname; };
    if (std::ranges::any_of(s.service.endpoints, lacks_address)) return;
    if (std::ranges::any_of(s.service.endpoints, &Endpoint::deleted)) return; // A failure ends its addresses.
    if (s.under({Override::Kind::weight}) && s.drawn.yaml.find("strict") != std::string::npos)
        return void(stage_.excused(Excuse::weightless));
    if (stage_.now() - stage_.changed > 1s)
        stage_.violated(outage_judge, s.answers() + ", which no key has chosen");
}

void OutageJudge::look(const Subject& s) {
    const Moment now = stage_.now();
    const Setup& setup = stage_.setup;
    judge_empty(s);
    Sites dead, healthy;
    for (std::size_t site = 0; site < setup.sites; ++site) {
        dead[site] =
            s.served.sites[site] && s.truth(site).dead.held_for(now, setup.detection() + outage_slack);
        healthy[site] = s.truth(site).healthy.held_for(now, setup.rise() + outage_slack);
    }
    const bool empty = s.served.servfail + s.served.nodata + s.served.fallback > 0;
    if ((dead.none() && !empty) || (healthy.none() && !s.drawn.follows)) return;
    if (!stage_.sees_clearly(s.server, std::max(setup.rise(), setup.detection()) + outage_slack)) return;
    Outage& o = outages_[s.server.name + " " + s.title()];
    if (now - std::exchange(o.seen, now) > 2s) o = {now, now, now};
    if (now - o.judged < 4s || now - s.served.at < 2s || now - stage_.changed < 2s) return;
    o.judged = now;
    ++stage_.counts[outage_judge + ": clients get a dead site or no address"];
    const policies::Report report = stage_.report(s.server);
    if (!is_explained(s, report, dead, healthy))
        return stage_.violated(outage_judge, s.answers() + " beside a healthy site");
    const auto is_checked = [&](std::size_t site) { return !dead[site] || s.drawn.places[site].checked; };
    const bool visible = is_checked(0) && is_checked(1) && is_checked(2) && is_checked(3);
    const auto pages = [&](const Server* on) { return is_critical(stage_.report(*on), s.title()); };
    if (is_critical(report, s.title()) || std::ranges::any_of(stage_.running(), pages) || !visible ||
        stage_.probe_errors.within(now, outage_slack))
        return o.unreported.reset();
    const auto works = [&](const Endpoint& e) { return healthy[e.datacenter]; };
    if (s.service.on_all_down.mode == OnAllDown::Mode::all && s.served.servfail + s.served.nodata == 0 &&
        std::ranges::all_of(s.service.endpoints, works))
        return; // Clients get the addresses of all sites, and all of them work.
    if (empty && s.service.family && s.served.nodata > 0) return; // No endpoint may have this family.
    if (s.served.servfail > 0 && s.excluded() && stage_.excused(Excuse::forced_out)) return;
    if (now - o.unreported.emplace(o.unreported.value_or(now)) > alarm_within)
        stage_.violated(outage_judge, s.answers() + ", and no critical alarm is raised");
}

bool OutageJudge::is_explained(const Subject& s, const policies::Report& report, Sites dead, Sites healthy) {
    using enum Excuse;
    const Moment now = stage_.now();
    const policies::ServiceReport& r = report_of(report, s.title());
    if (healthy.none()) return stage_.excused(follows_primary);
    if (s.frozen()) return stage_.excused(frozen);
    if (r.state == policies::ServiceStatus::abstains) return stage_.excused(Excuse::abstains);
    const Duration settles = stage_.setup.detection() + outage_slack;
    if (report.doubt || stage_.doubts.within(now, settles)) return stage_.excused(self_doubt);
    if (s.drawn.database && stage_.probe_errors.within(now, settles)) return stage_.excused(probe_error);
    if (report.cluster &&
        std::ranges::any_of(report.cluster->nodes, &policies::ClusterReport::Node::stopped) &&
        now - stage_.disturbed < 1min + settles)
        return stage_.excused(last_votes);
    if (r.running) return stage_.excused(r.running->waits() ? approval : hooks_run);
    if (has_alarm(report, "checks_never_passed", s.title())) return stage_.excused(never_passed);
    const auto lacks_address = [](const Endpoint& e) { return e.addresses.empty() && !e.cname; };
    if (s.served.servfail > 0 && s.drawn.ordered && (s.drawn.database || s.service.group) &&
        std::ranges::any_of(s.service.endpoints, lacks_address))
        return stage_.excused(no_address);
    if (s.service.group) {
        const auto waits = [&](const policies::ServiceReport& other) {
            return other.group == r.group && other.running;
        };
        if (std::ranges::any_of(report.services, waits)) return stage_.excused(approval);
        for (const char* conflict : {"two_primaries", "stale_claim"})
            if (has_alarm(report, conflict, stage_.setup.services[0].name()))
                return stage_.excused(follows_primary);
        for (const Subject& other : subjects_of(stage_, s.server))
            for (std::size_t site = 0; other.service.group && site < stage_.setup.sites; ++site)
                if (healthy[site] && (other.excluded(site) || !other.truth(site).healthy.held_for(
                                                                  now, stage_.setup.rise() + outage_slack)))
                    healthy.reset(site), stage_.excused(group_held);
    }
    // Two primaries, or one that is not a continuation of the followed one (L13).
    const auto serves = [&](std::size_t site) { return healthy[site] && !s.excluded(site); };
    Moment& conflict = outages_.at(s.server.name + " " + s.title()).conflict;
    if (has_alarm(report, "stale_claim", s.title()) || has_alarm(report, "two_primaries", s.title()))
        conflict = now;
    // The claim that has ended needs its `fall` probes.
    if (s.drawn.follows && (!r.followed || !serves(stage_.site_of(r.followed->datacenter))) &&
        now - conflict < settles)
        return stage_.excused(follows_primary);
    const std::vector<unsigned> weights =
        policies::weights_of(s.engine.model(), s.service, s.engine.overrides(), report.at.wall);
    for (EndpointIndex e = 0; e < s.service.endpoints.size(); ++e) {
        const Endpoint& endpoint = s.service.endpoints[e];
        const std::size_t site = endpoint.datacenter;
        const auto drop = [&](Sites& from, bool applies, Excuse why) {
            if (from[site] && applies && stage_.excused(why)) from.reset(site);
        };
        drop(dead, !s.drawn.places[site].checked, unchecked);
        drop(dead, s.under({Override::Kind::force_up}, site) != nullptr, forced_up);
        drop(dead, r.endpoints[e].braked, brake);
        drop(healthy, s.excluded(site) || stage_.drills.within(now, settles), excluded);
        const bool lacks_family = s.service.family && endpoint.addresses.empty();
        drop(healthy, weights[e] == 0 || !includes(s.service.policy, e) || lacks_family, weightless);
    }
    bool refuses = false;
    each_strict_branch(s.service.policy, [&](const Branch& b) {
        Sites own;
        for (EndpointIndex e = 0; e < s.service.endpoints.size(); ++e)
            own[s.service.endpoints[e].datacenter] = includes(b.policy, e);
        if ((own & healthy).any() || !stage_.excused(strict_branch)) return;
        dead &= ~own;
        refuses |= s.served.servfail > 0;
    });
    return refuses || healthy.none() ||
           (dead.none() && s.served.servfail + s.served.nodata + s.served.fallback == 0);
}

} // namespace fairway::sim::swarm
