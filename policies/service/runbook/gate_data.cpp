// The gate: whether the target has the data, and can take over (L16, G1, G2).
#include "policies/service/database/cold.hpp"
#include "policies/service/database/data_risk.hpp"
#include "policies/service/database/site_data.hpp"
#include "policies/service/database/standbys.hpp"
#include "policies/service/database/unobserved.hpp"
#include "policies/service/runbook/fence_evidence.hpp"
#include "policies/service/runbook/gate_checks.hpp"
#include "policies/service/sites/site_facts.hpp"
#include "policies/timeouts.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// While a standby catches up, it and its primary are probed this often.
constexpr Duration catch_up_probed_every = 500ms;

} // namespace

/// What has to work in the target before its promotion: the application, or a cold standby's copy.
void Gate::check_target(Blocker::Hold unverified) {
    if (!to_ || !follows() || w_.promotion_begun()) return;
    const EndpointState& target = s_.endpoints[*to_];
    const bool fenced = w_.holds_primary();
    if (fenced && target.excluded) add(not_ready, asks, w_.to + " is out of rotation");
    if (!c_.service.has_cold_standbys()) {
        if (fenced && target_down(c_, *to_)) add(not_ready, asks, "the database in " + w_.to + " is down");
        // It has passed until the fence began, and may fail only for lack of a primary.
        if (application_is_down(target) && (!fenced || w_.fence.failed() || is_reversible(w_, c_)))
            add(target_unhealthy, asks,
                "the application in " + w_.to +
                    " is unhealthy. Clients fail unless it recovers after the promotion",
                Flag::accept_unhealthy);
    } else if (target.succession.superseded && claims_primary(c_, *to_)) {
        add(another_claim, waits, "the replaced primary in " + w_.to + " runs. Stop it");
    } else if (copy_verdict(c_, *to_) != Readiness::ready) {
        add(unknown_site, unverified,
            "Fairway cannot verify the copy of the data in " + w_.to + ". It may not be able to take over",
            Flag::accept_unknown, w_.to);
    }
}

/// A primary is not fenced for a standby that cannot take over. After the fence, the promote hook tries
/// anyway.
void Gate::check_promotable() {
    if (to_ && !w_.fence.begun() && !w_.promotion_begun())
        add_if(not_promotable, asks, cannot_be_promoted(s_, c_, *to_));
}

/// A switchover loses nothing, because its hooks take a final backup.
void Gate::check_restore() {
    if (!to_ || w_.no_loss()) return;
    add(needs_approval, asks, "a restore needs approval", Flag::none, "restore");
    add(data_at_risk, asks, restore_loss(c_, *to_));
}

void Gate::check_data() {
    // The lag of a copy means nothing while it is promoted, and a restore may take hours.
    if (c_.service.has_cold_standbys() && w_.promotion_begun()) return;
    if (restores()) return check_restore();
    // A planned switch proves by positions that nothing is lost. A failover may be approved with a loss.
    // Without a fence hook the primary goes on writing until an operator stops it.
    const bool by_hand = w_.step() == SwitchStep::promote && !w_.fence.begun();
    const bool proves = w_.by_positions() && !by_hand &&
                        (w_.origin.cause != SwitchCause::requested_failover || w_.fence.begun());
    // What was judged stays judged but for a lag that has grown: a dead primary cannot be sampled again.
    if (!to_ || proves || (w_.loss.judged && !lag_exceeds(s_, c_, *to_))) return;
    if (is_loss_settled(w_, s_, c_)) return;
    auto risk = rpo_guard(s_, c_, *to_);
    if (!risk) return;
    const auto lag = lag_of(s_, c_, *to_);
    add(data_at_risk, asks, std::move(*risk)).accepted &=
        !w_.loss.shown_lag || !lag || *lag <= 2 * *w_.loss.shown_lag;
}

void Gate::add_unobserved_writes() {
    if (to_ && !w_.no_loss() && !restores())
        add_if(unobserved_writes, asks, policies::unobserved_writes(s_, c_, *to_));
}

/// The primary may go on writing until it is fenced, and an operator may start it again after a page. An
/// operator who requests a failover has decided.
void Gate::check_silence() {
    const bool is_stopped =
        w_.confirms_power_off() || (w_.fence.done() && !(w_.waits() && w_.awaits_promotion()));
    const bool is_decided = w_.no_loss() || (w_.origin.requested() && !w_.fence.done());
    if (!to_ || !has(Hook::Step::promote) || is_stopped || is_decided) return;
    if (is_unobserved_too_long(w_, s_, c_, *to_)) add_unobserved_writes();
}

/// With synchronous replication another standby may be the only one that has the last commits.
void Gate::check_ranking() {
    if (!from_ || !to_ || w_.no_loss() || w_.promotion_begun()) return;
    const auto since = positions_final(w_, c_, *from_);
    if (!since) return;
    Ranking r = rank_standbys(s_, c_, *from_, *to_, *since);
    if (!r.complete)
        add(less_advanced, patient, "it is not known yet which standby has the last commits").look =
            std::move(r.unread);
    else if (r.ahead == to_)
        add(less_advanced, asks,
            "replication was synchronous, and " + r.leader->spec.target_text() +
                " is ahead of a standby in " + w_.to +
                " that may be promoted. Acknowledged writes may be lost",
            Flag::none, w_.to);
    else if (r.ahead)
        add(less_advanced, asks,
            "replication was synchronous, and the database in " + c_.datacenter(*r.ahead) +
                " is ahead of the one in " + w_.to + ". Acknowledged writes may be lost",
            Flag::none, c_.datacenter(*r.ahead));
    else if (r.incomparable)
        add(less_advanced, asks,
            "replication was synchronous, and the position of the database in " +
                c_.datacenter(*r.incomparable) + " is not known. Only it may have the last commits",
            Flag::none, c_.datacenter(*r.incomparable));
}

void Gate::check_catch_up() {
    if (!from_ || !to_) return;
    const Instant begun = c_.now.at(w_.step_since), lately = c_.now.mono - catch_up_probed_every;
    const bool received = has_caught_up(s_, c_, *to_, begun);
    if (received && (c_.now.mono >= begun + backlog_awaited_for || !has_backlog(s_, c_, *to_, begun))) return;
    Blocker& b =
        received
            ? add(backlog, waits, "the database in " + w_.to + " is still applying what it has received")
            : add(not_caught_up, waits, "the database in " + w_.to + " has not caught up with " + w_.from);
    b.due = c_.now.mono + catch_up_probed_every;
    for (const EndpointIndex e : {*from_, *to_})
        c_.each_stateful(e, [&](const MemberState& m) {
            if (m.health.last.begun < std::max(begun, lately)) b.look.push_back(m.id);
        });
}

} // namespace fairway::policies
