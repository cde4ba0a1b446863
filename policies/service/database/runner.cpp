#include "policies/service/database/runner.hpp"

#include "config/diagnostics.hpp"
#include "config/sentence.hpp"
#include "policies/service/database/database.hpp"
#include "policies/service/database/pair.hpp"
#include "policies/service/database/switch_end.hpp"
#include "policies/service/database/trigger.hpp"
#include "policies/service/overrides/overrides.hpp"
#include "policies/service/overrides/rulings.hpp"
#include "policies/service/sites/quorum.hpp"
#include "policies/timeouts.hpp"

#include <algorithm>
#include <bit>
#include <tuple>

namespace fairway::policies {

namespace {

/// Where there are no hooks, every node is able. A node whose announcement has not arrived is judged by its
/// hello.
Announcement::Hooks hooks_of(NodeIndex n, const ServiceState& s, const ServiceContext& c) {
    if (n == c.votes->self()) return own_hooks(s, c);
    if (c.votes->cluster.nodes[n].witness) return {Ability::witness};
    const Assembly::Peer& peer = c.votes->peers[n];
    if (c.service.hooks.empty()) return {Ability::able, true};
    if (!peer.announced) return {peer.runbook ? Ability::able : Ability::none, true};
    const auto found = peer.announced->hooks.find(c.service.title());
    return found == peer.announced->hooks.end() ? Announcement::Hooks{} : found->second;
}

/// Each database of the service has a node of the pair beside it, and no other one may promote it (L30).
bool is_bound_to_target(const ServiceContext& c) {
    const auto has_node = [&](const Endpoint& e) {
        return c.votes->nodes_in(c.model.datacenters[e.datacenter].name) != 0;
    };
    return c.votes->is_pair() && c.service.has_data_hooks() &&
           std::ranges::all_of(c.service.endpoints, has_node);
}

/// In a pair, one node runs the hooks that touch a database. With a third datacenter it is always the first
/// one.
bool is_left_to_peer(NodeIndex n, std::string_view to, const ServiceContext& c) {
    if (!c.votes->is_pair() || !c.service.has_data_hooks()) return false;
    return is_bound_to_target(c) ? c.votes->cluster.nodes[n].datacenter != to : n != 0;
}

/// Without an etcd: whether the node is meant to run the hooks of a switch to `to`.
bool has_runbook(NodeIndex n, std::string_view to, const ServiceContext& c) {
    const Assembly& votes = *c.votes;
    if (is_left_to_peer(n, to, c)) return false;
    if (n != votes.self()) return votes.is_pair() || votes.peers[n].runbook;
    return c.model.node.runbook && votes.cluster.pair == votes.is_pair();
}

/// The most able node comes first. With an etcd or in a pair, one that stands in `to` is next, and one in
/// `from` is last.
std::optional<NodeIndex> first_in_line(const ServiceState& s, const ServiceContext& c, NodeSet among,
                                       std::string_view from, std::string_view to) {
    const Cluster& cluster = c.votes->cluster;
    const auto rank = [&](NodeIndex n) {
        const std::string& there = cluster.nodes[n].datacenter;
        return std::pair(ability_for(n, to, s, c), !(cluster.etcd || c.votes->is_pair()) || there == to ? 2
                                                   : there == from                                      ? 0
                                                                                                        : 1);
    };
    std::optional<NodeIndex> first;
    for (NodeIndex n = 0; n < c.votes->peers.size(); ++n)
        if ((among & only(n)) != 0 && rank(n).first >= Ability::asks && (!first || rank(n) > rank(*first)))
            first = n;
    return first;
}

template<class Held>
bool is_next(const Held& held, const std::string& from, const ServiceState& s, const ServiceContext& c) {
    const auto since = c.votes->orphaned(held);
    const bool overdue = since && c.now.mono >= *since + any_node_takes_over;
    const NodeSet among =
        overdue ? only(c.votes->self()) : c.votes->present() & (~only(held.node) | only(c.votes->self()));
    if (!c.endpoint_in(held.is.to)) return false;
    return first_in_line(s, c, among, from, held.is.to) == c.votes->self();
}

bool has_seen_primary(const ServiceState& s, const ServiceContext& c) {
    bool seen = !s.followed;
    if (s.followed)
        c.each_stateful(s.followed->endpoint,
                        [&](const MemberState& m) { seen |= m.health.claim.primary_first != Instant{}; });
    return seen;
}

std::map<std::string, bool> own_preflights(const ServiceState& s, const ServiceContext& c) {
    std::map<std::string, bool> all;
    if (!c.service.hooks.contains(Hook::Step::preflight)) return all;
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e)
        if (const bool fails = !preflight_text(s, c, e).empty();
            fails || s.endpoints[e].preflight.cannot_fence)
            all.emplace(c.datacenter(e), fails);
    return all;
}

std::vector<std::string> untested_targets(const ServiceState& s, const ServiceContext& c) {
    std::vector<std::string> all;
    if (!c.service.hooks.contains(Hook::Step::preflight)) return all;
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e)
        if (!s.endpoints[e].preflight.ended && seat(s, c) != e) all.push_back(c.datacenter(e));
    return all;
}

