// A second event meets the first in a cluster: nodes that return, drills, freezes and lost disks.
#include "policies/preview/what_if.hpp"
#include "tests/sim/cluster.hpp"

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;
using Kind = policies::Override::Kind;

namespace {

const std::vector<Stands> outside{{"ns1", "cloud1"}, {"ns2", "cloud2"}, {"ns3", "cloud3"}};
const std::string web_east = "10.1.0.1:8080", web_west = "10.2.0.1:8080";

} // namespace

TEST_CASE("L13: the loss of a site with two databases does not change the followed history") {
    std::string yaml = sites_with(
        2,
        {"shop",
         "policy: {type: active_passive, follow: primary}\napplication: web\nstateful: {all: [db, shard]}\n"},
        "east: {addresses: [10.1.0.1], targets: {db: [10.1.1.1], shard: [10.1.2.1]}}\n"
        "west: {addresses: [10.2.0.1], targets: {db: [10.2.1.1], shard: [10.2.2.1]}}\n",
        with_references);
    yaml.insert(yaml.find("  web:"), "  shard: {type: postgres, port: 5432, user: fairway}\n");
    for (std::uint64_t seed = 1; seed <= 5; ++seed) {
        ClusterStory s{yaml, outside, "", seed};
        s.runs(1min);
        const std::uint64_t term = s.controller("ns1")->engine().records().claims.at(0).term;
        REQUIRE(s.lose("ns1", "east").accepted);
        s.runs(1min);
        CHECK(s.controller("ns1")->engine().records().claims.at(0).term == term);
    }
}

TEST_CASE("L27: nodes that were cut off together do not hand a refuted move back and forth") {
    const std::vector<Stands> nodes{
        {"eye", "orbit", true}, {"ns1", "east"}, {"ns2", "west"}, {"ns3", "cloud"}, {"ns4", "east"}};
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
        CAPTURE(seed);
        ClusterStory s{sites(2, {{"www", ordered("east, west") + "failback: auto\n"}}), nodes, with_etcd,
                       seed};
        s.compare_answers(false);
        s.runs(30s);
        s.target(web_west, saying::refused());
        s.runs(2s);
        s.isolate("east");
        s.runs(30s);
        s.target_works(web_west);
        s.runs(150s);
        const Moment healed = s.heal("east");
        s.runs(20s);
        CHECK(s.count("ns1", Change::failover, healed) < 10); // while the connections come up
    }
}

TEST_CASE("L10: a node that has started during an outage keeps the recovering site") {
    for (std::uint64_t seed = 1; seed <= 5; ++seed) {
        CAPTURE(seed);
        ClusterStory s{sites(2, {{"www", ordered("east, west") + "failback: manual\n"}}), outside, "", seed};
        s.runs(1min);
        s.kill_node("ns1");
        for (const std::string& web : {web_east, web_west}) s.target(web, saying::refused());
        s.runs(2min);
        s.start_node("ns1");
        s.runs(20s);
        const Moment back = s.target_works(web_west);
        s.runs(3s);
        s.target_works(web_east);
        s.runs(2min);
        CHECK(s.count("ns1", Change::failover, back) == 0);
    }
}

TEST_CASE("L10: a node that is outvoted does not use the failed sites as last resorts") {
    for (std::uint64_t seed = 1; seed <= 5; ++seed) {
        CAPTURE(seed);
        ClusterStory s{
            sites(2, {{"www", weighted + "on_all_down: {static: [192.0.2.99]}\n"}}, with_references), outside,
            "", seed};
        s.runs(1min);
        for (const std::string& web : {web_east, web_west}) s.target(web, saying::nothing());
        s.runs(1min);
        for (const Stands& n : outside) CHECK(s.count(n.node, Change::endpoint_pressed) == 0);
    }
}

TEST_CASE("L27: a partial drain passes the freeze of a geo service on every node") {
    const std::string keys = "application: web\npolicy: {type: geo, branches: [{when: {networks: "
                             "[192.0.2.0/24]}, policy: sticky}, {policy: weighted}]}\n";
    ClusterStory s{sites(2, {{"www", keys}}), outside};
    s.runs(1min);
    REQUIRE(s.command("ns1", policies::SetOverride{.reason = "work", .kind = Kind::freeze}).accepted);
    s.runs(10s);
    const policies::SetOverride drain{
        .scope = {"www.gtm.example.com", "east"}, .reason = "work", .share = 0.5};
    REQUIRE(s.command("ns2", drain, true).accepted);
    s.runs(10s);
    for (const Stands& n : outside)
        CHECK(s.report(n.node).services[0].endpoints[0].share == doctest::Approx(0.25).epsilon(0.02));
}

