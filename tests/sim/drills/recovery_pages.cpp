// What incidents and pages say while a failure ends.
#include "policies/incidents/incident_tracker.hpp"
#include "policies/incidents/incidents.hpp"
#include "policies/incidents/page_text.hpp"
#include "tests/sim/drill.hpp"

using namespace fairway::sim;
using namespace std::chrono_literals;

TEST_CASE("incidents: clients of a primary that only waits for its hold-down are not failing") {
    Drill s{sites(2, {{"shop", automatic}})};
    s.runs(1min);
    s.target(db_east, saying::nothing());
    s.runs(30s);
    REQUIRE(s.report("shop").failing);
    SUBCASE("it keeps passing") {
        s.target_works(db_east);
        s.runs(15s);
        REQUIRE_FALSE(s.endpoint("shop", "east").fit);
        CHECK_FALSE(s.report("shop").failing);
        CHECK(headline(s.report()).ends_with("1 service is still served from there."));
        s.target(db_east, saying::nothing());
        s.runs(5s);
        CHECK(s.report("shop").failing);
    }
    SUBCASE("single passes are no recovery") {
        for (int round = 0; round < 5; ++round) {
            s.target_works(db_east);
            s.runs(2s);
            CHECK(s.report("shop").failing);
            s.target(db_east, saying::nothing());
            s.runs(4s);
        }
    }
}

TEST_CASE("incidents: a lagging standby is reported as such, and then as recovering") {
    Drill s{sites(2, {{"shop", automatic}})};
    s.runs(1min);
    s.target(db_west, saying::nothing());
    s.runs(15s);
    s.target_works(db_west);
    s.runs(15min);
    const auto begin = s.now();
    s.world().cut("east", "west");
    s.runs(40s);
    const std::string lagging = headline(s.report());
    CAPTURE(lagging);
    CHECK(lagging.find("it does not replicate, and its lag exceeds max_lag") != std::string::npos);
    for (const Change change : {Change::member_down, Change::endpoint_unfit}) {
        REQUIRE(s.count(change, begin) == 1);
        CHECK(s.all(change, begin).front().what.transition.evidence.empty()); // not the earlier timeouts
    }
    s.world().mend("east", "west");
    s.runs(10s);
    CHECK(headline(s.report()).find(", and is recovering.") != std::string::npos);
}

TEST_CASE("incidents: the summary of a page names a split brain, whatever else has failed") {
    Drill s{sites(2, {{"shop", automatic}})};
    s.runs(1min);
    s.kill("east");
    s.runs(2min);
    s.revive("east");
    s.target(db_east,
             {.outcome = fairway::Outcome::pass, .facts = {.role = fairway::Role::primary, .epoch = 3}});
    s.runs(2min);
    fairway::policies::IncidentTracker tracker({}, s.report().at.mono);
    s.target(db_west, saying::refused());
    fairway::policies::Report report;
    for (int second = 0; second < 30; ++second) {
        if (second == 2) s.application("west", saying::refused());
        s.runs(1s);
        report = s.report();
        tracker.update(report);
    }
    REQUIRE(report.pages.size() == 1);
    const std::string summary = page_texts(report).begin()->second.summary;
    CAPTURE(summary);
    CHECK(summary.starts_with("Split brain in shop.gtm.example.com. "));
    CHECK(summary.find("All checks in west have been failing since") != std::string::npos);
}

TEST_CASE("incidents: a critical page of which only a warning is left says when it was critical") {
    Drill s{sites(2, {{"shop", automatic}})};
    s.runs(1min);
    fairway::policies::IncidentTracker tracker({}, s.report().at.mono);
    const auto summary_after = [&](int seconds) {
        fairway::policies::Report report;
        for (int second = 0; second < seconds; ++second) {
            s.runs(1s);
            report = s.report();
            tracker.update(report);
        }
        REQUIRE(report.pages.size() == 1);
        REQUIRE(report.pages.front().severity == fairway::policies::Severity::critical);
        return page_texts(report).begin()->second.summary;
    };
    s.target(db_west, saying::refused());
    s.target(db_east, saying::refused());
    CHECK(summary_after(30).find("was critical") == std::string::npos);
    s.target_works(db_east);
    const std::string summary = summary_after(60);
    CAPTURE(summary);
    CHECK(summary.starts_with("shop.gtm.example.com is served from east. "));
    CHECK(summary.find("The incident was critical at 07:01:") != std::string::npos);
}
