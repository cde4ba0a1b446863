#include "policies/service/runbook/gate.hpp"

#include "policies/service/database/data_risk.hpp"
#include "policies/service/database/database.hpp"
#include "policies/service/database/first_check.hpp"
#include "policies/service/database/offered_commands.hpp"
#include "policies/service/database/roles.hpp"
#include "policies/service/database/runner.hpp"
#include "policies/service/database/steps.hpp"
#include "policies/service/overrides/rulings.hpp"
#include "policies/service/runbook/gate_checks.hpp"
#include "policies/service/runbook/switch_view.hpp"

#include <algorithm>

namespace fairway::policies {

Blockers Gate::of(GateStep step) && {
    switch (step) {
    case GateStep::start: check_start(); break;
    case GateStep::preflight: add_if(no_runner, waits, never_runs_hooks(c_)); break; // it changes nothing
    case GateStep::lock: check_current(), check_lock(); break;
    case GateStep::routine_preflight: check_routine(); break;
    case GateStep::rejoin: check_rejoin(); break;
    case GateStep::after_failover: check_hooks(), check_sole_runner(); break;
    case GateStep::unfence: check_rollback(); break;
    default: check_forward(step);
    }
    return std::move(all_);
}

Blockers Gate::ahead() && {
    if (w_.rollback()) check_rollback();
    else if (w_.step() >= SwitchStep::after_failover) check_hooks(), check_sole_runner();
    else {
        if (!w_.fence.done()) check_never_passed();
        if (w_.waits() && std::holds_alternative<phase::Unfenced>(w_.phase)) check_turn_back();
        check_forward(GateStep::promote);
        // The operator is shown a shorter silence too, and the approval covers it however long it gets.
        if (std::ranges::count(all_, unobserved_writes, &Blocker::id) == 0) add_unobserved_writes();
    }
    if (c_.votes && c_.votes->cluster.etcd) check_records();
    return std::move(all_);
}

Blocker& Gate::add(Blocker::Id id, Blocker::Hold hold, std::string text, Flag flag, std::string subject) {
    Blocker& b = all_.emplace_back(Blocker{id, hold, std::move(text), flag, std::move(subject)});
    b.accepted = hold != waits && w_.waivers.contains(b.waiver());
    return b;
}

void Gate::add_if(Blocker::Id id, Blocker::Hold hold, std::string text) {
    if (!text.empty()) add(id, hold, std::move(text));
}

void Gate::check_forward(GateStep step) {
    check_reason();
    if (by_itself(w_) && !w_.origin.approved && !w_.fence.begun()) check_deletion();
    check_hooks();
    check_lock();
    check_source_probed();
    check_sole_runner();
    check_peer();
    if (step == GateStep::promote) check_fence(), check_old_primary();
    check_witnesses();
    check_promotable();
    check_data();
    check_silence();
    check_ranking();
    check_sites();
    check_target(patient);
    check_followers();
    check_frozen_followers();
    check_claims();
    if (step == GateStep::catch_up) check_catch_up();
}

void Gate::check_hooks() {
    add_if(no_runner, waits, never_runs_hooks(c_));
    check_current();
    check_rejoining();
}

void Gate::check_rejoining() {
    if (const DetachedHook* hook = detached_hook(c_))
        add(hook_runs, waits, "a hook of switch " + hook->switch_id + " still runs");
    if (const Rejoin* rejoin = running_rejoin(s_, c_))
        add(hook_runs, waits, "a rejoin is in progress for " + rejoin->datacenter).due = c_.now.mono + 1s;
}

/// Until the fence begins, and before it is tried again, probes that began after the previous step
/// confirm the reason.
void Gate::check_reason() {
    const bool again = repeats_fence(w_, s_, c_);
    if ((w_.fence.begun() && !again) || cause_holds(w_, s_, c_, e_.claims).has_value()) return;
    // The first try may have stopped the primary, so an operator is asked in the end.
    if (again)
        add(reason_unconfirmed, patient,
            "the fence of " + w_.from + " was interrupted, and it is not known whether it is still needed")
            .accepted = w_.origin.approved;
    else add(reason_unconfirmed, waits, "the failure in " + w_.from + " is probed once more");
    if (c_.votes) all_.back().due = c_.now.mono + 1s; // a vote may be awaited that never comes
}

Blockers blockers(GateStep step, const Switch& w, const Evidence& e) { return Gate(w, e).of(step); }

Switch switch_before(const Rejoin& rejoin) {
    Switch left{.id = rejoin.switch_id, .from = rejoin.datacenter, .to = rejoin.to};
    if (rejoin.alone) left.waivers.insert({BlockerId::without_cluster});
    return left;
}

/// No fence hook is going to stop the old primary, which may be running.
static bool leaves_two_primaries(const Blockers& all) {
    return std::ranges::count(all, Blocker::Flag::accept_two_primaries, &Blocker::flag) > 0;
}

Danger danger_of(const ServiceState& s, const ServiceContext& c, const Switch& w,
                 std::span<const SiteClaim> claims) {
    const Evidence e{s, c, claims};
    Danger danger{Gate(w, e).ahead()};
    danger.frozen = freezing_override(c) != nullptr;
    if (!w.has_to_move()) return danger;
    const auto to = c.endpoint_in(w.to);
    if (to && c.service.follows_primary() && !w.by_positions()) danger.lag = loss_of(s, c, *to);
    if (to) danger.loss = data_loss(s, c, *to, leaves_two_primaries(danger.blockers));
    if (to) danger.read_only = nothing_is_promoted(c, *to);
    danger.fence_again = w.fence.failed() && fence_ahead(w, c.service);
    danger.first_check = first_check(s, c).text;
    if (!w.waits() || !w.holds_primary() || !c.service.follows_primary()) return danger;
    const bool has_hook = can_roll_back(w, c.service);
    if (has_hook) danger.unfence = command_text(Abort{c.service.title()}, s, c);
    if (w.waits_behind_fence())
        danger.restart = w.fence.powered_off ? "to start it again, switch its machine on"
                         : has_hook          ? "to start it again, abort the switch"
                                             : "to start it again, undo the fence manually";
    else if (has_hook && !w.fence.done() && !w.fence.skipped())
        danger.first_check =
            "the fence may also have stopped the primary. To start it again, use `switch --abort`";
    return danger;
}

std::string needs_operator(const Blockers& at_start) {
    const auto first = std::ranges::find(at_start, Blocker::Hold::asks, &Blocker::hold);
    return first == at_start.end() ? "" : first->text;
}

Blockers blockers_after_loss(const Switch& w, const Evidence& e) { return Gate(w, e).after_loss(); }

} // namespace fairway::policies