TEST_CASE("L28: a node that runs no hooks does not show a switch for ever that its node has lost") {
    const std::vector<Stands> nodes{{"eye", "orbit", true}, {"ns1", "east"}, {"ns2", "west"}};
    ClusterStory s{sites(2, {{"shop", automatic}}, with_references), nodes, with_etcd};
    s.etcd().move_to({"east", "west", "orbit"});
    s.runbook().programs[Hook::Step::fence] = {.takes = 5s, .failure = "exit status 1"};
    s.runs(1min);
    s.kill("east");
    for (int i = 0; i < 60 && s.runbook().runs().empty(); ++i) s.runs(1s);
    REQUIRE(s.runbook().text() == "fence east");
    s.power_off("ns2");
    s.lose_disk("ns2");
    s.runs(30s);
    s.revive("east");
    s.start_node("ns2");
    s.runs(2min);
    for (const Stands& n : nodes) CHECK_FALSE(s.report(n.node).services[0].running);
}

TEST_CASE("L27: a first place that a new node learns is no failover") {
    ClusterStory s{sites(2, {{"www", ordered("east, west") + "failback: manual\n"}}), outside, with_etcd};
    s.etcd().move_to({"cloud1", "cloud2", "cloud3"});
    s.runs(1min);
    s.target(web_east, saying::refused());
    s.runs(1min);
    s.kill_node("ns3");
    s.lose_disk("ns3");
    const Moment started = s.start_node("ns3");
    s.runs(30s);
    CHECK(s.answers("ns3", "www") == "west");
    CHECK(s.count("ns3", Change::failover, started) == 0);
}

TEST_CASE("L27: a drill that a real failure ends has failed on every node") {
    ClusterStory s{sites(3, {{"www", weighted}}, with_references), outside, ""};
    std::map<std::string, policies::Severity> ends;
    s.happened = [&](const std::string& node, const policies::Transition& t) {
        if (t.change == Change::drill_ended) ends[node] = t.severity;
    };
    s.runs(1min);
    REQUIRE(s.lose("ns1", "east").accepted);
    s.runs(1min);
    s.target_for("ns2", web_east, saying::refused());
    s.runs(20s);
    REQUIRE(ends.size() == 3);
    for (const auto& [node, severity] : ends) CHECK_MESSAGE(severity == policies::Severity::warning, node);
}

TEST_CASE("L27: an override for one node never ends that of the cluster") {
    for (std::uint64_t seed = 1; seed <= 6; ++seed) {
        ClusterStory s{sites(2, {{"www", weighted}}), outside, "", seed};
        s.runs(30s + 1s * seed);
        REQUIRE(s.drain("ns2", "www", "east", true).accepted);
        s.runs(5s);
        REQUIRE(s.drain("ns1", "www", "east").accepted);
        s.runs(5s);
        CHECK_FALSE(s.drain("ns3", "www", "east", true).accepted);
        s.runs(5s);
        for (const Stands& each : outside) CHECK(s.answers(each.node, "www") == "west");
    }
}

TEST_CASE("L5: a restart just after the cluster's verdict is no return of the site") {
    ClusterStory s{sites(2, {{"www", ordered("east, west") + "failback: auto\n"}}), outside, ""};
    s.runs(1min);
    for (const char* node : {"ns2", "ns3"}) s.target_for(node, web_east, saying::refused());
    s.runs(20s);
    REQUIRE(s.answers("ns1", "www") == "west");
    s.kill_node("ns1");
    s.runs(2s);
    s.start_node("ns1");
    s.runs(1min);
    s.target_works(web_east);
    s.runs(2min);
    for (const Stands& each : outside) CHECK(s.answers(each.node, "www") == "east");
}

