// The runbook on one name server at a time, whichever that is (L28), and the records that all share (L27),
// with an etcd that loses members, its quorum, its disk or its past.
#include "daemon/cluster/runbook_right.hpp"
#include "tests/sim/cluster.hpp"
#include "tests/sim/long_lag.hpp"
#include "tests/sim/offered.hpp"

#include <algorithm>
#include <deque>

using namespace fairway::sim;
using fairway::daemon::HookRunner;
using fairway::daemon::RunbookRight;
using fairway::daemon::SharedStore;
using fairway::policies::HookRequest;
using fairway::policies::HookResult;
using namespace std::chrono_literals;

namespace {

const std::vector<Stands> three_nodes{{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}};

/// What the runbook did, and that no two of its programs were at work at once.
void check_one_at_a_time(ClusterStory& s) { CHECK(s.runbook().collisions() == ""); }

std::string waiting_id(ClusterStory& s, const std::string& node) {
    for (const auto& service : s.report(node).services)
        if (service.running && service.running->waits()) return service.running->id;
    return "";
}

} // namespace

TEST_CASE("L28: with an etcd any node may run the runbook, and one does, whichever site dies") {
    for (std::uint64_t seed = 1; seed <= 4; ++seed) {
        CAPTURE(seed);
        ClusterStory s{sites(3, {{"shop", automatic}}), three_nodes, with_etcd, seed};
        s.runs(1min + 300ms * seed);
        REQUIRE(s.answers("ns2", "shop") == "east");
        s.kill("east");
        s.runs(1min);
        INFO(s.journal());
        CHECK(s.runbook().text().starts_with("fence east, promote "));
        CHECK(s.runbook().runs().size() == 2);
        CHECK(s.runbook().runs().back().token == 2);
        check_one_at_a_time(s);
        CHECK(s.answers("ns2", "shop") != "east");
        CHECK(s.equal("shop"));
    }
}

TEST_CASE("L28: a node that dies while it runs a hook is followed by another, with the same id, and never "
          "beside it") {
    for (std::uint64_t seed = 1; seed <= 6; ++seed) {
        CAPTURE(seed);
        ClusterStory s{sites(3, {{"shop", automatic}}), three_nodes, with_etcd, seed};
        for (const auto step : {fairway::Hook::Step::fence, fairway::Hook::Step::promote})
            s.runbook().programs[step].takes = 8s;
        s.runs(1min);
        s.kill("east");
        while (s.runbook().runs().size() < 1 + seed % 2) s.runs(100ms);
        const std::string runner = s.runbook().runs().back().to == "west" ? "ns2" : "ns3";
        s.runs(100ms * (seed % 7));
        s.kill_node(runner);
        if (seed % 3 == 0) s.runs(2s), s.start_node(runner);
        s.runs(4min);
        INFO(s.journal());
        const auto& runs = s.runbook().runs();
        CHECK(std::ranges::all_of(runs, [&](const Run& r) { return r.id == runs.front().id; }));
        CHECK(runs.back().ok);
        check_one_at_a_time(s);
        CHECK(s.answers(runner == "ns2" ? "ns3" : "ns2", "shop") == runs.back().to);
        CHECK(s.equal("shop"));
    }
}

TEST_CASE("L18, L28: the old primary is brought back, though the node that was to do it has died") {
    const std::string rejoins =
        "hooks: {fence: {exec: [/srv/fence], timeout: 10s}, promote: {exec: "
        "[/srv/promote], timeout: 30s}, rejoin: {exec: [/srv/rejoin], timeout: 30s}}\n";
    for (const bool returns : {false, true}) {
        CAPTURE(returns);
        ClusterStory s{sites(3, {{"shop", follow + "failover: {mode: automatic, after: 0s}\n" + rejoins}}),
                       three_nodes, with_etcd};
        s.runs(1min);
        s.kill("east");
        s.runs(1min);
        REQUIRE(s.runbook().runs().size() == 2);
        const std::string runner = s.runbook().runs().back().to == "west" ? "ns2" : "ns3";
        s.kill_node(runner);
        s.runs(30s);
        s.revive("east");
        if (returns) s.start_node(runner);
        s.runs(2min);
        INFO(s.journal());
        const auto& runs = s.runbook().runs();
        // A node that comes back at the same moment may run it as well, and after the other one.
        REQUIRE((runs.size() == 3 || (returns && runs.size() == 4)));
        CHECK(runs.back().step == fairway::Hook::Step::rejoin);
        CHECK(runs.back().id == runs.front().id);
        CHECK(runs.back().token == runs.size());
        check_one_at_a_time(s);
    }
}

