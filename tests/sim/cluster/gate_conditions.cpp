// Conditions that keep a node of a larger cluster from answering with a replaced primary (L27).
#include "tests/sim/cluster.hpp"

using namespace fairway::sim;
using namespace std::chrono_literals;

TEST_CASE("G4: a node that has started alone abstains until it has applied the records of the others") {
    ClusterStory s{
        sites(2, {{"shop", automatic}}, with_references + "defaults: {check: {interval: 5s, timeout: 4s}}\n"),
        {{"ns1", "east"}, {.node = "ns2", .datacenter = "west", .runbook = true}, {"ns3", "cloud"}}};
    s.allow_outages();
    s.compare_answers(false);
    s.runs(40s);
    s.kill("east");
    s.runs(40s);
    REQUIRE(s.answers("ns2", "shop") == "west");
    s.isolate("east");
    s.revive("east");
    s.world().database("east").recover();
    s.runs(30s);
    REQUIRE(s.answers("ns1", "shop") == "SERVFAIL");

    s.answered = [](const std::string& node, const std::string&, const std::string& answer) {
        CHECK_MESSAGE(answer != "east", node);
    };
    SUBCASE("in one run") {}
    SUBCASE("also after a quick restart") {
        s.stop_node("ns1");
        s.start_node("ns1");
        s.runs(30s);
    }
    s.world().private_link = false;          // Only the records can show the promotion to ns1.
    s.world().target(db_east).slow = 3500ms; // They apply after its next probe.
    s.heal("east");
    s.runs(20s);
    INFO(s.journal());
    CHECK(s.answers("ns1", "shop") == "west");
}
