// Sites and nodes that fail in part: some requests, some probes, or for a few seconds (L5, L8, L9, L24).
#include "tests/sim/cluster/pager.hpp"
#include "tests/sim/cluster/web_pair.hpp"

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

const std::string east_web = "10.1.0.1:8080", west_web = "10.2.0.1:8080";
const std::vector<Stands> three_nodes{{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}};

/// Every third probe fails, so that no `fall` failures come in a row.
void fail_every_third(World& world, const std::string& target) {
    world.target(target).script = [n = 0]() mutable { return ++n % 3 == 0 ? saying::status(503) : Sight{}; };
}

template<class AnyStory>
void fail_for(AnyStory& s, const std::string& target, Duration lasts, Duration then) {
    s.target(target, saying::refused());
    s.runs(lasts);
    s.target_works(target);
    s.runs(then);
}

double share_of_site(const policies::Report& report, std::size_t site) {
    return report.services[0].endpoints[site].share;
}

} // namespace

TEST_CASE("L8: in a pair, disputed sites rank above a maintenance page") {
    for (const std::string mode : {"{static: [203.0.113.80]}", "servfail"}) {
        WebPair s(ordered("east, west") + "on_all_down: " + mode + "\n");
        s.target_for("ns2", east_web, saying::status(403));
        s.target_for("ns1", west_web, saying::status(403));
        s.runs(2min);
        CHECK((s.both() == "east" || s.both() == "west"));
        s.target(east_web, saying::refused());
        s.target(west_web, saying::refused());
        s.target_works_for("ns1", west_web);
        s.target_works_for("ns2", east_web);
        s.runs(20s);
        CHECK((s.both() != "east" && s.both() != "west"));
    }
}

TEST_CASE("L24: the restart of a node with a broken check moves nothing") {
    ClusterStory s{sites(3, {{"www", ordered("eu, east, west")}, {"api", weighted}}, with_references),
                   three_nodes};
    s.compare_answers(false);
    s.runs(1min);
    const Moment begin = s.now();
    for (const char* target : {"10.1.0.1:8080", "10.2.0.1:8080", "10.3.0.1:8080"})
        s.target_for("ns2", target, saying::bad_certificate());
    for (int n = 0; n < 3; ++n) {
        s.runs(14s);
        s.stop_node("ns2");
        s.runs(2s);
        s.start_node("ns2");
    }
    s.runs(30s);
    for (const char* node : {"ns1", "ns3"}) CHECK(s.count(node, Change::plan_changed, begin) == 0);
    CHECK(s.equal("www"));
    CHECK(s.equal("api"));
}

TEST_CASE("L27: what a node has seen alone damps no site") {
    ClusterStory s{sites(3, {{"api", weighted}}, with_references), three_nodes};
    s.compare_answers(false);
    s.runs(1min);
    const Moment begin = s.now();
    for (int n = 0; n < 3; ++n) {
        for (const char* site : {"east", "west"}) s.cut("eu", site);
        s.runs(25s);
        for (const char* site : {"east", "west"}) s.mend("eu", site);
        s.runs(45s);
    }
    for (const char* node : {"ns1", "ns2", "ns3"}) {
        CHECK(share_of_site(s.report(node), 0) > 0);
        CHECK(share_of_site(s.report(node), 1) > 0);
    }
    for (const char* node : {"ns1", "ns2"})
        for (std::size_t site : {0, 1})
            CHECK(s.report(node).services[0].endpoints[site].since < s.clock(node).mono - (s.now() - begin));
}

TEST_CASE("L27: a node that connects to the others one by one moves no latch for them") {
    for (const auto& [first, second] : {std::pair("east", "west"), std::pair("west", "east")}) {
        ClusterStory s{sites(2, {{"www", ordered("east, west")}}, with_references), three_nodes};
        s.without_invariants();
        s.runs(1min);
        for (const char* site : {"east", "west"}) s.cut("eu", site);
        s.runs(25s);
        s.mend("eu", first);
        s.runs(3s);
        s.mend("eu", second);
        s.runs(1min);
        for (const char* node : {"ns1", "ns2", "ns3"}) CHECK(s.answers(node, "www") == "east");
    }
}

TEST_CASE("L5: damping takes two minutes only if every outage was brief") {
    for (const auto& [first, second] : {std::pair(4s, 4s), std::pair(20s, 4s), std::pair(4s, 20s)}) {
        WebPair s(weighted);
        fail_for(s, east_web, first, 50s);
        fail_for(s, east_web, second, 100s);
        CHECK(s.both() == "west");
        s.stop_node("ns1");
        s.start_node("ns1");
        s.runs(40s);
        CHECK((s.both() == "west") == (first + second > 8s));
        s.runs(10min);
        CHECK(share_of_site(s.report("ns1"), 0) > 0);
    }
}

