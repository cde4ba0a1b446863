// The gate: the rollback, the rejoin and the hourly preflight (L17, L18).
#include "policies/service/database/database.hpp"
#include "policies/service/database/pair.hpp"
#include "policies/service/database/standbys.hpp"
#include "policies/service/runbook/gate_checks.hpp"
#include "policies/service/sites/site_facts.hpp"

namespace fairway::policies {

/// The old primary gets its writes back only if the target is provably still a standby.
void Gate::check_rollback() {
    expect(!w_.promotion_begun(), "a promotion that may have happened is not rolled back");
    check_hooks();
    if (!undoes_own_fence()) check_sole_runner();
    check_peer();
    check_lock();
    check_claims();
    if (!to_ || c_.bound[*to_].stateful.empty()) return;
    const Instant since = w_.stepped ? c_.now.at(*w_.stepped) : c_.now.at(w_.started);
    std::vector<MemberId> unread;
    bool standby = false;
    c_.each_stateful(*to_, [&](const MemberState& m) {
        if (m.health.last.begun < since) unread.push_back(m.id);
        else standby |= m.health.last.facts->role == Role::standby || !reports_of(m.spec.check->kind).role;
    });
    if (standby && unread.empty() && !target_down(c_, *to_)) return;
    if (c_.service.has_cold_standbys() && unread.empty() && has_standby(s_, c_, *to_)) return;
    add(target_unseen, target_down(c_, *to_) ? asks : patient,
        "it is not known whether the database in " + w_.to + " is still a standby")
        .look = std::move(unread);
}

/// The old primary is rewound only to a primary that is beyond doubt.
void Gate::check_rejoin() {
    check_hooks();
    check_sole_runner();
    if (c_.votes && rejoin_needs_peer(w_.id, s_, c_)) add_without_peer();
    const Switch* at_work = s_.running && !s_.running->waits() ? &*s_.running : rival_switch(s_, c_).is;
    if (at_work) add(hook_runs, waits, "switch " + at_work->id + " is under way");
    if (c_.doubt ||
        (follows() && (!s_.claims.claimed || s_.claims.another_history || !s_.claims.primaries.empty())))
        add(not_ready, waits, "it is not certain which database is the primary");
}

/// A preflight that fails because a site is down, or is being switched, would report nothing new.
void Gate::check_routine() {
    check_rejoining();
    if (s_.running || rival_switch(s_, c_)) add(hook_runs, waits, "a switch is under way");
    const bool runs_none =
        c_.votes &&
        (c_.votes->cluster.etcd ? c_.votes->cluster.nodes[c_.votes->self()].witness : !c_.model.node.runbook);
    if (runs_none) add(no_runner, waits, "this name server runs no hooks");
    const bool well = follows() ? s_.claims.claimed && can_take_over(s_, c_, *to_)
                                : usable_here(s_.endpoints[*from_]) && usable_here(s_.endpoints[*to_]);
    if (!s_.start.served() || !well) add(not_ready, waits, "no switch to " + w_.to + " is possible now");
}

} // namespace fairway::policies
