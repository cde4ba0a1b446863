// How an operator's command changes a switch (L18a). An approval adds waivers and an allowed loss.
#include "policies/service/database/switch_end.hpp"
#include "policies/service/runbook/switch_writer.hpp"

namespace fairway::policies {

void accept_blockers(Switch& s, const SwitchFacts& facts, Accepted flags) {
    using enum BlockerId;
    const auto [two_primaries, unknown, unhealthy] = flags;
    for (const Blocker& b : facts.danger().blockers) {
        const bool named = b.flag == Blocker::Flag::accept_unknown     ? unknown
                           : b.flag == Blocker::Flag::accept_unhealthy ? unhealthy
                                                                       : b.flag == Blocker::Flag::none;
        // An operator who continues although the old primary may live accepts that it does.
        if (b.id == old_primary_unseen && unknown) s.waivers.insert({old_primary});
        const bool shown = b.hold == Blocker::Hold::asks || b.flag != Blocker::Flag::none ||
                           (s.wait && s.wait->cause == Wait::Cause::blocker && s.wait->blocker == b.waiver());
        if (!named || !shown) continue;
        if (b.id == data_at_risk && s.origin.cause == SwitchCause::requested_failover)
            s.loss.proof = Proof::none;
        if (!b.accepted) s.waivers.insert(b.waiver());
    }
    if (two_primaries) accept_two_primaries(s);
    if (unknown) s.waivers.insert({unknown_site});
    s.loss.shown_lag = facts.lag;
}

void accept_two_primaries(Switch& s) {
    s.waivers.insert({BlockerId::old_primary});
    if (!s.rollback()) s.loss.proof = Proof::none;
}

void end_wait(Switch& s, const Service& service) {
    // What the standby had reached before the wait proves nothing any more.
    const SwitchStep step = s.step();
    if (std::holds_alternative<phase::Unfenced>(s.phase) && step >= SwitchStep::catch_up &&
        (s.by_positions() ? step != SwitchStep::promote : step == SwitchStep::catch_up))
        s.go_to(step_after(s, SwitchStep::prepare, service));
    // The page has told an operator how to start the old primary.
    s.fence.voided |= s.awaits_promotion() || (s.fence.done() && s.awaits_lost_target());
    s.resumed_at = s.step();
    s.wait.reset();
}

RunbookStep approve(Switch& s, const std::string& who, const SwitchFacts& facts, Accepted flags) {
    accept_blockers(s, facts, flags);
    const bool owes_fence =
        requires_fence(facts.service) && !s.fence.done() && !s.fence.skipped() && !s.from.empty() &&
        (s.step() == SwitchStep::promote || (s.step() == SwitchStep::fence && s.fence.failed()));
    const bool skips_fence = owes_fence && flags.two_primaries;
    if (skips_fence) s.fence.skip();
    if (owes_fence) s.go_to(skips_fence ? SwitchStep::promote : SwitchStep::fence);
    end_wait(s, facts.service);
    if (flags.two_primaries && !s.rollback()) s.fence.voided = false;
    // The request has shown the writes that a returned datacenter has, so they are no reason to turn back.
    if (s.source == Switch::Source::returned) s.source = Switch::Source::other;
    s.origin.approved = s.target_is_fixed = true;
    s.origin.operator_name = who;
    ++s.progress;
    const std::string approval =
        "it was approved by " + who + (skips_fence ? ", without the fence of " + s.from : "");
    add_to_trail(s, facts.node, approval, facts.now.wall);
    SwitchWriter writer(s, facts);
    writer.enter(s.step(), approval);
    return std::move(writer.result());
}

RunbookStep roll_back(Switch& s, std::string why, const SwitchFacts& facts) {
    SwitchWriter writer(s, facts);
    writer.turn_back({std::move(why)});
    return std::move(writer.result());
}

} // namespace fairway::policies
