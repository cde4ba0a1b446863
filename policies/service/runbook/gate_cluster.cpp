// The gate: whether this name server is the only one that runs the hooks, and its switch is current (L28).
#include "policies/service/runbook/gate_checks.hpp"
#include "policies/service/runbook/lock.hpp"
#include "policies/service/runbook/runner.hpp"
#include "policies/service/runbook/switch_end.hpp"
#include "policies/service/runbook/switch_view.hpp"

namespace fairway::policies {

/// Without a cluster, nothing shows whether the name server that runs the hooks is running them now.
void Gate::check_other_runner() {
    if (!c_.service.hooks_run_elsewhere) return;
    add(runs_elsewhere, asks,
        e_.assumed ? "this name server has `runbook: false`. See the status of the one that runs the hooks"
                   : "another name server runs the hooks. Approve on " + c_.model.node.name +
                         " only if that one is down");
}

void Gate::check_records() {
    std::string why = may_run_elsewhere(c_);
    if (!why.empty()) add(without_cluster, asks, std::move(why), Flag::without_cluster);
}

/// Once the target is the primary, the remaining hooks wait for the lock without an operator.
void Gate::check_lock() {
    if (!to_ || seat(s_, c_) == to_ || w_.step >= SwitchStep::await_role) return;
    if (std::string why = abandoned_lock(s_, c_); !why.empty())
        add(without_cluster, asks, std::move(why), Flag::without_cluster);
}

/// Without an etcd nothing but its name keeps two nodes apart. With one the lock does.
void Gate::check_sole_runner() {
    if (!c_.votes || c_.votes->cluster.etcd) return;
    check_records();
    if (const auto runner = w_.alone() ? std::nullopt : other_sole_runner(c_))
        add(no_runner, waits,
            c_.votes->cluster.nodes[*runner].name + " runs the runbook, and takes over the switch");
}

/// A node that was away, or stood still, may hold a switch that the cluster has left behind (L28).
void Gate::check_current() {
    add_if(not_current, waits, void_reason(w_, s_, c_));
    if (!c_.votes) return;
    if (is_outdated(w_, c_)) add(not_current, waits, "another name server has continued the switch");
    const Switch* orphan = orphaned_switchover(s_, c_);
    if (orphan && orphan->instance != w_.instance && !w_.requested() && !w_.fence.begun())
        add(not_current, waits, "switch " + orphan->id + " has fenced the primary, and is still open");
    if (c_.votes->asks(c_.now.mono))
        add(not_current, waits, "the other name servers have not been queried yet").due =
            c_.votes->asks_until;
    if (c_.votes->claims.contains(c_.service.title()))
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
