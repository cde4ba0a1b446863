#include "policies/service/runbook/switch_writer.hpp"

#include "config/sentence.hpp"
#include "policies/mistake.hpp"
#include "policies/service/database/switch_end.hpp"

#include <utility>

namespace fairway::policies {

void SwitchWriter::enter(SwitchStep step, std::string why) {
    s_.go_to(step);
    s_.wait.reset();
    s_.step_since = facts_.now.wall;
    out_.changed = true;
    log(Change::switch_step, Severity::info, std::move(why));
}

void SwitchWriter::wait(SwitchStep step, Wait why) {
    const std::string cause = why.text;
    s_.go_to(step);
    s_.wait = std::move(why);
    s_.step_since = facts_.now.wall;
    out_.due = s_.step_since + std::chrono::ceil<WallTime::duration>(approval_lasts);
    out_.changed = true;
    const Danger danger = facts_.danger();
    std::string text = danger.restart.empty() ? "" : as_sentence(fence_text(s_));
    add_sentence(text, danger.restart);
    add_sentence(text, danger.text());
    if (text.find(as_sentence(cause)) == std::string::npos) add_sentence(text, cause);
    add_sentence(text, to_go_on(s_, danger));
    log(Change::switch_waiting, Severity::critical, std::move(text));
}

void SwitchWriter::use_up_approval() {
    std::erase_if(s_.waivers, [](const Waiver& waiver) { return !waiver.is_option(); });
}

void SwitchWriter::turn_back(phase::Undoing undoing) {
    expect(can_roll_back(s_, facts_.service), "only a fence without a promotion is rolled back");
    const std::string why = "the switch is rolled back: " + undoing.why;
    s_.phase = std::move(undoing);
    use_up_approval();
    enter(SwitchStep::unfence, why);
}

void SwitchWriter::await_return(std::string why) {
    std::get<phase::Undoing>(s_.phase).done = true;
    if (s_.fence.begun()) s_.fence = {Fence::State::undone};
    enter(SwitchStep::unfence, std::move(why));
}

void SwitchWriter::request(Hook::Step hook) {
    const bool promotes = hook == Hook::Step::promote || hook == Hook::Step::failback;
    if (promotes && !(facts_.service.follows_primary() && facts_.role_arrived)) {
        expect(hook == Hook::Step::failback || !requires_fence(facts_.service) || s_.from.empty() ||
                   s_.fence.done() || s_.fence.skipped(),
               "nothing is promoted without the required fence, unless an operator has skipped it");
        expect(!s_.fence.voided, "nothing is promoted on a fence that may have been undone");
    }
    const SwitchStep step = s_.step();
    const bool repeats = promotes && s_.promotion_begun();
    const bool first_fence = hook == Hook::Step::fence && !s_.fence.begun();
    const HookRun run{.step = step,
                      .requested = facts_.now.wall,
                      .first_promotion = promotes && !repeats,
                      .follows_unended = repeats && (!s_.last_hook || s_.last_hook->step != step ||
                                                     s_.last_hook->may_still_run())};
    s_.hook_before = std::exchange(s_.last_hook, run);
    s_.progress_text.clear();
    if (first_fence) s_.fence.state = Fence::State::begun;
    if (first_fence && facts_.source_lost && !s_.no_loss()) s_.source = Switch::Source::lost;
    s_.fence.voided |= hook == Hook::Step::unfence && s_.fence.done();
    s_.go_to(step, s_.promotion_begun() || promotes);
    out_.changed = true;

    const std::string what = "the " + std::string(to_string(step)) + " hook ";
    const bool locks = facts_.needs_lock && hook != Hook::Step::preflight;
    log(Change::switch_step, Severity::info,
        what + (locks ? "starts as soon as this node holds the database's lock" : "runs"));
    add_to_trail(s_, facts_.node, what + (locks ? "was requested" : "began"), facts_.now.wall);
    out_.hooks.push_back({.service = facts_.service.title(),
                          .switch_id = s_.id,
                          .step = hook,
                          .from = s_.from,
                          .to = s_.to,
                          .reason = s_.origin.reason,
                          .lag = facts_.lag,
                          .alone = s_.alone(),
                          .judged = facts_.now,
                          .first_fence = first_fence,
                          .no_loss = s_.no_loss()});
}

void SwitchWriter::end(const action::End& how) {
    using enum action::End::Result;
    const Severity unfinished = s_.fence.begun() ? Severity::critical : Severity::info;
    if (how.result == fell_short || how.result == not_moved)
        log(Change::switch_failed, how.result == fell_short ? Severity::warning : Severity::critical,
            how.why);
    if (how.result == moved) log(Change::switch_done, Severity::info, how.why);
    else if (how.result == rolled_back) log(Change::switch_obsolete, Severity::warning, how.why);
    else
        log(Change::switch_obsolete, unfinished,
            how.result == not_moved ? "the primary database is still in " + s_.from : how.why);
    out_.changed = out_.ended = true;
}

void SwitchWriter::log(Change change, Severity severity, std::string why) {
    out_.transitions.push_back({.change = change,
                                .severity = severity,
                                .service = facts_.service.title(),
                                .datacenter = s_.to,
                                .subject = s_.id,
                                .from = s_.from,
                                .to = s_.to,
                                .reason = std::move(why),
                                .decided = facts_.now.mono});
}

} // namespace fairway::policies
