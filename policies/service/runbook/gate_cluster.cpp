// The gate: whether this name server is the only one that runs the hooks, and its switch is current (L28).
#include "policies/service/database/lock.hpp"
#include "policies/service/database/pair.hpp"
#include "policies/service/database/runner.hpp"
#include "policies/service/database/switch_end.hpp"
#include "policies/service/runbook/gate_checks.hpp"

namespace fairway::policies {

void Gate::check_records() {
    std::string why = may_run_elsewhere(c_, w_.to);
    if (!why.empty()) add(without_cluster, asks, std::move(why), Flag::without_cluster);
}

/// Once the target is the primary, the remaining hooks wait for the lock without an operator.
void Gate::check_lock() {
    if (!to_ || seat(s_, c_) == to_ || w_.step() >= SwitchStep::await_role) return;
    if (std::string why = abandoned_lock(s_, c_); !why.empty())
        add(without_cluster, asks, std::move(why), Flag::without_cluster);
}

/// Without an etcd nothing but its name keeps two nodes apart. With one the lock does.
void Gate::check_sole_runner() {
    if (!c_.votes || c_.votes->cluster.etcd) return;
    check_records();
    if (const auto runner = w_.alone() ? std::nullopt : other_sole_runner(c_, w_.to))
        add(no_runner, waits,
            c_.votes->cluster.nodes[*runner].name + " runs the runbook, and takes over the switch");
}

/// The peer cannot have promoted by itself during a switch that this process has begun, and a
/// rollback restores the primary that the peer knows (L30).
bool Gate::undoes_own_fence() const {
    return c_.votes && c_.votes->is_pair() && c_.now.at(w_.started) >= s_.born && c_.votes->informed &&
           !other_sole_runner(c_, w_.to);
}

/// In a pair only the peer's record shows that a switch is current. A failover with the permission to act
/// alone is exempt, and so is what remains to be done after the promotion (L30).
void Gate::check_peer() {
    if (!c_.votes || !c_.votes->is_pair() || !has_pair_database(c_) || is_in_contact(s_, c_)) return;
    const bool is_failover = w_.fence.begun() ? !w_.no_loss() : w_.origin.is_automatic();
    const bool permitted = is_failover && may_fail_over_alone(s_, c_);
    const bool cleared = !w_.id.empty() && s_.pair.cleared_switch == w_.id;
    if (permitted || cleared || seat(s_, c_) == to_) return;
    add_without_peer();
    if (all_.back().id == without_peer && !w_.rollback() && may_be_rejoined_by_peer(s_, c_))
        add(without_cluster, asks,
            "the database in " + w_.from + " responds, so " +
                c_.model.cluster.nodes[c_.model.cluster.peer()].name + " may be running the rejoin hook",
            Flag::without_cluster);
}

void Gate::add_without_peer() {
    const NodeIndex peer = c_.model.cluster.peer();
    const std::string& name = c_.model.cluster.nodes[peer].name;
    if (c_.votes->connecting || c_.votes->is_present(peer)) {
        add(not_current, waits, "the record of " + name + " has not arrived yet").due = c_.now.mono + 250ms;
        return;
    }
    std::string text = name + " is unreachable, so " + c_.model.node.name + " cannot confirm that " +
                       w_.from + " still has the primary";
    if (!w_.rollback())
        text += ". If the old primary can start again, keep it off until " + name + " is connected";
    add(without_peer, asks, std::move(text)).accepted = false; // A stored approval does not count.
}

/// A node that was away, or stood still, may hold a switch that the cluster has left behind (L28).
void Gate::check_current() {
    add_if(not_current, waits, void_reason(w_, s_, c_));
    if (!c_.votes) return;
    if (is_outdated(w_, c_)) add(not_current, waits, "another name server has continued the switch");
    const Switch* orphan = orphaned_switchover(s_, c_);
    if (orphan && orphan->instance != w_.instance && !w_.origin.requested() && !w_.fence.begun())
        add(not_current, waits, "switch " + orphan->id + " has fenced the primary, and is still open");
    if (c_.votes->asks(c_.now.mono))
        add(not_current, waits, "the other name servers have not been queried yet").due =
            c_.votes->asks_until;
    if (c_.peer_claims->contains(c_.service.title()))
        add(not_current, waits, "another name server follows a newer primary");
}

/// Even a switch that an operator has requested does not continue on the probes of an earlier time.
void Gate::check_source_probed() {
    if (!c_.votes || !from_ || !follows()) return;
    std::vector<MemberId> outdated;
    c_.each_stateful(*from_, [&](const MemberState& m) {
        const CheckTiming& timing = m.spec.check->timing;
        const Instant begun = m.health.last.begun;
        const bool old = begun == Instant{} || c_.now.mono - begun > believed_for(timing) + timing.timeout;
        if (old && !is_told(*m.spec.check)) outdated.push_back(m.id);
    });
    if (!outdated.empty())
        add(not_current, waits, "the database in " + w_.from + " is probed first").look = std::move(outdated);
}

} // namespace fairway::policies
