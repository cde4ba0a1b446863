// Messages about the mistakes of a first configuration.
#include "tests/unit/config/fixture.hpp"

#include <doctest/doctest.h>

using namespace fairway;
using namespace fairway::load;

namespace {

/// What is reported about a small file in which `from` is replaced.
std::string told_with(const std::string& from, const std::string& to) {
    std::string text = R"(
zones: {gtm.example.com: {nameservers: {ns1: [192.0.2.53], ns2: [198.51.100.53]}}}
self_doubt: {references: ["tcp://203.0.113.9:53"]}
datacenters: {east: {}, west: {}}
checks: {web: {type: http, port: 80}}
services:
  www.gtm.example.com:
    policy: active_passive
    application: web
    endpoints: {east: {addresses: [192.0.2.10]}, west: {addresses: [198.51.100.10]}}
)";
    const std::size_t at = text.find(from);
    REQUIRE(at != std::string::npos);
    return Loaded(text.replace(at, from.size(), to)).told();
}

} // namespace

TEST_CASE("a message about a first configuration names what works") {
    struct Row {
        std::string from, to, expected;
    };
    const Row rows[] = {
        {"application: web", "", "`application: web`"},
        {"application: web", "check: web", "names its checks in `application`"},
        {"[192.0.2.10]", "[lb.example.net]", "`alias: lb.example.net.`"},
        {"port: 80", "url: /healthz", "`path: /healthz`"},
        {"port: 80", "expect: 200", "`status: 200`"},
        {"{east: {}, west: {}}", "[east, west]", "Example: `datacenters: {east: {}, west: {}}`"},
        {"{addresses: [192.0.2.10]}", "192.0.2.10", "Example: `NAME: {addresses: [192.0.2.10]}`"},
        {"port: 80", "host: \"https://www.example.com/\"", "warning: `host` is sent as the Host header"},
        {"port: 80", "port: 443", "Use `type: https`"},
        {"203.0.113.9:53", "192.0.2.10:80", "192.0.2.10 is also a target in east"},
        {"53]}}}", "53]}, records: [a CNAME b, b CNAME a]}}", "is a loop"},
    };
    for (const Row& row : rows) {
        const std::string told = told_with(row.from, row.to);
        CHECK_MESSAGE(told.find(row.expected) != std::string::npos, told);
    }
}

TEST_CASE("an unknown key of a check lists the keys of its type") {
    const std::string told = told_with("port: 80", "healthcheck: true");
    CHECK(told.find("body_regex") != std::string::npos);
    CHECK(told.find("password_file") == std::string::npos);
}

TEST_CASE("both `auto` and `automatic` are accepted, and compound durations") {
    CHECK(told_with("port: 80", "interval: 1m30s, timeout: 0.5s") == "");
    CHECK(told_with("policy: active_passive",
                    "policy: active_passive\n    failover: auto\n    failback: automatic") == "");
}
