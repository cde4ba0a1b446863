#include "tests/sim/swarm/fence_judge.hpp"

#include <algorithm>

namespace fairway::sim::swarm {

namespace {

constexpr Duration decided_within = 1min;

/// For how long the old primary has acknowledged writes that the best standby in the target lacks.
Duration missing_writes(Stage& stage, const DrawnService& s, const Run& run) {
    Duration worst{};
    for (const std::string& from : s.places[stage.site_of(run.from)].servers)
        for (const std::string& to : s.places[stage.site_of(run.to)].servers) {
            const Database &old = *stage.target(from).database, &standby = *stage.target(to).database;
            if (&old.cluster() != &standby.cluster() || (old.role() != Role::primary && !old.fenced()))
                continue;
            worst =
                std::max(worst, old.time_beyond(standby.continues(old) ? standby.position(stage.now()) : 0));
        }
    return worst;
}

/// Probes find a lag only to within their interval and timeout.
Duration lag_resolution(const Setup& setup) { return 2 * setup.timing.interval + setup.timing.timeout; }

} // namespace

void FenceJudge::begun(const Run& run) {
    const DrawnService& s = *stage_.setup.find(run.service);
    if (run.step != Hook::Step::fence || !s.follows || run.from.empty()) return;
    const auto [at, is_first] = stops_.try_emplace(stage_.database_of(s), Stop{run});
    at->second.fence = run;
    at->second.is_judged_anew = !is_first;
}

void FenceJudge::ended(const Run& run) {
    const DrawnService& s = *stage_.setup.find(run.service);
    const auto found = stops_.find(stage_.database_of(s));
    if (found == stops_.end() || run.step == Hook::Step::preflight || run.step == Hook::Step::rejoin) return;
    Stop& stop = found->second;
    const Duration lock = 2 * std::max<Duration>(stage_.setup.fence_timeout, 8s);
    stop.allowance += *run.ended - run.begun + (run.interrupted ? lock : 0s);
    const bool is_fence = run.step == Hook::Step::fence;
    stop.irreversible |= is_fence && (run.cuts_power || s.yaml.find("unfence") == std::string::npos);
    // A fence that fails after it has stopped a running primary is undone.
    const bool is_undone = is_fence && run.stopped_primary && !stop.irreversible && !stop.hook_failed;
    stop.hook_failed |= !run.ok && !run.interrupted && !is_undone;
    if (!is_fence) return;
    stop.is_judged_anew |= run.interrupted;
    if (stop.since) return;
    stop.since = stage_.now();
    stop.allowance -= *run.ended - run.begun;
    ++stage_.counts["Fenced: a fence has ended"];
}

bool FenceJudge::can_be_read(const Database& d) {
    const Site& site = stage_.story.world().site(d.site());
    return site.alive && site.reachable && site.vpn && d.state() == Database::State::running &&
           !stage_.target(d.address).says;
}

/// A node outside the old site has no fault, reaches the target, and may run hooks.
bool FenceJudge::has_runner(const Run& fence, const DrawnService& s) {
    const Setup& setup = stage_.setup;
    const Moment now = stage_.now();
    if (stage_.etcd_faults.within(now) || stage_.state_lost) return false;
    return std::ranges::any_of(stage_.wanted.nodes, [&](const Stands& n) {
        const Server& server = stage_.servers.at(n.node);
        const std::string& home = stage_.story.eye(n.node).home->name;
        if (!stage_.story.controller(n.node) || server.impaired.within(now) || n.witness) return false;
        if (!stage_.story.model(n.node).find_titled(fence.service) && s.yaml.find("hooks") != s.yaml.npos)
            return false;
        if (!stage_.story.world().connected(home, fence.to)) return false;
        if (setup.etcd) return home != fence.from && stage_.story.reaches_etcd(n.node);
        // A node of a pair that has started since the fence needs its peer (L30).
        const bool is_current = !setup.pair || server.started < fence.begun || stage_.pair_linked.holds;
        return n.node == fence.node && is_current;
    });
}

/// The rows of L17a that promote.
bool FenceJudge::is_loss_allowed(const Stop& stop, const DrawnService& s) {
    // After a page an operator may have started the old primary, where no probe can see it.
    if (stop.has_paged && !stage_.truth(s, stage_.site_of(stop.fence.from)).responds.holds) return false;
    const Duration lost = missing_writes(stage_, s, stop.fence);
    if (lost == 0s || stop.fence.no_loss) return lost == 0s;
    const auto is_off = [&](const std::string& name) { return stage_.target(name).database->powered_off(); };
    return lost + lag_resolution(stage_.setup) <= max_lag ||
           (!stop.is_judged_anew &&
            std::ranges::all_of(s.places[stage_.site_of(stop.fence.from)].servers, is_off));
}

std::optional<Excuse> FenceJudge::excuse_for(const Stop& stop, const DrawnService& s) {
    using enum Excuse;
    const Moment now = stage_.now();
    const std::size_t from = stage_.site_of(stop.fence.from), to = stage_.site_of(stop.fence.to);
    if (stop.hook_failed) return failed_hook;
    const auto is_usable = [&](const std::string& name) {
        const Database& d = *stage_.target(name).database;
        return can_be_read(d) && d.can_be_promoted();
    };
    if (!std::ranges::all_of(s.places[to].servers, is_usable)) return dead_target;
    if (!has_runner(stop.fence, s)) return no_runner;
    for (Server* server : stage_.running())
        for (const Subject& one : subjects_of(stage_, *server)) {
            const bool is_held = one.frozen() && stage_.waited_for_operator >= stop.fence.begun;
            if (one.drawn.database == s.database && (is_held || one.excluded(to))) return ordered_stop;
        }
    if (stage_.drills.within(now)) return ordered_stop;
    if (stage_.history(s).abandoned >= stop.fence.begun) return ordered_stop;
    const Site& old_site = stage_.story.world().site(stop.fence.from);
    if (!stop.irreversible && old_site.alive && old_site.reachable && old_site.vpn) return std::nullopt;
    for (std::size_t site = 0; site < stage_.setup.sites; ++site)
        if (site != from && site != to && !std::ranges::all_of(s.places[site].servers, is_usable))
            return unknown_site;
    return is_loss_allowed(stop, s) ? std::nullopt : std::optional(irreversible_loss);
}

void FenceJudge::look() {
    const Moment now = stage_.now();
    const auto is_running = [](const Run& run) { return !run.ended && run.step == Hook::Step::fence; };
    const bool fences = std::ranges::any_of(stage_.story.runbook().runs(), is_running);
    for (auto at = stops_.begin(); at != stops_.end();) {
        Stop& stop = at->second;
        const DrawnService& s = *stage_.setup.find(stop.fence.service);
        const DatabaseHistory& history = stage_.history(s);
        const bool has_primary = stage_.database_of(s)->primary() != nullptr;
        if ((has_primary && !fences) || history.by_hand > stop.fence.begun) {
            at = stops_.erase(at);
            continue;
        }
        ++at;
        if (!stop.since || has_primary) continue;
        const std::optional<Excuse> excuse = excuse_for(stop, s);
        if (excuse && excuse != stop.excuse) stage_.excused(*excuse);
        stop.excuse = excuse;
        stop.is_judged_anew |= excuse.has_value();
        stop.has_paged |= excuse && stage_.waited_for_operator >= stop.fence.begun;
        if (excuse) stop.since = now;
        else if (!fences && now - *stop.since > decided_within + stop.allowance)
            stage_.violated("Fenced", stop.fence.id + " has stopped the primary in " + stop.fence.from +
                                          ", and no database accepts writes");
    }
}

bool FenceJudge::is_pending() const {
    return std::ranges::any_of(stops_, [](const auto& entry) { return !entry.second.excuse; });
}

bool FenceJudge::needs_operator(const Cluster* database) const {
    const auto found = stops_.find(database);
    return found != stops_.end() && found->second.excuse;
}

} // namespace fairway::sim::swarm
