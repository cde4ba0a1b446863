// The journal entries that reports are made of: outages, drills, and the starts and stops of the daemon.
#pragma once

#include "daemon/base/journal_entry.hpp"
#include "policies/incidents/downtime.hpp"

namespace fairway::daemon {

/// JournalEntry::what of each. Every entry is complete, so it replaces the earlier ones about the same thing.
inline constexpr const char *outage_evidence = "outage", *drill_evidence = "drill",
                            *daemon_evidence = "daemon";
/// An outage as another node of the cluster has recorded it.
inline constexpr const char* peer_outage_evidence = "peer-outage";
/// A command or a reload that an operator has given to another node of the cluster.
inline constexpr const char* peer_command_evidence = "peer-command";

/// The clock of `node` is `ahead`. The record is the same however often the command is received.
JournalEntry peer_command_entry(const std::string& node, const JournalEntry& command,
                                WallTime::duration ahead);
/// The command as it would stand in the history. The name of its node is `entry.from`.
JournalEntry stored_peer_command(const JournalEntry& entry);
/// Whether this node has carried out, as `own`, the command that an operator gave to another node.
bool is_forwarded_copy(const JournalEntry& own, const JournalEntry& peer_command);

JournalEntry outage_entry(const policies::ServiceOutage& outage, WallTime now);
policies::ServiceOutage stored_outage(const JournalEntry& entry);
std::string_view word(policies::ServiceOutage::Cause cause);
std::string_view word(policies::ServiceOutage::End end);

/// `verdict` is unset while the drill runs.
JournalEntry drill_entry(const std::string& id, const policies::DrillReport& drill,
                         const std::optional<policies::DrillVerdict>& verdict, WallTime now);

struct DaemonEvent {
    bool started = false; ///< false: it stopped in order
    /// How the process before ended: "none", "stop", "upgrade", "crash" or "unknown".
    std::string previous{};
    std::optional<WallTime> last_alive{}; ///< of that process
    bool unrecorded = false;              ///< that process stored no evidence
    std::string version{};
};
JournalEntry daemon_entry(const DaemonEvent& event, WallTime now);
DaemonEvent stored_daemon_event(const JournalEntry& entry);

/// Adds `"drill": true` to the record of an entry.
void mark_drill(JournalEntry& entry);
/// Whether a drill has caused this entry of the history, or it is a command about one.
bool is_of_drill(const JournalEntry& entry);

} // namespace fairway::daemon