TEST_CASE("L5: a failback ends the damping of a whole group, on all nodes") {
    const std::string keys = ordered("east, west") + "failback: manual\n";
    ClusterStory s{
        sites(2, {{"www", keys}, {"api", keys}},
              with_references + "groups: {shop: {services: [www.gtm.example.com, api.gtm.example.com]}}\n"),
        three_nodes};
    s.runs(1min);
    fail_for(s, east_web, 20s, 1min);
    fail_for(s, east_web, 20s, 1min);
    REQUIRE(s.alarm("ns2", "suppressed") != "");
    const auto result = s.failback("ns2", "www");
    REQUIRE_MESSAGE(result.accepted, result.message);
    s.runs(1min);
    for (const char* node : {"ns1", "ns2", "ns3"}) {
        CHECK(s.answers(node, "www") == "east");
        CHECK(s.answers(node, "api") == "east");
        CHECK(s.alarm(node, "suppressed") == "");
    }
}

TEST_CASE("L5: the damping does not return after `force up`") {
    WebPair s(weighted);
    fail_for(s, east_web, 20s, 1min);
    fail_for(s, east_web, 20s, 1min);
    REQUIRE(s.both() == "west");
    const policies::SetOverride up{.scope = {"", "east"},
                                   .reason = "repaired",
                                   .lasts = 1min,
                                   .kind = policies::Override::Kind::force_up};
    REQUIRE(s.command("ns1", up).accepted);
    s.runs(2min);
    for (const char* node : {"ns1", "ns2"}) CHECK(share_of_site(s.report(node), 0) > 0);
}

TEST_CASE("L5: a damped site returns when the other one struggles") {
    Drill s{sites(2, {{"www", weighted}})};
    s.runs(1min);
    fail_for(s, east_web, 20s, 1min);
    fail_for(s, east_web, 20s, 1min);
    REQUIRE(s.answers("www") == "west");
    fail_every_third(s.world(), west_web);
    s.runs(40s);
    CHECK(share_of_site(s.report(), 0) > 0);
}

TEST_CASE("L9: a dead site that the brake keeps takes over no clients") {
    Drill s{sites_with(3, {"www", weighted},
                       "east: {addresses: [10.1.0.1], weight: 60}\nwest: {addresses: [10.2.0.1], weight: "
                       "30}\neu: {addresses: [10.3.0.1], weight: 10}",
                       "brake: {within: 60s}\n")};
    s.runs(1min);
    s.target(east_web, saying::status(503));
    s.runs(5s);
    s.target(west_web, saying::status(503));
    s.runs(10s);
    CHECK(share_of_site(s.report(), 1) == doctest::Approx(0.3));
    CHECK(share_of_site(s.report(), 2) == doctest::Approx(0.7));
}

TEST_CASE("L8: a site that has long been dead ranks behind one that has just failed") {
    for (const Duration apart : {10s, 45s}) {
        Drill s{sites(2, {{"www", weighted}})};
        s.runs(1min);
        s.target(east_web, saying::refused());
        s.runs(apart);
        s.target(west_web, saying::status(503));
        s.runs(20s);
        CHECK((s.answers("www") == "west") == (apart > 30s));
    }
}

TEST_CASE("L22a: errors that both nodes see are not blamed on the network") {
    WebPair s("policy: active_passive\napplication: {type: http, port: 8080, max_failure_rate: 100%}\n");
    s.world().target(east_web).script = [n = 0]() mutable {
        return ++n % 7 < 2 ? saying::status(503) : Sight{};
    };
    s.runs(30s);
    s.target_for("ns1", east_web, saying::status(503));
    s.runs(40s);
    CHECK(s.alarm("ns2", "seen_differently") == "");
    CHECK(mentions(s.alarm("ns2", "flaky_target"), " of its last 30 probes"));
    CHECK(mentions(s.alarm("ns2", "flaky_target"), "503"));
}

TEST_CASE("L25: a site without the Internet is reported once, by the node that has it") {
    ClusterStory s{WebPair::file(ordered("east, west")), {{"ns1", "east"}, {"ns2", "west"}}, as_pair};
    Pager pager{s};
    pager.runs(1min);
    s.target_for("ns1", "198.51.100.1:53", saying::nothing());
    pager.runs(25s);
    CHECK(s.alarm("ns2", "site_offline") == "");
    pager.runs(2min);
    CHECK(mentions(s.alarm("ns2", "site_offline"), "east may have lost the Internet"));
    CHECK(s.alarm("ns1", "references_silent") != "");
    CHECK_MESSAGE(pager.take() == "warning node-site_offline-east", pager.log());
    s.target_works_for("ns1", "198.51.100.1:53");
    pager.runs(1min);
    CHECK(s.alarm("ns2", "site_offline") == "");
}

TEST_CASE("all services of a site depend on one check of its uplink") {
    const std::string keys =
        "policy: weighted\napplication: {all: [web, {name: uplink, type: tcp, port: 179}]}\n";
    Drill s{sites_with(2, {"www", keys},
                       "east: {addresses: [10.1.0.1], targets: {uplink: [10.1.0.254]}}\nwest: {addresses: "
                       "[10.2.0.1], targets: {uplink: [10.2.0.254]}}")};
    s.runs(1min);
    s.target("10.1.0.254:179", saying::nothing());
    s.runs(15s);
    CHECK(s.answers("www") == "west");
}
