// The gate: whether a switch would harm the other services of its database (L15a).
#include "policies/service/database/followers.hpp"
#include "policies/service/runbook/gate_checks.hpp"

namespace fairway::policies {

/// One unhealthy standby application does not hold back the failover from a lost primary.
void Gate::check_followers() {
    if (w_.origin.cause == SwitchCause::primary_gone || w_.fence.begun() || w_.promotion_begun()) return;
    auto stranded = stranded_follower(s_, c_, w_.to);
    if (!stranded || stranded->is_waived({.unknown = w_.accepts_unknown()})) return;
    using enum Stranded::Cause;
    if (stranded->cause == excluded) add(not_ready, waits, std::move(stranded->text));
    else
        add(target_unhealthy, stranded->cause == undecided ? patient : asks, std::move(stranded->text),
            Flag::accept_unhealthy);
    all_.back().due = c_.now.mono + 1s; // A change of that service gives this one no turn.
}

/// After the fence the frozen answer has no primary either way.
void Gate::check_frozen_followers() {
    if (w_.fence.begun() || w_.promotion_begun()) return;
    const ServiceState* frozen = frozen_follower(s_, c_);
    if (!frozen) return;
    const std::string text = c_.model.services[frozen->index].title() +
                             " uses the same database, and a freeze keeps its clients in " + w_.from;
    add(needs_approval, asks, text, Flag::while_frozen, "freeze").accepted = w_.while_frozen;
}

} // namespace fairway::policies
