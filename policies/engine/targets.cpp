// How the result of a probe changes the health of its target (L1, L2).
#include "policies/engine/parts.hpp"
#include "policies/engine/stores.hpp"
#include "policies/health/missing_reports.hpp"

#include <algorithm>

namespace fairway::policies {
namespace {

/// A switch of the service has fenced the database, which has not been seen working since.
bool is_stopped_by_fence(const MemberState& m, const ServiceState& s, Now now) {
    if (!m.spec.stateful) return false;
    if (const auto& w = s.running; w && w->from == m.spec.datacenter && w->fence.begun())
        return w->fence.state == Fence::State::begun ||
               (w->fence.done() && m.health.claim.claimed <= now.at(w->fence.ended));
    const auto& end = s.history.last;
    if (!end || !end->fence_begun || end->from != m.spec.datacenter) return false;
    if (m.health.last_pass > now.at(end->at) || m.health.claim.claimed > now.at(end->at)) return false;
    // An abandoned switch does not record the result of its fence. After a failed one the error has not
    // counted.
    return end->done ? !end->unfenced : !m.health.last.about_us();
}

} // namespace

MemberRecord record_of(const MemberState& m, Now now) {
    const Run& w = m.health.works;
    MemberRecord r{.key = m.spec.key(),
                   .decided = w.verdict != Readiness::undecided,
                   .up = w.verdict == Readiness::ready,
                   .since = now.wall_at(w.since),
                   .passes = w.passes,
                   .fails = w.fails,
                   .run_since = now.wall_at(w.begin),
                   .degraded = m.health.whole.verdict == Readiness::unready,
                   .weight = m.health.weight};
    const auto held = [](const Run& run) {
        return run.verdict == Readiness::undecided ? std::nullopt
                                                   : std::optional(run.verdict == Readiness::ready);
    };
    r.requirements_hold = held(m.health.meets);
    r.keeps_up = held(m.health.keeps_up);
    r.proved = m.health.proved;
    r.excused = m.health.excused;
    r.reports_missing = m.health.reports_missing();
    r.isolated = m.store->roster.isolated;
    r.standing_error = m.health.standing_error->reason;
    const RoleTrack& t = m.health.claim;
    if (t.known) {
        const auto wall = [&](bool has, Instant at) {
            return has ? std::optional(now.wall_at(at)) : std::nullopt;
        };
        const bool primary = t.known == Role::primary, looked = m.health.last.facts->role == Role::primary;
        r.named =
            MemberRecord::Named{.role = *t.known,
                                .claims = claim_stands(m.health) == true,
                                .system = t.system,
                                .counted_by = t.counted_by,
                                .epoch = t.epoch,
                                .until = wall(t.unreadable.has_value(), t.unreadable.value_or(Instant{})),
                                .reign = wall(primary, t.reign),
                                .claimed = wall(primary && !looked, t.claimed),
                                .paused = t.paused};
    }
    return r;
}

Transition member_transition(const MemberState& m, Change change, Severity severity, std::string reason,
                             Now now) {
    Transition t{.change = change,
                 .severity = severity,
                 .datacenter = m.spec.datacenter,
                 .subject = m.spec.check->name + " " + m.spec.target_text(),
                 .reason = std::move(reason),
                 .fault = m.health.first_failed,
                 .decided = now.mono};
    if (change == Change::member_down && m.health.verdict() == Readiness::ready) { // a requirement
        if (is_primary_among_standbys(m)) t.severity = Severity::info;
        return t;
    }
    for (const std::string& f : *m.health.recent_failures)
        if (!f.empty()) t.evidence.push_back(f);
    return t;
}

/// True: it says another load than before.
bool Targets::note_load(MemberState& m, const Observation& seen) {
    const auto said = reported_load(seen, *m.spec.check);
    if (!said) return false;
    m.load_at = seen.ended;
    return std::exchange(m.load, said) != said;
}

/// The applications of all services that depend on the member fail in its datacenter.
bool Targets::all_users_fail(const MemberState& m) const {
    return m.datacenter && m.spec.stateful && std::ranges::none_of(m.services, [&](ServiceIndex s) {
               return services().is_served_in(*m.datacenter, s);
           });
}

/// The check requires the primary, and another target of the service has become that since this one was last.
bool Targets::is_succeeded(const MemberState& m, Now now) const {
    if (m.spec.check->requirements.role != Role::primary || m.services.empty()) return false;
    const auto is_successor = [&](const MemberState& other) {
        return other.health.claim.known == Role::primary && other.health.claim.reign > m.health.claim.claimed;
    };
    const ServiceContext c = context(m.services.front(), now);
    for (EndpointIndex e = 0; e < c.bound.size(); ++e)
        if (c.any_member(e, is_successor)) return true;
    return false;
}

void Targets::take(const Observation& seen, Effects& out, Now now) {
    const auto found = find(seen.member);
    if (!found) return; // The target is no longer configured.
    const MemberSlot slot = *found;
    MemberState& m = members_[slot];
    if (seen.late) return note_late_probe(m, now);
    if (seen.overtaken) {
        m.health.observe(seen, *m.spec.check, doubt().is_active(), {});
        if (apply_count(slot, out, now)) voting().cast(slot, out, now);
        return;
    }
    if (const auto failure = aliases().cnames().failure(m.spec, seen)) return take(*failure, out, now);
    const auto has_fenced = [&](ServiceIndex s) { return is_stopped_by_fence(m, services()[s], now); };
    if (seen.cause_open && (all_users_fail(m) || std::ranges::any_of(m.services, has_fenced))) {
        Observation failure = seen;
        failure.outcome = Outcome::fail;
        failure.reason = Reason::reported_down;
        failure.cause_open = false;
        return take(failure, out, now);
    }
    note_store(m, seen, out, now);
    if (const auto failure = isolation_failure(m, seen)) return take(*failure, out, now);
    if (votes() && ends_backlog(m.health.last, seen)) out.message.votes.seen.push_back(seen);
    drill().note_drill_probe(m, seen);
    bool passed = seen.outcome == Outcome::pass || seen.outcome == Outcome::degraded;
    const auto applying = [](const Facts& f) { return std::tie(f.replicates, f.cannot_apply, f.limits); };
    const bool applies_otherwise = applying(*seen.facts) != applying(*m.health.last.facts);
    const auto standing = [&] { return std::pair(m.fallen, m.replication->stuck); };
    const auto stood = standing();
    MemberHealth::Facts facts = passed ? positions().judge_facts(m, seen, now) : MemberHealth::Facts{};
    if (seen.about_us() && m.health.verdict() == Readiness::unready) facts.meet = !is_succeeded(m, now);
    if (is_silence(seen.reason) || seen.reason == Reason::starting)
        m.replication.edit().unsampled = seen.ended;
    if (seen.facts->stopping) m.replication.edit().stopping = seen.ended;
    facts.is_new_address = m.spec.borrowed && !m.health.proved && !m.health.address_proved;
    const CheckTiming& timing = m.spec.check->timing;
    const bool may_fall = seen.outcome == Outcome::fail && m.health.works.verdict == Readiness::ready &&
                          m.health.works.fails + 1 >= timing.fall && m.spec.detection != Detection::fixed;
    m.health.bar = may_fall ? failure_bar(m, background(slot, now), now.mono) : 0;
    const auto step = m.health.observe(seen, *m.spec.check, doubt().is_active(), facts);
    // The monitor retests only until `fall`.
    if (!m.health.held && m.health.is_below_bar(timing, now.mono)) out.look.push_back(m.id);
    if (step.judge) doubt().suspect(slot);
    const bool loaded = note_load(m, seen);
    if (step.changed || loaded || standing() != stood || applies_otherwise) services().stir(m, now);
    if (step.changed) tell(m, seen, step, out, now);
    if (step.stored) out.members.push_back(record_of(m, now));
    if (m.health.expects_reports()) review_reports(m, seen, out, now);
    apply_count(slot, out, now);
    if (votes()) voting().poll(slot, seen, out, now);
}

/// What a result has changed of a member: for people, and for a restart.
void Targets::tell(const MemberState& m, const Observation& seen, const MemberHealth::Step& step,
                   Effects& out, Now now) {
    const bool alone = !m.health.shared; // else it is told when it is agreed on
    if (alone && step.moved(Moved::down)) {
        const auto why =
            step.works != Moved::down ? "the check does not meet its requirements: " + seen.facts->to_string()
            : m.health.errors->struggles ? "the check " + errors_text(m)
                                         : "the check fails: " + m.health.recent_failures->back();
        out.transitions.push_back(member_transition(m, Change::member_down, Severity::warning, why, now));
    } else if (alone && step.moved(Moved::up)) {
        const std::string why = seen.about_us() ? std::string(returned_with_error) : "the check passes";
        out.transitions.push_back(member_transition(m, Change::member_up, Severity::info, why, now));
    } else if (step.held) {
        out.transitions.push_back(member_transition(
            m, Change::member_held, Severity::info,
            "the check gets no response. This name server may be at fault, so the site stays in rotation",
            now));
    }
    const Run& works = m.health.works;
    if (step.named)
        return out.members.push_back(record_of(m, now)); // where the primary was outlasts any restart
    if (works.verdict == Readiness::undecided) return;   // it starts anew after a restart
    bool risen =
        works.verdict == Readiness::unready && works.passes == m.spec.check->timing.rise; // L10 may use it
    if (step.moved(Moved::up) || step.moved(Moved::down) || step.row || step.ranked || risen)
        out.members.push_back(record_of(m, now));
}

/// Another node's report counts while this one has none. Of a database that it cannot see now, the role does.
void Targets::take_sight(const Observation& seen, Effects& out, Now now) {
    const auto slot = find(seen.member);
    if (!slot) return;
    MemberState& m = members_[*slot];
    const Observation& last = m.health.last;
    if (drill().played_lost(m)) return;
    if (is_told(*m.spec.check)) {
        if (m.health.expects_reports() && needs_relayed_result(*m.health.reports, seen, *m.spec.check))
            take(seen, out, now);
        return;
    }
    if (ends_backlog(last, seen)) out.look.push_back(m.id);
    const bool adds_store_facts = seen.facts->store.is_allocated() && !last.facts->store.is_allocated();
    if (adds_store_facts && seen.begun > m.store->begun) note_store(m, seen, out, now);
    if (Instant& claimed = m.health.claim.claimed_elsewhere; seen.facts->role == Role::primary)
        claimed = std::max(claimed, seen.ended);
    if (last.facts->role || !seen.facts->role || seen.begun <= m.health.claim.begun) return;
    positions().judge_facts(m, seen, now);
    if (m.health.hear_role(seen, *m.spec.check)) services().mark(m);
}

} // namespace fairway::policies
