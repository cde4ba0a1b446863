// A node that has never listed a Kubernetes cluster lacks the endpoints there. The other nodes report which
// of them are active, so that it serves no standby in their place (G8). These reports are not stored.
#pragma once

#include "policies/service/service.hpp"

namespace fairway::policies {

/// The key of a report is this, followed by the title of the service.
inline constexpr std::string_view active_site_key = "active/";

/// Its tag is the active datacenter, or empty unless that is certain and has the addresses of an object.
SharedDocument active_site_document(const ServiceState& s, const ServiceContext& c);
void share_active_site(Turn& t); ///< if it has changed

/// Whether the service must not be answered, because the object of its active site is still unknown here.
bool awaits_active_site(const ServiceState& s, const ServiceContext& c);
/// Closes the service while that is so, and gives it the site once the object has arrived.
void follow_active_site(Turn& t);

} // namespace fairway::policies
