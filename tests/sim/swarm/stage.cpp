#include "tests/sim/swarm/stage.hpp"

#include <algorithm>
#include <cstdio>

namespace fairway::sim::swarm {

namespace {

/// A node's votes are wrong or missing for this long after its fault has ended.
constexpr Duration votes_recover = 20s;

bool passes_plainly(const Target& t) { return !t.says && t.slow == 0s && !t.stopped && !t.lacks_database; }
bool fails_plainly(const Target& t) {
    return t.stopped || (t.says ? t.says->outcome == Outcome::fail : t.lacks_database);
}

} // namespace

std::vector<IpAddress> parsed(const std::vector<std::string>& addresses) {
    std::vector<IpAddress> all;
    for (const std::string& a : addresses) all.push_back(*IpAddress::parse(a));
    return all;
}

Stage::Stage(const Setup& drawn, std::uint64_t seed)
    : setup(drawn),
      wanted{.nodes = drawn.nodes},
      story(setup.yaml(wanted), setup.nodes, setup.cluster_keys(), seed) {
    story.allow_outages();
    story.runbook().verifies = story.hooks_end_with_process = true;
    if (setup.pair) story.runbook().power_switch = true;
    story.runbook().shipped_fence = setup.shipped_fence;
    story.nodes_use_vpn = setup.nodes_use_vpn;
    if (setup.nodes.front().datacenter == "cloud1") story.etcd().move_to({"cloud1", "cloud2", "cloud3"});
    using enum Hook::Step;
    for (const Hook::Step step : {prepare, fence, promote, unfence, rejoin, failback})
        story.runbook().programs[step].takes = setup.hooks_take;
    // This is no excuse for any judge, because the hook has its effect.
    if (seed % 3 == 1)
        story.runbook().programs[promote] = {
            .takes = setup.hooks_take, .failure = "exit status 1: after its effect", .fails_late = true};
    for (const Stands& n : setup.nodes) add_server(n.node, wanted);
    World& world = story.world();
    for (Cluster& database : world.clusters()) {
        database.synchronous = setup.synchronous;
        database.strict = setup.strict;
    }
    for (const DrawnService& s : setup.services)
        for (std::size_t site = 0; site < setup.sites; ++site) {
            const Place& p = s.places[site];
            for (const auto* names : {&p.targets, &p.agents, &p.servers})
                for (const std::string& name : *names) world.add(name, site_names[site]);
            for (const std::string& name : p.inverted)
                world.add(name, site_names[site]).says = saying::refused();
            if (p.late || p.source == Place::Source::addresses) continue;
            if (p.source == Place::Source::object) objects[p.name] = parsed(p.addresses);
            else world.names[p.name] = {parsed(p.addresses), 5s};
        }
    loads.fill(300);
    refresh();
}

Server& Stage::add_server(const std::string& name, const Edition& edition) {
    Server& s = servers.emplace(name, Server{name, edition}).first->second;
    s.teams.emplace(Teams::Watcher{[this, &s] { return engine(s).aliases(); },
                                   [this, name](const auto& all) { story.joins(name, all); },
                                   [this, name](NameObservation seen) {
                                       seen.v4 = seen.v6 = true;
                                       seen.at = story.clock(name).mono;
                                       story.controller(name)->resolved(seen);
                                   }});
    return s;
}

void Stage::hold(Period& period, Duration lasts) {
    ++period.open;
    after(lasts, [this, &period] { --period.open, period.ended = now(); });
}

std::vector<Server*> Stage::running() {
    std::vector<Server*> all;
    for (auto& [name, s] : servers)
        if (!s.retired && story.controller(name) && now() >= s.stalled_until) all.push_back(&s);
    return all;
}

void Stage::impair(Server& s, Duration lasts, bool blinds) {
    hold(s.impaired, lasts);
    if (blinds) hold(s.blind, lasts);
}

void Stage::take_down(Server& s, bool orderly, bool power) {
    ++s.held_down, ++s.impaired.open;
    const Disk& disk = story.disk(s.name);
    state_lost |= disk.hangs || !disk.failure.empty() || disk.behind;
    if (orderly) s.said_goodbye = now();
    if (orderly) story.stop_node(s.name);
    else power ? story.power_off(s.name) : story.kill_node(s.name);
}

void Stage::bring_up(Server& s) {
    --s.impaired.open, s.impaired.ended = now();
    if (--s.held_down == 0) story.start_node(s.name);
}

bool Stage::sees_clearly(const Server& s, Duration d) const {
    if (s.impaired.within(now(), d) || now() - s.started <= d || now() - s.reloaded <= d) return false;
    if (!setup.cluster) return true;
    const auto impaired = std::ranges::count_if(
        servers, [&](const auto& other) { return other.second.impaired.within(now(), d); });
    return impaired + (rollout.within(now(), d) ? 1 : 0) <= 1 && !network.within(now(), d);
}

void Stage::report_objects(Server& s) {
    s.has_objects = true;
    if (!setup.joins) return;
    for (const DrawnService& service : setup.services)
        for (const Place& p : service.places) {
            if (p.source != Place::Source::object) continue;
            const auto found = objects.find(p.name);
            story.controller(s.name)->resolved(
                {.name = p.name,
                 .addresses = found == objects.end() ? std::vector<IpAddress>() : found->second,
                 .v4 = true,
                 .v6 = true,
                 .at = story.clock(s.name).mono,
                 .deleted = found == objects.end()});
        }
    s.teams->review();
}

void Stage::report_loads() {
    for (const Server* s : running())
        for (std::size_t site = 0; site < setup.sites; ++site)
            if (story.world().connected(site_names[site], site_names[site]) && !s->impaired.within(now()))
                story.push(s->name, "usage", s->edition.name_of(site), {.load = loads[site]});
}

std::size_t Stage::site_of(const std::string& datacenter) {
    return static_cast<std::size_t>(std::ranges::find(site_names, story.world().first_name(datacenter)) -
                                    site_names.begin());
}

Cluster* Stage::database_of(const DrawnService& s) {
    const Database* first = s.database ? target(s.places[0].servers[0]).database : nullptr;
    return first ? &first->cluster() : nullptr;
}

void Stage::refresh() {
    for (const DrawnService& s : setup.services)
        for (std::size_t site = 0; site < setup.sites; ++site) refresh(s, site);
    int faults =
        (network.within(now(), votes_recover) ? 1 : 0) + (rollout.within(now(), votes_recover) ? 1 : 0);
    bool blind = network.within(now());
    for (const auto& [name, s] : servers) {
        faults += s.impaired.within(now(), votes_recover) ? 1 : 0;
        blind |= s.blind.within(now());
    }
    // A pair has no majority, and decides as a lone server does (L30).
    const bool outvotes = setup.cluster && !setup.acts_without_quorum && !setup.pair;
    votes_failed |= outvotes ? faults > 1 || network.open > 1 : blind;
}

/// The application of a cold standby stops with its primary, and starts some seconds after a promotion.
void Stage::run_cold_application(const DrawnService& s, std::size_t site) {
    const Place& p = s.places[site];
    Fact& promoted = truths_[s.label][site].promoted;
    const bool was_promoted = promoted.holds;
    promoted.set(std::ranges::any_of(p.servers,
                                     [&](const std::string& name) {
                                         const Database* d = target(name).database;
                                         return d ? d->role() == Role::primary : site == 0;
                                     }),
                 now() == Moment{} ? long_ago : now());
    if (promoted.holds && !was_promoted) after(cold_start + 1ms, [] {});
    for (const auto* names : {&p.targets, &p.agents})
        for (const std::string& name : *names) target(name).stopped = !promoted.held_for(now(), cold_start);
}

void Stage::refresh(const DrawnService& s, std::size_t site) {
    World& world = story.world();
    const Place& p = s.places[site];
    if (s.cold) run_cold_application(s, site);
    if (setup.reads_primary && &s == &setup.services.front() && database_of(s)) {
        const Database* source = database_of(s)->primary();
        for (const std::string& name : p.targets)
            target(name).lacks_database = !source || !world.connected(site_names[site], source->site());
    }
    const auto reached = [&](const std::string& name) {
        return world.site(name).alive && world.site(name).reachable;
    };
    const auto all = [&](const std::vector<std::string>& names, const auto& holds) {
        return std::ranges::all_of(names, [&](const std::string& name) { return holds(target(name)); });
    };
    const auto runs = [](const Target& t) {
        return t.database && t.database->state() == Database::State::running;
    };
    const auto is_fine = [&](const Target& t) {
        if (!runs(t) || t.says || t.database->read_only) return false;
        const Database* primary = t.database->cluster().primary();
        if (t.database->role() == Role::primary) return true;
        return !s.limits_lag ||
               (primary && t.database->facts(now()).upstream == primary->address && t.database->lag() < 1s &&
                reached(primary->site()) && !target(primary->address).says);
    };
    const bool up = reached(site_names[site]) && world.site(site_names[site]).uplink;
    const bool named =
        p.source == Place::Source::addresses || world.names.contains(p.name) || objects.contains(p.name);
    const Database* primary = nullptr;
    for (const std::string& name : p.servers)
        if (const Database* d = target(name).database;
            d && d->takes_writes() && &d->cluster() == database_of(s))
            primary = d;
    const auto receives = [&](const Database& d) {
        return d.facts(now()).upstream == primary->address && reached(d.site()) && !target(d.address).says &&
               d.lag() < 1s;
    };
    const bool application = up && named && all(p.targets, passes_plainly) && all(p.agents, passes_plainly);
    const bool needs_primary = s.follows || s.needs_primary;
    const bool no_database = s.database && all(p.servers, [&](const Target& t) { return !runs(t); });
    Truth& t = truths_[s.label][site];
    if (application && !t.application.holds) t.dead.set(false, now()); // Another cause takes its own time.
    t.application.set(application, now());
    t.application_fails.set(!p.targets.empty() && all(p.targets, fails_plainly), now());
    t.primary.set(primary != nullptr, now());
    t.witnessed.set(primary && std::ranges::any_of(primary->cluster().servers(), receives), now());
    const bool was_up = t.healthy.held_for(now(), setup.rise() + setup.timing.hold_down) || !t.ever_unhealthy;
    t.healthy.set(application && all(p.servers, is_fine) && (primary || !needs_primary), now());
    if (was_up && !t.healthy.holds) t.first_fault = now();
    t.dead.set(!up || all(p.targets, fails_plainly) || (!named && p.source == Place::Source::cname) ||
                   no_database || (needs_primary && !primary),
               now());
    t.responds.set(reached(site_names[site]) && (up || world.site(site_names[site]).vpn) &&
                       (!all(p.targets, [](const Target& x) { return !passes_plainly(x); }) ||
                        !all(p.servers, [&](const Target& x) { return !runs(x) || x.says; })),
                   now());
    t.ever_unhealthy |= !t.healthy.holds;
}

void Stage::note(const std::string& what) {
    char at[32];
    std::snprintf(at, sizeof at, "%+11.3fs ", seconds(now()));
    timeline += at + what + "\n";
}

void Stage::violated(const std::string& judge, const std::string& text) {
    if (violation) return;
    violation = {judge, text};
    note("VIOLATION of " + judge + ": " + text);
}

bool Stage::excused(Excuse excuse) {
    ++counts[title_of(exceptions()[static_cast<std::size_t>(excuse)])];
    return true;
}

void Stage::count_skipped_judges() {
    const auto any_database = [&](auto holds) {
        return std::ranges::any_of(histories_, [&](const auto& entry) { return holds(entry.second); });
    };
    const std::pair<bool, const char*> causes[] = {
        {votes_failed,
         "faults of name servers have overlapped: parts of G4, G5, G8 and L15, and equal answers"},
        {state_lost, "a disk or a node is lost for good: L12, and parts of G4 and G8"},
        {probe_errors.ever(), "a database has rejected probes: the bound of G2, and G4 by answers"},
        {hook_faults.ever(), "a hook was faulty: the cause of a hook (G8)"},
        {drills.ever(), "a drill has run: the cause of a hook (G8)"},
        {any_database([](auto& h) { return h.commanded; }), "an operator has commanded a switch: G2 and G5"},
        {any_database([](auto& h) { return h.risked; }), "an operator has accepted a risk: G1 to G4, and G8"},
        {any_database([](auto& h) { return h.by_hand > long_ago; }),
         "a role was changed by hand: G1 to G4, and G8"}};
    for (const auto& [applies, what] : causes)
        counts["skipped for the rest of a world, because " + std::string(what)] += applies ? 1 : 0;
}

} // namespace fairway::sim::swarm
