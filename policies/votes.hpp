// Votes: what the name servers of a cluster tell each other about what they see (L22). Values only; the rules
// are in policies/health/votes.hpp, and daemon/cluster/ carries them from node to node.
#pragma once

#include "config/cluster.hpp"
#include "policies/command.hpp"
#include "policies/observation.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace fairway::policies {

enum class Vote : std::uint8_t {
    none, ///< it does not know
    pass,
    refused, ///< the target spoke, or its host did
    silent,
};
std::string_view to_string(Vote v);

/// What a node says of a member: its vote, and what comes before the vote.
struct Ballot {
    MemberId member = 0;
    Vote vote = Vote::none;
    bool failing = false;        ///< its latest looks fail: a hint, and no vote
    bool unmet = false;          ///< works, and its role or quorum is not what the check asks for
    bool behind = false;         ///< works, and is further behind than the check allows
    bool degraded = false;       ///< works, and has lost something
    std::uint16_t row = 0;       ///< the number of the failing row that it is in, or was in last
    std::uint32_t addresses = 0; ///< as in Observation
    bool operator==(const Ballot&) const = default;
};

/// "It passes by a look that began after I had heard that `node` finds it failing" (L24).
struct Objection {
    MemberId member = 0;
    NodeIndex node = 0;
    std::uint16_t row = 0; ///< of that node's failing looks
    bool operator==(const Objection&) const = default;
};

/// Another node, as the connection to it shows it.
struct PeerState {
    bool heard = false;   ///< and it hears us
    std::string why{};    ///< it is not
    bool runbook = false; ///< it runs the hooks, as far as it says
    bool left = false;    ///< it has said goodbye: its votes count for a while, and it acts no more
    std::string version{};
    std::optional<Duration> clock{}; ///< how far its clock is ahead
};

/// How far a node can run the hooks of a service now (L28). The node with the highest one runs them.
enum class Ability : std::uint8_t {
    witness,
    none,   ///< its configuration has no such hooks, or `runbook: false`
    paused, ///< it starts, doubts itself, or has a freeze of its own
    asks,   ///< it cannot write to etcd or to its disk, so it needs an operator
    unsure, ///< it has not seen the primary since its start, so it knows nothing of the standbys' lag
    able
};

/// What a node reports of itself. Each one replaces the previous one.
struct Announcement {
    struct Hooks {
        Ability ability = Ability::none;
        bool automatic = false; ///< `failover: automatic`
        bool operator==(const Hooks&) const = default;
    };
    std::map<std::string, Hooks> hooks;            ///< by service
    std::optional<bool> etcd;                      ///< it can write there; unset: it has none
    std::map<std::string, std::uint64_t> sections; ///< as in Model
};

/// Where an active/passive service without `follow` is (L27). The higher number counts.
struct SharedLatch {
    std::string service, datacenter;
    std::uint64_t moves = 0;
    /// The sender has moved the service from there without a majority.
    struct Provisional {
        std::string datacenter;
        std::uint64_t moves = 0;
        bool operator==(const Provisional&) const = default;
    };
    std::optional<Provisional> provisional{};
    bool refutes = false; ///< a reply to that: a majority was running, and finds `datacenter` healthy
    std::string author{}; ///< in etcd: the node that wrote it; empty: an older version did
    bool operator==(const SharedLatch&) const = default;
};

/// An endpoint that flaps, and how long the node that tells this holds it out still (L5, L23).
struct SharedHold {
    std::string service, datacenter;
    Duration left{};
};

/// The primary that a service follows (L27). policies/service/shared_claim.hpp says which of two counts.
struct SharedClaim {
    std::string service, datacenter, system, counted_by;
    std::optional<std::uint64_t> epoch{};
    std::uint64_t term = 0;
    /// The datacenters whose primary Fairway has replaced (L13), and those of them that have rejoined since.
    std::vector<std::string> superseded{}, rejoined{};
    std::string author{}; ///< as in SharedLatch
};

/// A record that travels and is kept in etcd in its stored form: the ends of a service's switches, a frozen
/// answer, or the names of the datacenters.
struct SharedDocument {
    std::string key; ///< "ends/shop.example.com"
    std::string tag;
    std::uint64_t order = 0;
    Stored body;

    /// Whether it is written over the one in etcd, which the writer has read before.
    bool replaces(const SharedDocument& other) const { return tag != other.tag || order > other.order; }
};

/// A switch, as the node that has it tells the others (L28). Its record names none once it has ended.
struct SharedSwitch {
    StoredService record;
    WallTime clock{}; ///< of the node, when it told this: the times in the record are those of this clock
};

/// What one node tells the others at once.
struct VoteMessage {
    bool whole = false; ///< all that it knows: what it said before is void
    std::vector<Ballot> ballots;
    std::vector<Objection> objections;
    std::vector<Observation> seen; ///< answers of databases, for who cannot see them (L26), and reports (L22)

    std::vector<Override> overrides; ///< set or ended
    std::vector<SharedLatch> latches;
    std::vector<SharedClaim> claims;
    std::vector<SharedHold> holds;
    std::vector<SharedSwitch> switches; ///< those of this node; with `whole` it has no others
    std::vector<SharedDocument> documents;
    std::optional<Announcement> announcement;

    bool has_records() const { ///< of those that etcd keeps
        return !overrides.empty() || !latches.empty() || !claims.empty() || !documents.empty();
    }
    bool empty() const {
        return !whole && ballots.empty() && objections.empty() && seen.empty() && !has_records() &&
               holds.empty() && switches.empty() && !announcement;
    }
    void append(VoteMessage other);
};

} // namespace fairway::policies
