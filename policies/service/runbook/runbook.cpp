#include "policies/service/runbook/runbook.hpp"

#include "config/sentence.hpp"
#include "policies/mistake.hpp"
#include "policies/service/database/switch_end.hpp"
#include "policies/service/runbook/after_fence.hpp"
#include "policies/service/service.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// One step of one switch, with what it says on the way.
class Walk {
  public:
    Walk(Switch& s, bool& hook_running, const RunbookView& view)
        : s_(s), hook_running_(hook_running), view_(view) {}

    RunbookStep said() && { return std::move(out_); }

    RunbookStep go() && {
        // A preflight changes nothing, so no failover waits for its end.
        if (hook_running_ && s_.step == SwitchStep::preflight && is_unplanned()) hook_running_ = false;
        while (!out_.ended && !hook_running_ && step()) {}
        return std::move(out_);
    }

    void enter(SwitchStep step, std::string why) {
        s_.step = step;
        s_.wait.reset();
        s_.step_since = view_.now.wall;
        out_.changed = true;
        say(Change::switch_step, Severity::info, std::move(why));
    }

    void wait(SwitchStep step, Wait why) {
        s_.step = step;
        s_.wait = std::move(why);
        s_.step_since = view_.now.wall;
        wake_after(approval_lasts);
        out_.changed = true;
        const Danger danger = view_.danger();
        std::string text = danger.restart.empty() ? "" : as_sentence(fence_text(s_));
        add_sentence(text, danger.restart);
        add_sentence(text, danger.text());
        if (text.find(as_sentence(s_.wait->text)) == text.npos) add_sentence(text, s_.wait->text);
        add_sentence(text, to_go_on(s_, danger));
        say(Change::switch_waiting, Severity::critical, std::move(text));
    }

    void failed(std::string why) { say(Change::switch_failed, Severity::critical, std::move(why)); }

    /// Ends the switch, after the rollback if one is possible.
    bool give_up(std::string why) {
        if (!can_roll_back(s_, view_.service)) return end(Change::switch_obsolete, std::move(why));
        s_.rollback = Rollback{std::move(why)};
        std::erase_if(s_.waivers, [](const Waiver& waiver) { return !waiver.is_option(); });
        enter(SwitchStep::unfence, "the switch is rolled back: " + s_.rollback->why);
        return true;
    }

    /// The fence is undone. Until the primary is seen again its absence must start no failover.
    void await_return(std::string why) {
        s_.rollback->done = true;
        if (s_.fence.begun()) s_.fence = {Fence::State::undone};
        enter(SwitchStep::unfence, std::move(why));
    }

    /// A planned switch that has touched nothing ends with a warning.
    bool fall_short(std::string why) {
        say(Change::switch_failed, Severity::warning, why);
        return end(Change::switch_obsolete, std::move(why));
    }

