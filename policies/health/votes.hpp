// The votes on a member, and what they come to (L22 to L25). Pure: who said what goes in, a verdict comes
// out.
//
// Nodes of one datacenter have one vote, those of the member's own datacenter count only if nobody else
// votes. A refusal needs no majority unless somebody else passes although he has heard of it.
#pragma once

#include "config/cluster.hpp"
#include "policies/health/binding.hpp"
#include "policies/health/member.hpp"
#include "policies/records.hpp"
#include "policies/timeouts.hpp"
#include "policies/votes.hpp"

#include <bit>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace fairway::policies {

/// Somebody else speaks for the target: its newest report counts for all, and nobody votes (L22).
bool is_told(const Check& check);

/// When this node heard of another's last two rows of failures.
struct FailureRows {
    std::optional<Instant> latest, previous;
    std::uint16_t number = 0; ///< of the latest
};

/// What one node said last of one member.
struct Cast {
    Vote vote = Vote::none;
    bool failing = false, unmet = false, behind = false, degraded = false;
    std::uint16_t row = 0;
    std::uint32_t addresses = 0; ///< as in Observation; zero: the target is an address
    NodeSet despite = 0;         ///< they pass it although they have heard of this row
    // Objections may come before the row that they are about does.
    std::uint16_t next_row = 0;
    NodeSet next_despite = 0;
    Sparse<VoteEvidence> evidence{};
    Sparse<FailureRows> rows{};

    void note_row(Instant now);
    void say(const Ballot& b);                          ///< the node itself
    void object(NodeIndex by, std::uint16_t about_row); ///< another one
    Ballot ballot(MemberId member) const;
};

/// All that is said of one member.
struct Poll {
    std::vector<Cast> casts; ///< by node
    NodeSet hints = 0;       ///< they find it failing, and we have not passed it since we heard of that
    Instant hinted{};        ///< when the last of these came
    NodeSet partitioned = 0; ///< their timeouts are from a partition of the pair, and do not count (L30)
    std::optional<std::uint32_t> siblings{}; ///< It indexes Assembly::siblings.
};

/// Where the nodes stand.
struct Places {
    std::vector<std::string> names; ///< datacenters with a node
    std::vector<NodeSet> nodes;     ///< by place
    std::size_t own = 0;

    Places() = default;
    explicit Places(const Cluster& cluster);
    std::optional<std::size_t> find(std::string_view datacenter) const;
};

struct Tally {
    Readiness verdict = Readiness::undecided; ///< undecided: nobody knows
    NodeSet pass = 0, refused = 0, silent = 0;
    bool rests_on_silence = false; ///< it would not be down without the silent votes
};
/// `heard`: the nodes whose votes count. `home`: the member's own place. `silence`: silent votes are believed
/// (L25).
Tally count(std::span<const Cast> casts, NodeSet heard, const Places& places, std::optional<std::size_t> home,
            bool silence);

/// In a pair, a database is healthy while the node beside it passes it (L30). `home`: that node, if it votes.
Tally with_home_pass(Tally t, std::span<const Cast> casts, NodeSet home);

/// In a pair, the node that has timed out on a target which the node in `home` passes; or none.
NodeSet hidden_from(std::span<const Cast> casts, NodeSet home);

/// Those of `nodes` whose vote still rests on the timeouts of a partition. `settled`: all have probed since.
NodeSet still_partitioned(std::span<const Cast> casts, NodeSet nodes, bool settled);

/// Those of `heard` that looked at one of the addresses that `self` looked at: a name may stand for another
/// machine elsewhere (L22).
NodeSet of_same_target(std::span<const Cast> casts, NodeIndex self, NodeSet heard);

/// What this node says of a member that it looks at. `witnessed`: somebody else has answered since it fell
/// silent.
Vote vote_of(const MemberHealth& health, Vote before, bool witnessed);

/// A disputed verdict that lasts although the peer no longer votes (L30).
struct KeptVerdict {
    Ballot own; ///< This was the node's own result at that time.
    Instant until{};
};

