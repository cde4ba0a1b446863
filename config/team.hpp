// A team, which manages the names of its domains through the API, and what it has stored.
//
// These are values. A document is immutable once it is shared, so any thread may read it.
#pragma once

#include "config/address.hpp"
#include "config/name.hpp"
#include "config/time.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace fairway {

/// One entry of the section `teams`.
struct Team {
    std::string name;
    std::vector<Name> names;                                 ///< each with all names below it
    std::map<std::uint16_t, std::vector<Prefix>> networks{}; ///< by the index of the datacenter
    std::vector<std::string> templates{};
    unsigned max_targets = 500;          ///< also the limit of its names
    std::set<IpAddress> own_addresses{}; ///< of the name servers and of etcd

    bool owns(const Name& domain) const;
    /// Whether its services may answer and probe the address in that datacenter. A special address, or one of
    /// `own_addresses`, needs a network of full length.
    bool permits(std::uint16_t datacenter, const IpAddress& address) const;
    bool permits_anywhere(const IpAddress& address) const;
};

/// Identifies one version of a team's document. Generation 0 is the empty document before the first write.
struct TeamStamp {
    std::uint64_t generation = 0;
    std::uint64_t writer = 0; ///< a random number, which is used on only one line of descent
    bool operator==(const TeamStamp&) const = default;
};

/// A stamp with its ancestry (policies/teams/replication.hpp).
struct TeamVersion {
    TeamStamp stamp;
    std::map<std::uint64_t, std::uint64_t> writers{}; ///< the last generation of each recent writer
    std::uint64_t forgotten = 0;                      ///< the last generation of all other writers
    bool operator==(const TeamVersion&) const = default;
};

/// All that a team has stored at one name.
struct TeamEntry {
    std::string body{};                           ///< JSON on one line; empty: it has only challenges
    std::set<IpAddress> addresses{};              ///< of servers that have registered
    std::map<std::string, WallTime> challenges{}; ///< the TXT values of ACME, and when each expires
    std::string author{};                         ///< the token or user of the last change

    bool has_content_of(const TeamEntry& other) const {
        return body == other.body && addresses == other.addresses && challenges == other.challenges;
    }
    bool operator==(const TeamEntry&) const = default;
};
using TeamEntries = std::map<Name, TeamEntry>;

struct TeamDocument {
    struct Origin {
        std::string who, from, reason;
        bool operator==(const Origin&) const = default;
    };
    TeamVersion version{};
    Origin origin{}; ///< of the last write
    TeamEntries entries{};
    bool operator==(const TeamDocument&) const = default;
};
using TeamDocumentPtr = std::shared_ptr<const TeamDocument>;

/// What a name server knows about its copy. Unless it is `current`, a name that the copy lacks may exist.
enum class TeamStanding : std::uint8_t {
    current,
    unconfirmed, ///< it could not be compared with etcd or with the other nodes
    uncompared,  ///< likewise, but the node is still starting, so no zone with its names is transferred
    behind,      ///< another node has a newer one, with the same consequence
    missing,     ///< there is none, with the same consequence
};

struct TeamCopy {
    TeamDocumentPtr document; ///< null: there is none
    TeamStanding standing = TeamStanding::current;
    bool operator==(const TeamCopy&) const = default;
};
using TeamCopies = std::map<std::string, TeamCopy>; ///< by team

/// Why a request is refused, or a stored name is not served.
struct TeamProblem {
    /// The first kind that any problem of a request has determines its HTTP status.
    enum class Kind : std::uint8_t {
        denied,   ///< the team has not been granted it
        invalid,  ///< it would be an error in a file, too
        conflict, ///< with a limit, or with the state of the service
        in_files, ///< the configuration files have the name
    };
    Kind kind = Kind::invalid;
    std::string pointer; ///< RFC 6901, into the body of the name
    std::string message;
    std::string name{};
};
using TeamProblems = std::vector<TeamProblem>;

} // namespace fairway
