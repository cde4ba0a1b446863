#include "policies/teams/regressions.hpp"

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

} // namespace fairway::policies
