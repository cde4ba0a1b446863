#include "probes/start_queue.hpp"

#include <algorithm>
#include <utility>

namespace fairway::probes {

namespace {

/// The work that may be started at once. A response waits about this long for the thread.
constexpr Duration work_ahead = 15ms;
/// The rest of the thread's time absorbs the errors of the estimate.
constexpr double highest_utilization = 0.9;
/// The estimated work over which the real cost is measured.
constexpr Duration calibration_work = 50ms;
/// Probes that fail early are cheap, and the thread has other work at times. Neither predicts the next cost.
constexpr double lowest_scale = 0.25, highest_scale = 8;
/// While probes are abandoned, the spacing quadruples every `slows_every`. It halves after each
/// `recovers_every` without one.
constexpr Duration least_spacing = 1ms, most_spacing = 512ms, slows_every = 1s, recovers_every = 5s;
/// Of this many starts each lower priority gets one, so that it cannot starve.
constexpr unsigned fairness_period = 16;

} // namespace

StartQueue::Ticket::~Ticket() {
    if (waiter_) queue_.line(priority_).erase(place_);
}

void StartQueue::Ticket::raise_to(Priority priority) {
    if (!waiter_ || priority >= priority_) return;
    Line& higher = queue_.line(priority);
    higher.splice(higher.end(), queue_.line(std::exchange(priority_, priority)), place_);
}

bool StartQueue::empty() const { return std::ranges::all_of(lines_, &Line::empty); }

bool StartQueue::spend(Duration estimated_cost) {
    const Instant now = loop_.now().mono;
    if (busy_until_ >= now + work_ahead) return false;
    const auto cost = std::chrono::duration_cast<Duration>(estimated_cost * scale_ / highest_utilization);
    busy_until_ = std::max(busy_until_, now) + std::max(cost, spacing_);
    return true;
}

bool StartQueue::admit_at_once(const Ticket& ticket) { return empty() && spend(ticket.cost_); }

void StartQueue::add(Ticket& ticket, Priority priority, std::coroutine_handle<> waiter) {
    ticket.priority_ = priority;
    ticket.waiter_ = waiter;
    ticket.queued_ = loop_.now().mono;
    // A thread that is slowed down completes one verdict after the other. In turns, none would be complete
    // for minutes.
    const bool first = priority == Priority::confirming && spacing_ > Duration{};
    ticket.place_ = line(priority).insert(first ? line(priority).begin() : line(priority).end(), &ticket);
    if (!timer_) schedule();
}

StartQueue::Line& StartQueue::next_line() {
    const std::size_t favored = fairness_period - started_ % fairness_period;
    if (favored < lines_.size() && !lines_.at(favored).empty()) return lines_.at(favored);
    return *std::ranges::find_if_not(lines_, &Line::empty);
}

void StartQueue::start_waiting() {
    while (!empty()) {
        Line& from = next_line();
        Ticket& ticket = *from.front();
        if (!spend(ticket.cost_)) return schedule();
        from.pop_front();
        ++started_;
        waited_(loop_.now().mono - ticket.queued_);
        std::exchange(ticket.waiter_, nullptr).resume();
    }
    timer_.reset();
}

void StartQueue::schedule() {
    // Early enough that the responses to one batch do not delay the next until the thread is idle.
    const Instant when = busy_until_ - work_ahead * 2 / 3;
    timer_ = loop_.at(std::max(when, loop_.now().mono), [this] { start_waiting(); });
}

void StartQueue::adjust_spacing(bool abandoned) {
    const Instant now = loop_.now().mono;
    if (abandoned) last_abandoned_ = now;
    if (abandoned && now - spaced_ >= slows_every) {
        spacing_ = std::clamp(4 * spacing_, least_spacing, most_spacing);
        spaced_ = now;
    } else if (spacing_ > Duration{} && now - std::max(spaced_, last_abandoned_) >= recovers_every) {
        spacing_ = spacing_ > least_spacing ? spacing_ / 2 : Duration{};
        spaced_ = now;
    }
}

void StartQueue::calibrate(Duration estimated_cost) {
    estimated_ += estimated_cost;
    if (estimated_ < calibration_work) return;
    const Duration cpu = cpu_time_();
    const std::chrono::duration<double> used = cpu - std::exchange(cpu_before_, cpu);
    scale_ = (scale_ + std::clamp(used / std::exchange(estimated_, {}), lowest_scale, highest_scale)) / 2;
}

} // namespace fairway::probes
