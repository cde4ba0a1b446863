// The verification of a candidate configuration: which targets have to be probed, and whether their results
// speak against it. Pure: the caller resolves names and runs the probes.
#pragma once

#include "policies/preview/baseline.hpp"
#include "policies/preview/replica.hpp"

namespace fairway::policies {

struct VerificationResult {
    struct Finding {
        std::string service{}, datacenter{}; ///< empty where the finding is about none
        std::string check{}, target{}, error{};
    };
    std::vector<Finding> failures, warnings, unverified;
    std::set<std::string> changed_services;
};

/// The aliases of the candidate whose addresses the caller has to add to the baseline, if they have any.
std::set<std::string> unresolved_aliases(const Model& candidate, const Baseline& baseline);

class Verification {
  public:
    Verification(Model candidate, Baseline baseline, const TargetFingerprint& fingerprint);

    /// The targets that have no verdict yet. A slot is also the MemberId of its observations.
    const std::set<MemberSlot>& pending() const { return pending_; }
    const ProbeSpec& spec(MemberSlot slot) const { return binding_.probes[slot]; }
    /// As for a new target of the daemon, the verdict is one pass, or `fall` other results (at least two).
    void observe(const Observation& seen);

    VerificationResult result() const; ///< once nothing is pending
    const ProbeResults& probed() const { return probed_; }

  private:
    using Findings = std::vector<VerificationResult::Finding>;

    const Baseline::Sites& running_sites(ServiceIndex s) const;
    const Baseline::Site* running_site(ServiceIndex s, EndpointIndex e) const;
    void borrow_addresses(ServiceIndex s, EndpointIndex e);
    void select_targets(ServiceIndex s, EndpointIndex e);
    bool is_cold_standby(ServiceIndex s, EndpointIndex e) const;
    std::string why_unverified(ServiceIndex s, EndpointIndex e) const;
    VerificationResult::Finding finding(ServiceIndex s, EndpointIndex e, std::optional<MemberSlot> slot,
                                        std::string error) const;
    Findings unverified(ServiceIndex s, EndpointIndex e) const;
    Findings programs_passed(ServiceIndex s, EndpointIndex e) const;
    Findings faults(ServiceIndex s, EndpointIndex e, bool decisive) const;
    Findings changed_roles(ServiceIndex s, std::span<const EndpointCondition> after) const;
    void judge_service(ServiceIndex s, const EndpointJudge& judge, VerificationResult& result) const;

    Model model_;
    Baseline baseline_;
    Binding binding_;
    std::vector<TargetCondition> targets_; ///< by slot
    std::set<MemberSlot> changed_, pending_;
    std::map<MemberSlot, unsigned> results_; ///< how many each has had
    ProbeResults probed_;
    std::set<MemberSlot> starved_; ///< This process never had the resources to probe them.
    Instant progress_{};           ///< The last result that was about a target came then.
};

} // namespace fairway::policies
