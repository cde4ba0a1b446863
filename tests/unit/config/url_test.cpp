// URLs, and which of them may receive a secret.
#include "config/url.hpp"
#include "tests/unit/config/fixture.hpp"

#include <doctest/doctest.h>

using namespace fairway;
using namespace fairway::load;

TEST_CASE("a URL is split into its parts") {
    const Url full = Url::parse("HTTPS://[2001:db8::1]:8443/a/../b?c=d#e").value_or(Url{});
    CHECK(full.uses_tls());
    CHECK(full.host == "2001:db8::1");
    CHECK(full.authority() == "[2001:db8::1]:8443");
    CHECK(full.target() == "/a/../b?c=d");

    const Url bare = Url::parse("http://pager.example.com").value_or(Url{});
    CHECK(bare.port == 80);
    CHECK(bare.authority() == "pager.example.com");
    CHECK(bare.target() == "/");

    CHECK(Url::parse("https://a.example:443").value_or(Url{}).has_port);
    CHECK(Url::parse("https://me@a.example/").value_or(Url{}).has_user);
    CHECK_FALSE(Url::parse("https://a.example/me@there").value_or(Url{.has_user = true}).has_user);
    CHECK(Url::parse_proxy("proxy.example:3128").value_or(Url{}).port == 3128);
    CHECK(Url::parse_proxy("socks5://proxy.example").value_or(Url{}).scheme == "socks5");
}

TEST_CASE("only a valid http or https URL is parsed") {
    for (const std::string text : {"", "a.example", "ftp://a.example/", "file:///etc/hosts", "http://",
                                   "http://a.example:65536/", "http://a.example/a b", "http://[::1"})
        CHECK_MESSAGE(!Url::parse(text), text);
    CHECK_FALSE(Url::parse(std::string("http://a") + '\0' + ".example"));
}

TEST_CASE("the host of an alert target omits the secret parts of its URL") {
    CHECK(AlertTarget{.url = "https://chat.example:8443/secret?key=secret"}.host() == "chat.example:8443");
    CHECK(AlertTarget{.url = "https://chat.example?key=secret"}.host() == "chat.example");
}

TEST_CASE("a token or a hook request is sent in clear text only to a loopback address") {
    const std::map<std::string, bool> accepted{
        {"https://pager.example.com/", true},
        {"http://127.0.0.1:9093/", true},
        {"http://127.8.9.10", true},
        {"http://[::1]:9093/", true},
        {"http://localhost:9093", true},
        {"http://localhost/", true},
        {"http://pager.example.com/", false},
        {"http://127.example.com", false},
        {"http://127.0.0.1.example.com/", false},
        {"http://127.0.0.256/", false},
        {"http://127.0.0.1@evil.example", false},
        {"http://127.0.0.1:80@evil.example/", false},
        {"http://localhost:80@evil.example/", false},
        {"http://[::1]@evil.example/", false},
        {"http://[::1].example.com/", false},
        {"http://localhost.example.com", false},
        {"http://evil.example#@127.0.0.1/", false},
        {"http://evil.example?@127.0.0.1/", false},
    };
    for (const auto& row : accepted) {
        const std::string url = "'" + row.first + "'";
        const std::string target = "[{url: " + url + ", token: token}]}\n";
        const std::string hook = "    policy: {type: active_passive, follow: primary}\n    stateful: db\n" +
                                 two_sites + "    hooks: {fence: {http: " + url +
                                 "}, promote: {http: " + url + "}}\n";
        for (const std::string& yaml :
             {base + "alerts: {webhooks: " + target, base + "alerts: {alertmanager: " + target,
              service(hook) + "node: {runbook: true}\n"}) {
            const Loaded l(yaml, {{"token", "secret"}});
            INFO(yaml, l.told());
            CHECK(static_cast<bool>(l.model) == row.second);
        }
    }
}
