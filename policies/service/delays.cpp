#include "policies/service/delays.hpp"

#include "config/sentence.hpp"
#include "policies/service/disputed_sites.hpp"
#include "policies/service/divergence.hpp"
#include "policies/service/early_use.hpp"
#include "policies/service/ranking.hpp"
#include "policies/service/runbook/shared_database.hpp"
#include "policies/service/working.hpp"
#include "policies/timeouts.hpp"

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
        if (!state.excluded && state.rank.settled == SiteClass::working && !is_stopgap(t.c.service, other))
            return false;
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

/// Damping delays a return, and a last resort has returned. The other nodes are told.
void end_damping(Turn& t, EndpointIndex e) {
    EndpointState& state = t.s.endpoints[e];
    if (state.fit || (!state.delays.damping.returned && !state.delays.damping.suppressed)) return;
    if (t.c.votes) t.out.message.holds.push_back({t.c.service.title(), t.datacenter(e)});
    state.delays.end_damping();
    t.noted = true;
    t.due(t.c.now.mono + 1ms);
}

/// With three or more locations, an outage counts only for the node that has seen it without a majority
/// (L27).
void review_lone_outage(Turn& t, EndpointIndex e) {
    EndpointState& state = t.s.endpoints[e];
    const bool has_third_location = t.c.votes && t.c.votes->places.nodes.size() >= 3;
    const auto connected =
        has_third_location && t.c.votes->hears_most_places() ? t.c.votes->majority_since : std::nullopt;
    if (state.work.verdict == Readiness::unready) {
        const bool is_agreed = connected && t.c.now.mono >= *connected + majority_counts_after;
        state.delays.is_lone = has_third_location && !is_agreed;
        if (connected && !is_agreed) t.due(*connected + majority_counts_after);
    } else if (state.delays.is_lone && state.work.verdict == Readiness::ready &&
               (connected || !has_third_location)) {
        state.delays.is_lone = false;
        state.delays.damping = {.brief = true};
        state.planned = t.noted = true;
    }
}

/// Some check of the application fails a fifth of its probes on every target that gets clients.
bool struggles(const ServiceContext& c, EndpointIndex e) {
    return std::ranges::any_of(c.bound[e].application, [&](const BoundCheck& b) {
        bool any = false;
        for (const MemberSlot slot : b.members) {
            const MemberState& m = c.members[slot];
            if (m.health.verdict() != Readiness::ready) continue;
            if (!m.health.recent.fail_at(std::min(0.2, m.spec.check->max_failure_rate.value_or(1))))
                return false;
            any = true;
        }
        return any && b.should_pass;
    });
}

/// A site that has flapped is better than those that fail now.
bool all_eligible_struggle(const Turn& t) {
    bool any = false;
    for (EndpointIndex e = 0; e < t.s.endpoints.size(); ++e) {
        if (!t.s.endpoints[e].fit || is_stopgap(t.c.service, e)) continue;
        if (!struggles(t.c, e)) return false;
        any = true;
    }
    return any;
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
    if (!std::exchange(state.delays.last_resort_told, true))
        t.because(e, "the checks of " + t.datacenter(e) + " pass again, so the service stays there");
}

} // namespace

bool is_latched(const Turn& t, EndpointIndex e) {
    if (!std::holds_alternative<ActivePassive>(t.c.service.policy)) return false;
    const auto& group = t.c.service.group;
    if (t.s.latch.active == e || !group || !t.c.model.groups[*group].ordered || t.c.all.empty())
        return t.s.latch.active == e;
    const ServiceIndex leader = t.c.model.groups[*group].services.front();
    const auto place = t.c.all[leader].latch.active;
    return place &&
           t.c.model.services[leader].endpoints[*place].datacenter == t.c.service.endpoints[e].datacenter;
}

void review_outage(Turn& t, EndpointIndex e) {
    EndpointState& state = t.s.endpoints[e];
    Delays& delays = state.delays;
    if (state.work.verdict == Readiness::unready && !delays.failing_since) {
        const MemberState* m = culprit(t.c.bound[e], t.c.members);
        delays.failing_since = m ? m->health.first_failed.value_or(t.c.now.mono) : t.c.now.mono;
        if (state.fit) delays.damping.note_departure(t.c.now.mono);
        // An outage that a restart has interrupted is older than this node's probes.
        if (state.since == Instant{} && state.out_since) delays.failing_since = state.out_since;
    }
    review_lone_outage(t, e);
    if (state.work.verdict != Readiness::ready || !delays.failing_since) return;
    const Instant began = *std::exchange(delays.failing_since, std::nullopt);
    if (!state.planned) delays.damping.note_outage(t.c.now.mono - began);
}

