// Routine work on a cluster, alone and together with a failure (G3 to G6 and G8).
#include "tests/sim/cluster.hpp"
#include "tests/sim/long_lag.hpp"

#include <algorithm>
#include <array>
#include <sstream>

using namespace fairway::sim;
using namespace std::chrono_literals;

namespace maintenance {
namespace {

using fairway::Hook;
using fairway::policies::Abort;
using fairway::policies::EndOverride;
using fairway::policies::Move;
using fairway::policies::Override;
using fairway::policies::SetOverride;

const std::vector<Stands> nodes{{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}};
const std::string shop = "shop.gtm.example.com", web_east = "10.1.0.1:8080";
const std::string manual = ordered("east, west, eu") + "failback: manual\n";
const std::string all_hooks =
    follow +
    "failover: {mode: automatic, after: 0s}\n"
    "hooks: {prepare: {exec: [/srv/prepare], timeout: 10s}, fence: {exec: [/srv/fence], timeout: 10s}, "
    "promote: {exec: [/srv/promote], timeout: 10s}, rejoin: {exec: [/srv/rejoin], timeout: 10s}}\n";

std::string with(std::string text, const std::string& old, const std::string& by) {
    for (auto at = text.find(old); at != std::string::npos; at = text.find(old, at + by.size()))
        text.replace(at, old.size(), by);
    return text;
}

/// The answer of all nodes that run, or each node's if they differ.
std::string served(const ClusterStory& s, const std::string& service) {
    if (s.equal(service)) return s.answers(s.running().front(), service);
    std::string each;
    for (const std::string& n : s.running()) each += n + ": " + s.answers(n, service) + " ";
    return each;
}

void run_until_hooks(ClusterStory& s, std::size_t begun) {
    const auto limit = s.now() + 2min;
    while (s.runbook().runs().size() < begun && s.now() < limit) s.runs(100ms);
    REQUIRE(s.runbook().runs().size() == begun);
    s.runs(200ms);
}

std::string off(const ClusterStory& s, const std::string& node) {
    return s.report(node).services.front().automatic_off;
}

/// The lines of the journal that have all these words.
std::size_t lines_with(const ClusterStory& s, std::initializer_list<std::string_view> words) {
    std::istringstream journal(s.journal());
    std::size_t found = 0;
    for (std::string line; std::getline(journal, line);)
        found +=
            std::ranges::all_of(words, [&](std::string_view w) { return line.find(w) != std::string::npos; });
    return found;
}

void freeze(ClusterStory& s, const std::string& node) {
    REQUIRE(s.command(node, SetOverride{.reason = "audit", .kind = Override::Kind::freeze}).accepted);
    s.runs(2s);
}

} // namespace

TEST_CASE("L28: a node that returns does not replay a switch that has ended") {
    ClusterStory s{sites(3, {{"shop", all_hooks}}), nodes, with_etcd};
    s.runs(30s);
    REQUIRE(s.command("ns1", Move{shop, "west"}).accepted);
    run_until_hooks(s, 1);
    s.kill_node("ns2");
    s.runs(1s);
    CHECK(s.report("ns1").services[0].running.has_value());
    SUBCASE("it was completed, and the service was moved back") {
        s.runs(2min);
        REQUIRE(served(s, "shop") == "west");
        REQUIRE(s.command("ns1", Move{shop, "east"}).accepted);
        s.runs(2min);
    }
    SUBCASE("it was aborted") {
        s.runbook().programs[Hook::Step::prepare].failure = "exit status 1";
        s.runs(30s);
        REQUIRE(s.command("ns1", Abort{shop}).accepted);
        s.runbook().programs[Hook::Step::prepare].failure.clear();
        s.runs(5s);
        SUBCASE("the other nodes know it") {}
        SUBCASE("only etcd knows it") { s.cut_streams(); }
        SUBCASE("etcd has forgotten it") { s.etcd().restore({}); }
    }
    const auto back = s.start_node("ns2");
    s.runs(1min);
    INFO(s.journal());
    CHECK(s.runbook().text(back) == "");
    CHECK(served(s, "shop") == "east");
    CHECK_FALSE(s.report("ns2").services[0].running.has_value());
}

TEST_CASE("L28: a switch is void after the primary has left and returned, although nobody knows its end") {
    const std::vector<Stands> sole{{"ns1", "east"}, {"ns2", "west", false, true}, {"ns3", "eu"}};
    ClusterStory s{sites(3, {{"shop", all_hooks}}), sole};
    s.runs(30s);
    REQUIRE(s.command("ns1", Move{shop, "west"}).accepted);
    run_until_hooks(s, 1);
    s.kill_node("ns2");
    bool overtaken = true;
    SUBCASE("an operator has moved it twice") {
        for (const auto& [from, to] : {std::pair("east", "west"), std::pair("west", "east")}) {
            s.world().database(from).steps_down();
            s.world().database(to).promote();
            s.runs(15s);
        }
    }
    SUBCASE("nothing has happened, so the sole runbook node resumes") { overtaken = false, s.runs(20s); }
    const auto back = s.start_node("ns2");
    s.runs(1min);
    INFO(s.journal());
    CHECK(s.runbook().text(back) == (overtaken ? "" : "prepare west, fence east, promote west, rejoin east"));
}

TEST_CASE("L28: a node that returns does not repeat a rejoin that another one has completed") {
    ClusterStory s{sites(3, {{"shop", all_hooks}}), nodes, with_etcd};
    s.runs(30s);
    REQUIRE(s.command("ns1", Move{shop, "west"}).accepted);
    run_until_hooks(s, 4);
    s.kill_node("ns2");
    s.runs(25s);
    const auto back = s.start_node("ns2");
    s.runs(1min);
    INFO(s.journal());
    CHECK(s.runbook().text(back) == "");
}

TEST_CASE("L28: a promotion is completed after its node has lost its disk in it") {
    ClusterStory s{sites(3, {{"shop", all_hooks}}), nodes, with_etcd};
    s.runs(30s);
    REQUIRE(s.command("ns1", Move{shop, "west"}).accepted);
    run_until_hooks(s, 3);
    s.kill_node("ns2"), s.lose_disk("ns2");
    s.runs(2s);
    s.start_node("ns2");
    SUBCASE("the next in line knows the switch") {}
    SUBCASE("it has just been restarted") { s.kill_node("ns3"), s.start_node("ns3"); }
    s.runs(90s);
    INFO(s.journal());
    CHECK(s.runbook().text() == "prepare west, fence east, promote west, promote west, rejoin east");
}

TEST_CASE("L28: an interrupted promotion is completed although the new primary's application fails") {
    ClusterStory s{sites(3, {{"shop", all_hooks}}), nodes, with_etcd};
    s.runs(30s);
    s.kill("east");
    run_until_hooks(s, 3);
    s.kill_node("ns2");
    s.target("10.2.0.1:8080", saying::status(503));
    s.runs(6s);
    s.start_node("ns2");
    run_until_hooks(s, 4);
    INFO(s.journal());
    CHECK(s.runbook().text() == "prepare west, fence east, promote west, promote west");
}

TEST_CASE("G6: a changed check that reaches the survivors after the loss of a site stops no failover") {
    const std::string before = sites(3, {{"shop", automatic}});
    ClusterStory s{before, nodes, with_etcd};
    s.runs(30s);
    s.kill("east");
    for (const char* n : {"ns2", "ns3"}) s.runs(2s), s.reload(n, with(before, "/healthz", "/ready"));
    s.runs(20s);
    INFO(s.journal());
    CHECK(served(s, "shop") == "west");
}

TEST_CASE("L28: one vote on a changed check fences nothing and moves nobody else") {
    const std::string before = sites(3, {{"shop", automatic}, {"mail", manual}, {"queue", manual + hooks}});
    ClusterStory s{before, nodes, with_etcd};
    s.runs(30s);
    s.reload("ns2", with(before, "/healthz", "/ready"));
    s.runs(10s);
    s.target_for("ns2", web_east, saying::refused());
    s.runs(3min);
    INFO(s.journal());
    CHECK(s.runbook().text() == "");
    CHECK(served(s, "mail") == "ns1: east ns2: west ns3: east ");
    s.target_works(web_east);
    s.runs(2min);
    CHECK(served(s, "mail") == "east");
    CHECK(s.alarm("ns2", "approval") == "");
}

TEST_CASE("L28: a site that is shut down in order fails over as fast as one that dies") {
    ClusterStory s{sites(3, {{"shop", automatic}}), nodes, with_etcd};
    s.runs(30s);
    s.stop_node("ns1");
    s.runs(1s);
    s.kill("east");
    s.runs(15s);
    INFO(s.journal());
    CHECK(served(s, "shop") == "west");
}

TEST_CASE("L28: the restart of the only node that reaches the primary fences nothing") {
    ClusterStory s{sites(3, {{"shop", automatic}}), nodes, with_etcd};
    s.runs(30s);
    for (const char* n : {"ns2", "ns3"}) s.target_for(n, db_east, saying::refused());
    s.runs(90s);
    s.stop_node("ns1");
    s.runs(20s);
    s.start_node("ns1");
    s.runs(2min);
    INFO(s.journal());
    CHECK(s.runbook().text() == "");
}

TEST_CASE("L28: the next able node runs the hooks") {
    const std::string yaml = sites(3, {{"shop", automatic}});
    ClusterStory s{yaml, nodes, with_etcd};
    s.runs(30s);
    SUBCASE("the first in line does not reach etcd") { s.cut_from_etcd("ns2"), s.runs(10s); }
    SUBCASE("it loses etcd with the site") { s.cut_from_etcd("ns2"); }
    SUBCASE("it has a freeze of its own") {
        REQUIRE(
            s.command("ns2", SetOverride{.reason = "x", .kind = Override::Kind::freeze, .this_node = true})
                .accepted);
    }
    SUBCASE("its configuration has no hooks yet") {
        s.reload("ns2", sites(3, {{"shop", follow}})), s.runs(5s);
    }
    s.kill("east");
    s.runs(30s);
    INFO(s.journal());
    CHECK(s.runbook().text() == "fence east, promote west");
    CHECK(s.answers("ns3", "shop") == "west");
}

TEST_CASE("L28: a waiting switch is handed to a node that reaches etcd") {
    ClusterStory s{with_long_lag(sites(3, {{"shop", automatic}})), nodes, with_etcd};
    s.runs(30s);
    for (const char* n : {"ns2", "ns3"}) s.cut_from_etcd(n);
    s.kill("east");
    s.runs(1min);
    REQUIRE(s.runbook().text() == "");
    s.cut_from_etcd("ns3", false);
    s.runs(20s);
    INFO(s.journal());
    CHECK(s.runbook().text() == "fence east, promote west");
    CHECK(s.alarm("ns2", "approval") == "");
}

TEST_CASE("L28: a witness runs no hook, and a node in the site that is left runs an approved switch") {
    ClusterStory s{sites(2, {{"shop", automatic}}),
                   {{"eye", "cloud", true}, {"ns1", "east"}, {"ns2", "west"}},
                   "etcd: {endpoints: [\"http://10.9.0.9:2379\"]}"};
    s.runs(30s);
    s.kill_node("ns2");
    s.world().database("east").crash();
    s.runs(2min);
    INFO(s.journal());
    REQUIRE(s.runbook().text() == "");
    const auto waiting = s.report("eye").services[0];
    REQUIRE(waiting.running.has_value());
    CHECK(waiting.running_on == "ns1");
    bool approved = true;
    SUBCASE("that node runs") {}
    SUBCASE("only the witness is left") { approved = false, s.kill_node("ns1"), s.runs(20s); }
    CHECK(s.approve("eye", waiting.running->id).accepted == approved);
    s.runs(20s);
    CHECK(s.runbook().text() == (approved ? "fence east, promote west" : ""));
}

TEST_CASE("L28: without an etcd another node than the runbook's needs --without-cluster") {
    const std::vector<Stands> sole{{"ns1", "east"}, {"ns2", "west", false, true}, {"ns3", "eu"}};
    ClusterStory s{sites(3, {{"shop", automatic}}), sole};
    s.runs(30s);
    s.kill_node("ns2");
    s.world().database("east").crash();
    s.runs(2min);
    INFO(s.journal());
    const auto waiting = s.report("ns3").services[0].running;
    REQUIRE(waiting.has_value());
    CHECK_FALSE(s.approve("ns3", waiting->id).accepted);
    CHECK(s.approve("ns3", waiting->id, true).accepted);
    s.runs(20s);
    CHECK(s.runbook().text() == "fence east, promote west");
}

TEST_CASE("G6: the status promises a failover only if the surviving nodes could run it") {
    const std::string yaml = sites(3, {{"shop", automatic}});
    ClusterStory s{yaml, nodes, with_etcd};
    s.runs(30s);
    std::string why;
    SUBCASE("all is well") {}
    SUBCASE("the node in the primary's site is off") { s.kill_node("ns1"); }
    SUBCASE("this node does not reach etcd") { s.cut_from_etcd("ns2"); }
    SUBCASE("a rollout has added a target") {
        s.reload("ns2", with(yaml, "application: web",
                             "application: {all: [web, {name: port, type: tcp, port: 8080}]}"));
    }
    SUBCASE("another node is off") { s.kill_node("ns3"), why = "Without ns3"; }
    SUBCASE("another node has just been stopped") { s.stop_node("ns3"), why = "Without ns3"; }
    SUBCASE("no survivor reaches etcd") { s.cut_from_etcd("ns2"), s.cut_from_etcd("ns3"), why = "etcd"; }
    SUBCASE("a check differs") {
        s.reload("ns3", with(yaml, "/healthz", "/ready")), why = "no vote from ns3";
    }
    s.runs(10s);
    INFO(s.journal());
    CHECK(off(s, "ns2").empty() == why.empty());
    CHECK(off(s, "ns2").find(why) != std::string::npos);
    CHECK(s.report("ns2").cluster->runners.front().node.empty() == !why.empty());
    s.kill("east");
    s.runs(30s);
    CHECK(s.runbook().text() == (why.empty() ? "fence east, promote west" : ""));
}

TEST_CASE("L28: nodes with different services of one database take the same lock") {
    ClusterStory s{sites(3, {{"shop", automatic}}), nodes, with_etcd};
    s.runs(30s);
    s.reload("ns3", sites(3, {{"app", automatic}, {"shop", automatic}}));
    s.runs(10s);
    s.cut_streams();
    s.runs(10s);
    s.runbook().programs[Hook::Step::fence].takes = 5s;
    REQUIRE(s.failover("ns2", "shop", "west").accepted);
    REQUIRE(s.command("ns3", fairway::policies::Failover{"app.gtm.example.com", "west"}).accepted);
    s.runs(1min);
    INFO(s.journal());
    const auto& runs = s.runbook().runs();
    REQUIRE(runs.size() >= 2);
    for (std::size_t i = 1; i < runs.size(); ++i) CHECK(runs[i].begun >= runs[i - 1].ended.value());
    CHECK(s.etcd().value("runbook/" + shop) != ""); // 0.6.0 takes it, too
}

TEST_CASE("L27: what a node moves while it is cut off does not move the majority") {
    for (const bool refuses : {false, true}) {
        CAPTURE(refuses);
        ClusterStory s{sites(3, {{"mail", manual}}, with_references), nodes, with_etcd};
        s.runs(30s);
        const auto begin = s.now();
        for (const auto other : std::array<fairway::NodeIndex, 2>{0, 2})
            s.net().cut.insert({1, other}), s.net().cut.insert({other, 1});
        s.runs(4s);
        s.target_for("ns2", web_east, refuses ? saying::refused() : saying::nothing());
        s.runs(20s);
        INFO(s.journal());
        REQUIRE(served(s, "mail") == "ns1: east ns2: west ns3: east ");
        s.target_works(web_east);
        s.mend_streams();
        s.runs(5s);
        CHECK(served(s, "mail") == "east");
        CHECK(s.count("ns1", Change::plan_changed, begin) + s.count("ns3", Change::plan_changed, begin) == 0);
    }
}

TEST_CASE("L27: a move that a removed node writes to etcd is ignored") {
    for (const std::string author : {"ns9", "ns2", ""}) {
        CAPTURE(author);
        ClusterStory s{sites(3, {{"mail", manual}}), nodes, with_etcd};
        s.runs(30s);
        auto past = s.etcd().backup();
        past.all["record/latch/mail.gtm.example.com"] = {
            R"({"service": "mail.gtm.example.com", "datacenter": "eu", "moves": 5, "author": ")" + author +
                "\"}",
            ++past.revision};
        s.etcd().restore(past);
        s.runs(30s);
        CHECK(served(s, "mail") == (author == "ns9" ? "east" : "eu"));
    }
}

