// The end of a switch, and when a switch is void because it has ended or was overtaken elsewhere (L28).
#pragma once

#include "policies/service/stage.hpp"

#include <string>

namespace fairway::policies {

/// This is how the latest switches have ended.
struct SwitchHistory {
    std::shared_ptr<const SwitchEnd> last; ///< note_end() writes it, or RecordSync for another node's switch.
    std::vector<SwitchEnd> ends;           ///< RecordSync keeps those of all nodes, oldest first.
    std::vector<SwitchEnd> untold; ///< Switches and rejoins append their ends, and RecordSync sends them.
    /// remember_end() writes these two, which hold the next automatic failover back (L15).
    std::optional<Instant> failed_over{}; ///< when the latest automatic failover ended
    bool unproven = false;                ///< the fence was undone, and that site has not served since
    /// While it is `unproven`: why that switch has ended, and whether the target's application was the
    /// reason.
    std::string turned_back{};
    bool target_unhealthy = false;

    void remember_end(const SwitchEnd& end, Now now);
};

/// Binds a new switch to the present term. In a cluster it also gets its instance.
void note_origin(Switch& w, const ServiceState& s, const ServiceContext& c);

/// Adds a line to the trail. Nothing happens if `node` is empty, as it is outside of a cluster.
void add_to_trail(Switch& w, std::string_view node, const std::string& what, WallTime now);

SwitchEnd end_of(const Switch& w, std::string reason, WallTime now);

/// Keeps it for the status, and for the other nodes unless the switch had done nothing and nobody asked for
/// it.
void note_end(ServiceState& s, const ServiceContext& c, SwitchEnd end);

/// Inserts it in order and keeps the latest ones. False: it was known, or is older than all of them.
bool keep_end(std::vector<SwitchEnd>& ends, SwitchEnd end);

/// The shared end that makes this copy of a switch void; null: there is none.
const SwitchEnd* ended_by(const Switch& w, const ServiceState& s);

/// Some node has run the rejoin hook with success.
bool has_ended(const Rejoin& rejoin, const ServiceState& s);

/// It is a copy of a switch that has come further since: in `other`, or on another node.
bool is_outdated(const Switch& w, const Switch& other);
bool is_outdated(const Switch& w, const ServiceContext& c);

/// Why the switch must not continue on any node; empty: it may.
std::string void_reason(const Switch& w, const ServiceState& s, const ServiceContext& c);

/// Drops the service's switch if it is void or outdated and no hook of it runs, also under a freeze.
void drop_void_switch(Turn& t);

/// For the history of a node that did not run it: who asked for it, its steps, and how it ended.
std::string account_of(const SwitchEnd& end);

/// Whether the latest switch of any node of the cluster has left this datacenter without a fence.
bool left_unfenced(const ServiceState& s, const std::string& datacenter);

} // namespace fairway::policies
