// A primary that Fairway has replaced is superseded until it has rejoined (L13).
#pragma once

#include "policies/service/stage.hpp"

namespace fairway::policies {

/// These marks record how Fairway has moved the primary. The functions below write them.
struct Succession {
    std::optional<Instant> superseded; ///< Fairway replaced this primary then, and its claims are stale.
    bool rejoined = false;             ///< The present primary has superseded it, and it is a standby now.
    bool promoted = false;             ///< Fairway has begun to promote it, and does not follow it yet.
    bool unfenced = false;             ///< The end of a switch sets this if the fence has not succeeded.

    /// An operator has accepted one claim, which supersedes every database that has a fresh one.
    void note_claim(bool fresh) { promoted |= fresh; }
};

/// Fairway begins to promote the database in `e`, or the hook has refused to. Returns whether that is news.
bool expect_promotion(ServiceState& s, EndpointIndex e, bool begun);

/// The service is about to follow `to`. If it is marked as `promoted`, the primary that was followed is
/// superseded, and so is each other site with that mark: its promotion was abandoned.
void leave_primary(ServiceState& s, EndpointIndex to, Instant now);

/// Ends the mark of each database that replicates from the followed primary.
void end_supersessions(Turn& t);

/// Takes the marks that another node has for the primary that is followed here, too. A mark that has ended
/// does not return. True: one has changed.
bool take_supersessions(ServiceState& s, const ServiceContext& c, const SharedClaim& claim);

/// A service that is added after a switch begins with the primary and the marks of its database.
void follow_precedent(Turn& t);
/// The site that follow_precedent() would take.
std::optional<EndpointIndex> inherited_primary(const ServiceState& s, const ServiceContext& c);

/// Another standby in the datacenter does not replace the old primary, which is the server that the hooks
/// know.
bool awaits_old_primary(const ServiceContext& c, EndpointIndex e);

/// The service has moved, so a failed preflight says nothing about its next switch.
void forget_failed_preflights(ServiceState& s);

} // namespace fairway::policies
