// A name for the readers of a database has a check with `role: standby`. Its primary is no fault: it stays
// out of rotation while a standby serves, and takes the readers otherwise (L7).
#pragma once

#include "policies/service/service.hpp"

namespace fairway::policies {

/// A check of the endpoint asks for a standby, and has found the primary.
bool has_readers_primary(const ServiceContext& c, EndpointIndex e);

/// The endpoint works only through its primary, and a standby serves its clients. The endpoints without a
/// primary must have been assessed.
bool spares_primary(const ServiceState& s, const ServiceContext& c, EndpointIndex e);

} // namespace fairway::policies
