#include "policies/service/answer/last_resorts.hpp"

#include "policies/service/runbook/gate.hpp"
#include "policies/service/sites/disputed_sites.hpp"
#include "policies/service/sites/divergence.hpp"
#include "policies/service/sites/early_use.hpp"
#include "policies/service/sites/ranking.hpp"
#include "policies/service/sites/site_facts.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// Clients are sent there although it has failed: by the latch, the brake, `on_all_down` or as a last resort.
bool has_clients(const Turn& t, EndpointIndex e) {
    if (t.s.latch.active && std::holds_alternative<ActivePassive>(t.c.service.policy))
        return is_latched(t, e);
    const EndpointState& state = t.s.endpoints[e];
    const bool is_answered =
        t.s.start.served() ? std::ranges::count(t.s.plan.choices, e, &Choice::endpoint) > 0
                           : state.delays.last_resort_told && std::ranges::count(t.s.answer.last_good, e) > 0;
    const bool has_just_left = state.out_since == t.c.now.mono;
    return (is_answered && !has_just_left) || is_used_early_elsewhere(t.c, e, EarlyUse::last_resort);
}

/// After a restart it counts as working until it has been probed (L20).
bool keeps_clients(const Turn& t, EndpointIndex e) {
    const EndpointState& state = t.s.endpoints[e];
    if (state.fit || state.share == 0) return false;
    // The passes that have made it a last resort still count, although the other nodes have yet to vote.
    if (state.work.verdict == Readiness::unready)
        return state.delays.last_resort_told && is_latched(t, e) && has_risen(t.s, t.c, e) &&
               !catches_up(t.s, t.c, e);
    const bool works = state.work.verdict == Readiness::ready
                           ? !catches_up(t.s, t.c, e)
                           : state.delays.last_resort_told && !t.s.start.served();
    return works && has_clients(t, e);
}

/// It belongs to a strict branch without a fit endpoint, whose clients have nowhere else to go.
bool is_needed_by_branch(const Turn& t, EndpointIndex e) {
    bool needed = false;
    each_strict_branch(t.c.service.policy, [&](const Branch& branch) {
        bool served = !includes(branch.policy, e);
        for (EndpointIndex other = 0; other < t.s.endpoints.size(); ++other)
            served |= t.s.endpoints[other].fit && includes(branch.policy, other);
        needed |= !served;
    });
    return needed;
}

/// Whether a latch, a group or a strict branch has no better site, and the ranking may not move it.
bool is_beyond_ranking(const Turn& t, EndpointIndex e) {
    const Service& service = t.c.service;
    if (!none_fit(t.s)) return service.group ? !lacks_site(t.s, t.c) : is_needed_by_branch(t, e);
    const auto works = [](const EndpointState& other) {
        return !other.excluded && other.rank.settled == SiteClass::working;
    };
    const bool has_fallback = service.on_all_down.mode > OnAllDown::Mode::last_good;
    return (!is_ranked(service) || move_needs_approval(t.s, t.c, e)) && !has_fallback &&
           (t.s.latch.active || service.group) && std::ranges::none_of(t.s.endpoints, works);
}

/// In a pair, a blocked path between the sites disputes both. Clients then fare better there than with a
/// fallback.
bool outranks_fallback(const Turn& t, EndpointIndex e) {
    if (!t.c.votes->is_pair() || t.s.endpoints[e].observed.stateful != Readiness::ready) return false;
    if (!lacks_site(t.s, t.c) || (none_fit(t.s) && is_ranked(t.c.service))) return false;
    for (EndpointIndex other = 0; other < t.s.endpoints.size(); ++other) {
        const EndpointState& state = t.s.endpoints[other];
        const bool can_take_over = state.rank.settled == SiteClass::working && has_risen(t.s, t.c, other);
        if (can_take_over && !state.excluded && !is_stopgap(t.c.service, other)) return false;
    }
    return true;
}

/// A disputed site is their last resort. A hook also needs this node's own probes to pass.
bool is_disputed_resort(const Turn& t, EndpointIndex e) {
    const Service& service = t.c.service;
    if (!is_disputed(t.s, t.c, e) || t.s.endpoints[e].rank.settled > SiteClass::unconfirmed) return false;
    if (!is_beyond_ranking(t, e) && !outranks_fallback(t, e)) return false;
    const auto fails_here = [](const MemberState& m) {
        return m.health.dispute().exists() && !m.health.works.risen;
    };
    return service.hooks.empty() || t.s.latch.active == e || !t.c.any_needed_member(e, fails_here);
}