/// The nodes that this one reaches could not confirm the loss of the primary's datacenter (L28).
bool lacks_majority(const ServiceState& s, const ServiceContext& c) {
    return s.followed && !c.votes->acts() && !c.votes->is_pair() &&
           !c.votes->are_majority(c.votes->present(), c.datacenter(s.followed->endpoint));
}

/// This node's preflight fails, a standby rejects its probes, or it lacks a majority, and none of that holds
/// for another node that could run a failover. It then announces a lower ability, so that nodes of all
/// versions choose the other one.
bool yields_hooks(const ServiceState& s, const ServiceContext& c, const Announcement::Hooks& own) {
    const auto from = seat(s, c);
    if (!from || c.votes->is_pair()) return false;
    const auto fails = [](const Announcement::Hooks& hooks) {
        return std::ranges::any_of(hooks.preflights, [](const auto& target) { return target.second; });
    };
    bool impaired = fails(own) || (lacks_majority(s, c) && c.service.failover != Service::Failover::approval);
    NodeSet others = c.votes->present() & ~only(c.votes->self()) & ~c.votes->nodes_in(c.datacenter(*from));
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e)
        c.each_stateful(e, [&](const MemberState& m) {
            if (e == from || !m.health.rejected_since) return;
            impaired = true;
            others &= passing_nodes(c, m);
        });
    for (NodeIndex n = 0; impaired && n < c.votes->peers.size(); ++n) {
        if ((others & only(n)) == 0) continue;
        const Announcement::Hooks its = hooks_of(n, s, c);
        if (its.ability >= Ability::unsure &&
            its.automatic == (c.service.failover != Service::Failover::approval) && !fails(its))
            return true;
    }
    return false;
}

/// A hook has failed on this node, perhaps for a local cause such as an ssh key, and another node could retry
/// it. The switch moves once for each failure.
bool yields_retry(const ServiceState& s, const ServiceContext& c) {
    if (!c.votes->cluster.etcd || !s.running || !s.running->waits_for(Wait::Cause::hook_failed)) return false;
    const Switch& w = *s.running;
    if (w.wait->node != c.model.node.name) return false;
    const NodeSet others = c.votes->present() & ~only(c.votes->self()) & ~c.votes->nodes_in(w.from);
    const auto next = first_in_line(s, c, others, w.from, w.to);
    if (!next || !c.votes->peers[*next].announced) return false;
    const Announcement::Hooks its = hooks_of(*next, s, c);
    bool reaches_target = true;
    if (const auto to = c.endpoint_in(w.to))
        c.each_stateful(
            *to, [&](const MemberState& m) { reaches_target &= (outvoted_nodes(c, m) & only(*next)) == 0; });
    return its.ability == Ability::able && !its.preflights.contains(w.to) && reaches_target;
}

NodeSet absent_nodes(const Assembly& votes, bool witnesses) {
    NodeSet away = 0;
    for (NodeIndex n = 0; n < votes.peers.size(); ++n)
        if (!votes.is_present(n) && (witnesses || !votes.cluster.nodes[n].witness)) away |= only(n);
    return away;
}

} // namespace

