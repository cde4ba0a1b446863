// The shipped hooks, and what check-config reports about a runbook.
#include "config/load/hooks.hpp"
#include "tests/unit/config/fixture.hpp"

#include <doctest/doctest.h>

using namespace fairway;
using namespace fairway::load;
using Step = Hook::Step;

namespace {

std::string database_service(const std::string& name, const std::string& hooks, int host = 7,
                             const std::string& failover = "automatic") {
    const std::string last = std::to_string(host);
    return "  " + name +
           ".gtm.example.com:\n    policy: {type: active_passive, follow: primary}\n    failover: " +
           failover + "\n    hooks: " + hooks + "\n    application: web\n    stateful: db\n    endpoints:\n" +
           "      east: {addresses: [192.0.2.20], stateful: [10.1.0." + last + "]}\n" +
           "      west: {addresses: [198.51.100.20], stateful: [10.2.0." + last + "]}\n";
}

Loaded with_services(const std::string& services, const std::string& node = "{runbook: true}",
                     const std::string& database = "type: postgres, max_lag: 10s") {
    constexpr std::string_view plain = "type: postgres";
    std::string head = base;
    head.replace(head.find(plain), plain.size(), database);
    return Loaded(head + "node: " + node +
                      "\nself_doubt: {references: [\"tcp://203.0.113.9:53\"]}\nservices:\n" + services,
                  {{"postgresql/fence.sh", "#!/bin/sh\n"}, {"postgresql/promote.sh", "#!/bin/sh\n"}});
}

} // namespace

TEST_CASE("`use` selects the six shipped hooks of a product, which exist, with their timeouts") {
    for (const std::string product : {"postgresql", "patroni", "mysql"}) {
        const Loaded l = with_services(database_service("shop", "{use: " + product + "}"));
        CHECK(l.told() == "");
        REQUIRE(l.model);
        const auto& hooks = l.model->services[0].hooks;
        CHECK(hooks.size() == 6);
        CHECK(hooks.at(Step::fence).exec[0].ends_with("/libexec/fairway/" + product + "/fence.sh"));
        CHECK(hooks.at(Step::promote).timeout == 120s);
        CHECK(hooks.at(Step::rejoin).timeout == 600s);
        CHECK(hooks.at(Step::fence).environment.empty());
    }
}

TEST_CASE("a hook beside `use` overrides what it names") {
    const Loaded l = with_services(database_service(
        "shop", "{use: mysql, sites: shop.conf, fence: {timeout: 90s}, promote: {exec: [/bin/true]}, "
                "rejoin: {http: \"https://ops.example.com/\"}, prepare: {exec: [/bin/true]}}"));
    CHECK(l.told() == "");
    REQUIRE(l.model);
    const auto& hooks = l.model->services[0].hooks;
    CHECK(hooks.at(Step::fence).exec[0].ends_with("/mysql/fence.sh"));
    CHECK(hooks.at(Step::fence).timeout == 90s);
    CHECK(hooks.at(Step::promote).exec == std::vector<std::string>{"/bin/true"});
    CHECK(hooks.at(Step::promote).timeout == 120s);
    CHECK(hooks.at(Step::rejoin).exec.empty());
    CHECK(hooks.at(Step::prepare).timeout == 60s);
    CHECK(hooks.at(Step::promote).environment == std::vector{"FAIRWAY_MYSQL=" + l.files.path("shop.conf")});
}

TEST_CASE("hooks that name no program, an unknown product, and `sites` without `use` are refused") {
    for (const char* hooks : {"{use: mysql, prepare: {timeout: 5s}}", "{fence: {timeout: 5s}}",
                              "{use: oracle}", "{sites: shop.conf, fence: {exec: [/bin/true]}}"}) {
        INFO(hooks);
        CHECK_FALSE(with_services(database_service("shop", hooks)).model);
    }
}

TEST_CASE("two databases whose shipped hooks read one settings file get a warning") {
    const std::string shop = database_service("shop", "{use: postgresql}"),
                      warning = "read the same settings file";
    const auto warns = [&](const std::string& other) {
        return with_services(shop + other).told().find(warning) != std::string::npos;
    };
    CHECK(warns(database_service("crm", "{use: postgresql}", 8)));
    CHECK_FALSE(warns(database_service("crm", "{use: postgresql, sites: crm.conf}", 8)));
    CHECK_FALSE(warns(database_service("crm", "{use: postgresql}", 7)));
}

TEST_CASE("an explicit `runbook: false` leaves automatic failover to another name server") {
    const std::string shop = database_service("shop", "{use: postgresql}");
    const Loaded second = with_services(shop, "{datacenter: east, runbook: false}");
    CHECK(second.told() == "");
    REQUIRE(second.model);
    CHECK(second.model->services[0].hooks_run_elsewhere);
    CHECK_FALSE(with_services(shop).model->services[0].hooks_run_elsewhere);
    CHECK_FALSE(with_services(shop, "{datacenter: east}").model);

    // The only name server of a zone runs the hooks whatever `runbook` is.
    std::string alone = base + "node: {runbook: false}\nservices:\n" + shop;
    const std::string other = ", ns2: [198.51.100.53]";
    alone.erase(alone.find(other), other.size());
    CHECK_FALSE(Loaded(alone).model->services[0].hooks_run_elsewhere);
}

TEST_CASE("an automatic promotion without a required fence gets a warning") {
    const auto warns = [](const std::string& hooks, const std::string& failover = "automatic") {
        return with_services(database_service("shop", hooks, 7, failover))
                   .told()
                   .find("no required `fence`") != std::string::npos;
    };
    CHECK(warns("{promote: {exec: [/bin/true]}}"));
    CHECK(warns("{use: postgresql, fence: {required: false}}"));
    CHECK_FALSE(warns("{promote: {exec: [/bin/true]}}", "approval"));
    CHECK_FALSE(warns("{after_failover: {exec: [/bin/true]}}"));
}

TEST_CASE(
    "an order that ignores the role of its database gets a warning, unless the check says what it accepts") {
    const auto warns = [](const std::string& check, const std::string& policy = "active_passive") {
        const Loaded l(service("    policy: " + policy + "\n    application: web\n    stateful: " + check +
                               "\n" + two_sites));
        REQUIRE(l.model);
        return l.told().find("Add `follow: primary`") != std::string::npos;
    };
    CHECK(warns("db"));
    CHECK_FALSE(warns("db", "{type: active_passive, follow: primary}"));
    CHECK_FALSE(warns("db", "weighted"));
    for (const char* check : {"{type: postgres, role: any}", "{type: postgres, role: primary}",
                              "{type: etcd}", "{type: nats}", "{type: zookeeper}"})
        CHECK_FALSE(warns(check));
}

TEST_CASE("automatic failover without max_lag is a warning, because it is never ready") {
    const auto told = [](const std::string& failover) {
        return with_services(database_service("shop", "{use: postgresql}", 7, failover), "{runbook: true}",
                             "type: postgres")
            .told();
    };
    CHECK(told("automatic").find("warning: Automatic failover is never ready") != std::string::npos);
    CHECK(told("approval") == "");
}
