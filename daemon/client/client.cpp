#include "daemon/client/client.hpp"

#include "probes/address_book.hpp"
#include "probes/uv_loop.hpp"

#include <fcntl.h>
#include <pthread.h>
#include <unistd.h>

#include <stdexcept>
#include <thread>

namespace fairway::client {

namespace {

/// Each lookup has its own resolver, so a changed resolv.conf takes effect without a reload. The TTL is
/// discarded for the same reason: the address book then repeats a lookup at its shortest interval.
Task<probes::Resolution> look_up(Loop& loop, std::string name) {
    probes::Resolution result;
    try {
        probes::Resolver resolver(loop);
        Task<probes::Resolution> resolving = resolver.resolve(std::move(name));
        result = co_await resolving;
    } catch (const std::runtime_error& e) { result.error = e.what(); }
    result.ttl = {};
    co_return result;
}

struct Network {
    probes::UvLoop loop;
    probes::AddressBook names{loop, [this](std::string name) { return look_up(loop, std::move(name)); }};
};

Task<void> perform_and_stop(Network& network, Request request, Response& response) {
    Session session({network.loop, network.names});
    Task<Response> performing = session.perform(std::move(request));
    response = co_await performing;
    network.loop.stop();
}

Task<void> tick_and_stop(probes::UvLoop& loop, const std::function<bool()>& tick) {
    while (tick()) co_await sleep(loop, 100ms);
    loop.stop();
}

/// libuv aborts when it closes a descriptor below 3, which it is given if a standard stream is closed.
void reserve_standard_descriptors() {
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; ++fd)
        if (fcntl(fd, F_GETFD) < 0) open("/dev/null", O_RDONLY | O_CLOEXEC);
}

} // namespace

struct Client::State {
    explicit State(Loop& control_loop) : control(control_loop) {}
    Loop& control;
    Network network;
    std::thread thread{[this] { network.loop.run(); }};
};

Client::Client(Loop& control) : state_(std::make_unique<State>(control)) {
    pthread_setname_np(state_->thread.native_handle(), "http-client");
}

Client::~Client() {
    state_->network.loop.stop();
    state_->thread.join();
}

Context Client::context(std::weak_ptr<void> owner) {
    auto reply = [&control = state_->control, owner = std::move(owner)](Loop::Callback f) {
        control.post([owner, f = std::move(f)] {
            if (!owner.expired()) f();
        });
    };
    return {state_->network.loop, state_->network.names, std::move(reply)};
}

Response fetch(Request request, const std::function<bool()>& tick) try {
    reserve_standard_descriptors();
    Network network;
    Response response;
    Task<void> ticking = tick_and_stop(network.loop, tick);
    if (tick) ticking.start();
    if (ticking.done()) return response;
    Task<void> performing = perform_and_stop(network, std::move(request), response);
    performing.start();
    network.loop.run();
    return response;
} catch (const std::system_error& e) { return {.problem = e.what()}; }

} // namespace fairway::client
