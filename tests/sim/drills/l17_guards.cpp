// Conditions of the safety gate and of the runbook that no ordinary failover meets (L15 to L18, L28).
#include "tests/sim/cluster.hpp"

#include <algorithm>

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;
using Step = Hook::Step;

namespace {

const std::string with_rollback =
    follow +
    "failover: {mode: automatic, after: 0s}\nhooks: {fence: {exec: [/srv/fence], timeout: 10s}, promote: "
    "{exec: "
    "[/srv/promote], timeout: 10s}, unfence: {exec: [/srv/unfence]}, rejoin: {exec: [/srv/rejoin]}}\n";

ClusterStory cluster_with_etcd() {
    return {sites(2, {{"shop", with_rollback}}, with_references),
            {{"ns1", "east"}, {"ns2", "west"}, {"ns3", "cloud"}},
            with_etcd};
}

std::string waiting_on(const ClusterStory& s, const std::string& node) {
    const auto running = s.report(node).services[0].running;
    return running && running->waits() ? running->id : "";
}

} // namespace

TEST_CASE("L15: the database of a paused Patroni may run without it, so it is not fenced automatically") {
    for (const bool paused : {false, true}) {
        CAPTURE(paused);
        Drill s{sites(2, {{"shop", automatic}}, with_references)};
        s.database_of("shop").write(0); // No standby can show that the primary lives.
        s.world().target(db_east).script = [&] {
            Sight sight{.facts = s.database("east").facts(s.now())};
            sight.facts.paused = paused;
            return sight;
        };
        s.runs(1min);
        s.world().target(db_east).script = saying::refused;
        s.runs(3min);
        CHECK(s.runbook().runs().empty() == paused);
        CHECK((alarm_text(s, "approval").find("was paused") != std::string::npos) == paused);
    }
}

TEST_CASE("L16: a synchronous standby without a position may be the only one with the last commits") {
    Drill s{sites(3, {{"shop", automatic}}, with_references)};
    s.database_of("shop").synchronous = true;
    s.world().target(db_eu).script = [&] {
        Sight sight{.facts = s.database("eu").facts(s.now())};
        sight.facts.position.reset();
        return sight;
    };
    s.runs(1min);
    s.kill("east");
    s.runs(20s);
    CHECK(s.runbook().text() == "");
    CHECK(alarm_text(s, "approval").find("the position of the database in eu is not known") !=
          std::string::npos);
}

TEST_CASE("L17: a switchover whose fence hook is lost is not rolled back while the fence may still act") {
    Drill s{sites(2, {{"shop", with_rollback}}, with_references)};
    s.runbook().verifies = true;
    s.program(Step::fence).gets_lost = true;
    s.runs(1min);
    REQUIRE(s.move("shop", "west").accepted);
    s.runs(2min);
    CHECK(s.runbook().text() == "fence east");
    s.program(Step::fence).gets_lost = false;
    REQUIRE(s.approve(s.waiting_switch("shop")).accepted);
    s.runs(30s);
    CHECK(s.runbook().text().starts_with("fence east, fence east, promote west"));
}

TEST_CASE("L16: a switchover that has waited proves again that the standby has caught up") {
    ClusterStory s = cluster_with_etcd();
    s.runbook().verifies = true;
    s.runs(1min);
    s.etcd().stopped = true;
    REQUIRE(s.failover("ns2", "shop", "west").accepted);
    s.runs(20s);
    const std::string id = waiting_on(s, "ns2");
    REQUIRE_FALSE(id.empty());
    s.world().database("west").lags(5min);
    s.runs(3s);
    SUBCASE("an operator approves it") { REQUIRE(s.approve("ns2", id, true).accepted); }
    SUBCASE("etcd returns") { s.etcd().stopped = false; }
    s.runs(2min);
    INFO(s.journal());
    CHECK(s.runbook().text() == "");
    CHECK(s.world().database("east").takes_writes());
}

TEST_CASE("L28: a node that is suspended after it has taken the lock does not start its hook") {
    ClusterStory s = cluster_with_etcd();
    s.runs(1min);
    s.kill("east");
    const auto is_locked = [&] {
        return std::ranges::any_of(s.etcd().backup().all, [](const auto& entry) {
            return entry.second.text.find(R"("runs":true)") != std::string::npos;
        });
    };
    s.runs(4s);
    for (int n = 0; n < 20000 && !is_locked(); ++n) s.runs(900us);
    REQUIRE(is_locked());
    REQUIRE(s.runbook().runs().empty());
    s.stall_node("ns2", 2min);
    s.runs(3min);
    INFO(s.journal());
    CHECK(std::ranges::count(s.runbook().runs(), "ns2", &Run::node) == 0);
}

TEST_CASE("L28: --without-cluster holds only on the node that it was given to") {
    ClusterStory s = cluster_with_etcd();
    s.runbook().programs[Step::fence].takes = 5s;
    s.runs(1min);
    s.etcd().stopped = true;
    s.world().database("east").crash();
    s.runs(90s);
    REQUIRE(s.approve("ns2", waiting_on(s, "ns2"), true).accepted);
    s.runs(2s);
    REQUIRE(s.runbook().text() == "fence east");
    s.power_off("ns2");
    s.runs(2min);
    INFO(s.journal());
    CHECK(s.runbook().text() == "fence east");
    CHECK(s.alarm("ns3", "approval").find("--without-cluster") != std::string::npos);
}

