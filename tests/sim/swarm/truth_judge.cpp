#include "tests/sim/swarm/truth_judge.hpp"

#include <algorithm>

namespace fairway::sim::swarm {

namespace {

constexpr Duration quiet_minute = 1min;
/// A verdict may wait for the votes of other nodes, and an answer for the disk.
constexpr Duration verdict_slack = 8s;

bool has_one_primary(const Subject& s) {
    Cluster* database = s.stage.database_of(s.drawn);
    return !database || std::ranges::count_if(database->servers(), &Database::takes_writes) == 1;
}

bool is_wholly_healthy(const Subject& s) {
    for (std::size_t site = 0; site < s.stage.setup.sites; ++site)
        if (!s.truth(site).application.holds) return false;
    Cluster* database = s.stage.database_of(s.drawn);
    const auto receives = [&](const Database& d) {
        return d.takes_writes() || (!d.facts(s.stage.now()).upstream.empty() && d.lag() < 1s);
    };
    return !database || std::ranges::all_of(database->servers(), receives);
}

/// A synchronous primary commits only with its standbys, and a strict branch has clients of its own.
bool clients_are_truly_served(const Subject& s) {
    if (s.served.servfail + s.served.nodata + s.served.fallback > 0 || s.served.sites.none()) return false;
    for (std::size_t site = 0; site < s.stage.setup.sites; ++site)
        if (s.served.sites[site] && !s.truth(site).healthy.holds) return false;
    const bool needs_all =
        (s.drawn.database && s.stage.setup.synchronous) || s.drawn.yaml.find("strict") != std::string::npos;
    return has_one_primary(s) && (!needs_all || is_wholly_healthy(s));
}

/// The alarms that the status lists, whether or not an override mutes them.
bool is_named_as_unhealthy(const Subject& s, const policies::Report& report, std::size_t site) {
    const auto names_it = [&](const policies::Alarm& a) {
        return a.id == "endpoint_unfit" && a.service == s.title() && s.stage.site_of(a.datacenter) == site;
    };
    return std::ranges::any_of(report.alarms, names_it) || std::ranges::any_of(report.muted, names_it);
}

bool goes_with_primary(const Subject& s) {
    const auto leads = [&](const Service& other) {
        return other.follows_primary() && s.service.group && other.group == s.service.group;
    };
    return s.drawn.follows || std::ranges::any_of(s.engine.model().services, leads);
}

policies::ClientView view_of(const Subject& s) {
    return s.engine.client_view(*s.engine.model().find_titled(s.title()), s.stage.story.clock(s.server.name));
}

} // namespace

bool clients_truly_fail(const Subject& s) {
    for (std::size_t site = 0; site < s.stage.setup.sites; ++site)
        if (s.served.chosen[site] > 0 && s.truth(site).dead.holds && s.drawn.places[site].checked)
            return true;
    // Resolvers skip a node of a pair that abstains, which it does for a whole group.
    return s.served.servfail > 0.999 && !(s.stage.setup.pair && goes_with_primary(s));
}

bool is_settled(const Subject& s) {
    const Stage& stage = s.stage;
    const Moment now = stage.now();
    if (now - stage.changed < quiet_minute || s.served.undecided || now - s.served.at < quiet_minute)
        return false;
    for (std::size_t site = 0; site < stage.setup.sites; ++site) {
        const Truth& t = s.truth(site);
        if (now - std::max({t.healthy.changed, t.dead.changed, t.primary.changed}) < quiet_minute)
            return false;
    }
    for (const Period* p : {&stage.probe_errors, &stage.views_differ, &stage.drills, &stage.doubts,
                            &stage.isolations, &stage.site_link_faults, &stage.name_changes})
        if (p->within(now, quiet_minute)) return false;
    // In a pair, a site that one node does not reach looks dead from outside to both (L30).
    const auto is_blind = [&](const auto& other) { return other.second.blind.within(now, quiet_minute); };
    if (stage.setup.pair && std::ranges::any_of(stage.servers, is_blind)) return false;
    // A name that cannot be resolved, or an address of one family, is no verdict of a check.
    const auto has_addresses = [](const Place& p) { return p.source == Place::Source::addresses; };
    return stage.sees_clearly(s.server, quiet_minute) && !s.service.family &&
           std::ranges::all_of(s.drawn.places, has_addresses);
}

void TruthJudge::note(Tracker& tracker, const policies::OutageTracker::Changes& changes) {
    for (const policies::ServiceOutage& o : changes)
        if (o.end == policies::ServiceOutage::End::open) tracker.open[o.service] = o.began;
        else if (tracker.open.contains(o.service) && tracker.open[o.service] <= o.ended)
            tracker.open.erase(o.service);
}

void TruthJudge::published(const Subject& s) {
    if (!stage_.story.controller(s.server.name))
        return; // The first plans come before the process has started.
    Tracker& tracker = trackers_[s.server.name];
    note(tracker, tracker.outages.published(view_of(s), stage_.story.clock(s.server.name)));
}

void TruthJudge::look(const Subject& s) {
    Fact& failing = failing_[s.server.name + " " + s.title()];
    failing.set(clients_truly_fail(s), stage_.now());
    Tracker& tracker = trackers_[s.server.name];
    if (failing.holds || tracker.open.contains(s.title())) published(s);
}

void TruthJudge::audit(const Subject& s, const policies::Report& report) {
    if (planned_work.within(stage_.now())) judge_quiet_work(s, report);
    if (!is_settled(s)) return;
    const bool served = clients_are_truly_served(s);
    if (served) judge_calm(s, report_of(report, s.title()));
    judge_facts(s, report);
    if (!stage_.has_stepped_clock) judge_downtime(s, served);
}

void TruthJudge::judge_calm(const Subject& s, const policies::ServiceReport& r) {
    ++stage_.counts[s.engine.overrides().empty() ? "Calm: clients are served" : "Calm: under an override"];
    if (r.failing) stage_.violated("Calm", s.answers() + ", which works, and reports that its clients fail");
    const auto& w = r.running;
    // The leader of a group also asks for the sake of the others.
    if (w && w->waits() && !w->origin.requested() && !w->promotion_begun() && !s.service.group &&
        s.served.only_site() == stage_.site_of(w->from) && !stage_.hook_faults.ever())
        stage_.violated("Calm", s.answers() + ", which works, and still asks for the approval of " + w->id);
}

void TruthJudge::judge_facts(const Subject& s, const policies::Report& report) {
    const auto reports_wrong_checks = [&](const policies::Alarm& a) {
        return a.id == "checks_never_passed" && a.service == s.title();
    };
    if (std::ranges::any_of(report.alarms, reports_wrong_checks)) return;
    for (std::size_t site = 0; site < stage_.setup.sites; ++site) {
        const Truth& t = s.truth(site);
        const bool named = is_named_as_unhealthy(s, report, site);
        // The node of a pair keeps a disputed verdict while its peer is away (L30).
        const bool may_keep_verdict = stage_.setup.pair && stage_.running().size() < 2;
        if (named && t.healthy.holds && !may_keep_verdict)
            stage_.violated("Same facts", s.server.name + " reports the healthy " + site_names[site] +
                                              " as unhealthy for " + s.title());
        using enum policies::Override::Kind;
        const bool overridden = s.under({force_down, maintenance, drain, force_up}, site) != nullptr;
        const bool fails = t.application_fails.holds || !stage_.story.world().site(site_names[site]).alive;
        // A site without weight has an alarm of its own, and the application of a cold standby may be
        // stopped.
        if (!fails || s.drawn.cold || !(overridden || s.served.sites[site]) || !s.drawn.places[site].checked)
            continue;
        if (overridden) ++stage_.counts["Same facts: a site fails under an override"];
        if (!named)
            stage_.violated("Same facts", "no alarm of " + s.server.name + " names the failure of " +
                                              site_names[site] + " for " + s.title());
    }
}

void TruthJudge::judge_quiet_work(const Subject& s, const policies::Report& report) {
    ++stage_.counts["Quiet work: a drained site fails"];
    for (const policies::IncidentPage& page : report.pages)
        stage_.violated("Quiet work", s.server.name + " pages: " + page.text);
}

void TruthJudge::judge_downtime(const Subject& s, bool served) {
    const auto& open = trackers_[s.server.name].open;
    const auto outage = open.find(s.title());
    if (served && outage != open.end())
        stage_.violated("Downtime", s.answers() + ", which works, and counts as downtime");
    const Fact& failing = failing_[s.server.name + " " + s.title()];
    if (!failing.held_for(stage_.now(), quiet_minute)) return;
    ++stage_.counts[s.engine.overrides().empty() ? "Downtime: clients fail" : "Downtime: under an override"];
    if (outage == open.end()) return stage_.violated("Downtime", s.answers() + ", and that is no downtime");
    const Duration counted = stage_.story.clock(s.server.name).wall - outage->second;
    const Duration lasted = stage_.now() - failing.changed;
    if (stage_.sees_clearly(s.server, lasted) && stage_.changed <= failing.changed + 1s &&
        counted + stage_.setup.detection() + verdict_slack < lasted)
        stage_.violated("Downtime",
                        s.answers() + ", and only " + brief(counted) + " of " + brief(lasted) + " count");
}

} // namespace fairway::sim::swarm
