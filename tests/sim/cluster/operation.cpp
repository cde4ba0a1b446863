// What operating a cluster brings with it: reloads one node after the other, upgrades that fail, wrong
// clocks, nodes that stand still or stay away, and a right to run a hook that comes late.
#include "tests/sim/cluster.hpp"

using namespace fairway::sim;
using namespace std::chrono_literals;
using fairway::policies::EndOverride;
using fairway::policies::Override;
using fairway::policies::SetOverride;

namespace {

const std::vector<Stands> trio{{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}};
const std::vector<std::string> trio_names{"ns1", "ns2", "ns3"};
const std::string application_east = "10.1.0.1:8080";
const std::string stays = ordered("east, west, eu") + "failback: manual\n";
constexpr std::chrono::days ten_years{3653};

std::string replaced(std::string text, const std::string& old, const std::string& by) {
    return text.replace(text.find(old), old.size(), by);
}

/// Returns the answer of all nodes that run, or each node's if they differ.
std::string all_answer(const ClusterStory& s, const std::string& service) {
    if (s.equal(service)) return s.answers(s.running().front(), service);
    std::string each;
    for (const std::string& n : s.running()) each += n + ": " + s.answers(n, service) + " ";
    return each;
}

void drain_east(ClusterStory& s, fairway::Duration lasts) {
    REQUIRE(s.command("ns1", SetOverride{.scope = {"", "east"}, .reason = "work", .lasts = lasts}).accepted);
    s.runs(3s);
}

} // namespace

TEST_CASE("L22: the node that reloads last has the others' votes on a changed check") {
    const std::string before = sites(3, {{"shop", weighted}});
    for (const char* change : {"path: /ready", "path: /healthz, interval: 1s"}) {
        CAPTURE(change);
        ClusterStory s{before, trio};
        s.runs(20s);
        for (const auto& n : trio_names) s.reload(n, replaced(before, "path: /healthz", change)), s.runs(5s);
        const auto begin = s.target_for("ns3", application_east, saying::refused());
        s.runs(20s);
        CHECK(s.moves("shop", begin) == 0);
    }
}

TEST_CASE("L24: a disputed refusal stays disputed over a reload") {
    const std::string before = sites(3, {{"shop", weighted}});
    ClusterStory s{before, trio};
    s.runs(20s);
    const auto begin = s.target_for("ns3", application_east, saying::refused());
    s.runs(20s);
    for (const auto& n : trio_names) s.reload(n, with_references + before), s.runs(5s);
    CHECK(s.moves("shop", begin) == 0);
}

TEST_CASE("L22: two checks that differ only in their interval are both voted on") {
    const std::string yaml = sites(3, {{"shop", "policy: weighted\napplication: slow\n"},
                                       {"api", "policy: weighted\napplication: quick\n"}});
    ClusterStory s{
        replaced(
            yaml, "checks:\n",
            "checks:\n  quick: {type: tcp, port: 8080, interval: 1s}\n  slow: {type: tcp, port: 8080}\n"),
        trio};
    s.runs(20s);
    const auto begin = s.target_for("ns3", application_east, saying::refused());
    s.runs(20s);
    CHECK(s.moves("shop", begin) + s.moves("api", begin) == 0);
}

TEST_CASE("L22: nodes with different files vote on the checks that they share, and name the others") {
    const std::string before = sites(3, {{"shop", weighted}});
    ClusterStory s{before, trio};
    s.reload("ns3", with_references + before);
    s.runs(20s);
    const auto begin = s.target_for("ns3", application_east, saying::refused());
    s.runs(1min);
    CHECK(s.moves("shop", begin) == 0);
    CHECK(s.alarm("ns1", "checks_differ_ns3").find("it has 1 that this node lacks") != std::string::npos);
}

TEST_CASE("L27: an upgrade that fails loses nothing that the others said meanwhile") {
    ClusterStory s{sites(3, {{"shop", weighted}}), trio};
    s.runs(20s);
    s.failed_upgrade("ns3", [&] {
        REQUIRE(s.drain("ns1", "", "east").accepted);
        s.kill_node("ns2");
        s.runs(500ms);
    });
    s.runs(100ms);
    CHECK(all_answer(s, "shop") == "eu+west");
    CHECK(s.alarm("ns3", "node_lost").find("ns2") != std::string::npos);
}