Announcement::Hooks own_hooks(const ServiceState& s, const ServiceContext& c) {
    const Cluster& cluster = c.votes->cluster;
    if (cluster.nodes[cluster.self].witness) return {Ability::witness};
    if (c.service.hooks.empty()) return {Ability::able, true};
    // Beside a node without `cluster.pair`, one with the key leaves the hooks to it.
    if (!c.model.node.runbook || cluster.pair != c.votes->is_pair()) return {};
    const bool automatic = c.service.failover != Service::Failover::approval && !lacks_majority(s, c);
    const Override* freeze = s.frozen ? freezing_override(c) : nullptr;
    if ((freeze && freeze->this_node) || c.doubt || !s.start.has_answer())
        return {Ability::paused, automatic};
    const bool writes = !c.forgetful && (!cluster.etcd || c.votes->records_answer);
    Announcement::Hooks own{Ability::asks, automatic, own_preflights(s, c)};
    own.untested = untested_targets(s, c);
    own.alone = may_fail_over_alone(s, c) && !references_time_out(c);
    if (writes && !yields_retry(s, c))
        own.ability = has_seen_primary(s, c) && !yields_hooks(s, c, own) ? Ability::able : Ability::unsure;
    return own;
}

Announcement::Hooks announced_hooks(const ServiceState& s, const ServiceContext& c) {
    Announcement::Hooks own = own_hooks(s, c);
    if (!s.followed) return own;
    const Override* freeze = s.frozen ? freezing_override(c) : nullptr;
    own.stays = freeze && freeze->this_node;
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e) {
        const Override* ruling = e == s.followed->endpoint ? nullptr : ruling_override(c, e);
        own.stays |= ruling && ruling->this_node && excludes(ruling);
    }
    return own;
}

NodeSet nodes_left_behind(const ServiceState& s, const ServiceContext& c) {
    if (!c.votes || !s.followed) return 0;
    NodeSet staying = 0;
    for (NodeIndex n = 0; n < c.votes->cluster.nodes.size(); ++n) {
        const auto& announced = c.votes->peers[n].announced;
        if (n == c.votes->self() || !c.votes->is_present(n) || !announced) continue;
        const auto hooks = announced->hooks.find(c.service.title());
        if (hooks != announced->hooks.end() && hooks->second.stays) staying |= only(n);
    }
    return staying & ~c.votes->nodes_in(c.datacenter(s.followed->endpoint));
}

Ability ability_for(NodeIndex n, std::string_view to, const ServiceState& s, const ServiceContext& c) {
    return is_left_to_peer(n, to, c) ? Ability::none : hooks_of(n, s, c).ability;
}

RunnersPreflight preflight_after_loss(const ServiceState& s, const ServiceContext& c, const std::string& lost,
                                      const std::string& to) {
    const auto runner = c.votes ? runs_hooks_after_loss(s, c, lost, to).node : std::nullopt;
    const bool elsewhere = runner && runner != c.votes->self();
    const auto all = elsewhere ? hooks_of(*runner, s, c).preflights : own_preflights(s, c);
    const auto found = all.find(to);
    const auto untested = elsewhere ? hooks_of(*runner, s, c).untested : untested_targets(s, c);
    return {.hook = "the preflight hook" + (elsewhere ? " on " + c.votes->cluster.nodes[*runner].name : ""),
            .fails = found != all.end() && found->second,
            .cannot_fence = found != all.end() && !found->second,
            .untested = std::ranges::count(untested, to) > 0};
}

const Assembly::Elsewhere* switch_elsewhere(const ServiceState& s, const ServiceContext& c) {
    if (!c.votes || c.operations->switches.empty()) return nullptr;
    const auto is_elsewhere = [&](const Operation<Switch>& w) {
        return w.copy && !w.orphaned && moves_with(s, c, *w.initiator);
    };
    return find_switch(s, c, is_elsewhere).copy;
}

bool yields_to(const Assembly::Elsewhere& other, const Switch& own, const ServiceState& s,
               const ServiceContext& c) {
    if (!void_reason(other.is, s, c).empty() && other.is.service == c.service.title()) return false;
    // A switch may be known from etcd before its node is. Both nodes must still rank the two alike.
    const bool announces = c.votes->peers[other.node].announced.has_value();
    const auto rank = [&](const Switch& w, NodeIndex node) {
        const Ability ability = announces ? ability_for(node, w.to, s, c) : Ability::able;
        const bool advances = !w.waits() && (w.alone() || ability != Ability::none || c.votes->cluster.etcd);
        return std::tuple(announces && w.alone(), w.step(), advances, ability, -static_cast<int>(node));
    };
    return rank(other.is, other.node) > rank(own, c.votes->self());
}

