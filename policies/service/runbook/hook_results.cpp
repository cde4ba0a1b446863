// How the result of a hook changes its switch (L17, L18).
#include "policies/service/database/switch_end.hpp"
#include "policies/service/runbook/switch_writer.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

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

class HookOutcome {
  public:
    HookOutcome(Switch& s, const HookResult& result, const SwitchFacts& facts)
        : s_(s), result_(result), facts_(facts), step_(s.step()), writer_(s, facts) {}

    RunbookStep take(HookRun& run) && {
        if (result_.barred) take_barred(run.first_promotion);
        else {
            record(run);
            if (result_.ok || may_fail()) take_success();
            else take_failure(run.follows_unended);
        }
        return std::move(writer_.result());
    }

  private:
    std::string hook_name() const { return "the " + std::string(to_string(step_)) + " hook "; }
    bool promotes() const { return step_ == SwitchStep::promote || step_ == SwitchStep::failback; }

    bool may_fail() const {
        const bool is_optional =
            facts_.service.hooks.contains(Hook::Step::fence) && !requires_fence(facts_.service);
        return step_ == SwitchStep::after_failover || (step_ == SwitchStep::fence && is_optional);
    }

    /// The hook has not begun, because its lock was not granted in time (L28).
    void take_barred(bool first_promotion) {
        if (result_.first_fence) s_.fence = {};
        s_.go_to(step_, s_.promotion_begun() && !first_promotion);
        if (!s_.trail.empty()) s_.trail.pop_back();
        s_.last_hook = s_.hook_before;
        writer_.result().changed = true;
        if (!result_.late)
            writer_.wait(step_, {Wait::Cause::lock, hook_name() + "did not begin: " + result_.detail});
    }

    void record(HookRun& run) {
        using enum HookRun::Result;
        run.result = result_.ok ? succeeded : result_.lost ? lost : failed;
        s_.stepped = facts_.now.wall;
        ++s_.progress;
        if (promotes()) s_.promote_error.clear();
        for (const std::string& warning : result_.warnings)
            if (std::ranges::count(s_.warnings, warning) == 0) s_.warnings.push_back(warning);
        add_to_trail(s_, facts_.node,
                     hook_name() + (result_.ok ? "succeeded" : "failed: " + as_clause(result_)),
                     facts_.now.wall);
        if (step_ != SwitchStep::fence) return;
        s_.fence = fence_after(s_.fence, result_, facts_.now.wall);
        if (result_.stopped_primary && s_.source == Switch::Source::lost)
            s_.source = Switch::Source::returned;
        s_.go_to(step_);
    }

    void take_success() {
        if (step_ == SwitchStep::unfence) return writer_.await_return(hook_name() + "ended");
        if (!result_.ok)
            writer_.log(Change::switch_failed, Severity::critical,
                        hook_name() + "failed and was not required: " + as_clause(result_));
        writer_.enter(step_after(s_, step_, facts_.service), hook_name() + "ended");
    }

    void take_failure(bool follows_unended) {
        std::string what =
            hook_name() + (result_.lost ? "is not known to have ended: " : "failed: ") + as_clause(result_);
        if (step_ == SwitchStep::preflight) return writer_.end({action::End::Result::fell_short, what});
        writer_.log(Change::switch_failed, Severity::critical, what);
        if (promotes() && !result_.refused) s_.promote_error = what;
        // A hook that refuses speaks only for its own run.
        if (promotes() && result_.refused) s_.go_to(step_, follows_unended && !s_.no_loss());
        if (step_ == SwitchStep::failback && result_.refused) { // It has undone its own fence.
            s_.phase = phase::Undoing{std::move(what)};
            return writer_.await_return("the failback hook has refused");
        }
        if (s_.no_loss()) fail_switchover(std::move(what), follows_unended);
        else fail_failover(std::move(what));
    }

    /// A switchover is rolled back if it provably has promoted nothing.
    void fail_switchover(std::string what, bool follows_unended) {
        if (result_.lost || !can_roll_back(s_, facts_.service)) return ask_operator(std::move(what));
        writer_.turn_back({std::move(what)});
        if (follows_unended)
            writer_.wait(SwitchStep::unfence,
                         {.text = "an earlier run of the promote hook may yet complete"});
    }

    void fail_failover(std::string what) {
        if (step_ == SwitchStep::unfence) { // the last row of L17a
            writer_.use_up_approval();
            const bool owes_fence = !s_.fence.done() && !s_.fence.skipped();
            return writer_.wait(owes_fence ? SwitchStep::fence : SwitchStep::promote,
                                {.text = std::move(what)});
        }
        const bool has_stopped_primary = step_ == SwitchStep::fence && s_.fence.failed() && !result_.lost &&
                                         result_.stopped_primary && facts_.service.follows_primary();
        if (has_stopped_primary && s_.accepts_two_primaries()) {
            s_.fence.skip();
            writer_.enter(SwitchStep::promote,
                          "the failed fence is skipped, because two primaries are accepted");
        } else if (has_stopped_primary && !s_.fence.powered_off && can_roll_back(s_, facts_.service)) {
            s_.phase = phase::Fencing{.stopped_primary = true};
            s_.step_since = facts_.now.wall;
            writer_.result().changed = true;
        } else if (orders_power_off_ && s_.fence.failed() && !result_.lost) {
            // The order cannot be withdrawn, so a slow power switch would leave no primary.
            s_.fence = {.state = Fence::State::begun, .powered_off = true};
            writer_.enter(SwitchStep::fence,
                          "the fence runs once more, to confirm the power-off that it has ordered");
        } else ask_operator(std::move(what));
    }

    /// An approval continues after a failed `prepare`, and runs any other hook again.
    void ask_operator(std::string what) {
        if (result_.lost)
            writer_.wait(step_, {.text = what + ". Check its effects, because an approval runs it again"});
        else if (step_ == SwitchStep::prepare)
            writer_.wait(step_after(s_, step_, facts_.service), {.text = std::move(what)});
        else writer_.wait(step_, {Wait::Cause::hook_failed, std::move(what), {}, std::string(facts_.node)});
    }

    Switch& s_;
    const HookResult& result_;
    const SwitchFacts& facts_;
    const SwitchStep step_;
    SwitchWriter writer_;
    const bool orders_power_off_ = result_.powered_off && !s_.fence.powered_off; ///< as the first run
};

} // namespace

RunbookStep hook_ended(Switch& s, bool& hook_running, const HookResult& result, const SwitchFacts& facts) {
    if (result.switch_id != s.id || hook_step(s.step()) != result.step || !hook_running || !s.last_hook)
        return {};
    hook_running = false;
    s.progress_text.clear();
    return HookOutcome(s, result, facts).take(*s.last_hook);
}

} // namespace fairway::policies
