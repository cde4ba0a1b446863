// What is wrong with a service's primary, in sentences: the same ones in the log, in alarms and in the
// status.
#pragma once

#include "policies/service/service.hpp"

#include <span>
#include <string>

namespace fairway::policies {

/// The targets of an endpoint's database, for whoever must stop it: those that last reported the primary
/// role, or else all of them. Empty if no check has an address.
std::string database_targets(const ServiceContext& c, EndpointIndex e);

/// What follows "the database": "10.1.0.7:5432 (east)", or "in east" if no check has an address.
std::string database_address(const ServiceContext& c, EndpointIndex e);

/// Several databases accept writes: their addresses, and which to stop.
std::string two_primaries_text(const ServiceState& s, const ServiceContext& c,
                               std::span<const EndpointIndex> primaries);

/// The database of another site than the followed one takes writes.
OperatorMessage stale_claim_text(const ServiceState& s, const ServiceContext& c, EndpointIndex second);
/// The command that makes the service follow the database in `e`.
Offer accept_claim_offer(std::string condition, const ServiceState& s, const ServiceContext& c,
                         EndpointIndex e);

/// No database takes writes: where users go, and who could take over.
std::string no_primary_text(const ServiceState& s, const ServiceContext& c);

/// The followed site has the primary, and its application is down.
std::string partial_failure_text(const ServiceState& s, const ServiceContext& c, EndpointIndex e);

std::string all_excluded_text();

/// The drain of a healthy address of the endpoint; null: there is none.
const Override* drain_of_address(const ServiceState& s, const ServiceContext& c, EndpointIndex e);

/// No endpoint in rotation is healthy: what DNS answers, or the healthy ones that are drained or have weight
/// 0.
OperatorMessage outage_text(const ServiceState& s, const ServiceContext& c);

/// The endpoints of the first strict branch that has no healthy one; unset: each has one.
std::optional<std::vector<EndpointIndex>> stranded_branch(const ServiceState& s, const ServiceContext& c);

/// The command needs a primary that runs, so the offer says if that has to be started first.
Offer end_abstention_offer(std::string condition, const ServiceState& s, const ServiceContext& c,
                           EndpointIndex e);

/// Whether all that this node answers is in datacenters that it cannot reach, and no other node confirms
/// that. A network partition looks the same, and the clients would not notice that.
bool is_only_out_of_reach(const ServiceState& s, const ServiceContext& c);

/// The followed database only times out while the application beside it passes, so clients may well be
/// served.
bool only_database_times_out(const ServiceState& s, const ServiceContext& c);
/// The same, on a node that lacks a majority of three or more. The others report what is wrong.
bool is_minority_view(const ServiceState& s, const ServiceContext& c);

} // namespace fairway::policies
