// http and https: what is asked, and what is made of an answer. How they fail to get one: fault_matrix_test.
#include "probes/checks/redirect.hpp"
#include "probes/glue/pattern.hpp"
#include "tests/unit/probes/kinds.hpp"

#include <atomic>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <unistd.h>

using namespace fairway;
using namespace fairway::testing;

TEST_CASE("http: JSON is looked into by pointers, and compared") {
    HttpCheck check;
    const auto is = [&](const char* pointer, const char* comparison) {
        check.json = {{pointer, Comparison::parse(comparison).value()}};
        return check;
    };
    const auto serve = body(R"({"status":"green","nodes":{"up":3},"list":[true,null],"a/b":"~"})");
    CHECK_SEEN(against(is("/status", "green"), serve), pass, ok);
    CHECK_SEEN(against(is("/status", "!= red"), serve), pass, ok);
    CHECK_SEEN(against(is("/nodes/up", ">= 3"), serve), pass, ok);
    CHECK_SEEN(against(is("/nodes/up", "3.0"), serve), pass, ok);
    CHECK_SEEN(against(is("/list/0", "true"), serve), pass, ok);
    CHECK_SEEN(against(is("/a~1b", "~"), serve), pass, ok);
    const Observation few = against(is("/nodes/up", "> 3"), serve);
    CHECK_SEEN(few, fail, body_mismatch);
    CHECK(few.detail == "HTTP 200, /nodes/up is 3, expected > 3");
    CHECK_SEEN(against(is("/status", "< 3"), serve), fail, body_mismatch);
    CHECK_SEEN(against(is("/list/7", "true"), serve), fail, body_mismatch);
    CHECK_SEEN(against(is("/list/x", "true"), serve), fail, body_mismatch);
    CHECK_SEEN(against(is("/status", "green"), body("<html>")), fail, body_mismatch);
    CHECK_SEEN(against(is("/status", "green"), body(std::string(200'000, '['))), fail, oversize_body);
    CHECK_SEEN(against(is("/status", "green"), body(std::string(60'000, '['))), fail, body_mismatch);
}

TEST_CASE("http: each response has the clock of its own Date header") {
    const auto clock_with = [](const std::string& date) {
        const auto serve = [&](Peer& p) {
            p.read_until("\r\n\r\n");
            p.write("HTTP/1.1 200 OK\r\nDate: " + date + "\r\nContent-Length: 0\r\n\r\n");
            p.ended();
        };
        return against(HttpCheck(), serve).clock;
    };
    CHECK((clock_with("Fri, 02 Jan 1970 00:00:00 GMT") == WallTime(24h)));
    CHECK((clock_with("Fri, 02 Jan 1970 00:00:00 GMT") == WallTime(24h)));
    CHECK(!clock_with("yesterday").has_value());
    CHECK((clock_with("Fri, 02 Jan 1970 00:00:01 GMT") == WallTime(24h + 1s)));
}

TEST_CASE("a certificate with its name in the CN alone passes, and is told") {
    const Authority authority;
    const Certificate by_cn = authority.issue_by_cn("shop.test"),
                      usual = authority.issue("shop.test", 86400 * 100);
    HttpCheck web;
    web.tls = true;
    web.tls_settings.ca_file = authority.file();
    TlsCheck session;
    session.tls_settings = web.tls_settings;
    const auto against_one = [](const CheckKind& kind, const Certificate& certificate) {
        return against(kind, [&](Peer& p) {
            if (!p.start_tls(certificate)) return;
            if (std::holds_alternative<HttpCheck>(kind)) {
                p.read_until("\r\n\r\n");
                p.write("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
            }
            p.ended();
        });
    };
    for (const CheckKind& kind : {CheckKind(web), CheckKind(session)}) {
        const Observation told = against_one(kind, by_cn);
        CHECK_SEEN(told, pass, wrong_name);
        CHECK(told.detail.find("in the CN alone, which no browser accepts") != std::string::npos);
        CHECK_SEEN(against_one(kind, usual), pass, ok);
    }
}

TEST_CASE("http: a pattern is matched, with a bounded effort") {
    HttpCheck check;
    check.body_regex = R"(^load: [0-4]\.\d+$)";
    CHECK_SEEN(against(check, body("load: 3.14")), pass, ok);
    CHECK_SEEN(against(check, body("load: 5.14")), fail, body_mismatch);
    check.body_regex = R"((a+)+\1$)";
    CHECK(against(check, body(std::string(60'000, 'a') + "b")).inconclusive());
}

TEST_CASE("http: common patterns finish on a page of 64 KiB") {
    const std::string filler(65'000, 'x');
    const auto finds = [](const char* pattern, const std::string& text) {
        // Enough for linear work in any build on any machine, and too little for quadratic work.
        const probes::Match match = probes::search(pattern, text, {.one_pass = std::chrono::seconds(3)});
        CHECK_MESSAGE(match != probes::Match::too_costly, std::string(pattern));
        return match == probes::Match::yes;
    };
    for (const char* pattern : {R"(.+"status":"UP")", R"([^<]+?"status":"\w+P")", ".+ is healthy"}) {
        CHECK_FALSE(finds(pattern, R"({"status":"DOWN")" + filler));
        CHECK(finds(pattern, filler + "<\n" + R"({"status":"UP"} is healthy)"));
    }
    CHECK_FALSE(finds(R"([\s\S]*Welcome[\s\S]*)", "W" + filler + "e"));
    CHECK(finds(R"([\s\S]*Welcome[\s\S]*)", "Welcome" + filler));
    CHECK_FALSE(finds(".+ is healthy", filler + "\n is healthy"));
    CHECK_FALSE(finds(R"(.+a\+b)", filler + "ab"));
    CHECK(finds("(?s)^((?!Exception).)*$", filler));
    CHECK_FALSE(finds("(?s)^((?!Exception).)*$", filler + "Exception"));
}

TEST_CASE("http: redirects are followed at this target only, and only where that was asked for") {
    HttpCheck check;
    check.path = "/old";
    check.redirects = 2;
    std::atomic<int> asked = 0;
    std::mutex mutex; // guards to
    std::string to;
    const auto leads_to = [&](std::string where) {
        const std::scoped_lock lock(mutex);
        to = std::move(where);
    };
    const FaultServer server([&](Peer& p) {
        const std::string request = p.read_until("\r\n\r\n");
        ++asked;
        if (request.starts_with("GET /new "))
            return p.write("HTTP/1.1 204 No Content\r\n\r\n"), void(p.ended());
        std::unique_lock hold(mutex);
        const std::string where = to;
        hold.unlock();
        p.write("HTTP/1.1 301 Moved\r\nLocation: " + where + "\r\nContent-Length: 0\r\n\r\n");
        p.ended();
    });
    leads_to("/new");
    const Observation followed = once(check, server.port());
    CHECK_SEEN(followed, pass, ok);
    CHECK(followed.detail == "HTTP 204 after 1 redirect");
    leads_to("http://shop.test:" + std::to_string(server.port()) + "/new");
    CHECK_SEEN(once(check, server.port()), pass, ok);
    leads_to("http://elsewhere.test/new");
    CHECK_SEEN(once(check, server.port()), fail, redirect);
    leads_to("//shop.test:1/new");
    CHECK_SEEN(once(check, server.port()), fail, redirect);
    CHECK(asked == 6);
    check.redirects = 0;
    leads_to("/new");
    CHECK_SEEN(once(check, server.port()), fail, redirect);
}

TEST_CASE("http: a redirect stays at the target if it names a host and a port that the request named") {
    const std::vector<std::string> names{"sni.test", "Shop.test:8443", "[fd00::1]:8080"};
    const auto path = [&](const char* location) {
        return probes::path_at_target(location, false, names, 8080).value_or("elsewhere");
    };
    CHECK(path("http://sni.test/a?b") == "/a?b");
    CHECK(path("HTTP://SHOP.test.:8080") == "/");
    CHECK(path("http://shop.test:8443?b") == "/?b");
    CHECK(path("http://[fd00::1]/a") == "/a");
    for (const char* other : {"https://sni.test/", "http://sni.test:80/", "http://sni.test:8443/", "http:///a",
                              "http://sni.test.evil/", "http://sni.test@evil/", "http://sni.test:8080@evil/"})
        CHECK_MESSAGE(path(other) == "elsewhere", other);
}

TEST_CASE("http: a header replaces the default one, whatever the case of its name") {
    HttpCheck check;
    check.headers = {{"hOST", "other.test"}, {"connection", "close"}};
    const auto only_those = [](Peer& p) {
        const std::string request = p.read_until("\r\n\r\n");
        const bool right = request.find("hOST: other.test\r\n") != request.npos &&
                           request.find("Host:") == request.npos && request.find("Connection:") == request.npos;
        p.write(right ? "HTTP/1.1 204 No Content\r\n\r\n" : "HTTP/1.1 400 Bad\r\nContent-Length: 0\r\n\r\n");
        p.ended();
    };
    CHECK_SEEN(against(check, only_those), pass, ok);
}

TEST_CASE("http: a kept connection is asked again, and a new one made when it has ended") {
    HttpCheck http;
    http.reuse = true;
    std::atomic<int> requests = 0;
    const FaultServer server([&](Peer& p) {
        for (int i = 0; i < 2 && !p.read_until("\r\n\r\n").empty(); ++i) {
            ++requests; // before the response, which lets the test continue
            p.write("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
        }
        p.finish(); // a server that keeps connections for two requests
    });
    const std::vector<Observation> seen = looks(check_of(http), at_loopback(server.port()), 5);
    for (const Observation& o : seen) CHECK_SEEN(o, pass, ok);
    CHECK(requests == 5);
    CHECK(server.accepted() == 3);

    http.reuse = false;
    const FaultServer each(body(""));
    looks(check_of(http), at_loopback(each.port()), 3);
    CHECK(each.accepted() == 3);
}

TEST_CASE("https: our certificate is shown where one is wanted, and missed where it is not given") {
    const Authority authority;
    const Certificate server = authority.issue("shop.test", 86400 * 90),
                      ours = authority.issue("ns1.test", 3600);
    const auto directory =
        std::filesystem::temp_directory_path() / ("fairway-own-" + std::to_string(getpid()));
    std::filesystem::create_directory(directory);
    std::ofstream(directory / "cert.pem") << ours.cert_pem;
    std::ofstream(directory / "key.pem") << ours.key_pem;
    HttpCheck https;
    https.tls = true;
    https.tls_settings.ca_file = authority.file();
    TlsCheck tls{"", https.tls_settings, {"hello", "alive"}};
    const auto wants_one = [&](Peer& p) {
        if (!p.start_tls(server, authority.file())) return;
        const std::string request = p.read_some();
        p.write(request == "hello" ? "alive" : "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
    };
    CHECK_SEEN(against(https, wants_one), fail, tls_failure);
    CHECK_SEEN(against(tls, wants_one), fail, tls_failure);
    for (TlsSettings* t : {&https.tls_settings, &tls.tls_settings}) {
        t->cert_file = directory / "cert.pem";
        t->key_file = directory / "key.pem";
    }
    CHECK_SEEN(against(https, wants_one), pass, ok);
    CHECK_SEEN(against(tls, wants_one), pass, ok);
    std::filesystem::remove_all(directory);
    CHECK_SEEN(against(tls, wants_one), unknown, internal);
}

TEST_CASE("a certificate that ends soon is told beside the passing result, never as a failure") {
    const Authority authority;
    HttpCheck https;
    https.tls = true;
    https.tls_settings.ca_file = authority.file();
    const auto with = [&](long days) {
        return [c = authority.issue("shop.test", days * 86400 + 3600)](Peer& p) {
            if (!p.start_tls(c)) return;
            p.read_some();
            p.write("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
        };
    };
    const Observation soon_over = against(https, with(13));
    CHECK_SEEN(soon_over, pass, expiring_certificate);
    CHECK(soon_over.detail.find("the certificate expires in 13d") != std::string::npos);
    CHECK(soon_over.facts->certificate_ends.has_value());
    CHECK_SEEN(against(https, with(15)), pass, ok);
    CHECK_SEEN(against(TlsCheck{"", https.tls_settings, {}}, with(13)), pass, expiring_certificate);
    https.tls_settings.expiry_warning = 7 * 24h;
    CHECK_SEEN(against(https, with(13)), pass, ok);
}

TEST_CASE("TLS sessions are resumed where the server allows") {
    const Authority authority;
    const Certificate certificate = authority.issue("shop.test", 86400 * 90);
    HttpCheck https;
    https.tls = true;
    https.tls_settings.ca_file = authority.file();
    const TlsCheck tls{"", https.tls_settings, {}};
    for (const CheckKind& kind : {CheckKind(https), CheckKind(tls)}) {
        std::atomic<int> resumed = 0;
        {
            const FaultServer server([&](Peer& p) {
                if (!p.start_tls(certificate)) return;
                resumed += p.resumed();
                if (!p.read_some().empty()) p.write("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
                p.read_some();
                p.finish();
            });
            for (const Observation& o : looks(check_of(kind), at_loopback(server.port()), 3))
                CHECK_SEEN(o, pass, ok);
        } // its thread, which may be behind, has counted
        CHECK(resumed >= 1); // a ticket that comes after the look has ended is not waited for
        CHECK(resumed <= 2);
    }
}
