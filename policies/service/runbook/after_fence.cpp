#include "policies/service/runbook/after_fence.hpp"

#include "policies/service/service.hpp"

namespace fairway::policies {

namespace {

using Action = AfterFence::Action;

WallTime later(WallTime t, Duration by) { return t + std::chrono::ceil<WallTime::duration>(by); }

/// The foremost blocker that no probe or lock is about to clear. One that is awaited counts once it is
/// overdue.
std::optional<Blocker> refusal_in(Blockers all, bool overdue) {
    std::erase_if(all, [&](const Blocker& b) {
        const bool is_finding = b.id == BlockerId::unknown_site || b.id == BlockerId::target_unseen;
        return b.hold == Blocker::Hold::patient && !overdue && !(is_finding && b.look.empty());
    });
    const Blocker* first = foremost(all);
    return first && first->hold != Blocker::Hold::waits ? std::optional(*first) : std::nullopt;
}

/// Nothing that has failed is repeated without an operator.
bool has_failed(const Switch& s, std::optional<SwitchStep> step = {}) {
    using enum HookRun::Result;
    return s.waits() && s.last_hook && step.value_or(s.last_hook->step) == s.last_hook->step &&
           (s.last_hook->result == failed || s.last_hook->result == lost);
}

/// A primary that the fence has never stopped may still be stopped by an operator, unless it serves clients.
bool is_source_back(const Switch& s, const RunbookView& view) {
    if (!s.waits() && !s.fence.voided) return false;
    return view.source_serves || (view.source_writes && !s.waits_for(Wait::Cause::old_primary));
}

} // namespace

AfterFence decide_after_fence(const Switch& s, const RunbookView& view) {
    if (is_source_back(s, view)) return {Action::end};
    if (s.waits_for(Wait::Cause::lock)) return {};
    const WallTime patience_ends = later(s.step_since, view.service.no_primary_hold);
    const bool overdue = view.now.wall >= patience_ends;
    const Blockers forward = view.gate(GateStep::promote);
    const std::optional<Blocker> refusal = refusal_in(forward, overdue && !s.waits());
    if (view.reversible && (refusal || view.misses_writes) && !has_failed(s, SwitchStep::unfence)) {
        const Blockers back = view.gate(GateStep::unfence);
        const WallTime due = later(s.fence.ended, last_writes_arrive_within);
        if (!refusal_in(back, overdue && !s.waits())) {
            if (view.now.wall < due) return {.blockers = forward, .due = due};
            return {foremost(back) ? Action::hold : Action::unfence, back, refusal};
        }
    }
    if (has_failed(s)) return {};
    if (refusal) return {Action::page, forward, refusal};
    return {foremost(forward) ? Action::hold : Action::promote, forward};
}

bool has_unended_fence(const Switch& s) {
    return s.is_automatic() && s.step == SwitchStep::fence && s.fence.state == Fence::State::begun;
}

AfterFence decide_after_interruption(const Switch& s, const RunbookView& view) {
    if (s.waits() && !s.waits_for(Wait::Cause::blocker)) return {};
    const Blockers forward = view.gate(GateStep::fence);
    if (const auto refusal = refusal_in(forward, false); refusal && view.reversible) {
        const Blockers back = view.gate(GateStep::unfence);
        if (!refusal_in(back, false)) return {foremost(back) ? Action::hold : Action::unfence, back, refusal};
    }
    // The gate does not ask for the reason of a switch that waits.
    const bool waits_on =
        s.waits() && (foremost(forward) || s.wait->blocker.id == BlockerId::reason_unconfirmed);
    return {waits_on ? Action::hold : Action::promote, forward};
}

} // namespace fairway::policies
