// L1a: kinds of check that serve both tiers, asked for a store and for an application.
#include "tests/unit/probes/kinds.hpp"

using namespace fairway;
using namespace fairway::testing;

namespace {

Observation asked(CheckKind kind, const FaultServer::Serve& serve, bool stateful) {
    const FaultServer server(serve);
    return looks(check_of(std::move(kind)), at_loopback(server.port()), 1, stateful).front();
}

FaultServer::Serve status(int code) {
    return [code](Peer& p) {
        p.read_until("\r\n\r\n");
        p.write("HTTP/1.1 " + std::to_string(code) + " X\r\nContent-Length: 2\r\n\r\n{}");
        p.ended();
    };
}

ExecCheck shell(const std::string& script) { return {{"/bin/sh", "-c", script}}; }

} // namespace

TEST_CASE("L1a: a store that refuses our login has not failed; an application that does has") {
    for (const int code : {400, 401, 403, 407, 429}) {
        CAPTURE(code);
        CHECK(asked(HttpCheck{}, status(code), true).about_us());
        CHECK_SEEN(asked(HttpCheck{}, status(code), false), fail, wrong_status);
    }
    for (const int code : {404, 500, 503}) { // what the configuration does not accept serves nobody
        CAPTURE(code);
        CHECK_SEEN(asked(HttpCheck{}, status(code), true), fail, wrong_status);
    }
}

TEST_CASE(
    "L1a: a check that names its status fails with any other, inconclusively if it may concern Fairway") {
    HttpCheck check{.status = {{200, 200}}, .names_status = true};
    for (const int code : {400, 401, 403, 429}) CHECK(asked(check, status(code), true).inconclusive());
    CHECK_SEEN(asked(check, status(503), true), fail, wrong_status);
    CHECK_FALSE(asked(check, status(503), true).inconclusive());
    check.status = {{429, 429}};
    CHECK_SEEN(asked(check, status(429), true), pass, ok);
    check.body = "standby";
    CHECK_SEEN(asked(check, status(429), true), fail, body_mismatch);
    CHECK_FALSE(asked(check, status(429), true).inconclusive());
}

TEST_CASE("L1a: an answer of something else says nothing of a store") {
    HttpCheck check;
    check.facts = {{.fact = FactRule::Fact::role, .at = "/role", .primary = {"leader"}}};
    CHECK_SEEN(asked(check, body("<html>"), true), unknown, bad_response);
    CHECK_SEEN(asked(check, body("<html>"), false), fail, body_mismatch);
    CHECK_SEEN(asked(check, body(R"({"role": "leader"})"), true), pass, ok);
    check.json = {{"/state", *Comparison::parse("green")}};
    CHECK_SEEN(asked(check, body(R"({"state": "red"})"), true), fail, body_mismatch);
    CHECK_SEEN(asked(HttpCheck{}, line("SSH-2.0-OpenSSH_9.2\r\n"), true), unknown, bad_response);
}

TEST_CASE("L1a: nothing at the port, and a connection that breaks off, are failures of either tier") {
    const DeadPort refusing(DeadPort::Kind::refusing);
    CHECK_SEEN(looks(check_of(HttpCheck{}), at_loopback(refusing.port()), 1, true).front(), fail, refused);
    CHECK_SEEN(asked(
                   HttpCheck{}, [](Peer& p) { p.half_close(); }, true),
               fail, closed);
}

TEST_CASE("L1a: a program that is not there or crashes has not asked the store") {
    const auto ends = [](const std::string& script, bool stateful) {
        return looks(check_of(shell(script)), nowhere, 1, stateful).front();
    };
    CHECK_SEEN(ends("no-such-client --ping", true), unknown, no_data);
    for (const char* crash : {"kill -9 $$", "kill -SEGV $$"}) {
        CHECK(ends(crash, true).inconclusive());
        CHECK_SEEN(ends(crash, false), fail, reported_down);
        CHECK_FALSE(ends(crash, false).inconclusive());
    }
    CHECK_SEEN(ends("echo {oops", true), unknown, bad_response);
    CHECK_SEEN(ends("exit 1", true), fail, reported_down);
    CHECK_SEEN(ends("no-such-client --ping", false), fail, reported_down);
}
