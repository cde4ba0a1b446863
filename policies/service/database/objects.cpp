#include "policies/service/database/objects.hpp"

#include "config/message.hpp"
#include "policies/service/database/followers.hpp"
#include "policies/service/sites/eligibility.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// Clients leave `e` only with an approval or a promotion. Before the first choice that holds for all.
bool needs_switch_to_leave(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    const Service& service = c.service;
    if (const Switch* w = moving_switch(s, c); w && w->to == c.datacenter(e)) return true;
    const bool by_switch = service.guarded || service.follows_primary() ||
                           service.failover == Service::Failover::approval || !service.hooks.empty();
    return service.outlives_objects() && by_switch && seat(s, c).value_or(e) == e;
}

/// An endpoint without a verdict counts unless `drained` is answered now, so that a start ends no drain. One
/// that cannot be probed may never get a verdict.
bool can_replace(const ServiceState& s, const ServiceContext& c, EndpointIndex other, EndpointIndex drained) {
    const EndpointState& state = s.endpoints[other];
    if (drain_depends_on_others(s, c, other) || state.excluded) return false;
    if (could_serve(s, c, other)) return true;
    const auto is_unknown = [](const MemberState& m) {
        return looked_at(m) && (m.health.unknown_since || m.health.last.about_us());
    };
    if (!state.fit && c.any_needed_member(other, is_unknown)) return false;
    return state.readiness == Readiness::undecided && !c.service.endpoints[other].addresses.empty() &&
           (s.plan.undecided || std::ranges::count(s.plan.choices, drained, &Choice::endpoint) == 0);
}

} // namespace

std::string move_first_text(const Service& service, const std::string& datacenter) {
    return "the service uses " + datacenter + ". Move it first: fairwayctl switch " +
           shell_word(service.title()) + " --to DATACENTER";
}

bool drain_depends_on_others(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    return c.service.endpoints[e].requested_weight == 0U && !needs_switch_to_leave(s, c, e);
}

std::string why_drain_waits(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    const Endpoint& endpoint = c.service.endpoints[e];
    if (endpoint.requested_weight != 0U) return {};
    const std::string waits = "the drain of " + endpoint.source() + " waits, because ";
    if (needs_switch_to_leave(s, c, e)) return waits + move_first_text(c.service, c.datacenter(e));
    if (c.service.follows_primary()) return {}; // a standby has no clients
    const auto is_served = [&](const Policy& policy) {
        for (EndpointIndex other = 0; other < s.endpoints.size(); ++other)
            if (includes(policy, other) && can_replace(s, c, other, e)) return true;
        return !includes(policy, e);
    };
    bool served = is_served(c.service.policy);
    each_strict_branch(c.service.policy, [&](const Branch& branch) { served &= is_served(branch.policy); });
    return served ? "" : waits + "no other datacenter can serve";
}

std::string caused_by_deletion(const ServiceContext& c, EndpointIndex e) {
    std::string object;
    bool database_fails = false;
    each_in_group(c, e, [&](const ServiceContext& its, EndpointIndex there) {
        const Endpoint& endpoint = its.service.endpoints[there];
        const Assessment a = assess(its.service, endpoint, its.bound[there], its.members, Measure::verdict);
        database_fails |= a.stateful == Readiness::unready && !c.service.follows_primary();
        const bool explains = endpoint.deleted || endpoint.recreated || endpoint.vacant;
        if (explains && a.application != Readiness::ready)
            object = endpoint.vacant ? "no object has joined " + its.service.title() + " there"
                                     : endpoint.source() + " was deleted";
    });
    if (object.empty() || database_fails) return {};
    return "the application in " + c.datacenter(e) + " may fail only because " + object;
}

AnswerPlan without_released(AnswerPlan plan, const ServiceState& s, const ServiceContext& c) {
    if (!c.service.outlives_objects() || plan.choices.size() != 1) return plan;
    const EndpointIndex e = plan.choices.front().endpoint;
    if (e == no_endpoint) return plan;
    const Endpoint& endpoint = c.service.endpoints[e];
    const bool fails = s.endpoints[e].assessment.application == Readiness::unready;
    const bool released =
        (endpoint.deleted && fails) || ((endpoint.object || endpoint.vacant) && endpoint.addresses.empty());
    return released ? AnswerPlan{.undecided = plan.undecided} : plan;
}

} // namespace fairway::policies
