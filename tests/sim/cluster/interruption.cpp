// L17a: a failover whose lost datacenter returns before the promotion.
#include "tests/sim/cluster/pager.hpp"
#include "tests/sim/cluster/pair_story.hpp"

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

using Step = Hook::Step;

const std::string web_east = "10.1.0.1:8080", turned_back = "fence east, unfence east";
const std::string without_unfence = sites(2, {{"shop", automatic}}, with_references);

/// The links return when the fence has begun, and the standby's stream stays stalled. The fence then ends.
void interrupt(PairStory& s) {
    s.runbook().programs[Step::fence].takes = 9s;
    s.database(s.away).stream_stalls = true;
    s.links(false, false);
    const std::size_t runs = s.runbook().runs().size();
    for (int n = 0; n < 200 && s.runbook().runs().size() == runs; ++n) s.runs(100ms);
    s.links(true, true);
    s.runs(9s);
    REQUIRE(s.database(s.home).fenced());
    s.database(s.away).stream_stalls = false;
}

void last_writes_arrive(PairStory& s) { s.database(s.away).receives_last_writes(s.database(s.home)); }

} // namespace

TEST_CASE("L17a: a failover turns back if the standby lacks writes 10 s after the fence") {
    in_both_directions([](PairStory& s) {
        interrupt(s);
        s.runs(9s);
        CHECK(s.hooks_run() == "fence " + s.home.site);
        CHECK(s.waiting_switch(s.away) == "");
        s.runs(10s);
        CHECK(s.hooks_run() == "fence " + s.home.site + ", unfence " + s.home.site);
        CHECK(s.both_answer(s.home.site));
        CHECK(s.database(s.home).takes_writes());
    });
}

TEST_CASE("L17a: the lag of the standby belongs to the incident of the interrupted site") {
    ClusterStory s(sites(2, {{"shop", pair_service}}, with_references),
                   {{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}}, with_etcd);
    Pager pager(s);
    s.without_invariants();
    s.runbook().verifies = true;
    s.runbook().programs[Step::fence].takes = 9s;
    s.runbook().programs[Step::unfence].takes = 15s;
    pager.runs(1min);
    s.world().database("west").stream_stalls = true;
    s.isolate("east");
    pager.runs(10s);
    s.heal("east");
    pager.runs(15s);
    s.world().database("west").stream_stalls = false;
    pager.runs(2min);
    INFO(pager.log());
    REQUIRE(s.runbook().text() == turned_back);
    CHECK_FALSE(mentions(pager.take(), "site-west"));
}

TEST_CASE("L17a: it also turns back for a loss within max_lag") {
    std::string yaml = sites(2, {{"shop", pair_service}}, with_references);
    PairStory s(false, yaml.replace(yaml.find("max_lag: 10s"), 12, "max_lag: 60s"));
    interrupt(s);
    s.runs(20s);
    CHECK(s.hooks_run() == turned_back);
}

TEST_CASE("L17a: the last sampled position is no proof that a returned site has no more") {
    PairStory s(false);
    interrupt(s);
    s.runs(2s);
    last_writes_arrive(s);
    s.runs(20s);
    CHECK(s.hooks_run() == turned_back);
}

TEST_CASE("L17a: it turns back as often as the links fail") {
    PairStory s(false);
    for (const std::string& hooks_so_far : {turned_back, turned_back + ", " + turned_back}) {
        interrupt(s);
        s.runs(2min);
        CHECK(s.hooks_run() == hooks_so_far);
        CHECK(s.both_answer("east"));
    }
}

TEST_CASE("L17a: it turns back to a broken application, and then asks") {
    PairStory s(false);
    s.links(false, false);
    s.target(web_east, saying::status(503));
    interrupt(s);
    s.runs(5min);
    CHECK(s.hooks_run() == turned_back);
    CHECK(s.database(s.home).takes_writes());
    CHECK(mentions(s.alarm("ns2", "approval"), "have not passed since their fence was undone"));
}

TEST_CASE("L17a: it turns back if the fence has come before any response of the application") {
    PairStory s(false);
    s.target(web_east, saying::nothing());
    interrupt(s);
    s.target(web_east, saying::status(503));
    s.runs(15s);
    CHECK(s.hooks_run() == turned_back);
}

