// What probes still show about a service whose checks have never passed since a reload (L20).
#pragma once

#include "policies/service/service.hpp"

namespace fairway::policies {

/// The alarm `checks_never_passed` is raised.
bool has_wrong_checks(const ServiceState& s);
/// The last `fall` probes of each of its targets were refused or have timed out.
bool is_unreachable(const ServiceContext& c, EndpointIndex e);
/// It has become unreachable since the alarm, so the checks do not explain it.
bool has_failed_under_wrong_checks(const ServiceState& s, const ServiceContext& c, EndpointIndex e);

} // namespace fairway::policies