TEST_CASE("L28: a hook has the token of its own right, whatever others are given meanwhile") {
    struct Store : SharedStore {
        void read(std::string, std::uint64_t, Done done) override { done({}); }
        void watch(std::string, std::function<void()>) override {}
        void write(std::vector<Write>, Done done) override { written.push_back(std::move(done)); }
        std::deque<Done> written;
    };
    struct Runner : HookRunner {
        void run(const fairway::Hook&, const fairway::Service&, const HookRequest& r, Done) override {
            token = r.token;
        }
        std::uint64_t token = 0;
    };
    Timeline time;
    SimLoop loop(time, {}, {});
    Store store;
    Runner runner;
    RunbookRight right(loop, runner, "p", 4,
                       {.store = [&] { return &store; },
                        .node = [] { return std::string("ns1"); },
                        .locks = [](const std::string& service) { return std::vector{service}; },
                        .refresh = [](const auto& done) { done(""); },
                        .wanted = [](const HookRequest&) { return true; },
                        .raised = [](std::uint64_t) {}});
    right.run({}, {}, {.service = "shop"}, [](const HookResult&) {});
    REQUIRE(store.written.size() == 1);
    right.hear_of(9); // a heartbeat comes before the answer
    store.written.front()({.written = true});
    CHECK(runner.token == 5);
    CHECK(right.token() == 9);
}

TEST_CASE("L28: without the etcd no hook begins by itself; a person lets one node do it alone") {
    ClusterStory s{sites(3, {{"shop", automatic}}), three_nodes, with_etcd};
    s.runs(1min);
    s.etcd().stopped = true;
    s.runs(10s);
    s.kill("east");
    s.runs(2min);
    INFO(s.journal());
    CHECK(s.runbook().runs().empty());
    const std::string text = s.alarm("ns2", "approval");
    CHECK(text.find("does not respond, so another name server may run the same hooks") != text.npos);
    CHECK(text.find("--without-cluster") != text.npos);
    const std::string id = waiting_id(s, "ns2");
    REQUIRE(id != "");
    CHECK_FALSE(s.approve("ns2", id).accepted);
    CHECK(s.approve("ns3", id, true).accepted);
    s.runs(1min);
    CHECK(s.runbook().text().starts_with("fence east, promote "));
    CHECK(s.runbook().runs().size() == 2);
    check_one_at_a_time(s);
    CHECK(s.answers("ns2", "shop") != "east");
    CHECK(s.equal("shop"));
}

TEST_CASE("L28: what waited only for the etcd goes on when it answers again") {
    ClusterStory s{with_long_lag(sites(3, {{"shop", automatic}})), three_nodes, with_etcd};
    s.runs(1min);
    s.etcd().stopped = true;
    s.runs(10s);
    s.kill("east");
    s.runs(1min);
    REQUIRE(s.runbook().runs().empty());
    s.etcd().stopped = false;
    s.runs(1min);
    INFO(s.journal());
    CHECK(s.runbook().runs().size() == 2);
    check_one_at_a_time(s);
    CHECK(s.equal("shop"));
}

TEST_CASE("L28: a person approves from whichever node, once") {
    ClusterStory s{sites(3, {{"shop", by_approval}}), three_nodes, with_etcd};
    s.runs(1min);
    s.kill("east");
    s.runs(1min);
    INFO(s.journal());
    for (const char* node : {"ns2", "ns3"})
        CHECK(s.alarm(node, "approval").find("fairwayctl approve ") != std::string::npos);
    const std::string id = waiting_id(s, "ns2");
    CHECK(id == waiting_id(s, "ns3"));
    const std::string has =
        s.report("ns2").services[0].running_on.empty() ? "ns3" : "ns2"; // the other one of the two
    CHECK(s.approve(has, id).accepted);
    CHECK_FALSE(s.approve("ns2", id).accepted);
    s.runs(1min);
    CHECK(s.runbook().runs().size() == 2);
    check_one_at_a_time(s);
    CHECK(s.equal("shop"));
}

