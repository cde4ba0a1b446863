// L20 for an active/passive service with a database and without `follow`: no client reaches a standby by
// accident.
#include "tests/sim/drill.hpp"

#include <algorithm>

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

std::string by_order(const std::string& order, const std::string& more = "") {
    return sites(2, {{"shop", ordered(order) + "stateful: db\n" + more}}, with_references);
}

policies::Severity severity_of(const Story& s, const std::string& id) {
    const auto alarms = s.report().alarms;
    const auto found = std::ranges::find(alarms, id, &policies::Alarm::id);
    return found == alarms.end() ? policies::Severity::info : found->severity;
}

} // namespace

TEST_CASE("L20: the first answer is beside the primary, unless the order asks for a healthy standby") {
    std::string yaml = by_order("west, east", hooks);
    bool first_fails = false;
    SUBCASE("Fairway would promote it") {}
    SUBCASE("there is no order") {
        yaml = sites_with(2, {"shop", "policy: active_passive\napplication: web\nstateful: db\n"},
                          "west: {addresses: [10.2.0.1]}\neast: {addresses: [10.1.0.1]}\n");
    }
    SUBCASE("the first site is unhealthy") {
        yaml = sites(3, {{"shop", ordered("eu, west, east") + "stateful: db\n"}});
        first_fails = true;
    }
    Drill s{yaml};
    if (s.database("west").role() == Role::primary)
        s.database("west").steps_down(), s.database("east").promote();
    if (first_fails) s.application("eu", saying::refused());
    s.runs(1min);
    CHECK(s.answers("shop") == "east");
    CHECK_FALSE(s.named("shop", "west", {}));
    CHECK_FALSE(s.alarm("only_standbys"));
}

TEST_CASE("L20: an order that prefers the standby decides the first answer, and pages nobody") {
    Drill s{by_order("west, east")};
    s.runs(1min);
    CHECK(s.answers("shop") == "west");
    CHECK_FALSE(s.named("shop", "east", {}));
    CHECK(severity_of(s, "only_standbys") == policies::Severity::warning);
    CHECK_FALSE(s.critical("shop"));
}

TEST_CASE(
    "L14: a served standby stays critical after a restart if it has been the primary, or is not first") {
    Drill s{by_order("east, west", "failover: {mode: automatic, after: 0s}\n")};
    s.runs(1min);
    SUBCASE("it has been the primary") { s.database("east").steps_down(), s.database("west").promote(); }
    SUBCASE("it is not first") { REQUIRE(s.failover("shop", "west").accepted); }
    s.runs(20s);
    s.restart(5min);
    s.runs(1min);
    CHECK(severity_of(s, "only_standbys") == policies::Severity::critical);
}

TEST_CASE("L20: a site with a silent database is not the first answer while another has passed") {
    Drill s{by_order("west, east")};
    s.target(db_west, saying::nothing());
    s.runs(1min);
    CHECK_FALSE(s.named("shop", "west", {}));
    CHECK(s.answers("shop") == "east");
}

TEST_CASE("L20: an application that has never passed beside the primary sends nobody to the standby") {
    for (const char* failover : {"approval", "automatic"}) {
        Drill s{by_order("east, west", std::string("failover: ") + failover + "\n")};
        s.target("10.1.0.1:8080", saying::refused());
        s.runs(1min);
        CHECK_FALSE(s.named("shop", "west", {}));
        CHECK(alarm_text(s, "approval").find("Nothing will be promoted") != std::string::npos);
        s.target_works("10.1.0.1:8080");
        s.runs(1min);
        CHECK(s.answers("shop") == "east");
        CHECK_FALSE(s.alarm("approval"));
    }
}

TEST_CASE("L20: without any primary a standby is served after 10 s, with an alarm") {
    Drill s{by_order("east, west")};
    s.database("east").crash();
    s.runs(9s);
    CHECK(s.report("shop").state == fairway::policies::ServiceStatus::undecided);
    s.runs(20s);
    CHECK(s.answers("shop") == "west");
    CHECK(severity_of(s, "only_standbys") == policies::Severity::warning);
    s.database("west").promote();
    s.runs(10s);
    CHECK_FALSE(s.alarm("only_standbys"));
}

TEST_CASE(
    "L14: a served standby is critical while the primary is elsewhere, unless the check accepts any role") {
    for (const bool accepts_any : {false, true}) {
        std::string yaml = by_order("east, west");
        if (accepts_any) yaml.insert(yaml.find("max_lag: 10s"), "role: any, ");
        Drill s{yaml};
        s.runs(1min);
        s.database("east").steps_down();
        s.database("west").promote();
        s.runs(20s);
        CHECK(s.answers("shop") == "east");
        CHECK((severity_of(s, "only_standbys") == policies::Severity::critical) == !accepts_any);
    }
}

TEST_CASE("L12: a stateful check without any result bypasses neither approval nor hooks") {
    Drill s{by_order("east, west", hooks)};
    for (const std::string& database : {db_east, db_west}) s.target(database, saying::about_us());
    s.runs(1min);
    REQUIRE(s.answers("shop") == "east");
    SUBCASE("the application fails") { s.target("10.1.0.1:8080", saying::refused()); }
    SUBCASE("it fails during a restart") {
        s.target("10.1.0.1:8080", saying::refused());
        s.restart(5min);
    }
    SUBCASE("the other database can be read first") {
        s.database("west").promote();
        s.target_works(db_west);
    }
    s.runs(2min);
    CHECK_FALSE(s.named("shop", "west", {}));
    CHECK(s.runbook().runs().empty());
}
