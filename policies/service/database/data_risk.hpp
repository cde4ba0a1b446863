// These functions tell what a switch would cost in data (L16).
#pragma once

#include "policies/service/database/data_loss.hpp"
#include "policies/service/stage.hpp"

namespace fairway::policies {

/// Why promoting `to` by itself would put data at risk (L16); empty: it would not, or nothing reports a lag.
std::optional<std::string> rpo_guard(const ServiceState& s, const ServiceContext& c, EndpointIndex to);
/// The standby's lag was measured against the primary that is followed now.
bool follows_present_primary(const ServiceState& s, const MemberState& m);
/// What promoting `to` would lose, as far as it is known, whoever decides it; empty: nothing worth a word.
std::string loss_of(const ServiceState& s, const ServiceContext& c, EndpointIndex to);
/// How old the data are that a switch to this site would go on with. Empty: it moves no data.
DataLoss data_loss(const ServiceState& s, const ServiceContext& c, EndpointIndex to, bool two_primaries);
/// The worst lag of the members that count (policies/service/database/site_data.hpp).
std::optional<Duration> lag_of(const ServiceState& s, const ServiceContext& c, EndpointIndex e);
/// One of them is known to be further behind than allowed.
bool lag_exceeds(const ServiceState& s, const ServiceContext& c, EndpointIndex to);

} // namespace fairway::policies