TEST_CASE("L27: a node that was stopped for seconds gives no outdated answer") {
    ClusterStory s{sites(3, {{"all", weighted}}), nodes};
    s.runs(30s);
    s.stop_node("ns3");
    REQUIRE(s.drain("ns1", "", "eu").accepted);
    s.runs(10s);
    const auto back = s.start_node("ns3");
    s.runs(5s);
    INFO(s.journal());
    CHECK(served(s, "all") == "east+west");
    CHECK(s.left("all", "eu", back) == 0s);
}

TEST_CASE("L5, L22: routine work soon after one outage is no flapping") {
    for (const auto pause : {10s, 25s, 31s, 33s}) {
        CAPTURE(pause.count());
        const std::string yaml = sites(3, {{"all", weighted}}, with_references);
        ClusterStory s{yaml, nodes, with_etcd};
        s.runs(30s);
        s.kill("eu");
        s.runs(15s);
        s.revive("eu");
        s.runs(pause);
        SUBCASE("restarts") {
            for (const char* n : {"ns2", "ns1"}) s.stop_node(n), s.runs(3s), s.start_node(n), s.runs(3s);
        }
        SUBCASE("a new list of nodes") {
            auto four = nodes;
            four.push_back({"ns4", "west"});
            s.add_node("ns4", yaml, four);
            for (const char* n : {"ns1", "ns2", "ns3"}) s.reload(n, yaml, four), s.runs(2s);
        }
        s.runs(1min);
        INFO(s.journal());
        CHECK(served(s, "all") == "east+eu+west");
        CHECK(lines_with(s, {"endpoint-suppressed"}) == 0);
    }
}

