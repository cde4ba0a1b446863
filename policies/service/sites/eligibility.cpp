#include "policies/service/sites/eligibility.hpp"

#include "config/sentence.hpp"
#include "policies/health/dispute.hpp"
#include "policies/service/overrides/rulings.hpp"
#include "policies/service/overrides/steering.hpp"
#include "policies/service/sites/divergence.hpp"
#include "policies/service/sites/readers.hpp"
#include "policies/service/sites/site_facts.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

std::string lag_text(const MemberState& m) {
    const auto& limit = m.spec.check->requirements.max_lag;
    if (!m.lag || !limit) return {};
    return " lag=" + brief(m.lag->time) + " max_lag=" + brief(*limit);
}

std::string check_text(const MemberState& m) {
    return "the check " + m.spec.check->name + " of " + m.spec.target_text();
}

std::string member_text(const ServiceContext& c, const MemberState& m) {
    const std::string text = check_text(m);
    if (m.health.keeps_failing() && m.health.count.with_row() > 0 &&
        m.health.works.fails < m.spec.check->timing.fall)
        return text + " " + errors_text(m);
    if (m.health.verdict() == Readiness::unready && m.health.dispute().fails_somewhere())
        return text + " " + dispute_text(m.health.dispute(), *c.votes);
    const Observation& last = m.health.last;
    if (last.begun == Instant{}) return text + " has no result yet";
    if (m.health.verdict() == Readiness::ready && m.health.requirements() != Readiness::ready)
        return text + " does not meet its requirements (" + last.facts->to_string() + lag_text(m) + ")";
    if (last.outcome == Outcome::unknown && m.health.reports_missing())
        return text + " fails, because its results are missing: " + reason_with_id(last.reason, last.detail);
    if (last.outcome == Outcome::unknown)
        return text +
               (last.reason == Reason::no_data
                    ? " has no result: "
                    : " has no result, because of a local fault or because it was refused: ") +
               reason_with_id(last.reason, last.detail);
    if (last.outcome != Outcome::fail) {
        const Run& works = m.health.reports_missing() ? m.health.reports->absence : m.health.works;
        if (works.verdict == Readiness::ready && m.health.verdict() == Readiness::unready)
            return text + (m.health.recovers() ? " is recovering for other name servers"
                                               : " passes for this name server, but fails for others");
        const CheckTiming& wanted = m.spec.check->timing;
        if (works.verdict != Readiness::unready) return text + " passes, but has no verdict yet";
        const Duration for_rise = wanted.interval * (wanted.rise - std::min(works.passes, wanted.rise));
        const Duration left =
            std::max<Duration>({for_rise, wanted.hold_down - (last.ended - works.begin), 1s});
        return text + " is recovering; healthy in about " +
               brief(std::chrono::ceil<std::chrono::seconds>(left));
    }
    return text + " fails: " + reason_with_id(last.reason, last.detail);
}

bool looks_at_something(std::span<const BoundCheck> tier) {
    return std::ranges::any_of(tier, [](const BoundCheck& b) { return !b.members.empty(); });
}

} // namespace

std::string degraded_text(const ServiceContext& c, EndpointIndex e) {
    for (auto* tier : {&c.bound[e].application, &c.bound[e].stateful})
        for (const BoundCheck& b : *tier)
            for (MemberSlot slot : b.members) {
                const MemberState& m = c.members[slot];
                const Observation& last = m.health.last;
                if (m.health.wholeness() == Readiness::unready)
                    return check_text(m) + " reports: " + reason_with_id(last.reason, last.detail);
            }
    return {};
}

std::string deleted_text(const Endpoint& e) { return "there is no " + e.source(); }

bool could_serve(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    const EndpointState& state = s.endpoints[e];
    const Endpoint& endpoint = c.service.endpoints[e];
    const bool taken_out = excludes(ruling_override(c, e)) || state.share == 0 ||
                           (endpoint.requested_weight == 0U && state.weight == 0) ||
                           are_last_addresses(state.drained, endpoint, nullptr);
    return !taken_out && named(c.service, e, 1) && state.group.verdict != Readiness::unready &&
           (state.readiness == Readiness::ready || has_risen(s, c, e));
}

std::string unfit_reason(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    const EndpointState& state = s.endpoints[e];
    if (const Override* o = ruling_override(c, e)) return deed(*o, "it", c.now.wall);
    const Endpoint& endpoint = c.service.endpoints[e];
    if (are_last_addresses(state.drained, endpoint, nullptr)) return "its addresses are drained";
    if (const Override* o =
            state.weight == 0 ? weighing(c.model, c.service, c.overrides, c.now.wall) : nullptr)
        return deed(*o, "the service", c.now.wall);
    if (state.spares_primary) return "it has the primary, and a standby serves the readers";
    if (state.excluded) return "the policy gives it no traffic: its weight is 0, or it is not named there";
    return observed_reason(s, c, e);
}

std::string observed_reason(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    const EndpointState& state = s.endpoints[e];
    const Endpoint& endpoint = c.service.endpoints[e];
    if (s.followed && is_cold(s, c, e)) {
        const MemberState* m = copy_culprit(c, e);
        return m ? member_text(c, *m) : "it is a cold standby, which a switch starts";
    }
    if (endpoint.vacant) return "no object has joined the service there";
    if (endpoint.deleted && !(state.fit && c.service.keeps_deleted())) return deleted_text(endpoint);
    if (state.share == 0) return "it requests no traffic";
    if (endpoint.borrows() && endpoint.addresses.empty())
        return (endpoint.alias ? "its name " : "") + endpoint.source() + " has no address yet";
    if (state.work.continuity == Continuity::bridged && state.fit)
        return "enough addresses have worked throughout, and some are in their hold-down";
    if (state.stall.left_behind) return left_behind_text(c, e);
    if (state.catch_up.waits && state.readiness == Readiness::ready) return catch_up_text(s, c, e);
    if (const MemberState* m = culprit(c.bound[e], c.members)) return member_text(c, *m);
    if (state.observed.readiness == Readiness::unready && state.drained.empty())
        return "a check under `not` passes";
    if (catches_up(s, c, e)) return "it has not replicated the writes of the other sites yet";
    if (state.delays.damping.suppressed) return suppressed_text(c, state);
    if (state.group.verdict != Readiness::ready && state.readiness == Readiness::ready)
        return state.group.reason;
    if (state.degraded) return "it is degraded: " + degraded_text(c, e);
    if (state.drain_waits) return "its checks pass, and " + state.drain_waits->text;
    if (state.kept < 1)
        return "its checks pass, and " + percent(1 - state.kept) + " of its traffic is drained";
    if (endpoint.backup) return "its checks pass, and it is a backup";
    if (has_readers_primary(c, e)) return "its checks pass, and it has the primary";
    if (state.share < 1)
        return "its checks pass, and it requests " + percent(state.share) + " of its usual traffic";
    const bool checked =
        looks_at_something(c.bound[e].application) || looks_at_something(c.bound[e].stateful);
    return checked ? "its checks pass" : "nothing is checked";
}

std::string tier_reason(const ServiceState& s, const ServiceContext& c, EndpointIndex e,
                        std::span<const BoundCheck> tier, Readiness verdict) {
    if (!looks_at_something(tier)) return "nothing is checked";
    if (verdict == Readiness::ready) return "its checks pass";
    const MemberState* m = culprit(tier, c.members);
    return m ? member_text(c, *m) : unfit_reason(s, c, e);
}

} // namespace fairway::policies
