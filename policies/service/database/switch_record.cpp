#include "policies/service/database/switch_record.hpp"

#include "policies/service/service.hpp"

#include <algorithm>
#include <array>

namespace fairway::policies {

namespace {

constexpr auto wait_causes =
    std::to_array<std::string_view>({"other", "blocker", "old_primary", "lock", "hook_failed"});

std::string word_for(Wait::Cause cause) {
    return std::string(wait_causes.at(static_cast<std::size_t>(cause)));
}

std::optional<SwitchStep> step_named(std::string_view word) {
    for (int step = 0; step <= static_cast<int>(SwitchStep::obsolete); ++step)
        if (to_string(static_cast<SwitchStep>(step)) == word) return static_cast<SwitchStep>(step);
    return std::nullopt;
}

// ---- from the fields to the types

Wait wait_of(const SwitchRecord& r) {
    const auto* cause = std::ranges::find(wait_causes, r.wait_cause);
    const auto blocker = parse_waiver(r.wait_blocker);
    Wait wait{.text = r.failure, .blocker = blocker.value_or(Waiver{}), .node = r.wait_node};
    if (cause != wait_causes.end()) wait.cause = static_cast<Wait::Cause>(cause - wait_causes.begin());
    if (wait.cause == Wait::Cause::blocker && !blocker) wait.cause = Wait::Cause::other;
    return wait;
}

Fence fence_of(const SwitchRecord& r) {
    using State = Fence::State;
    if (const auto ended = r.fenced ? r.fenced : r.voided_fence)
        return {.state = State::done,
                .ended = *ended,
                .powered_off = r.powered_off,
                .delivered = r.delivered,
                .voided = !r.fenced,
                .other_target = r.other_target};
    if (r.fence_begun && r.unfenced) return {.state = State::undone};
    Fence fence{.failure = r.fence_failure, .powered_off = r.powered_off};
    if (r.fence_begun) fence.state = r.fence_failure.empty() ? State::begun : State::failed;
    if (r.fence_skipped) fence.skip();
    return fence;
}

Waivers waivers_of(const SwitchRecord& r) {
    Waivers waivers;
    for (const std::string& text : r.accepted)
        if (const auto waiver = parse_waiver(text); waiver && !waiver->is_option()) waivers.insert(*waiver);
    if (r.insisted) waivers.insert({BlockerId::old_primary});
    if (r.blind) waivers.insert({BlockerId::unknown_site});
    if (r.alone) waivers.insert({BlockerId::without_cluster});
    return waivers;
}

/// Copies the fields that have the same name and type in both.
template<class From, class To> void copy_common(const From& from, To& to) {
    to.id = from.id;
    to.from = from.from;
    to.to = from.to;
    to.started = from.started;
    to.step_since = from.step_since;
    to.while_frozen = from.while_frozen;
    to.overtaken = from.overtaken;
    to.announced = from.announced;
    to.stepped = from.stepped;
    to.service = from.service;
    to.epoch = from.epoch;
    to.term = from.term;
    to.instance = from.instance;
    to.progress = from.progress;
    to.trail = from.trail;
    to.warnings = from.warnings;
    to.promote_error = from.promote_error;
    to.progress_text = from.progress_text;
    to.last_hook = from.last_hook;
}

} // namespace

SwitchRecord record_of(const Switch& s) {
    SwitchRecord r;
    copy_common(s, r);
    r.cause = s.origin.cause;
    r.reason = s.origin.reason;
    r.operator_name = s.origin.operator_name;
    r.approved = s.origin.approved;
    r.step = step_text(s);
    r.resume = resume_text(s);
    if (s.wait) {
        r.failure = s.wait->text;
        r.wait_cause = word_for(s.wait->cause);
        r.wait_node = s.wait->node;
        if (s.wait->cause == Wait::Cause::blocker) r.wait_blocker = to_string(s.wait->blocker);
    }

    r.fence_begun = s.fence.begun();
    r.fence_skipped = s.fence.skipped();
    r.fence_failure = s.fence.failure;
    r.powered_off = s.fence.powered_off;
    r.delivered = s.fence.delivered;
    if (s.fence.done()) (s.fence.voided ? r.voided_fence : r.fenced) = s.fence.ended;
    r.site_lost = s.source != Switch::Source::other;
    r.site_returned = s.source == Switch::Source::returned;
    r.other_target = s.fence.other_target;
    if (const auto* fencing = std::get_if<phase::Fencing>(&s.phase))
        r.stopped_primary = fencing->stopped_primary;
    r.promotion_begun = s.promotion_begun();
    r.unfenced = s.rolled_back() || s.fence.state == Fence::State::undone;
    if (const phase::Undoing* undoing = s.rollback()) {
        r.given_up = undoing->why;
        r.automatic_rollback = !s.no_loss() && s.origin.is_automatic();
        r.target_unhealthy = undoing->target_unhealthy;
    }
    r.shown_lag = s.loss.shown_lag;
    r.data_judged = s.loss.judged;
    r.no_loss = s.no_loss();
    r.by_positions = s.by_positions();

    for (const Waiver& waiver : s.waivers)
        if (!waiver.is_option()) r.accepted.push_back(to_string(waiver));
    r.insisted = s.accepts_two_primaries();
    r.blind = s.accepts_unknown();
    r.alone = s.alone();
    return r;
}

std::optional<Switch> switch_of(const SwitchRecord& record) {
    const bool waits = record.step == awaiting_approval;
    const auto step = step_named(waits ? record.resume : record.step);
    if (!step) return std::nullopt;
    Switch s{.origin = {record.cause, record.reason, record.operator_name, record.approved},
             .loss = {.shown_lag = record.shown_lag, .judged = record.data_judged},
             .waivers = waivers_of(record),
             .fence = fence_of(record)};
    copy_common(record, s);
    s.target_is_fixed = !s.origin.is_automatic();
    s.go_to(*step, record.promotion_begun);
    if (auto* fencing = std::get_if<phase::Fencing>(&s.phase))
        fencing->stopped_primary = record.stopped_primary;
    s.resumed_at = step_named(record.resume).value_or(SwitchStep::prepare);
    if (waits) s.wait = wait_of(record);
    if (record.no_loss) s.loss.proof = record.by_positions ? Proof::positions : Proof::hooks;
    if (s.rollback()) s.phase = phase::Undoing{record.given_up, record.unfenced, record.target_unhealthy};
    if (record.site_lost) s.source = record.site_returned ? Switch::Source::returned : Switch::Source::lost;
    return s;
}

} // namespace fairway::policies
