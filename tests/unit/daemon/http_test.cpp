// HTTP over real sockets: the pages, the control API, who is believed to ask, and the limits.
#include "daemon/base/sockets.hpp"
#include "daemon/ctl/client.hpp"
#include "daemon/http/control_api.hpp"
#include "probes/uv_loop.hpp"
#include "tests/unit/daemon/a_report.hpp"
#include "tests/unit/daemon/scratch.hpp"

#include <arpa/inet.h>
#include <doctest/doctest.h>
#include <netinet/in.h>
#include <pwd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#include <array>
#include <atomic>
#include <cstring>
#include <fstream>
#include <future>
#include <new>
#include <stdexcept>

using namespace fairway;
using namespace fairway::daemon;
using namespace fairway::policies;
using ctl::Client;

namespace {

Now now() { return {Instant(std::chrono::steady_clock::now().time_since_epoch()), WallTime{}}; }

/// A control thread with nothing behind it but what the test says.
struct Control {
    probes::UvLoop loop;
    ControlThread control_thread{loop};
    NewestReport reports{control_thread,
                         [](const Report&) {
                             Report r = a_report();
                             r.at.mono = now().mono;
                             return r;
                         },
                         now};
    std::thread thread{[this] { loop.run(); }};
    ~Control() {
        loop.stop();
        thread.join();
    }
};

struct Api : OperatorRequests {
    Control control;
    Scratch scratch;
    std::string path = (scratch.path / "control.sock").string();
    std::vector<Command> commands;        // only touched in the control thread and after an answer
    std::optional<std::string> disk = ""; ///< what it says; unset: the daemon ends before
    Liveness liveness{now().mono};
    Routes routes;
    HttpServer server{listen_unix(path),
                      [this](const HttpRequest& r) { return routes.answer(r, peer_user(r.connection)); }};
    Client client{{.socket = path}};

    Api() {
        add_status_routes(routes, control.reports, liveness, {"1.2.3", "/etc/fairway.yaml", {}, 42});
        add_command_routes(routes, control.control_thread, *this);
    }

    std::variant<Commanded, BadRequest> command(const Command& c, const Asker&) override {
        commands.push_back(c);
        if (std::holds_alternative<Approve>(c.what)) return BadRequest{"unknown"};
        std::promise<std::string> stored;
        if (disk) stored.set_value(*disk);
        return Commanded{{commands.size() == 1, "message", {"detail"}}, stored.get_future().share()};
    }

