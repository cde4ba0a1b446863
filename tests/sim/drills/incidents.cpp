// What has one cause is one incident, and every alarm names it.
#include "policies/incidents/incidents.hpp"

#include "tests/sim/drill.hpp"

#include <algorithm>
#include <set>

using namespace fairway::sim;
using namespace std::chrono_literals;
using fairway::Reason;
using fairway::policies::Incident;
using fairway::policies::Severity;

namespace {

const auto evening = sites(3, {{"www", weighted},
                               {"batch", ordered("east, west, eu")},
                               {"shop", by_approval},
                               {"api", weighted + "on_all_down: nodata\n"}});

std::vector<Incident> troubles(const fairway::policies::Report& r) {
    std::vector<Incident> all;
    for (const Incident& i : r.incidents)
        if (!i.planned && i.severity > Severity::info) all.push_back(i);
    return all;
}

} // namespace

TEST_CASE(
    "incidents: a datacenter that dies is one incident, with what came of it and what waits for a person") {
    Drill s{evening};
    s.runs(5min);
    CHECK(s.report().incidents.empty());
    CHECK(headline(s.report()) == "All 4 services are up.");
    s.kill("east");
    s.runs(2min);
    const auto report = s.report();
    const auto found = troubles(report);
    REQUIRE(found.size() == 1);
    const Incident& east = found.front();
    CAPTURE(east.text);
    CAPTURE(east.outcome);
    CHECK(east.id == "datacenter-east");
    CHECK(east.text.starts_with("east has been unreachable since "));
    CHECK(east.outcome.starts_with("1 service needs approval, 3 failed over. The primary in east may have"));
    CHECK(east.next == std::vector{"fairwayctl approve " + s.waiting_switch("shop")});
    CHECK(headline(report) == east.text + " " + east.outcome);
    REQUIRE(report.alarms.size() > 4);
    for (const auto& a : report.alarms) {
        CAPTURE(a.id);
        CAPTURE(a.service);
        CHECK(a.incident == "datacenter-east");
    }
}

TEST_CASE("incidents: a primary that rejects the probes is one incident, and such a standby is another") {
    Drill s{evening};
    s.runs(5min);
    s.target(db_east, saying::about_us(Reason::not_admitted));
    s.runs(1min);
    REQUIRE(s.alarm("unreadable"));
    REQUIRE(troubles(s.report()).size() == 1);
    CHECK(troubles(s.report()).front().severity == Severity::critical);
    s.target_works(db_east);
    s.target(db_west, saying::about_us(Reason::not_admitted));
    s.runs(1min);
    CHECK(std::ranges::count(troubles(s.report()), "database-west-unreadable", &Incident::id) == 1);
}

TEST_CASE("incidents: one application that fails is told as what it is") {
    Drill s{evening};
    s.runs(5min);
    s.application("east", saying::status(503));
    s.runs(1min);
    const auto found = troubles(s.report());
    REQUIRE(found.size() == 1);
    CAPTURE(found.front().text);
    CHECK(found.front().text.starts_with("The check web of 10.1.0.1:8080 in east has been failing since "));
    CHECK(fairway::unmarked(found.front().text).ends_with(": unexpected status (HTTP 503)."));
    CHECK(found.front().services.size() == 4);
    // what it says once it passes is no reason of the failure, and not for everybody
    Sight well;
    well.detail = "printed by the target";
    s.application("east", well);
    s.runs(1s);
    REQUIRE(troubles(s.report()).size() == 1);
    CHECK(troubles(s.report()).front().text.ends_with(", and is recovering."));
}

TEST_CASE("incidents: an operator's work is planned for a day, and forgotten after that") {
    Drill s{evening + "defaults: {check: {interval: 60s}}\n"}; // a long day
    s.runs(5min);
    REQUIRE(s.drain("www", "east", false, 48h).accepted);
    s.runs(1min);
    auto report = s.report();
    CHECK(troubles(report).empty());
    REQUIRE_FALSE(report.incidents.empty());
    for (const auto& a : report.alarms) CHECK(a.planned);
    CHECK(headline(report) == "All 4 services are up.");
    s.runs(25h);
    report = s.report();
    REQUIRE(troubles(report).size() == 1);
    CHECK(troubles(report).front().text.find(" has drained www.gtm.example.com in east") !=
          std::string::npos);
}

TEST_CASE("incidents: two databases that take writes are an incident of their own beside a dead datacenter") {
    Drill s{evening};
    s.runs(5min);
    s.kill("eu");
    s.database("west").promote();
    s.runs(1min);
    std::set<std::string> ids;
    for (const Incident& i : troubles(s.report())) ids.insert(i.id.substr(0, i.id.find('-')));
    CHECK(ids == std::set<std::string>{"datacenter", "database"});
}
