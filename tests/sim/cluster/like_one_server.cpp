// A cluster treats groups, drills and freezes as one name server does.
#include "tests/sim/cluster.hpp"

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;
using Kind = policies::Override::Kind;

namespace {

const std::vector<Stands> outside{{"ns1", "cloud1"}, {"ns2", "cloud2"}, {"ns3", "cloud3"}};

} // namespace

TEST_CASE("L12: a group in a cluster does not fail over without approval") {
    const std::string api =
        "  api.gtm.example.com: {policy: {type: active_passive, order: [east, west]}, application: web, "
        "endpoints: {east: {addresses: [10.1.0.2]}, west: {addresses: [10.2.0.2]}}}\n"
        "groups: {both: {services: [www.gtm.example.com, api.gtm.example.com], together: true}}\n";
    ClusterStory s{sites(2, {{"www", ordered("east, west") + "failover: approval\n"}}, with_references) + api,
                   outside, with_etcd};
    s.runs(1min);
    const Moment failed = s.target("10.1.0.2:8080", saying::refused());
    s.runs(2min);
    CHECK(s.moves("www", failed) == 0);
    CHECK(s.alarm("ns2", "approval") != "");
}

TEST_CASE("L27: a drill with hooks fails over in a cluster, and outlasts its own fence") {
    for (std::uint64_t seed = 1; seed <= 3; ++seed) {
        ClusterStory s{sites(2, {{"shop", automatic}}, with_references), outside, with_etcd, seed};
        s.etcd().move_to({"cloud1", "cloud2", "cloud3"});
        s.runbook().programs[Hook::Step::promote].takes = 5s;
        s.runs(1min);
        const policies::SetOverride drill{
            .scope = {"", "east"}, .lasts = 10min, .kind = Kind::drill, .with_hooks = true};
        REQUIRE(s.command("ns2", drill).accepted);
        s.runs(2min);
        CHECK(s.runbook().text().starts_with("fence east, promote west"));
        CHECK(s.answers("ns3", "shop") == "west");
        CHECK(s.controller("ns3")->engine().in_drill());
    }
}

TEST_CASE("L27: a node that adopts a frozen SERVFAIL reports that clients fail") {
    ClusterStory s{sites(2, {{"www", weighted + "on_all_down: servfail\n"}}, with_references), outside};
    s.allow_outages();
    s.runs(1min);
    s.kill_node("ns3");
    for (const char* web : {"10.1.0.1:8080", "10.2.0.1:8080"}) s.target(web, saying::refused());
    s.runs(30s);
    REQUIRE(s.command("ns1", policies::SetOverride{.reason = "work", .kind = Kind::freeze}).accepted);
    for (const char* web : {"10.1.0.1:8080", "10.2.0.1:8080"}) s.target_works(web);
    s.runs(2min);
    s.start_node("ns3");
    s.runs(30s);
    REQUIRE(s.answers("ns3", "www") == "SERVFAIL");
    CHECK(s.report("ns3").services.front().failing);
}

TEST_CASE("L27: a clock that is set just before a node connects ends no override") {
    ClusterStory s{sites(2, {{"www", weighted}}, with_references), outside};
    s.runs(1min);
    REQUIRE(s.drain("ns1", "www", "east").accepted);
    s.runs(5s);
    const auto message = [&](Duration later) {
        Now now = s.clock("ns1");
        now.wall += std::chrono::duration_cast<std::chrono::milliseconds>(later);
        return s.controller("ns1")->engine().full_message(now).records.overrides.at(0).expires - now.wall;
    };
    CHECK(message(48h) == message(0s));
}
