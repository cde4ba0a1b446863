// The shortcuts for large JSON texts agree with the library.
#include "config/json/prune.hpp"
#include "daemon/json/parts.hpp"
#include "daemon/json/writer.hpp"

#include <doctest/doctest.h>

#include <cmath>

using namespace fairway;
using fairway::daemon::JsonWriter;
using fairway::daemon::parts::dump;

namespace {

std::string without_x_and_b_of_a(std::string_view text) {
    return pruned_json(text, [](std::string_view parent, std::string_view name) {
        return name != "x" && !(parent == "a" && name == "b");
    });
}

} // namespace

TEST_CASE("the JSON writer writes every byte and number as the library does") {
    for (int byte = 0; byte < 256; ++byte)
        for (const char* before : {"", "a", "\xc3", "\xe2\x81", "\"\u2062\\\u2063"}) {
            const std::string text = before + std::string(1, static_cast<char>(byte));
            CHECK(JsonWriter().open('{').field(text, text).close('}').take() == dump({{text, text}}));
        }
    for (const double number : {0.0, -0.0, 1.0, 2.0, 0.1, 1e-7, 1e300, HUGE_VAL, std::nan("")})
        CHECK(JsonWriter().value(number).take() == dump(number));
}

TEST_CASE("a stored record is written as it was read") {
    const std::string text =
        R"({"service":"a","b":[[],{},[null,true],{"c":-1}],"d":18446744073709551615,"e":0.5,"f":"\n"})";
    CHECK(fairway::daemon::to_json(fairway::daemon::service_record(text).value()) == text);
}

TEST_CASE("pruning removes fields at any position, and nothing else") {
    const std::pair<std::string_view, std::string_view> rows[]{
        {R"({"x":1})", "{}"},
        {R"({"x":1,"x":2,"b":"x","x":[],"c":["x","x"],"x":null})", R"({"b":"x","c":["x","x"]})"},
        {R"({"x":{"b":["}],\"","\\"]},"c":"\"x\": 1"})", R"({"c":"\"x\": 1"})"},
        {R"({"a":[{"b":1,"c":{"b":2}},{"c":3,"b":4}],"b":5})", R"({"a":[{"c":{"b":2}},{"c":3}],"b":5})"},
        {"{ \"x\" : 1 ,\n \"b\" : \"x\" , \"x\" : 2 }", R"({"b":"x"})"}};
    for (const auto& row : rows) {
        CHECK(without_x_and_b_of_a(row.first) == row.second);
        for (std::size_t length = 0; length < row.first.size(); ++length)
            CHECK(parse_json(without_x_and_b_of_a(row.first.substr(0, length))).is_discarded());
    }
}

TEST_CASE("pruning accepts any short sequence of JSON's special characters") {
    constexpr std::string_view alphabet = R"({}[",:\x)";
    for (unsigned code = 0; code < 1U << 15; ++code) {
        std::string text;
        for (unsigned shift = 0; shift < 15; shift += 3) text += alphabet[code >> shift & 7];
        REQUIRE(without_x_and_b_of_a(text).size() <= text.size());
    }
}
