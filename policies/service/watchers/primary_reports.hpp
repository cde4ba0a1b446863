// These functions report what the stages of the primary have newly found (L13, L14). They compare a decision
// with the state, so they are called before it is applied.
#pragma once

#include "policies/service/decided.hpp"

namespace fairway::policies {

/// Reports a split brain, a refused claim and another history.
Notes report_claims(const FollowedSite& d, const ServiceState& s, const ServiceContext& c,
                    std::span<const SiteClaim> claims);
/// Reports a partial failure of the followed site, and a database there that cannot be read.
Notes report_site_faults(const FollowedSiteHealth& d, const ServiceState& s, const ServiceContext& c);

} // namespace fairway::policies
