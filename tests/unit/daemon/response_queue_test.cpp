// Large answers are written one at a time, once for all who wait for the same.
#include "config/message.hpp"
#include "daemon/ctl/client.hpp"
#include "daemon/http/listeners.hpp"
#include "daemon/http/response_queue.hpp"
#include "tests/unit/daemon/scratch.hpp"

#include <doctest/doctest.h>

#include <atomic>
#include <future>
#include <vector>

using namespace fairway::daemon;
using namespace std::chrono_literals;

namespace {

/// A queue that is busy until it is told to go on.
struct Busy {
    std::promise<void> begun, go_on;
    ResponseQueue queue;
    std::future<HttpResponse> first = std::async(std::launch::async, [this] {
        return queue.answer("first", [this] {
            begun.set_value();
            go_on.get_future().wait();
            return HttpResponse{200, "first"};
        });
    });
    Busy() { begun.get_future().wait(); }
};

}

TEST_CASE("who asks for the same thing while it is not begun is handed the same text") {
    Busy b;
    std::atomic<int> made = 0, asked = 0;
    std::vector<std::future<HttpResponse>> all;
    for (int i = 0; i < 20; ++i)
        all.push_back(std::async(std::launch::async, [&] {
            ++asked;
            return b.queue.answer("status", [&] { return ++made, HttpResponse{200, "text"}; });
        }));
    while (asked < 20) std::this_thread::sleep_for(1ms);
    std::this_thread::sleep_for(50ms); // from being asked to waiting
    b.go_on.set_value();
    CHECK(*b.first.get().shared == "first");
    std::vector<HttpResponse> answers;
    for (auto& a : all) answers.push_back(a.get());
    CHECK(*answers[0].shared == "text");
    CHECK(made <= 2);
    CHECK(made >= 1);
}

TEST_CASE("who asks once it has begun is not given what was true before") {
    Busy b;
    auto later = std::async(std::launch::async, [&] {
        return b.queue.answer("first", [] { return HttpResponse{200, "new"}; });
    });
    b.go_on.set_value();
    CHECK(*later.get().shared == "new");
}

TEST_CASE("what would take too long is told to come again, and is not made for nobody") {
    Busy b;
    bool made = false;
    CHECK(b.queue
              .answer(
                  "x", [&] { return made = true, HttpResponse{}; }, 10ms)
              .status == 503);
    b.go_on.set_value();
    CHECK(b.queue.answer("y", [] { return HttpResponse{204}; }).status == 204);
    CHECK_FALSE(made);
}

TEST_CASE("too many different things are refused at once, and a queue that ends leaves nobody waiting") {
    Busy b;
    std::vector<std::future<HttpResponse>> all;
    std::atomic<int> refused = 0;
    for (std::size_t i = 0; i < ResponseQueue::most_waiting + 5; ++i)
        all.push_back(std::async(std::launch::async, [&, i] {
            auto r = b.queue.answer(std::to_string(i), [] { return HttpResponse{}; });
            refused += r.status == 503;
            return r;
        }));
    while (refused < 5) std::this_thread::sleep_for(1ms);
    b.queue.close();
    for (auto& a : all) CHECK(a.get().status == 503);
    CHECK(b.queue.answer("z", [] { return HttpResponse{}; }).status == 503);
    b.go_on.set_value();
    CHECK(b.first.get().status == 200);
}

TEST_CASE("an answer that fails is the asker's to tell of, and the next one is made") {
    ResponseQueue queue;
    CHECK_THROWS_AS(queue.answer("x", []() -> HttpResponse { throw std::bad_alloc(); }), std::bad_alloc);
    CHECK(queue.answer("y", [] { return HttpResponse{204}; }).status == 204);
}

TEST_CASE("configurations are compared one after the other, which holds up nothing else") {
    const Scratch scratch;
    fairway::Model model;
    model.http.listen.clear();
    model.control.socket = (scratch.path / "control.sock").string();
    Inherited given;
    std::promise<void> go_on;
    std::atomic<int> now = 0, most = 0;
    Routes routes;
    routes.add("GET /v1/status", {}, [](auto&, auto&) { return HttpResponse{}; });
    routes.add("POST /v1/compare", {.queue = RouteOptions::Queue::comparisons},
               [&, go = go_on.get_future().share()](auto&, auto&) {
                   if (++now > most) most = now.load();
                   go.wait();
                   --now;
                   return HttpResponse{};
               });
    const Log log;
    HttpListeners listeners(model, given, routes, log);
    listeners.open({}, given, nullptr);
    const auto ask = [&](const char* path) {
        fairway::ctl::Client client({.socket = model.control.socket});
        return path[4] == 'c' ? client.post(path, "{}", 60s) : client.get(path, 60s);
    };
    std::vector<std::future<fairway::ctl::Answer>> all;
    for (int i = 0; i < 5; ++i) all.push_back(std::async(std::launch::async, ask, "/v1/compare"));
    while (now == 0) std::this_thread::sleep_for(1ms);
    CHECK(ask("/v1/status").status == 200);
    go_on.set_value();
    for (auto& a : all) CHECK(a.get().status == 200);
    CHECK(most == 1);
}

TEST_CASE("a queued response has no marks of foreign text") {
    ResponseQueue queue;
    const HttpResponse r = queue.answer("history", [] {
        return HttpResponse{200, fairway::foreign_text("no route")};
    });
    REQUIRE(r.shared);
    CHECK(*r.shared == "no route");
}