std::optional<NodeIndex> runs_hooks(const ServiceState& s, const ServiceContext& c, EndpointIndex to,
                                    bool approved) {
    const auto from = seat(s, c);
    const std::string left = from ? c.datacenter(*from) : "";
    const auto first = first_in_line(s, c, c.votes->present(), left, c.datacenter(to));
    // Whoever stands in a site that has failed sees less of it than others do.
    const bool inside = first && c.votes->cluster.etcd && c.votes->cluster.nodes[*first].datacenter == left;
    return inside && !approved ? std::nullopt : first;
}

Successor runs_hooks_after_loss(const ServiceState& s, const ServiceContext& c, const std::string& lost,
                                const std::string& to) {
    const Assembly& votes = *c.votes;
    const auto first = first_in_line(s, c, votes.present() & ~votes.nodes_in(lost), lost, to);
    if (!first) return {.why = "no name server outside of " + lost + " can run the hooks"};
    const std::string& name = votes.cluster.nodes[*first].name;
    const Announcement::Hooks hooks = hooks_of(*first, s, c);
    if (hooks.ability == Ability::unsure)
        return {.why = name + " would run the hooks, and has not seen the primary yet"};
    if (hooks.ability != Ability::able)
        return {.why = name + " would run the hooks, and cannot write to " +
                       (votes.cluster.etcd ? "etcd or to its disk" : "its disk")};
    if (!hooks.automatic && own_hooks(s, c).automatic)
        return {.why =
                    name +
                    " would run the hooks, and cannot reach enough nodes or is configured to need approval"};
    return {.node = first};
}

std::string etcd_after_loss(const Assembly& votes, const std::string& lost) {
    const EtcdAccess& etcd = votes.cluster.etcd;
    std::vector<std::string> failed;
    std::size_t inside = 0, outside = 0;
    for (std::size_t m = 0; m < etcd.hosts.size(); ++m) {
        const bool fails = votes.etcd_faults.contains(etcd.endpoints[m]);
        if (fails) failed.push_back(etcd.endpoints[m]);
        if (!etcd.hosts[m]) continue;
        if (votes.cluster.nodes[*etcd.hosts[m]].datacenter == lost) ++inside;
        else if (!fails) ++outside;
    }
    if (2 * inside > etcd.endpoints.size()) return "etcd would be lost with " + lost;
    // A member whose location is not known could be in that datacenter.
    if (failed.empty() || 2 * outside > etcd.endpoints.size()) return {};
    return "etcd could lose its quorum with " + lost + ", because " + listed(failed) +
           (failed.size() == 1 ? " is failing" : " are failing");
}

std::string misplaced_node(const Model& model) {
    if (!model.cluster.pair) return {};
    for (const ClusterNode& node : model.cluster.nodes) {
        if (model.find_datacenter(node.datacenter)) continue;
        std::vector<std::string_view> names;
        for (const Datacenter& datacenter : model.datacenters) names.push_back(datacenter.name);
        const std::string near(fairway::nearest(node.datacenter, names));
        return "the name server " + node.name + " has the datacenter `" + node.datacenter +
               "`, which is not configured" + (near.empty() ? "" : " (did you mean `" + near + "`?)");
    }
    return {};
}

std::string pair_after_loss(const ServiceState& s, const ServiceContext& c, const std::string& lost) {
    if (std::string why = misplaced_node(c.model); !why.empty()) return why;
    const Assembly& votes = *c.votes;
    if (!votes.is_pair() || votes.nodes_in(lost) == 0 || !c.service.has_data_hooks()) return {};
    if (c.service.failover == Service::Failover::approval) return {};
    if (!is_bound_to_target(c))
        return "the service has an endpoint in a datacenter without a node of the pair";
    if (!has_pair_database(c)) return {};
    if (!requires_fence(c.service))
        return "a pair needs a required fence hook, because a network partition looks like the loss of " +
               lost;
    const NodeIndex survivor =
        votes.nodes_in(lost) == only(votes.self()) ? votes.cluster.peer() : votes.self();
    if (hooks_of(survivor, s, c).alone) return {};
    return votes.cluster.nodes[survivor].name + " would run the hooks, and first has to see the other name "
                                                "server, a reference and a current standby";
}

