// The stage that keeps automation from taking too many endpoints of a service out at once (L9).
#include "policies/health/brake.hpp"
#include "config/sentence.hpp"
#include "policies/service/service.hpp"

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

void pull_brake(Turn& t) {
    if (t.c.service.follows_primary()) { // the role alone moves its traffic (L14)
        for (EndpointState& e : t.s.endpoints) e.braked = false;
        return;
    }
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
    for (EndpointIndex e = 0; e < out.size(); ++e) {
        bool brake = any_fit && (at_once[e] || (least > 1 && ruled[e])) &&
                     t.s.endpoints[e].was_fit; // with nothing fit the brake is not asked (L8)
        if (brake && !t.s.endpoints[e].braked) {
            auto& said = t.say(Change::endpoint_braked, Severity::warning,
                               t.datacenter(e) + " is unhealthy, but stays in rotation, because " +
                                   (at_once[e] ? "too many sites failed at once: "
                                               : "min_datacenters is " + std::to_string(least) + ": ") +
                                   unfit_reason(t.s, t.c, e));
            said.datacenter = t.datacenter(e);
        } else if (!brake && t.s.endpoints[e].braked && !t.s.endpoints[e].fit)
            t.because(e, t.datacenter(e) + " is now out of rotation: " + unfit_reason(t.s, t.c, e));
        expect(!brake || !t.s.endpoints[e].excluded, "the brake keeps no site that an operator took out");
        t.s.endpoints[e].braked = brake;
    }
    if (auto due = brake_due(out, t.c.model.brake, t.c.now.mono)) t.due(*due);
}

} // namespace fairway::policies
