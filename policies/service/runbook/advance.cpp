// Carries out what next_action() decides, until the switch has to wait.
#include "policies/mistake.hpp"
#include "policies/service/runbook/switch_writer.hpp"

#include <algorithm>
#include <utility>

namespace fairway::policies {

namespace {

/// Each call returns whether the switch may move further.
class ActionRunner {
  public:
    ActionRunner(Switch& s, bool& hook_running, const SwitchFacts& facts)
        : s_(s), hook_running_(hook_running), facts_(facts), writer_(s, facts) {}

    RunbookStep& result() { return writer_.result(); }

    bool operator()(action::Hold& hold) {
        result().blockers = std::move(hold.awaited);
        result().due = hold.due;
        return false;
    }

    bool operator()(const action::RunHook& run) {
        expect(!foremost(run.accepted), "a hook begins only if the gate has no blocker for it");
        note_passed(run.accepted);
        hook_running_ = true;
        writer_.request(run.hook);
        return false;
    }

    bool operator()(action::Proceed& proceed) {
        if (proceed.accepted) note_passed(*proceed.accepted);
        writer_.enter(proceed.step, std::move(proceed.why));
        return true;
    }

    bool operator()(action::Resume& resume) {
        end_wait(s_, facts_.service);
        writer_.enter(s_.step(), std::move(resume.why));
        return true;
    }

    bool operator()(action::Ask& ask) {
        if (ask.has_failed) writer_.log(Change::switch_failed, Severity::critical, ask.wait.text);
        result().blockers = std::move(ask.awaited);
        writer_.wait(ask.step, std::move(ask.wait));
        return false;
    }

    bool operator()(action::TurnBack& back) {
        writer_.turn_back(std::move(back.undoing));
        return true;
    }

    bool operator()(const action::SkipCatchUp&) {
        s_.loss.proof = Proof::hooks;
        s_.loss.judged = false;
        result().changed = true;
        if (s_.step() != SwitchStep::catch_up) return true;
        const SwitchStep next = step_after(s_, SwitchStep::catch_up, facts_.service);
        if (s_.waits()) s_.go_to(next);
        else writer_.enter(next, "the primary in " + s_.from + " has failed");
        return true;
    }

    bool operator()(const action::End& end) {
        writer_.end(end);
        return false;
    }

  private:
    /// A restart forgets the lag, so the switch stores that the gate has found it within the limit (L16).
    void note_passed(const Blockers& accepted) {
        const bool judges_data = s_.step() >= SwitchStep::prepare && s_.step() <= SwitchStep::failback;
        if (judges_data && std::ranges::count(accepted, BlockerId::data_at_risk, &Blocker::id) == 0)
            s_.loss.judged = true;
    }

    Switch& s_;
    bool& hook_running_;
    const SwitchFacts& facts_;
    SwitchWriter writer_;
};

} // namespace

RunbookStep advance(Switch& s, bool& hook_running, const SwitchFacts& facts) {
    // A preflight changes nothing, so no failover waits for its end.
    if (s.step() == SwitchStep::preflight && yields_to_failover(s, facts)) hook_running = false;
    if (hook_running) return {};
    ActionRunner runner(s, hook_running, facts);
    for (bool moves = true; moves;) {
        SwitchAction next = next_action(s, facts);
        moves = std::visit(runner, next);
    }
    // What follows a wait, such as a rollback, needs the operator's permission to pass the freeze again.
    if (facts.held && !s.waits()) runner.result().changed |= std::exchange(s.while_frozen, false);
    return std::move(runner.result());
}

} // namespace fairway::policies
