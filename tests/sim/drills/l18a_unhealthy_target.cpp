// L18a: the application beside a warm standby fails, as a health page does that needs a writable database.
#include "tests/sim/cluster.hpp"
#include "tests/sim/long_lag.hpp"

using namespace fairway::sim;
using namespace fairway::policies;
using namespace std::chrono_literals;

namespace {

const std::string shop = "shop.gtm.example.com";

void needs_writable_database(World& world) {
    world.target("10.2.0.1:8080").script = [&world] {
        return world.database("west").takes_writes() ? Sight{} : saying::status(503);
    };
}

} // namespace

TEST_CASE("L18a: status offers --accept-unhealthy when the only standby's application fails") {
    Drill s{with_long_lag(sites(2, {{"shop", automatic}}, with_references))};
    needs_writable_database(s.world());
    s.runs(1min);
    CHECK(s.report("shop").automatic_off != "");
    s.kill("east");
    s.runs(5min);
    const std::string id = s.waiting_switch("shop");
    REQUIRE(id != "");
    CHECK(s.count(Change::switch_waiting) == 1);
    CHECK(s.report("shop").stake->command == "fairwayctl approve " + id + " --accept-unhealthy");
    CHECK_FALSE(s.approve_accepting(id, true, true).accepted);
    CHECK(s.runbook().text() == "");
    SUBCASE("it recovers with the promotion, also across a restart") {
        REQUIRE(s.command(Approve{.switch_id = id, .accept_unhealthy = true}).accepted);
        s.runs(500ms);
        s.restart();
        s.runs(1min);
        CHECK(s.answers("shop") == "west");
        CHECK_FALSE(s.report("shop").failing);
    }
    SUBCASE("it still fails, and that pages") {
        s.world().target("10.2.0.1:8080").script = [] { return saying::status(503); };
        REQUIRE(s.command(Approve{.switch_id = id, .accept_unhealthy = true}).accepted);
        s.runs(20s);
        CHECK(s.answers("shop") == "west");
        CHECK(s.alarm("partial_failure"));
        CHECK(s.report("shop").failing);
    }
    SUBCASE("it recovers before, and the failover is automatic again") {
        s.world().target("10.2.0.1:8080").script = {};
        s.runs(1min);
        CHECK(s.answers("shop") == "west");
    }
}

TEST_CASE("L18a: a switchover to an unhealthy application is refused with the command that allows it") {
    Drill s{sites(2, {{"shop", automatic}})};
    needs_writable_database(s.world());
    s.runbook().verifies = true;
    s.runs(1min);
    CHECK(s.move("shop", "west")
              .message.ends_with("fairwayctl failover " + shop + " --to west --accept-unhealthy"));
    CHECK_FALSE(s.failover_accepting("shop", "west", false, true).accepted);
    REQUIRE(s.command(Failover{.service = shop, .to = "west", .accept_unhealthy = true}).accepted);
    s.runs(1min);
    CHECK(s.answers("shop") == "west");
    REQUIRE(s.runbook().promotions().size() == 1);
    CHECK(s.runbook().promotions().front().run.no_loss);
}

TEST_CASE("L18a: --accept-unhealthy reaches the node that has the switch") {
    ClusterStory s{
        sites(3, {{"shop", automatic}}), {{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}}, with_etcd};
    needs_writable_database(s.world());
    s.runs(1min);
    REQUIRE(s.command("ns1", Failover{.service = shop, .to = "west", .accept_unhealthy = true}).accepted);
    s.runs(1min);
    CHECK(s.runbook().runs().back().node == "ns2");
    CHECK(s.answers("ns1", "shop") == "west");
}
