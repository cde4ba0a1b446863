// The work queue: order, results, and what becomes of waiting jobs at a pause and at the end.
#include "daemon/base/work_queue.hpp"

#include <doctest/doctest.h>

#include <array>
#include <stdexcept>
#include <string>

using fairway::daemon::WorkQueue;
using namespace std::chrono_literals;

TEST_CASE("a work queue runs its jobs in order before it ends, including those that they post") {
    std::string order;
    {
        WorkQueue queue("test");
        REQUIRE(queue.pause(60s));
        queue.post([&] { queue.post([&] { order += 'c'; }); });
        queue.post([&] { order += 'a'; });
        queue.post([&] { order += 'b'; });
        queue.resume();
    }
    CHECK(order == "abc");
}

TEST_CASE("a submitted job runs in the named thread, and returns its result or its exception") {
    WorkQueue queue("test-queue");
    auto failed = queue.submit([] { throw std::range_error("failed"); });
    auto name = queue.submit([] {
        std::array<char, 16> text{};
        pthread_getname_np(pthread_self(), text.data(), text.size());
        return std::string(text.data());
    });
    CHECK(name.get() == "test-queue");
    CHECK_THROWS_AS(failed.get(), std::range_error);
}

TEST_CASE("a busy work queue does not pause, and closing it discards only the jobs that have not begun") {
    std::promise<void> begun, release;
    WorkQueue queue("test");
    auto running = queue.submit([&] {
        begun.set_value();
        release.get_future().wait();
        return 7;
    });
    begun.get_future().wait();
    CHECK_FALSE(queue.pause(1ms));
    auto waiting = queue.submit([] {});
    queue.close();
    CHECK_THROWS_AS(waiting.get(), std::future_error);
    CHECK_THROWS_AS(queue.submit([] {}).get(), std::future_error);
    release.set_value();
    CHECK(running.get() == 7);
}
