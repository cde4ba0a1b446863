// http without TLS or HTTP/2: what goes out, and answers of every shape. How it fails: fault_matrix_test.
#include "probes/glue/user_agent.hpp"
#include "tests/unit/probes/kinds.hpp"

#include <atomic>
#include <mutex>
#include <random>

using namespace fairway;
using namespace fairway::testing;

namespace {

/// Answers each request with this, and then ends.
FaultServer::Serve answers(std::string text) {
    return [text = std::move(text)](Peer& p) {
        p.read_until("\r\n\r\n");
        p.write(text);
        p.finish();
    };
}

HttpCheck wants(std::string text) {
    HttpCheck c;
    c.body = std::move(text);
    return c;
}

} // namespace

TEST_CASE("http: the request says what is usual, and what the check says instead") {
    std::mutex mutex; // guards asked
    std::string asked;
    const FaultServer server([&](Peer& p) {
        std::string request = p.read_until("\r\n\r\n");
        const std::scoped_lock lock(mutex);
        asked = std::move(request);
        p.write("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
    });
    HttpCheck check;
    check.path = "/ready?deep=1#not-sent";
    CHECK_SEEN(once(check, server.port()), pass, ok);
    CHECK(asked == "GET /ready?deep=1 HTTP/1.1\r\nUser-Agent: " + std::string(probes::user_agent) +
                       "\r\nAccept: */*\r\nHost: shop.test\r\nConnection: close\r\n\r\n");
    CHECK(asked.find("User-Agent: fairway/") != asked.npos);
    check.method = "OPTIONS";
    check.headers = {{"user-agent", "lb"}, {"Accept", ""}, {"X-Probe", "1"}};
    check.reuse = true;
    CHECK_SEEN(once(check, server.port()), pass, ok);
    CHECK(asked ==
          "OPTIONS /ready?deep=1 HTTP/1.1\r\nHost: shop.test\r\nuser-agent: lb\r\nX-Probe: 1\r\n\r\n");
    check.path = "/zwei Wörter";
    CHECK_SEEN(once(check, server.port()), pass, ok);
    CHECK(asked.starts_with("OPTIONS /zwei%20W%C3%B6rter HTTP/1.1"));
}

TEST_CASE("http: who goes on saying 100 Continue is not listened to for as long as he likes") {
    std::string often;
    for (int i = 0; i < 3000; ++i) often += "HTTP/1.1 100 Continue\r\n\r\n";
    CHECK_SEEN(against(HttpCheck{}, answers(often)), fail, oversize_body);
    const std::string twice = often.substr(0, 50) + "HTTP/1.1 204 No Content\r\n\r\n";
    CHECK_SEEN(against(HttpCheck{}, answers(twice)), pass, ok);
}

TEST_CASE("http: an answer is heard in every shape it may have") {
    const std::string ok = "HTTP/1.1 200 OK\r\n";
    CHECK_SEEN(against(wants("alive"), answers("HTTP/1.0 200\r\n\r\nI am alive")), pass, ok);
    CHECK_SEEN(
        against(
            wants("alive"),
            answers(ok + "Transfer-Encoding: chunked\r\n\r\n3;x=y\r\nali\r\n2\r\nve\r\n0\r\nT: 1\r\n\r\n")),
        pass, ok);
    const std::string interim = "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Early Hints\r\nLink: x\r\n\r\n";
    CHECK_SEEN(against(wants("alive"), answers(interim + ok + "Content-Length: 5\r\n\r\nalive")), pass, ok);
    CHECK_SEEN(against(wants(""), answers("HTTP/1.1 204 No Content\r\n\r\n")), pass, ok);
    CHECK_SEEN(against(wants("alive"), answers(ok + "Content-Length: 5\r\n\r\nalive and more")), pass, ok);
    HttpCheck head;
    head.method = "HEAD";
    CHECK_SEEN(against(head,
                       [&](Peer& p) {
                           p.read_until("\r\n\r\n");
                           p.write(ok + "Content-Length: 5\r\n\r\n"); // and no body comes
                           p.ended();
                       }),
               pass, ok);
    CHECK_SEEN(against(wants("alive"), answers(interim)), fail, closed);
}

TEST_CASE("http: a redirect may be told as a part of the address") {
    HttpCheck check;
    check.path = "/a/old?x=1";
    check.redirects = 1;
    const auto leads_to = [&](const std::string& location, const std::string& asks) {
        const auto serve = [&](Peer& p) {
            if (p.read_until("\r\n\r\n").starts_with("GET " + asks + " "))
                p.write("HTTP/1.1 204 No Content\r\n\r\n");
            else p.write("HTTP/1.1 302 Found\r\nLocation: " + location + "\r\nContent-Length: 0\r\n\r\n");
            p.ended();
        };
        CAPTURE(location);
        CHECK_SEEN(against(check, serve), pass, ok);
    };
    leads_to("/b", "/b");
    leads_to("new", "/a/new");
    leads_to("../b", "/b");
    leads_to("two words ", "/a/two%20words");
    leads_to("?y=2", "/a/old?y=2");
    leads_to("/b?to=http://other.test/", "/b?to=http://other.test/");
}

TEST_CASE("http: what a kept connection says unasked is no answer") {
    HttpCheck check;
    check.reuse = true;
    const FaultServer server([](Peer& p) {
        p.read_until("\r\n\r\n");
        p.write("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"
                "HTTP/1.1 408 Request Timeout\r\nContent-Length: 0\r\n\r\n"); // HAProxy, when idle
        p.finish();
    });
    for (const Observation& seen : looks(check_of(check), at_loopback(server.port()), 3))
        CHECK_SEEN(seen, pass, ok);
    CHECK(server.accepted() == 3);
}

TEST_CASE("http: a kept connection given up as we ask is no failure: a new one is asked") {
    HttpCheck check;
    check.reuse = true;
    for (const bool resets : {false, true}) {
        const FaultServer server([&](Peer& p) {
            p.read_until("\r\n\r\n");
            p.write("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
            p.read_until("\r\n\r\n");
            resets ? p.reset() : p.finish();
        });
        for (const Observation& seen : looks(check_of(check), at_loopback(server.port()), 3))
            CHECK_SEEN(seen, pass, ok);
        CHECK(server.accepted() == 3);
    }
}

TEST_CASE("http and https take the same answers, and refuse the same") {
    const std::string ok = "HTTP/1.1 200 OK\r\n", body = "Content-Length: 5\r\n\r\nalive",
                      chunks = "5\r\nalive\r\n0\r\n\r\n", chunked = ok + "Transfer-Encoding: chunked\r\n\r\n";
    std::string interim;
    for (int i = 0; i < 200; ++i) interim += "HTTP/1.1 102 Processing\r\n\r\n";
    struct Row {
        std::string what, answer;
        bool taken;
        std::string text = "alive";
    };
    const std::vector<Row> rows{
        {"a length", ok + body, true},
        {"chunks", chunked + chunks, true},
        {"no reason phrase", "HTTP/1.1 200\r\n" + body, true},
        {"many interim responses", interim + ok + body, true},
        {"an interim response with a length",
         "HTTP/1.1 100 Continue\r\nContent-Length: x\r\n\r\n" + ok + body, true},
        {"the protocol in lower case", "http/1.1 200 OK\r\n" + body, true},
        {"a length and chunks", ok + "Content-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n" + chunks,
         true},
        {"chunks and a length", ok + "Transfer-Encoding: chunked\r\nContent-Length: 5\r\n\r\n" + chunks,
         true},
        {"the same length twice", ok + "Content-Length: 5\r\n" + body, true},
        {"a list of lengths", ok + "Content-Length: 5, 5\r\n\r\nalive", true},
        {"a length that overflows", ok + "Content-Length: 99999999999999999999\r\n\r\nalive", true},
        {"a control character in a cookie", ok + "Set-Cookie: id=a\x01z; path=/\r\n" + body, true},
        {"a blank before the colon", ok + "Server : old\r\n" + body, true},
        {"a header name that is no token", ok + "X-(ä) b: c\r\n" + body, true},
        {"a folded header", ok + "Server: a\r\n\tb\r\n" + body, true},
        {"line ends without CR", "HTTP/1.1 200 OK\nContent-Length: 5\n\nalive", true},
        {"chunks without CR", chunked + "5\nalive\n0\n\n", true},
        {"text after the size of a chunk", chunked + "005 \x01 x\r\nalive\r\n0;a=b\r\nT: 1\r\n\r\n", true},
        {"chunks in HTTP/1.0",
         "HTTP/1.0 200 OK\r\ntransfer-encoding:CHUNKED\r\n\r\n2\r\nal\r\n3\r\nive\r\n0\r\n\r\n", true},
        {"the transfer coding identity", ok + "Transfer-Encoding: identity\r\n\r\nalive", true},
        {"no length, and no goodbye", "HTTP/1.0 200 OK\r\n\r\nalive", true},
        {"only a status line", ok, true, ""},
        {"no empty line after the headers", ok + "Server: a\r\n", true, ""},
        {"headers that end before their body", ok + "Content-Length: 5\r\n", false, ""},
        {"half a status line", "HTTP/1.1 200", false, ""},
        {"an unknown version", "HTTP/4.0 200 OK\r\n" + body, false},
        {"a status of two digits", "HTTP/1.1 20 OK\r\n" + body, false},
        {"a header without a colon", ok + "Server\r\n" + body, false},
        {"a negative length", ok + "Content-Length: -5\r\n\r\nalive", false},
        {"a length that is no number", ok + "Content-Length: five\r\n\r\nalive", false},
        {"less than its length", ok + "Content-Length: 50\r\n\r\nalive", false},
        {"chunks without their end", chunked + "5\r\nalive\r\n", false},
        {"chunks without the last empty line", chunked + "5\r\nalive\r\n0\r\n", false},
        {"a chunk that is longer than its size", chunked + "5\r\nalive!\r\n0\r\n\r\n", false},
        {"a blank before the size of a chunk", chunked + " " + chunks, false},
        {"another protocol", "220 mail.test ESMTP\r\n", false},
        {"a header line of 300 KB", ok + "X: " + std::string(300'000, 'a') + "\r\n" + body, false},
    };
    const Authority authority;
    const Certificate certificate = authority.issue("shop.test", 86400 * 90);
    for (const Row& row : rows) {
        CAPTURE(row.what);
        HttpCheck plain = wants(row.text), secure = plain;
        secure.tls = true;
        secure.tls_settings.ca_file = authority.file();
        const auto serve = [&](bool tls) {
            return [&, tls](Peer& p) {
                if (tls && !p.start_tls(certificate)) return;
                p.read_until("\r\n\r\n");
                p.write(row.answer);
                p.half_close(); // of the connection: TLS hears no goodbye
            };
        };
        const Observation by_http = against(plain, serve(false)), by_https = against(secure, serve(true));
        CAPTURE(by_http.detail);
        CAPTURE(by_https.detail);
        CHECK((by_http.outcome == Outcome::pass) == row.taken);
        CHECK(by_https.outcome == by_http.outcome);
        CHECK(to_string(by_https.reason) == to_string(by_http.reason));
        if (!row.taken) CHECK(by_http.outcome == Outcome::fail); // never a fault of ours
    }
}

TEST_CASE("http: a malformed response passes if its meaning is clear, although some versions of libcurl "
          "refuse it") {
    const std::string ok = "HTTP/1.1 200 OK\r\n", body = "Content-Length: 5\r\n\r\nalive";
    for (const std::string& response :
         {"\r\n" + ok + body, "HTTP/1.1  200 OK\r\n" + body, "HTTP/1.1\t200 OK\r\n" + body,
          "HTTP/1.1 200OK\r\n" + body, "HTTP/1.2 200 OK\r\n" + body, "HTTP/2 200\r\n" + body,
          "HTTP/2.0 200 OK\r\n" + body, "HTTP/ 1.1 200 OK\r\n" + body, ok + " Server: a\r\n" + body,
          ok + "Server: a\r\r\n" + body, ok + "Content-Length: 50\r\n" + body,
          ok + "Content-Length: +5\r\n\r\nalive", ok + "Content-Length:\r\n 5\r\n\r\nalive",
          ok + "Content-Length: 5 bytes\r\n\r\nalive", std::string("HTTP/1.1 200 OK") + '\0' + "\r\n" + body,
          ok + "Transfer-Encoding: none\r\n\r\nalive"}) {
        CAPTURE(response);
        CHECK_SEEN(against(wants("alive"), answers(response)), pass, ok);
    }
    // libcurl assumes the status 200 if it cannot read one.
    CHECK_SEEN(against(HttpCheck{}, answers("http/1.1 503 Busy\r\n" + body)), fail, wrong_status);
    CHECK_SEEN(against(HttpCheck{}, answers("HTTP/\r\n" + body)), fail, bad_response);
}

TEST_CASE("http: a malformed response costs no second request, and its connection is reused") {
    HttpCheck check;
    check.reuse = true;
    const FaultServer server([](Peer& p) {
        for (int i = 0; i < 3; ++i) {
            p.read_until("\r\n\r\n");
            p.write("HTTP/1.0 200 OK\nConnection: Keep-Alive\nContent-Length: 0\nContent-Length: 0\n\n");
        }
    });
    for (const Observation& seen : looks(check_of(check), at_loopback(server.port()), 3))
        CHECK_SEEN(seen, pass, ok);
    CHECK(server.accepted() == 1);
}

TEST_CASE("http and https give the same verdict on generated responses") {
    const Authority authority;
    const Certificate certificate = authority.issue("shop.test", 86400 * 90);
    for (unsigned seed = 1; seed <= 250; ++seed) {
        std::mt19937 random(seed);
        const auto one_of = [&](std::initializer_list<std::string> all) {
            return all.begin()[random() % all.size()];
        };
        std::string response = one_of(
            {"", "", "HTTP/1.1 100 Continue\r\n\r\n", "HTTP/1.1 103 Early Hints\r\nLocation: /x\r\n\r\n"});
        response += one_of({"HTTP/1.1 ", "HTTP/1.1 ", "HTTP/1.0 "});
        response += one_of({"200 OK", "200", "204 No Content", "205 Reset", "304 Not Modified", "301 Moved",
                            "302 Found", "503 Busy"});
        response += "\r\n" + one_of({"", "Connection: close\r\n", "X-Empty:\r\n", "X-Text: ä\r\n",
                                     "Server : old\r\n"});
        response +=
            one_of({"", "Location: ../fine\r\n", "location: /fine?a b\r\n", "Location: ./../fine#part \r\n",
                    "Location: /fine/ä\r\n", "Location: //other.test/fine\r\n",
                    "Location: /fine\r\nLocation: /other\r\n", "Location:\r\n"});
        response += one_of({"\r\n", "\r\nalive", "Content-Length: 0\r\n\r\n", "Content-Length: 5\r\n\r\n",
                            "Content-Length: 5\r\n\r\nalive", "Content-Length: 2\r\n\r\nalive",
                            "Transfer-Encoding: chunked\r\n\r\n",
                            "Transfer-Encoding: chunked\r\n\r\n5\r\nalive\r\n0\r\n\r\n"});
        HttpCheck plain = wants(one_of({"", "", "alive"}));
        plain.method = one_of({"GET", "GET", "HEAD"});
        plain.path = one_of({"/app/health", "/app/größe"});
        plain.status = {{200, 299}, {304, 304}};
        plain.redirects = 1;
        HttpCheck secure = plain;
        secure.tls = true;
        secure.tls_settings.ca_file = authority.file();
        const auto serve = [&](bool tls) {
            return [&, tls](Peer& p) {
                if (tls && !p.start_tls(certificate)) return;
                const bool followed = p.read_until("\r\n\r\n").find(" /fine") != std::string::npos;
                p.write(followed ? "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nalive" : response);
                p.half_close();
            };
        };
        const Observation by_http = against(plain, serve(false)), by_https = against(secure, serve(true));
        INFO("seed ", seed, ": ", plain.method, " ", plain.body, "\n", response, "\nhttp: ", by_http.detail,
             "\nhttps: ", by_https.detail);
        CHECK(to_string(by_http.outcome) == to_string(by_https.outcome));
        CHECK(by_http.outcome != Outcome::unknown);
    }
}

TEST_CASE("plain http: a response without a final status does not pass, however long its body is") {
    const HttpCheck check;
    const std::string body(2 << 20, 'a');
    for (const char* head :
         {"HTTP/1.1 20\r\n\r\n", "HTTP/1.1 100 Continue\r\nContent-Length: 2097152\r\n\r\n"}) {
        CAPTURE(head);
        CHECK(against(check, answers(head + body)).outcome != Outcome::pass);
    }
}
