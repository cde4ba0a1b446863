// The part of check-config --verify that is about other things than targets: receivers of alerts, and
// sections that it cannot try.
#pragma once

#include "policies/preview/verification.hpp"

namespace fairway::ctl {

/// Sends a request to each new or changed Alertmanager. It sends no alert.
void verify_receivers(const AlertSettings& alerts, const policies::Baseline& baseline,
                      policies::VerificationResult& result);

/// `keys` are those that differ from the running configuration.
void list_untried_sections(std::span<const std::string> keys, policies::VerificationResult& result);

} // namespace fairway::ctl
