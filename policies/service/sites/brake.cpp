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

/// It is out, has passed `rise` probes, and only waits for its delays.
static bool is_waiting(const Turn& t, EndpointIndex e) {
    const EndpointState& state = t.s.endpoints[e];
    return state.out_since && state.work.verdict == Readiness::ready &&
           state.group.verdict != Readiness::unready && has_risen(t.s, t.c, e) && !catches_up(t.s, t.c, e);
}

/// While only last resorts are answered, the dead sites have left. The brake does not bring them back.
static void forget_dead_sites(Turn& t) {
    if (!none_fit(t.s) ||
        std::ranges::none_of(t.s.endpoints, [](auto& one) { return one.delays.last_resort; }))
        return;
    const Instant long_ago = t.c.now.mono - t.c.model.brake.of(t.c.service).within;
    for (EndpointState& state : t.s.endpoints) {
        if (state.work.verdict != Readiness::unready || !state.out_since || *state.out_since <= long_ago)
            continue;
        state.out_since = long_ago;
    }
}

/// Sets `fills_floor` of as many waiting sites as are needed to have `floor` in rotation, first of those that
/// have their clients back already. Returns how many places are left for failing sites.
static std::size_t fill_floor(Turn& t, std::size_t floor) {
    std::size_t serving = 0;
    std::vector<EndpointIndex> waiting;
    for (EndpointIndex e = 0; e < t.s.endpoints.size(); ++e) {
        const EndpointState& state = t.s.endpoints[e];
        if (t.c.service.endpoints[e].backup || state.excluded) continue;
        const bool is_back =
            state.delays.last_resort && state.work.verdict == Readiness::ready && state.share > 0;
        if (state.fit || state.readiness == Readiness::undecided) ++serving;
        else if (is_back) waiting.insert(waiting.begin(), e);
        else if (is_waiting(t, e)) waiting.push_back(e);
    }
    for (const EndpointIndex e : waiting) t.s.endpoints[e].brake.fills_floor = serving++ < floor;
    return floor - std::min(serving, floor);
}

/// Of the failing sites that would stay, keeps as many as there are places, those that have failed last.
static void limit_to(std::size_t places, std::vector<bool>& stays,
                     std::span<const std::optional<Instant>> out) {
    std::vector<EndpointIndex> order;
    for (EndpointIndex e = 0; e < stays.size(); ++e)
        if (stays[e]) order.push_back(e);
    std::ranges::stable_sort(order, {}, [&](EndpointIndex e) { return out[e]; });
    for (std::size_t k = 0; k + places < order.size(); ++k) stays[order[k]] = false;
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
    const Brake settings = t.c.model.brake.of(t.c.service);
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
    const auto at_once = braked(out, count, settings, t.c.now.mono);
    const unsigned least = t.c.model.rules.min_datacenters;
    const auto ruled = kept(out, count, least);
    std::vector<bool> stays(out.size());
    for (EndpointIndex e = 0; e < out.size(); ++e) // With nothing fit the brake is not asked (L8).
        stays[e] = any_fit && (at_once[e] || (least > 1 && ruled[e])) && may_be_kept(t.s.endpoints[e]);
    for (EndpointState& state : t.s.endpoints) state.brake.fills_floor = false;
    if (any_fit && !std::holds_alternative<ActivePassive>(t.c.service.policy)) { // that one needs one site
        const std::size_t by_share = count - std::min(count, allowed_out(count, settings));
        const std::size_t places =
            fill_floor(t, std::max<std::size_t>(by_share, std::min<std::size_t>(least, count - 1)));
        for (EndpointIndex e = 0; e < out.size(); ++e)
            stays[e] = stays[e] && !t.s.endpoints[e].brake.fills_floor;
        limit_to(places, stays, out);
    }
    for (EndpointIndex e = 0; e < out.size(); ++e) {
        EndpointState& state = t.s.endpoints[e];
        const bool brake = stays[e];
        if (brake && !t.s.endpoints[e].brake.keeps) {
            auto& said = t.say(Change::endpoint_braked, Severity::warning,
                               t.datacenter(e) + " is unhealthy, but stays in rotation, because " +
                                   (at_once[e] ? "too many sites failed at once: "
                                               : "min_datacenters is " + std::to_string(least) + ": ") +
                                   unfit_reason(t.s, t.c, e));
            said.datacenter = t.datacenter(e);
        } else if (!brake && state.brake.keeps && !state.fit && !state.brake.fills_floor)
            t.because(e, t.datacenter(e) + " is now out of rotation: " + unfit_reason(t.s, t.c, e));
        expect(!brake || !t.s.endpoints[e].excluded, "the brake keeps no site that an operator took out");
        state.brake.keeps = brake;
    }
    if (auto due = brake_due(out, settings, t.c.now.mono)) t.due(*due);
}

} // namespace fairway::policies