TEST_CASE(
    "L27: an etcd that was restored from an old backup, or is new, changes no answer and is filled again") {
    for (const bool empty : {true, false}) {
        CAPTURE(empty);
        ClusterStory s{sites(3, {{"shop", weighted}, {"app", ordered("east, west, eu")}}), three_nodes,
                       with_etcd};
        s.runs(1min);
        const auto backup = empty ? SimEtcd::Past{} : s.etcd().backup();
        REQUIRE(s.drain("ns1", "", "east").accepted);
        s.runs(1min);
        REQUIRE(s.answers("ns3", "app") == "west");
        const auto before = s.etcd().backup().all.size();
        CHECK(before >= 2);
        s.etcd().restore(backup);
        const auto begin = s.now();
        s.runs(30s);
        INFO(s.journal());
        CHECK(s.moves("shop", begin) + s.moves("app", begin) == 0);
        CHECK(s.etcd().backup().all.size() == before);
        CHECK(s.answers("ns3", "shop") == "eu+west");
    }
}

TEST_CASE("L27: the first node to start again finds the drain in the etcd, though it has lost its own disk") {
    ClusterStory s{sites(3, {{"shop", weighted}}), three_nodes, with_etcd};
    s.runs(1min);
    s.drain("ns1", "", "east");
    s.runs(10s);
    for (const char* node : {"ns1", "ns2", "ns3"}) s.kill_node(node);
    s.lose_disk("ns2");
    s.start_node("ns2");
    s.runs(30s);
    INFO(s.journal());
    CHECK(s.answers("ns2", "shop") == "eu+west");
}

TEST_CASE("L28: a full etcd refuses the right to run a hook, and a person is asked as long as it does") {
    ClusterStory s{with_long_lag(sites(3, {{"shop", automatic}})), three_nodes, with_etcd};
    s.runs(1min);
    s.etcd().full = true;
    s.kill("east");
    s.runs(1min);
    INFO(s.journal());
    CHECK(s.runbook().runs().empty());
    for (int i = 0; i < 20; ++i) {
        CHECK(s.alarm("ns2", "approval").find("--without-cluster") != std::string::npos);
        s.runs(1s);
    }
    s.etcd().full = false;
    s.runs(1min);
    CHECK(s.runbook().runs().size() == 2);
    CHECK(s.equal("shop"));
}

TEST_CASE("L28: name servers that are upgraded one after the other run a failover once, and all follow") {
    for (std::uint64_t seed = 1; seed <= 4; ++seed) {
        CAPTURE(seed);
        ClusterStory s{sites(3, {{"shop", ordered("east, west, eu") +
                                              "hooks: {prepare: {exec: [/srv/prepare], timeout: 6s}}\n"}}),
                       three_nodes, with_etcd, seed};
        s.runs(1min);
        for (const char* node : {"ns1", "ns2", "ns3"}) {
            s.stop_node(node);
            s.start_node(node);
            if (node == std::string("ns1")) s.target("10.1.0.1:8080", saying::refused());
            s.runs(100ms * seed);
        }
        s.runs(1min);
        INFO(s.journal());
        for (const char* node : {"ns1", "ns2", "ns3"}) {
            const auto report = s.report(node);
            for (const auto& n : report.cluster->nodes) CHECK(n.heard);
            CHECK(s.answers(node, "shop") == "west");
        }
        CHECK(s.runbook().runs().size() == 1);
    }
}

TEST_CASE("G6: failover is not ready while one node would not follow it, and still starts") {
    using fairway::policies::Override, fairway::policies::SetOverride;
    const std::string keys = follow + "failover: {mode: automatic, after: 0s}\nhooks: {fence: {exec: "
                                      "[/srv/fence]}, promote: {exec: [/srv/promote]}}\n";
    const std::vector<Stands> three{{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}};
    ClusterStory s{sites(3, {{"shop", keys}}), three, with_etcd};
    s.runs(1min);
    REQUIRE(s.report("ns2").services.front().automatic_off == "");
    SUBCASE("it is frozen") {
        REQUIRE(
            s.command("ns3", SetOverride{.reason = "x", .kind = Override::Kind::freeze, .this_node = true})
                .accepted);
    }
    SUBCASE("it has drained the standby") { REQUIRE(s.drain("ns3", "shop", "west", true).accepted); }
    s.runs(10s);
    CHECK(s.report("ns2").services.front().automatic_off.starts_with("ns3 would not follow it"));
    s.allow_outages();
    s.power_off("ns1");
    s.kill("east");
    s.runs(1min);
    CHECK(s.answers("ns2", "shop") == "west");
}