TEST_CASE("L27: a command is not lost if its node is stopped right after it") {
    ClusterStory s{sites(3, {{"all", weighted}}), nodes};
    s.runs(30s);
    REQUIRE(s.drain("ns3", "", "eu").accepted);
    s.stop_node("ns3");
    s.runs(1s);
    CHECK(served(s, "all") == "east+west");
}

TEST_CASE("L27: a move counts for all if no majority was running") {
    ClusterStory s{sites(3, {{"mail", manual}}, with_references), nodes};
    s.runs(30s);
    s.kill_node("ns3");
    s.kill("east");
    s.runs(2min);
    REQUIRE(served(s, "mail") == "west");
    s.revive("east");
    s.start_node("ns3");
    s.runs(2min);
    INFO(s.journal());
    CHECK(served(s, "mail") == "west");
    s.kill_node("ns2");
    s.kill_node("ns3"), s.lose_disk("ns3"), s.start_node("ns3");
    s.runs(20s);
    CHECK(served(s, "mail") == "west");
}

TEST_CASE("L27: a drain with --this-node moves no other node, and ends without a trace") {
    ClusterStory s{sites(3, {{"mail", manual}}), nodes, with_etcd};
    s.runs(30s);
    REQUIRE(s.drain("ns2", "", "east", true).accepted);
    s.runs(10s);
    CHECK(served(s, "mail") == "ns1: east ns2: west ns3: east ");
    REQUIRE(s.undrain("ns2", "", "east").accepted);
    s.runs(5s);
    CHECK(served(s, "mail") == "east");
}