TEST_CASE("L27: a node that starts under a freeze serves the operator's weights in a branch") {
    const std::string geo =
        "application: web\npolicy: {type: geo, branches: [{when: {networks: [192.0.2.0/24]}, "
        "policy: {type: active_passive, order: [east]}}, {policy: weighted}]}\n";
    ClusterStory s{sites(2, {{"www", geo}}), outside, ""};
    s.runs(1min);
    REQUIRE(s.command("ns1", policies::SetOverride{.scope = {"www.gtm.example.com"},
                                                   .reason = "test",
                                                   .lasts = 1h,
                                                   .kind = Kind::weight,
                                                   .weights = {{"east", 95}, {"west", 5}}})
                .accepted);
    s.runs(5s);
    REQUIRE(s.command("ns1", policies::SetOverride{.reason = "test", .lasts = 1h, .kind = Kind::freeze})
                .accepted);
    s.runs(5s);
    s.kill_node("ns3");
    s.lose_disk("ns3");
    s.start_node("ns3");
    s.runs(20s);
    const auto share = [&](const char* node) { return s.report(node).services.at(0).endpoints.at(1).share; };
    CHECK(share("ns3") == doctest::Approx(share("ns1")));
}

TEST_CASE("what-if: the loss of the datacenter of a drill moves the service in a cluster too") {
    ClusterStory s{sites(3, {{"www", weighted}}, with_references), outside, ""};
    s.runs(1min);
    REQUIRE(s.lose("ns1", "east").accepted);
    s.runs(1min);
    const auto answer = policies::what_if(s.controller("ns2")->engine(), {.lose = {"east"}}, s.clock("ns2"));
    CHECK(answer.services.at(0).after.size() == 2);
}

TEST_CASE("L15: a witness forgets the waiting switch of a stopped node when the primary is back") {
    std::string service = automatic;
    service.replace(service.find("automatic"), std::string("automatic").size(), "approval");
    ClusterStory s{
        sites(2, {{"shop", service}}), {{"ns1", "east"}, {"ns2", "west"}, {"ns3", "cloud", true}}, with_etcd};
    s.runs(1min);
    s.kill("east");
    s.runs(40s);
    REQUIRE(s.report("ns3").services.front().running);
    s.stop_node("ns2");
    s.runs(12s);
    s.revive("east");
    s.runs(45s);
    CHECK_FALSE(s.report("ns3").services.front().running);
}

TEST_CASE("L10: a site that has served as a last resort is not damped afterwards") {
    for (std::uint64_t seed = 1; seed <= 5; ++seed) {
        CAPTURE(seed);
        ClusterStory s{sites(2, {{"www", weighted}}), outside, "", seed};
        s.runs(1min);
        const std::string both = s.answers("ns1", "www");
        s.target(web_east, saying::refused());
        s.runs(1min);
        s.target_works(web_east);
        s.runs(2min);
        for (const std::string& web : {web_east, web_west}) s.target(web, saying::refused());
        s.runs(1min);
        s.target_works(web_east);
        s.runs(1min);
        s.target_works(web_west);
        s.runs(1min);
        for (const Stands& n : outside) CHECK(s.answers(n.node, "www") == both);
    }
}

TEST_CASE("L20: a node that restarts while all sites are down moves no group to a drained site") {
    const std::string keys = ordered("east, west") + "failback: manual\n";
    const std::string group =
        "  www.gtm.example.com: {policy: {type: active_passive, order: [east, west]}, failback: manual, "
        "application: web, endpoints: {east: {addresses: [10.1.0.2]}, west: {addresses: [10.2.0.2]}}}\n"
        "groups: {both: {services: [api.gtm.example.com, www.gtm.example.com], together: true}}\n";
    ClusterStory s{sites(2, {{"api", keys}}) + group, outside};
    s.runs(1min);
    REQUIRE(s.failover("ns1", "api", "west").accepted);
    s.runs(20s);
    REQUIRE(s.drain("ns1", "www", "east").accepted);
    for (const char* web : {"10.1.0.2:8080", "10.2.0.2:8080", "10.1.0.1:8080", "10.2.0.1:8080"})
        s.target(web, saying::refused());
    s.runs(1min);
    s.kill_node("ns2");
    s.runs(1s);
    const Moment started = s.start_node("ns2");
    s.runs(1min);
    CHECK(s.count("ns2", Change::failover, started) == 0);
    CHECK(s.equal("api"));
}

TEST_CASE("L5: a node that restarts while a site recovers does not take that for flapping") {
    std::string yaml = sites(2, {{"www", weighted}});
    yaml.insert(yaml.find("path: /healthz"), "rise: 2, hold_down: 0s, ");
    for (std::uint64_t seed = 1; seed <= 8; ++seed) {
        CAPTURE(seed);
        ClusterStory s{yaml, outside, "", seed};
        s.runs(1min);
        s.target(web_east, saying::refused());
        s.runs(1min);
        s.target_works(web_east);
        s.runs(200ms * static_cast<int>(seed));
        s.kill_node("ns1");
        s.start_node("ns1");
        s.runs(1min);
        CHECK(s.count("ns1", Change::endpoint_suppressed) == 0);
    }
}

