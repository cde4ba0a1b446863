// Judges a team's write by the failure rules of `check-config --verify`. Pure: the caller runs the probes.
#pragma once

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

} // namespace fairway::policies
