// L15: a database has one followed site and one switch at a time, whichever service began it.
#include "tests/sim/drill.hpp"

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

/// Services by their keys whose endpoints, and so their databases, are the same.
std::string on_one_database(int count, std::initializer_list<Named> services, const std::string& top = "") {
    return sites(count, services, top);
}

const std::string only_database = "policy: {type: active_passive, follow: primary}\nstateful: db\n";

} // namespace

TEST_CASE("L15: a service that waits for approval does not hold back another that fails over by itself") {
    for (const bool approval_first : {true, false}) {
        CAPTURE(approval_first);
        Drill s{on_one_database(2, {{"cart", approval_first ? by_approval : automatic},
                                    {"shop", approval_first ? automatic : by_approval}})};
        s.runs(1min);
        s.kill("east");
        s.runs(2min);
        CHECK(s.runbook().text() == "fence east, promote west");
        CHECK(s.answers("cart") == "west");
        CHECK(s.answers("shop") == "west");
        CHECK(s.waiting_switch("cart").empty());
        CHECK(s.waiting_switch("shop").empty());
    }
}

TEST_CASE("L15: persons who move two services of one database to different sites promote one standby") {
    Drill s{on_one_database(3, {{"cart", by_approval}, {"shop", by_approval}})};
    s.runs(1min);
    REQUIRE(s.failover("cart", "west").accepted);
    const auto second = s.failover("shop", "eu");
    CHECK_FALSE(second.accepted);
    CHECK(second.message.find("cart.gtm.example.com") != std::string::npos);
    s.runs(2min);
    CHECK(s.runbook().text() == "fence east, promote west");
    CHECK(s.answers("cart") == "west");
    CHECK(s.answers("shop") == "west");
    CHECK(s.count(Change::two_primaries) == 0);
}

TEST_CASE("L15: nor does an approval beside a switch of the other service") {
    Drill s{on_one_database(3, {{"cart", by_approval}, {"shop", by_approval}})};
    s.program(Hook::Step::fence).takes = 8s;
    s.runs(1min);
    s.kill("east");
    s.runs(1min);
    const auto waits = s.waiting_switch("cart").empty() ? s.waiting_switch("shop") : s.waiting_switch("cart");
    const auto other = s.waiting_switch("cart").empty() ? "cart" : "shop";
    REQUIRE_FALSE(waits.empty());
    REQUIRE(s.failover(other, "eu").accepted);
    s.runs(1s);
    CHECK_FALSE(s.approve(waits).accepted);
    s.runs(2min);
    CHECK(s.runbook().text() == "fence east, promote eu");
    CHECK(s.answers("cart") == "eu");
    CHECK(s.answers("shop") == "eu");
}

TEST_CASE("L15: the application of one service is down, and another uses the database without having one") {
    Drill s{on_one_database(2, {{"reports", only_database}, {"shop", automatic}})};
    s.runs(1min);
    s.application("east", saying::status(503));
    s.runs(1h);
    CHECK(s.runbook().runs().empty()); // it serves whoever uses `reports`
    CHECK(s.answers("reports") == "east");
    CHECK_FALSE(s.waiting_switch("shop").empty());
}

TEST_CASE("L15: what is looked at is what counts, not the check that looks") {
    // by two accounts, and the product has no name for its system
    const std::string other =
        "  db2: {type: postgres, port: 5432, user: cart, dbname: postgres, max_lag: 10s}\n";
    std::string yaml = on_one_database(3, {{"cart", automatic}, {"shop", automatic}});
    yaml.insert(yaml.find("  db:"), other);
    yaml.replace(yaml.find("stateful: db"), 12, "stateful: db2");
    Drill s{yaml};
    const Facts primary{.role = Role::primary, .lag = 0s}, standby{.role = Role::standby, .lag = 0s};
    s.target("10.1.0.1:5432", Sight{.facts = primary});
    for (auto* t : {"10.2.0.1:5432", "10.3.0.1:5432"}) s.target(t, Sight{.facts = standby});
    s.runs(1min);
    REQUIRE(s.failover("cart", "west").accepted);
    CHECK_FALSE(s.failover("shop", "eu").accepted);
}

TEST_CASE("L15: a person's word on one service of a database is a word on all") {
    Drill s{on_one_database(2, {{"cart", follow}, {"shop", follow}})};
    s.runs(1min);
    s.database("west").another_system("1234");
    s.database("west").promote_to(9);
    s.database("east").crash();
    s.runs(2min);
    REQUIRE(s.answers("shop") == "east");
    REQUIRE(s.failover("shop", "west", true).accepted);
    s.runs(10s);
    CHECK(s.answers("shop") == "west");
    CHECK(s.answers("cart") == "west");
}

TEST_CASE("L15: what one service sees of its database, another that cannot read it goes by") {
    // two ways to the same servers, and a product without epochs
    const std::string shop =
        "  shop.gtm.example.com:\n    policy: {type: active_passive, follow: primary}\n"
        "    application: web\n    stateful: db\n"
        "    endpoints: {east: {addresses: [10.1.0.2]}, west: {addresses: [10.2.0.2]}}\n";
    Drill s{sites(2, {{"cart", follow}}) + shop};
    const Sight primary{.facts = {.role = Role::primary, .system = "s"}},
        standby{.facts = {.role = Role::standby, .system = "s"}};
    for (auto* t : {"10.1.0.1:5432", "10.1.0.2:5432"}) s.target(t, primary);
    for (auto* t : {"10.2.0.1:5432", "10.2.0.2:5432"}) s.target(t, standby);
    s.runs(1min);
    REQUIRE(s.answers("shop") == "east");
    s.target("10.1.0.2:5432", saying::about_us());
    s.runs(10min);
    // when others switch over
    s.target("10.1.0.1:5432", standby);
    for (auto* t : {"10.2.0.1:5432", "10.2.0.2:5432"}) s.target(t, primary);
    s.runs(10s);
    CHECK(s.answers("cart") == "west");
    CHECK(s.answers("shop") == "west");
}
