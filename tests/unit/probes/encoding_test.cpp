// Bodies that a web server has compressed are looked into as browsers see them.
#include "probes/glue/encoding.hpp"
#include "tests/unit/probes/once.hpp"

#include <array>
#include <random>
#include <zlib.h>

using namespace fairway;
using namespace fairway::probes;
using namespace fairway::testing;

namespace {

constexpr int gzip = MAX_WBITS + 16, zlib = MAX_WBITS, bare = -MAX_WBITS;

std::string compressed(const std::string& text, int window) {
    z_stream z{};
    REQUIRE(deflateInit2(&z, 6, Z_DEFLATED, window, 8, Z_DEFAULT_STRATEGY) == Z_OK);
    std::string out(deflateBound(&z, text.size()) + 32, '\0');
    z.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(text.data()));
    z.avail_in = static_cast<uInt>(text.size());
    z.next_out = reinterpret_cast<Bytef*>(out.data());
    z.avail_out = static_cast<uInt>(out.size());
    REQUIRE(deflate(&z, Z_FINISH) == Z_STREAM_END);
    out.resize(z.total_out);
    deflateEnd(&z);
    return out;
}

/// "alive" in a meta-block that is not compressed, and the empty last one (RFC 7932 section 9.2).
const std::string brotli = std::string("\x40\x00\x10", 3) + "alive\x03";

Observation seen(const std::string& encoding, const std::string& body, std::size_t window = 65536) {
    HttpCheck check;
    check.body = "alive";
    check.body_window = window;
    return against(check, [&](Peer& p) {
        p.read_until("\r\n\r\n");
        p.write("HTTP/1.1 200 OK\r\nContent-Encoding: " + encoding +
                "\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body);
        p.ended();
    });
}

std::string any_text(std::mt19937_64& rng) {
    std::string text;
    for (std::size_t n = rng() % 3000; n; --n) text += "etaoin\n"[rng() % 7];
    return text;
}

} // namespace

TEST_CASE("a text is found in a compressed body") {
    CHECK_SEEN(seen("gzip", compressed("I am alive", gzip)), pass, ok);
    CHECK_SEEN(seen("GZIP", compressed("I am alive", gzip)), pass, ok);
    CHECK_SEEN(seen("deflate", compressed("I am alive", zlib)), pass, ok);
    CHECK_SEEN(seen("deflate", compressed("I am alive", bare)), pass, ok);
    CHECK_SEEN(seen("br", brotli), pass, ok);
    CHECK_SEEN(seen("gzip", compressed("I am dead", gzip)), fail, body_mismatch);
}

TEST_CASE("a text is found in a body with a compressing transfer coding") {
    HttpCheck check;
    check.body = "alive";
    const auto serve = [](Peer& p) {
        p.read_until("\r\n\r\n");
        p.write("HTTP/1.1 200 OK\r\nTransfer-Encoding: gzip\r\n\r\n" + compressed("I am alive", gzip));
        p.finish();
    };
    CHECK_SEEN(against(check, serve), pass, ok);
}

TEST_CASE("a body that cannot be decoded is looked at as it came, and the message names its encoding") {
    CHECK_SEEN(seen("utf-8", "I am alive"), pass, ok); // a header that means nothing
    const Observation zstd = seen("zstd", "\x28\xb5\x2f\xfd");
    CHECK_SEEN(zstd, fail, body_mismatch);
    CHECK(zstd.detail.find("its encoding is zstd") != std::string::npos);
}

TEST_CASE("what was compressed comes back, as far as it has come and there is room") {
    std::mt19937_64 rng(20261222);
    for (int i = 0; i < 500; ++i) {
        const std::string text = any_text(rng);
        const int window = std::array{gzip, zlib, bare}[rng() % 3];
        const std::string body = compressed(text, window);
        const std::string_view encoding = window == gzip ? "gzip" : "deflate";
        const Decoded whole = decode(body, encoding, 65536);
        REQUIRE((whole.ok && !whole.cut && whole.body == text));
        const std::size_t limit = rng() % 100;
        const Decoded limited = decode(body, encoding, limit);
        REQUIRE(limited.body == text.substr(0, limit));
        REQUIRE(limited.cut == (text.size() > limit));
        if (window == bare) continue; // without a head the first octets may be any
        const Decoded part = decode(std::string_view(body).substr(0, rng() % body.size()), encoding, 65536);
        REQUIRE(text.starts_with(part.body));
    }
}

TEST_CASE("any octets are decoded within the limit or refused") {
    std::mt19937_64 rng(20261222);
    for (int i = 0; i < 3000; ++i) {
        std::string octets = i % 2 ? compressed(any_text(rng), gzip) : brotli;
        for (std::size_t n = 1 + rng() % 8; n; --n) octets[rng() % octets.size()] = static_cast<char>(rng());
        for (const char* encoding : {"gzip", "deflate", "br"})
            REQUIRE(decode(octets, encoding, 100).body.size() <= 100);
    }
}

TEST_CASE("a plain body that is labelled as compressed, and one of several gzip members, are read as meant") {
    for (const char* encoding : {"gzip", "deflate", "br"})
        for (const char* plain : {R"({"status":"alive"})", "alive", "80% alive", "{alive"})
            CHECK_SEEN(seen(encoding, plain), pass, ok);
    CHECK_SEEN(seen("gzip", compressed("I am al", gzip) + compressed("ive", gzip)), pass, ok);
}
