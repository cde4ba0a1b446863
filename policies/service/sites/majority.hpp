// Whether the store of a strongly consistent service keeps its majority without some datacenters. It only
// informs operators: no decision depends on it.
#pragma once

#include "policies/majority_risk.hpp"
#include "policies/service/service.hpp"

#include <set>

namespace fairway::policies {

/// Unset: a majority remains, no voter would stop, or the checks do not show one store with a quorum.
std::optional<MajorityRisk> majority_risk_of(const ServiceContext& c, const std::set<std::string>& stopped);

/// Describes the first risk, and counts the others. There must be one.
std::string majority_warning(std::span<const MajorityRisk> risks, const std::set<std::string>& stopped);

} // namespace fairway::policies