TEST_CASE("L18: an old primary is not rewound while two others accept writes") {
    Drill s{sites(3, {{"shop", with_rollback}}, with_references)};
    s.runs(1min);
    s.kill("east");
    s.runs(1min);
    REQUIRE(s.runbook().text() == "fence east, promote west");
    s.database("eu").promote();
    s.runs(10s);
    REQUIRE(s.alarm("two_primaries"));
    s.revive("east");
    s.runs(5min);
    CHECK(s.runbook().text() == "fence east, promote west");
    s.database("eu").crash();
    s.runs(2min);
    CHECK(s.runbook().text() == "fence east, promote west, rejoin east");
}

TEST_CASE("L17: a refusal does not undo the fence while an interrupted promotion may still complete") {
    Drill s{sites(2, {{"shop", with_rollback}}, with_references)};
    s.program(Step::promote) = {.takes = 5s, .failure = "exit status 113: it lacks the last writes"};
    s.runs(1min);
    REQUIRE(s.move("shop", "west").accepted);
    REQUIRE(s.runs_until([&] { return s.runbook().runs().size() == 2; }, 2min));
    s.restart();
    s.runs(1min);
    CHECK(s.runbook().text() == "fence east, promote west, promote west");
    REQUIRE(s.approve(s.waiting_switch("shop")).accepted);
    s.runs(1min);
    CHECK(s.runbook().text() == "fence east, promote west, promote west, unfence east");
}

TEST_CASE("L17: a switchover that has fenced the primary waits for approval without a limit") {
    Drill s{sites(2, {{"shop", automatic}}, with_references)};
    s.program(Step::promote).failure = "exit status 1: out of memory";
    s.runs(1min);
    REQUIRE(s.move("shop", "west").accepted);
    s.runs(2min);
    const std::string id = s.waiting_switch("shop");
    REQUIRE_FALSE(id.empty());
    s.runs(25h);
    CHECK(s.waiting_switch("shop") == id);
    CHECK(s.runbook().text() == "fence east, promote west");
}

TEST_CASE("L28: a switch that waits for the lock of its last hook has moved the service, and asks once") {
    const std::string steps =
        "failover: {mode: automatic, after: 0s}\nhooks: {promote: {exec: [/srv/promote], timeout: 10s}, "
        "fence: {exec: [/srv/fence], timeout: 10s}, after_failover: {exec: [/srv/after], timeout: 10s}}\n";
    ClusterStory s{sites(2, {{"shop", follow + steps}}, with_references),
                   {{"ns1", "east"}, {"ns2", "west"}, {"ns3", "cloud"}},
                   with_etcd};
    s.runbook().programs[Step::promote].takes = 5s;
    s.runs(1min);
    s.world().database("east").crash();
    for (int n = 0; n < 120 && s.runbook().runs().size() < 2; ++n) s.runs(1s);
    s.etcd().stopped = true;
    s.runs(3min);
    INFO(s.journal());
    CHECK(s.answers("ns2", "shop") == "west");
    CHECK(s.count("ns2", Change::switch_waiting) == 1);
    CHECK(s.alarm("ns2", "approval").find("--accept") == std::string::npos);
    s.etcd().stopped = false;
    s.runs(1min);
    CHECK(s.runbook().runs().back().step == Step::after_failover);
    for (const std::string& node : s.running()) CHECK_FALSE(s.report(node).services[0].running);
}

TEST_CASE("G10: a pair with a third datacenter undoes its fence if the other node is lost meanwhile") {
    ClusterStory s{
        sites(3, {{"shop", with_rollback}}, with_references), {{"ns1", "west"}, {"ns2", "east"}}, as_pair};
    s.allow_outages();
    s.compare_answers(false);
    s.runbook().programs[Step::fence].takes = 6s;
    s.runs(1min);
    s.target("10.1.0.1:8080", saying::status(503));
    for (int n = 0; n < 300 && s.runbook().runs().empty(); ++n) s.runs(1s);
    s.power_off("ns2");
    s.runs(1min);
    CHECK(s.runbook().text() == "fence east, unfence east");
    CHECK(s.world().database("east").takes_writes());
}

TEST_CASE("L17: a failover whose optional fence has failed ends when the old primary serves again") {
    Drill s{sites(2, {{"shop", follow + "hooks: {fence: {exec: [/srv/fence], required: "
                                        "false}, promote: {exec: [/srv/promote]}}\n"}})};
    s.program(Step::fence).takes = 8s;
    s.program(Step::fence).failure = "exit status 1";
    s.runs(1min);
    s.kill("east");
    s.runs(15s);
    REQUIRE(s.approve_accepting(s.waiting_switch("shop"), false, true).accepted);
    REQUIRE(s.runs_until([&] { return !s.runbook().runs().empty(); }, 1min));
    s.revive("east");
    s.database("east").recover();
    s.runs(2min);
    CHECK(s.runbook().text() == "fence east");
    CHECK(s.waiting_switch("shop").empty());
    CHECK(s.answers("shop") == "east");
}
