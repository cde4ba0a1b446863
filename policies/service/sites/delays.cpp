#include "policies/service/sites/delays.hpp"

#include "config/sentence.hpp"
#include "policies/service/service.hpp"
#include "policies/timeouts.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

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
        state.planned = true;
    }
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
    const std::pair before(delays.damping, delays.is_lone);
    if (state.work.verdict == Readiness::unready && !delays.failing_since) {
        const MemberState* m = culprit(t.c.bound[e], t.c.members);
        delays.failing_since = m ? m->health.first_failed.value_or(t.c.now.mono) : t.c.now.mono;
        if (state.fit) delays.damping.note_departure(t.c.now.mono);
        // An outage that a restart has interrupted is older than this node's probes.
        if (state.since == Instant{} && state.out_since) delays.failing_since = state.out_since;
    }
    review_lone_outage(t, e);
    if (state.work.verdict == Readiness::ready && delays.failing_since) {
        const Instant began = *std::exchange(delays.failing_since, std::nullopt);
        if (!state.planned) delays.damping.note_outage(t.c.now.mono - began);
    }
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
        state.delays.end_suppression();
        return false;
    }
    const bool was_suppressed = state.delays.damping.suppressed;
    if (state.delays.held_until && state.readiness == Readiness::ready) {
        t.due(*state.delays.held_until);
        state.delays.damping.suppressed = true;
        // Without outages of its own, this node adds no time to that of the others.
        state.delays.damping.brief |= !state.delays.damping.returned;
        return true;
    }
    const bool returns =
        state.was_fit && !state.fit && (was_suppressed || (state.out_since && !state.planned));
    if (!returns) return false;
    const Instant since = state.work.since.value_or(t.c.now.mono);
    lets_return(state.delays.damping, since, t.c.now.mono);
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

void end_damping(Turn& t, EndpointIndex e) {
    EndpointState& state = t.s.endpoints[e];
    if (state.fit || (!state.delays.damping.returned && !state.delays.damping.suppressed)) return;
    if (t.c.votes) t.out.message.holds.push_back({t.c.service.title(), t.datacenter(e)});
    state.delays.end_damping();
    t.due(t.c.now.mono + 1ms);
}

} // namespace fairway::policies
