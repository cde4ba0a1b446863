// Votes: what the name servers of a cluster tell each other about what they see (L22). Values only; the rules
// are in policies/health/votes.hpp, and daemon/cluster/ carries them from node to node.
#pragma once

#include "config/cluster.hpp"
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

using NodeSet = std::uint32_t; ///< by NodeIndex
constexpr NodeSet only(NodeIndex n) { return NodeSet{1} << n; }

/// The error of a node's latest failed probe. Its reason is `ok` if there is none, or the node has not sent
/// it.
struct ProbeFailure {
    Reason reason = Reason::ok;
    std::string detail{};
    bool operator==(const ProbeFailure&) const = default;
};

/// In how many sites a check fails for one node (L22a).
enum class Breadth : std::uint8_t {
    single,     ///< The failure, if there is one, concerns this target.
    open,       ///< The node is still probing the other sites.
    everywhere, ///< The check began to fail in all sites together, so the fault may be the node's.
};

/// What qualifies a vote.
struct VoteEvidence {
    ProbeFailure failure{};
    Breadth breadth = Breadth::single;
    bool overruled = false; ///< The node keeps the opposite verdict, which its peer has left behind.
    /// The failure count of the target is too high for this node, whichever way it votes (L2a).
    bool struggles = false;
    bool operator==(const VoteEvidence&) const = default;
};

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
    Sparse<VoteEvidence> evidence{};
    bool operator==(const Ballot&) const = default;
};

/// "It passes by a look that began after I had heard that `node` finds it failing" (L24).
struct Objection {
    MemberId member = 0;
    NodeIndex node = 0;
    std::uint16_t row = 0; ///< of that node's failing looks
    bool operator==(const Objection&) const = default;
};

/// Why a node answers an endpoint whose delays have not ended (L10). The numbers are sent to other nodes.
/// `withheld` is the opposite: the endpoint waits for the writes that it has missed (L14a).
enum class EarlyUse : std::uint8_t { none = 0, bridged = 1, last_resort = 2, withheld = 3 };

/// Another node, as the connection to it shows it.
struct PeerState {
    bool heard = false;   ///< and it hears us
    std::string why{};    ///< it is not
    bool runbook = false; ///< it runs the hooks, as far as it says
    bool left = false;    ///< it has said goodbye: its votes count for a while, and it acts no more
    std::string version{};
    std::optional<Duration> clock{}; ///< how far its clock is ahead
    bool too_old = false;            ///< its `version` is refused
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
        /// The targets whose preflight has found something. True: it has failed. False: it only cannot fence
        /// an unreachable machine.
        std::map<std::string, bool> preflights{};
        bool alone = false; ///< in a pair: it would fail over automatically without its peer (L30)
        std::vector<std::string> untested{}; ///< the targets for which its preflight has no result
        bool stays = false; ///< an override with --this-node would keep it from following a failover
        bool operator==(const Hooks&) const = default;
    };
    std::map<std::string, Hooks> hooks;            ///< by service
    std::optional<bool> etcd;                      ///< it can write there; unset: it has none
    std::map<std::string, std::uint64_t> sections; ///< as in Model
    bool pair = false;                             ///< it has `cluster.pair`
    bool short_of_space = false;                   ///< in its state directory
    /// This is the `order` of each service that fails back automatically.
    std::map<std::string, std::vector<std::string>> orders{};
};

/// An idle node needs no new block, so its first writes to a full disk would be those of a failover.
inline constexpr std::uint64_t least_free_space = 32 << 20;

/// What one node reports about the targets that it probes.
struct VoteMessage {
    std::vector<Ballot> ballots;
    std::vector<Objection> objections;
    std::vector<Observation> seen; ///< answers of databases, for who cannot see them (L26), and reports (L22)

    bool empty() const { return ballots.empty() && objections.empty() && seen.empty(); }
};

} // namespace fairway::policies
