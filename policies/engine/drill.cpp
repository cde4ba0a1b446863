// Drills: how they begin, and what ends them.
#include "config/counted.hpp"
#include "config/sentence.hpp"
#include "policies/engine/parts.hpp"
#include "policies/service/database/cold.hpp"
#include "policies/service/database/pair.hpp"
#include "policies/service/database/roles.hpp"
#include "policies/service/database/runner.hpp"
#include "policies/service/database/standbys.hpp"
#include "policies/service/overrides/overrides.hpp"
#include "policies/service/when.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// What the look would have seen were its target lost: silence, which takes as long as the check has
/// patience; of what is only heard of a site (push, prometheus) nothing.
Observation as_lost(const Observation& truth, const Check& check) {
    const bool hearsay =
        std::holds_alternative<PushCheck>(check.kind) || std::holds_alternative<PrometheusCheck>(check.kind);
    Observation lost{.member = truth.member,
                     .outcome = hearsay ? Outcome::unknown : Outcome::fail,
                     .reason = hearsay ? Reason::no_data : Reason::timeout_connect,
                     .detail = "simulated by a drill",
                     .begun = truth.begun,
                     .ended = truth.begun + check.timing.timeout};
    lost.ended = std::max(lost.ended, truth.ended);
    return lost;
}

bool answers_in(const Service& service, const Model& model, const std::string& datacenter) {
    return std::ranges::any_of(service.endpoints,
                               [&](auto& e) { return model.datacenters[e.datacenter].name == datacenter; });
}

/// The transition is about a joined endpoint that has never been healthy, or whose object is drained or
/// deleted.
bool is_no_loss(const Model& model, std::span<const ServiceState> services, const Transition& t) {
    const auto s = model.find_titled(t.service);
    const auto e = s ? model.endpoint_in(model.services[*s], t.datacenter) : std::nullopt;
    if (!e) return false;
    const Endpoint& endpoint = model.services[*s].endpoints[*e];
    const bool withdrawn = endpoint.weight == 0 || endpoint.deleted || endpoint.addresses.empty();
    return endpoint.requested_weight && (withdrawn || !services[*s].endpoints[*e].was_fit);
}

/// Why the service keeps the site from being played lost; empty: it does not.
std::string refuses(const ServiceState& s, const ServiceContext& c, const std::string& datacenter,
                    bool with_hooks) {
    const std::string name = c.service.title();
    if (!answers_in(c.service, c.model, datacenter) || s.frozen || !s.start.served()) return {};
    if (s.running || switch_elsewhere(s, c)) return name + ": a switch is in progress.";
    if (s.pair.abstains_since) return name + ": this name server abstains.";
    const auto here = [&](EndpointIndex e) { return c.datacenter(e) == datacenter; };
    if (c.service.follows_primary()) {
        if (!s.followed || !here(s.followed->endpoint)) return {};
        // The simulated loss would hide the alarms of the real one.
        if (s.site_faults.partial_failure || s.absence.no_primary || s.cannot_commit ||
            missing_primary(s, c) || has_not_started(s))
            return name + ": it is really failing in " + datacenter + ".";
        if (!with_hooks) return {}; // its answer stays
        for (EndpointIndex e = 0; e < s.endpoints.size(); ++e)
            if (!here(e) && can_take_over(s, c, e)) return {};
        return name + ": no other standby could take over.";
    }
    bool uses = false, other = false;
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e) {
        const bool usable = s.endpoints[e].fit || s.endpoints[e].delays.last_resort;
        uses |= usable && here(e);
        other |= (usable || usable_if_needed(s, c, e)) && !here(e);
    }
    return uses && !other ? name + ": no other datacenter could serve it." : "";
}

/// A switch of the drill has fenced the service's primary, and is proceeding or has succeeded.
bool is_fenced_by_drill(const ServiceState& s, const DrillState& drill) {
    if (s.running)
        return s.running->fence.begun() && !s.running->waits() && drill.switches.contains(s.running->id);
    return s.history.last && s.history.last->done && drill.switches.contains(s.history.last->id);
}

/// The fence of the drill has really stopped a target, and the switch does not proceed: clients are failing.
bool is_stranded_by_drill(const MemberState& m, const DrillState& drill,
                          std::span<const ServiceState> services) {
    const auto truth = drill.truth.find(m.id);
    if (truth == drill.truth.end() || truth->second.works.fails < m.spec.check->timing.fall) return false;
    if (!m.health.proved) return false; // It has always failed, as a check under `not` does.
    return std::ranges::any_of(m.services, [&](ServiceIndex i) {
        const ServiceState& s = services[i];
        if (s.running) return s.running->waits() && drill.switches.contains(s.running->id);
        return s.absence.no_primary && s.history.last && !s.history.last->done &&
               drill.switches.contains(s.history.last->id);
    });
}

} // namespace

