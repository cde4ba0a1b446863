#include "policies/service/runbook/switch_view.hpp"

#include "policies/service/database/cold.hpp"
#include "policies/service/database/data_risk.hpp"
#include "policies/service/database/followers.hpp"
#include "policies/service/database/pair.hpp"
#include "policies/service/database/standbys.hpp"
#include "policies/service/database/trigger.hpp"
#include "policies/service/database/unreadable.hpp"
#include "policies/service/runbook/fence_evidence.hpp"
#include "policies/service/runbook/gate.hpp"
#include "policies/service/sites/site_facts.hpp"

#include <algorithm>

namespace fairway::policies {

bool target_failed(const ServiceState& s, const ServiceContext& c, EndpointIndex to) {
    const EndpointState& target = s.endpoints[to];
    if (target.excluded || group_fails(target)) return true;
    if (c.service.has_cold_standbys()) return copy_verdict(c, to) == Readiness::unready;
    if (target.group.stands_in) return false;
    const bool is_promoted = c.service.follows_primary();
    if ((is_promoted ? proven_application(target) : target.assessment.application) == Readiness::unready)
        return true;
    if (!c.service.follows_primary())
        return target.readiness == Readiness::unready && !target.delays.last_resort;
    return target_down(c, to);
}

bool responds_without_role(const ServiceContext& c, EndpointIndex e) {
    bool responds = false;
    c.each_stateful(e, [&](const MemberState& m) {
        const Observation& last = m.health.last;
        const bool passes = last.outcome == Outcome::pass || last.outcome == Outcome::degraded;
        responds |= passes && !last.facts->role && reports_of(m.spec.check->kind).role &&
                    c.now.mono - last.ended <= believed_for(m.spec.check->timing);
    });
    return responds;
}

namespace {

/// A database there has been the primary, and none serves as that now. One that only waits out its hold-down
/// takes writes.
bool primary_failed(const ServiceContext& c, EndpointIndex from) {
    const SiteClaim site = claim_of(from, c.bound[from], c.members, c.now.mono);
    const bool had = c.any_member(from, [](const MemberState& m) { return m.health.claim.was_primary; });
    return had && !(site.fresh && site.serves) && (site.ended() || target_down(c, from));
}

/// The old primary accepts writes, by a probe that began after the last step.
bool source_writes(const Switch& running, const ServiceContext& c, EndpointIndex from) {
    const SiteClaim site = claim_of(from, c.bound[from], c.members, c.now.mono);
    const bool later = !running.stepped || site.latest_begun >= c.now.at(*running.stepped);
    return site.databases == 0 || (site.fresh && site.serves && !site.read_only && later);
}

bool source_serves(const Switch& running, const ServiceContext& c, EndpointIndex from) {
    return source_writes(running, c, from) && !application_fails(c, from);
}

/// An interrupted promote hook may have left a primary that cannot commit, so that its application fails
/// until the hook has run again.
bool may_be_half_promoted(const Switch& running, const ServiceContext& c, EndpointIndex to) {
    const SiteClaim site = claim_of(to, c.bound[to], c.members, c.now.mono);
    if (responds_without_role(c, to)) return true;
    return !running.waits() && (site.fresh || (!site.judged && !target_down(c, to)));
}

/// An operator has accepted what fails in the target, or is being asked to.
bool is_tolerated(const Switch& w, const ServiceContext& c, EndpointIndex to) {
    const bool offered =
        w.waits() && w.origin.cause == SwitchCause::primary_gone && !w.stepped && !w.origin.approved;
    if (c.service.has_cold_standbys()) return w.accepts_unknown() || (offered && !site_gone(c, to));
    const bool accepted = w.waivers.contains({BlockerId::target_unhealthy});
    return (offered || accepted) && !target_down(c, to);
}

/// During the promotion the application may fail for lack of a primary, and the copy of a cold standby
/// because it is being promoted. A pair keeps the switch until the result of the promotion is known (L30).
bool has_lost_target(const Switch& w, const ServiceState& s, const ServiceContext& c, EndpointIndex to) {
    if (!target_failed(s, c, to)) return false;
    if (!c.service.follows_primary()) return true;
    if (!w.promotion_begun()) return s.endpoints[to].excluded || !is_tolerated(w, c, to);
    if (c.votes && has_pair_database(c) && !w.no_loss() && promoted_after_fence(s, c)) return false;
    if (may_be_half_promoted(w, c, to)) return false;
    return s.endpoints[to].excluded || (!c.service.has_cold_standbys() && target_down(c, to));
}

} // namespace

bool is_serving(const ServiceState& s, const ServiceContext& c) {
    if (!s.followed) return false;
    const EndpointIndex e = s.followed->endpoint;
    return source_writes({}, c, e) &&
           assess(c.service, c.service.endpoints[e], c.bound[e], c.members, Measure::passing).application ==
               Readiness::ready;
}

bool is_planned(const ServiceState& s, const ServiceContext& c, EndpointIndex from, SwitchCause cause) {
    const bool fails = application_fails(c, from) || group_fails(s.endpoints[from]);
    if (fails && (cause == SwitchCause::requested_failover || !c.service.follows_primary())) return false;
    if (!c.service.follows_primary()) return s.endpoints[from].readiness != Readiness::unready;
    return !primary_failed(c, from) && !s.claims.another_history;
}

bool repeats_fence(const Switch& running, const ServiceState& s, const ServiceContext& c) {
    const bool paused = c.votes || running.fence.failed() || running.waits();
    return paused && running.fence.begun() && !running.fence.voided && !s.running.hook_running() &&
           running.step() == SwitchStep::fence;
}

Instant counts_from(const Switch& running, const MemberState& m, const ServiceContext& c) {
    const Instant stepped = running.stepped ? c.now.at(*running.stepped) : Instant::min();
    if (!c.votes || is_told(*m.spec.check)) return stepped;
    // A node that has stood still probes first.
    return std::max(stepped, c.now.mono - believed_for(m.spec.check->timing));
}

bool seen_since_last_step(const Switch& running, const ServiceState& s, const ServiceContext& c) {
    if (!s.followed) return true;
    bool all = true;
    c.each_member(s.followed->endpoint, [&](const MemberState& m) {
        const bool reports = std::holds_alternative<PushCheck>(m.spec.check->kind); // nobody can probe it
        all &= m.health.last.begun >= counts_from(running, m, c) ||
               (reports && m.health.last.outcome == Outcome::unknown);
    });
    return all;
}

namespace {

std::optional<bool> primary_stays_gone(const Switch& running, const ServiceState& s, const ServiceContext& c,
                                       std::span<const SiteClaim> claims) {
    if (s.claims.claimed) return false;
    if (!s.followed) return std::nullopt; // the switch is another node's, and this one has just started
    const Outage o = outage_of(s, c, claims);
    if (o.disputed && by_itself(running)) return false;
    const bool seen = seen_since_last_step(running, s, c);
    if (o.loses_primary() && seen && (!by_itself(running) || c.now.mono >= o.starts)) return true;
    // Its database answers, and nothing says that it is no primary: that is none of the reasons (L15).
    if (stays_unreadable(c, s.followed->endpoint) && seen && !s.site.database_down) return false;
    return std::nullopt;
}

std::optional<bool> application_stays_down(const Switch& running, const ServiceState& s,
                                           const ServiceContext& c, std::span<const SiteClaim> claims) {
    if (!s.followed) return true;
    if (!seen_since_last_step(running, s, c)) return std::nullopt;
    if (c.votes && by_itself(running) && outage_of(s, c, claims).disputed) return false;
    const EndpointIndex e = s.followed->endpoint;
    if (!claims[e].fresh) // worse, once that is known
        return claims[e].judged ? std::optional(true) : std::nullopt;
    if (by_itself(running)) return s.site.application_down.has_value(); // an answer about us is none
    const bool fails =
        running.origin.approved ? application_fails(c, e) : application_justifies_failover(c, e);
    return fails || group_fails(s.endpoints[e]);
}

std::optional<bool> site_stays_down(const ServiceState& s) {
    if (!s.latch.active) return true;
    const EndpointState& active = s.endpoints[*s.latch.active];
    if (group_fails(active)) return true;
    if (active.group.stands_in || active.delays.last_resort) return false;
    return active.readiness == Readiness::undecided ? std::nullopt
                                                    : std::optional(active.readiness == Readiness::unready);
}

} // namespace

bool withdrawal_needs_approval(const ServiceState& s, const ServiceContext& c) {
    return s.latch.active && s.endpoints[*s.latch.active].share == 0 &&
           !c.service.endpoints[*s.latch.active].deleted && c.service.failover == Service::Failover::approval;
}

std::optional<bool> cause_holds(const Switch& running, const ServiceState& s, const ServiceContext& c,
                                std::span<const SiteClaim> claims) {
    switch (running.origin.cause) {
    case SwitchCause::requested_failover:
    case SwitchCause::requested_failback:
    case SwitchCause::requested_move: return true;
    case SwitchCause::primary_gone: return primary_stays_gone(running, s, c, claims);
    case SwitchCause::application_down: return application_stays_down(running, s, c, claims);
    case SwitchCause::site_down: break;
    }
    if (c.votes && s.latch.active && by_itself(running) &&
        outage_of_active(c, *s.latch.active, c.now.mono).disputed)
        return false;
    return withdrawal_needs_approval(s, c) ? std::optional(true) : site_stays_down(s);
}

std::optional<bool> source_claims(const Switch& running, const ServiceContext& c, const SiteClaim& site) {
    const Instant since = running.stepped ? c.now.at(*running.stepped) : Instant{};
    // A fence may leave the server running read-only.
    if (site.fresh)
        return site.latest_begun >= since ? std::optional(!running.fence.done() || !site.read_only)
                                          : std::nullopt;
    if (site.unconfirmed || site.back_unseen()) return true;
    if (!running.fence.done()) return site.judged || site.known ? std::optional(false) : std::nullopt;
    bool answered = false, probed = true;
    c.each_stateful(site.endpoint, [&](const MemberState& m) {
        const Observation& last = m.health.last;
        const bool back = last.heard() && last.reason != Reason::refused;
        answered |= m.health.verdict() != Readiness::unready || back;
        probed &= m.health.last.begun >= c.now.at(running.fence.ended);
    });
    return !answered || probed ? std::optional(false) : std::nullopt;
}

SwitchFacts view_of(const Switch& running, const ServiceState& s, const ServiceContext& c,
                    std::span<const SiteClaim> claims) {
    SwitchFacts view{.service = c.service, .now = c.now, .observed_since = c.now.wall_at(s.born)};
    view.gate = [&running, &s, &c, claims](GateStep step) { return blockers(step, running, {s, c, claims}); };
    view.danger = [&running, &s, &c, claims] { return danger_of(s, c, running, claims); };
    const auto to = c.endpoint_in(running.to), left = seat(s, c);
    view.cause_holds = cause_holds(running, s, c, claims).value_or(true);
    if (c.votes) view.node = c.model.node.name;
    view.needs_lock = c.votes && c.votes->cluster.etcd && !running.alone();
    view.repeats_fence = repeats_fence(running, s, c);
    if (running.holds_primary() && c.service.follows_primary()) {
        view.source_writes = left && source_writes(running, c, *left);
        view.reversible = is_reversible(running, c);
        view.misses_writes = misses_last_writes(running, s, c);
    }
    if (to) {
        view.target_failed = has_lost_target(running, s, c, *to);
        view.other_target =
            view.target_failed && c.service.follows_primary() && best_standby(s, c).value_or(*to) != *to;
        view.lag = lag_of(s, c, *to);
    }
    if (left) {
        const EndpointState& source = s.endpoints[*left];
        view.source_well = source.readiness != Readiness::unready && !source.excluded && !group_fails(source);
        view.source_failed = primary_failed(c, *left);
        view.source_lost = running.fence.done() ? site_is_silent(c, *left) : site_gone(c, *left);
        view.source_serves = source_serves(running, c, *left);
    } else view.source_well = false;
    if (!c.service.follows_primary()) {
        view.role_arrived = true;
        return view;
    }
    const std::string& at = s.followed ? c.datacenter(s.followed->endpoint) : running.from;
    view.role_arrived = at == running.to;
    view.starting = is_starting(s, c) || (view.role_arrived && awaits_frozen_follower(running, s, c));
    view.source_claims = s.claims.claimed && at == running.from;
    view.role_elsewhere = at != running.to && at != running.from;
    return view;
}

SwitchFacts runbook_view(const ServiceState& s, const ServiceContext& c, std::span<const SiteClaim> claims) {
    return s.running ? view_of(*s.running, s, c, claims) : SwitchFacts{.service = c.service, .now = c.now};
}

} // namespace fairway::policies
