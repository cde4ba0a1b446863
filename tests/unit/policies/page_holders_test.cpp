// Which Alertmanagers are left without a page of the cluster.
#include "policies/incidents/page_holders.hpp"

#include <doctest/doctest.h>

using namespace fairway;
using namespace fairway::policies;
using namespace std::chrono_literals;

namespace {

struct TwoAlertmanagers {
    PageHolders holders;
    Now now{Instant(1h), WallTime(500'000h)};
    std::vector<IncidentPage> pages{{.group = "site-east", .since = now.wall, .instance = "prod"}};

    TwoAlertmanagers() {
        for (const char* url : {"east", "west"}) holders.reset(url);
    }
    /// The one in east responds, and has no page.
    bool skips_east_after(std::chrono::seconds time) {
        now = {now.mono + time, now.wall + time};
        holders.update(pages, now);
        holders.holds("east", {}, now.mono);
        return holders.skipped("east", now.mono).contains("site-east");
    }
};

} // namespace

TEST_CASE("page holders: an Alertmanager that has missed a page is skipped") {
    TwoAlertmanagers a;
    a.holders.holds("west", {"site-east"}, a.now.mono);
    CHECK_FALSE(a.skips_east_after(0s));
    CHECK(a.skips_east_after(1min));
    SUBCASE("until the other one fails") { a.holders.reset("west"); }
    SUBCASE("until the other one is removed") { a.holders.remove("west"); }
    SUBCASE("until another node has sent it the page") { a.holders.holds("east", {"site-east"}, a.now.mono); }
    SUBCASE("until a new page of the group") { a.pages[0].since = a.now.wall; }
    SUBCASE("until this node is cut off") { a.pages[0].delivery = IncidentPage::Delivery::when_steady; }
    SUBCASE("unless the page is that of one node") { a.pages[0].instance.clear(); }
    SUBCASE("for five minutes") { CHECK(a.skips_east_after(299s)); }
    CHECK_FALSE(a.skips_east_after(1s));
}

TEST_CASE("page holders: a later revision ends the skip only if it is critical") {
    TwoAlertmanagers a;
    a.holders.holds("west", {"site-east"}, a.now.mono);
    REQUIRE_FALSE(a.skips_east_after(0s));
    REQUIRE(a.skips_east_after(20s));
    a.pages[0].revision = 2;
    a.pages[0].since = a.now.wall;
    CHECK(a.skips_east_after(0s));
    CHECK(a.holders.skipped("west", a.now.mono).empty());
    SUBCASE("it is critical") { a.pages[0].severity = Severity::critical; }
    SUBCASE("the holder fails") { a.holders.reset("west"); }
    CHECK_FALSE(a.skips_east_after(1s));
}

TEST_CASE("page holders: a page that none has accepted goes to the first that returns") {
    TwoAlertmanagers a;
    a.holders.update(a.pages, a.now);
    CHECK_FALSE(a.skips_east_after(10s));
}

TEST_CASE("page holders: a node that learns of a page late first asks the other Alertmanagers") {
    TwoAlertmanagers a;
    CHECK(a.skips_east_after(1min));
    SUBCASE("until they have responded") { a.holders.holds("west", {}, a.now.mono); }
    SUBCASE("for 20 s") { CHECK(a.skips_east_after(19s)); }
    CHECK_FALSE(a.skips_east_after(1s));
}
