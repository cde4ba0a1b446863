// Following the primary (L13, L14): the role of the database alone moves traffic, and only when it is
// unambiguous.
#pragma once

#include "config/model.hpp"
#include "policies/health/readiness.hpp"

#include <optional>
#include <span>
#include <string>
#include <vector>

namespace fairway::policies {

/// What a site's members say about being primary. A claim is fresh, unconfirmed, or has ended.
struct SiteClaim {
    EndpointIndex endpoint = 0;
    bool fresh = false;       ///< the latest answer about the role says primary, and it is young enough
    bool confirmed = false;   ///< seen by a re-test too (L1)
    bool unconfirmed = false; ///< it was primary, nothing has ended that, and no fresh answer says so now
    bool known = false;       ///< each of its members has named a role, or failed `fall` times, at some time
    bool answers = false;     ///< a member's latest answer names a role and is young enough
    bool judged = false;      ///< each of its members has answered lately, or failed `fall` times
    bool dark = false; ///< a member cannot be looked at now, has not been yet, or is silent and not believed
    bool serves = false;     ///< the claim is of a member that passes
    bool read_only = false;  ///< it claims to be primary and refuses writes
    bool fallen = false;     ///< its position has fallen back by more than a minute of writes
    bool agreed = false;     ///< a majority has confirmed the claim: no epoch makes it stale
    bool superseded = false; ///< Fairway has replaced it: no epoch makes its claim a continuation
    bool mute = false;       ///< a member answers now, but tells nothing of its role
    bool was_primary =
        false;             ///< it named this role last, however long ago: epoch and system are of that time
    bool restored = false; ///< Fairway has restored a backup there, which may begin another history (L16a)
    std::optional<std::uint64_t> epoch;
    std::string system, counted_by;
    Instant claimed{}; ///< end of the latest look that said primary
    Instant first_seen{}, latest_begun{};
    Instant since{};                   ///< begin of its unbroken row of fresh claims
    Instant reign{};                   ///< when it first claimed in its present epoch
    std::optional<Instant> stale_at;   ///< when silence alone ends its freshness
    std::optional<Instant> unreadable; ///< since when a member has only spoken about us
    /// What its standbys report: whom they follow.
    struct Copy {
        std::string system;
        std::optional<std::uint64_t> epoch;
    };
    std::vector<Copy> copies;
    std::size_t databases = 0;   ///< members that can report a role
    std::optional<Instant> idle; ///< it claims, and since then it has not served

    bool ended() const { return !fresh && !unconfirmed; }
    /// It went away as a primary, answers again, and tells nothing of its role: nobody knows what it is by
    /// now.
    bool back_unseen() const { return ended() && mute && was_primary; }
};

/// The claim that was believed last. Durable.
struct Followed {
    EndpointIndex endpoint = 0;
    std::optional<std::uint64_t> epoch;
    std::string system;
    std::string counted_by{}; ///< who counted the epoch; empty: not reported
};

/// Has the member's claim to be primary not ended? nullopt: nothing is known of its role. One that went DOWN
/// after it said so last has no claim any more.
std::optional<bool> claim_stands(const MemberHealth& health);

SiteClaim claim_of(EndpointIndex e, const BoundEndpoint& bound, std::span<const MemberState> members,
                   Instant now);

/// Is it the same history, as far as the product reports it: the same system, and an epoch that is not lower.
/// Epochs are compared only if the same members counted them.
bool continues(const SiteClaim& claim, const std::optional<Followed>& followed);

/// Why the claim is no continuation, for people: "another system", "epoch 3 after epoch 5".
std::string difference(const SiteClaim& claim, const Followed& followed);

/// What else a decision about the followed site rests on.
struct FollowTerms {
    Instant now{};
    Duration hold{};                       ///< no_primary_hold
    bool overdue = false;                  ///< nothing was followed for so long that whoever claims is taken
    std::optional<EndpointIndex> accepted; ///< a person accepts a second primary there (L18a)
    /// A hook has promoted its database, which cannot be read; the person who asked for that has accepted it.
    std::optional<EndpointIndex> unseen;
    /// Another service of the same database, which can see it, follows a fresh claim there (L15).
    std::optional<EndpointIndex> shared;
};

struct FollowDecision {
    std::optional<Followed> followed; ///< what is followed from now on
    bool moved = false;               ///< to another site, or for the first time
    bool claimed = false;             ///< a fresh claim is followed, or could be
    bool another_history = false;     ///< the followed site's own claim does not continue what was followed
    std::vector<EndpointIndex> primaries; ///< two or more: nothing moves
    std::vector<EndpointIndex> refused;   ///< fresh claims of other sites that are stale
    std::vector<EndpointIndex> look;      ///< look at these at once
    bool unseen = false;                  ///< `followed` was promoted by a hook, and cannot be read
    std::optional<Instant> due;           ///< when time alone may decide otherwise
};

FollowDecision follow(const std::optional<Followed>& followed, std::span<const SiteClaim> claims,
                      const FollowTerms& terms);

} // namespace fairway::policies