TEST_CASE("L5: a node that reconnects during the others' hold-down counts one outage once") {
    ClusterStory s{sites(2, {{"www", weighted}}), outside};
    s.runs(1min);
    s.cut_streams_of("ns2");
    s.runs(10s);
    s.target(web_west, saying::status(503));
    s.runs(10s);
    s.target_for("ns2", web_west, {});
    s.runs(1min);
    REQUIRE(s.answers("ns2", "www") == "east+west");
    s.target_works(web_west);
    s.runs(5s);
    s.cut_streams_of("ns2", false);
    s.runs(1min);
    for (const char* node : {"ns1", "ns2", "ns3"}) CHECK(s.answers(node, "www") == "east+west");
}

TEST_CASE("G6: a switch that waits for another service's application leaves failover ready on every node") {
    ClusterStory s{
        sites(2, {{"shop", automatic}}, with_references) +
            "  www.gtm.example.com: {policy: {type: active_passive, follow: primary}, application: web, "
            "stateful: db, failover: {mode: automatic, after: 0s}, " +
            hooks.substr(0, hooks.size() - 1) +
            ", endpoints: {east: {addresses: [10.1.0.2], stateful: [10.1.0.1]}, "
            "west: {addresses: [10.2.0.2], stateful: [10.2.0.1]}}}\n",
        {{"ns1", "cloud1", false, true}, {"ns2", "cloud2"}, {"ns3", "cloud3"}}};
    s.runs(1min);
    s.target("10.1.0.2:8080", saying::status(503));
    s.runs(2min);
    REQUIRE(s.report("ns1").services[0].running); // of www
    for (const Stands& n : outside) CHECK(s.report(n.node).services[1].automatic_off == "");
}

TEST_CASE("L27: a freeze that ends a drill holds the same answer on every node") {
    for (std::uint64_t seed = 1; seed <= 5; ++seed) {
        CAPTURE(seed);
        ClusterStory s{sites(3, {{"www", weighted}}), outside, "", seed};
        s.runs(1min);
        const std::string all = s.answers("ns1", "www");
        REQUIRE(s.lose("ns3", "west").accepted);
        s.runs(1min);
        s.cut_streams_of("ns1"); // Both records then reach it in one message.
        REQUIRE(s.command("ns3", policies::SetOverride{.reason = "work", .kind = Kind::freeze}).accepted);
        s.runs(200ms);
        s.cut_streams_of("ns1", false);
        s.runs(20s);
        for (const Stands& n : outside) CHECK(s.answers(n.node, "www") == all);
    }
}

TEST_CASE("L5: a drill does not extend the damping of its datacenter") {
    ClusterStory s{sites(2, {{"www", weighted}}), outside};
    for (int failure = 0; failure < 2; ++failure) {
        s.runs(1min);
        s.target(web_east, saying::refused());
        s.runs(1min);
        s.target_works(web_east);
    }
    s.runs(5min);
    REQUIRE(s.answers("ns1", "www") == "west");
    REQUIRE(s.lose("ns1", "east").accepted);
    s.runs(1min);
    REQUIRE(s.command("ns1", policies::EndOverride{.kind = Kind::drill}).accepted);
    s.runs(5min);
    CHECK(s.answers("ns1", "www") == "east+west");
}

TEST_CASE("drills: every node refuses one while a switch needs approval") {
    ClusterStory s{sites(3, {{"shop", by_approval}}), outside, with_etcd};
    s.runs(1min);
    s.kill("east");
    s.runs(1min);
    for (const Stands& n : outside) CHECK_FALSE(s.lose(n.node, "eu").accepted);
}

TEST_CASE("L4: a node that returns while all nodes doubt themselves keeps its answer until a site responds") {
    ClusterStory s{sites(3, {{"www", "policy: all\napplication: web\n"}}),
                   {{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}}};
    const std::string all[] = {web_east, web_west, "10.3.0.1:8080"};
    s.runs(1min);
    s.isolate("east");
    s.runs(20s);
    for (const std::string& web : all) s.target(web, saying::nothing());
    s.runs(10s);
    s.heal("east");
    s.runs(1min);
    for (const std::string& node : s.running()) CHECK(s.alarm(node, "self_doubt") != "");
    for (const std::string& web : all) s.target_works(web);
    s.runs(1min);
    CHECK(s.equal("www"));
}

