#include "policies/service/database/switch_record.hpp"

#include "policies/service/service.hpp"

#include <algorithm>
#include <array>
#include <charconv>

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

// ---- records of formats 0 to 4

bool mentions(std::string_view text, std::string_view phrase) { return text.find(phrase) != text.npos; }

/// The id is "SERVICE:eEPOCH:TARGET", or has "e-" or "mMOVES" in the middle.
void recover_origin(SwitchRecord& r) {
    const std::size_t colon = r.id.find(':');
    r.service = r.id.substr(0, colon);
    if (colon == std::string::npos || r.id.compare(colon, 2, ":e") != 0) return;
    std::uint64_t epoch = 0;
    const std::string_view digits = std::string_view(r.id).substr(colon + 2);
    if (std::from_chars(digits.begin(), digits.end(), epoch).ec == std::errc{}) r.epoch = epoch;
}

/// A line of the trail is "TIME NODE: the STEP hook failed: ...". Empty: the last one is another.
std::string node_of_failure(const SwitchRecord& r) {
    const std::string failure = "the " + r.resume + " hook failed";
    if (r.trail.empty() || !r.failure.starts_with(failure)) return {};
    const std::string& line = r.trail.back();
    const std::size_t end = line.find(": " + failure);
    if (end == std::string::npos) return {};
    const std::size_t begin = line.rfind(' ', end) + 1;
    return line.substr(begin, end - begin);
}

/// Only two blockers are accepted for no other reason than that the switch waits for them.
void recover_wait(SwitchRecord& r) {
    if (mentions(r.failure, "which standby has the last commits"))
        r.wait_blocker = to_string(Waiver{BlockerId::less_advanced});
    if (r.failure.ends_with("neither a primary nor a standby") || r.failure.ends_with("is still a standby"))
        r.wait_blocker = to_string(Waiver{BlockerId::target_unseen});
    r.wait_node = node_of_failure(r);
    if (r.by_primary) r.wait_cause = word_for(Wait::Cause::old_primary);
    else if (r.by_records) r.wait_cause = word_for(Wait::Cause::lock);
    else if (!r.wait_node.empty()) r.wait_cause = word_for(Wait::Cause::hook_failed);
    else if (!r.wait_blocker.empty()) r.wait_cause = word_for(Wait::Cause::blocker);
}

/// Format 0 names the accepted datacenters only in `unseen`.
void recover_unseen(SwitchRecord& r) {
    constexpr std::string_view separator = " and ";
    for (std::size_t begin = 0; begin < r.unseen.size();) {
        const std::size_t end = std::min(r.unseen.find(separator, begin), r.unseen.size());
        r.accepted.push_back(to_string(Waiver{BlockerId::unknown_site, r.unseen.substr(begin, end - begin)}));
        begin = end + separator.size();
    }
}

void upgrade(SwitchRecord& r) {
    recover_origin(r);
    recover_wait(r);
    recover_unseen(r);
    if (!r.trail.empty() && mentions(r.trail.back(), "the promote hook was requested"))
        r.last_hook = HookRun{.step = SwitchStep::promote, .requested = r.step_since};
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
                .voided = !r.fenced};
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
    to.cause = from.cause;
    to.from = from.from;
    to.to = from.to;
    to.reason = from.reason;
    to.operator_name = from.operator_name;
    to.started = from.started;
    to.step_since = from.step_since;
    to.shown_lag = from.shown_lag;
    to.approved = from.approved;
    to.while_frozen = from.while_frozen;
    to.data_judged = from.data_judged;
    to.promotion_begun = from.promotion_begun;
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
    r.step = step_text(s);
    r.resume = resume_text(s);
    if (s.wait) {
        r.failure = s.wait->text;
        r.wait_cause = word_for(s.wait->cause);
        r.wait_node = s.wait->node;
        if (s.wait->cause == Wait::Cause::blocker) r.wait_blocker = to_string(s.wait->blocker);
    }
    r.by_primary = s.waits_for(Wait::Cause::old_primary);
    r.by_records = s.waits_for(Wait::Cause::lock);

    r.fence_begun = s.fence.begun();
    r.fence_skipped = s.fence.skipped();
    r.fence_failure = s.fence.failure;
    r.powered_off = s.fence.powered_off;
    r.delivered = s.fence.delivered;
    if (s.fence.done()) (s.fence.voided ? r.voided_fence : r.fenced) = s.fence.ended;
    r.site_lost = s.source != Switch::Source::other;
    r.site_returned = s.source == Switch::Source::returned;
    r.automatic_rollback = s.rollback && s.rollback->automatic;
    r.unfenced = s.rolled_back() || s.fence.state == Fence::State::undone;
    if (s.rollback) r.given_up = s.rollback->why;
    r.no_loss = s.no_loss();
    r.by_positions = s.by_positions();

    for (const Waiver& waiver : s.waivers)
        if (!waiver.is_option()) r.accepted.push_back(to_string(waiver));
    r.insisted = s.accepts_two_primaries();
    r.blind = s.accepts_unknown();
    r.alone = s.alone();
    r.unseen = unseen_sites(s.waivers);
    return r;
}

std::optional<Switch> switch_of(SwitchRecord record) {
    const bool waits = record.step == awaiting_approval;
    const auto step = step_named(waits ? record.resume : record.step);
    if (!step) return std::nullopt;
    if (record.service.empty()) upgrade(record);
    Switch s{.step = *step, .fence = fence_of(record), .waivers = waivers_of(record)};
    copy_common(record, s);
    s.resumed_at = step_named(record.resume).value_or(SwitchStep::prepare);
    if (waits) s.wait = wait_of(record);
    if (record.no_loss) s.proof = record.by_positions ? Proof::positions : Proof::hooks;
    if (!record.given_up.empty() || s.step == SwitchStep::unfence)
        s.rollback = Rollback{record.given_up, record.unfenced, record.automatic_rollback};
    if (record.site_lost) s.source = record.site_returned ? Switch::Source::returned : Switch::Source::lost;
    return s;
}

} // namespace fairway::policies