CommandResult Drill::start_drill(const SetOverride& set, const std::string& who, Effects& out, Now now) {
    const std::string& dc = set.scope.datacenter;
    if (dc.empty() || !set.scope.service.empty() || !set.scope.tag.empty())
        return refused("a drill simulates the loss of one datacenter. Name only the datacenter");
    if (!model().find_datacenter(dc)) return refused("there is no datacenter " + dc);
    if (set.lasts <= 0s || set.lasts > 24h) return refused("a drill may last 24 hours at most");
    if (is_running()) return refused("a drill of " + drill_->report.datacenter + " is under way");
    if (doubt().is_active()) return refused("nearly all targets are unreachable, so no drill can start");
    CommandResult result{.accepted = true};
    for (const ServiceState& s : services())
        if (auto why = refuses(s, context(s.index, now), dc, set.with_hooks); !why.empty())
            result.details.push_back(std::move(why));
    if (!result.details.empty()) {
        result.accepted = false;
        result.message = "the drill was not started, because " + counted(result.details.size(), "service") +
                         " would not survive the loss of " + dc;
        return result;
    }
    Override o{.id = "drill:datacenter " + dc, .kind = Override::Kind::drill, .scope = {.datacenter = dc}};
    o.reason = set.reason.empty() ? "drill" : set.reason;
    o.operator_name = who;
    o.since = now.wall;
    o.expires = now.wall + std::chrono::duration_cast<std::chrono::milliseconds>(set.lasts);
    o.with_hooks = set.with_hooks;
    overrides().share(o, set, out, now);
    result.message = begin_drill(o, out, now);
    return result;
}

/// Here, or on all nodes of a cluster, whichever was told it.
std::string Drill::begin_drill(const Override& o, Effects& out, Now now) {
    const std::string& dc = o.scope.datacenter;
    overrides().add_drill(o, out);
    adopt_drill(now);
    for (const MemberState& m : targets())
        if (m.spec.datacenter == dc) drill_->truth[m.id] = m.health;
    std::string text = "drill started: simulating the loss of " + dc + " until " + when(o.expires, now.wall);
    out.transitions.push_back({.change = Change::drill_started,
                               .severity = Severity::warning,
                               .datacenter = dc,
                               .subject = o.id,
                               .reason = deed(o, dc, now.wall),
                               .decided = now.mono,
                               .drill = true});
    services().mark_all();
    return text;
}

/// Goes on with the drill that the overrides say, after a restart too.
void Drill::adopt_drill(Now now) {
    const auto o = std::ranges::find(overrides(), Override::Kind::drill, &Override::kind);
    if (o == overrides().end()) return;
    drill_ = DrillState{.report = {.datacenter = o->scope.datacenter,
                                   .reason = o->reason,
                                   .operator_name = o->operator_name,
                                   .running = true,
                                   .with_hooks = o->with_hooks,
                                   .begun = now.at(o->since),
                                   .since = o->since,
                                   .until = o->expires}};
    drill_->first_new_member = targets().next_id();
    for (const ServiceState& s : services())
        if (s.outage.all_down) drill_->down_before.insert(model().services[s.index].title());
}

/// What was played never was: members are again what they truly are, and one of which that is not known yet
/// is undecided. A claim or a verdict of the drill must start no switch.
void Drill::end_drill(Effects& out, const std::string& why, Severity severity, Now now,
                      const std::optional<std::string>& who) {
    overrides().remove_drill(severity == Severity::info ? who : ended_by_failure, out, now);
    drill_->report.ended = why;
    drill_->report.until = now.wall;
    for (MemberState& m : targets().edit_all()) {
        if (!played_lost(m)) continue;
        const auto truth = drill_->truth.find(m.id);
        const bool expects_reports = m.health.expects_reports();
        m.health = truth == drill_->truth.end() ? MemberHealth{} : std::move(truth->second);
        if (expects_reports) m.health.reports.edit().expected_since = now.mono; // The drill has hidden them.
        else m.health.reports = {};
        auto record = record_of(m, now);
        record.decided = m.health.works.verdict != Readiness::undecided;
        out.members.push_back(std::move(record));
    }
    drill_->report.running = false;
    await_drill_recovery(now);
    drill_->truth.clear();
    voting().recount_all(out, now);
    doubt().forget_suspects_in(drill_->report.datacenter);
    for (ServiceState& s : services().edit_all())
        for (EndpointIndex e = 0; e < s.endpoints.size(); ++e) {
            const std::string& datacenter = model().datacenter_of(model().services[s.index], e).name;
            if (datacenter != drill_->report.datacenter || !s.endpoints[e].out_since) continue;
            s.endpoints[e].forget_outage(); // it never was away: nothing damps it
            services().mark(s.index);
        }
    out.transitions.push_back(
        {.change = Change::drill_ended,
         .severity = severity,
         .datacenter = drill_->report.datacenter,
         .subject = "drill:datacenter " + drill_->report.datacenter,
         .reason = "The drill of " + drill_->report.datacenter + " has ended: " + why + ".",
         .decided = now.mono,
         .drill = true});
    services().mark_all();
}

