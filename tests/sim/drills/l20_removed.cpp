// The state of services and targets that a configuration has removed (L20).
#include "tests/sim/cluster.hpp"

#include <algorithm>

using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

const std::string other_service =
    "  api.gtm.example.com: {policy: weighted, application: web, endpoints: {east: "
    "{addresses: [10.1.0.2]}, west: {addresses: [10.2.0.2]}}}\n";
const std::string only_other_service = sites(3, {}) + other_service;
const std::string with_latched_service =
    sites(3, {{"www", ordered("east, west") + "failback: manual\n"}}) + other_service;

} // namespace

TEST_CASE("L20: a removed service is deleted with its targets, and begins anew when it is added again") {
    Drill s{with_latched_service};
    s.runs(1min);
    REQUIRE(s.failover("www", "west").accepted);
    s.runs(1min);
    s.reload(only_other_service);
    s.runs(10s);
    const auto stored = s.disk().restored();
    CHECK(stored.services.size() == 1);
    CHECK(stored.members.size() == 2);
    s.kill_daemon();
    s.reload(with_latched_service);
    s.start();
    s.runs(1min);
    CHECK(s.answers("www") == "east");
}

TEST_CASE("L20: a start deletes what its configuration lacks, unless that is a fallback") {
    for (const bool accepted : {true, false}) {
        Drill s{with_latched_service};
        s.runs(1min);
        REQUIRE(s.failover("www", "west").accepted);
        s.runs(1min);
        fairway::policies::Engine engine(load_story(only_other_service), s.disk().restored(), s.clock());
        const auto effects = engine.start(s.clock(), accepted);
        CHECK(effects.forgotten_services.size() == (accepted ? 1 : 0));
        CHECK(effects.forgotten_members.size() == (accepted ? 3 : 0));
        if (accepted) continue;
        const auto reloaded = engine.reload(load_story(with_latched_service), s.clock());
        const auto www = std::ranges::find(reloaded.services, "www.gtm.example.com",
                                           &fairway::policies::StoredService::service);
        CHECK(engine.records().latches.at(0).datacenter == "west");
        CHECK((www == reloaded.services.end() || www->fields().text("active") == "west"));
    }
}

TEST_CASE("L13, L20: a database keeps its superseded primary when its service is removed and added again") {
    for (const char* name : {"shop", "store"})
        for (const bool restarts : {false, true}) {
            CAPTURE(name);
            CAPTURE(restarts);
            Drill s{sites(2, {{"shop", automatic}}, with_references) + other_service};
            s.runs(1min);
            s.kill("east");
            s.runs(2min);
            REQUIRE(s.answers("shop") == "west");
            s.reload(sites(2, {}, with_references) + other_service);
            s.runs(1min);
            if (restarts) s.restart(10min);
            s.kill("west");
            s.revive("east");
            s.database("east").recover();
            s.reload(sites(2, {{name, automatic}}, with_references) + other_service);
            s.runs(2min);
            CHECK(s.report(name).followed.value().datacenter == "west");
            CHECK(s.alarm("stale_claim"));
        }
}

TEST_CASE("L20, L27: the latch leaves etcd once every node has removed the service") {
    const std::vector<Stands> nodes{{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}};
    ClusterStory s{with_latched_service, nodes, with_etcd};
    s.runs(1min);
    REQUIRE(s.failover("ns1", "www", "west").accepted);
    s.runs(1min);
    for (const Stands& n : nodes) s.reload(n.node, only_other_service);
    s.runs(1min);
    for (const Stands& n : nodes) s.reload(n.node, with_latched_service);
    s.kill_node("ns2");
    s.start_node("ns2");
    s.runs(1min);
    for (const Stands& n : nodes) CHECK(s.answers(n.node, "www") == "east");
}

TEST_CASE("L20: an upgrade is refused while a hook waits for the disk") {
    Drill s{sites(2, {{"shop", by_approval}})};
    s.runs(1min);
    s.disk().latency = 400ms;
    REQUIRE(s.failover("shop", "west").accepted);
    bool waited = false;
    s.runs_until(
        [&] {
            const bool requested = s.journal_text().find("fence hook runs") != std::string::npos;
            if (requested && s.runbook().runs().empty() && !std::exchange(waited, true))
                CHECK(s.hold_still().starts_with("a hook"));
            return waited;
        },
        1min);
    CHECK(waited);
    s.runs(1min);
    CHECK(s.hold_still().empty());
}
