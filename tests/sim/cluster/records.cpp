// Records that all nodes have (L27): a drain that is given to one of them, and where a latched service is.
#include "tests/sim/cluster.hpp"

using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

const std::vector<Stands> all_three{{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}};

} // namespace

TEST_CASE(
    "L27: a drain that is given to one node holds on all within 2 s, and ends on all, whoever ends it") {
    ClusterStory s{sites(3, {{"shop", weighted}}), all_three};
    s.runs(1min);
    const auto done = s.drain("ns1", "", "east");
    REQUIRE(done.accepted);
    CHECK(done.message.find("ns2 and ns3 do the same") != std::string::npos);
    s.runs(2s);
    INFO(s.journal());
    for (const char* n : {"ns1", "ns2", "ns3"}) CHECK(s.answers(n, "shop") == "eu+west");
    REQUIRE(s.undrain("ns3", "", "east").accepted);
    s.runs(2s);
    for (const char* n : {"ns1", "ns2", "ns3"}) CHECK(s.answers(n, "shop") == "east+eu+west");
}

TEST_CASE("L27: a node that was away learns of a drain, and brings back none that has ended") {
    ClusterStory s{sites(3, {{"shop", weighted}}), all_three};
    s.runs(1min);
    REQUIRE(s.drain("ns1", "", "east").accepted);
    s.runs(2s);
    s.kill_node("ns3");
    REQUIRE(s.undrain("ns1", "", "east").accepted);
    REQUIRE(s.drain("ns2", "", "west").accepted);
    s.runs(1min);
    s.start_node("ns3");
    s.runs(5s);
    INFO(s.journal());
    for (const char* n : {"ns1", "ns2", "ns3"}) CHECK(s.answers(n, "shop") == "east+eu");
}

TEST_CASE(
    "L27: two drains that are set while the nodes do not hear each other never leave a service nothing") {
    ClusterStory s{sites(2, {{"shop", weighted}}),
                   {{"eye", "cloud", true}, {"ns1", "east"}, {"ns2", "west"}}};
    s.runs(1min);
    s.cut_streams();
    s.runs(10s);
    REQUIRE(s.drain("ns1", "", "east").accepted);
    REQUIRE(s.drain("ns2", "", "west").accepted);
    s.runs(5s);
    s.mend_streams();
    s.runs(10s);
    INFO(s.journal());
    CHECK((s.answers("ns1", "shop") == "east" || s.answers("ns1", "shop") == "west"));
    CHECK(s.equal("shop"));
}

TEST_CASE("L27: with --this-node the others are not told") {
    ClusterStory s{sites(3, {{"shop", weighted}}), all_three};
    s.runs(1min);
    REQUIRE(s.drain("ns1", "", "east", true).accepted);
    s.runs(5s);
    CHECK(s.answers("ns1", "shop") == "eu+west");
    CHECK(s.answers("ns2", "shop") == "east+eu+west");
}

TEST_CASE("L27: a latched service is in one place on all nodes, also for who was away when it moved") {
    ClusterStory s{sites(3, {{"batch", ordered("east, west, eu") + "failback: manual\n"}}), all_three};
    s.runs(1min);
    s.kill_node("ns3");
    s.target("10.1.0.1:8080", saying::refused());
    s.runs(10s);
    REQUIRE(s.answers("ns1", "batch") == "west");
    s.target_works("10.1.0.1:8080");
    s.runs(1min);
    s.start_node("ns3");
    s.runs(5s);
    INFO(s.journal());
    CHECK(s.answers("ns3", "batch") == "west");
    REQUIRE(s.failback("ns2", "batch").accepted);
    s.runs(2s);
    for (const char* n : {"ns1", "ns2", "ns3"}) CHECK(s.answers(n, "batch") == "east");
}

TEST_CASE("L27: a drill is played by all nodes, and ends on all when one of them sees something real") {
    ClusterStory s{sites(3, {{"shop", weighted}}), all_three};
    s.runs(1min);
    REQUIRE(s.lose("ns1", "east").accepted);
    s.runs(20s);
    INFO(s.journal());
    for (const char* n : {"ns1", "ns2", "ns3"}) CHECK(s.answers(n, "shop") == "eu+west");
    s.target("10.3.0.1:8080", saying::refused());
    s.runs(5s);
    for (const char* n : {"ns1", "ns2", "ns3"}) {
        CHECK(s.answers(n, "shop") == "east+west");
        CHECK_FALSE(s.report(n).drill->running);
    }
}

TEST_CASE("L27: a node that resolves an alias later does not undo the failback of the others") {
    ClusterStory s{sites_with(2, {"www", ordered("east, west") + "failback: auto\n"},
                              "east: {alias: lb.example.net.}\nwest: {addresses: [10.2.0.1]}\n"),
                   {{"ns1", "cloud1"}, {"ns2", "cloud2"}, {"ns3", "cloud3"}}};
    s.runs(1min);
    s.stop_node("ns3");
    s.runs(600ms);
    s.start_node("ns3");
    s.runs(57s);
    const auto begin = s.now();
    s.world().names["lb.example.net"].addresses = {*fairway::IpAddress::parse("10.1.0.1")};
    s.runs(1min);
    INFO(s.journal());
    CHECK(s.answers("ns1", "www") == "east");
    CHECK(s.count("ns1", Change::plan_changed, begin) == 1);
}

TEST_CASE("L27: nodes whose files list the databases in opposite datacenters come to rest") {
    const auto with_databases = [](const std::string& east, const std::string& west) {
        return sites_with(2, {"shop", follow},
                          "east: {addresses: [10.1.0.1], stateful: [" + east +
                              "]}\nwest: {addresses: [10.2.0.1], stateful: [" + west + "]}",
                          with_references);
    };
    const std::string right = with_databases("10.1.0.7", "10.2.0.7"),
                      swapped = with_databases("10.2.0.7", "10.1.0.7");
    ClusterStory s{right, {{"ns1", "east"}, {"ns2", "west"}}, as_pair};
    s.without_invariants();
    s.runs(1min);
    for (const char* node : {"ns1", "ns2"}) s.reload(node, swapped);
    s.runs(30s);
    REQUIRE(s.answers("ns1", "shop") == "west");
    const Moment revert = s.reload("ns2", right);
    s.runs(2min);
    CHECK(s.answers("ns2", "shop") == "east");
    CHECK(s.count("ns1", Change::primary_followed, revert) +
              s.count("ns2", Change::primary_followed, revert) <=
          2);
    s.reload("ns1", right);
    s.runs(30s);
    for (const char* node : {"ns1", "ns2"}) CHECK(s.answers(node, "shop") == "east");
}