TEST_CASE("L16a: a node with a new disk joins the others when the promoted application has started") {
    ClusterStory s{sites(2, {{"shop", automatic + "standby: cold\n"}}, with_references), outside, with_etcd};
    s.target(web_west, saying::refused());
    s.runs(1min);
    REQUIRE(s.failover("ns1", "shop", "west").accepted);
    s.runs(10s);
    s.power_off("ns3");
    s.lose_disk("ns3");
    s.runs(5s);
    const Moment started = s.start_node("ns3");
    s.runs(30s);
    CHECK(s.answers("ns1", "shop") == "east");
    CHECK(s.answers("ns3", "shop") == "west");
    s.target_works(web_west);
    s.runs(10s);
    CHECK(s.left("shop", "east", started) < 1min);
}

TEST_CASE("L27: the end of an override on one node sends no client to a site that has failed meanwhile") {
    ClusterStory s{sites(2, {{"www", ordered("east, west") + "failover: approval\n"}}, with_references),
                   outside, with_etcd};
    s.runs(1min);
    REQUIRE(s.drain("ns3", "www", "east", true).accepted);
    s.runs(1min);
    s.target(web_east, saying::refused());
    s.runs(30s);
    const Moment ended = s.now();
    REQUIRE(s.undrain("ns3", "www", "east").accepted);
    s.runs(1min);
    CHECK(s.moves("www", ended) == 0);
    CHECK(s.answers("ns3", "www") == "west");
    SUBCASE("the operator approves") {
        REQUIRE(s.approve("ns1", s.report("ns1").services[0].running->id).accepted);
    }
    SUBCASE("the site recovers") { s.target_works(web_east); }
    s.runs(1min);
    CHECK(s.equal("www"));
}

TEST_CASE("L5: a site that recovers during a drill has returned on all nodes, or on none") {
    for (std::uint64_t seed = 1; seed <= 6; ++seed) {
        CAPTURE(seed);
        ClusterStory s{sites(3, {{"www", weighted}}, with_references), outside, "", seed};
        s.runs(1min);
        s.target(web_west, saying::refused());
        s.runs(20s);
        s.target_works(web_west);
        s.runs(10s);
        REQUIRE(s.lose("ns1", "west").accepted);
        s.runs(11min);
        s.target(web_west, saying::refused());
        s.runs(10s);
        const Moment back = s.target_works(web_west);
        s.runs(1min);
        for (const std::string& node : s.running())
            CHECK(s.count(node, Change::endpoint_suppressed, back) == 0);
    }
}

TEST_CASE("L27: a flapping site that was the last resort of some nodes returns on all of them") {
    ClusterStory s{sites(2, {{"www", weighted}}, with_references), outside};
    s.runs(1min);
    s.target(web_east, saying::refused());
    s.runs(20s);
    s.target_works(web_east);
    s.runs(2min);
    constexpr auto forced = policies::Override::Kind::force_up;
    const policies::Scope west{"www.gtm.example.com", "west"};
    REQUIRE(
        s.command("ns3",
                  policies::SetOverride{.scope = west, .reason = "a test", .kind = forced, .this_node = true})
            .accepted);
    for (const std::string& target : {web_east, web_west}) s.target(target, saying::refused());
    s.runs(2min);
    s.target_works(web_east);
    s.runs(1min);
    s.target_works(web_west);
    s.runs(1min);
    REQUIRE(s.command("ns3", policies::EndOverride{.scope = west, .kind = forced}).accepted);
    s.runs(1min);
    INFO(s.journal());
    CHECK(s.equal("www"));
}

TEST_CASE("what-if predicts the same on every node while a switch needs approval") {
    ClusterStory s{sites(3, {{"shop", automatic}}, with_references),
                   {{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}},
                   with_etcd};
    s.runs(1min);
    s.runbook().programs[Hook::Step::fence].failure = "exit status 1";
    s.target("10.1.0.1:8080", saying::refused());
    s.runs(3min);
    for (const char* node : {"ns1", "ns2", "ns3"}) {
        CAPTURE(node);
        const policies::Report report = s.report(node);
        REQUIRE(report.services.at(0).running);
        REQUIRE(report.services.at(0).running->waits());
        policies::WhatIfQuestion question;
        policies::add_observed(question, report);
        CHECK(question.not_ready.empty());
    }
}