TEST_CASE("L28: a failed or lost rejoin is an alarm on every node, and any node runs it again") {
    const std::vector<Stands> three{{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}};
    const std::string keys = follow +
                             "failover: {mode: automatic, after: 0s}\nhooks: {fence: {exec: [/srv/fence]}, "
                             "promote: {exec: [/srv/promote]}, rejoin: {exec: [/srv/rejoin]}}\n";
    const std::string name = "shop.gtm.example.com";
    ClusterStory s{sites(3, {{"shop", keys}}), three, with_etcd};
    const auto has_alarm = [&](const std::string& node) {
        return std::ranges::count(s.report(node).alarms, "rejoin", &fairway::policies::Alarm::id) > 0;
    };
    const auto offers_rejoin = [&](const std::string& node) {
        return std::ranges::count(offered_commands(s.report(node)), "fairwayctl rejoin " + name) > 0;
    };
    s.runbook().verifies = true;
    s.runbook().programs[fairway::Hook::Step::rejoin].failure = "exit status 1: the disk is full";
    s.runs(30s);
    REQUIRE(s.command("ns1", fairway::policies::Move{name, "west"}).accepted);
    s.runs(2min);
    SUBCASE("its node runs") {}
    SUBCASE("its node has not queried the others yet, and reports that it would refuse") {
        s.kill_node("ns2");
        s.start_node("ns2");
        s.runs(10ms);
        CHECK_FALSE(offers_rejoin("ns2"));
        CHECK_FALSE(s.command("ns2", fairway::policies::RetryRejoin{name}).accepted);
    }
    SUBCASE("its node is gone") { s.power_off("ns2"); }
    SUBCASE("its node has lost its disk while the others restarted") {
        for (const Stands& node : three) s.kill_node(node.node);
        s.lose_disk("ns2");
        for (const Stands& node : three) s.start_node(node.node);
    }
    s.runs(2min);
    INFO(s.journal());
    for (const std::string& node : s.running()) CHECK(has_alarm(node));
    s.runbook().programs[fairway::Hook::Step::rejoin].failure.clear();
    for (const std::string& node : s.running()) CHECK(offers_rejoin(node));
    REQUIRE(s.command("ns3", fairway::policies::RetryRejoin{name}).accepted);
    s.runs(2min);
    CHECK(s.runbook().runs().back().ok);
    for (const std::string& node : s.running()) CHECK_FALSE(has_alarm(node));
}

namespace {

using Step = fairway::Hook::Step;

/// With the timeouts of the shipped hooks.
const std::string long_hooks =
    follow + "failover: {mode: automatic, after: 0s}\nhooks: {fence: {exec: [/srv/fence], timeout: 60s}, "
             "promote: {exec: [/srv/promote], timeout: 120s}, rejoin: {exec: [/srv/rejoin], timeout: 600s}, "
             "failback: {exec: [/srv/failback], timeout: 600s}}\n";

/// Switches to west, and back for the failback hook. Returns the node on which the hook then hangs.
std::string hang_in(ClusterStory& s, Step step) {
    s.hooks_end_with_process = s.runbook().verifies = true;
    s.runbook().programs[step].hangs = true;
    s.runs(1min);
    REQUIRE(s.failover("ns3", "shop", "west").accepted);
    s.runs(2min);
    if (step == Step::failback) {
        REQUIRE(s.failback("ns3", "shop").accepted);
        s.runs(1min);
    }
    REQUIRE(s.runbook().runs().back().step == step);
    s.runbook().programs[step].hangs = false;
    return s.runbook().runs().back().node;
}

Database& database_in(ClusterStory& s, const std::string& site) {
    return *std::ranges::find(s.world().clusters().begin()->servers(), site, &Database::site);
}

std::string automatic_off(const ClusterStory& s) { return s.report("ns3").services.front().automatic_off; }

} // namespace

TEST_CASE("L28: a node that restarts during a hook releases its lock, unless it has another disk") {
    for (const std::string how : {"restart", "power cycle", "replacement"}) {
        CAPTURE(how);
        ClusterStory s{sites(3, {{"shop", long_hooks}}), three_nodes, with_etcd};
        const std::string runner = hang_in(s, Step::failback);
        how == "restart" ? s.stop_node(runner) : s.power_off(runner);
        s.runs(how == "restart" ? 1s : 60s);
        if (how == "replacement") s.lose_disk(runner);
        s.start_node(runner);
        s.runs(25s);
        INFO(s.journal());
        CHECK(s.answers("ns3", "shop") == (how == "replacement" ? "west" : "east"));
        check_one_at_a_time(s);
    }
}

