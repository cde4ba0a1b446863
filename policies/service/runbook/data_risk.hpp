// These functions tell what a switch would cost in data (L16).
#pragma once

#include "policies/service/stage.hpp"

namespace fairway::policies {

/// What a successful fence changes in the judgement of the data (L17a).
struct Leeway {
    std::optional<Duration> beyond_bound{}; ///< The lag may exceed G2's bound by so much. Unset: `max_lag` applies.
    Instant writes_ended = Instant::max();
};

/// Why promoting `to` by itself would put data at risk (L16); empty: it would not, or nothing reports a lag.
std::optional<std::string> rpo_guard(const ServiceState& s, const ServiceContext& c, EndpointIndex to,
                                     const Leeway& leeway = {});
/// The standby's lag was measured against the primary that is followed now.
bool follows_present_primary(const ServiceState& s, const MemberState& m);
/// What promoting `to` would lose, as far as it is known, whoever decides it; empty: nothing worth a word.
std::string loss_of(const ServiceState& s, const ServiceContext& c, EndpointIndex to);
/// How old the data are that a switch to this site would go on with. Empty: it moves no data.
std::string data_text(const ServiceState& s, const ServiceContext& c, EndpointIndex to);
/// The worst lag of the members that count (policies/service/runbook/site_data.hpp).
std::optional<Duration> lag_of(const ServiceState& s, const ServiceContext& c, EndpointIndex e);
/// One of them is known to be further behind than allowed.
bool lag_exceeds(const ServiceState& s, const ServiceContext& c, EndpointIndex to);
/// Begin of the first probe that no longer saw the primary where it was; nullopt while a member still says
/// primary.
std::optional<Instant> primary_lost(const ServiceContext& c, EndpointIndex e);

} // namespace fairway::policies
