// Text as it comes: files that any program saved, and characters that nobody sees.
#include "config/encoding.hpp"
#include "config/fingerprint.hpp"
#include "config/json/value.hpp"
#include "config/message.hpp"
#include "config/system/text_file.hpp"
#include "config/text.hpp"
#include "tests/unit/config/fixture.hpp"

#include <doctest/doctest.h>

#include <random>

using namespace fairway;
using fairway::load::Folder;

namespace {

std::string in_utf16(std::string_view ascii, bool mark, bool big) {
    std::string out = !mark ? "" : big ? "\xfe\xff" : "\xff\xfe";
    for (const char c : ascii) out += big ? std::string{'\0', c} : std::string{c, '\0'};
    return out;
}

/// Any text, mostly of what is special in it.
std::string any_text(std::mt19937_64& rng) {
    constexpr std::string_view parts[] = {
        "a",  "\n", "\r\n", "\"", "\xc2\xa0", "\xe2\x80\xae", "\xf6", "\x1b",
        "\t", " ",  ",",    ";",  "\xc2\x9b", "\xed\xa0\x80", "=",    "\xf0\x9f\x98\x80"};
    std::string out;
    for (std::size_t n = rng() % 12; n; --n) out += parts[rng() % std::size(parts)];
    return out;
}

} // namespace

TEST_CASE("a text file says the same, whatever program saved it") {
    const Folder files;
    const std::string path = files.path("t");
    for (const char* content : {"one\ntwo\n", "\xef\xbb\xbfone\ntwo\n", "one\r\ntwo\r\n",
                                "\xef\xbb\xbfone \r\ntwo", "one\rtwo\r", "one\t\ntwo  "}) {
        CAPTURE(content);
        files.write("t", content);
        const TextFile file = read_text_file(path);
        REQUIRE(file.ok());
        std::string_view rest = file.text;
        CHECK(take_line(rest) == "one");
        CHECK(take_line(rest) == "two");
        CHECK_FALSE(take_line(rest));
    }
    files.write("t", "");
    CHECK(read_text_file(path).ok());
}

TEST_CASE("what is no text is named, and what is not there") {
    const Folder files;
    for (const bool mark : {true, false})
        for (const bool big : {true, false}) {
            files.write("t", in_utf16("one\n", mark, big));
            CHECK(read_text_file(files.path("t")).error.find("UTF-16") != std::string::npos);
        }
    CHECK(read_text_file(files.path("none")).error == "No such file or directory");
    CHECK(read_text_file(files.path("")).error == "Is a directory");
}

TEST_CASE("a secret is the first line of its file, without what nobody typed") {
    const Folder files;
    std::string why;
    for (const char* content : {"s3cret", "s3cret\n", "s3cret\r\n", "\xef\xbb\xbfs3cret \t\r\nmore"}) {
        files.write("t", content);
        CHECK(secret_in(files.path("t"), why) == "s3cret");
    }
    files.write("t", "s3cret\xc2\xa0\n");
    CHECK_FALSE(secret_in(files.path("t"), why));
    CHECK(why == "its first line has a no-break space (U+00A0), which is invisible");
}

TEST_CASE("what may be shown is UTF-8 without control characters, and turns nothing around") {
    CHECK(presentable("plain") == "plain");
    CHECK(presentable("nicht m\xf6glich") == "nicht m\xef\xbf\xbdglich");
    CHECK(presentable("Z\xc3\xbcrich\x1b[2J\x7f\xc2\x9b") == "Z\xc3\xbcrich?[2J??");
    CHECK(presentable("a\xe2\x80\xaetxt.exe") == "a\xef\xbf\xbdtxt.exe");
    CHECK(presentable("a\nb", "\n") == "a\nb");
    std::mt19937_64 rng(20261218);
    for (int i = 0; i < 20'000; ++i) {
        const std::string text = any_text(rng), shown = presentable(text);
        CAPTURE(text);
        REQUIRE(is_utf8(shown));
        REQUIRE(presentable(shown) == shown);
        for (const char c : shown) REQUIRE((c < 0 || c >= ' '));
        if (is_utf8(text) && is_ascii(text)) REQUIRE(shown.size() == text.size());
    }
}