    Explained explain(const Name& n, std::uint16_t type, std::optional<IpAddress> from) const override {
        Explained e;
        e.decision = {.name = n.to_string(), .client = from ? from->to_string() : ""};
        e.wire = {.rcode = "NOERROR", .answer = {"TYPE" + std::to_string(type)}};
        return e;
    }
};

constexpr std::size_t limit_of_commands = 64 * 1024;

/// A connection from `from` that says `text`.
Descriptor connected(const char* from, const SocketAddress& to, const std::string& text) {
    Descriptor fd(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    sockaddr_in here{}, there{};
    here.sin_family = there.sin_family = AF_INET;
    inet_pton(AF_INET, from, &here.sin_addr);
    inet_pton(AF_INET, "127.0.0.1", &there.sin_addr);
    there.sin_port = htons(to.port);
    REQUIRE(bind(fd.fd(), reinterpret_cast<sockaddr*>(&here), sizeof here) == 0);
    REQUIRE(connect(fd.fd(), reinterpret_cast<sockaddr*>(&there), sizeof there) == 0);
    send(fd.fd(), text.data(), text.size(), MSG_NOSIGNAL);
    return fd;
}

/// The first line of what comes; empty if it is closed without a word.
std::string first_line(const Descriptor& fd) {
    std::array<char, 512> buffer{};
    const ssize_t n = recv(fd.fd(), buffer.data(), buffer.size(), 0);
    const std::string text(buffer.data(), static_cast<std::size_t>(std::max<ssize_t>(n, 0)));
    return text.substr(0, text.find('\r'));
}

std::string me() { return getpwuid(getuid())->pw_name; }

}

TEST_CASE("the control API over a real Unix socket: what is read") {
    Api a;
    CHECK(a.client.get("/v1/version").body.text("version") == "1.2.3");
    const auto status = a.client.get("/v1/status");
    CHECK(status.ok());
    CHECK(status.body.at("services").items().size() == 2);
    const auto explained = a.client.get("/v1/explain?name=Shop.test.&client=2001:db8::1");
    CHECK(explained.body.text("name") == "shop.test");
    CHECK(explained.body.text("client") == "2001:db8::1");
    CHECK(explained.body.at("wire").at("answer").items().at(0).text() == "TYPE1");
    const auto typed = a.client.get("/v1/explain?name=shop.test&client=192.0.2.1&type=https");
    CHECK(typed.body.at("wire").at("answer").items().at(0).text() == "TYPE65");
    CHECK(a.client.get("/v1/explain?name=shop.test&client=192.0.2.1&type=NONE").status == 400);
    CHECK(a.client.get("/v1/explain?name=shop.test&client=nobody").status == 400);
    CHECK(a.client.get("/v1/explain").status == 400);
    CHECK(a.client.get("/v1/explain?name=shop.test&clinet=192.0.2.1").body.text("error") ==
          "there is no parameter `clinet` (did you mean `client`?)");
    CHECK(a.client.get("/v2/status").status == 404);
    CHECK(a.client.get("/v1/").status == 404);
}

TEST_CASE("commands carry the name of the user at the other end") {
    Api a;
    const auto accepted = a.client.post("/v1/drain", R"({"datacenter":"east","reason":"works"})");
    CHECK(accepted.status == 200);
    CHECK(accepted.body.flag("accepted"));
    REQUIRE(a.commands.size() == 1);
    CHECK(a.commands[0].operator_name == me());
    const auto refused = a.client.post("/v1/failback", R"({"service":"shop.test"})");
    CHECK(refused.status == 409);
    CHECK(refused.body.text("message") == "message");
    CHECK(refused.body.at("details").items().at(0).text() == "detail");
}

TEST_CASE("who commands is told what is not on disk") {
    const auto told = [](std::optional<std::string> disk) {
        Api a;
        a.disk = disk;
        const auto answer = a.client.post("/v1/drain", R"({"datacenter":"east","reason":"works"})");
        CHECK(answer.status == 200);
        CHECK(answer.body.flag("accepted"));
        return answer.body.text("not_stored");
    };
    CHECK(told("") == "");
    CHECK(told("disk full") == "disk full");
    CHECK(told({}) == "the daemon stopped before the write to disk finished");
}

TEST_CASE("bad requests are answered, not obeyed") {
    Api a;
    CHECK(a.client.post("/v1/drain", "{").status == 400);
    CHECK(a.client.post("/v1/drain", "[]").status == 400);
    CHECK(a.client.post("/v1/drain", R"({"service":"a","reason":"x","bogus":1})").body.text("error") ==
          "unknown field bogus");
    CHECK(a.client.post("/v1/destroy", "{}").status == 404);
    CHECK(a.client.post("/v1/drain", std::string(HttpLimits{}.body + 1, ' ')).status == 413);
    CHECK(a.commands.empty());
    CHECK(a.client.post("/v1/approve", R"({"id":"x"})").status == 404);
    CHECK(a.client.get("/v1/version").ok());
}

TEST_CASE("the most specific route answers, and readers reach no command") {
    Routes routes;
    for (const char* pattern : {"*", "/page", "POST /v1/*", "GET /v1/a", "POST /v1/a", "POST /v1/push/*", "/v1/own/*"})
        routes.add(pattern, {.own_token = pattern == std::string("/v1/own/*")},
                   [pattern](auto&, auto&) { return HttpResponse{200, pattern}; });
    struct Row {
        std::string method, path, for_operator, for_reader; ///< the pattern that answers, or the status
    };
    for (const Row& row : std::vector<Row>{{"GET", "/page", "404", "/page"},
                                           {"GET", "/other", "404", "*"},
                                           {"POST", "/page", "404", "405"},
                                           {"GET", "/v1/a", "GET /v1/a", "GET /v1/a"},
                                           {"HEAD", "/v1/a", "GET /v1/a", "GET /v1/a"},
                                           {"POST", "/v1/a", "POST /v1/a", "405"},
                                           {"PUT", "/v1/a", "405", "405"},
                                           {"GET", "/v1/ab", "404", "404"},
                                           {"POST", "/v1/ab", "POST /v1/*", "405"},
                                           {"POST", "/v1/push/x", "POST /v1/push/*", "405"},
                                           {"GET", "/v1/push/x", "404", "404"},
                                           {"GET", "/v1/own/x", "/v1/own/*", "404"},
                                           {"PUT", "/v1/own/x", "/v1/own/*", "405"}}) {
        const auto answer = [&](bool anybody) {
            const auto r = routes.answer({.method = row.method, .path = row.path, .anybody = anybody}, "");
            return r.status == 200 ? r.body : std::to_string(r.status);
        };
        INFO(row.method, " ", row.path);
        CHECK(answer(false) == row.for_operator);
        CHECK(answer(true) == row.for_reader);
    }
}

TEST_CASE("a route with fields is given who asks, and only a JSON object with those fields") {
    Routes routes;
    routes.add("POST /v1/reload", {}, with_fields({"force"}, [](const JsonValue&, const Asker& asker) {
                   return HttpResponse{200, asker.who + " at " + asker.from};
               }));
    const auto post = [&](const char* body) {
        return routes.answer({.method = "POST", .path = "/v1/reload", .body = body}, "ann");
    };
    CHECK(post("").body == "ann at control socket");
    CHECK(post(R"({"force":true})").status == 200);
    CHECK(post("[]").status == 400);
    CHECK(post(R"({"forse":true})").body == error_json("unknown field forse"));
}

TEST_CASE("a control thread that is closed or busy is not waited for for ever") {
    Api a;
    CHECK(a.client.get("/v1/status").ok());
    a.control.control_thread.close();
    CHECK(a.client.post("/v1/failback", R"({"service":"a"})").status == 503);
}

TEST_CASE("what the control thread did not begin in time is not done behind the asker's back") {
    Control c;
    std::promise<void> busy, go_on;
    c.loop.post([&] {
        busy.set_value();
        go_on.get_future().wait();
    });
    busy.get_future().wait();
    bool late = false;
    CHECK_FALSE(c.control_thread.ask([&] { return late = true; }, 1ms));
    go_on.set_value();
    CHECK(c.control_thread.ask([] { return 7; }, 10s) == 7); // behind it in the same queue
    CHECK_FALSE(late);
}

TEST_CASE("what the control thread has begun is waited for as long as its asker has time") {
    Control c;
    const auto slow = [] {
        std::this_thread::sleep_for(2s);
        return 7;
    };
    CHECK(c.control_thread.ask(slow, 1s, 10s) == 7);
    CHECK_FALSE(c.control_thread.ask(slow, 1s, 1ms));
    std::promise<void> busy, go_on;
    c.loop.post([&] {
        busy.set_value();
        go_on.get_future().wait();
    });
    busy.get_future().wait();
    auto asks = std::async(std::launch::async, [&] { return c.control_thread.ask([] { return 7; }, 1min); });
    c.control_thread.close(); // at the end of the daemon nobody is waited for any more
    CHECK_FALSE(asks.get());
    go_on.set_value();
}

TEST_CASE("the socket is for its group, and a stale one is replaced") {
    Scratch scratch;
    const std::string path = (scratch.path / "s").string();
    {
        Descriptor first = listen_unix(path);
        struct stat info {};
        REQUIRE(stat(path.c_str(), &info) == 0);
        CHECK((info.st_mode & 0777) == 0660);
        CHECK_THROWS_WITH_AS(listen_unix(path), doctest::Contains("another process answers"),
                             std::runtime_error);
    }
    CHECK(listen_unix(path)); // nobody answers on what the first has left
    std::filesystem::remove(path);
    std::ofstream(path) << "precious";
    CHECK_THROWS_WITH_AS(listen_unix(path), doctest::Contains("another kind"), std::runtime_error);
    CHECK(std::filesystem::file_size(path) == 8);
    CHECK_THROWS_AS(listen_unix(std::string(200, 'x')), std::runtime_error);
}

TEST_CASE("the socket's last directory is made, for all to pass; more than that is not") {
    Scratch scratch;
    const mode_t before = umask(0077);
    CHECK(listen_unix((scratch.path / "run" / "s").string()));
    umask(before);
    CHECK((std::filesystem::status(scratch.path / "run").permissions() & std::filesystem::perms::mask) ==
          std::filesystem::perms{0755});
    CHECK_THROWS_WITH_AS(listen_unix((scratch.path / "no" / "no" / "s").string()),
                         doctest::Contains("cannot make"), std::runtime_error);
}

TEST_CASE("a port in use is one precise message") {
    Descriptor first = listen_tcp(SocketAddress::parse("127.0.0.1:0").value());
    const auto address = bound_address(first);
    CHECK(address.port != 0);
    CHECK_THROWS_WITH(listen_tcp(address), (address.to_string() + ": Address already in use").c_str());
}

TEST_CASE("half-open connections shut the pages for nobody, not even for whoever has them") {
    Descriptor listening = listen_tcp(SocketAddress::parse("127.0.0.1:0").value());
    const auto address = bound_address(listening);
    HttpServer server(std::move(listening), [](const HttpRequest&) { return HttpResponse{}; });
    std::vector<Descriptor> half_open;
    for (unsigned i = 0; i < GuestLimits{}.connections; ++i)
        half_open.push_back(connected(("127.0.0." + std::to_string(3 + i / GuestLimits{}.per_client)).c_str(),
                                      address, "GET /he"));
    const std::string request = "GET / HTTP/1.0\r\n\r\n";
    CHECK(first_line(connected("127.0.0.3", address, request)) == "HTTP/1.1 200 OK");
    CHECK(first_line(connected("127.0.0.2", address, request)) == "HTTP/1.1 200 OK");
    CHECK(first_line(half_open[0]) == ""); // the oldest have made room
}

TEST_CASE("a request that finds no memory is told to come again, and the next one is answered") {
    Descriptor listening = listen_tcp(SocketAddress::parse("127.0.0.1:0").value());
    const auto address = bound_address(listening);
    HttpServer server(std::move(listening), [](const HttpRequest& r) -> HttpResponse {
        if (r.path == "/large") throw std::bad_alloc();
        if (r.path == "/wrong") throw std::runtime_error("a mistake");
        return {};
    });
    const auto ask = [&](const std::string& path) {
        return first_line(connected("127.0.0.2", address, "GET " + path + " HTTP/1.0\r\n\r\n"));
    };
    CHECK(ask("/large") == "HTTP/1.1 503 Service Unavailable");
    CHECK(ask("/wrong") == "HTTP/1.1 500 Internal Server Error");
    CHECK(ask("/") == "HTTP/1.1 200 OK");
}

TEST_CASE("large requests have room together for one of the largest, and small ones always") {
    Descriptor listening = listen_tcp(SocketAddress::parse("127.0.0.1:0").value());
    const auto address = bound_address(listening);
    HttpLimits limits;
    limits.body_of = [](const HttpRequest&) { return HttpLimits::large_bodies; };
    HttpServer server(
        std::move(listening),
        [](const HttpRequest& r) {
            return HttpResponse{r.body.size() == 1 || r.body.size() > limit_of_commands ? 200 : 400};
        },
        limits);
    constexpr std::size_t much = HttpLimits::large_bodies * 5 / 8;
    const auto head = [](std::size_t size) {
        return "POST / HTTP/1.0\r\nContent-Length: " + std::to_string(size) + "\r\n\r\n";
    };
    const std::string text(much, 'x');
    const auto whole = [&] { return first_line(connected("127.0.0.2", address, head(much) + text)); };
    CHECK(whole() == "HTTP/1.1 200 OK");
    Descriptor slow = connected("127.0.0.3", address, head(much + 1) + text);
    CHECK(whole() == "HTTP/1.1 503 Service Unavailable");
    CHECK(first_line(connected("127.0.0.2", address, head(1) + "x")) == "HTTP/1.1 200 OK");
    slow.reset();
    std::string again;
    for (int i = 0; i < 100 && again != "HTTP/1.1 200 OK"; ++i) again = whole(); // once it is seen to have gone
    CHECK(again == "HTTP/1.1 200 OK");
}

TEST_CASE("alive, ready and status for readers; nothing else, and nothing but reading") {
    Api a;
    const auto get = [&](const char* path) {
        return a.routes.answer({.method = "GET", .path = path, .anybody = true}, "");
    };
    CHECK(get("/healthz").status == 200);
    CHECK(get("/readyz").status == 200);
    const auto status = get("/status").shared;
    REQUIRE(status);
    CHECK(status->starts_with("{\"at\":"));
    CHECK(get("/status").shared == status); // who is sent the same report is sent the same text
    CHECK(get("/v1/drain").status == 404);
    CHECK(a.routes.answer({.method = "POST", .path = "/status", .anybody = true}, "").status == 405);
}

TEST_CASE("what the control thread has begun is waited for, and what it has not begun never happens") {
    Control control;
    std::atomic<bool> begun = false, happened = false;
    std::optional<int> answer;
    while (!begun) // a busy machine may not come to it in time
        answer = control.control_thread.ask(
            [&] {
                begun = true;
                std::this_thread::sleep_for(200ms);
                return 7;
            },
            50ms, ControlThread::until_done);
    CHECK(answer == 7);

    std::promise<void> go_on;
    control.loop.post([&] { go_on.get_future().wait(); });
    CHECK_FALSE(control.control_thread.ask([&] { return happened = true, 0; }, 50ms));
    go_on.set_value();
    CHECK(control.control_thread.ask([] { return true; }, 20s));
    CHECK_FALSE(happened);
}

TEST_CASE("not ready while a service is undecided") {
    probes::UvLoop loop;
    ControlThread control_thread(loop);
    NewestReport reports(
        control_thread,
        [](const Report&) {
            Report r;
            r.at = now();
            r.services = {{.name = "a.test", .state = policies::ServiceStatus::serving}, {.name = "b.test", .state = policies::ServiceStatus::undecided}};
            return r;
        },
        now);
    std::thread thread([&] { loop.run(); });
    Routes routes;
    const Liveness liveness(now().mono);
    add_status_routes(routes, reports, liveness, {});
    const auto ready = routes.answer({.method = "GET", .path = "/readyz", .anybody = true}, "");
    CHECK(ready.status == 503);
    CHECK(ready.body == "b.test: undecided\n");
    loop.stop();
    thread.join();
}

TEST_CASE("/healthz fails while the control thread is stuck") {
    Api api;
    const auto status = [&] {
        return api.routes.answer({.method = "GET", .path = "/healthz", .anybody = true}, "").status;
    };
    api.liveness.beat(now().mono - Liveness::stuck_after / 2);
    CHECK(status() == 200);
    api.liveness.beat(now().mono - Liveness::stuck_after);
    CHECK(status() == 503);
    api.liveness.beat(now().mono);
    CHECK(status() == 200);
}

TEST_CASE("nobody at the socket is said, with what to do") {
    Client nobody({.socket = "/nowhere/control.sock"});
    const auto a = nobody.get("/v1/version");
    CHECK_FALSE(a.reached);
    CHECK_FALSE(a.text.empty());
}

TEST_CASE("a daemon that hangs is not waited for in silence") {
    Scratch scratch;
    const std::string path = (scratch.path / "s").string();
    Descriptor hung = listen_unix(path); // the kernel connects, nobody answers
    const auto a = Client({.socket = path}).get("/v1/status", 1s);
    CHECK_FALSE(a.reached);
    CHECK(a.text.find("imeout") != std::string::npos);
    CHECK(Client::usual <= 10s);
}

TEST_CASE("a report is handed out again, with its age, when control does not answer") {
    Control control;
    REQUIRE(control.reports.latest().report);
    control.control_thread.close();
    const auto later = control.reports.latest();
    REQUIRE(later.report);
    CHECK(later.report->generation == 7);
    CHECK(later.age >= Duration::zero());
}

TEST_CASE("the newest report is renewed only if no reader has it") {
    probes::UvLoop loop;
    ControlThread control_thread(loop);
    const auto count_renewals = [](Report earlier) {
        earlier.at = now();
        earlier.services.push_back({.name = "a.test"});
        return earlier;
    };
    NewestReport reports(control_thread, count_renewals, now);
    CHECK(reports.here()->services.size() == 1);
    reports.changed();
    const auto held = reports.here();
    CHECK(held->services.size() == 2);
    reports.changed();
    CHECK(reports.here()->services.size() == 1);
    CHECK(held->services.size() == 2);
}
