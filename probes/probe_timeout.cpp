#include "probes/probe_timeout.hpp"

#include "probes/async/race.hpp"

namespace fairway::probes {

namespace {

/// A thread that notices a deadline later than this may not have read a response that is there.
constexpr Duration tolerated_lateness = 100ms;
/// In timeouts. A probe that has waited longer is abandoned, because the target may have given up on it.
constexpr int longest_extension = 2;

Task<Finding> expire(Loop& loop, ProbeTimeout timeout, const Reason& silence) {
    const Duration stalled_before = timeout.stalled ? *timeout.stalled : Duration{};
    Duration waited{};
    do {
        co_await Sleep(loop, timeout.deadline + waited);
        if (timeout.stalled) waited = *timeout.stalled - stalled_before;
        if (waited > longest_extension * timeout.length) co_return behind_by(waited);
    } while (timeout.deadline + waited > loop.now().mono);
    const Duration late = loop.now().mono - timeout.deadline - waited;
    if (late > tolerated_lateness) co_return behind_by(late);
    // The loop reads what arrived during a stall before it runs a new timer.
    if (waited > Duration{}) co_await sleep(loop, 1ms);
    co_return because(silence, "no whole answer within " + to_string(timeout.length));
}

} // namespace

Finding behind_by(Duration late) {
    return because(Reason::local_limit, "this node was " + brief(late) + " behind");
}

Task<Finding> limit_probe(Loop& loop, Task<Finding> probe, ProbeTimeout timeout, const Reason& silence) {
    Task<Finding> expiry = expire(loop, timeout, silence);
    Task<std::variant<Finding, Finding>> racing = race(std::move(probe), std::move(expiry));
    std::variant<Finding, Finding> first = co_await racing;
    co_return std::move(first.index() == 0 ? std::get<0>(first) : std::get<1>(first));
}

} // namespace fairway::probes
