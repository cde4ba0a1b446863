// What check-config says beforehand of a runbook that could not start by itself (L15).
#include "tests/unit/config/fixture.hpp"

#include <doctest/doctest.h>

#include <string>

using namespace fairway;
using namespace fairway::load;

namespace {

const std::string checks =
    "zones: {example.com: {nameservers: {ns1: [192.0.2.53]}}}\n"

    "checks:\n  web: {type: http, port: 8080}\n  db: {type: postgres, port: 5432, max_lag: 10s}\n";

/// Two services that follow the primary, with an endpoint in each of these sites.
std::string two_services(const std::string& sites, const std::string& top,
                         const std::string& databases_of_second) {
    const std::string keys =
        "    policy: {type: active_passive, follow: primary}\n    failover: automatic\n"
        "    hooks: {fence: {exec: [/bin/true]}, promote: {exec: [/bin/true]}}\n    application: web\n"
        "    stateful: db\n";
    return top + checks + "datacenters: {" + sites + "}\nservices:\n  shop.example.com:\n" + keys +
           "    endpoints: {east: {addresses: [192.0.2.1]}, west: {addresses: [198.51.100.1]}}\n  "
           "cart.example.com:\n" +
           keys + "    endpoints: {east: {addresses: [192.0.2.2]" + databases_of_second +
           "}, west: {addresses: [198.51.100.2]}}\n";
}

bool told(const std::string& yaml, const std::string& text) {
    const Loaded l(yaml);
    INFO(l.told());
    REQUIRE(l.model);
    return l.told().find(text) != std::string::npos;
}

} // namespace

TEST_CASE("L15: the advice for services that use one database leads to a file without it") {
    const auto service = [](const std::string& name, const std::string& hook, const std::string& west) {
        return "  " + name + ".example.com:\n    policy: {type: active_passive, follow: primary}\n" +
               (hook.empty() ? "" : "    hooks: {promote: {exec: [" + hook + "]}}\n") +
               "    application: web\n    stateful: db\n" +
               "    endpoints: {east: {addresses: [192.0.2.1]}, west: {addresses: [" + west + "]}}\n";
    };
    const auto file = [&](const std::string& shop, const std::string& cart,
                          const std::string& west_of_cart = "198.51.100.1") {
        return checks + "datacenters: {east: {}, west: {}}\nservices:\n" +
               service("shop", shop, "198.51.100.1") + service("cart", cart, west_of_cart);
    };
    const std::string shared = "use the same database";
    const std::string group = "groups: {both: {services: [shop.example.com, cart.example.com]}}\n";
    for (const std::string& yaml : {file("/bin/true", ""), file("", "/bin/true"), file("", "")}) {
        CHECK(told(yaml, "Put them into a group"));
        CHECK_FALSE(told(yaml + group, shared));
    }
    CHECK(told(file("/bin/true", "/bin/false"), "Give them the same `hooks`"));
    CHECK_FALSE(told(file("/bin/true", "/bin/true"), shared));
    // A group would refuse each of these.
    CHECK_FALSE(told(file("/bin/true", "", "198.51.100.2"), shared));
    CHECK_FALSE(told(file("", "/bin/true") + service("blog", "/bin/true", "198.51.100.1"), shared));
    CHECK_FALSE(told(two_services("east: {}, west: {}", "", ""), shared));
}

TEST_CASE("L21: two sites with one address, or one database, are named: a line was copied") {
    const auto shop = [](const std::string& west) {
        return checks + "datacenters: {east: {}, west: {}}\nservices:\n  shop.example.com:\n" +
               "    policy: {type: active_passive, follow: primary}\n    application: web\n    stateful: "
               "db\n" +
               "    endpoints: {east: {addresses: [192.0.2.1], targets: {db: [10.1.0.7]}}, west: {" + west +
               "}}\n";
    };
    const std::string text = "neither can take over for the other";
    CHECK(told(shop("addresses: [192.0.2.1], targets: {db: [10.2.0.7]}"),
               "the same address 192.0.2.1. If it fails, " + text));
    CHECK(told(shop("addresses: [192.0.2.2], targets: {db: [10.1.0.7]}"), "the same database 10.1.0.7:5432"));
    CHECK_FALSE(told(shop("addresses: [192.0.2.2], targets: {db: [10.2.0.7]}"), text));
}