TEST_CASE("L27: a node that starts under a freeze serves the frozen answers") {
    ClusterStory s{sites(3, {{"all", weighted}, {"mail", manual}}), nodes, with_etcd};
    s.runs(30s);
    bool others_run = true;
    SUBCASE("it has an empty disk") { s.kill_node("ns3"), s.lose_disk("ns3"); }
    SUBCASE("it was stopped before the freeze") { s.stop_node("ns3"); }
    SUBCASE("only etcd is there") { s.kill_node("ns3"), s.lose_disk("ns3"), others_run = false; }
    s.runs(5s);
    freeze(s, "ns1");
    REQUIRE(s.command("ns1", SetOverride{.scope = {"", "eu"}, .reason = "fire"}, true).accepted);
    s.target(web_east, saying::refused());
    s.runs(20s);
    if (!others_run) s.kill_node("ns1"), s.kill_node("ns2");
    s.start_node("ns3");
    s.runs(20s);
    INFO(s.journal());
    CHECK(served(s, "all") == "east+west");
    CHECK(served(s, "mail") == "east");
    REQUIRE(s.command("ns3", EndOverride{.kind = Override::Kind::freeze}).accepted);
    s.runs(5s);
    CHECK(served(s, "all") == "west");
}

TEST_CASE(
    "L27: a drain and a place hold while a datacenter is renamed node by node, and on a replaced node") {
    for (const bool by_restart : {false, true}) {
        CAPTURE(by_restart);
        const std::string before = sites(3, {{"all", weighted}, {"mail", manual}});
        const std::string after = with(with(before, "eu", "frankfurt"), "west", "denver");
        ClusterStory s{before, nodes, with_etcd};
        const auto roll_out = [&](const std::string& node) {
            if (by_restart) s.stop_node(node);
            s.reload(node, after);
            s.start_node(node);
            s.runs(10s);
        };
        s.runs(30s);
        REQUIRE(s.failover("ns1", "mail", "west").accepted);
        s.runs(5s);
        roll_out("ns1");
        SUBCASE("it is given under the old name") { REQUIRE(s.drain("ns2", "", "eu").accepted); }
        SUBCASE("it is given under the new name") { REQUIRE(s.drain("ns1", "", "frankfurt").accepted); }
        s.runs(2s);
        INFO(s.journal());
        CHECK(served(s, "all") == "ns1: denver+east ns2: east+west ns3: east+west ");
        s.runs(30s);
        CHECK(s.alarm("ns2", "answers_differ_ns1") == "");
        roll_out("ns2"), roll_out("ns3");
        for (const char* n : {"ns1", "ns2", "ns3"}) s.kill_node(n);
        s.lose_disk("ns3"), s.start_node("ns3");
        s.runs(10s);
        CHECK(served(s, "all") == "denver+east");
        CHECK(served(s, "mail") == "denver");
    }
}

