// Targets that fail without changing an answer, and what a page may say of a service that has not moved.
#include "tests/sim/drill.hpp"

using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

std::string four_addresses() {
    return sites_with(
        2, {"www", ordered("east, west")},
        "east: {addresses: [10.1.0.1, 10.1.0.2, 10.1.0.3, 10.1.0.4]}\nwest: {addresses: [10.2.0.1]}");
}

bool would_page(const Story& s) {
    return std::ranges::any_of(s.report().incidents, [](const auto& i) {
        return !i.planned && !i.quiet && i.severity > fairway::policies::Severity::info;
    });
}

} // namespace

TEST_CASE("a dead address is a warning, and pages after ten minutes or with more than half") {
    for (const bool most : {false, true}) {
        Drill s{four_addresses()};
        s.runs(30s);
        for (const char* address : {"10.1.0.1:8080", "10.1.0.2:8080"}) s.target(address, saying::refused());
        s.runs(20s);
        CHECK(alarm_text(s, "dead_address") ==
              "2 of the 4 addresses in east are unhealthy: 10.1.0.1 and 10.1.0.2.");
        CHECK_FALSE(would_page(s));
        if (most) s.target("10.1.0.3:8080", saying::refused());
        s.runs(most ? 20s : 10min);
        CHECK(would_page(s));
        CHECK(s.answers("www") == "east");
        REQUIRE(s.command(fairway::policies::SetOverride{.scope = {"", "east"}, .reason = "work"}).accepted);
        s.runs(5s);
        CHECK_FALSE(would_page(s));
    }
}

TEST_CASE("a dead member of a working store is named at once, and pages after ten minutes") {
    Drill s{sites_with(
        2, {"www", weighted + "stateful: db\n"},
        "east: {addresses: [10.1.0.1], targets: {db: [10.1.0.7, 10.1.0.8]}}\nwest: {addresses: [10.2.0.1]}")};
    s.runs(30s);
    s.database("east", 1).crash();
    s.runs(10s);
    CHECK(alarm_text(s, "dead_member") == "The store in east works, but has lost 1 member: 10.1.0.8:5432.");
    CHECK_FALSE(would_page(s));
    s.runs(10min);
    CHECK(would_page(s));
    SUBCASE("it returns") { s.database("east", 1).recover(); }
    SUBCASE("its site is drained") { REQUIRE(s.drain("www", "east").accepted); }
    SUBCASE("its site is lost") { s.kill("east"); }
    s.runs(15s);
    CHECK_FALSE(s.alarm("dead_member"));
}

TEST_CASE("a dead member that every endpoint lists is named once") {
    const std::string members = "targets: {db: [10.1.0.7, 10.2.0.7]}}\n";
    Drill s{
        sites_with(2, {"www", weighted + "stateful: db\n"},
                   "east: {addresses: [10.1.0.1], " + members + "west: {addresses: [10.2.0.1], " + members)};
    s.runs(30s);
    s.target("10.2.0.7:5432", saying::refused());
    s.runs(10s);
    CHECK(s.report().alarms.size() == 1);
    CHECK(alarm_text(s, "dead_member") == "The store works, but has lost 1 member: 10.2.0.7:5432.");
}

TEST_CASE(
    "a target that fails every third probe is a warning after 30 s at the limit, if it stays in the answer") {
    std::string file = four_addresses();
    Drill s{file.insert(file.find("path: /healthz"), "max_failure_rate: 100%, ")};
    s.runs(30s);
    const auto flicker = [&](fairway::Duration time) {
        for (const Moment end = s.now() + time; s.now() < end;) {
            s.target("10.1.0.1:8080", saying::refused());
            while (s.report().members.front().fails == 0) s.runs(100ms);
            s.target_works("10.1.0.1:8080");
            while (s.report().members.front().passes < 2) s.runs(100ms);
        }
    };
    flicker(40s);
    CHECK(alarm_text(s, "flaky_target") == "");
    flicker(1min);
    CHECK(
        alarm_text(s, "flaky_target").starts_with("The check web of 10.1.0.1:8080 in east has failed 10 of"));
    CHECK(alarm_text(s, "dead_address") == "");
    CHECK_FALSE(would_page(s));
    s.runs(6min);
    CHECK(s.report().alarms.empty());
}

TEST_CASE("a certificate that is about to expire is a warning, and pages in its last week") {
    Drill s{four_addresses()};
    s.runs(30s);
    Sight expiring{.reason = fairway::Reason::expiring_certificate};
    expiring.facts.certificate_ends = s.clock().wall + 7 * 24h + 10min;
    s.target("10.2.0.1:8080", expiring);
    s.runs(1min);
    CHECK(
        alarm_text(s, "target_certificate").starts_with("The certificate of 10.2.0.1:8080 in west expires"));
    CHECK_FALSE(would_page(s));
    s.runs(10min);
    CHECK(would_page(s));
    s.target_works("10.2.0.1:8080");
    s.runs(10s);
    CHECK(s.report().alarms.empty());
}
