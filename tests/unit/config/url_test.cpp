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