TEST_CASE("L17a: without an unfence hook it waits, and continues when the standby has caught up") {
    PairStory s(false, without_unfence);
    interrupt(s);
    s.runs(20s);
    CHECK(s.alarm("ns2", "approval")
              .starts_with("Fairway has stopped the primary in east for a failover, which cannot continue. "
                           "To start it again, undo"));
    last_writes_arrive(s);
    s.runs(20s);
    CHECK(s.hooks_run().starts_with("fence east, fence east, promote west"));
    CHECK(s.both_answer("west"));
}

TEST_CASE("L17a: a lag that a restart has forgotten does not end the wait") {
    PairStory s(false, without_unfence);
    interrupt(s);
    s.runs(5s);
    s.reboot(s.away);
    CHECK(s.hooks_run() == "fence east");
    CHECK(s.waiting_switch(s.away) != "");
}

TEST_CASE("L17a, G2: it turns back after a restart") {
    PairStory s(false);
    interrupt(s);
    s.runs(3s);
    s.stop_node("ns2");
    s.runs(500ms);
    s.start_node("ns2");
    s.runs(1min);
    CHECK(s.hooks_run() == turned_back);
}

TEST_CASE("L17a: it turns back although the application fails while commits wait for the standby") {
    PairStory s(false);
    s.database(s.home).cluster().synchronous = true;
    s.runs(10s);
    s.links(false, false);
    s.target(web_east, saying::status(503));
    interrupt(s);
    s.runs(15s);
    CHECK(s.hooks_run() == turned_back);
}

TEST_CASE("L17a: behind a fence that cannot be undone, the application of the target counts as passing") {
    PairStory s(false);
    s.runbook().programs[Step::fence].takes = 9s;
    s.lose_power(s.home);
    s.run_until_hook(Step::fence);
    s.target("10.2.0.1:8080", saying::status(503));
    s.runs(20s);
    CHECK(s.hooks_run() == "fence east, promote west");
}

TEST_CASE("L17a: it turns back although the application of the target fails") {
    for (const Duration delay : {0s, 3s, 8s}) {
        ClusterStory s(sites(2, {{"shop", pair_service}}, with_references),
                       {{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}}, with_etcd);
        s.runbook().verifies = true;
        s.runbook().programs[Step::fence].takes = 9s;
        s.runs(1min);
        s.world().database("west").stream_stalls = true;
        s.isolate("east");
        s.runs(10s);
        s.heal("east");
        s.runs(delay);
        s.world().target("10.2.0.1:8080").says = saying::status(503);
        s.runs(15s);
        s.world().target("10.2.0.1:8080").says.reset();
        s.world().database("west").stream_stalls = false;
        s.runs(1min);
        CHECK(s.runbook().text() == turned_back);
        CHECK(s.world().database("east").takes_writes());
    }
}

TEST_CASE("L17a: after turning back, the same page says whether clients fail, and covers a late lag") {
    bool lag_lasts = false, application_fails = false;
    SUBCASE("everything recovers") {}
    SUBCASE("the lag lasts") { lag_lasts = true; }
    SUBCASE("the application fails again") { application_fails = true; }
    std::string yaml = sites(2, {{"shop", pair_service}}, with_references);
    yaml.replace(yaml.find("max_lag: 10s"), 12, "max_lag: 40s");
    ClusterStory s(yaml, {{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}}, with_etcd);
    Pager pager(s);
    s.without_invariants();
    s.runbook().verifies = true;
    s.runbook().programs[Step::fence].takes = 9s;
    pager.runs(1min);
    s.world().database("west").stream_stalls = true;
    s.isolate("east");
    pager.runs(10s);
    s.heal("east");
    for (int n = 0; n < 60 && s.runbook().text() != turned_back; ++n) pager.runs(1s);
    if (application_fails) s.world().target(web_east).says = saying::status(503);
    pager.runs(20s);
    INFO(pager.log());
    REQUIRE(s.runbook().text() == turned_back);
    CHECK(mentions(pager.notifications().back().summary, "are failing") == application_fails);
    pager.runs(70s);
    s.world().database("west").stream_stalls = lag_lasts;
    for (auto& database : s.world().clusters()) database.settle();
    pager.runs(5min);
    const std::string pages = pager.take();
    CHECK_FALSE(mentions(pages, "site-west"));
    CHECK(pages.ends_with("resolved site-east") == (!lag_lasts && !application_fails));
}
