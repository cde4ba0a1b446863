#include "policies/preview/baseline.hpp"

#include "config/fingerprint.hpp"
#include "policies/engine/engine.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// A target in its hold-down works. So does one of which nothing real is known, after a start or in a drill,
/// because a change must not pass for that reason.
TargetCondition running_condition(const MemberReport& m, const Check& check, const Report& report) {
    using enum Condition;
    const bool simulated = report.drill && report.drill->running && report.drill->datacenter == m.datacenter;
    if (simulated) return {};
    if (!m.last)
        return m.verdict == Readiness::unready ? TargetCondition{fails, false, "it is unhealthy"}
                                               : TargetCondition{};
    const std::string error = reason_with_id(m.last->reason, m.last->detail);
    if (m.last->outcome == Outcome::unknown) return {unreadable, false, error};
    const bool stumbles = m.verdict == Readiness::ready && !m.held && m.fails < check.timing.fall;
    if (m.last->outcome == Outcome::fail && !stumbles) return {fails, false, error};
    const bool primary = m.last->facts->role == Role::primary;
    if (m.requirements != Readiness::ready && !m.recovers) return {responds, primary, m.unmet};
    return {works, primary};
}

MemberState member_in_condition(const ProbeSpec& spec, const TargetCondition& target) {
    MemberState m{.spec = spec};
    if (target.condition == Condition::fails) m.health.works.verdict = Readiness::unready;
    if (target.condition < Condition::responds) return m;
    m.health.works = {.verdict = Readiness::ready, .passes = 1};
    m.health.meets.verdict = target.condition == Condition::works ? Readiness::ready : Readiness::unready;
    m.health.keeps_up.verdict = Readiness::ready;
    if (target.primary) m.health.claim.role = Role::primary;
    return m;
}

Condition tier_condition(Readiness verdict, Readiness passing) {
    if (verdict == Readiness::ready) return Condition::works;
    if (passing == Readiness::ready) return Condition::responds;
    return passing == Readiness::unready ? Condition::fails : Condition::unreadable;
}

void add_baseline_sites(Baseline& baseline, const Model& model, const Report& report,
                        const EndpointJudge& judge) {
    for (ServiceIndex s = 0; s < model.services.size(); ++s) {
        const ServiceReport& service = report.services[s];
        for (EndpointIndex e = 0; e < model.services[s].endpoints.size(); ++e) {
            const Endpoint& endpoint = model.services[s].endpoints[e];
            const EndpointReport& r = service.endpoints[e];
            baseline.services[service.name][r.datacenter] = {
                .is = judge.of(s, e),
                .drained = r.excluded && !r.ordered.empty(),
                .active = service.followed && service.followed->datacenter == r.datacenter,
                .routed_host = endpoint.routed_host};
            if (endpoint.borrows() && !endpoint.addresses.empty())
                baseline.addresses[endpoint.source()].insert(endpoint.addresses.begin(),
                                                             endpoint.addresses.end());
        }
    }
}

} // namespace

Condition EndpointCondition::worst() const {
    return std::min(application.value_or(Condition::works), stateful.value_or(Condition::works));
}

EndpointJudge::EndpointJudge(const Model& model, const Binding& binding,
                             std::span<const TargetCondition> targets)
    : model_(model), binding_(binding) {
    members_.reserve(targets.size());
    for (MemberSlot slot = 0; slot < targets.size(); ++slot)
        members_.push_back(member_in_condition(binding.probes[slot], targets[slot]));
}

EndpointCondition EndpointJudge::of(ServiceIndex s, EndpointIndex e) const {
    const Service& service = model_.services[s];
    const Endpoint& endpoint = service.endpoints[e];
    const BoundEndpoint& bound = binding_.services[s][e];
    const Assessment verdict = assess(service, endpoint, bound, members_, Measure::verdict);
    const Assessment passing = assess(service, endpoint, bound, members_, Measure::passing);
    EndpointCondition is;
    if (!bound.application.empty() || endpoint.borrows())
        is.application = tier_condition(verdict.application, passing.application);
    if (!bound.stateful.empty()) is.stateful = tier_condition(verdict.stateful, passing.stateful);
    for (const BoundCheck& check : bound.stateful)
        for (const MemberSlot slot : check.members)
            is.primary |= check.should_pass && members_[slot].health.claim.role == Role::primary;
    return is;
}

std::string receiver_id(const AlertTarget& target) {
    return TextHash().add(target.url).add(target.token_file).add(target.ca_file).hex();
}

Baseline baseline_of(const Engine& engine, const TargetFingerprint& fingerprint, Now now) {
    const Report report = engine.report(now);
    Baseline baseline;
    for (const auto* targets : {&engine.model().alerts.alertmanagers, &engine.model().alerts.webhooks})
        for (const AlertTarget& target : *targets) baseline.receivers.insert(receiver_id(target));
    std::map<std::string, TargetCondition> by_key;
    for (MemberSlot slot = 0; slot < report.members.size(); ++slot) {
        const MemberReport& m = report.members[slot];
        const ProbeSpec& spec = engine.members()[slot].spec;
        const TargetCondition is = running_condition(m, *spec.check, report);
        by_key[spec.key()] = is;
        if (const std::string id = fingerprint(spec); !id.empty()) baseline.targets[id] = is;
        if (m.lag && spec.port != 0) baseline.lags[m.target] = *m.lag;
    }
    const Binding binding = bind(engine.model());
    std::vector<TargetCondition> targets;
    for (const ProbeSpec& spec : binding.probes) targets.push_back(by_key[spec.key()]);
    add_baseline_sites(baseline, engine.model(), report, EndpointJudge(engine.model(), binding, targets));
    return baseline;
}

} // namespace fairway::policies
