// The kinds that talk in lines or in nothing at all: tcp, agent, icmp; and where looks come from. How they
// fail to get one: fault_matrix_test.
#include "tests/unit/needs.hpp"
#include "tests/unit/probes/kinds.hpp"

#include <atomic>
#include <cstdlib>
#include <future>
#include <sched.h>
#include <sys/wait.h>
#include <thread>
#include <unistd.h>

using namespace fairway;
using namespace fairway::testing;

TEST_CASE("tcp: what is expected may come in pieces, before or after something else") {
    const TcpCheck smtp{{"", "220 "}};
    CHECK_SEEN(against(smtp, line("220 mail.test ESMTP\r\n")), pass, ok);
    CHECK_SEEN(against(smtp, line("421 too busy\r\n")), fail, body_mismatch);
    std::string heard;
    CHECK_SEEN(against(TcpCheck{{"PING\r\n", "+PONG"}},
                       [&](Peer& p) {
                           heard = p.read_some();
                           p.write("+PO");
                           p.drip("NG");
                           p.ended();
                       }),
               pass, ok);
    CHECK(heard == "PING\r\n");
}

TEST_CASE("tcp: who is greeted speaks after the whole greeting, and leaves with a word") {
    const auto heard = [](Exchange exchange, std::vector<std::string> greeting, const std::string& reply) {
        std::string said;
        Observation seen = against(TcpCheck{std::move(exchange)}, [&](Peer& p) {
            for (const std::string& line : greeting) {
                p.write(line);
                std::this_thread::sleep_for(50ms); // a spammer would speak now
            }
            said = p.read_some();
            if (!reply.empty()) p.write(reply);
            p.ended();
        });
        return std::pair{seen, said};
    };
    const std::vector<std::string> one{"220 mail.test ESMTP\r\n"},
        more{"220-mail.test ESMTP\r\n", "220 ready\r\n"};
    for (const auto& greeting : {one, more}) {
        const auto [seen, said] = heard({"QUIT\r\n", "220"}, greeting, "221 Bye\r\n");
        CHECK_SEEN(seen, pass, ok);
        CHECK(said == "QUIT\r\n");
        const auto [answered, asked] = heard({"EHLO fairway\r\n", "250"}, greeting, "250 mail.test\r\n");
        CHECK_SEEN(answered, pass, ok);
        CHECK(asked == "EHLO fairway\r\n");
    }
    const auto [imap, logout] = heard({"a LOGOUT\r\n", "* OK"}, {"* OK IMAP4rev1\r\n"}, "* BYE\r\n");
    CHECK_SEEN(imap, pass, ok);
    CHECK(logout == "a LOGOUT\r\n");
}

TEST_CASE(
    "tcp: a text that resembles a greeting may be the reply, or come from a server that does not greet") {
    const auto answering = [](const std::string& greeting, const std::string& reply) {
        return [=](Peer& p) {
            if (!greeting.empty()) p.write(greeting);
            p.read_some();
            p.write(reply);
            p.half_close();
        };
    };
    const TcpCheck starttls{{"STARTTLS\r\n", "220 2.0.0"}}, imap{{"a NOOP\r\n", "* OK Still here"}};
    const std::string smtp = "220-mail.test\r\n220 ESMTP\r\n";
    CHECK_SEEN(against(starttls, answering(smtp, "220 2.0.0 Ready\r\n")), pass, ok);
    CHECK_SEEN(against(starttls, answering(smtp, "454 4.7.0 No TLS\r\n")), fail, body_mismatch);
    CHECK_SEEN(against(imap, answering("* OK IMAP4rev1\r\n", "* OK Still here\r\n")), pass, ok);
    CHECK_SEEN(against(TcpCheck{{"QUIT\r\n", "200"}}, answering("200 news.test\r\n", "205 Bye\r\n")), pass,
               ok);
    CHECK_SEEN(against(TcpCheck{{"STATUS\r\n", "220"}}, answering("", "220 fine\r\n")), pass, ok);
}

TEST_CASE("tcp: a final greeting line in another packet is waited for before a word is said") {
    std::atomic<bool> whole = false, early = false;
    const Observation seen = against(TcpCheck{{"QUIT\r\n", "220-"}}, [&](Peer& p) {
        p.write("220-mail.test ESMTP\r\n");
        std::thread later([&] {
            std::this_thread::sleep_for(200ms);
            whole = true;
            p.write("220 ready\r\n");
        });
        const std::string said = p.read_some();
        early = !whole || said != "QUIT\r\n";
        later.join();
        p.ended();
    });
    CHECK_SEEN(seen, pass, ok);
    CHECK_FALSE(early);
}