TEST_CASE("L13, L27: a replaced node knows which primary was superseded") {
    ClusterStory s{sites(3, {{"shop", automatic}}), nodes, with_etcd};
    s.runs(30s);
    s.kill("east");
    s.runs(30s);
    REQUIRE(served(s, "shop") == "west");
    s.lose_disk("ns1");
    s.revive("east");
    s.runs(10s);
    for (const char* n : {"ns2", "ns3"}) s.kill_node(n);
    s.runs(5s);
    CHECK(s.command("ns1", Move{shop, "east", true}).message.find("has not rejoined") != std::string::npos);
}

TEST_CASE("G4, L15: a service that is added after a failover is not sent to the replaced primary") {
    const std::string added = sites(3, {{"admin", automatic}, {"shop", automatic}});
    ClusterStory s{sites(3, {{"shop", automatic}}), nodes, with_etcd};
    s.runs(30s);
    s.kill("east");
    s.runs(30s);
    REQUIRE(served(s, "shop") == "west");
    std::vector<std::string> answers;
    s.answered = [&](const std::string&, const std::string& service, const std::string& answer) {
        if (service.starts_with("admin") && answer != "undecided") answers.push_back(answer);
    };
    SUBCASE("by a reload, while only the replaced primary runs") {
        s.revive("east");
        s.runs(10s);
        s.world().database("west").crash();
        s.reload("ns3", added);
    }
    SUBCASE("on a node that was down with the replaced primary") {
        s.reload("ns1", added);
        s.revive("east");
    }
    s.runs(20s);
    s.answered = nullptr;
    INFO(s.journal());
    REQUIRE_FALSE(answers.empty());
    CHECK(std::ranges::count(answers, "west") == std::ssize(answers));
}

