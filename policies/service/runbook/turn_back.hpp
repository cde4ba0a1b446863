// The evidence for a failover whose lost datacenter returns before the promotion (L17a).
#pragma once

#include "policies/service/service.hpp"

namespace fairway::policies {

/// Whether the application of the lost datacenter has reported a failure while its database still passed.
bool returned_broken(const Switch& w, const ServiceContext& c);

/// Whether the lost datacenter has worked since the failover began, and none has turned back recently.
bool source_has_returned(const Switch& w, const ServiceState& s, const ServiceContext& c);

/// What the target has of the fenced primary's writes, by probes that began after the fence.
TargetData target_data(const Switch& w, const ServiceState& s, const ServiceContext& c);

} // namespace fairway::policies
