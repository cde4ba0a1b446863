// Keys that lose their effect beside another one, and limits that a file passes: it loads, with a warning.
#include "tests/unit/config/fixture.hpp"

#include <doctest/doctest.h>

using namespace fairway::load;

namespace {

std::string warnings(const std::string& yaml, const std::string& zone = "") {
    const Loaded loaded(
        yaml, {{"ca.pem", ""}, {"zone", "@ 60 SOA ns1 host 1 3600 600 86400 5\n@ 60 NS ns.test.\n" + zone}});
    INFO(loaded.told());
    REQUIRE(loaded.model);
    return loaded.told();
}

bool mentions(const std::string& text, const std::string& part) {
    return text.find(part) != std::string::npos;
}

std::string with_service(const std::string& keys) {
    return "zones: {example.com: {file: zone}}\ndatacenters: {a: {}, b: {}}\nchecks: {web: {type: http}}\n"
           "services: {www.example.com: {" +
           keys + "}}\n";
}

} // namespace

TEST_CASE("a key without effect is named together with the key that is the cause") {
    for (const auto& [keys, one, other] : std::vector<std::tuple<std::string, std::string, std::string>>{
             {"type: http, method: HEAD, body: ok", "`body`", "`method: HEAD`"},
             {"type: http, method: HEAD, json: {/a: b}", "`json`", "`method: HEAD`"},
             {"type: http, body: healthy, body_window: 3", "`body`", "`body_window`"},
             {"type: http, host: a.test, headers: {host: b.test}", "`host`", "`headers`"},
             {"type: http, headers: {accept: a, Accept: b}", "`headers`", "twice"},
             {"type: http, redirects: 1, status: 200-399", "`redirects`", "`status`"},
             {"type: http, reuse: true, proxy_protocol: true", "`reuse`", "`proxy_protocol`"},
             {"type: http, max_lag: 1s", "`max_lag`", "`facts.lag`"},
             {"type: http, role: primary", "`role`", "`facts.role`"},
             {"type: redis, mode: cluster, max_lag: 1s", "`max_lag`", "`mode: server`"},
             {"type: redis, sni: a.test", "`sni`", "`tls`"},
             {"type: https, tls: {mode: require, ca: ca.pem}", "`tls.ca`", "`tls.mode: require`"},
             {"type: mysql, tls: {mode: prefer, ca: ca.pem}", "`tls.ca`", "`tls.mode: prefer`"},
             {"type: prometheus, url: 'http://a.test', query: up, tls: verify-ca", "`tls`", "`url`"}}) {
        const std::string told = warnings("checks: {c: {" + keys + "}}\n");
        CHECK_MESSAGE((mentions(told, one) && mentions(told, other)), keys, told);
    }
    CHECK_FALSE(mentions(warnings("checks: {c: {type: postgres, tls: {ca: ca.pem}}}\n"), "no effect"));
}

TEST_CASE("the advice for an endpoint with targets leads to a check that runs") {
    const auto endpoint = [](const std::string& keys) {
        return with_service("policy: all, application: web, endpoints: {a: {targets: {web: [10.0.0.1]}, " +
                            keys + "}}");
    };
    const std::string advice = "addresses: [{address: 192.0.2.1, unchecked: true}]";
    CHECK(mentions(Loaded(endpoint("addresses: [192.0.2.1]")).told(), advice));
    const std::string ignored = warnings(endpoint("addresses: [192.0.2.1], unchecked: true"));
    CHECK((mentions(ignored, "`targets`") && mentions(ignored, advice)));
    CHECK_FALSE(mentions(warnings(endpoint(advice)), "unchecked"));
}

TEST_CASE("on_all_down with two datacenters needs references") {
    const std::string yaml = with_service(
        "policy: all, application: web, on_all_down: nodata, endpoints: {a: {addresses: [192.0.2.1]}, "
        "b: {addresses: [192.0.2.2]}}");
    CHECK(mentions(warnings(yaml), "`on_all_down` cannot apply"));
    CHECK_FALSE(
        mentions(warnings(yaml + "self_doubt: {references: ['tcp://192.0.2.9:53']}\n"), "on_all_down"));
}

TEST_CASE("more addresses or a longer CNAME chain than an answer has are reported") {
    for (const int over : {0, 1}) {
        std::string list, records, chain;
        for (int n = 0; n < 2300 + over; ++n) {
            const std::string address = "10.9." + std::to_string(n / 250) + "." + std::to_string(n % 250);
            list += address + ",";
            records += "many 60 A " + address + "\n";
        }
        for (int n = 0; n < 15 + over; ++n)
            chain += "c" + std::to_string(n) + " 60 CNAME c" + std::to_string(n + 1) + "\n";
        const std::string told = warnings(
            with_service("policy: all, unchecked: true, endpoints: {a: {addresses: [" + list + "]}}"),
            records + chain);
        INFO(told);
        CHECK(mentions(told, "ww.example.com has 2301 addresses") == (over == 1));
        CHECK(mentions(told, "any.example.com has 2301 addresses") == (over == 1));
        CHECK(mentions(told, "more than 16 names") == (over == 1));
    }
}

TEST_CASE("a refusal names its limit") {
    CHECK(mentions(Loaded("node: " + std::string(5000, '[')).told(), "nested too deeply: the limit is "));
    const Folder folder;
    const std::string huge = folder.write("fairway.yaml", "");
    std::filesystem::resize_file(huge, 600U << 20U); // a hole
    fairway::Diagnostics problems;
    CHECK_FALSE(load(huge, problems));
    CHECK(mentions(problems.to_string(), "larger than 512 MiB"));
}