TEST_CASE("L28: every node's history has the steps and the approver of a switch, and who ended a drain") {
    ClusterStory s{sites(3, {{"shop", by_approval}, {"stats", weighted}}), nodes, with_etcd};
    s.runs(30s);
    REQUIRE(s.drain("ns2", "stats", "eu").accepted);
    s.runs(2s);
    REQUIRE(s.undrain("ns2", "stats", "eu").accepted);
    s.kill("east");
    s.runs(1min);
    REQUIRE(s.approve("ns3", s.report("ns3").services[0].running.value().id).accepted);
    s.runs(30s);
    s.kill_node("ns2");
    s.revive("east");
    s.runs(1min);
    INFO(s.journal());
    for (const char* node : {"ns1 switch-recorded", "ns3 switch-recorded"})
        CHECK(lines_with(s, {node, "ns2: it was approved by ana", "ns2: the fence hook succeeded",
                             "ns2: the promote hook succeeded", "2026-11-20T07:01"}) == 1);
    CHECK(lines_with(s, {"ns3 override-ended", "by ana"}) == 1);
}

TEST_CASE("L5: a node that gets a changed check while the others wait for its hold-down sees no flapping") {
    const std::string yaml = sites(3, {{"all", weighted}}, with_references);
    const std::string after = with(yaml, "/healthz", "/ready, hold_down: 50s");
    ClusterStory s{yaml, nodes, with_etcd};
    s.runs(30s);
    s.target(web_east, saying::refused());
    s.reload("ns1", after), s.reload("ns2", after);
    s.runs(20s);
    s.target_works(web_east);
    s.runs(40s);
    REQUIRE(s.answers("ns3", "all") == "east+eu+west");
    s.reload("ns3", after);
    s.runs(30s);
    INFO(s.journal());
    CHECK(served(s, "all") == "east+eu+west");

    s.target(web_east, saying::refused());
    s.runs(20s);
    s.target_works(web_east);
    s.runs(2min);
    CHECK(served(s, "all") == "eu+west");
}

