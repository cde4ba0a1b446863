// Which name server of a cluster has a switch, or begins the next one (L28).
#pragma once

#include "policies/service/service.hpp"

#include <optional>
#include <string>

namespace fairway::policies {

/// What this node announces for the service.
Announcement::Hooks own_hooks(const ServiceState& s, const ServiceContext& c);
/// own_hooks(), and whether this node would follow a failover.
Announcement::Hooks announced_hooks(const ServiceState& s, const ServiceContext& c);
/// The other nodes that would survive the primary's datacenter, and not follow its failover (G6).
NodeSet nodes_left_behind(const ServiceState& s, const ServiceContext& c);

/// How far a node can run the hooks of a switch to this datacenter.
Ability ability_for(NodeIndex n, std::string_view to, const ServiceState& s, const ServiceContext& c);

/// The switch that another node has, which is present, for this service or for one on the same database.
/// Null: none.
const Assembly::Elsewhere* switch_elsewhere(const ServiceState& s, const ServiceContext& c);

/// Of two nodes that have a switch the one that is further keeps it, then the more able one. Both agree on
/// it.
bool yields_to(const Assembly::Elsewhere& other, const Switch& own, const ServiceState& s,
               const ServiceContext& c);

/// The service's switch that a node had which is gone, or cannot continue it, if it is this node's turn.
const Assembly::Elsewhere* left_behind(const ServiceState& s, const ServiceContext& c);

/// The old primary that a node was to bring back which is not heard any more, if it is this node's turn.
const Rejoin* rejoin_left_behind(const ServiceState& s, const ServiceContext& c);
/// When it becomes this node's turn to take either over, if the node before it in line does not.
std::optional<Instant> takeover_due(const ServiceContext& c);
/// Another node that is heard will bring it back.
bool rejoined_elsewhere(const ServiceContext& c, const Rejoin& rejoin);

/// Who runs the hooks of a switch to `to`. `approved`: an operator has asked for it or will be asked, so that
/// a node in the site that is left will do. None: nobody who may is heard.
std::optional<NodeIndex> runs_hooks(const ServiceState& s, const ServiceContext& c, EndpointIndex to,
                                    bool approved);

/// Who would start the hooks automatically if a datacenter were lost with its nodes.
struct Successor {
    std::optional<NodeIndex> node;
    std::string why; ///< nobody would
};
Successor runs_hooks_after_loss(const ServiceState& s, const ServiceContext& c, const std::string& lost,
                                const std::string& to);

/// What `preflight` has found on that node, or on this one if there is none. Each has its own keys and
/// settings.
struct RunnersPreflight {
    std::string hook; ///< "the preflight hook on ns2"
    bool fails = false, cannot_fence = false;
    bool untested = false; ///< it has no result there
};
RunnersPreflight preflight_after_loss(const ServiceState& s, const ServiceContext& c, const std::string& lost,
                                      const std::string& to);

/// Why etcd could be without a quorum after the loss of a datacenter. Empty: it would keep it, or there is
/// none.
std::string etcd_after_loss(const Assembly& votes, const std::string& lost);

/// Names a node of a pair whose `datacenter` is not configured, with the nearest name. Empty: there is none.
std::string misplaced_node(const Model& model);

/// Why the remaining node of a pair would need an operator after the loss of a datacenter. Empty: it would
/// not, or this is no pair.
std::string pair_after_loss(const ServiceState& s, const ServiceContext& c, const std::string& lost);

/// A node that is not heard since a moment ago may be back at once, after an upgrade say, and know of a
/// switch that this one does not: until when nobody takes its turn. Unset: nobody is away so shortly.
std::optional<Instant> others_may_return(const ServiceContext& c);

/// A planned switch that has fenced the primary, and that no node has. It is taken over, and no failover
/// starts in its place. Null: there is none.
const Switch* orphaned_switchover(const ServiceState& s, const ServiceContext& c);

/// In a cluster without an etcd: the node with the runbook for `to`, if it is present and another one than
/// this.
std::optional<NodeIndex> other_sole_runner(const ServiceContext& c, std::string_view to);

/// Another node has a switch of it, or will begin the one to `to`.
bool left_to_another_node(const ServiceState& s, const ServiceContext& c, EndpointIndex to);

/// Why nobody knows whether another node runs a hook of the service; empty: that is known, or there is none.
std::string may_run_elsewhere(const ServiceContext& c, std::string_view to);

/// Why this node runs no hook of the service whatever is approved; empty: it may.
std::string never_runs_hooks(const ServiceContext& c);

/// Which of three or more nodes will not learn of a switch now; empty: all will.
std::string unreached_nodes_text(const ServiceContext& c);

std::string preflight_text(const ServiceState& s, const ServiceContext& c,
                           EndpointIndex to); ///< of its failure

} // namespace fairway::policies
