// What the answer of a service means for its clients, by the checks alone. The alarms, the status and the
// reports of downtime all read these functions, and no decision does.
#pragma once

#include "policies/service/service.hpp"

#include <optional>
#include <string>

namespace fairway::policies {

struct ClientFailure {
    Instant since;                   ///< The first probe of the failure began then.
    std::optional<Instant> database; ///< It is unset if only the application fails.
};

/// Returns the failure that a client would meet in this site. Replication lag is none.
std::optional<ClientFailure> failure_for_clients(const ServiceState& s, const ServiceContext& c,
                                                 EndpointIndex e);
/// The site is in the answer, and has such a failure.
bool fails_clients(const ServiceState& s, const ServiceContext& c, EndpointIndex e);
/// DNS answers with an error, or in a site of the answer the latest probe of the application has got a bad
/// response, or the database is known to be stopped. Silence shows none of that.
bool is_failure_seen(const ServiceState& s, const ServiceContext& c);
/// "ns2 and ns3 cannot reach the database in east", of the sites in the answer. It may be empty.
std::string unreachable_text(const ServiceState& s, const ServiceContext& c);
/// The followed database has lost its role, and another one has it.
bool primary_has_left(const ServiceState& s, const ServiceContext& c, EndpointIndex e);
/// Each site of the answer has a database that claims the role, whether or not it is followed.
bool answers_only_primaries(const ServiceState& s, const ServiceContext& c);
/// DNS answers with an error or with the page of `on_all_down`, in place of any site.
bool answer_is_error(const ServiceState& s, const ServiceContext& c);

/// All sites in rotation have persistent errors (L2a).
struct SharedErrors {
    const MemberState* worst = nullptr;
    Instant since{};
    bool go_on = false; ///< The worst target is still above half its limit.
};
std::optional<SharedErrors> errors_everywhere(const ServiceState& s, const ServiceContext& c);

} // namespace fairway::policies
