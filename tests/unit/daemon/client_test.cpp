// The HTTP client against servers on loopback. tests/integration/daemon/outgoing.py covers name lookups,
// proxies and the CAs of the system.
#include "config/system/text_file.hpp"
#include "daemon/client/client.hpp"
#include "probes/async/group.hpp"
#include "probes/uv_loop.hpp"
#include "tests/unit/daemon/scratch.hpp"
#include "tests/unit/probes/fault_server.hpp"

#include <doctest/doctest.h>

#include <csignal>
#include <fstream>
#include <future>

using namespace fairway;
using namespace fairway::testing;
using client::Request;
using client::Response;

namespace {

constexpr std::string_view ok_response = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";
constexpr std::string_view stream_head = "HTTP/1.1 200 OK\r\n\r\n";

std::string url_of(const FaultServer& server, const std::string& scheme = "http") {
    return scheme + "://127.0.0.1:" + std::to_string(server.port()) + "/";
}

/// A server may be scheduled long before its client, so this retries reads that time out.
std::string read_request(Peer& peer) {
    std::string text;
    for (int i = 0; i < 10 && text.empty(); ++i) text = peer.read_until("\r\n\r\n");
    return text;
}

FaultServer::Serve respond(std::string_view text) {
    return [text = std::string(text)](Peer& peer) {
        if (!read_request(peer).empty()) peer.write(text);
    };
}

/// An object of a job that performs requests in one session.
class Caller {
  public:
    using Done = std::function<void(const Response&)>;
    explicit Caller(const client::Context& context) : context_(context) {}
    void send(Request request, Done done) { tasks_.spawn(run(std::move(request), std::move(done))); }
    void reply(Loop::Callback f) const { context_.reply(std::move(f)); }

  private:
    Task<void> run(Request request, Done done) {
        Task<Response> performing = session_.perform(std::move(request));
        const Response response = co_await performing;
        reply(std::bind(done, response));
    }
    const client::Context context_;
    client::Session session_{context_};
    TaskGroup tasks_{context_.loop};
};

struct Rig {
    probes::UvLoop control;
    client::Client http{control};
    std::optional<client::Job<Caller>> job{std::in_place, http};

    /// Starts all requests at once, and returns their responses in the order of arrival.
    std::vector<Response> send_all(const std::vector<Request>& requests) {
        std::vector<Response> responses;
        const Caller::Done done = [&](const Response& response) {
            responses.push_back(response);
            if (responses.size() == requests.size()) control.stop();
        };
        job->post([=](Caller& caller) {
            for (const Request& request : requests) caller.send(request, done);
        });
        const auto limit = control.after(60s, [this] { control.stop(); });
        control.run();
        REQUIRE(responses.size() == requests.size());
        return responses;
    }
    Response send(const Request& request) { return send_all({request}).front(); }
};

} // namespace

TEST_CASE("client: after a timeout no idle connection is used again") {
    // It responds once on each connection and keeps it open. The first response waits for the second request.
    std::vector<Peer*> peers;
    const FaultServer server([&](Peer& peer) {
        read_request(peer);
        peers.push_back(&peer);
        if (peers.size() == 2) peers.front()->write(ok_response);
        if (peers.size() >= 2) peer.write(ok_response);
    });
    Rig rig;
    Request request{.url = url_of(server), .reuse_connection = true};
    for (const Response& response : rig.send_all({request, request})) CHECK(response.body == "ok");
    request.timeout = 200ms;
    CHECK(rig.send(request).problem == "Timeout was reached");
    CHECK(server.accepted() == 2);
    request.timeout = 30s;
    CHECK(rig.send(request).body == "ok");
    CHECK(server.accepted() == 3);
}