TEST_CASE("L29: the alarm of different answers ends when the other node has been restarted") {
    ClusterStory s{sites(3, {{"shop", weighted}}), trio};
    s.runs(20s);
    REQUIRE(s.drain("ns3", "", "east", true).accepted);
    s.runs(15s);
    REQUIRE(s.alarm("ns1", "answers_differ_ns3") != "");
    s.kill_node("ns3");
    s.runs(5s);
    CHECK(s.alarm("ns1", "answers_differ_ns3") == "");
}

TEST_CASE("L27: a node that starts with a wrong clock neither shortens a drain nor brings one back") {
    for (const auto step : {ten_years, -ten_years}) {
        CAPTURE(step.count());
        ClusterStory s{sites(3, {{"shop", weighted}}), trio, with_etcd};
        s.runs(20s);
        drain_east(s, 12min);
        s.kill_node("ns3");
        s.step_clock("ns3", step);
        s.start_node("ns3");
        s.runs(11min);
        CHECK(all_answer(s, "shop") == "eu+west");
        s.runs(2min);
        CHECK(all_answer(s, "shop") == "east+eu+west");
    }
}

TEST_CASE("L27: a node that returns after 40 days takes the others' overrides as a whole") {
    ClusterStory s{sites(3, {{"shop", weighted}}), trio};
    s.runs(20s);
    drain_east(s, std::chrono::days(90));
    s.kill_node("ns3");
    REQUIRE(s.undrain("ns1", "", "east").accepted);
    s.runs(2s);
    for (const char* n : {"ns1", "ns2"}) s.kill_node(n);
    s.runs(std::chrono::days(40));
    for (const char* n : {"ns1", "ns2"}) s.lose_disk(n), s.start_node(n); // They have forgotten the end.
    s.runs(20s);
    REQUIRE(s.drain("ns2", "", "west").accepted);
    s.start_node("ns3");
    s.runs(2s);
    CHECK(all_answer(s, "shop") == "east+eu");
}

TEST_CASE("L27: a drain outlasts a start of all nodes with wrong clocks") {
    ClusterStory s{sites(3, {{"shop", weighted}}), trio};
    s.runs(20s);
    drain_east(s, 1h);
    for (const auto& n : trio_names) s.kill_node(n), s.step_clock(n, -ten_years), s.start_node(n);
    s.runs(20s);
    for (const auto& n : trio_names) s.step_clock(n, ten_years);
    s.runs(20s);
    CHECK(all_answer(s, "shop") == "eu+west");
}

TEST_CASE("L27: a node that starts asks the others before it answers, and says so if nobody is there") {
    ClusterStory s{sites(3, {{"batch", stays}}), trio};
    s.runs(20s);
    s.kill_node("ns3");
    s.target(application_east, saying::refused());
    s.runs(10s);
    s.target_works(application_east);
    s.runs(70s);
    const auto start = s.start_node("ns3");
    SUBCASE("the others answer") {
        s.runs(15s);
        CHECK(all_answer(s, "batch") == "west");
        CHECK(s.count("ns3", Change::plan_changed, start) == 1);
        CHECK(s.alarm("ns3", "old_state") == "");
    }
    SUBCASE("nobody answers") {
        s.cut_streams();
        s.runs(15s);
        CHECK(s.answers("ns3", "batch") == "east");
        CHECK(s.alarm("ns3", "old_state") != "");
        s.mend_streams();
        s.runs(3s);
        CHECK(all_answer(s, "batch") == "west");
        CHECK(s.alarm("ns3", "old_state") == "");
    }
}

TEST_CASE("L27: a node that loads a new list of nodes during a partition does not report an old state") {
    const std::string yaml = sites(3, {{"batch", stays}});
    std::vector<Stands> four = trio;
    four.push_back({"ns4", "west"});
    ClusterStory s{yaml, trio};
    s.add_node("ns4", yaml, four);
    s.runs(20s);
    s.cut_streams_of("ns2");
    s.runs(5s);
    s.reload("ns2", yaml, four);
    s.runs(15s);
    CHECK(s.alarm("ns2", "node_lost") != "");
    CHECK(s.alarm("ns2", "old_state") == "");
}

TEST_CASE("L27: a service that began at its second site is there on a node that comes later") {
    ClusterStory s{sites(3, {{"batch", stays}}), trio};
    s.kill_node("ns3");
    s.target(application_east, saying::refused());
    s.runs(20s);
    s.target_works(application_east);
    s.runs(1min);
    s.start_node("ns3");
    SUBCASE("it hears the others at once") {}
    SUBCASE("it has chosen alone") { s.cut_streams(), s.runs(10s), s.mend_streams(); }
    s.runs(5s);
    CHECK(all_answer(s, "batch") == "west");
}