  private:
    /// True if the switch moved and may move further.
    bool step() {
        const bool arrived = view_.service.follows_primary() && view_.role_arrived;
        const bool rolls_back = s_.rollback.has_value();
        if (view_.role_elsewhere) return end(Change::switch_obsolete, "the primary database is at another site");
        const bool survived_fence = s_.fence.failed() && s_.waits() && !s_.promotion_begun && view_.source_serves;
        const bool needs_reason = !s_.fence.begun() || survived_fence || (view_.repeats_fence && !arrived);
        if (!view_.cause_holds && needs_reason && s_.step <= SwitchStep::promote && !rolls_back)
            return give_up("the cause of the switch is resolved. It was: " + s_.reason);
        if (view_.target_failed && s_.step < SwitchStep::await_role && !rolls_back) {
            std::string why = s_.to + " can no longer take over";
            if (!s_.no_loss() && s_.fence.failed())
                return end(Change::switch_obsolete, why + ", and the fence of " + s_.from + " had failed");
            if (!s_.no_loss()) return end(Change::switch_obsolete, std::move(why));
            // The old primary has every write, and is down only by this switch. If that ended, a failover
            // could lose them.
            const bool touched = s_.fence.begun() || s_.promotion_begun;
            if (!touched || view_.source_serves || can_roll_back(s_, view_.service)) return give_up(std::move(why));
            if (s_.promotion_begun && view_.service.hooks.contains(Hook::Step::unfence))
                why += ", and may have been promoted. To return to " + s_.from +
                       ", see \"When the target is lost\" in runbook.md";
            if (!s_.waits()) return wait(s_.step, {.text = std::move(why)}), true;
        }
        // A promote hook that was interrupted may have more to do, such as letting the new primary commit.
        if (arrived && !s_.waits() && s_.step == SwitchStep::promote && s_.promotion_begun && !view_.held) {
            out_.blockers = view_.gate(GateStep::after_failover);
            if (view_.service.hooks.contains(Hook::Step::promote)) return foremost(out_.blockers) ? stop_at(*foremost(out_.blockers)) : run(Hook::Step::promote);
        }
        if (arrived && s_.step < SwitchStep::await_role) {
            s_.rollback.reset();
            enter(SwitchStep::await_role, "the database in " + s_.to + " has become primary by other means");
            return true;
        }
        if (is_unplanned())
            return end(Change::switch_obsolete, "the primary in " + s_.from +
                                                    " has failed, so a switchover without data loss is not "
                                                    "possible. The failover rules apply instead");
        if (s_.by_positions() && lost_its_primary()) return skip_catch_up();
        if (rolls_back && (s_.rolled_back() || s_.waits()) && view_.source_serves) return end_rolled_back();
        if (view_.held) return stay_held();
        if (s_.awaits_automatic_promotion()) return follow(decide_after_fence(s_, view_));
        if (s_.waits() && s_.last_hook && s_.last_hook->step == SwitchStep::unfence && view_.source_serves)
            return follow({.action = AfterFence::Action::end});
        if (has_unended_fence(s_) && view_.service.follows_primary())
            return follow(decide_after_interruption(s_, view_));
        if (rolls_back && s_.rollback->automatic && s_.waits_for(Wait::Cause::blocker) &&
            !foremost(view_.gate(GateStep::unfence)))
            resume("the fence can be undone now");
        return take_step();
    }

    /// What follows a wait, such as a rollback, needs the operator's permission to pass the freeze again.
    bool stay_held() {
        if (!s_.waits()) out_.changed |= std::exchange(s_.while_frozen, false);
        if (!s_.awaits_automatic_promotion()) return s_.waits() && expire();
        const AfterFence next = decide_after_fence(s_, view_);
        return next.action == AfterFence::Action::end && follow(next);
    }

    /// Carries out a row of L17a.
    bool follow(const AfterFence& next) {
        out_.blockers = next.blockers;
        out_.due = next.due;
        switch (next.action) {
        case AfterFence::Action::hold: return false;
        case AfterFence::Action::end:
            say(Change::switch_obsolete, Severity::warning, "the primary in " + s_.from + " accepts writes again");
            out_.changed = out_.ended = true;
            return false;
        case AfterFence::Action::unfence:
            give_up(next.refusal ? next.refusal->text
                                 : s_.from + " was only unreachable, and the database in " + s_.to +
                                       " may lack its last writes");
            s_.rollback->automatic = true;
            return true;
        case AfterFence::Action::page:
            if (Wait why = wait_for(*next.refusal); !s_.waits_for(why.cause) || s_.wait->blocker != why.blocker)
                wait(s_.step, std::move(why));
            return false;
        case AfterFence::Action::promote: break;
        }
        if (!s_.waits()) return take_step();
        resume(s_.to + " can take over now, so the switch continues");
        take_step();
        return !s_.waits();
    }

    void resume(std::string why) {
        end_wait(s_, view_.service);
        enter(s_.step, std::move(why));
    }

    bool take_step() {
        if (s_.waits()) return expire();
        switch (s_.step) {
        case SwitchStep::await_role:
            if (!view_.role_arrived) return await_no_longer();
            if (view_.starting) return false;
            enter(SwitchStep::after_failover, view_.service.stateful
                                                  ? "the database in " + s_.to + " is primary"
                                                  : "traffic moves to " + s_.to);
            return true;
        case SwitchStep::announce: return announced();
        case SwitchStep::old_answers:
            if (!waited(old_answers_last())) return false;
            enter(SwitchStep::done, "no client has a cached answer for " + s_.from + " any more");
            return true;
        case SwitchStep::done: return end(Change::switch_done, "the service has moved to " + s_.to);
        case SwitchStep::obsolete: return end(Change::switch_obsolete, s_.reason);
        case SwitchStep::unfence:
            if (!s_.rolled_back()) return run_or_pass();
            if (!waited(view_.service.no_primary_hold)) return false;
            return end(Change::switch_obsolete, as_sentence(s_.rollback->why) + " The switch was rolled back, but " +
                                                    s_.from + " does not serve yet");
        default: return run_or_pass();
        }
    }

