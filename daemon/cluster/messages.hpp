// What the nodes of a cluster say to each other, and how it is written.
//
// Numbers take as many bytes as they need, moments travel as ages, and a check is its place in the sorted
// list of its sender. A reader passes over what it does not know: kinds of messages, and what stands behind
// the known fields.
#pragma once

#include "config/cluster.hpp"
#include "config/time.hpp"
#include "daemon/base/journal_entry.hpp"
#include "policies/incidents/stored_incident.hpp"
#include "policies/node_message.hpp"
#include "policies/report/service_outage.hpp"
#include "policies/zones/agreement.hpp"
#include "policies/zones/version.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace fairway::daemon {

/// The first on each connection, and again when the checks are others.
struct Hello {
    static constexpr std::uint32_t newest = 2;
    std::uint32_t protocol = newest;
    std::string cluster, node, version;
    std::vector<std::string> nodes; ///< in the order in which they are numbered below
    std::uint64_t checks = 0;       ///< fingerprint of the list of checks
    std::uint32_t number_of_checks = 0;
    bool runbook = false; ///< it runs the hooks
};

/// The list, for who has another one.
struct CheckNames {
    std::vector<std::uint64_t> names; ///< ProbeSpec::shared_name(), sorted
};

/// MemberId is the place in the sender's list.
struct Votes {
    policies::NodeMessage said;
};

struct Heartbeat {
    std::uint32_t hears = 0;   ///< a set of Hello::nodes
    std::uint64_t answers = 0; ///< fingerprint of what all services answer (L29)
    WallTime clock{};          ///< to notice a wrong one; nothing is ordered by it
    std::uint64_t token = 0;   ///< the highest that a hook has had, as far as the sender knows (L28)
    std::uint64_t routing = 0; ///< fingerprint of where each client network is sent; 0: none
};

/// It ends on purpose: its last votes count for a while.
struct Goodbye {};

/// What each service answers, for who has another fingerprint of all.
struct ServiceAnswers {
    struct One {
        std::uint64_t service = 0;
        std::uint32_t answer = 0;
        std::uint32_t routing = 0; ///< policies/choose/routing_digest.hpp; 0: none
        bool operator==(const One&) const = default;
    };
    std::vector<One> all; ///< sorted by service
};

/// An operator's command about a switch, for the node that has it (L28).
struct Order {
    std::uint64_t number = 0;
    policies::Command command;
};
struct OrderEnd {
    std::uint64_t number = 0;
    policies::CommandResult result;
};

/// Under which serial numbers the sender serves its zones, for those who serve them, too.
struct ZoneNumbers {
    struct One {
        std::string zone;
        policies::ZoneVersion version;
        bool operator==(const One&) const = default;
    };
    std::vector<One> all;
    std::map<std::string, policies::ZoneStatus> statuses{}; ///< of all its zones, by name
    bool operator==(const ZoneNumbers&) const = default;
};

/// The sender's incidents, whenever they change (policies/incidents/incident_tracker.hpp).
struct Incidents {
    policies::IncidentNews news;
};

/// Outages that have just ended, so that the reports of all nodes agree. The times are those of the sender's
/// clock.
struct Outages {
    std::vector<policies::ServiceOutage> all;
};

/// The sender's copy of each team's names, by team. Only a node whose configuration has `teams` sends it.
struct TeamReports {
    struct One {
        bool has_copy = false;
        std::uint64_t generation = 0, writer = 0; ///< of the copy
        std::uint64_t served = 0;                 ///< the generation that is on disk and in the answers
        std::uint32_t left_out = 0;               ///< how many of its names are not served
        bool operator==(const One&) const = default;
    };
    std::map<std::string, One> all;
    bool operator==(const TeamReports&) const = default;
};

/// Commands and reloads that operators have given to the sender, for the reports of the other nodes. The
/// times are those of the sender's clock. After a new connection they are repeated.
struct CommandHistory {
    std::vector<JournalEntry> all;
};

struct NotKnown {}; ///< of a later version

using PeerMessage =
    std::variant<NotKnown, Hello, CheckNames, Votes, Heartbeat, Goodbye, ServiceAnswers, Order, OrderEnd,
                 ZoneNumbers, Incidents, Outages, TeamReports, CommandHistory>;

/// The largest that is read: the list of a million checks.
constexpr std::size_t most_peer_message = 16 << 20;

std::string encode(const PeerMessage& message, Now now);
std::optional<PeerMessage> decode(std::string_view bytes, Now now); ///< nullopt: it is broken

} // namespace fairway::daemon
