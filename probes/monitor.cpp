#include "probes/monitor.hpp"

#include "config/probe_cost.hpp"
#include "probes/probe_timeout.hpp"

#include <algorithm>

namespace fairway::probes {

namespace {
constexpr double jitter = 0.1; // of the interval; shortens only, so that it never delays a verdict (L2)

// Looks of many members begin together at this grid, and many are answered in one turn of the loop: waking up
// for each step of each look is a good part of what looking costs. The jitter spans at least two steps.
Duration grid_of(Duration interval) { return interval >= 2s ? 100ms : interval >= 1s ? 50ms : 10ms; }
}

Monitor::Monitor(Loop& loop, MemberId member, CheckPtr check, LookOnce look, Report report, Duration first,
                 Admission admission)
    : loop_(loop),
      member_(member),
      check_(std::move(check)),
      look_(std::move(look)),
      report_(std::move(report)),
      admission_(admission),
      random_((member + 1) * 2654435761U), // far apart, as neighbouring seeds draw alike at first
      priority_(admission.priority),
      alarm_(loop),
      task_(run(first)) {
    if (admission.queue) ticket_.emplace(*admission.queue, probe_cost(*check_));
    task_.start();
}

void Monitor::look_now(StartQueue::Priority priority) {
    if (looking_ && begun_ == loop_.now().mono) return;
    requested_ = true;
    priority_ = std::min(priority_, priority);
    if (ticket_) ticket_->raise_to(priority);
    alarm_.ring();
}

Task<void> Monitor::run(Duration first) {
    co_await sleep(loop_, 0s); // what made us may have taken this turn long, which is no lateness of a look
    const Instant place = loop_.now().mono + first;
    for (Instant due = place;;) {
        co_await alarm_.until(due);
        begun_ = loop_.now().mono;
        if (begun_ - due > check_->timing.interval) {
            due = pass_over(begun_ - due);
            continue;
        }
        const Instant queued = begun_, start = admission_.pace ? admission_.pace->reserve(queued) : queued;
        if (start > queued) co_await Sleep(loop_, start);
        std::optional<Slots::Held> slot;
        if (admission_.slots) {
            Slots::Held held = co_await admission_.slots->take();
            slot.emplace(std::move(held));
        }
        if (ticket_) co_await ticket_->wait(priority_);
        Task<Instant> probing = probe_once();
        due = co_await probing;
        if (place > loop_.now().mono) due = std::min(due, place); // the first look was asked for before
    }
}

/// A coroutine of its own, so that an idle monitor keeps no room for a result.
Task<Instant> Monitor::probe_once() {
    const Instant queued = std::exchange(begun_, loop_.now().mono);
    alarm_.clear(); // this probe serves whoever has asked for one meanwhile
    priority_ = admission_.priority;
    looking_ = true;
    delayed_ = begun_ - queued > check_->timing.interval / 2;
    const bool requested = std::exchange(requested_, false);
    Task<Observation> probing = probe(lateness_of(cadence_, check_->timing, detection_, requested));
    Observation seen = co_await probing;
    looking_ = false;
    if (ticket_) ticket_->finished(abandoned_);
    const Instant due = next_start(seen);
    report_(std::move(seen));
    co_return due;
}

Task<Observation> Monitor::probe(std::optional<Lateness> lateness) {
    const Instant begun = loop_.now().mono;
    ProbeTimeout timeout{begun + check_->timing.timeout, check_->timing.timeout, admission_.stalled};
    if (lateness) {
        timeout.late = begun + lateness->after;
        timeout.on_late = [this, &lateness] { on_late(*lateness); };
    }
    Reason silence = Reason::internal;
    Finding found;
    ++running_;
    try {
        Task<Finding> limited = limit_probe(loop_, look_(silence), timeout, silence);
        found = co_await limited;
    } catch (const std::exception& e) { found = because(Reason::internal, e.what()); }
    --running_;
    abandoned_ = found.abandoned;
    Observation seen{.member = member_,
                     .outcome = found.outcome,
                     .reason = found.reason,
                     .detail = std::move(found.detail),
                     .facts = std::move(found.facts),
                     .begun = begun,
                     .ended = loop_.now().mono,
                     .perhaps_ours = found.perhaps_ours,
                     .clock = found.clock,
                     .cause_open = found.cause_open,
                     .delayed = delayed_};
    seen.overtaken = cadence_.has_overtaken(seen);
    co_return seen;
}

void Monitor::on_late(Lateness lateness) {
    const Instant now = loop_.now().mono;
    report_({.member = member_, .begun = now - lateness.after, .ended = now, .late = true});
    const bool has_room = !delayed_ && (!admission_.has_room || (*admission_.has_room)());
    if (lateness.followers == 0 || running_ >= most_overlapping_probes || !has_room) return;
    if (!beside_) beside_ = std::make_unique<TaskGroup>(loop_);
    beside_->spawn(probe_beside({lateness.after, lateness.followers - 1}));
}

Task<void> Monitor::probe_beside(Lateness lateness) {
    Task<Observation> probing = probe(lateness.followers > 0 ? std::optional(lateness) : std::nullopt);
    Observation seen = co_await probing;
    if (next_look(cadence_, seen, *check_) && running_ == 0) alarm_.ring();
    report_(std::move(seen));
}

/// After a suspension the last result is outdated. The next look may come anywhere in an interval, because
/// all members are here at once.
Instant Monitor::pass_over(Duration late) {
    Observation none;
    none.member = member_;
    none.reason = Reason::local_limit;
    none.detail = behind_by(late).detail;
    none.begun = none.ended = begun_;
    report_(std::move(none));
    const Duration within = std::min(check_->timing.interval, longest_start);
    return begun_ + std::chrono::duration_cast<Duration>(within * random_share());
}

double Monitor::random_share() { return std::uniform_real_distribution<>(0.0, 1.0)(random_); }

Instant Monitor::next_start(const Observation& seen) {
    if (const auto quick = next_look(cadence_, seen, *check_)) {
        priority_ = std::min(priority_, StartQueue::Priority::confirming);
        return seen.ended + *quick;
    }
    const Duration interval = check_->timing.interval, grid = grid_of(interval);
    const Instant earliest = seen.begun + std::chrono::duration_cast<Duration>(interval * (1.0 - jitter));
    const Instant latest = seen.begun + interval - (seen.begun + interval).time_since_epoch() % grid;
    const auto steps = std::max(latest - earliest, Duration{}) / grid;
    const Instant due = latest - grid * std::uniform_int_distribution<Duration::rep>(0, steps)(random_);
    return std::max({due, earliest, seen.ended});
}

} // namespace fairway::probes