TEST_CASE("L29: no alarm of different answers outlasts the rollout of a new datacenter name") {
    const std::string yaml = sites(3, {{"all", weighted}}), after = with(yaml, "west", "denver");
    const std::vector<Stands> renamed{{"ns1", "east"}, {"ns2", "denver"}, {"ns3", "eu"}};
    for (auto pause = 9500ms; pause <= 11s; pause += 250ms) {
        CAPTURE(pause.count());
        ClusterStory s{yaml, nodes};
        s.runs(5s);
        s.reload("ns1", after, renamed), s.reload("ns3", after, renamed);
        s.runs(pause);
        s.reload("ns2", after, renamed);
        s.runs(5s);
        CHECK(s.alarm("ns2", "answers_differ_ns1") + s.alarm("ns2", "answers_differ_ns3") == "");
    }
}

TEST_CASE("G4: a returning node does not serve the replaced primary while the new one is drained") {
    auto four = nodes;
    four.push_back({"ns4", "east"});
    ClusterStory s{sites(3, {{"shop", automatic}}), four, with_etcd};
    s.allow_outages();
    s.runs(30s);
    s.kill("east");
    s.runs(30s);
    REQUIRE(served(s, "shop") == "west");
    REQUIRE(s.command("ns2", SetOverride{.scope = {.datacenter = "west"}, .reason = "work", .force = true})
                .accepted);
    s.revive("east");
    s.kill_node("ns1");
    for (int i = 0; i < 300; ++i) {
        s.runs(10ms);
        REQUIRE(s.answers("ns4", "shop") != "east");
    }
}

TEST_CASE("G6: with `no_quorum: act`, the votes of a stopped node suspend the promise of a failover") {
    ClusterStory s{sites(3, {{"shop", automatic}}, with_references), nodes, with_etcd + "\n  no_quorum: act"};
    s.runs(30s);
    s.stop_node("ns2");
    s.runs(10s);
    CHECK(off(s, "ns3").find("votes of ns2") != std::string::npos);
    s.runs(1min);
    CHECK(off(s, "ns3") == "");
}

TEST_CASE("L23: a voter that crashes just after a verdict does not bring the dead datacenter back") {
    const std::vector<Stands> outside{{"ns1", "cloud1"}, {"ns2", "cloud2"}, {"ns3", "cloud3"}};
    for (std::uint64_t seed = 1; seed <= 8; ++seed) {
        CAPTURE(seed);
        ClusterStory s{sites(3, {{"all", weighted}}), outside, "", seed};
        s.runs(30s);
        s.kill("east");
        for (int i = 0; i < 2000 && s.answers("ns2", "all") != "eu+west"; ++i) s.runs(10ms);
        s.kill_node("ns1");
        for (int i = 0; i < 300; ++i) {
            s.runs(10ms);
            REQUIRE(s.answers("ns2", "all") == "eu+west");
        }
    }
}

} // namespace maintenance
