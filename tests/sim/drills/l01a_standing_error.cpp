// L1a: a target that is restarted while it returns a probe error gets its verdict back.
#include "tests/sim/cluster.hpp"

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

const std::string both_serve = weighted + "stateful: db\nconsistency: eventual\n";

template<class S> void restart_with_error(S& s, const Sight& meanwhile = saying::refused()) {
    s.target(db_west, saying::about_us());
    s.runs(20s);
    s.target(db_west, meanwhile);
    s.runs(20s);
    s.target(db_west, saying::about_us());
}

} // namespace

TEST_CASE("L1a: a restart during a probe error removes a site only until the hold-down has passed") {
    Drill s{sites(2, {{"shop", both_serve}}, with_references)};
    s.runs(1min);
    SUBCASE("it refuses connections") { restart_with_error(s); }
    SUBCASE("its machine reboots") { restart_with_error(s, saying::nothing()); }
    SUBCASE("the name server restarts, too") { restart_with_error(s), s.restart(); }
    s.runs(20s);
    CHECK_FALSE(s.endpoint("shop", "west").fit);
    s.runs(20s);
    CHECK(s.endpoint("shop", "west").fit);
    CHECK(s.alarm("unreadable"));
}

TEST_CASE("L1a: a probe error hides no failure that the target has reported, and ends no earlier outage") {
    Drill s{sites(2, {{"shop", both_serve}}, with_references)};
    s.runs(1min);
    SUBCASE("it has reported a failure") {
        restart_with_error(s, {.outcome = Outcome::fail, .reason = Reason::reported_down});
    }
    SUBCASE("it was unhealthy before the error") {
        s.target(db_west, saying::refused());
        s.runs(20s);
        restart_with_error(s);
    }
    s.runs(5min);
    CHECK_FALSE(s.endpoint("shop", "west").fit);
}

TEST_CASE("L1a: all nodes of a cluster take a site back that was restarted during a probe error") {
    ClusterStory s{sites(2, {{"shop", both_serve}}, with_references),
                   {{"ns1", "cloud1"}, {"ns2", "cloud2"}, {"ns3", "cloud3"}}};
    s.runs(1min);
    const std::string before = s.answers("ns1", "shop");
    restart_with_error(s);
    s.runs(10s);
    CHECK(s.answers("ns1", "shop") == "east");
    s.runs(1min);
    CHECK(s.answers("ns1", "shop") == before);
    CHECK(s.equal("shop"));
}

TEST_CASE("L1a: a primary that returns with its probe error has lost its claim all the same") {
    Drill s{sites(2, {{"shop", by_approval}}, with_references)};
    s.runs(1min);
    s.target(db_east, saying::about_us());
    s.runs(20s);
    s.target(db_east, saying::refused());
    s.database("east").crash();
    s.runs(20s);
    s.database("west").promote();
    s.runs(10s);
    REQUIRE(s.answers("shop") == "west");
    const Moment back = s.target(db_east, saying::about_us());
    s.runs(5min);
    CHECK(s.moves("shop", back) == 0);
    CHECK_FALSE(s.alarm("two_primaries"));
    CHECK(s.runbook().runs().empty());
}

TEST_CASE("L1a: a target that has to be the primary does not return beside its successor") {
    for (const bool succeeded : {false, true}) {
        CAPTURE(succeeded);
        std::string yaml = sites(2, {{"shop", both_serve}}, with_references);
        yaml.replace(yaml.find("max_lag: 10s"), 12, "role: primary");
        Drill s{yaml};
        s.runs(1min);
        s.target(db_east, saying::about_us());
        s.runs(20s);
        s.target(db_east, saying::refused());
        if (succeeded) s.database("west").promote();
        s.runs(20s);
        s.target(db_east, saying::about_us());
        s.runs(2min);
        CHECK(s.endpoint("shop", "east").fit == !succeeded);
    }
}
