// The shortcuts for large JSON texts agree with the library.
#include "daemon/json/parts.hpp"
#include "daemon/json/writer.hpp"

#include <doctest/doctest.h>

#include <cmath>

using namespace fairway;
using fairway::daemon::JsonWriter;
using fairway::daemon::parts::dump;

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

TEST_CASE("a view of the status has one service, or a summary of all") {
    policies::Report r;
    r.services = {{.name = "a.test", .endpoints = {{.datacenter = "east"}, {.datacenter = "west"}}},
                  {.name = "b.test"}};
    r.services[0].endpoints[1].in_plan = true;
    r.members.resize(2);
    r.members[0].services = {"b.test"};
    r.members[1].services = {"a.test", "b.test"};
    const auto whole = parse_json(daemon::to_json(r));

    const auto one = parse_json(daemon::to_json(r, {.service = "a.test"}));
    CHECK(one["services"].dump() == "[" + whole["services"][0].dump() + "]");
    CHECK(one["members"].dump() == "[" + whole["members"][1].dump() + "]");

    const auto summary = parse_json(daemon::to_json(r, {.summary = true}));
    CHECK(summary["services"].size() == 2);
    CHECK(summary["services"][0]["state"] == whole["services"][0]["state"]);
    CHECK(summary["services"][0]["endpoints"].dump() == R"([{"datacenter":"west","in_plan":true}])");
    CHECK(summary["members"].empty());
}
