// The nodes of a cluster tell each other which endpoints they answer before the delays have ended, because a
// node that has started or was away cannot know why (L10). These reports are not stored.
#pragma once

#include "policies/service/service.hpp"

namespace fairway::policies {

/// The key of a report is this, followed by the title of the service.
inline constexpr std::string_view early_use_key = "early/";

/// Its tag is the datacenter, and its order the EarlyUse that was last told.
SharedDocument early_use_document(const ServiceState& s, const ServiceContext& c, EndpointIndex e);
void share_early_uses(Turn& t); ///< those that have changed

/// Whether a connected node reports this use of the endpoint.
bool is_used_early_elsewhere(const ServiceContext& c, EndpointIndex e, EarlyUse use);

} // namespace fairway::policies