TEST_CASE("G6: the lock of an interrupted rejoin is reported, and does not wait for the next failover") {
    for (const bool loses_disk : {false, true}) {
        CAPTURE(loses_disk);
        ClusterStory s{sites(3, {{"shop", long_hooks}}), three_nodes, with_etcd};
        const std::string runner = hang_in(s, Step::rejoin);
        database_in(s, "east").rejoin();
        s.runs(1min);
        s.stop_node(runner);
        if (loses_disk) s.lose_disk(runner);
        s.start_node(runner);
        s.runs(1min);
        INFO(s.journal());
        if (loses_disk) {
            CHECK(
                automatic_off(s).starts_with("the rejoin hook on " + runner + " holds the database's lock"));
            s.runs(7min);
        }
        CHECK(automatic_off(s) == "");
        for (const Stands& n : three_nodes) CHECK(s.count(n.node, Change::rejoin_ended) <= 1);
        s.kill("west");
        s.runs(30s);
        CHECK(s.answers("ns3", "shop") != "west");
        check_one_at_a_time(s);
    }
}

TEST_CASE("L28: a lock that could not be released is released when etcd returns") {
    ClusterStory s{sites(3, {{"shop", long_hooks}}), three_nodes, with_etcd};
    s.runbook().begun = [&](const Run& run) { s.etcd().stopped = run.step == Step::rejoin; };
    s.runs(1min);
    REQUIRE(s.failover("ns3", "shop", "west").accepted);
    s.runs(2min);
    REQUIRE(std::exchange(s.etcd().stopped, false));
    s.runs(30s);
    s.kill("west");
    s.runs(30s);
    INFO(s.journal());
    CHECK(s.answers("ns3", "shop") != "west");
}

TEST_CASE("L28: the long lock of a lost node pages, and ends by an approval or by its timeout") {
    for (const bool approves : {false, true}) {
        CAPTURE(approves);
        ClusterStory s{sites(3, {{"shop", long_hooks}}), three_nodes, with_etcd};
        const auto lost = s.power_off(hang_in(s, Step::failback));
        s.runs(45s);
        INFO(s.journal());
        CHECK(s.alarm("ns3", "approval").find("holds the database's lock until") != std::string::npos);
        CHECK(s.alarm("ns3", "approval").find("--without-cluster") != std::string::npos);
        CHECK_FALSE(s.approve("ns3", waiting_id(s, "ns3")).accepted);
        s.runs(7min);
        CHECK(s.runbook().text(lost) == "");
        if (approves) CHECK(s.approve("ns3", waiting_id(s, "ns3"), true).accepted);
        s.runs(approves ? 15s : 170s);
        CHECK(s.answers("ns3", "shop") == "east");
        check_one_at_a_time(s);
    }
}

TEST_CASE("L28: a failover that needs approval after a rolling restart names that cause") {
    ClusterStory s{sites(3, {{"shop", automatic}}), three_nodes, with_etcd};
    s.runs(1min);
    database_in(s, "east").crash();
    for (const char* node : {"ns2", "ns3"}) {
        s.runs(12s);
        s.stop_node(node);
        s.start_node(node);
    }
    s.runs(1min);
    INFO(s.journal());
    CHECK(s.alarm("ns3", "approval").find("since they started") != std::string::npos);
    CHECK(s.approve("ns3", waiting_id(s, "ns3")).accepted);
    s.runs(30s);
    CHECK(s.answers("ns3", "shop") != "east");
}

TEST_CASE("G1: after the loss of a failback's target, the manual's steps return to the old primary") {
    for (const bool promoted : {false, true}) {
        CAPTURE(promoted);
        std::string service = long_hooks;
        service.insert(service.find("fence:"), "unfence: {exec: [/srv/unfence]}, ");
        ClusterStory s{sites(3, {{"shop", service}}), three_nodes, with_etcd};
        hang_in(s, Step::failback);
        database_in(s, "west").fence();
        if (promoted) database_in(s, "east").promote();
        const auto lost = s.kill("east");
        s.runs(1min);
        CHECK(s.alarm("ns3", "approval").find("When the target is lost") != std::string::npos);
        CHECK(s.runbook().text(lost) == "");
        database_in(s, "west").unfence();
        s.runs(1min);
        CHECK_FALSE(s.report("ns3").services.front().running);
        s.revive("east");
        s.runs(2min);
        INFO(s.journal());
        CHECK(s.answers("ns3", "shop") == "west");
        CHECK(s.equal("shop"));
        CHECK(s.alarm("ns3", "two_primaries").empty() != promoted);
    }
}
