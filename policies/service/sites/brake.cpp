#include "policies/service/sites/brake.hpp"

#include "config/sentence.hpp"
#include "policies/health/brake.hpp"
#include "policies/service/service.hpp"
#include "policies/service/sites/divergence.hpp"
#include "policies/service/sites/eligibility.hpp"
#include "policies/service/sites/site_facts.hpp"
#include "policies/service/sites/working.hpp"

#include <algorithm>

namespace fairway::policies {

/// Name servers of a cluster learn of a failure some moments apart. What failed within 3 s counts as one
/// moment, and goes in the order of the configuration, so that all of them keep the same endpoints (L23).
static void count_together(std::vector<std::optional<Instant>>& out) {
    constexpr Duration one_moment = 3s;
    std::vector<std::optional<Instant>*> order;
    for (auto& since : out)
        if (since) order.push_back(&since);
    std::ranges::sort(order, {}, [](auto* since) { return **since; });
    Instant first = Instant::min();
    for (auto* since : order) {
        if (first == Instant::min() || **since - first > one_moment) first = **since;
        *since = first;
    }
}

/// An endpoint that never was in has been out for longer than any that was, also after a restart.
static Instant out_longest(const Turn& t) {
    Instant longest = t.s.born - t.c.model.brake.within;
    for (const EndpointState& e : t.s.endpoints)
        if (e.was_fit && e.out_since) longest = std::min(longest, *e.out_since - 1ns);
    return longest;
}

/// Other policies answer a site that the brake keeps only if they have no healthy one.
static bool shares_with_unhealthy(const Policy& policy) {
    bool shares = false;
    each_policy(policy, [&](const Policy& p) {
        shares |= std::holds_alternative<Weighted>(p) || std::holds_alternative<Sticky>(p) ||
                  std::holds_alternative<RoundRobin>(p);
    });
    return shares;
}

/// The first site that is out, works, and only waits for its delays.
static std::optional<EndpointIndex> waiting_site(const Turn& t, const std::vector<bool>& stays) {
    for (EndpointIndex e = 0; e < stays.size(); ++e) {
        const EndpointState& state = t.s.endpoints[e];
        const bool is_out = state.out_since && !stays[e] && !t.c.service.endpoints[e].backup;
        if (is_out && state.work.verdict == Readiness::ready && state.group.verdict != Readiness::unready &&
            has_risen(t.s, t.c, e) && !catches_up(t.s, t.c, e))
            return e;
    }
    return std::nullopt;
}

/// A waiting site takes the place of a dead one among those that stay. They exchange their times, so that the
/// dead one remains out when the other has become healthy.
static void replace_dead_sites(Turn& t, std::vector<bool>& stays) {
    for (EndpointIndex e = 0; e < stays.size(); ++e) {
        EndpointState& dead = t.s.endpoints[e];
        const auto other =
            stays[e] && dead.work.verdict == Readiness::unready ? waiting_site(t, stays) : std::nullopt;
        if (!other) continue;
        stays[e] = false;
        stays[*other] = true;
        EndpointState& waiting = t.s.endpoints[*other];
        if (waiting.out_since >= dead.out_since) continue;
        std::swap(waiting.out_since, dead.out_since);
        waiting.was_fit = t.noted = true;
    }
}

/// While only last resorts are answered, the dead sites have left. The brake does not bring them back.
static void forget_dead_sites(Turn& t) {
    if (!none_fit(t.s) ||
        std::ranges::none_of(t.s.endpoints, [](auto& one) { return one.delays.last_resort; }))
        return;
    const Instant long_ago = t.c.now.mono - t.c.model.brake.within;
    for (EndpointState& state : t.s.endpoints) {
        if (state.work.verdict != Readiness::unready || !state.out_since || *state.out_since <= long_ago)
            continue;
        state.out_since = long_ago;
        t.noted = true;
    }
}

/// `latency` and `geo` send no client to a dead site that the brake keeps. Returns the waiting sites that
/// they need to reach the brake's floor, first those that have their clients back already.
static std::vector<bool> needed_for_floor(const Turn& t, std::size_t count) {
    std::vector<bool> needed(t.s.endpoints.size());
    std::size_t serving = 0;
    for (EndpointIndex e = 0; e < needed.size(); ++e) {
        const EndpointState& state = t.s.endpoints[e];
        if (t.c.service.endpoints[e].backup || state.excluded) continue;
        const bool is_back = state.delays.last_resort && state.work.verdict == Readiness::ready;
        serving += state.fit || is_back || state.readiness == Readiness::undecided;
        needed[e] = is_back && !state.fit;
    }
    for (; serving + allowed_out(count, t.c.model.brake) < count; ++serving)
        if (const auto e = waiting_site(t, needed)) needed[*e] = true;
    return needed;
}

/// The brake distrusts checks, but not what the other members of a store show (L14a).
static bool may_be_kept(const EndpointState& state) {
    return state.was_fit && !state.stall.left_behind && !state.catch_up.waits;
}

void pull_brake(Turn& t) {
    if (t.c.service.follows_primary()) { // the role alone moves its traffic (L14)
        for (EndpointState& e : t.s.endpoints) e.brake.keeps = false;
        return;
    }
    forget_dead_sites(t);
    std::vector<std::optional<Instant>> out;
    std::size_t count = 0;
    bool any_fit = false;
    const Instant longest = out_longest(t);
    for (const EndpointState& e : t.s.endpoints) {
        if (t.c.service.endpoints[out.size()].backup) { // it carries no traffic that the brake could protect
            out.emplace_back();
            continue;
        }
        out.push_back(e.out_since && !e.was_fit ? longest : e.out_since);
        count += !e.excluded;
        any_fit |= e.fit;
    }
    if (t.c.votes) count_together(out);
    const auto at_once = braked(out, count, t.c.model.brake, t.c.now.mono);
    const unsigned least = t.c.model.rules.min_datacenters;
    const auto ruled = kept(out, count, least);
    std::vector<bool> stays(out.size());
    for (EndpointIndex e = 0; e < out.size(); ++e) // With nothing fit the brake is not asked (L8).
        stays[e] = any_fit && (at_once[e] || (least > 1 && ruled[e])) && may_be_kept(t.s.endpoints[e]);
    const bool prefers_working =
        std::ranges::count(stays, true) > 0 && shares_with_unhealthy(t.c.service.policy);
    if (prefers_working) replace_dead_sites(t, stays);
    const bool fills_floor = any_fit && topological(t.c.service.policy) && !prefers_working;
    const std::vector<bool> needed = fills_floor ? needed_for_floor(t, count) : std::vector<bool>();
    for (EndpointIndex e = 0; e < out.size(); ++e) {
        EndpointState& state = t.s.endpoints[e];
        state.brake.replaces_dead = stays[e] && prefers_working && state.work.verdict == Readiness::ready &&
                                    has_risen(t.s, t.c, e) && !catches_up(t.s, t.c, e);
        state.brake.replaces_dead |= fills_floor && needed[e];
        const bool brake = stays[e] && !state.brake.replaces_dead;
        if (brake && !t.s.endpoints[e].brake.keeps) {
            auto& said = t.say(Change::endpoint_braked, Severity::warning,
                               t.datacenter(e) + " is unhealthy, but stays in rotation, because " +
                                   (at_once[e] ? "too many sites failed at once: "
                                               : "min_datacenters is " + std::to_string(least) + ": ") +
                                   unfit_reason(t.s, t.c, e));
            said.datacenter = t.datacenter(e);
        } else if (!brake && state.brake.keeps && !state.fit && !state.brake.replaces_dead)
            t.because(e, t.datacenter(e) + " is now out of rotation: " + unfit_reason(t.s, t.c, e));
        expect(!brake || !t.s.endpoints[e].excluded, "the brake keeps no site that an operator took out");
        t.noted |= state.brake.keeps != brake;
        state.brake.keeps = brake;
    }
    if (auto due = brake_due(out, t.c.model.brake, t.c.now.mono)) t.due(*due);
}

} // namespace fairway::policies
