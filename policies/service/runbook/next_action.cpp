#include "policies/service/runbook/next_action.hpp"

#include "config/sentence.hpp"
#include "policies/service/database/steps.hpp"

#include <algorithm>

namespace fairway::policies::action {

namespace {

using enum End::Result;

WallTime later(WallTime t, Duration by) { return t + std::chrono::ceil<WallTime::duration>(by); }

/// Holds the step until it has lasted for `limit`.
SwitchAction after(Duration limit, const Switch& s, const SwitchFacts& f, SwitchAction then) {
    if (f.now.wall - s.step_since >= limit) return then;
    return Hold{.due = later(s.step_since, limit)};
}

/// Until then a probe may clear a blocker. No probe has run while the daemon was stopped.
WallTime end_of_patience(const Switch& s, const SwitchFacts& f) {
    return later(std::max(s.step_since, f.observed_since), f.service.no_primary_hold);
}

/// A switch that may have stopped the primary waits without a limit.
SwitchAction keep_waiting(const Switch& s, const SwitchFacts& f) {
    if (!s.waits() || (s.fence.begun() && s.step() < SwitchStep::await_role)) return Hold{};
    return after(approval_lasts, s, f, End{given_up, "nobody approved the switch within 24 hours"});
}

SwitchAction give_up(const Switch& s, const SwitchFacts& f, std::string why) {
    if (can_roll_back(s, f.service)) return TurnBack{{std::move(why)}};
    return End{given_up, std::move(why)};
}

std::string resolved_text(const Switch& s) {
    return "the cause of the switch is resolved. It was: " + s.origin.reason;
}
std::string lost_target_text(const Switch& s) { return s.to + " can no longer take over"; }

End end_without_target(const Switch& s) {
    return {given_up,
            lost_target_text(s) + (s.fence.failed() ? ", and the fence of " + s.from + " had failed" : "")};
}

End replaced_by_failover(const Switch& s) {
    return {given_up,
            "the primary in " + s.from +
                " has failed, so a switchover without data loss is not possible. The failover rules "
                "apply instead"};
}

// ---- the gate

Wait wait_for(const Blocker& b, const SwitchFacts& f) {
    if (b.id == BlockerId::old_primary)
        return {Wait::Cause::old_primary, b.first + ", then the switch continues automatically"};
    if (b.id == BlockerId::without_cluster && f.needs_lock) return {Wait::Cause::lock, b.text};
    return {Wait::Cause::blocker, b.text, b.waiver()};
}

SwitchAction stop_at(const Blocker& b, const Blockers& all, const Switch& s, const SwitchFacts& f) {
    if (b.hold == Blocker::Hold::waits) {
        if (s.step() != SwitchStep::catch_up) return Hold{all};
        if (const WallTime due = later(s.step_since, catch_up_lasts); f.now.wall < due) return Hold{all, due};
        return End{fell_short, b.text + " within " + brief(catch_up_lasts) +
                                   ". Nothing was fenced. Repair the replication, and try again"};
    }
    if (const WallTime due = end_of_patience(s, f); b.hold == Blocker::Hold::patient && f.now.wall < due)
        return Hold{all, due};
    return Ask{s.step(), wait_for(b, f), all};
}

/// The foremost blocker that no probe or lock is about to clear. One that is awaited counts once it is
/// overdue.
std::optional<Blocker> refusal_in(Blockers all, const Switch& s, const SwitchFacts& f) {
    const bool overdue = !s.waits() && f.now.wall >= end_of_patience(s, f);
    std::erase_if(all, [&](const Blocker& b) {
        const bool is_finding = b.id == BlockerId::unknown_site || b.id == BlockerId::target_unseen;
        return b.hold == Blocker::Hold::patient && !overdue && !(is_finding && b.look.empty());
    });
    const Blocker* first = foremost(all);
    return first && first->hold != Blocker::Hold::waits ? std::optional(*first) : std::nullopt;
}

/// Runs the hook of the present step, or passes a step that has none.
SwitchAction take_step(const Switch& s, const SwitchFacts& f) {
    const SwitchStep step = s.step();
    if (step == SwitchStep::promote && s.fence.voided)
        return Proceed{SwitchStep::fence, "the fence may have been undone, so it runs again"};
    if (step == SwitchStep::failback && !is_direct(s, f.service))
        return Proceed{SwitchStep::fence, "the service has no failback hook, so this is a switchover"};
    Blockers all = f.gate(gate_step(step));
    if (const Blocker* b = foremost(all)) return stop_at(*b, all, s, f);
    const auto hook = hook_step(step);
    if (hook && f.service.hooks.contains(*hook)) return RunHook{*hook, std::move(all)};
    if (const phase::Undoing* undoing = s.rollback()) return End{given_up, undoing->why};
    return Proceed{step_after(s, step, f.service),
                   hook ? "no " + std::string(to_string(step)) + " hook is configured"
                        : "the database in " + s.to + " has caught up",
                   std::move(all)};
}

// ---- between the fence and the promotion: the table of L17a

/// Nothing that has failed is repeated without an operator.
bool has_failed(const Switch& s, std::optional<SwitchStep> step = {}) {
    using enum HookRun::Result;
    return s.waits() && s.last_hook && step.value_or(s.last_hook->step) == s.last_hook->step &&
           (s.last_hook->result == failed || s.last_hook->result == lost);
}

/// A primary that the fence has never stopped may still be stopped by an operator, unless it serves clients.
bool is_source_back(const Switch& s, const SwitchFacts& f) {
    if (!f.service.follows_primary() && f.cause_holds) return false;
    if (has_failed(s, SwitchStep::unfence) && f.source_serves) return true;
    if (!s.fence.done()) return f.target_failed && f.source_writes;
    // It has outlived a fence that may yet take effect.
    if (s.waits_for(Wait::Cause::old_primary)) return f.source_serves && !f.cause_holds;
    return (s.waits() || s.fence.voided) && (f.source_serves || f.source_writes);
}

/// Without `follow` no probe shows which database accepts writes, so the table cannot replace the target.
SwitchAction lose_target_without_follow(const Switch& s, const SwitchFacts& f) {
    if (!s.no_loss()) return end_without_target(s);
    if (f.source_serves || can_roll_back(s, f.service)) return give_up(s, f, lost_target_text(s));
    return s.waits() ? SwitchAction(Hold{}) : Ask{s.step(), {.text = lost_target_text(s)}};
}

/// What ends or holds the switch before the table applies.
std::optional<SwitchAction> before_table(const Switch& s, const SwitchFacts& f) {
    const bool survived_fence = s.fence.failed() && s.waits() && f.source_serves;
    if (!f.cause_holds && (f.repeats_fence || survived_fence) && !has_failed(s, SwitchStep::unfence))
        return s.fence.done() && f.source_serves ? End{rolled_back, resolved_text(s)}
                                                 : give_up(s, f, resolved_text(s));
    if (f.target_failed && !f.service.follows_primary()) return lose_target_without_follow(s, f);
    if (yields_to_failover(s, f)) return replaced_by_failover(s);
    if (is_source_back(s, f))
        return s.fence.done() || !f.target_failed
                   ? End{rolled_back, "the primary in " + s.from + " accepts writes again"}
                   : end_without_target(s);
    if (f.held || s.waits_for(Wait::Cause::lock)) return Hold{};
    return std::nullopt;
}

/// The first row. Unset: the gate refuses `unfence`.
std::optional<SwitchAction> turn_back(phase::Undoing undoing, const Switch& s, const SwitchFacts& f) {
    Blockers back = f.gate(GateStep::unfence);
    if (refusal_in(back, s, f)) return std::nullopt;
    if (const WallTime due = later(s.fence.ended, undo_delay(s)); f.now.wall < due)
        return Hold{std::move(back), due};
    return foremost(back) ? SwitchAction(Hold{std::move(back)}) : TurnBack{std::move(undoing)};
}

SwitchAction follow_table(GateStep next, const Switch& s, const SwitchFacts& f) {
    const Blockers forward = f.gate(next);
    const std::optional<Blocker> refusal = refusal_in(forward, s, f);
    if (f.reversible && (refusal || f.misses_writes) && !has_failed(s, SwitchStep::unfence)) {
        phase::Undoing undoing{.why = refusal ? refusal->text
                                              : s.from + " was only unreachable, and the database in " +
                                                    s.to + " may lack its last writes",
                               .target_unhealthy = refusal && refusal->id == BlockerId::target_unhealthy};
        if (auto back = turn_back(std::move(undoing), s, f)) return *back;
    }
    if (has_failed(s)) return Hold{};
    // Probes may yet show that an interrupted fence has stopped nothing, and is not needed.
    if (next == GateStep::fence && !s.waits()) return take_step(s, f);
    if (refusal) {
        // The operator is paged again only when the blocker of the last page is gone.
        const auto is_awaited = [&](const Blocker& b) {
            const Wait wait = wait_for(b, f);
            return !b.accepted && s.waits_for(wait.cause) && s.wait->blocker == wait.blocker;
        };
        if (std::ranges::any_of(forward, is_awaited)) return Hold{forward};
        return Ask{s.step(), wait_for(*refusal, f), forward};
    }
    if (foremost(forward)) return Hold{forward};
    return s.waits() ? Resume{s.to + " can take over now, so the switch continues"} : take_step(s, f);
}

// ---- the phases

/// The primary of a switchover has failed before any hook touched it. Without a fence hook an operator stops
/// it on purpose before the promotion.
bool has_lost_primary(const Switch& s, const SwitchFacts& f) {
    const auto* phase = std::get_if<phase::Unfenced>(&s.phase);
    return phase && phase->next != SwitchStep::promote && s.no_loss() && f.source_failed && !f.role_arrived;
}

SwitchAction decide(const phase::Unfenced& phase, const Switch& s, const SwitchFacts& f) {
    if (f.target_failed) return End{given_up, lost_target_text(s)};
    if (yields_to_failover(s, f)) return replaced_by_failover(s);
    if (s.by_positions() && has_lost_primary(s, f)) return SkipCatchUp{};
    if (f.held || s.waits()) return keep_waiting(s, f);
    if (phase.next != SwitchStep::announce) return take_step(s, f);
    const SwitchStep next = step_after(s, phase.next, f.service);
    if (f.source_well)
        return after(s.announced, s, f, Proceed{next, "all cached answers have the short TTL now"});
    return Proceed{next, s.from + " is unhealthy or out of rotation, so the switch does not wait for cached "
                                  "answers to expire"};
}

SwitchAction decide(const phase::Fencing& phase, const Switch& s, const SwitchFacts& f) {
    if (auto early = before_table(s, f)) return *early;
    if (phase.stopped_primary)
        return turn_back({s.fence.failure}, s, f)
            .value_or(
                Ask{SwitchStep::fence, {Wait::Cause::hook_failed, s.fence.failure, {}, std::string(f.node)}});
    // The gate does not ask for the reason of a switch that waits.
    const bool may_resume =
        s.waits_for(Wait::Cause::blocker) && s.wait->blocker.id != BlockerId::reason_unconfirmed;
    return s.waits() && !may_resume ? Hold{} : follow_table(GateStep::fence, s, f);
}

SwitchAction decide(const phase::Fenced&, const Switch& s, const SwitchFacts& f) {
    if (auto early = before_table(s, f)) return *early;
    return follow_table(GateStep::promote, s, f);
}

SwitchAction decide(const phase::Undoing& phase, const Switch& s, const SwitchFacts& f) {
    const std::string outcome = as_sentence(phase.why) + " The switch was rolled back, ";
    if (yields_to_failover(s, f)) return replaced_by_failover(s);
    if ((phase.done || s.waits()) && f.source_serves)
        return End{rolled_back, outcome + "and " + s.from + " serves again"};
    if (f.held) return Hold{};
    if (s.waits_for(Wait::Cause::blocker) && !foremost(f.gate(GateStep::unfence)))
        return Resume{"the fence can be undone now"};
    if (s.waits()) return Hold{};
    if (!phase.done) return take_step(s, f);
    return after(f.service.no_primary_hold, s, f,
                 End{given_up, outcome + "but " + s.from + " does not serve yet"});
}

SwitchAction lose_target_in_promotion(const Switch& s, const SwitchFacts& f) {
    const bool holds_primary = s.fence.begun() && f.service.follows_primary() && !f.other_target;
    if (f.source_serves || !(holds_primary || s.no_loss())) return End{given_up, lost_target_text(s)};
    if (yields_to_failover(s, f)) return replaced_by_failover(s);
    // The target's failure explains that of the hook, so the switch continues when the target returns.
    if (s.waits() && !s.waits_for(Wait::Cause::hook_failed)) return keep_waiting(s, f);
    std::string why = lost_target_text(s);
    if (f.service.hooks.contains(Hook::Step::unfence))
        why += ", and may have been promoted. To return to " + s.from +
               ", see \"When the target is lost\" in runbook.md";
    return Ask{s.step(), {Wait::Cause::blocker, std::move(why), {BlockerId::not_ready}}};
}

SwitchAction decide(const phase::Promoting&, const Switch& s, const SwitchFacts& f) {
    if (f.target_failed) return lose_target_in_promotion(s, f);
    if (yields_to_failover(s, f)) return replaced_by_failover(s);
    if (!f.held && s.awaits_lost_target() && !foremost(f.gate(GateStep::promote)))
        return Resume{s.to + " can take over now, so the switch continues"};
    return f.held || s.waits() ? keep_waiting(s, f) : take_step(s, f);
}

/// A hook may succeed and the role never arrive. That must not block the next switch for ever.
SwitchAction await_role(const Switch& s, const SwitchFacts& f) {
    if (f.role_arrived && f.starting) return Hold{};
    if (f.role_arrived)
        return Proceed{SwitchStep::after_failover, f.service.stateful
                                                       ? "the database in " + s.to + " is primary"
                                                       : "traffic moves to " + s.to};
    const Duration limit = f.service.no_primary_hold;
    std::string why = "the database in " + s.to + " did not become primary within " + brief(limit);
    if (f.source_claims) return after(limit, s, f, End{not_moved, std::move(why)});
    const SwitchStep again = is_direct(s, f.service) ? SwitchStep::failback : SwitchStep::promote;
    return after(limit, s, f, Ask{.step = again, .wait = {.text = std::move(why)}, .has_failed = true});
}

SwitchAction decide(const phase::Moved& phase, const Switch& s, const SwitchFacts& f) {
    if (yields_to_failover(s, f)) return replaced_by_failover(s);
    if (f.held || s.waits()) return keep_waiting(s, f);
    // Earlier answers live for the short TTL, or for the rest of the long one. The second is for the store,
    // which is written before the move is published.
    const Duration cached =
        std::max<Duration>(f.service.ttl.min + 1s, s.announced - (s.step_since - s.started));
    switch (phase.next) {
    case SwitchStep::await_role: return await_role(s, f);
    case SwitchStep::after_failover: return take_step(s, f);
    case SwitchStep::old_answers:
        return after(cached, s, f,
                     Proceed{SwitchStep::done, "no client has a cached answer for " + s.from + " any more"});
    case SwitchStep::done: return End{moved, "the service has moved to " + s.to};
    default: return End{given_up, s.origin.reason};
    }
}

/// The target has become the primary. An interrupted `promote` may have more to do, such as letting it
/// commit.
SwitchAction complete_promotion(const Switch& s, const SwitchFacts& f) {
    const bool is_interrupted = s.promotion_begun() && !s.waits() && !f.held && !f.target_failed;
    if (!is_interrupted || is_direct(s, f.service) || !f.service.hooks.contains(Hook::Step::promote))
        return Proceed{SwitchStep::await_role,
                       "the database in " + s.to + " has become primary by other means"};
    if (s.step() != SwitchStep::promote)
        return Proceed{SwitchStep::promote, "the database in " + s.to + " is primary"};
    Blockers all = f.gate(GateStep::after_failover);
    if (const Blocker* b = foremost(all)) return stop_at(*b, all, s, f);
    return RunHook{Hook::Step::promote, std::move(all)};
}

} // namespace

} // namespace fairway::policies::action