TEST_CASE("a target behind a proxy is told first who asks, as the proxy would") {
    Check check = check_of(HttpCheck{});
    check.proxy_protocol = true;
    std::string head;
    std::uint16_t port = 0;
    {
        const FaultServer server([&](Peer& p) {
            head = p.read_until("\r\n\r\n");
            p.write("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
            p.ended();
        });
        port = server.port();
        CHECK_SEEN(looks(check, at_loopback(port), 1).front(), pass, ok);
    } // its thread is over
    const std::string first = head.substr(0, head.find("\r\n"));
    CHECK(first.starts_with("PROXY TCP4 127.0.0.1 127.0.0.1 "));
    CHECK(first.ends_with(' ' + std::to_string(port)));
    CHECK(head.substr(first.size() + 2).starts_with("GET / HTTP/1.1\r\n"));
}

TEST_CASE("agent: what HAProxy's agents say") {
    const auto says = [](const char* text) { return against(AgentCheck{}, line(text)); };
    CHECK_SEEN(says("up\n"), pass, ok);
    CHECK_SEEN(says("ready up 100%\r\n"), pass, ok);
    const Observation most = says("75%\n");
    CHECK_SEEN(most, pass, ok);
    CHECK(most.facts->weight == 0.75);
    CHECK(says("up,50%,maxconn:30\n").facts->weight == 0.5);
    CHECK(says("300%\n").facts->weight == 1.0);
    CHECK_SEEN(says("50%"), pass, ok); // the end of the connection is the end of the line
    const Observation down = says("down#disk is full\n");
    CHECK_SEEN(down, fail, reported_down);
    CHECK(down.detail == "down#disk is full");
    for (const char* text : {"maint#us\n", "failed\n", "stopped\n", "drain down\n", "100% fail\n"})
        CHECK_SEEN(says(text), fail, reported_down);
    for (const char* text : {"drain\n", "up 0%\n", "100% drain\n", "drain#for the weekend\n", "0% 50%\n"}) {
        const Observation drained = says(text); // it works, and asks for no traffic
        CHECK_SEEN(drained, pass, ok);
        CHECK(drained.facts->weight == 0.0);
    }
    for (const char* text : {"UP 75%\n", "Up weight:75%\n", "READY,WEIGHT:192\n", "hello 75% up\n"}) {
        const Observation seen = says(text);
        CHECK_SEEN(seen, pass, ok);
        CHECK(seen.facts->weight == 0.75);
    }
    CHECK_SEEN(says("Maint\n"), fail, reported_down);
    CHECK_SEEN(says("up down-ish\n"), pass, ok); // HAProxy passes over what it does not know,
    for (const char* text : {"\n", "hello\n", "-3%\n", "x%\n", "# down\n"})
        CHECK_SEEN(says(text), unknown, bad_response); // and changes nothing without a word that it knows
    std::string heard;
    CHECK_SEEN(against(AgentCheck{"web7\n"},
                       [&](Peer& p) {
                           heard = p.read_some();
                           p.write("up\n");
                           p.ended();
                       }),
               pass, ok);
    CHECK(heard == "web7\n");
}

namespace {

/// Runs in a child that may do so, in a network namespace of its own; the exit status is the verdict.
int in_namespace(const char* setup, int (*run)()) {
    const pid_t child = fork();
    if (child == 0) {
        if (unshare(CLONE_NEWNET) != 0 && unshare(CLONE_NEWUSER | CLONE_NEWNET) != 0) _exit(2);
        if (std::system(setup) != 0) _exit(3);
        _exit(run());
    }
    int status = 0;
    waitpid(child, &status, 0);
    return WEXITSTATUS(status);
}

} // namespace

TEST_CASE("icmp: an echo is answered, by raw and by ping socket; a router's word is silence" *
          NEEDS_PRIVILEGES) {
    INFO("2: this machine allows no network namespaces, 3: no ip command");
    const auto run = [] {
        const Check check = check_of(IcmpCheck{});
        const Observation v4 = looks(check, nowhere, 2).back();
        const Observation v6 = looks(check, {IpAddress::parse("::1").value(), 0}, 2).back();
        // No neighbour answers there, and the kernel says so after a while.
        Check patient = check;
        const Observation gone = looks(patient, {IpAddress::parse("192.0.2.77").value(), 0}, 1).front();
        const Observation away = looks(check, {IpAddress::parse("203.0.113.1").value(), 0}, 1).front();
        if (v4.outcome != Outcome::pass || v6.outcome != Outcome::pass) return 10;
        if (gone.reason != Reason::unreachable) return 11;
        return away.reason == Reason::no_route && away.outcome == Outcome::unknown ? 0 : 12;
    };
    const std::string net =
        "ip link set lo up && ip link add v0 type veth peer name v1 && ip link set v0 up && "
        "ip link set v1 up && ip addr add 192.0.2.1/24 dev v0";
    CHECK(in_namespace(net.c_str(), run) == 0); // the default range is empty: a raw socket
    CHECK(in_namespace((net + " && echo 0 2147483647 > /proc/sys/net/ipv4/ping_group_range").c_str(), run) ==
          0);
}

TEST_CASE("a look comes from the address it is told to") {
    Check check = check_of(AgentCheck{});
    check.source = {IpAddress::parse("127.0.0.77").value(), IpAddress::parse("::1").value()};
    // The kernel picks 127.0.0.1 otherwise; what the server sees is the proof.
    std::promise<std::string> seen;
    const FaultServer server([&](Peer& p) {
        seen.set_value(p.address());
        p.write("up\n");
        p.ended();
    });
    CHECK_SEEN(looks(check, at_loopback(server.port()), 1).front(), pass, ok);
    CHECK(seen.get_future().get() == "127.0.0.77");
    check.source = {IpAddress::parse("192.0.2.1").value()}; // not this machine's
    CHECK_SEEN(looks(check, at_loopback(server.port()), 1).front(), unknown, local_limit);
}
