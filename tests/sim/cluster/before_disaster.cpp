// G6 and G7: a first preflight, a fence that does not succeed, and a promotion that leaves the database
// read-only.
#include "tests/sim/cluster/pager.hpp"

#include <algorithm>

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

const std::string with_preflight =
    follow +
    "failover: {mode: automatic, after: 0s}\nhooks: {preflight: {exec: [/srv/preflight], timeout: 10m}, "
    "fence: {exec: [/srv/fence], timeout: 300s}, promote: {exec: [/srv/promote]}}\n";
const std::string one_service = sites(2, {{"shop", with_preflight}}, with_references);
const std::vector<Stands> two_nodes{{"ns1", "east"}, {"ns2", "west"}};
const std::vector<Stands> three_nodes{{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}};

} // namespace

TEST_CASE("G6: a preflight without a result withdraws readiness, raises no alarm, and delays no failover") {
    Drill s{one_service};
    s.program(Hook::Step::preflight).takes = 8min;
    s.runs(7min);
    CHECK(s.report("shop").automatic_off == "the preflight hook has no result for west yet");
    CHECK(s.report().alarms.empty());
    s.kill("east");
    s.runs(20s);
    CHECK(s.answers("shop") == "west");
}

TEST_CASE("G6: the first preflight runs at once, and its result outlasts a reload and a restart") {
    Drill s{one_service};
    s.runs(8s);
    CHECK(s.report("shop").automatic_off == "");
    s.reload(sites(2, {{"shop", with_preflight + "ttl: 20s\n"}}, with_references));
    CHECK(s.report("shop").automatic_off == "");
    s.restart();
    s.runs(20s);
    CHECK(s.report("shop").automatic_off == "");
    CHECK(s.runbook().runs().size() == 1);
}

TEST_CASE("G6: the first preflights of many services run three at a time") {
    const std::string& keys = with_preflight;
    Drill s{sites(2,
                  {{"a", keys}, {"b", keys}, {"c", keys}, {"d", keys}, {"e", keys}, {"f", keys}, {"g", keys}},
                  with_references)};
    s.program(Hook::Step::preflight).takes = 2s;
    std::ptrdiff_t most = 0;
    s.runbook().begun = [&](const Run&) {
        most =
            std::max(most, std::ranges::count_if(s.runbook().runs(), [](const Run& r) { return !r.ended; }));
    };
    s.runs(12s);
    CHECK(most == 3);
    CHECK(s.runbook().runs().size() == 7);
}

TEST_CASE(
    "G6: all nodes wait for the first preflight of the node that would run the hooks, and of no other") {
    for (const std::string replaced : {"ns2", "ns3"}) {
        ClusterStory s{one_service, three_nodes, with_etcd};
        s.runs(1min);
        s.runbook().programs[Hook::Step::preflight].takes = 1min;
        s.stop_node(replaced);
        s.lose_disk(replaced);
        s.start_node(replaced);
        s.runs(40s);
        CHECK(s.report("ns1").services.front().automatic_off ==
              (replaced == "ns2" ? "the preflight hook on ns2 has no result for west yet" : ""));
        s.runs(1min);
        CHECK(s.report("ns1").services.front().automatic_off == "");
    }
}

TEST_CASE("G7: a fence that does not succeed pages within a minute, and the failover still completes") {
    for (const bool pair : {true, false}) {
        ClusterStory s{one_service, pair ? two_nodes : three_nodes, pair ? as_pair : with_etcd};
        Pager pager{s};
        s.runbook().verifies = true;
        s.runbook().power_switch = true;
        s.runbook().programs[Hook::Step::fence].takes = 2min;
        pager.runs(1min);
        s.kill("east");
        pager.runs(1min);
        INFO(pager.log());
        CHECK(pager.last_description().find("fence of east has not succeeded") != std::string::npos);
        const auto is_raised = [&] {
            return std::ranges::count(s.report(pair ? "ns2" : "ns3").alarms, "fence_overdue",
                                      &policies::Alarm::id) > 0;
        };
        CHECK(is_raised());
        CHECK(pager.take() == "critical site-east, critical site-east");
        pager.runs(1min);
        CHECK(pager.take() == "");
        pager.runs(1min);
        CHECK_FALSE(is_raised());
        CHECK(s.report("ns2").services.front().active == "west");
    }
}

TEST_CASE("G7: a promoted database that is read-only raises cannot_commit") {
    std::string keys = with_preflight;
    keys.insert(keys.find("fence:"), "after_failover: {exec: [/srv/after], timeout: 10m}, ");
    Drill s{sites(2, {{"shop", keys}}, with_references)};
    s.runs(1min);
    s.database("west").read_only = true;
    SUBCASE("the switch ends") {}
    SUBCASE("a later hook is slow") { s.program(Hook::Step::after_failover).takes = 5min; }
    SUBCASE("the promote hook fails afterwards") {
        s.program(Hook::Step::promote).failure = "it does not commit";
        s.runbook().begun = [&](const Run& run) {
            if (run.step == Hook::Step::promote) s.database("west").promote();
        };
    }
    s.kill("east");
    s.runs(35s);
    CHECK(alarm_text(s, "cannot_commit").find("in west (10.2.0.1:5432) cannot commit: it is read-only") !=
          std::string::npos);
    s.database("west").read_only = false;
    s.runs(10s);
    CHECK_FALSE(s.alarm("cannot_commit"));
}

TEST_CASE("G7: a slow check does not delay the alarm for a new primary that is read-only") {
    Drill s{sites(2, {{"shop", with_preflight}},
                  with_references + "defaults: {check: {interval: 5s, timeout: 5s}}\n")};
    s.runs(1min);
    s.database("west").read_only = true;
    s.database("east").crash();
    REQUIRE(s.runs_until([&] { return s.answers("shop") == "west"; }, 3min));
    s.runs(7s);
    CHECK(s.alarm("cannot_commit"));
}