/// What a node of a cluster knows of the others. Belongs to the engine.
struct Assembly {
    struct Peer {
        Instant since{};                  ///< that it is heard, or is not
        std::string why;                  ///< it is not
        std::optional<Instant> stopped{}; ///< when it last said goodbye
        bool runbook = false;             ///< it says that it runs the hooks
        std::string version{};
        std::optional<Duration> clock{};
        std::optional<Announcement> announced{}; ///< unset: not heard since the start
        Instant introduced{}; ///< it last sent all that it knows, as it does on each new connection
        struct ActiveSite {
            std::string datacenter;
            std::uint64_t moves = 0;
        };
        std::map<std::string, ActiveSite>
            active_sites{}; ///< by service (policies/service/start/active_site.hpp)
        /// By service and datacenter: the endpoints that it uses before their delays have ended.
        std::map<std::pair<std::string, std::string>, EarlyUse> early_uses{};
    };
    Cluster cluster;
    Places places;
    NodeSet heard = 0;                       ///< they hear us as well; this node included
    NodeSet departed = 0;                    ///< those of `heard` that have said goodbye
    std::optional<Instant> majority_since{}; ///< most places have been heard since then
    bool owes_announcement = true;
    std::vector<Peer> peers;       ///< by node
    std::vector<Poll> polls;       ///< by MemberSlot
    std::vector<MemberId> members; ///< whose they are, likewise
    std::vector<Instant>
        answered; ///< by datacenter: begin of the latest look that something there has answered
    Instant reference_answered{}; ///< the same of the references
    std::vector<Instant>
        teams_answered{}; ///< the same of the targets of teams, which witness only for each other
    std::vector<MemberSlot> unwitnessed; ///< silent, and nobody else has answered since
    std::uint16_t first_row = 0;         ///< another one after each start
    std::optional<Instant> cut_off;      ///< since when most places are not heard

    /// Each entry has the targets of one check of one service, in all its sites.
    std::vector<std::vector<MemberSlot>> siblings{};
    std::map<MemberId, KeptVerdict> kept{};
    /// The peer was last lost then. Unset: this node has started or has been isolated since.
    std::optional<Instant> online_since_loss{};
    /// A switch or a rejoin that another node has.
    template<class T> struct Copy {
        NodeIndex node = 0;
        T is;
        std::optional<Instant> forgotten{}; ///< the node is back without it, so it has lost its disk
    };
    using Elsewhere = Copy<Switch>;
    using Returning = Copy<Rejoin>;
    bool records_answer = false; ///< the etcd, to this node
    struct EtcdFault {
        std::string problem;
        Instant since{};
    };
    std::map<std::string, EtcdFault> etcd_faults{}; ///< by endpoint: the members that fail for this node
    struct ToldClaim {
        SharedClaim is;
        Instant since{};
    };
    Instant asks_until{};
    /// The connections are being made until then, after a start or a new list of nodes. Unset: that is over.
    std::optional<Instant> connecting{};
    /// Another node or the etcd has answered since the start.
    bool informed = false;
    /// A reload has added the cluster, so a node that has never connected may still run as a lone server.
    bool added_by_reload = false;
    bool was_away = false; ///< long enough before this start to have missed a move or a drain

    /// This node has just started, and not every other node and the etcd have told their records yet.
    bool asks(Instant now) const;
    bool hears_no_peer() const { return peers.size() > 1 && heard == only(self()); }
    bool hears_most_places() const;
    explicit operator bool() const { return !places.names.empty(); }
    NodeIndex self() const { return cluster.self; }
    bool acts() const { return cluster.no_quorum == Cluster::NoQuorum::act; }
    /// This node has `cluster.pair`, and the other one is not known to lack it.
    bool is_pair() const;
    /// It needs no other node to confirm a failure.
    bool decides_alone() const { return acts() || (is_pair() && !is_present(cluster.peer())); }
    /// More than half of the places answer: a node there is heard, or a target there has answered a look that
    /// began at `since` or later. One reference speaks for all (L25).
    bool reaches_most(Instant since, std::span<const std::optional<std::size_t>> place_of_datacenter) const;
    std::string names(NodeSet nodes) const;               ///< "ns1 and ns3"
    NodeSet present() const { return heard & ~departed; } ///< they can be asked to act
    bool is_present(NodeIndex n) const { return (present() & only(n)) != 0; }
    /// Since when no node has this switch or rejoin; unset: one that is present has it.
    template<class Held> std::optional<Instant> orphaned(const Held& held) const {
        return held.forgotten || is_present(held.node) ? held.forgotten
                                                       : std::optional(peers[held.node].since);
    }
    NodeSet nodes_in(std::string_view datacenter) const;
    /// These nodes stand in more than half of the places, of which the datacenter `without` is not counted.
    bool are_majority(NodeSet nodes, std::string_view without = {}) const;
    bool hears(NodeIndex n) const { return (heard & only(n)) != 0; }
    std::vector<std::optional<std::size_t>> place_of{}; ///< by datacenter
};

/// The operations that other nodes have, by service.
struct PeerOperations {
    std::map<std::string, Assembly::Elsewhere> switches;
    std::map<std::string, Assembly::Returning> rejoins; ///< old primaries that other nodes will bring back
};

/// These primaries are followed by other nodes, and wait here for one more probe. The key is the service.
using ToldClaims = std::map<std::string, Assembly::ToldClaim>;

} // namespace fairway::policies
