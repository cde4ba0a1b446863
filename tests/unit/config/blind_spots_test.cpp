// Warnings about configurations that pass a first test and fail later.
#include "tests/unit/config/fixture.hpp"

#include <doctest/doctest.h>

using namespace fairway;
using namespace fairway::load;

namespace {

bool warns(const std::string& yaml, const std::string& text) {
    const Loaded loaded(yaml, {{"secret", "x"}, {"map.csv", "30.0.0.0/24,east,10\n"}});
    INFO(loaded.told());
    REQUIRE(loaded.model);
    return loaded.told().find(text) != std::string::npos;
}

} // namespace

TEST_CASE("a latency service that can locate no client on the Internet gets a warning") {
    const std::string text = "no client on the Internet";
    const std::string policy = service("    policy: latency\n    application: web\n");
    const auto only = [](const std::string& network) {
        return "clients: {networks: {\"" + network + "\": {latitude: 50, longitude: 8}}}\n";
    };
    for (const char* network : {"10.1.0.0/16", "fd00::/8", "203.0.113.0/24"})
        CHECK(warns(policy + two_sites + only(network), text));
    for (const char* network : {"30.0.0.0/24", "0.0.0.0/0", "2a00::/16"})
        CHECK_FALSE(warns(policy + two_sites + only(network), text));
    CHECK_FALSE(warns(policy + two_sites + "clients: {latency: map.csv}\n", text));
    const std::string intranet =
        "    endpoints: {east: {addresses: [10.1.0.1]}, west: {addresses: [10.2.0.1]}}\n";
    CHECK_FALSE(warns(policy + intranet + only("10.1.0.0/16"), text));
}

TEST_CASE("a pod that alone checks its own cluster gets a warning") {
    const auto watching = [](const std::string& datacenter, const std::string& host) {
        return service("    policy: weighted\n    application: web\n" + two_sites) + "kubernetes: {" +
               datacenter + ": {server: \"https://" + host + "\", token_file: secret}}\n";
    };
    CHECK(warns(watching("east", "kubernetes.default.svc"), "in a pod in east"));
    CHECK_FALSE(warns(watching("east", "api.east.example.com"), "in a pod"));
    CHECK_FALSE(warns(watching("eu", "kubernetes.default.svc"), "in a pod"));
}

TEST_CASE("the default superuser of Cassandra gets a warning") {
    CHECK(warns("checks: {db: {type: cassandra, user: cassandra, password_file: secret, tls: off}}\n",
                "at QUORUM"));
    CHECK_FALSE(warns("checks: {db: {type: cassandra, user: fairway, password_file: secret, tls: off}}\n",
                      "at QUORUM"));
}

TEST_CASE("`max_failure_rate` beside hooks gets a warning, and none beside a store") {
    const std::string keys =
        "    policy: weighted\n    application: {type: http, max_failure_rate: 20%}\n" + two_sites;
    const std::string store = "    consistency: eventual\n    stateful: {type: redis, role: any}\n";
    const std::string hooked =
        "    policy: active_passive\n    application: {type: http, max_failure_rate: 20%}\n"
        "    hooks: {after_failover: {exec: [/bin/true]}}\n";
    CHECK(warns(service(hooked + two_sites), "has no effect on shop.gtm.example.com"));
    CHECK_FALSE(warns(service(keys + store), "has no effect"));
}

TEST_CASE("an endpoint that replaces the targets of its template gets a warning") {
    const std::string common = "templates:\n  common:\n    policy: weighted\n    application: {all: [web, "
                               "{name: uplink, type: tcp, port: 179}]}\n"
                               "    endpoints: {east: {targets: {uplink: [192.0.2.254]}}}\n";
    const auto with_east = [&](const std::string& more) {
        return service("    use: common\n    endpoints: {east: {addresses: [192.0.2.1]" + more + "}}\n") +
               common;
    };
    CHECK(warns(with_east(""), "`uplink` probes the service's own addresses in east"));
    CHECK_FALSE(warns(with_east(", targets: {uplink: [192.0.2.254]}"), "own addresses"));
}

TEST_CASE("two datacenters of a latency service in one place get a warning") {
    const auto with_west_at = [](const std::string& latitude) {
        std::string yaml = service("    policy: latency\n    application: web\n" + two_sites);
        const auto place = [&](const std::string& region, const std::string& at) {
            yaml.insert(yaml.find("region: " + region), "latitude: " + at + ", longitude: 8, ");
        };
        place("us-east", "50");
        place("us-west", latitude);
        return yaml;
    };
    CHECK(warns(with_west_at("50"), "east and west have the same coordinates"));
    CHECK_FALSE(warns(with_west_at("51"), "same coordinates"));
}