/// What is real and needs the site, or an eye on it: why the drill has to end; empty: nothing.
std::string Drill::guard_of_drill(const Effects& out) const {
    if (doubt().is_active()) return "nearly all targets are unreachable";
    for (const Transition& t : out.transitions) {
        const bool elsewhere = !t.datacenter.empty() && t.datacenter != drill_->report.datacenter;
        const auto never_passed = [&](const MemberState& m) {
            return m.id >= drill_->first_new_member && !m.health.proved &&
                   t.subject == m.spec.check->name + " " + m.spec.target_text();
        };
        if (elsewhere &&
            ((t.change == Change::member_down && std::ranges::none_of(targets(), never_passed)) ||
             (t.change == Change::endpoint_unfit && !is_no_loss(model(), services(), t))))
            return t.datacenter + " has really failed: " + (t.subject.empty() ? t.service : t.subject);
    }
    if (!drill_->switches.empty())
        for (const MemberState& m : targets())
            if (is_stranded_by_drill(m, *drill_, services()))
                return m.spec.target_text() + " is really down, and the failover has not completed";
    for (const ServiceState& s : services()) {
        const std::string name = model().services[s.index].title();
        const Service& service = model().services[s.index];
        if (drill_->spared.contains(service.name) || !answers_in(service, model(), drill_->report.datacenter))
            continue;
        if (s.outage.all_down && !drill_->down_before.contains(name))
            return "no other datacenter of " + name + " is healthy";
    }
    return {};
}

bool Drill::review(Effects& out, Now now) {
    if (!is_running()) return false;
    const auto abstains = [&](const ServiceState& s) {
        return s.pair.abstains_since && now.mono - *s.pair.abstains_since >= abstention_may_pass;
    };
    // The drill would hide the standby, whose role ends the abstention.
    if (auto why =
            std::ranges::any_of(services(), abstains) ? "this name server abstains" : guard_of_drill(out);
        !why.empty()) {
        mark_drill(out);
        end_drill(out, why, Severity::warning, now);
        return true;
    }
    drill_->report.held.clear();
    for (const ServiceState& s : services())
        if (!s.runbook.drill_held.empty())
            drill_->report.held.push_back(model().services[s.index].title() + ": " + s.runbook.drill_held);
    return false;
}

bool Drill::played_lost(const MemberState& m) const {
    if (!is_running() || m.spec.datacenter != drill_->report.datacenter) return false;
    return std::ranges::any_of(
        m.services, [&](ServiceIndex s) { return !drill_->spared.contains(model().services[s].name); });
}

std::optional<Observation> Drill::lost_in_drill(const Observation& truth) const {
    if (truth.late || truth.overtaken) return std::nullopt;
    const auto slot = is_running() ? targets().find(truth.member) : std::nullopt;
    if (!slot) return std::nullopt;
    const MemberState& m = targets()[*slot];
    return played_lost(m) ? std::optional(as_lost(truth, *m.spec.check)) : std::nullopt;
}

void Drill::take_truth(const Observation& seen, Effects& out, Now now) {
    const MemberSlot slot = targets().find(seen.member).value();
    const MemberState& m = targets()[slot];
    if (const auto failure = aliases().cnames().failure(m.spec, seen)) return take_truth(*failure, out, now);
    positions().sample_during_drill(m, seen);
    MemberHealth& truth = drill_->truth[seen.member];
    const auto moved = truth.observe(seen, *m.spec.check, false, {});
    // The votes are counted when the drill ends, which it does on each node at another moment.
    if (votes() && !is_told(*m.spec.check))
        voting().send_vote(slot, truth, vote_of(truth, votes().polls[slot].casts[votes().self()].vote, false),
                           out);
    if (moved.works != Moved::down && !moved.judge) return;
    const auto is_fenced = [&](ServiceIndex s) {
        const auto* other = votes() ? switch_elsewhere(services()[s], context(s, now)) : nullptr;
        if (!other) return is_fenced_by_drill(services()[s], *drill_);
        return drill_->report.with_hooks && other->is.from == m.spec.datacenter && other->is.fence.begun() &&
               !other->is.waits();
    };
    if (std::ranges::any_of(m.services, is_fenced)) return;
    end_drill(out, m.spec.target_text() + " has really failed: " + reason_with_id(seen.reason),
              Severity::warning, now);
    drill_->affected.clear(); // their recovery will be that of a real failure
}

void Drill::note_drill_probe(const MemberState& m, const Observation& seen) {
    if (played_lost(m) && seen.outcome == Outcome::fail && !drill_->report.seen)
        drill_->report.seen = seen.ended - drill_->report.begun;
}

void Drill::follow_clock(std::chrono::milliseconds step) {
    if (!drill_) return;
    drill_->report.since += step;
    drill_->report.until += step;
}

void Drill::forget_drill_votes() {
    if (drill_)
        for (auto& [id, truth] : drill_->truth) truth.shared.reset();
}

void Drill::spare_new_services(const Model& old_model) {
    for (const Service& s : model().services)
        if (is_running() && !old_model.find_service(s.name)) drill_->spared.insert(s.name);
}

} // namespace fairway::policies
