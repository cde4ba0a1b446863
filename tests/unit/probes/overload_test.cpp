#include "probes/monitor.hpp"
#include "probes/probe_timeout.hpp"
#include "probes/uv_loop.hpp"
#include "tests/unit/probes/virtual_loop.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <thread>

using namespace fairway;
using namespace fairway::probes;

namespace {

/// A probe thread on which the response to each HTTPS probe arrives after 100 ms, and takes CPU time.
struct BusyThread {
    VirtualLoop loop;
    Duration cost = 2ms, cpu{}, stalled{}, last_wait{};
    StartQueue queue{loop, [this] { return cpu; }, [this](Duration wait) { last_wait = wait; }};
    CheckPtr check;
    std::map<MemberId, Reason> faults;
    std::map<MemberId, std::vector<Observation>> seen;
    std::vector<std::unique_ptr<Monitor>> monitors;

    BusyThread() {
        Check https;
        https.kind = HttpCheck{.tls = true};
        check = std::make_shared<const Check>(https);
    }
    Task<Finding> probe(MemberId id, Reason& silence) {
        silence = Reason::timeout_tls;
        const Reason fault = faults.contains(id) ? faults[id] : Reason::ok;
        const Duration round_trip = is_silence(fault) ? 1h : 100ms;
        co_await sleep(loop, round_trip);
        loop.stall(cost);
        cpu += cost;
        co_return fault == Reason::ok ? pass() : because(fault, "");
    }
    void add(unsigned count, StartQueue::Priority priority = StartQueue::Priority::routine) {
        for (unsigned i = 0; i < count; ++i) {
            const auto id = static_cast<MemberId>(monitors.size());
            monitors.push_back(std::make_unique<Monitor>(
                loop, id, check, [this, id](Reason& silence) { return probe(id, silence); },
                [this, id](Observation o) { seen[id].push_back(std::move(o)); }, 0s,
                Admission{.queue = &queue, .priority = priority, .stalled = &stalled}));
        }
    }
    Duration last_interval(MemberId id) {
        const std::vector<Observation>& all = seen[id];
        REQUIRE(all.size() >= 2);
        return all.back().begun - all[all.size() - 2].begun;
    }
    void stall(Duration d) { loop.stall(d), stalled += d; }
};

} // namespace

TEST_CASE("overload stretches all intervals evenly and fails no probe, and the intervals return") {
    BusyThread t;
    t.add(2000); // twice the thread's capacity, above the estimated cost
    t.loop.advance(20s);
    for (MemberId id = 0; id < 2000; ++id) {
        REQUIRE(std::ranges::all_of(t.seen[id], [](auto& o) { return o.reason == Reason::ok; }));
        REQUIRE(t.last_interval(id) > 4s);
        REQUIRE(t.last_interval(id) < 5s);
        REQUIRE(t.seen[id].back().ended - t.seen[id].back().begun < 150ms);
        REQUIRE(t.seen[id].back().delayed);
    }
    CHECK(t.last_wait > 2s);
    CHECK(t.last_wait < 3200ms);
    t.monitors.resize(100); // most of the removed ones are waiting
    t.loop.advance(10s);
    for (MemberId id = 0; id < 100; ++id) {
        REQUIRE(t.last_interval(id) < 2100ms);
        REQUIRE_FALSE(t.seen[id].back().delayed);
    }
}

TEST_CASE("under overload a database keeps its interval, and retests and requested probes do not wait") {
    BusyThread t;
    t.add(1, StartQueue::Priority::stateful);
    t.add(2000);
    t.faults[1000] = Reason::refused;
    t.loop.advance(8s);
    CHECK(t.last_interval(0) < 2050ms);
    REQUIRE(t.seen[1000].size() >= 3);
    CHECK(t.seen[1000][2].begun - t.seen[1000][0].begun < 800ms);
    for (MemberId id = 1; id < 2000; id += 200) {
        const Instant asked = t.loop.now().mono;
        t.monitors[id]->look_now();
        t.loop.advance(300ms);
        CHECK(t.seen[id].back().begun >= asked);
    }
}

TEST_CASE("an overload by databases leaves time for the other checks") {
    BusyThread t;
    t.add(2000, StartQueue::Priority::stateful);
    t.add(10);
    t.loop.advance(8s);
    CHECK(t.last_interval(2009) < 3s);
}

TEST_CASE("the time in which the thread was stalled is not part of a timeout") {
    BusyThread t;
    t.faults[0] = Reason::timeout_tls;
    t.add(1);
    t.loop.advance(100ms);
    SUBCASE("a short stall extends it") {
        t.stall(1500ms);
        t.loop.advance(1850ms);
        CHECK(t.seen[0].empty());
        t.loop.advance(100ms);
        CHECK(t.seen[0].at(0).reason == Reason::timeout_tls);
    }
    SUBCASE("a long one makes the result unknown") {
        t.stall(1min);
        t.loop.advance(1ms);
        CHECK(t.seen[0].at(0).outcome == Outcome::unknown);
    }
}

TEST_CASE("a starved thread slows down until its timeouts count, and returns to its intervals") {
    BusyThread t;
    t.cost = 0s;
    t.add(300);
    for (MemberId id = 0; id < 300; id += 2) t.faults[id] = Reason::timeout_tls;
    const auto probes = [&] {
        std::size_t n = 0;
        for (const auto& [id, all] : t.seen) n += all.size();
        return n;
    };
    for (int turn = 0; turn < 600; ++turn) { // Work that falls due while the thread does not run has to wait.
        const std::size_t before = probes();
        t.loop.advance(100ms);
        if (probes() > before) t.stalled += 90ms;
    }
    const auto has_failed = [](const auto& member) {
        return std::ranges::count(member.second, Outcome::fail, &Observation::outcome) > 0;
    };
    CHECK(std::ranges::any_of(t.seen, has_failed));
    t.loop.advance(90s);
    CHECK(t.last_interval(1) < 2100ms);
}

TEST_CASE("a response that waits for the thread at the deadline is read, however short the wait") {
    VirtualLoop loop;
    Alarm response(loop);
    const auto probe = [&]() -> Task<Finding> {
        co_await response.until(Instant::max());
        co_return pass();
    };
    const Reason silence = Reason::timeout_first_byte;
    Task<Finding> limited = limit_probe(loop, probe(), {loop.now().mono + 2s, 2s}, silence);
    limited.start();
    loop.advance(1995ms);
    loop.stall(10ms);
    const auto poll = loop.after(0s, [&] { response.ring(); }); // after the overdue timer
    loop.advance(1ms);
    REQUIRE(limited.done());
    CHECK(limited.take().outcome == Outcome::pass);
}

TEST_CASE("the loop measures a stall once, however many timers it has delayed") {
    const auto begun = std::chrono::steady_clock::now();
    UvLoop loop;
    const auto overdue = loop.at(Instant{}, [] { std::this_thread::sleep_for(220ms); });
    const auto second = loop.after(1ms, [] {});
    const auto third = loop.after(2ms, [&] { loop.stop(); });
    loop.run();
    CHECK(loop.stalled() >= 190ms);
    CHECK(loop.stalled() <= std::chrono::steady_clock::now() - begun);
}