    /// The primary of a planned switch has failed before any hook touched it. Without a fence hook an operator
    /// stops it on purpose before the promotion.
    bool lost_its_primary() const {
        const bool touched = s_.fence.begun() || s_.promotion_begun || s_.rolled_back();
        return s_.no_loss() && view_.source_failed && !touched && s_.step < SwitchStep::await_role &&
               s_.step != SwitchStep::promote;
    }

    /// No hook can prove any more that nothing is lost, and the switch must not keep a failover from starting.
    bool is_unplanned() const {
        if (s_.waits() && view_.source_lost && (s_.no_loss() || s_.rollback)) return true;
        return lost_its_primary() && (view_.source_lost || s_.step == SwitchStep::preflight);
    }

    /// Nothing catches up with a primary that is down. max_lag applies, and the hooks compare the final positions.
    bool skip_catch_up() {
        s_.proof = Proof::hooks;
        s_.data_judged = false;
        const SwitchStep cut = step_after(s_, SwitchStep::catch_up, view_.service);
        if (s_.step == SwitchStep::catch_up && s_.waits()) s_.step = cut;
        if (s_.step == SwitchStep::catch_up) enter(cut, "the primary in " + s_.from + " has failed");
        return out_.changed = true;
    }

    bool end_rolled_back() {
        say(Change::switch_obsolete, Severity::warning,
            as_sentence(s_.rollback->why) + " The switch was rolled back, and " + s_.from + " serves again");
        out_.changed = out_.ended = true;
        return false;
    }

    void wake_after(Duration limit) {
        out_.due = s_.step_since + std::chrono::ceil<WallTime::duration>(limit);
    }

    /// Has this step waited that long? Says when it will have.
    bool waited(Duration limit) {
        if (view_.now.wall - s_.step_since >= limit) return true;
        wake_after(limit);
        return false;
    }

    /// A failover would take the place of a switchover that has fenced the primary, and lose its last writes.
    bool expire() {
        if (s_.no_loss() && s_.fence.begun() && s_.step < SwitchStep::await_role) return false;
        if (!waited(approval_lasts)) return false;
        return end(Change::switch_obsolete, "nobody approved the switch within 24 hours");
    }

    /// Answers given before the move live for the short TTL, or what is left of the long one. The second is
    /// for the store, which is written before the move is published.
    Duration old_answers_last() const {
        return std::max<Duration>(view_.service.ttl.min + 1s, s_.announced - (s_.step_since - s_.started));
    }

    /// Answers with the TTL of quiet days are waited out, unless the site that is left has no more to give.
    bool announced() {
        if (view_.source_well && !waited(s_.announced)) return false;
        enter(step_after(s_, SwitchStep::announce, view_.service),
              view_.source_well
                  ? "all cached answers have the short TTL now"
                  : s_.from + " is unhealthy or out of rotation, so the switch does not wait for cached "
                              "answers to expire");
        return true;
    }

    /// A hook may end well and the role never arrive: nothing may block the next switch for ever.
    bool await_no_longer() {
        Duration limit = view_.service.no_primary_hold;
        if (!waited(limit)) return false;
        auto why = "the database in " + s_.to + " did not become primary within " + brief(limit);
        failed(why);
        if (view_.still_there) return end(Change::switch_obsolete, "the primary database is still in " + s_.from);
        wait(is_direct(s_, view_.service) ? SwitchStep::failback : SwitchStep::promote, {.text = why});
        return false;
    }

    bool stop_at(const Blocker& b) {
        if (b.hold == Blocker::Hold::waits) {
            if (s_.step != SwitchStep::catch_up || !waited(catch_up_lasts)) return false;
            return fall_short(b.text + " within " + brief(catch_up_lasts) +
                              ". Nothing was fenced. Repair the replication, and try again");
        }
        if (b.hold == Blocker::Hold::patient && !waited(view_.service.no_primary_hold)) return false;
        wait(s_.step, wait_for(b));
        return false;
    }