TEST_CASE("L27: what a person orders in spite of a freeze holds on all nodes") {
    ClusterStory s{sites(3, {{"batch", stays}, {"shop", weighted}}), trio};
    s.runs(20s);
    REQUIRE(s.command("ns1", SetOverride{.reason = "audit", .kind = Override::Kind::freeze}).accepted);
    s.runs(2s);
    REQUIRE(s.command("ns2", fairway::policies::Failover{"batch.gtm.example.com", "west"}, true).accepted);
    REQUIRE(s.command("ns2", SetOverride{.scope = {"", "eu"}, .reason = "fire"}, true).accepted);
    s.runs(2s);
    CHECK(all_answer(s, "batch") == "west");
    CHECK(all_answer(s, "shop") == "east+west");
    REQUIRE(s.command("ns3", EndOverride{.scope = {"", "eu"}}, true).accepted);
    s.runs(2s);
    CHECK(all_answer(s, "shop") == "east+eu+west");
}

TEST_CASE("L27: all nodes follow a primary that a person has moved in spite of a freeze") {
    ClusterStory s{sites(3, {{"shop", automatic}}), trio, with_etcd};
    s.runs(30s);
    REQUIRE(s.command("ns1", SetOverride{.reason = "audit", .kind = Override::Kind::freeze}).accepted);
    s.runs(2s);
    REQUIRE(s.command("ns3", fairway::policies::Failover{"shop.gtm.example.com", "west"}, true).accepted);
    s.runs(15s);
    CHECK(all_answer(s, "shop") == "west");
}

TEST_CASE(
    "L22: a node that stands still for minutes has no vote, and takes the others' records when it wakes") {
    ClusterStory s{sites(3, {{"shop", weighted}, {"batch", stays}}), trio};
    s.runs(20s);
    s.stall_node("ns3", 2min);
    s.runs(10s);
    CHECK(s.alarm("ns1", "node_lost").find("ns3") != std::string::npos);
    drain_east(s, 1h);
    s.runs(110s);
    CHECK(all_answer(s, "shop") == "eu+west");
    CHECK(all_answer(s, "batch") == "west");
}

TEST_CASE("L22: a site whose public line is dead is left, and not fenced while its node is heard on a "
          "private one") {
    ClusterStory s{sites(3, {{"all", weighted}, {"shop", automatic}}), trio, with_etcd};
    s.net().private_link = true;
    s.runs(30s);
    s.isolate("east");
    s.runs(90s);
    CHECK(all_answer(s, "all") == "eu+west");
    CHECK(s.runbook().text() == "");
}

TEST_CASE("L28: a fence that has waited for its right does not hit a primary that is back") {
    ClusterStory s{sites(3, {{"shop", automatic}}), trio, with_etcd};
    s.runs(30s);
    SUBCASE("the etcd was full") {
        s.runs(3s); // no trial write shows it before the failover starts
        s.etcd().full = true;
        s.isolate("east");
        s.runs(30s);
        s.heal("east");
        s.runs(1min);
        s.etcd().full = false;
    }
    SUBCASE("the node stood still") {
        const auto begin = s.isolate("east");
        while (s.count("ns2", Change::switch_started, begin) == 0 && s.now() < begin + 20s) s.runs(1ms);
        s.stall_node("ns2", 1min);
        s.heal("east");
        s.runs(1min);
    }
    s.runs(30s);
    CHECK(s.count("ns2", Change::switch_started) == 1);
    CHECK(s.runbook().text() == "");
    CHECK(all_answer(s, "shop") == "east");
}

TEST_CASE("L28: a node that hears nobody fences no primary that refuses it alone") {
    for (const std::string& target : {db_east, application_east}) {
        CAPTURE(target);
        ClusterStory s{sites(3, {{"shop", automatic}}), trio, with_etcd};
        s.runs(30s);
        s.cut_streams();
        s.runs(10s);
        s.target_for("ns2", target, saying::refused());
        s.runs(90s);
        CHECK(s.runbook().text() == "");
    }
}

TEST_CASE("L28: a primary that its own node sees well is not fenced, whatever refuses the others") {
    for (const std::string& target : {db_east, application_east}) {
        CAPTURE(target);
        ClusterStory s{sites(3, {{"shop", automatic}}), trio, with_etcd};
        s.runs(30s);
        for (const char* n : {"ns2", "ns3"}) s.target_for(n, target, saying::refused());
        s.runs(90s);
        CHECK(s.runbook().text() == "");
    }
}

