// What the stages of a turn decide that follow the primary, switch and hold the latch.
//
// Each stage is a function of what is known, and returns one of these values. apply.cpp is the one place
// where they change the service's state.
#pragma once

#include "policies/service/service.hpp"

#include <optional>
#include <string>
#include <vector>

namespace fairway::policies {

/// What a stage wants reported and probed, whatever it decides.
struct Notes {
    std::vector<Transition> transitions;
    std::vector<MemberId> look;
    std::vector<Instant> due; ///< when time alone may decide otherwise

    Transition& say(const ServiceContext& c, Change change, Severity severity, std::string reason);
};

/// Whom a service follows that goes by its database's role (L13).
struct FollowedSite {
    std::optional<Followed>
        takes;            ///< another claim than before, or another epoch of it; empty: nothing changes
    bool moved = false;   ///< to another site, or for the first time
    std::string why;      ///< it moved
    bool claimed = false; ///< a fresh claim is followed, or could be
    bool another_history = false;
    std::vector<EndpointIndex> primaries, refused;
    Notes notes;
};
FollowedSite judge_followed(const ServiceState& s, const ServiceContext& c, std::span<const SiteClaim> claims,
                            bool frozen);
/// A fresh claim of the followed site was seen by a second probe, too.
bool is_confirmed(const std::optional<Followed>& followed, std::span<const SiteClaim> claims);

/// Whether there is a primary at all, and since when there is none (L14).
struct PrimaryPresence {
    bool no_primary = false, critical = false;
    std::optional<Instant> unclaimed_since;
    bool durable = false;             ///< a restart has to know it
    bool news = false;                ///< the answer may rest on it
    std::optional<FaultRecord> fault; ///< what the loss of the primary has put at risk
    Notes notes;
};
PrimaryPresence judge_presence(const ServiceState& s, const ServiceContext& c,
                               std::span<const SiteClaim> claims);

/// What people have to know of the followed site beside its role.
struct FollowedSiteHealth {
    bool partial_failure = false; ///< it holds the primary while its application is down (L14)
    bool unreadable = false;      ///< its database only answers about us (L1a)
    SiteWatch site;
    Notes notes;
};
FollowedSiteHealth judge_followed_site(const ServiceState& s, const ServiceContext& c,
                                       std::span<const SiteClaim> claims);

/// The next step of a switch: one that is under way, or one that begins now (L15 to L17).
struct SwitchDecision {
    std::optional<Switch> running; ///< from now on
    bool hook_running = false;
    std::string drill_held;          ///< what a drill keeps from being done
    std::optional<EndpointIndex> to; ///< the latch moves there, because the switch has moved the service
    std::string why;                 ///< it moves
    bool binds = true;               ///< that move, for the whole cluster (L27)
    std::optional<Switch> done;      ///< it has ended, and the old primary may rejoin
    std::optional<SwitchEnd> ended;  ///< however it has ended
    bool durable = false;            ///< the switch has to be written down
    std::vector<HookRequest> hooks;
    Notes notes;
};
SwitchDecision judge_switch(const ServiceState& s, const ServiceContext& c,
                            std::span<const SiteClaim> claims);

/// Where an active/passive service stays, or goes (L10, L12).
struct LatchDecision {
    struct Move {
        EndpointIndex to = 0;
        Change change{};
        std::string reason;
        bool binds = true; ///< the whole cluster (L27)
    };
    bool confirmed = false;             ///< its provisional move binds the cluster from now on
    std::optional<EndpointIndex> first; ///< it had no place before
    bool overtakable = false;           ///< `first` is provisional: a preferred cluster may still be heard
    bool settled = false;               ///< its place was provisional, and stays from now on
    std::optional<Move> move;
    bool awaiting_failback = false;
    Notes notes;
};
LatchDecision judge_latch(const ServiceState& s, const ServiceContext& c);
/// Whether `from` may have recovered together with `to`, unseen so far. Then its next probes decide (L10).
bool awaits_recovery(const ServiceContext& c, EndpointIndex from, EndpointIndex to, Notes& notes);

void apply(Turn& t, FollowedSite&& d);
void apply(Turn& t, PrimaryPresence&& d);
void apply(Turn& t, FollowedSiteHealth&& d);
void apply(Turn& t, SwitchDecision&& d);
void apply(Turn& t, LatchDecision&& d);
void apply(Turn& t, const LatchDecision::Move& move);

} // namespace fairway::policies