const Assembly::Elsewhere* left_behind(const ServiceState& s, const ServiceContext& c) {
    if (!c.votes || c.operations->switches.empty()) return nullptr;
    const auto found = c.operations->switches.find(c.service.title());
    if (found == c.operations->switches.end()) return nullptr;
    const Assembly::Elsewhere& held = found->second;
    const Switch& w = held.is;
    const Ability holder = ability_for(held.node, w.to, s, c), own = ability_for(c.votes->self(), w.to, s, c);
    const bool may_not = !c.votes->cluster.etcd && holder == Ability::none && !w.alone() &&
                         c.votes->peers[held.node].announced.has_value();
    const bool stuck = (w.waits() || may_not) && holder <= Ability::asks && own > Ability::asks;
    if ((!c.votes->orphaned(held) && !stuck) || !void_reason(w, s, c).empty()) return nullptr;
    const bool approved =
        !w.origin.is_automatic() || w.waits() || !std::holds_alternative<phase::Unfenced>(w.phase);
    const bool inside = c.votes->cluster.etcd && (c.votes->nodes_in(w.from) & only(c.votes->self())) != 0;
    // Without an etcd the others may not run it. One of them asks an operator, or hands it back to its node.
    if (!c.votes->cluster.etcd && own == Ability::none) {
        const bool overdue = c.votes->orphaned(held) && !takeover_due(c) && w.step() <= SwitchStep::unfence;
        return (held.forgotten || overdue) && w.has_acted() && c.endpoint_in(w.to) ? &held : nullptr;
    }
    return (approved || !inside) && is_next(held, w.from, s, c) ? &held : nullptr;
}

const Rejoin* rejoin_left_behind(const ServiceState& s, const ServiceContext& c) {
    if (!c.votes || others_may_return(c) || !c.model.node.runbook) return nullptr;
    const auto found = c.operations->rejoins.find(c.service.title());
    if (found == c.operations->rejoins.end()) return nullptr;
    const Assembly::Peer& holder = c.votes->peers[found->second.node];
    const bool may_not = !c.votes->cluster.etcd && holder.announced &&
                         !has_runbook(found->second.node, found->second.is.to, c) && !found->second.is.alone;
    if (!c.votes->orphaned(found->second) && !may_not) return nullptr;
    return is_next(found->second, found->second.is.datacenter, s, c) ? &found->second.is : nullptr;
}

std::optional<Instant> takeover_due(const ServiceContext& c) {
    if (!c.votes) return std::nullopt;
    const auto due = [&](const auto& all) -> std::optional<Instant> {
        const auto found = all.empty() ? all.end() : all.find(c.service.title());
        const auto since = found == all.end() ? std::nullopt : c.votes->orphaned(found->second);
        if (!since || *since + any_node_takes_over <= c.now.mono) return std::nullopt;
        return *since + any_node_takes_over;
    };
    const auto of_switch = due(c.operations->switches);
    return of_switch ? of_switch : due(c.operations->rejoins);
}

bool rejoined_elsewhere(const ServiceContext& c, const Rejoin& rejoin) {
    if (!c.votes) return false;
    const auto found = c.operations->rejoins.find(c.service.title());
    if (found == c.operations->rejoins.end() || c.votes->orphaned(found->second)) return false;
    const NodeIndex other = found->second.node;
    const bool is_ours = has_runbook(c.votes->self(), rejoin.to, c);
    const bool by_role = !c.votes->cluster.etcd && has_runbook(other, rejoin.to, c) != is_ours &&
                         !rejoin.alone && !found->second.is.alone;
    return found->second.is.switch_id == rejoin.switch_id && (by_role ? !is_ours : other < c.votes->self());
}