bool waits_only_for_damping(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    bool waits = false, works = true;
    each_in_group(c, e, [&](const ServiceContext& its, EndpointIndex there) {
        const auto index = static_cast<ServiceIndex>(&its.service - c.model.services.data());
        const EndpointState& state = (index == s.index ? s : c.all[index]).endpoints[there];
        const bool is_held =
            state.delays.damping.suppressed && state.readiness == Readiness::ready && state.share > 0;
        waits |= is_held;
        works &= is_held || state.fit || state.excluded;
    });
    return waits && works;
}

bool is_damped(Turn& t, EndpointIndex e) {
    EndpointState& state = t.s.endpoints[e];
    if (state.delays.held_until && t.c.now.mono >= *state.delays.held_until) state.delays.held_until.reset();
    // A site that the service has never left does not return, and under `follow` health moves no traffic.
    if (is_latched(t, e) || t.c.service.follows_primary()) {
        t.noted |= state.delays.end_suppression();
        return false;
    }
    if (state.delays.damping.suppressed && all_eligible_struggle(t) && !struggles(t.c, e)) end_damping(t, e);
    const bool was_suppressed = state.delays.damping.suppressed;
    if (state.delays.held_until && state.readiness == Readiness::ready) {
        t.due(*state.delays.held_until);
        state.delays.damping.suppressed = true;
        // Without outages of its own, this node adds no time to that of the others.
        state.delays.damping.brief |= !state.delays.damping.returned;
        t.noted |= !was_suppressed;
        return true;
    }
    const bool returns =
        state.was_fit && !state.fit && (was_suppressed || (state.out_since && !state.planned));
    if (!returns) return false;
    const Instant since = state.work.since.value_or(t.c.now.mono);
    t.noted |= lets_return(state.delays.damping, since, t.c.now.mono) || !was_suppressed;
    if (!state.delays.damping.suppressed) return false;
    t.due(since + state.delays.damping.calm_needed());
    if (was_suppressed) return true;
    const std::string text = t.datacenter(e) + " stays out of rotation: " + suppressed_text(t.c, state);
    t.say(Change::endpoint_suppressed, Severity::warning, text).datacenter = t.datacenter(e);
    return true;
}

std::string suppressed_text(const ServiceContext& c, const EndpointState& state) {
    const Instant calm = state.work.since.value_or(c.now.mono) + state.delays.damping.calm_needed();
    const bool is_held_longer = state.delays.held_until > calm + 1min;
    const Duration needed = is_held_longer ? calm_after : state.delays.damping.calm_needed();
    const Duration left = std::max(calm, state.delays.held_until.value_or(calm)) - c.now.mono;
    return "its checks are flapping. It returns after " + std::to_string(needed / 1min) +
           " minutes without a failure (" + brief(std::max(left, Duration{})) + " left)";
}

void use_last_resorts(Turn& t, bool needed) {
    for (EndpointState& state : t.s.endpoints) state.delays.last_resort = false;
    if (t.c.service.follows_primary()) return;
    bool any_usable = false;
    for (EndpointIndex e = 0; e < t.s.endpoints.size(); ++e) {
        const EndpointState& state = t.s.endpoints[e];
        const bool is_needed = needed || is_needed_by_branch(t, e);
        if (!state.fit && (is_needed || state.brake.replaces_dead) && may_be_last_resort(t, e))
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

bool lacks_site(const ServiceState& s, const ServiceContext& c) {
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e)
        if (s.endpoints[e].fit && !is_stopgap(c.service, e)) return false;
    return true;
}

bool is_stopgap(const Service& service, EndpointIndex e) {
    if (!service.endpoints[e].unchecked) return false;
    const auto* policy = std::get_if<ActivePassive>(&service.policy);
    return policy ? policy->order.size() > 1 && policy->order.back() == e : service.endpoints[e].backup;
}

} // namespace fairway::policies