    Wait wait_for(const Blocker& b) const {
        if (b.id == Blocker::Id::old_primary)
            return {Wait::Cause::old_primary, b.first + ", then the switch continues automatically"};
        if (b.id == Blocker::Id::without_cluster && view_.needs_lock) return {Wait::Cause::lock, b.text};
        return {Wait::Cause::blocker, b.text, b.waiver()};
    }

    bool run_or_pass() {
        if (s_.step == SwitchStep::promote && s_.fence.voided) {
            enter(SwitchStep::fence, "the fence may have been undone, so it runs again");
            return true;
        }
        out_.blockers = view_.gate(gate_step(s_.step));
        if (const Blocker* b = foremost(out_.blockers)) return stop_at(*b);
        const bool judges_data = s_.step >= SwitchStep::prepare && s_.step <= SwitchStep::failback &&
                                 std::ranges::count(out_.blockers, Blocker::Id::data_at_risk, &Blocker::id) == 0;
        if (judges_data && !std::exchange(s_.data_judged, true)) out_.changed = true;
        const auto hook = hook_step(s_.step);
        if (hook && view_.service.hooks.contains(*hook)) return run(*hook);
        if (s_.step == SwitchStep::unfence) return end(Change::switch_obsolete, s_.rollback->why);
        enter(step_after(s_, s_.step, view_.service),
              hook ? "no " + std::string(to_string(s_.step)) + " hook is configured"
                   : "the database in " + s_.to + " has caught up");
        return true;
    }

    bool run(Hook::Step hook) {
        const bool promotes = hook == Hook::Step::promote || hook == Hook::Step::failback;
        expect(!foremost(out_.blockers), "a hook begins only if the gate has no blocker for it");
        expect(!hook_running_, "a switch runs one hook at a time");
        expect(hook != Hook::Step::promote || !requires_fence(view_.service) || s_.from.empty() || s_.fence.done() ||
                   s_.fence.skipped(),
               "nothing is promoted without the required fence, unless an operator has skipped it");
        expect(!promotes || !s_.fence.voided, "nothing is promoted on a fence that may have been undone");
        expect(!promotes || !s_.rollback, "a switch that is rolled back promotes nothing");
        hook_running_ = true;
        s_.progress_text.clear();
        s_.hook_before = std::exchange(s_.last_hook, HookRun{.step = s_.step, .requested = view_.now.wall});
        s_.last_hook->first_promotion = promotes && !s_.promotion_begun;
        s_.last_hook->follows_unended =
            promotes && s_.promotion_begun && (!s_.hook_before || s_.hook_before->may_still_run());
        const bool first_fence = hook == Hook::Step::fence && !s_.fence.begun();
        out_.changed = true;
        if (first_fence) s_.fence.state = Fence::State::begun;
        s_.fence.voided |= hook == Hook::Step::unfence && s_.fence.done();
        s_.promotion_begun |= promotes;
        const std::string what = "the " + std::string(to_string(s_.step)) + " hook ";
        const bool locks = view_.needs_lock && hook != Hook::Step::preflight;
        say(Change::switch_step, Severity::info,
            what + (locks ? "starts as soon as this node holds the database's lock" : "runs"));
        add_to_trail(s_, view_.node, what + (locks ? "was requested" : "began"), view_.now.wall);
        out_.hooks.push_back({.service = view_.service.title(),
                              .switch_id = s_.id,
                              .step = hook,
                              .from = s_.from,
                              .to = s_.to,
                              .reason = s_.reason,
                              .lag = view_.lag,
                              .alone = s_.alone(),
                              .judged = view_.now,
                              .first_fence = first_fence,
                              .no_loss = s_.no_loss()});
        return false;
    }

    bool end(Change change, std::string why) {
        bool fenced_for_nothing = change == Change::switch_obsolete && s_.fence.begun();
        say(change, fenced_for_nothing ? Severity::critical : Severity::info, std::move(why));
        out_.changed = out_.ended = true;
        return false;
    }

    void say(Change change, Severity severity, std::string why) {
        out_.transitions.push_back({.change = change,
                                    .severity = severity,
                                    .service = view_.service.title(),
                                    .datacenter = s_.to,
                                    .subject = s_.id,
                                    .from = s_.from,
                                    .to = s_.to,
                                    .reason = std::move(why),
                                    .decided = view_.now.mono});
    }

    Switch& s_;
    bool& hook_running_;
    const RunbookView& view_;
    RunbookStep out_;
};

