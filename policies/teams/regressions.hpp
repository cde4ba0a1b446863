// Judges a team's write by the failure rules of `check-config --verify`. Pure: the caller runs the probes.
#pragma once

#include "policies/command.hpp"
#include "policies/preview/verification.hpp"

namespace fairway::policies {

/// A model with only the services that a write changes, and the results of all its targets.
struct ProbedModel {
    Model model; ///< an `alias` has its addresses
    ProbeResults results;
};

/// A verification in which every target of the model is pending.
Verification verification_of_all(const Model& model, Baseline baseline = {});

/// Both sides are probed at the write, so no result of the engine is needed, and none of these reaches it.
VerificationResult compare_probed(const ProbedModel& before, const ProbedModel& after);

/// Pairs of a service's title and a datacenter.
using FailingEndpoints = std::set<std::pair<std::string, std::string>>;
FailingEndpoints failing_endpoints(const ProbedModel& probed);

/// Whether an endpoint could get clients: it has an address and a weight, does not fail, and no override
/// excludes it.
bool has_usable_endpoint(const Model& model, const Service& service, std::span<const Override> overrides,
                         const FailingEndpoints& failing, WallTime now);

} // namespace fairway::policies