namespace fairway::policies {

SwitchAction next_action(const Switch& s, const SwitchFacts& f) {
    using action::End;
    if (f.role_elsewhere) return End{End::Result::given_up, "the primary database is at another site"};
    if (!f.cause_holds && std::holds_alternative<phase::Unfenced>(s.phase))
        return End{End::Result::given_up, action::resolved_text(s)};
    if (f.role_arrived && f.service.follows_primary() && !std::holds_alternative<phase::Moved>(s.phase))
        return action::complete_promotion(s, f);
    return std::visit([&](const auto& phase) { return action::decide(phase, s, f); }, s.phase);
}

bool yields_to_failover(const Switch& s, const SwitchFacts& f) {
    if (s.waits() && f.source_lost && (s.no_loss() || s.rollback())) return true;
    return action::has_lost_primary(s, f) && (f.source_lost || s.step() == SwitchStep::preflight);
}

GateStep gate_step(SwitchStep step) {
    switch (step) {
    case SwitchStep::preflight: return GateStep::preflight;
    case SwitchStep::prepare: return GateStep::prepare;
    case SwitchStep::catch_up: return GateStep::catch_up;
    case SwitchStep::fence:
    case SwitchStep::failback: return GateStep::fence;
    case SwitchStep::promote: return GateStep::promote;
    case SwitchStep::unfence: return GateStep::unfence;
    default: return GateStep::after_failover;
    }
}

/// The hooks of a switchover await the last writes themselves.
Duration undo_delay(const Switch& s) { return s.no_loss() ? Duration{} : last_writes_arrive_within; }

} // namespace fairway::policies
