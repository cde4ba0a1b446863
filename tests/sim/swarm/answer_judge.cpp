#include "tests/sim/swarm/judges.hpp"

#include <algorithm>

namespace fairway::sim::swarm {

using policies::Override;

namespace {

/// A command holds on all nodes within 2 s, and an answer may wait half a second for the disk.
constexpr Duration command_spreads = 3s;
/// A node probes the databases before it follows another node's record.
constexpr Duration move_spreads = 12s;

std::map<std::string, std::string> stored_places(const Disk& disk) {
    std::map<std::string, std::string> all;
    for (const auto& record : disk.restored().services)
        if (std::string active = record.fields().text("active"); !active.empty())
            all[record.service] = active;
    return all;
}

} // namespace

bool AnswerJudge::lasts(const std::string& finding, Duration d) {
    auto& [first, last] = findings_.try_emplace(finding, long_ago, long_ago).first->second;
    if (stage_.now() - std::exchange(last, stage_.now()) > 1100ms) first = last;
    return last - first >= d;
}

void AnswerJudge::starts(Server& server) {
    Memory& m = memories_[server.name];
    const policies::Restored stored = stage_.story.disk(server.name).restored();
    if (stored.generation == 0 || stage_.state_lost) m.generation = 0, m.epochs.clear();
    if (stage_.now() - m.stopped > 50s || stored.generation == 0) m.before_stop.clear();
    m.places = stored_places(stage_.story.disk(server.name));
    m.unexplained.clear();
}

/// What has a timer, such as a delayed failback, may change while the process is away.
void AnswerJudge::before_stop(Server& server) {
    Memory& m = memories_[server.name];
    m.before_stop.clear();
    m.stopped = stage_.now();
    if (stage_.setup.cluster || !stage_.story.controller(server.name) || !stage_.sees_clearly(server, 15s))
        return;
    if (stage_.drills.within(stage_.now(), 15s) || stage_.doubts.within(stage_.now(), 15s)) return;
    const policies::Report report = stage_.report(server);
    const auto ends_soon = [&](const Override& o) {
        return o.expires < report.at.wall + 1min || o.over > 0s;
    };
    if (std::ranges::any_of(report.overrides, ends_soon)) return;
    for (const Subject& s : subjects_of(stage_, server)) {
        const policies::ServiceReport& r = report_of(report, s.title());
        const Duration ramp = static_cast<int>(s.service.ramp.steps.size()) * s.service.ramp.hold;
        const auto timed = [&](const policies::EndpointReport& e) {
            return e.braked || e.suppressed || (e.fit && report.at.mono - e.since <= ramp);
        };
        const bool returns = r.active != r.preferred && !r.preferred.empty() && !s.drawn.follows &&
                             s.service.failback != Service::Failback::manual;
        if (r.running || returns || std::ranges::any_of(r.endpoints, timed) ||
            stage_.now() - s.served.at < 1s || s.service.on_no_primary != Service::OnNoPrimary::hold)
            continue;
        m.before_stop[s.title()] = s.served.sites;
    }
}

void AnswerJudge::published(const Subject& s, const Served* before, std::uint64_t generation) {
    Memory& m = memories_[s.server.name];
    if (generation < m.generation) stage_.violated("generation", "it went back on " + s.server.name);
    m.generation = generation;
    const bool stopping = s.server.started < m.stopped; // The old process may still decide.
    if (const auto kept = m.before_stop.extract(s.title());
        kept && !stopping && s.server.reloaded < m.stopped) {
        ++stage_.counts["Restart: the first answer is the last one"];
        if (kept.mapped() != s.served.sites)
            stage_.violated("Restart", s.answers() + " after a short restart");
    }
    if (before && !before->undecided && before->sites != s.served.sites)
        m.unexplained.try_emplace(s.title(), stage_.now());
    if (!s.drawn.follows || s.served.undecided) return;
    constexpr std::size_t none = site_names.size();
    const std::size_t from = before && !before->undecided ? before->only_site().value_or(none) : none;
    const std::size_t to = s.served.only_site().value_or(none);
    if (from != to) judge_replaced(s, true);
    if (from != none && to != none && from != to) judge_move(s, from, to);
}

void AnswerJudge::happened(const Server& server, const policies::Transition& t) {
    if (const std::string wrong = no_copy(t.reason); !wrong.empty()) stage_.violated("wording", wrong);
    if (t.change == Change::internal_fault) stage_.violated("internal fault", t.reason);
    if (t.change != Change::alarm_raised && t.change != Change::alarm_cleared)
        memories_[server.name].explained[t.service] = stage_.now();
}

void AnswerJudge::promoted(const Promotion& p) {
    replaced_.erase(p.promoted);
    if (p.old_primary) replaced_[p.old_primary] = stage_.now();
}

void AnswerJudge::look(const Subject& s) {
    Memory& m = memories_[s.server.name];
    if (const auto change = m.unexplained.extract(s.title())) {
        const auto latest = m.explained.find(s.title());
        if ((latest == m.explained.end() || latest->second < change.mapped() - 1s) &&
            !s.server.impaired.within(stage_.now(), 2s))
            stage_.violated("journal", s.answers() + ", and no transition explains it");
    }
    judge_overrides(s);
    judge_kept(s);
    if (s.service.group && s.drawn.ordered) judge_group(s);
    if (s.drawn.follows) judge_replaced(s, false);
}

void AnswerJudge::judge_overrides(const Subject& s) {
    using enum Override::Kind;
    if (s.engine.overrides().empty() || s.served.undecided) return;
    const std::string key = s.server.name + " " + s.title();
    if (const Override* order = s.under({freeze})) {
        // A command with --while-frozen may change the answer, and so may what a node learns from the others.
        auto& [instance, sites] = frozen_[key];
        const bool settled = lasts(key + order->instance, command_spreads) && instance == order->instance &&
                             stage_.now() - stage_.thawed > 30s && !stage_.votes_failed &&
                             !stage_.state_lost && !s.server.blind.ever() && !stage_.network.ever();
        if (settled) ++stage_.counts["G8: a frozen answer holds"];
        if (settled && sites != s.served.sites && sites.any() && !s.drawn.follows &&
            s.service.hooks.empty() && !s.service.group)
            stage_.violated("G8", s.answers() + ", which is frozen");
        instance = order->instance, sites = s.served.sites;
        return;
    }
    for (std::size_t site = 0; site < stage_.setup.sites; ++site) {
        if (!s.under({force_down, maintenance, drain}, site)) continue;
        ++stage_.counts["G8: a drain holds"];
        if (s.served.sites[site] && !s.server.impaired.within(stage_.now()) &&
            lasts(key + site_names[site], command_spreads))
            stage_.violated("G8", s.answers() + ", although " + site_names[site] + " is drained");
    }
}

/// Routine work and a single fault of the cluster remove no site that has always been healthy (invariant 1).
void AnswerJudge::judge_kept(const Subject& s) {
    const auto first = baseline.find(s.title());
    if (first == baseline.end() || s.served.undecided || stage_.votes_failed) return;
    if (stage_.steered.contains(s.drawn.label) || s.service.load || s.server.blind.ever()) return;
    if (abstains(s)) return; // PairJudge decides whether it may.
    if (s.service.group && (stage_.steered.contains("s0") || stage_.steered.contains("s1"))) return;
    Sites faulty;
    for (const DrawnService& other : stage_.setup.services)
        for (std::size_t site = 0; site < stage_.setup.sites; ++site) {
            const bool related = &other == &s.drawn || (s.service.group && other.label < "s2") ||
                                 (other.database && other.database == s.drawn.database);
            const bool is_standby = (other.follows || other.needs_primary) && site > 0;
            if (related && stage_.truth(other, site).ever_unhealthy && !is_standby) faulty.set(site);
            if (related && stage_.history(other).by_hand > long_ago) return;
        }
    ++stage_.counts["G8: a healthy site stays"];
    const bool backup = std::ranges::any_of(s.service.endpoints, &Endpoint::backup);
    if (faulty.any() && (backup || s.service.group || s.drawn.ordered)) faulty.set();
    for (std::size_t site = 0; site < stage_.setup.sites; ++site)
        if (first->second.chosen[site] > 0 && first->second.sites[site] && !faulty[site] &&
            !s.served.sites[site] &&
            lasts(s.server.name + s.title() + "left" + site_names[site],
                  stage_.now() - s.server.started < 5s ? 3s : 0s))
            stage_.violated("G8",
                            s.answers() + ", although " + site_names[site] + " has always been healthy");
}

void AnswerJudge::judge_group(const Subject& s) {
    const Model& model = s.engine.model();
    const Service& leader = model.services[model.groups[*s.service.group].services.front()];
    const auto led = s.server.served.find(leader.title());
    if (led == s.server.served.end() || !led->second.only_site() || !s.served.only_site()) return;
    if (led->second.only_site() == s.served.only_site() || s.frozen() || !stage_.sees_clearly(s.server, 12s))
        return;
    if (s.service.lost_share == Service::LostShare::spread ||
        leader.lost_share == Service::LostShare::spread || s.service.load || leader.load ||
        leader.on_no_primary == Service::OnNoPrimary::standby)
        return; // These keys send clients to a site other than the active one.
    if (!lasts(s.server.name + " group", 2s)) return;
    const policies::Report report = stage_.report(s.server);
    for (const std::string& title : {s.title(), leader.title()})
        if (const auto state = report_of(report, title).state;
            state == policies::ServiceStatus::all_down || state == policies::ServiceStatus::not_judged)
            return;
    stage_.violated("group", s.answers() + ", and " + led->second.text + " for its group");
}

/// Only the role moves a service that follows its primary (L13, L14).
void AnswerJudge::judge_move(const Subject& s, std::size_t from, std::size_t to) {
    const Moment now = stage_.now();
    const Duration memory = stage_.setup.detection() + 2 * stage_.setup.timing.interval + move_spreads;
    if (s.service.on_no_primary != Service::OnNoPrimary::hold || !stage_.sees_clearly(s.server, memory))
        return;
    if (stage_.history(s.drawn).risked || stage_.probe_errors.within(now, memory) || stage_.votes_failed)
        return;
    if (stage_.drills.within(now, memory) || stage_.freezes.within(now, memory)) return;
    // Until it has seen a primary, `on_all_down` chooses (L13).
    if (!report_of(s.engine.report(stage_.story.clock(s.server.name)), s.title()).followed) return;
    ++stage_.counts["L14: a move follows the primary"];
    const auto writes = [&](const std::string& server) {
        return stage_.target(server).database->takes_writes();
    };
    if (!s.truth(to).primary.within(now, memory) && std::ranges::none_of(s.drawn.places[to].servers, writes))
        stage_.violated("L14", s.answers() + ", where no primary is");
    if (s.truth(from).healthy.held_for(now, memory))
        stage_.violated("L14", s.answers() + ", although " + site_names[from] + " still has the primary");
    std::uint64_t& highest = memories_[s.server.name].epochs[s.title()];
    for (const Database& d : stage_.database_of(s.drawn)->servers())
        if (d.site() == site_names[to] && d.takes_writes() &&
            std::exchange(highest, d.timeline()) > d.timeline())
            stage_.violated("L13", s.answers() + ", which has a lower epoch");
}

/// G4. A node that starts is held to it from its first answer, if it can learn of the failover.
void AnswerJudge::judge_replaced(const Subject& s, bool fresh) {
    const Moment now = stage_.now();
    const auto site = s.served.only_site();
    std::erase_if(replaced_, [](auto& r) { return r.first->role() == Role::standby && !r.first->fenced(); });
    if (replaced_.empty() || !site || s.served.undecided || s.frozen() || stage_.freezes.within(now, 3s))
        return;
    const DatabaseHistory& history = stage_.history(s.drawn);
    if (history.risked || history.by_hand > long_ago || s.service.on_no_primary != Service::OnNoPrimary::hold)
        return;
    const Duration known = stage_.setup.detection() + move_spreads;
    if (stage_.votes_failed || (stage_.state_lost && !stage_.setup.cluster) ||
        s.server.blind.within(now, known) || stage_.network.within(now, known) ||
        stage_.probe_errors.ever() || stage_.drills.within(now, known))
        return;
    if ((!fresh || !stage_.setup.cluster) && !stage_.sees_clearly(s.server, known)) return;
    for (const auto& [old, since] : replaced_) {
        const Database* successor = old->cluster().primary();
        if (&old->cluster() != stage_.database_of(s.drawn) || !successor || successor->site() == old->site())
            continue;
        if (!s.truth(stage_.site_of(successor->site())).healthy.held_for(now, known)) continue;
        ++stage_.counts["G4: a primary is replaced"];
        if (old->site() == site_names[*site] && now - since > known)
            stage_.violated("G4", s.answers() + ", whose primary was replaced");
    }
}

void AnswerJudge::audit(Server& server, const policies::Report& report) {
    for (const policies::Alarm& a : report.alarms)
        if (const std::string wrong = no_copy(a.text); !wrong.empty()) stage_.violated("wording", wrong);
    if (!stage_.setup.cluster && stage_.now() - server.started < 10s) judge_places(server, report);
    for (const Subject& s : subjects_of(stage_, server))
        if (s.service.load) judge_overload(s, report);
}

/// A backup takes nothing from an overloaded site, so it must not prevent the page (G7).
void AnswerJudge::judge_overload(const Subject& s, const policies::Report& report) {
    const auto& endpoints = report_of(report, s.title()).endpoints;
    if (s.service.group || std::holds_alternative<Geo>(s.service.policy) || s.frozen()) return;
    bool overloaded = false;
    for (EndpointIndex e = 0; e < endpoints.size(); ++e) {
        if (s.service.endpoints[e].backup || endpoints[e].excluded) continue;
        overloaded = endpoints[e].fit && endpoints[e].share > 0.999 && endpoints[e].use > 1.0;
        if (!overloaded) return;
    }
    const auto pages = [&](auto& a) { return a.id == "overloaded" && a.service == s.title(); };
    if (overloaded && std::ranges::none_of(report.alarms, pages) && stage_.sees_clearly(s.server, 15s))
        stage_.violated("G7", s.answers() + ", which is overloaded, and no critical alarm is raised");
}

/// No first place is stored at a start while a site that ranks higher has no verdict (L20).
void AnswerJudge::judge_places(Server& server, const policies::Report& report) {
    Memory& m = memories_[server.name];
    const auto before = std::exchange(m.places, stored_places(stage_.story.disk(server.name)));
    for (const Subject& s : subjects_of(stage_, server)) {
        const auto place = m.places.find(s.title());
        if (place == m.places.end() || before.contains(s.title()) || s.drawn.follows || s.service.group)
            continue;
        if (stage_.steered.contains(s.drawn.label)) continue; // A command may have moved it on since.
        ++stage_.counts["L20: a first place is stored"];
        for (const EndpointIndex e : std::get<ActivePassive>(s.service.policy).order) {
            const policies::EndpointReport& r = report_of(report, s.title()).endpoints[e];
            if (r.datacenter == place->second) break;
            if (r.application == Readiness::undecided && !r.excluded && !r.addresses.empty() &&
                !server.blind.ever())
                stage_.violated("L20",
                                s.title() + " takes its place before " + r.datacenter + " has a verdict");
        }
    }
}

} // namespace fairway::sim::swarm
