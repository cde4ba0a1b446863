// The shipped hooks, and what check-config reports about a runbook.
#include "config/load/hooks.hpp"
#include "tests/unit/config/fixture.hpp"

#include <doctest/doctest.h>

#include <filesystem>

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

TEST_CASE("`use` selects the five shipped hooks of a product, which exist, with their timeouts") {
    for (const std::string product : {"postgresql", "patroni", "mysql"}) {
        const Loaded l = with_services(database_service("shop", "{use: " + product + "}"));
        CHECK(l.told() == "");
        REQUIRE(l.model);
        const auto& hooks = l.model->services[0].hooks;
        CHECK(hooks.size() == 5);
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

TEST_CASE("an entry for the shipped failback hook has no effect, and one of the user's own has") {
    const auto hooks_with = [](const std::string& entry, bool has_effect) {
        const Loaded l = with_services(database_service("shop", "{use: mysql, failback: " + entry + "}"));
        INFO(entry, l.told());
        REQUIRE(l.model);
        CHECK(l.model->services[0].hooks.contains(Step::failback) == has_effect);
        CHECK((l.told().find("`failback` has no effect") == std::string::npos) == has_effect);
        return l.model->services[0].hooks;
    };
    const std::filesystem::path fence = hooks_with("{timeout: 120s}", false).at(Step::fence).exec[0];
    hooks_with("{exec: [" + (fence.parent_path() / "failback.sh").string() + "]}", false);
    hooks_with("{exec: [/bin/true]}", true);
}

TEST_CASE("a symbolic link does not hide that two databases share a settings file") {
    const Loaded links("", {{"shop.conf", ""}});
    std::filesystem::create_symlink(links.files.path("shop.conf"), links.files.path("crm.conf"));
    const auto hooks = [&](const char* file) {
        return "{use: mysql, sites: " + links.files.path(file) + "}";
    };
    const Loaded l = with_services(database_service("shop", hooks("shop.conf")) +
                                   database_service("crm", hooks("crm.conf"), 8));
    CHECK(l.told().find("Add `sites: FILE`") != std::string::npos);
}

TEST_CASE("hooks that name no program, an unknown product, and `sites` without `use` are refused") {
    for (const char* hooks : {"{use: mysql, prepare: {timeout: 5s}}", "{fence: {timeout: 5s}}",
                              "{use: oracle}", "{sites: shop.conf, fence: {exec: [/bin/true]}}"}) {
        INFO(hooks);
        CHECK_FALSE(with_services(database_service("shop", hooks)).model);
    }
}
