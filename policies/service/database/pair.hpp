// A pair of name servers: when a node abstains, and what it may do without its peer (L30).
#pragma once

#include "config/message.hpp"
#include "policies/service/service.hpp"

namespace fairway::policies {

/// The nodes of a pair that start together are connected within this time.
inline constexpr Duration abstention_may_pass = std::chrono::seconds(5);

/// Brings the service's standing up to date, and sets `Turn::abstains`.
void review_pair(Turn& t);
/// Notes what the turn has decided about the switch and the answer.
void note_pair_decisions(Turn& t);

/// The stored standing as it counts in a new process. `absence`: since the previous one was last known to
/// run.
PairStanding after_start(PairStanding stored, std::optional<Duration> absence, Instant now);
/// The node has said goodbye to its peer, or has missed what happened for a while.
PairStanding after_interruption(PairStanding standing, Instant now);
/// A reload has replaced the connection to the peer, without a goodbye.
PairStanding after_reconnection(PairStanding standing, Instant now);
/// An operator has confirmed the primary in `e`.
PairStanding after_accepted_claim(const ServiceState& s, const ServiceContext& c, EndpointIndex e);

/// The peer is connected, and this node has applied its record of the primary.
bool is_in_contact(const ServiceState& s, const ServiceContext& c);
/// The service has the rules of a pair for its database: it follows a primary that is in one of the two
/// datacenters.
bool has_pair_database(const ServiceContext& c);
/// The target of a switch that has fenced the followed primary, and has begun its promotion. In a pair it is
/// followed even if the old primary has started again, because no node has named that since.
std::optional<EndpointIndex> promoted_after_fence(const ServiceState& s, const ServiceContext& c);
/// The peer's datacenter, if its database was promoted after a break here, and the peer has lost its records.
std::optional<EndpointIndex> promoted_without_record(const ServiceState& s, const ServiceContext& c,
                                                     std::span<const SiteClaim> claims);
/// The followed primary is in this node's datacenter, and the peer may have replaced it.
bool may_be_replaced(const ServiceState& s, const ServiceContext& c);
/// This node would fail over automatically if the peer were lost with the primary.
bool may_fail_over_alone(const ServiceState& s, const ServiceContext& c);
/// The primary beside the peer is alive, and the peer has not recently confirmed that its `rejoin` has ended.
bool may_be_rejoined_by_peer(const ServiceState& s, const ServiceContext& c);
/// The rejoin after this switch may be outdated, and waits for the peer or for an operator.
bool rejoin_needs_peer(const std::string& switch_id, const ServiceState& s, const ServiceContext& c);

OperatorMessage abstention_text(const ServiceState& s, const ServiceContext& c);

} // namespace fairway::policies