TEST_CASE("L28: a database or an application that fails for all nodes is still left by itself") {
    ClusterStory s{sites(3, {{"shop", automatic}}), trio, with_etcd};
    s.runs(30s);
    SUBCASE("the database") { s.world().database("east").crash(); }
    SUBCASE("the application") { s.target(application_east, saying::refused()); }
    s.runs(55s);
    CHECK(s.report("ns2").services[0].active == "east");
    s.runs(15s);
    CHECK(s.runbook().text() == "fence east, promote west");
}

TEST_CASE("L22: a node that wakes brings back no site that died while it stood still") {
    ClusterStory s{sites(3, {{"shop", weighted}}, with_references), trio};
    s.runs(20s);
    s.stall_node("ns3", 1min);
    s.kill("east");
    s.runs(30s);
    const auto left = s.now();
    s.runs(1min);
    CHECK(s.count("ns2", Change::plan_changed, left) == 0);
    CHECK(all_answer(s, "shop") == "eu+west");
}

TEST_CASE("L27: a clock that is a little ahead at a start ends no drain on the others") {
    ClusterStory s{sites(3, {{"shop", weighted}}), trio};
    s.runs(20s);
    drain_east(s, 30min);
    s.kill_node("ns3");
    s.step_clock("ns3", 45min);
    s.start_node("ns3");
    s.runs(5s);
    CHECK(all_answer(s, "shop") == "eu+west");
}

TEST_CASE("L27: a freeze of one node holds there while the others move") {
    ClusterStory s{sites(3, {{"batch", stays}}), trio};
    s.runs(20s);
    const SetOverride freeze{
        .reason = "test", .lasts = 30s, .kind = Override::Kind::freeze, .this_node = true};
    REQUIRE(s.command("ns3", freeze).accepted);
    s.target(application_east, saying::refused());
    s.runs(20s);
    CHECK(all_answer(s, "batch") == "ns1: west ns2: west ns3: east ");
    s.runs(15s);
    CHECK(all_answer(s, "batch") == "west");
}

TEST_CASE("L28: a service without `follow` is not fenced either once a node reaches its database again") {
    const std::string keys =
        stays + "stateful: " + any_role + "failover: automatic\n" +
        replaced(hooks, "{fence", "{prepare: {exec: [/srv/prepare], timeout: 90s}, fence");
    ClusterStory s{sites(3, {{"shop", keys}}), trio, with_etcd};
    s.runbook().programs[fairway::Hook::Step::prepare].takes = 80s;
    s.runs(30s);
    s.world().database("east").crash();
    s.runs(70s);
    REQUIRE(s.runbook().text() == "prepare west");
    s.world().database("east").recover();
    for (const char* n : {"ns2", "ns3"}) s.target_for(n, db_east, saying::refused());
    s.runs(90s);
    CHECK(s.runbook().text() == "prepare west");
}

TEST_CASE("L28: a person is asked about an interrupted fence whose reason cannot be judged any more") {
    ClusterStory s{sites(3, {{"shop", automatic}}), trio, with_etcd};
    s.runs(30s);
    const auto begin = s.kill("east");
    while (s.runbook().runs().empty() && s.now() < begin + 20s) s.runs(100ms);
    s.runs(200ms);
    s.kill_node("ns2");
    s.target(db_east, saying::nothing());
    s.revive("east");
    s.runs(70s);
    INFO(s.journal());
    CHECK(s.runbook().text() == "fence east");
    CHECK(s.alarm("ns3", "approval").find("was interrupted") != std::string::npos);
    REQUIRE(s.approve("ns1", s.runbook().runs().front().id).accepted);
    s.runs(22s); // the interrupted fence keeps its lock for 17 s
    CHECK(all_answer(s, "shop") == "west");
}

TEST_CASE("the dry run of a failover starts nothing on any node, and is refused as the command is") {
    ClusterStory s{sites(3, {{"shop", automatic}}), trio, with_etcd};
    s.runs(30s);
    const fairway::policies::Failover dry_run{
        .service = "shop.gtm.example.com", .to = "west", .dry_run = true};
    for (const char* node : {"ns1", "ns2", "ns3"})
        CHECK(s.command(node, dry_run).message.starts_with("Dry run"));
    REQUIRE(s.command("ns1", SetOverride{.scope = {"", "west"}, .reason = "work"}).accepted);
    s.runs(30s);
    for (const char* node : {"ns1", "ns2", "ns3"})
        CHECK(s.command(node, dry_run).message == s.failover(node, "shop", "west").message);
    CHECK(s.runbook().runs().empty());
    CHECK(all_answer(s, "shop") == "east");
}