/// A site that has asked for no traffic, or lacks data, is better than nothing, but not than a stopgap.
bool may_be_last_resort(const Turn& t, EndpointIndex e) {
    const EndpointState& state = t.s.endpoints[e];
    if (state.excluded || !(has_risen(t.s, t.c, e) || is_disputed_resort(t, e))) return false;
    // After a start or a reload, the other sites may only lack their first verdicts.
    const auto is_unjudged = [](const EndpointState& other) {
        return !other.excluded && other.readiness == Readiness::undecided;
    };
    if (state.catch_up.waits && std::ranges::any_of(t.s.endpoints, is_unjudged)) return false;
    const bool has_stopgap = lacks_site(t.s, t.c) && !none_fit(t.s);
    return !has_stopgap || (state.share > 0 && !catches_up(t.s, t.c, e));
}

void use_at_once(Turn& t, EndpointIndex e, const std::string& because) {
    EndpointState& state = t.s.endpoints[e];
    state.delays.last_resort = true;
    state.assessment =
        has_risen(t.s, t.c, e) ? risen_assessment(t.s, t.c, e) : reached_assessment(t.s, t.c, e);
    end_damping(t, e);
    if (std::exchange(state.delays.last_resort_told, true)) return;
    t.because(e, because + ", so " + t.datacenter(e) +
                     " is used at once, without the usual wait after a failure");
    t.say(Change::endpoint_pressed, Severity::warning, t.why).datacenter = t.datacenter(e);
}

void keep_in_use(Turn& t, EndpointIndex e) {
    EndpointState& state = t.s.endpoints[e];
    state.delays.last_resort = true;
    if (state.work.verdict == Readiness::ready) state.assessment = working_assessment(t.s, t.c, e);
    if (state.work.verdict == Readiness::unready) state.assessment = risen_assessment(t.s, t.c, e);
    if (state.delays.damping.suppressed) end_damping(t, e);
    if (std::exchange(state.delays.last_resort_told, true)) return;
    t.because(e, "the checks of " + t.datacenter(e) + " pass again, so the service stays there");
}

} // namespace

void use_last_resorts(Turn& t, bool needed) {
    for (EndpointState& state : t.s.endpoints) state.delays.last_resort = false;
    if (t.c.service.follows_primary()) return;
    bool any_usable = false;
    for (EndpointIndex e = 0; e < t.s.endpoints.size(); ++e) {
        const EndpointState& state = t.s.endpoints[e];
        const bool is_needed = needed || is_needed_by_branch(t, e);
        if (!state.fit && (is_needed || state.brake.fills_floor) && may_be_last_resort(t, e))
            use_at_once(t, e, is_needed ? "no other site is healthy" : "too many sites would be out");
        any_usable |= state.fit || state.delays.last_resort;
    }
    // Delays hold back a return. They are no reason to leave for another site that has recovered sooner.
    for (EndpointIndex e = 0; e < t.s.endpoints.size(); ++e) {
        const EndpointState& state = t.s.endpoints[e];
        if (state.delays.last_resort || state.excluded || !(any_usable || state.delays.last_resort_told))
            continue;
        if (keeps_clients(t, e)) keep_in_use(t, e);
    }
}

bool move_needs_approval(const ServiceState& s, const ServiceContext& c, EndpointIndex to) {
    if (!s.latch.active || s.latch.active == to || s.endpoints[*s.latch.active].excluded) return false;
    const Switch draft{
        .origin = {SwitchCause::site_down}, .from = c.datacenter(*s.latch.active), .to = c.datacenter(to)};
    return s.running || !needs_operator(blockers(GateStep::start, draft, {s, c, {}})).empty();
}

std::vector<Candidate> in_best_class(std::vector<Candidate> list, const ServiceState& s,
                                     const ServiceContext& c) {
    if (!is_ranked(c.service)) return list;
    const auto is_available = [&](const Candidate& k) {
        return k.usable && k.answers() && !move_needs_approval(s, c, k.endpoint);
    };
    SiteClass best = SiteClass::long_dead;
    for (const Candidate& k : list)
        if (const SiteClass its = s.endpoints[k.endpoint].rank.settled; its < best && is_available(k))
            best = its;
    const auto is_long_dead = [](const EndpointState& e) { return e.rank.current == SiteClass::long_dead; };
    if (best == SiteClass::long_dead ||
        (best == SiteClass::failing && std::ranges::none_of(s.endpoints, is_long_dead)))
        return list;
    for (Candidate& k : list) k.usable = s.endpoints[k.endpoint].rank.current <= best && is_available(k);
    return list;
}

} // namespace fairway::policies
