// What the latest probes of all name servers have seen of a site, and what an operator has to find out where
// they have seen nothing. Only texts read this, and no decision does.
#pragma once

#include "policies/report/report.hpp"
#include "policies/service/service.hpp"

#include <string>
#include <vector>

namespace fairway::policies {

/// The latest probe of some name server has got a response, or a refusal, and has failed.
bool responds_badly(const MemberState& m, const ServiceContext& c);

/// The name servers whose latest probe has got no response. Empty if responds_badly().
std::vector<std::string> unreachable_from(const MemberState& m, const ServiceContext& c);

/// A database in `e` may be a running primary, although not every name server sees that.
bool has_unseen_primary(const ServiceContext& c, EndpointIndex e);

/// Empty unless the site that a failover would leave may still serve clients, unseen by the probes.
FirstCheck first_check(const ServiceState& s, const ServiceContext& c);

} // namespace fairway::policies
