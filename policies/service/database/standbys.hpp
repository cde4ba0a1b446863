// What the standbys show: which one is promoted, whether it has caught up, and whether the primary lives
// (L15, L16).
#pragma once

#include "policies/service/service.hpp"

namespace fairway::policies {

/// The standby that an automatic switch promotes: with synchronous replication the most advanced one, else
/// the one with the least lag; then by order.
std::optional<EndpointIndex> best_standby(const ServiceState& s, const ServiceContext& c);

/// The same if the followed datacenter were lost. A service that is healthy only there then holds its group
/// no longer.
std::optional<EndpointIndex> best_standby_after_loss(const ServiceState& s, const ServiceContext& c);

/// The name or the object of `e` has no address, as may be the case in a cold standby.
bool lacks_address(const ServiceContext& c, EndpointIndex e);

/// If no standby can take over: one that could with an operator's `--accept-unhealthy`, or a cold one whose
/// copy cannot be verified.
std::optional<EndpointIndex> doubtful_standby(const ServiceState& s, const ServiceContext& c);

/// A standby database responds in `e`, whatever its application does.
bool has_standby_database(const ServiceState& s, const ServiceContext& c, EndpointIndex e);

/// Both the primary in `from` and a standby in `to` report positions.
bool have_positions(const ServiceContext& c, EndpointIndex from, EndpointIndex to);

/// The standbys that count in `to` have a position that the primary reported after `since`.
bool has_caught_up(const ServiceState& s, const ServiceContext& c, EndpointIndex to, Instant since);

/// One of them has not yet applied what the primary had written at `since`.
bool has_backlog(const ServiceState& s, const ServiceContext& c, EndpointIndex to, Instant since);

/// What contradicts the failure of the primary in `from`.
struct Contradiction {
    std::string text;              ///< empty: nothing does
    std::optional<Instant> lapses; ///< unless it is renewed
};
Contradiction witness_of(const ServiceContext& c, EndpointIndex from);

/// Until when the standbys have not been probed twice since the primary in `from` failed; unset: they have.
std::optional<Instant> witnesses_awaited(const ServiceContext& c, EndpointIndex from);

/// The standbys of a primary that awaited one of them, compared with those in `to`.
struct Ranking {
    bool complete = true;               ///< each standby has been read since, or is down
    std::vector<MemberId> unread;       ///< they have not been probed since
    std::optional<EndpointIndex> ahead; ///< has the highest position, and more than the member to be promoted
    const MemberState* leader = nullptr; ///< that standby. It may be in `to` as well
    std::optional<EndpointIndex> incomparable;
};
/// By positions that were read after `since`. Empty if replication was asynchronous.
Ranking rank_standbys(const ServiceState& s, const ServiceContext& c, EndpointIndex from, EndpointIndex to,
                      Instant since);

/// The standby that has more than the switch's target, if it could be promoted without an operator.
std::optional<EndpointIndex> more_advanced_standby(const Switch& w, const ServiceState& s,
                                                   const ServiceContext& c);

/// Whether the primary in `e` acknowledged a commit only when a standby had it, as it reported last.
bool awaited_standby(const ServiceContext& c, EndpointIndex e);

/// `e` has a standby that answers and a passing application, or a cold standby's copy, and is not excluded.
bool has_standby(const ServiceState& s, const ServiceContext& c, EndpointIndex e);
/// Could `e` take the primary over: it has a standby that is no superseded primary.
bool can_take_over(const ServiceState& s, const ServiceContext& c, EndpointIndex e);

/// From when on the standbys get nothing more from the primary in `from`; unset: they may still.
std::optional<Instant> positions_final(const Switch& running, const ServiceContext& c, EndpointIndex from);

} // namespace fairway::policies