TEST_CASE("characters are taken one by one, and put together they are the text again") {
    std::mt19937_64 rng(20261218);
    for (int i = 0; i < 20'000; ++i) {
        const std::string text = any_text(rng);
        std::string again;
        for (std::string_view rest = text; !rest.empty();) append_character(again, take_character(rest));
        REQUIRE((again == text || !is_utf8(text)));
    }
}

TEST_CASE("base64 matches the test vectors of RFC 4648, and rejects anything else") {
    const std::pair<std::string, std::string> vectors[] = {{"f", "Zg=="},
                                                           {"fo", "Zm8="},
                                                           {"foo", "Zm9v"},
                                                           {"foob", "Zm9vYg=="},
                                                           {"fooba", "Zm9vYmE="},
                                                           {"foobar", "Zm9vYmFy"},
                                                           {{"\xfb\xff\0", 3}, "+/8A"}};
    for (const auto& [bytes, text] : vectors) {
        CHECK(base64_encode(bytes) == text);
        CHECK(base64_decode(text) == bytes);
    }
    CHECK(base64_encode("").empty());
    for (const char* bad : {"", "Zg", "Zg=", "Z===", "====", "Zg==Zg==", "Zm9\n", "-_8A", "Zm9v\n\n\n\n",
                            "    Zm9v", "Zm9v----", "Z=9v", "Zg=\n"})
        CHECK_FALSE(base64_decode(bad));
}

TEST_CASE("percent-encoding keeps only the unreserved characters") {
    CHECK(percent_encode(std::string_view("text").substr(0, 0)).empty());
    CHECK(percent_encode("azAZ09-._~") == "azAZ09-._~");
    CHECK(percent_encode({"a b/%+\xc3\xa9\0", 9}) == "a%20b%2F%25%2B%C3%A9%00");
}

TEST_CASE("FNV-1a matches the reference values, and bytes are unsigned") {
    CHECK(Fnv32().add(std::string_view("foobar")).value == 0xbf9cf968);
    CHECK(Fnv64().add(std::string_view("foobar")).value == 0x85944171f73967e8);
    CHECK(Fnv64().add(std::string_view("\xff")).value == Fnv64().mix(255).value);
    CHECK(TextHash().add("a").add(1).value() == Fnv64().add(std::string_view("a\3771\377")).value);
}

TEST_CASE("JSON may be nested 100 levels deep, and brackets in strings do not count") {
    const auto nested = [](std::size_t n) { return std::string(n, '[') + R"("\"[{")" + std::string(n, ']'); };
    for (const auto parse : {JsonValue::parse, JsonValue::parse_sorted}) {
        CHECK(parse(nested(100)));
        CHECK_FALSE(parse(nested(101)));
        CHECK_FALSE(parse("{"));
    }
}

TEST_CASE("a JSON Pointer finds values of every type") {
    const std::string text = R"({"z":null,"a":[1,{"y":true,"x":"s"}]})";
    CHECK(JsonValue::parse(text)->keys() == std::vector<std::string>{"z", "a"});
    const JsonValue json = JsonValue::parse_sorted(text).value();
    CHECK(json.text_at("/z") == "null");
    CHECK(json.text_at("/a/1") == R"({"x":"s","y":true})");
    CHECK(json.find("/a")->text_at("/1/x") == "s");
    CHECK(json.size_at("/a") == 2);
    CHECK(json.size_at("/a/0") == 0);
    for (const char* nothing : {"a", "/b", "/a/2", "/a/x", "/a/99999999999999999999", "/~2"})
        CHECK_FALSE(json.find(nothing));
}

TEST_CASE("an argument of an offered command is one word for the shell") {
    CHECK(shell_word("shop.example.com") == "shop.example.com");
    CHECK(shell_word("*.example.com") == "'*.example.com'");
    CHECK(shell_word("a;b") == "'a;b'");
    CHECK(shell_word("$(id)") == "'$(id)'");
    CHECK(shell_word("it's") == R"('it'\''s')");
    CHECK(shell_word("") == "''");
}