/// The right to run it could not be had (L28).
RunbookStep barred(Switch& s, bool& hook_running, const HookResult& result, const RunbookView& view) {
    if (result.first_fence) s.fence = {};
    if (s.last_hook->first_promotion) s.promotion_begun = false;
    if (!s.trail.empty()) s.trail.pop_back();
    s.last_hook = s.hook_before;
    if (result.late) return {.changed = true};
    Walk walk(s, hook_running, view);
    walk.wait(s.step, {Wait::Cause::lock, "the " + std::string(to_string(s.step)) + " hook did not begin: " + result.detail});
    return std::move(walk).said();
}

/// The hook's output without a final full stop, which would mark the text around it as a finished sentence.
std::string as_clause(const HookResult& result) {
    return result.detail.substr(0, result.detail.size() - result.detail.ends_with('.'));
}

/// An order to switch the machine off stands even if the hook fails.
Fence fence_after(const Fence& before, const HookResult& result, WallTime now) {
    const bool powered_off = result.powered_off || before.powered_off;
    if (result.ok)
        return {.state = Fence::State::done,
                .ended = now,
                .powered_off = powered_off,
                .delivered = result.delivered || (before.delivered && !result.stopped_primary)};
    if (before.done() && !before.voided) return before;
    return {.state = Fence::State::failed,
            .failure = "the fence hook failed: " + as_clause(result),
            .powered_off = powered_off};
}

/// Nothing that failed is repeated by itself. A planned switch is rolled back if it provably has promoted nothing.
/// Otherwise an approval goes past a failed prepare, and runs any other hook again.
void take_failure(Walk& walk, Switch& s, const HookResult& result, const RunbookView& view) {
    const Service& service = view.service;
    const SwitchStep ended = s.step;
    std::string what = "the " + std::string(to_string(ended)) + " hook " +
                       (result.lost ? "is not known to have ended: " : "failed: ") + as_clause(result);
    if (ended == SwitchStep::preflight) return (void)walk.fall_short(std::move(what));
    walk.failed(what);
    const bool promotes = ended == SwitchStep::promote || ended == SwitchStep::failback;
    // A hook that refuses speaks only for its own run, and L17a would undo the fence without an operator.
    if (promotes && result.refused) s.promotion_begun = s.is_automatic() && s.last_hook->follows_unended;
    if (promotes && !result.refused) s.promote_error = what;
    if (ended == SwitchStep::failback && result.refused) { // it has rolled back by itself
        s.rollback = Rollback{std::move(what)};
        return walk.await_return("the failback hook has refused");
    }
    if (ended == SwitchStep::unfence && s.rollback->automatic) { // the last row of L17a
        s.rollback.reset();
        return walk.wait(SwitchStep::promote, {.text = std::move(what)});
    }
    if (s.no_loss() && !result.lost && can_roll_back(s, service)) {
        walk.give_up(std::move(what));
        // A hook that refuses speaks only for its own run.
        if (s.last_hook->follows_unended)
            walk.wait(SwitchStep::unfence, {.text = "an earlier run of the promote hook may yet complete"});
        return;
    }
    if (result.lost) walk.wait(ended, {.text = what + ". Check its effects, because an approval runs it again"});
    else if (ended == SwitchStep::prepare) walk.wait(step_after(s, ended, service), {.text = std::move(what)});
    else walk.wait(ended, {.cause = Wait::Cause::hook_failed, .text = std::move(what), .node = std::string(view.node)});
}

} // namespace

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

RunbookStep advance(Switch& s, bool& hook_running, const RunbookView& view) {
    return Walk(s, hook_running, view).go();
}

