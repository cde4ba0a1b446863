// What is wrong with a service's primary, in sentences: the same ones in the log, in alarms and in the
// status.
#pragma once

#include "policies/service/service.hpp"

#include <span>
#include <string>

namespace fairway::policies {

/// Several databases accept writes: their addresses, and which to stop.
std::string two_primaries_text(const ServiceState& s, const ServiceContext& c,
                               std::span<const EndpointIndex> primaries);

/// The database of another site than the followed one takes writes.
OperatorMessage stale_claim_text(const ServiceState& s, const ServiceContext& c, EndpointIndex second);

/// No database takes writes: where users go, and who could take over.
std::string no_primary_text(const ServiceState& s, const ServiceContext& c);

/// The followed site has the primary, and its application is down.
std::string partial_failure_text(const ServiceState& s, const ServiceContext& c, EndpointIndex e);

std::string all_excluded_text();

/// No endpoint in rotation is healthy: what DNS answers, or the healthy ones that are drained or have weight
/// 0.
OperatorMessage outage_text(const ServiceState& s, const ServiceContext& c);

/// The endpoints of the first strict branch that has no healthy one; unset: each has one.
std::optional<std::vector<EndpointIndex>> stranded_branch(const ServiceState& s, const ServiceContext& c);

/// Whether all that this node answers is in datacenters that it cannot reach, and no other node confirms
/// that. A network partition looks the same, and the clients would not notice that.
bool is_only_out_of_reach(const ServiceState& s, const ServiceContext& c);

/// The same, on a node that lacks a majority of three or more. The others report what is wrong.
bool is_minority_view(const ServiceState& s, const ServiceContext& c);

/// The cause, what is not known, what does not work meanwhile, and the cure.
OperatorMessage unreadable_text(const ServiceState& s, const ServiceContext& c, EndpointIndex e);

struct RivalClaim {
    OperatorMessage message;
    Instant since{};
};

/// The followed database cannot be probed at all, and another one claims to be the primary (L13.4). Unset: no
/// operator has to decide that.
std::optional<RivalClaim> rival_of_unprobed(const ServiceState& s, const ServiceContext& c);

/// The followed site's claim tells another history: what it may be, and what to do (L13).
OperatorMessage another_history_text(const ServiceState& s, const ServiceContext& c, const SiteClaim& site);

} // namespace fairway::policies
