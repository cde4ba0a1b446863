#include "probes/probe_timeout.hpp"

#include "probes/async/race.hpp"

namespace fairway::probes {

namespace {

/// A thread that notices a deadline later than this may not have read a response that is there.
constexpr Duration tolerated_lateness = 100ms;
/// In timeouts. A probe that has waited longer is abandoned, because the target may have given up on it.
constexpr int longest_extension = 2;

/// Returns how far the thread was behind, or zero if that casts no doubt on the timeout.
Task<Duration> expire(Loop& loop, ProbeTimeout timeout) {
    const Duration stalled_before = timeout.stalled ? *timeout.stalled : Duration{};
    if (timeout.on_late) {
        co_await Sleep(loop, timeout.late);
        if (loop.now().mono - timeout.late <= tolerated_lateness) timeout.on_late();
    }
    Duration waited{};
    do {
        co_await Sleep(loop, timeout.deadline + waited);
        if (timeout.stalled) waited = *timeout.stalled - stalled_before;
        if (waited > longest_extension * timeout.length) co_return waited;
    } while (timeout.deadline + waited > loop.now().mono);
    const Duration late = loop.now().mono - timeout.deadline - waited;
    if (late > tolerated_lateness) co_return late;
    // A response may be waiting for this thread. The loop reads it before it runs a new timer.
    if (waited + late > Duration{}) co_await sleep(loop, 1ms);
    co_return Duration{};
}

Finding timed_out(Duration behind, Duration length, Reason silence) {
    return behind > Duration{} ? behind_by(behind)
                               : because(silence, "no whole answer within " + fairway::to_string(length));
}

} // namespace

Finding behind_by(Duration late) {
    Finding found = because(Reason::local_limit, "this node was " + brief(late) + " behind");
    found.abandoned = true;
    return found;
}

Task<Finding> limit_probe(Loop& loop, Task<Finding> probe, ProbeTimeout timeout, const Reason& silence) {
    Task<Duration> expiry = expire(loop, timeout);
    detail::Either<Finding, Duration> either{probe, expiry};
    co_await either;
    Finding found = probe.done() ? probe.take() : timed_out(expiry.take(), timeout.length, silence);
    probe = Task<Finding>(); // a parameter would outlive the result
    co_return found;
}

} // namespace fairway::probes
