#include "daemon/lifecycle/handover.hpp"

#include "daemon/base/first_process.hpp"
#include "daemon/base/notify.hpp"
#include "daemon/base/releases.hpp"
#include "daemon/base/version.hpp"
#include "daemon/json/admin_entry.hpp"

#include <algorithm>
#include <exception>

namespace fairway::daemon {

using policies::CommandResult;
using policies::Severity;

namespace {

/// Starting, preparing and serving of the new process may take 79 s; after that it has failed.
constexpr auto upgrade_patience = 90s;
/// The control thread has this long to leave the sockets, because it may be in the middle of a reload.
constexpr auto leaving_patience = 60s;
/// The last writes have this long to reach the disk before the new process reads them.
constexpr auto store_empties = 5s;
/// The replaced process keeps its connections for as long as an idle DNS connection would last.
constexpr auto last_connections = 10s;

}

CommandResult Handover::run(const Asker& asker) {
    auto result = parts_.loader.between([this, asker] { return run_now(asker); });
    if (result.wait_for(upgrade_patience) == std::future_status::ready) return result.get();
    return {false, "a reload or another upgrade is under way. See the log for its result", {}};
}

void Handover::start(const Asker& asker) {
    parts_.loader.between([this, asker] { return run_now(asker); });
}

/// A success is written to the journal by the new process, which owns it by then.
CommandResult Handover::run_now(const Asker& asker) {
    parts_.log.write(Severity::info, "upgrade", {{"operator", asker.who}, {"from", asker.from}});
    CommandResult r = replace_us(asker);
    if (r.accepted) {
        parts_.log.write(Severity::info, "handed-over", {{"to", r.message}});
        parts_.loop.post([this] { end_when_quiet(parts_.loop.now().mono); });
    } else {
        parts_.log.write(Severity::warning, "upgrade-failed", {{"why", r.message}});
        parts_.recorder.command(asker, admin_entry("upgrade", asker), r);
    }
    return r;
}

CommandResult Handover::replace_us(const Asker& asker) {
    const auto refusal = [](const std::string& why) {
        return CommandResult{false, "not upgraded: " + why + ". This process keeps running", {}};
    };
    if (done_) return refusal("another process has taken over already");
    if (is_behind_first_process())
        return refusal("a container ends with its first process. To upgrade, replace the container");
    try {
        auto next = std::make_unique<Successor>(program_);
        std::string why = prepare(*next);
        if (why.empty()) why = hand_over(*next, asker);
        if (!why.empty()) return refusal(why);
        const std::string version = next->said().text("version");
        CommandResult taken_over{
            true, "process " + std::to_string(next->pid()) + " has taken over, fairwayd " + version, {}};
        next->let_go();
        next_ = std::move(next);
        return taken_over;
    } catch (const std::exception& e) { return refusal(e.what()); }
}

/// Returns the reason of a failure, or an empty string.
std::string Handover::prepare(Successor& next) {
    if (!next.hear("hello", to_start, stop_)) return next.why();
    if (next.said().text("protocol") != TakeoverLink::protocol)
        return "fairwayd " + next.said().text("version") +
               " cannot take over from this one. Restart fairwayd instead";
    if (const std::string version = next.said().text("version"); is_too_old(version))
        return "fairwayd " + version + " is too old to take over from this one. Install " +
               std::string(oldest_supported_release) + " first";
    next.tell("hello", {{"protocol", TakeoverLink::protocol},
                        {"version", full_version},
                        {"state", parts_.state_directory},
                        {"control", parts_.control_path},
                        {"control_stays", parts_.control_stays}});
    const auto open = sockets();
    std::vector<int> numbers;
    for (const auto& s : open) numbers.push_back(s.fd());
    for (std::span<const int> left(numbers); !left.empty();) {
        const auto some = left.first(std::min(left.size(), TakeoverLink::most_descriptors));
        next.tell("sockets", {}, some);
        left = left.subspan(some.size());
    }
    const int lock = parts_.storage.lock();
    next.tell("lock", {}, {&lock, 1});
    return next.hear("prepared", to_prepare, stop_) ? "" : next.why();
}

std::vector<Descriptor> Handover::sockets() {
    const auto all = [this] {
        auto open = parts_.front.sockets();
        std::ranges::move(parts_.listeners.sockets(), std::back_inserter(open));
        std::ranges::move(parts_.neighbours.sockets(), std::back_inserter(open));
        return open;
    };
    return parts_.control_thread.ask(all).value_or(std::vector<Descriptor>());
}

/// Returns the reason of a failure, or an empty string.
std::string Handover::hand_over(Successor& next, const Asker& asker) {
    if (auto why = hold_still(); !why.empty()) return why;
    next.tell("yours", {{"who", asker.who}, {"from", asker.from}, {"reason", asker.reason}});
    if (!next.hear("serving", to_serve, stop_)) {
        next.end(); // before we write again
        go_on();
        return next.why();
    }
    done_ = true;
    parts_.loader.stop_watching();
    notify_main(next.pid());
    leave_sockets();
    send_counters(next);
    send_unsent(next);
    return "";
}

/// The new process sends all notifications from now on.
void Handover::send_unsent(Successor& next) {
    const auto unsent =
        parts_.control_thread.ask([this] { return parts_.alerts.hand_over(); }, leaving_patience);
    std::size_t lost = 0;
    for (const auto& message : unsent.value_or(std::vector<std::vector<JsonField>>()))
        if (!next.tell("unsent", message)) ++lost;
    if (lost > 0)
        parts_.log.write(Severity::warning, "notifications-dropped",
                         {{"via", "webhook"}, {"messages", std::to_string(lost)}});
}

/// From now on we decide nothing and write nothing, and what we decided is on disk. Returns the reason of a
/// failure, or an empty string.
std::string Handover::hold_still() {
    const auto ask = [this](auto f) {
        return parts_.control_thread.ask(std::move(f)).value_or("Fairway is too busy to respond");
    };
    std::string why = ask([this]() -> std::string {
        parts_.learner.write();
        parts_.recorder.flush();
        return parts_.controller.hold_still();
    });
    if (why.empty() && !parts_.storage.pause(store_empties)) why = "the disk is slow, and still writing";
    else if (why.empty()) why = ask([this] { return parts_.controller.not_stored(); });
    if (!why.empty()) go_on();
    return why;
}

void Handover::go_on() {
    parts_.storage.resume();
    parts_.loop.post([this] { parts_.controller.go_on(); });
}

void Handover::leave_sockets() {
    const auto left = parts_.control_thread.ask(
        [this] {
            parts_.listeners.leave();
            parts_.neighbours.leave();
            parts_.front.leave();
            return true;
        },
        leaving_patience);
    if (!left) parts_.loop.post([this] { parts_.loop.stop(); }); // the end of the daemon leaves them, too
}

void Handover::end_when_quiet(Instant since) {
    const auto tcp = parts_.front.counts().tcp;
    const bool quiet = tcp.connections == tcp.ended && parts_.listeners.connections() == 0;
    if (!quiet && parts_.loop.now().mono - since < last_connections) {
        leaving_ = parts_.loop.after(50ms, [this, since] { end_when_quiet(since); });
        return;
    }
    if (next_) send_counters(*next_); // what was counted since
    parts_.loop.stop();
}

bool Handover::send_counters(Successor& next) {
    const auto page = [this] {
        return parts_.metrics.text(
            {}, {parts_.front.counts(), parts_.front.answers(), parts_.alerts.counts(), {}}, {});
    };
    return next.tell("left", {{"counters", parts_.carried.close(page)}});
}

} // namespace fairway::daemon