RunbookStep hook_ended(Switch& s, bool& hook_running, const HookResult& result, const RunbookView& view) {
    if (result.switch_id != s.id || hook_step(s.step) != result.step || !hook_running) return {};
    hook_running = false;
    s.progress_text.clear();
    if (result.barred) return barred(s, hook_running, result, view);
    const bool fence = result.step == Hook::Step::fence;
    s.stepped = view.now.wall;
    using enum HookRun::Result;
    s.last_hook->result = result.ok ? succeeded : result.lost ? lost : failed;
    if (s.step == SwitchStep::promote || s.step == SwitchStep::failback) s.promote_error.clear();
    ++s.progress;
    for (const std::string& warning : result.warnings)
        if (std::ranges::count(s.warnings, warning) == 0) s.warnings.push_back(warning);
    if (fence) s.fence = fence_after(s.fence, result, view.now.wall);
    if (fence && result.stopped_primary && s.source == Switch::Source::lost) s.source = Switch::Source::returned;
    Walk walk(s, hook_running, view);
    const std::string what = "the " + std::string(to_string(s.step)) + " hook ";
    add_to_trail(s, view.node, what + (result.ok ? "succeeded" : "failed: " + as_clause(result)),
                 view.now.wall);
    const bool may_fail = s.step == SwitchStep::after_failover ||
                          (fence && view.service.hooks.contains(result.step) && !requires_fence(view.service));
    if (!result.ok && !may_fail) take_failure(walk, s, result, view);
    else if (s.step == SwitchStep::unfence) walk.await_return(what + "ended");
    else {
        if (!result.ok) walk.failed(what + "failed and was not required: " + as_clause(result));
        walk.enter(step_after(s, s.step, view.service), what + "ended");
    }
    return std::move(walk).said();
}

void accept_blockers(Switch& s, const RunbookView& view, Accepted flags) {
    using enum BlockerId;
    const auto [two_primaries, unknown, unhealthy] = flags;
    for (const Blocker& b : view.danger().blockers) {
        const bool named = b.flag == Blocker::Flag::accept_unknown     ? unknown
                           : b.flag == Blocker::Flag::accept_unhealthy ? unhealthy
                                                                       : b.flag == Blocker::Flag::none;
        // Whoever goes on although it is not known whether the old primary lives accepts that it may.
        if (b.id == old_primary_unseen && unknown) s.waivers.insert({old_primary});
        const bool shown = b.hold == Blocker::Hold::asks || b.flag != Blocker::Flag::none ||
                           (s.waits_for(Wait::Cause::blocker) && s.wait->blocker == b.waiver());
        if (!named || !shown) continue;
        if (b.id == data_at_risk && s.cause == SwitchCause::requested_failover) s.proof = Proof::none;
        if (!b.accepted) s.waivers.insert(b.waiver());
    }
    if (two_primaries) accept_two_primaries(s);
    if (unknown) s.waivers.insert({unknown_site});
    s.shown_lag = view.lag;
}

void accept_two_primaries(Switch& s) {
    s.waivers.insert({BlockerId::old_primary});
    s.proof = Proof::none;
}

void end_wait(Switch& s, const Service& service) {
    // What the standby had reached before the wait proves nothing any more.
    const bool uncut = !s.fence.begun() && !s.promotion_begun && s.step >= SwitchStep::catch_up &&
                       s.step < SwitchStep::await_role;
    if (uncut && (s.by_positions() ? s.step != SwitchStep::promote : s.step == SwitchStep::catch_up))
        s.step = step_after(s, SwitchStep::prepare, service);
    // The page has told an operator how to start the old primary.
    s.fence.voided |= s.awaits_automatic_promotion();
    s.resumed_at = s.step;
    s.wait.reset();
}

RunbookStep approve(Switch& s, bool& hook_running, const std::string& who, const RunbookView& view,
                    Accepted flags) {
    accept_blockers(s, view, flags);
    const bool two_primaries = flags.two_primaries;
    const bool owes_fence = requires_fence(view.service) && !s.fence.done() && !s.fence.skipped() &&
                            !s.from.empty() &&
                            (s.step == SwitchStep::promote || (s.step == SwitchStep::fence && s.fence.failed()));
    if (owes_fence && two_primaries) s.fence.skip();
    if (owes_fence) s.step = two_primaries ? SwitchStep::promote : SwitchStep::fence;
    end_wait(s, view.service);
    if (two_primaries && !s.rollback) s.fence.voided = false;
    s.approved = true;
    ++s.progress;
    s.operator_name = who;
    Walk walk(s, hook_running, view);
    const std::string approval =
        "it was approved by " + who + (owes_fence && two_primaries ? ", without the fence of " + s.from : "");
    add_to_trail(s, view.node, approval, view.now.wall);
    walk.enter(s.step, approval);
    return std::move(walk).said();
}

RunbookStep roll_back(Switch& s, std::string why, const RunbookView& view) {
    expect(can_roll_back(s, view.service), "only a fence without a promotion is rolled back");
    bool hook_running = false;
    Walk walk(s, hook_running, view);
    walk.give_up(std::move(why));
    return std::move(walk).said();
}

} // namespace fairway::policies