TEST_CASE("client: what a request has not delivered by its timeout is discarded") {
    std::promise<void> timed_out;
    std::promise<bool> in_order;
    const FaultServer server([&](Peer& peer) {
        timed_out.get_future().wait();
        in_order.set_value(peer.ended());
    });
    Rig rig;
    Request request{.url = url_of(server)};
    request.body = std::string(900'000, 'x'); // more than the server's receive buffer
    request.timeout = 1s;
    CHECK(rig.send(request).problem == "Timeout was reached");
    timed_out.set_value();
    CHECK_FALSE(in_order.get_future().get());
}

TEST_CASE("client: a request is sent once and on a new connection unless it asks for more") {
    std::atomic<int> requests = 0;
    const FaultServer server([&](Peer& peer) {
        read_request(peer);
        ++requests == 1 ? peer.write(ok_response) : peer.finish();
    });
    Rig rig;
    const Request request{.url = url_of(server), .body = "", .timeout = 30s};
    CHECK(rig.send(request).failure().empty());
    CHECK_FALSE(rig.send(request).failure().empty());
    CHECK(requests == 2);
}

TEST_CASE("client: each retry reads the token file again") {
    const daemon::Scratch scratch;
    const std::string file = scratch.path / "token";
    const FaultServer server([](Peer& peer) {
        const bool valid = read_request(peer).find("Authorization: Bearer new\r\n") != std::string::npos;
        peer.write(valid ? ok_response : "HTTP/1.1 401 No\r\nContent-Length: 0\r\n\r\n");
    });
    std::ofstream(file) << "\n";
    std::vector<std::string> failures;
    const auto retry = [&](const Response& response) {
        failures.push_back(response.failure());
        std::ofstream(file) << (failures.size() == 1 ? "old\n" : "new\n");
        return failures.size() < 3;
    };
    client::fetch({.url = url_of(server), .token_file = file, .retry = retry, .backoff = {1ms, 1ms}});
    CHECK(failures == std::vector<std::string>{file + " is empty", "HTTP 401", ""});
}

TEST_CASE("client: the backoff doubles up to its limit") {
    const client::Backoff backoff{1s, 30s};
    CHECK(backoff.after(1) == 1s);
    CHECK(backoff.after(5) == 16s);
    CHECK(backoff.after(1000) == 30s);
}

TEST_CASE("client: a response above the size limit is a problem, but its status counts") {
    const std::string filler(2000, 'x');
    for (const std::string& text :
         {std::string(stream_head) + filler, "HTTP/1.1 200 OK\r\nX: " + filler + "\r\n\r\n"}) {
        const FaultServer server(respond(text));
        const Response response = client::fetch({.url = url_of(server), .timeout = 30s, .size_limit = 1000});
        CHECK(response.problem == "the response is too large");
        CHECK(response.failure().empty());
    }
}

TEST_CASE("client: a stream delivers lines, and outlasts the idle timeout once it is open") {
    const FaultServer server([](Peer& peer) {
        read_request(peer);
        peer.write(std::string(stream_head) + "one\n\ntw");
        std::this_thread::sleep_for(2500ms);
        peer.write("o\nrest");
        peer.finish();
    });
    std::vector<std::string> seen;
    const auto on_line = [&](std::string_view line) { return seen.emplace_back(line), true; };
    const auto on_open = [&] { seen.emplace_back("open"); };
    const Response response =
        client::fetch({.url = url_of(server), .idle_timeout = 2s, .on_line = on_line, .on_open = on_open});
    CHECK(seen == std::vector<std::string>{"open", "one", "", "two"});
    CHECK(response.problem.empty());
    CHECK(response.body == "rest");
}

TEST_CASE("client: a stream ends when its head is late, when it is refused, and when the caller says so") {
    int lines = 0;
    Request request{.timeout = 30s, .on_line = [&](std::string_view) { return ++lines, false; }};
    SUBCASE("late") {
        const FaultServer server([](Peer&) {});
        request.url = url_of(server);
        request.timeout = {};
        request.idle_timeout = 100ms;
        CHECK(client::fetch(request).problem == "Timeout was reached");
    }
    SUBCASE("refused") {
        const FaultServer server(respond("HTTP/1.1 410 Gone\r\nContent-Length: 4\r\n\r\nold\n"));
        request.url = url_of(server);
        CHECK(client::fetch(request).body == "old\n");
        CHECK(lines == 0);
    }
    SUBCASE("ended") {
        const FaultServer server(respond(std::string(stream_head) + "one\ntwo\n"));
        request.url = url_of(server);
        CHECK(client::fetch(request).status == 200);
        CHECK(lines == 1);
    }
}

TEST_CASE("client: TLS with a server name, PEM from memory, and an expired certificate") {
    std::signal(SIGPIPE, SIG_IGN); // the server writes to clients that have rejected it
    const Authority authority, other;
    const Certificate own = authority.issue("client.test", 3600), expired = authority.issue("api.test", -60);
    const FaultServer server([&](Peer& peer) {
        if (peer.start_tls(expired, authority.file())) respond(ok_response)(peer);
        peer.finish();
    });
    Request request{.url = url_of(server, "https"),
                    .trust = {.ca = {.text = read_text_file(authority.file()).text},
                              .cert = {.text = own.cert_pem},
                              .key = {.text = own.key_pem},
                              .server_name = "api.test",
                              .ignore_dates = true},
                    .timeout = 30s};
    REQUIRE(client::fetch(request).body == "ok");
    SUBCASE("another CA") { request.trust.ca = {.file = other.file()}; }
    SUBCASE("another name") { request.trust.server_name = "other.test"; }
    SUBCASE("no client certificate") { request.trust.cert = request.trust.key = {}; }
    SUBCASE("the dates count") { request.trust.ignore_dates = false; }
    CHECK(client::fetch(request).status == 0);
}

TEST_CASE("client: an invalid URL or another protocol is a problem") {
    for (const char* url : {"", "http://", "http://[::1", "http://127.0.0.1:99999/", "file:///dev/null"})
        CHECK_FALSE(client::fetch({.url = url, .timeout = 30s}).problem.empty());
}

TEST_CASE("client: destroying a job closes its connections and drops its replies") {
    std::promise<void> received, closed;
    const FaultServer server([&](Peer& peer) {
        read_request(peer);
        received.set_value();
        for (int i = 0; i < 15; ++i)
            if (peer.ended()) return closed.set_value();
    });
    Rig rig;
    int replies = 0;
    rig.job->post([&](Caller& caller) {
        caller.reply([&] { ++replies; });
        caller.send({.url = url_of(server)}, [&](const Response&) { ++replies; });
    });
    REQUIRE(received.get_future().wait_for(30s) == std::future_status::ready);
    rig.job.reset();
    CHECK(closed.get_future().wait_for(30s) == std::future_status::ready);
    rig.control.stop();
    rig.control.run();
    CHECK(replies == 0);
}