std::optional<Instant> others_may_return(const ServiceContext& c) {
    if (!c.votes || c.service.hooks.empty()) return std::nullopt;
    constexpr Duration away_for_good = 3s;
    const NodeSet awaited = c.votes->cluster.etcd ? absent_nodes(*c.votes, true) : c.votes->departed;
    Instant latest{};
    for (NodeIndex n = 0; n < c.votes->peers.size(); ++n)
        if ((awaited & only(n)) != 0) latest = std::max(latest, c.votes->peers[n].since + away_for_good);
    return latest > c.now.mono ? std::optional(latest) : std::nullopt;
}

const Switch* orphaned_switchover(const ServiceState& s, const ServiceContext& c) {
    const auto found = c.operations->switches.find(c.service.title());
    if (found == c.operations->switches.end() || !c.votes->orphaned(found->second)) return nullptr;
    const Switch& w = found->second.is;
    const bool holds_primary = w.no_loss() && w.fence.begun() && w.step() <= SwitchStep::unfence;
    return holds_primary && c.endpoint_in(w.to) && void_reason(w, s, c).empty() ? &w : nullptr;
}

std::optional<NodeIndex> other_sole_runner(const ServiceContext& c, std::string_view to) {
    if (!c.votes || c.votes->cluster.etcd || has_runbook(c.votes->self(), to, c) || c.service.hooks.empty())
        return std::nullopt;
    for (NodeIndex n = 0; n < c.votes->peers.size(); ++n)
        if (c.votes->is_present(n) && has_runbook(n, to, c)) return n;
    return std::nullopt;
}

bool left_to_another_node(const ServiceState& s, const ServiceContext& c, EndpointIndex to) {
    if (!c.votes) return false;
    if (switch_elsewhere(s, c)) return true;
    if (other_sole_runner(c, c.datacenter(to)) || (orphaned_switchover(s, c) && takeover_due(c))) return true;
    const auto runs = c.service.hooks.empty() ? std::nullopt : runs_hooks(s, c, to, true);
    return runs && *runs != c.votes->self();
}

std::string may_run_elsewhere(const ServiceContext& c, std::string_view to) {
    if (!c.votes || c.service.hooks.empty()) return {};
    const Assembly& votes = *c.votes;
    const NodeSet away = absent_nodes(votes, static_cast<bool>(votes.cluster.etcd));
    const std::string unheard = away == 0 ? "" : " (unreachable: " + votes.names(away) + ")";
    if (votes.cluster.etcd)
        return votes.records_answer
                   ? ""
                   : "etcd does not respond, so another name server may run the same hooks" + unheard;
    const bool may_be_unlinked = votes.added_by_reload && !votes.informed;
    const bool has_rival =
        votes.is_pair() && c.service.has_data_hooks() && (!is_bound_to_target(c) || may_be_unlinked);
    if ((has_runbook(votes.self(), to, c) && !has_rival) || away == 0 || other_sole_runner(c, to)) return {};
    return (votes.is_pair() ? "the other name server of the pair" : "the name server with the runbook") +
           (" may run the same hooks" + unheard);
}

std::string unreached_nodes_text(const ServiceContext& c) {
    if (!c.votes || c.votes->peers.size() < 3 || !c.service.follows_primary()) return {};
    const NodeSet away = absent_nodes(*c.votes, false);
    if (away == 0) return {};
    return "the switch will not be known to " + c.votes->names(away) + " until " +
           (std::has_single_bit(away) ? "it reaches" : "they reach") + " the other name servers" +
           (c.votes->cluster.etcd ? " or etcd" : "");
}

std::string never_runs_hooks(const ServiceContext& c) {
    if (!c.votes || c.service.hooks.empty() || !c.votes->cluster.nodes[c.votes->self()].witness) return {};
    return c.model.node.name + " is a witness and runs no hooks. Use another name server";
}

std::string preflight_text(const ServiceState& s, const ServiceContext& c, EndpointIndex to) {
    const std::string& failure = s.endpoints[to].preflight.failure;
    if (failure.empty() || seat(s, c) == to || !c.service.hooks.contains(Hook::Step::preflight)) return {};
    const std::string node = c.votes ? " on " + c.model.node.name : "";
    return "a switch to " + c.datacenter(to) + " may fail, because the preflight hook failed" + node + ": " +
           failure;
}

} // namespace fairway::policies
