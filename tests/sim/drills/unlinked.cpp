// A name server without a cluster says what it does not know of the others.
#include "tests/sim/drill.hpp"

#include <algorithm>

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

bool says_only_here(const policies::CommandResult& result) {
    REQUIRE(result.accepted);
    return std::ranges::any_of(result.details, [](const std::string& line) {
        return line.starts_with("This applies to this name server only.");
    });
}

} // namespace

TEST_CASE("L19: an override says that it does not reach the other name servers of the zone") {
    const std::string two = "nameservers: {ns1: [192.0.2.53], ns2: [198.51.100.53]}";
    std::string zone;
    bool unlinked = false;
    SUBCASE("one name server") { zone = "nameservers: {ns1: [192.0.2.53]}"; }
    SUBCASE("a secondary") { zone = two + ", transfer: {secondaries: [198.51.100.53]}"; }
    SUBCASE("two name servers") {
        zone = two;
        unlinked = true;
    }
    Drill s{sites(2, {{"www", ordered("east, west")}}, "zones: {gtm.example.com: {" + zone + "}}\n")};
    s.runs(1min);
    CHECK(says_only_here(s.drain("www", "east")) == unlinked);
    s.runs(20s);
    const std::string outcome = s.report().incidents.at(0).outcome;
    CAPTURE(outcome);
    CHECK((outcome.find("served elsewhere") == std::string::npos) == unlinked);
    CHECK((outcome.find("on this name server") != std::string::npos) == unlinked);
    CHECK(says_only_here(s.undrain("www", "east")) == unlinked);
    s.runs(20s);
    CHECK(says_only_here(s.failback("www")) == unlinked);
}

TEST_CASE("L13.4: a new primary beside one that cannot be probed pages with its command") {
    Drill s{sites(2, {{"shop", follow}})};
    for (const char* site : {"east", "west"})
        s.world().target(site == std::string("east") ? db_east : db_west).script = [&s, site] {
            Sight sight{.facts = s.database(site).facts(s.now())};
            sight.facts.epoch.reset();
            return sight;
        };
    s.runs(1min);
    s.world().target(db_east).script = [] {
        return Sight{.outcome = Outcome::unknown, .reason = Reason::no_data};
    };
    s.runs(1min);
    CHECK_FALSE(s.alarm("database_unreadable"));
    s.database("east").crash();
    s.database("west").promote();
    s.runs(20s);
    CHECK(s.answers("shop") == "east");
    CHECK(alarm_text(s, "database_unreadable").ends_with("--to west --accept-claim"));
    CHECK(s.report().incidents.at(0).offers.at(0).command.ends_with("--to west --accept-claim"));
    REQUIRE(s.failover("shop", "west", true).accepted);
    s.runs(5s);
    CHECK(s.answers("shop") == "west");
    CHECK_FALSE(s.alarm("database_unreadable"));
}

TEST_CASE("L13: the advice for two primaries follows their current epochs") {
    Drill s{sites(2, {{"shop", follow}})};
    s.runs(1min);
    s.world().cut("east", "west");
    s.database("west").promote();
    s.runs(20s);
    CHECK(alarm_text(s, "two_primaries").find("west has the higher epoch") != std::string::npos);
    s.database("east").promote_to(7);
    s.runs(20s);
    CHECK(alarm_text(s, "two_primaries").find("Stop the one in west") != std::string::npos);
}
