#include "policies/teams/regressions.hpp"

#include "policies/choose/selection.hpp"
#include "policies/service/overrides/overrides.hpp"
#include "policies/service/overrides/steering.hpp"

#include <algorithm>

namespace fairway::policies {
namespace {

Baseline baseline_of_probed(const ProbedModel& probed) {
    const Binding binding = bind(probed.model);
    std::vector<TargetCondition> targets;
    for (const ProbeSpec& spec : binding.probes) {
        const auto seen = probed.results.find(probe_id(spec));
        const bool works = seen != probed.results.end() && seen->second.outcome != Outcome::fail &&
                           seen->second.outcome != Outcome::unknown;
        targets.push_back({works ? Condition::works : Condition::fails});
    }
    const EndpointJudge judge(probed.model, binding, targets);
    Baseline baseline;
    for (ServiceIndex s = 0; s < probed.model.services.size(); ++s) {
        const Service& service = probed.model.services[s];
        for (std::size_t i = 0; i < service.endpoints.size(); ++i) {
            const auto e = static_cast<EndpointIndex>(i);
            baseline.services[service.title()][probed.model.datacenter_of(service, e).name].is =
                judge.of(s, e);
        }
    }
    return baseline;
}

} // namespace

Verification verification_of_all(const Model& model, Baseline baseline) {
    return {model, std::move(baseline), [](const ProbeSpec&) { return std::string(); }};
}

VerificationResult compare_probed(const ProbedModel& before, const ProbedModel& after) {
    Verification verification = verification_of_all(after.model, baseline_of_probed(before));
    for (const MemberSlot slot : std::set(verification.pending())) {
        const auto result = after.results.find(probe_id(verification.spec(slot)));
        if (result == after.results.end()) continue; // This machine lacked the resources for it.
        Observation seen = result->second;
        seen.member = slot;
        while (verification.pending().contains(slot)) verification.observe(seen);
    }
    return verification.result();
}

FailingEndpoints failing_endpoints(const ProbedModel& probed) {
    FailingEndpoints failing;
    const Baseline baseline = baseline_of_probed(probed);
    for (const auto& [title, sites] : baseline.services)
        for (const auto& [datacenter, site] : sites)
            if (site.is.worst() != Condition::works) failing.emplace(title, datacenter);
    return failing;
}

bool has_usable_endpoint(const Model& model, const Service& service, std::span<const Override> overrides,
                         const FailingEndpoints& failing, WallTime now) {
    const std::string title = service.title();
    const std::vector<unsigned> weights = weights_of(model, service, overrides, now);
    for (std::size_t i = 0; i < service.endpoints.size(); ++i) {
        const auto e = static_cast<EndpointIndex>(i);
        const Endpoint& endpoint = service.endpoints[e];
        const std::string& datacenter = model.datacenter_of(service, e).name;
        const Place place = place_of(model, service, title, datacenter);
        const auto is_drained = [&](const IpAddress& a) {
            return address_drain(overrides, place, a, now) != nullptr;
        };
        const bool has_target =
            endpoint.alias || endpoint.cname || !std::ranges::all_of(endpoint.addresses, is_drained);
        if (has_target && named(service, e, weights[e]) && !excludes(ruling(overrides, place, now)) &&
            !failing.contains({title, datacenter}))
            return true;
    }
    return false;
}

} // namespace fairway::policies
