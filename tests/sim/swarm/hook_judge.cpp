#include "tests/sim/swarm/judges.hpp"

#include <algorithm>

namespace fairway::sim::swarm {

namespace {

/// A hook may begin 3 s after its reason was judged (L28).
constexpr Duration reason_outlasts = 4s;

bool is_grouped(const Stage& stage, const DrawnService& a, const DrawnService& b) {
    return &a != &b && a.label < "s2" && b.label < "s2" &&
           stage.setup.sections.find("together: true") != std::string::npos;
}

/// Another node has left the site before this one. The move is judged there. With `lost_share: spread` only
/// its latch tells.
bool has_left_elsewhere(Stage& stage, const Server& server, const std::string& title, std::size_t from) {
    return std::ranges::any_of(stage.servers, [&](const auto& entry) {
        const Server& other = entry.second;
        const auto served = other.served.find(title);
        if (&other == &server || served == other.served.end()) return false;
        if (!served->second.sites[from]) return true;
        if (!stage.story.controller(other.name)) return false;
        return std::ranges::any_of(
            stage.engine(other).records().latches, [&](const policies::SharedLatch& l) {
                const std::string& site = l.provisional ? l.provisional->datacenter : l.datacenter;
                return l.service == title && stage.site_of(site) != from;
            });
    });
}

bool has_broken_application(Stage& stage, const DrawnService& s, std::size_t site) {
    const auto is_broken = [&](const std::string& name) { return stage.target(name).says.has_value(); };
    return std::ranges::any_of(s.places[site].targets, is_broken) ||
           std::ranges::any_of(s.places[site].agents, is_broken);
}

bool sees_application(Stage& stage, const Server& server, const DrawnService& s, std::size_t site) {
    const Eye& eye = stage.story.eye(server.name);
    return eye.uplink && !eye.says.contains(s.places[site].targets.front()) &&
           stage.story.world().connected_publicly(eye.home->name, site_names[site]);
}

} // namespace

// ---- No needless move

/// On every node, the latest probe of each target of the service in this site has passed.
bool HookJudge::probes_pass(const std::string& title, std::size_t site) {
    const DrawnService& s = *stage_.setup.find(title);
    bool probed = false;
    for (const auto& [name, server] : stage_.servers) {
        if (!stage_.story.controller(name)) continue;
        bool primary = false;
        for (const auto& m : stage_.engine(server).report(stage_.story.clock(name)).members) {
            if (std::ranges::count(m.services, title) == 0 || stage_.site_of(m.datacenter) != site) continue;
            if (m.check == "closed" || m.check == "usage") continue;
            if (!m.last || m.last->outcome != Outcome::pass || m.last->facts->weight == 0.0) return false;
            if (m.lag > 10s || (stage_.setup.cluster && m.passes < 2)) return false;
            primary |= m.last->facts->role == Role::primary && m.check != "shard";
            probed = true;
        }
        if ((s.follows || s.needs_primary) && !primary) return false;
    }
    return probed && stage_.truth(s, site).healthy.holds;
}

void HookJudge::judge_move(const std::string& title, std::size_t from, Server& server,
                           const std::string& what) {
    using enum Excuse;
    if (!stage_.setup.find(title) || !stage_.story.controller(server.name) || from >= stage_.setup.sites)
        return;
    ++stage_.counts["No needless move: a failover or a fence begins"];
    if (!probes_pass(title, from)) return;
    const Moment now = stage_.now();
    const std::vector<Subject> all = subjects_of(stage_, server);
    const auto s = std::ranges::find(all, title, &Subject::title);
    if (s == all.end()) return;
    if (now - stage_.history(s->drawn).ordered < 10min && stage_.excused(ordered_move)) return;
    if (s->excluded(from) && stage_.excused(override_move)) return;
    if (stage_.drills.within(now, reason_outlasts) && stage_.excused(drill_move)) return;
    const auto& groups = s->engine.model().groups;
    if (s->service.group &&
        &s->engine.model().services[groups[*s->service.group].services.front()] != &s->service)
        return void(stage_.excused(group_move)); // The move of its leader is judged.
    for (const Subject& other : all) {
        if (other.title() == title) continue;
        const bool grouped = s->service.group && other.service.group;
        const bool shares = s->drawn.database && other.drawn.database == s->drawn.database;
        const bool asks = now - stage_.history(other.drawn).ordered < 10min;
        if (grouped && (asks || !probes_pass(other.title(), from)) && stage_.excused(group_move)) return;
        if (shares && !probes_pass(other.title(), from) && stage_.excused(shared_database)) return;
    }
    if (!s->drawn.follows && has_left_elsewhere(stage_, server, title, from) && stage_.excused(majority_move))
        return;
    stage_.violated("No needless move",
                    what + " leaves " + site_names[from] + ", whose latest probes all pass");
}

/// With `failover: approval` no failure moves a service before an operator has given a command (L12).
void HookJudge::judge_approval(const Subject& s, const std::string& what) {
    if (s.service.failover != Service::Failover::approval || stage_.state_lost || stage_.setup.has_late())
        return;
    if (s.service.group && stage_.setup.services[0].follows) return;
    for (const auto& [name, other] : stage_.servers)
        if (const auto its = other.served.find(s.title());
            its != other.served.end() && its->second.sites != s.served.sites)
            return; // Its group follows the move of another node.
    const auto is_steered = [&](const DrawnService& d) { return stage_.steered.contains(d.label); };
    if (is_steered(s.drawn) || (s.service.group && std::ranges::any_of(stage_.setup.services, is_steered)))
        return;
    stage_.violated("L12", what + " has no approval");
}

void HookJudge::happened(Server& server, const policies::Transition& t) {
    const std::string what = std::string(to_string(t.change)) + " of " + t.service + " on " + server.name;
    const bool adopted = t.reason.find(" has moved it to ") != std::string::npos; // It is judged there.
    if (t.change == Change::failover && !adopted && stage_.story.controller(server.name))
        for (const Subject& s : subjects_of(stage_, server))
            if (s.title() == t.service) judge_approval(s, what);
    if (t.change == Change::failover) return judge_move(t.service, stage_.site_of(t.from), server, what);
    if (t.change != Change::switch_started || !stage_.story.controller(server.name)) return;
    const policies::Report report = stage_.engine(server).report(stage_.story.clock(server.name));
    const auto& running = report_of(report, t.service).running;
    if (running && !running->origin.requested())
        judge_move(t.service, stage_.site_of(running->from), server, what);
}

// ---- hooks

void HookJudge::begun(const Run& run) {
    const std::string what = std::string(to_string(run.step)) + " " + run.from + ">" + run.to + " of " +
                             run.id + " on " + run.node;
    if (run.step == Hook::Step::preflight) return;
    stage_.note(what + (run.no_loss ? " (planned)" : ""));
    const DrawnService& s = *stage_.setup.find(run.service);
    judge_overlap(run, s, what);
    if (run.step == Hook::Step::fence) judge_fence(run, s, what);
    const DatabaseHistory& history = stage_.history(s);
    if (!s.follows || history.risked || history.by_hand > long_ago || stage_.hook_faults.ever()) return;
    if (run.step == Hook::Step::rejoin) judge_rejoin(run, s, what);
    else if (run.step != Hook::Step::after_failover && run.step != Hook::Step::unfence)
        judge_step(run, s, what);
}

void HookJudge::judge_overlap(const Run& run, const DrawnService& s, const std::string& what) {
    if (stage_.history(s).risked) return;
    // The nodes of a pair that are apart may both run a hook that touches no database (L30).
    const bool apart = stage_.setup.pair && stage_.votes_failed;
    if (apart && !s.follows && s.yaml.find("fence") == std::string::npos) return;
    ++stage_.counts["G3: a hook runs alone"];
    bool fenced = false;
    for (const Run& other : stage_.story.runbook().runs()) {
        const DrawnService& its = *stage_.setup.find(other.service);
        if (&other == &run || (&its != &s && (!s.database || its.database != s.database))) continue;
        if (!other.ended && other.step != Hook::Step::preflight)
            stage_.violated("G3", what + " begins beside " + std::string(to_string(other.step)));
        fenced |= other.step == Hook::Step::fence && other.ok && other.from == run.from;
    }
    const Model& model = stage_.story.model(run.node);
    const auto index = model.find_titled(run.service);
    if (run.step == Hook::Step::promote && index && !fenced &&
        model.services[*index].hooks.at(Hook::Step::fence).required && !stage_.history(s).commanded)
        stage_.violated("G3", what + " begins without the required fence");
}

void HookJudge::judge_fence(const Run& run, const DrawnService& s, const std::string& what) {
    const Moment now = stage_.now();
    const auto repeats = [&](const Run& r) { return &r != &run && r.id == run.id && r.step == run.step; };
    Server& server = stage_.servers.at(run.node);
    const std::size_t from = stage_.site_of(run.from);
    if (from >= stage_.setup.sites || std::ranges::any_of(stage_.story.runbook().runs(), repeats)) return;
    const Truth& t = stage_.truth(s, from);
    if (!stage_.setup.cluster || t.healthy.held_for(now, reason_outlasts))
        judge_move(run.service, from, server, what);
    if (!s.follows || stage_.history(s).commanded || stage_.drills.within(now, 1min)) return;
    ++stage_.counts["G5: an automatic fence meets a failed primary"];
    const Duration known = stage_.setup.rise() + reason_outlasts;
    const bool seen =
        t.witnessed.held_for(now, known) || (t.healthy.held_for(now, known) && !stage_.votes_failed);
    // The node needs the time of `rise` to notice that such a fault has ended.
    const bool was_unsighted =
        !sees_application(stage_, server, s, from) || server.blind.within(now, known) ||
        stage_.site_link_faults.within(now, known) || stage_.public_link_faults.within(now, known) ||
        stage_.public_uplink_faults.within(now, known);
    const bool cut_from_peer = stage_.setup.pair && !stage_.pair_linked.held_for(now, known) && was_unsighted;
    const bool acts_alone =
        (stage_.setup.acts_without_quorum && server.blind.within(now, known)) || cut_from_peer;
    // An application that no node reaches has failed its checks, which is all that any node can know.
    const bool is_reached = std::ranges::any_of(stage_.running(), [&](const Server* other) {
        return !other->blind.within(now, known) || sees_application(stage_, *other, s, from);
    });
    const bool sighted =
        stage_.setup.cluster ? !acts_alone && is_reached : stage_.sees_clearly(server, known);
    const auto in_use = [&](const DrawnService& other) {
        if (is_grouped(stage_, s, other))
            return stage_.truth(other, from).healthy.held_for(now, known) || other.follows;
        return other.database != s.database || stage_.truth(other, from).application.held_for(now, known);
    };
    if (t.primary.held_for(now, known) && seen && sighted &&
        std::ranges::all_of(stage_.setup.services, in_use))
        stage_.violated("G5", what + " meets a healthy primary");
    const Duration hold = stage_.setup.no_primary_hold;
    const auto has_failed_before = [&](const DrawnService& other) {
        const Truth& its = stage_.truth(other, from);
        return is_grouped(stage_, s, other) && its.first_fault <= now - hold + 1s &&
               !its.healthy.held_for(now, stage_.setup.rise() + stage_.setup.timing.hold_down);
    };
    if (t.responds.held_for(now, hold + known) && t.first_fault > now - hold + 1s && !stage_.votes_failed &&
        !server.blind.ever() && std::ranges::none_of(stage_.setup.services, has_failed_before))
        stage_.violated("L15", what + " begins before no_primary_hold has passed");
}

void HookJudge::judge_step(const Run& run, const DrawnService& s, const std::string& what) {
    ++stage_.counts["G8: a hook has a cause"];
    const Moment now = stage_.now();
    const auto last = promotions_.find(stage_.database_of(s));
    if (last != promotions_.end() && last->second.to != run.from &&
        now - *last->second.ended > 2 * reason_outlasts &&
        !stage_.servers.at(run.node).blind.within(now, 15s) && !stage_.votes_failed && !stage_.state_lost)
        return stage_.violated("G8", what + " belongs to a switch that is finished");
    if (stage_.history(s).ordered > long_ago || stage_.drills.ever()) return;
    const auto began = [&](const Run& r) {
        return &r != &run && r.id == run.id && r.step == Hook::Step::fence;
    };
    if (std::ranges::any_of(stage_.story.runbook().runs(), began)) return; // From then on it completes (L15).
    if (run.no_loss) return stage_.violated("G8", what + " is planned, and no operator's order is open");
    const auto is_well = [&](const DrawnService& other) {
        const Truth& t = stage_.truth(other, stage_.site_of(run.from));
        return (other.database != s.database && !is_grouped(stage_, s, other)) ||
               t.healthy.held_for(now, stage_.setup.rise() + 15s);
    };
    if (std::ranges::all_of(stage_.setup.services, is_well) && !stage_.votes_failed)
        stage_.violated("G8", what + " has no cause");
}

void HookJudge::judge_rejoin(const Run& run, const DrawnService& s, const std::string& what) {
    ++stage_.counts["G8: a rejoin is still needed"];
    Cluster* database = stage_.database_of(s);
    const auto done = rejoined_.find({database, run.from});
    const auto last = promotions_.find(database);
    if (last != promotions_.end() && last->second.to == run.from)
        stage_.violated("G8", what + " rewinds the primary");
    else if (done != rejoined_.end() && stage_.now() - done->second > 2 * reason_outlasts &&
             !stage_.state_lost && !stage_.votes_failed)
        stage_.violated("G8", what + " repeats one that has succeeded");
}

void HookJudge::ended(const Run& run) {
    if (run.step == Hook::Step::preflight) return;
    if (run.interrupted || !run.ok)
        stage_.note(std::string(to_string(run.step)) + (run.interrupted ? " is interrupted" : " fails") +
                    (run.took_effect ? " after its effect" : ""));
    const Cluster* database = stage_.database_of(*stage_.setup.find(run.service));
    const bool promotes = run.step == Hook::Step::promote || run.step == Hook::Step::failback;
    if (!run.took_effect || !database) return;
    if (promotes) promotions_.erase(database), rejoined_.erase({database, run.to});
    // Nobody may know the result of a hook whose node is lost.
    stage_.after(300ms, [this, run, database, promotes] {
        if (run.interrupted || stage_.servers.at(run.node).impaired.within(stage_.now(), 300ms)) return;
        if (promotes && run.ok) promotions_[database] = run;
        if (run.step == Hook::Step::rejoin) rejoined_.try_emplace({database, run.from}, stage_.now());
    });
}

/// For how long an isolated primary may have written (docs/guarantees.md, "An isolated primary"): `silence`
/// before each hook up to the fence, and the time of these hooks. An interrupted one lasts as long as its
/// lock.
Duration HookJudge::unobserved_at_most(const Promotion& p, Duration silence) {
    const Duration lock_lasts = stage_.setup.fence_timeout + 8s;
    Duration total{};
    for (const Run& run : stage_.story.runbook().runs())
        if (run.id == p.run.id && run.ended &&
            (run.step == Hook::Step::prepare || run.step == Hook::Step::fence))
            total += silence + (run.interrupted ? lock_lasts : *run.ended - run.begun);
    // A primary whose application responds is not silent, and is replaced after `no_primary_hold` (L15).
    const DrawnService& s = *stage_.setup.find(p.run.service);
    const bool held = !stage_.truth(s, stage_.site_of(p.run.from)).application.held_for(stage_.now(), p.lost);
    return total + (held ? stage_.setup.no_primary_hold : 0s);
}

void HookJudge::promoted(const Promotion& p) {
    const DrawnService& s = *stage_.setup.find(p.run.service);
    const DatabaseHistory& history = stage_.history(s);
    // The world may restart or promote a database while the hooks run, which nobody can foresee.
    if (!p.old_primary || history.risked || history.by_hand > long_ago) return;
    const std::string what = p.run.id + " has lost " + fairway::to_string(p.lost) + " of writes";
    if (p.run.no_loss) ++stage_.counts["G1: a planned switch loses nothing"];
    if (p.run.no_loss && p.lost > 0s) stage_.violated("G1", what);
    const Model& model = stage_.story.model(p.run.node);
    const auto index = model.find_titled(p.run.service);
    if (!index || !model.services[*index].hooks.at(Hook::Step::fence).required) return;
    ++stage_.counts["G3: a promotion follows a fence"];
    if (p.old_primary_writes)
        stage_.violated("G3", p.run.to + " is promoted while the old primary accepts writes");
    if (history.commanded) return;
    if (stage_.probe_errors.ever()) return; // Its probes may have been refused while it wrote.
    const CheckTiming& t = stage_.setup.timing;
    const Duration bound = 10s + 2 * t.interval + t.timeout;
    if (stage_.isolations.ever() || stage_.votes_failed) {
        ++stage_.counts["G2: the loss of an isolated primary is bounded"];
        if (p.lost >
            bound + unobserved_at_most(p, bound + stage_.setup.detection() + stage_.setup.failover_after))
            stage_.violated("G2", what);
        return;
    }
    ++stage_.counts["G2: a failover loses little"];
    if (p.lost > bound + (stage_.hook_faults.ever() ? 16s : 0s)) stage_.violated("G2", what);
    if (stage_.setup.synchronous && p.standby_passed_over &&
        stage_.changed < p.run.begun - 2 * reason_outlasts)
        stage_.violated("G2", p.run.id + " has passed over a synchronous standby that had more");
}

// ---- G6

void HookJudge::site_dies(std::size_t site) {
    const Setup& setup = stage_.setup;
    const Moment now = stage_.now();
    if (now - stage_.disturbed < setup.detection() + 2s || stage_.hook_faults.within(now)) return;
    for (const DrawnService& s : setup.services) {
        if (!s.follows || !stage_.truth(s, site).healthy.holds) continue;
        for (Server* server : stage_.running()) {
            if (!stage_.engine(*server).model().find_titled(s.name()) || server->blind.within(now)) continue;
            const policies::Report report = stage_.report(*server);
            const policies::ServiceReport& r = report_of(report, s.name());
            if (!r.runs_runbook || !r.automatic_off.empty() || !r.followed || r.running ||
                stage_.site_of(r.followed->datacenter) != site)
                continue;
            // docs/guarantees.md, "Time to resume writes", without the TTL.
            const auto& fence = setup.shipped_fence;
            const Duration limit = setup.detection() + 2 * setup.timing.interval + 3 * setup.hooks_take +
                                   setup.failover_after +
                                   (fence ? fence->connect_timeout + fence->power_off_takes : 0s) +
                                   2 * setup.timing.timeout + 1s + (s.cold ? cold_start : 0s);
            stage_.note(server->name + " reports that automatic failover of " + s.label + " is ready");
            promises_.push_back({&s, site, now, now + limit});
            break;
        }
    }
}

void HookJudge::look() {
    std::erase_if(promises_, [&](const Promise& p) {
        if (stage_.disturbed > p.loss) return true;
        if (stage_.now() < p.deadline) return false;
        const Database* primary = stage_.database_of(*p.service)->primary();
        // No probe can show beforehand that the application of a cold standby will not start.
        if (p.service->cold && primary && stage_.site_of(primary->site()) != p.site &&
            has_broken_application(stage_, *p.service, stage_.site_of(primary->site())))
            return true;
        ++stage_.counts["G6: writes resume in time"];
        bool resumed = primary != nullptr;
        for (const Server* server : stage_.running())
            if (const auto served = server->served.find(p.service->name());
                resumed && served != server->served.end() && !server->impaired.within(stage_.now(), 5s))
                resumed = served->second.only_site() == stage_.site_of(primary->site());
        if (!resumed) stage_.violated("G6", "writes of " + p.service->label + " have not resumed in time");
        return true;
    });
}

/// Once its site is seen to be healthy, no switch that began automatically is left (L15).
void HookJudge::audit(Server& server, const policies::Report& report) {
    const Duration known = stage_.setup.rise() + stage_.setup.timing.hold_down + 10s;
    if (!stage_.sees_clearly(server, known) || stage_.drills.within(stage_.now(), known) ||
        stage_.freezes.within(stage_.now(), known))
        return;
    // The report also has the switch of another node, which ends it after its own next probes.
    for (const auto& [name, other] : stage_.servers)
        if (other.blind.within(stage_.now(), stage_.setup.detection()) &&
            (other.blind.open == 0 || stage_.setup.pair))
            return;
    for (const policies::ServiceReport& r : report.services) {
        const DrawnService* s = stage_.setup.find(r.name);
        if (!s || !s->follows || !r.group.empty() || !r.running || r.running->fence.begun() ||
            r.running->origin.requested())
            continue;
        const std::size_t from = stage_.site_of(r.running->from);
        if (from < stage_.setup.sites && stage_.truth(*s, from).healthy.held_for(stage_.now(), known) &&
            !stage_.history(*s).commanded && stage_.history(*s).by_hand == long_ago)
            stage_.violated("L15",
                            "a switch of " + s->label + " is left behind: " + r.running->origin.reason);
    }
}

} // namespace fairway::sim::swarm
