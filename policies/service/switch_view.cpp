#include "policies/service/switch_view.hpp"

#include "policies/service/danger.hpp"
#include "policies/service/outage.hpp"
#include "policies/service/unreadable.hpp"

#include <algorithm>

namespace fairway::policies {

std::optional<EndpointIndex> seat(const ServiceState& s, const ServiceContext& c) {
    if (c.service.follows_primary()) return s.followed ? std::optional(s.followed->endpoint) : std::nullopt;
    return s.active;
}

bool target_failed(const ServiceState& s, const ServiceContext& c, EndpointIndex to) {
    const EndpointState& target = s.endpoints[to];
    if (target.excluded || group_fails(target)) return true;
    if (target.serves_group) return false;
    if (target.assessment.application == Readiness::unready) return true;
    if (!c.service.follows_primary()) return target.readiness == Readiness::unready && !target.last_resort;
    bool any = false, alive = false;
    c.each_stateful(to, [&](const MemberState& m) {
        any = true;
        alive |= m.health.verdict() != Readiness::unready;
    });
    return any && !alive;
}

bool repeats_fence(const Switch& running, const ServiceState& s, const ServiceContext& c) {
    const SwitchStep next = running.step == SwitchStep::awaiting_approval ? running.resume : running.step;
    return c.votes && running.fence_begun && !s.hook_running && next == SwitchStep::fence;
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

bool by_itself(const Switch& running) {
    return running.operator_name.empty() && running.step != SwitchStep::awaiting_approval;
}

std::optional<bool> primary_stays_gone(const Switch& running, const ServiceState& s, const ServiceContext& c,
                                       std::span<const SiteClaim> claims) {
    if (s.claimed) return false;
    const Outage o = outage_of(s, c, claims);
    if (o.disputed && by_itself(running)) return false;
    const bool seen = seen_since_last_step(running, s, c);
    if (o.loses_primary() && seen && (!by_itself(running) || c.now.mono >= o.starts)) return true;
    // Its database answers, and nothing says that it is no primary: that is none of the reasons (L15).
    if (stays_unreadable(c, s.followed->endpoint) && seen) return false;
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
    return application_fails(c, e) || group_fails(s.endpoints[e]);
}

std::optional<bool> site_stays_down(const ServiceState& s) {
    if (!s.active) return true;
    const EndpointState& active = s.endpoints[*s.active];
    if (group_fails(active)) return true;
    if (active.serves_group) return false;
    return active.readiness == Readiness::undecided ? std::nullopt
                                                    : std::optional(active.readiness == Readiness::unready);
}

} // namespace

std::optional<bool> cause_holds(const Switch& running, const ServiceState& s, const ServiceContext& c,
                                std::span<const SiteClaim> claims) {
    switch (running.cause) {
    case SwitchCause::requested_failover:
    case SwitchCause::requested_failback:
    case SwitchCause::requested_move: return true;
    case SwitchCause::primary_gone: return primary_stays_gone(running, s, c, claims);
    case SwitchCause::application_down: return application_stays_down(running, s, c, claims);
    case SwitchCause::site_down: break;
    }
    if (c.votes && s.active && by_itself(running) && outage_of_active(c, *s.active, c.now.mono).disputed)
        return false;
    return site_stays_down(s);
}

std::optional<bool> source_claims(const Switch& running, const ServiceContext& c, const SiteClaim& site) {
    const Instant since = running.stepped ? c.now.at(*running.stepped) : Instant{};
    if (site.fresh) return site.latest_begun >= since ? std::optional(true) : std::nullopt;
    if (site.unconfirmed || site.back_unseen()) return true;
    if (!running.fenced) return site.judged || site.known ? std::optional(false) : std::nullopt;
    bool answered = false, probed = true;
    c.each_stateful(site.endpoint, [&](const MemberState& m) {
        const Observation& last = m.health.last;
        const bool back = last.heard() && last.reason != Reason::refused;
        answered |= m.health.verdict() != Readiness::unready || back;
        probed &= m.health.last.begun >= c.now.at(*running.fenced);
    });
    return !answered || probed ? std::optional(false) : std::nullopt;
}

RunbookView view_of(const Switch& running, const ServiceState& s, const ServiceContext& c,
                    std::span<const SiteClaim> claims) {
    RunbookView view{.service = c.service, .now = c.now};
    const auto to = c.endpoint_in(running.to);
    view.cause_holds = cause_holds(running, s, c, claims).value_or(true);
    view.repeats_fence = repeats_fence(running, s, c);
    if (to) {
        view.target_failed = target_failed(s, c, *to);
        view.guard = rpo_guard(s, c, *to);
        view.lag = lag_of(c, *to);
        // What was judged stays judged but for a lag that has grown: a dead primary cannot be sampled again.
        if (running.data_judged && !lag_exceeds(c, *to)) view.guard.reset();
    }
    if (view.repeats_fence && !view.guard && !cause_holds(running, s, c, claims))
        view.guard = "the fence of " + running.from +
                     " was interrupted, and it is not known whether it is still needed";
    const auto left = seat(s, c);
    view.source_well =
        left && s.endpoints[*left].readiness != Readiness::unready && !group_fails(s.endpoints[*left]);
    if (!c.service.follows_primary()) {
        view.role_arrived = true;
        return view;
    }
    const std::string& at = s.followed ? c.datacenter(s.followed->endpoint) : running.from;
    view.role_arrived = at == running.to;
    if (s.followed) view.source_claims = source_claims(running, c, claims[s.followed->endpoint]);
    // Another name server may be the first to notice that the old primary is back.
    if (c.votes && s.followed && view.source_claims == false && by_itself(running) &&
        !claims[s.followed->endpoint].answers && database_is_disputed(c, s.followed->endpoint))
        view.source_claims.reset();
    const Danger danger = danger_of(s, c, running, claims);
    view.danger = danger.text();
    view.flags = danger.flags();
    for (const SiteClaim& k : claims)
        if (k.dark && k.endpoint != left) // of the site that is left its claim and the danger tell
            view.dark += (view.dark.empty() ? "" : " and ") + c.datacenter(k.endpoint);
    for (const SiteClaim& k : claims) // a primary that appears anywhere ends the race before it is a race
        view.unsettled |=
            k.fresh && continues(k, s.followed) && (!s.followed || k.endpoint != s.followed->endpoint);
    const bool accepted = to && running.blind && claims[*to].mute; // as it is: nobody will see more
    view.unsettled |= to && !claims[*to].answers && !accepted;
    view.still_there = s.claimed && at == running.from;
    view.role_elsewhere = at != running.to && at != running.from;
    return view;
}

RunbookView runbook_view(const ServiceState& s, const ServiceContext& c, std::span<const SiteClaim> claims) {
    return s.running ? view_of(*s.running, s, c, claims) : RunbookView{.service = c.service, .now = c.now};
}

} // namespace fairway::policies
