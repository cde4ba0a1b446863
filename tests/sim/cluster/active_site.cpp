// A node with an empty disk cannot list one of the Kubernetes clusters (G8).
#include "tests/sim/cluster.hpp"
#include "tests/sim/teams.hpp"

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

struct NewVolume : ClusterStory {
    explicit NewVolume(const std::string& failover)
        : ClusterStory(
              sites(3, {{"www", weighted}},
                    Teams::yaml({"east", "west"},
                                "{type: active_passive, order: [east, west]}, failback: manual, failover: " +
                                    failover)),
              {{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}}) {
        without_invariants();
        runs(10s);
        for (const char* name : {"ns1", "ns2", "ns3"})
            for (const char* site : {"east", "west"}) list(name, site);
        runs(1min);
    }
    void list(const std::string& name, const std::string& site) {
        std::erase_if(unheard(name), [&](const UnheardSource& u) { return u.source.cluster == site; });
        const Teams::Watcher watcher{[this, name] { return controller(name)->engine().aliases(); },
                                     [this, name](const std::vector<Join>& all) { joins(name, all); },
                                     [this, name](NameObservation seen) {
                                         seen.v4 = seen.v6 = true;
                                         seen.at = clock(name).mono;
                                         controller(name)->resolved(seen);
                                     }};
        teams.try_emplace(name, watcher)
            .first->second.publish("shop", site, site == "east" ? "10.1.9.1" : "10.2.9.1");
    }
    void replace(const std::string& name, const std::string& listed) {
        stop_node(name);
        lose_disk(name);
        teams.erase(name);
        for (const char* site : {"east", "west"}) unheard(name).push_back({{site}, {*Name::parse(shop)}});
        joins(name, {});
        start_node(name);
        runs(0s);
        list(name, listed);
        answered = [this](const std::string& by, const std::string& title, const std::string& answer) {
            if (by == "ns1" && title == shop) served.insert(answer);
        };
        runs(2min);
    }
    void move_west() {
        REQUIRE(command("ns2", policies::Move{shop, "west"}).accepted);
        runs(1min);
        REQUIRE(answers("ns2", "shop") == "west");
    }

    const std::string shop = "shop.gtm.example.com";
    std::map<std::string, Teams> teams;
    std::set<std::string> served; ///< by ns1, since it was replaced
};

} // namespace

TEST_CASE("G8: a new node serves no standby while it cannot list the active site") {
    for (const char* failover : {"approval", "automatic"})
        for (const std::string active : {"east", "west"}) {
            const std::string standby = active == "east" ? "west" : "east";
            NewVolume s(failover);
            INFO(s.journal());
            if (active == "west") s.move_west();
            s.replace("ns1", standby);
            CHECK(s.answers("ns1", "shop") == "SERVFAIL");
            s.list("ns1", active);
            s.runs(2min);
            for (const char* node : {"ns1", "ns2", "ns3"}) CHECK(s.answers(node, "shop") == active);
            CHECK_FALSE(s.served.contains(standby));
        }
}

TEST_CASE("G8: a new node serves the site that it can list, once no other node serves another") {
    NewVolume s("approval");
    INFO(s.journal());
    s.replace("ns1", "west");
    SUBCASE("the service is moved") { s.move_west(); }
    SUBCASE("the other nodes are lost") {
        for (const char* node : {"ns2", "ns3"}) s.kill_node(node);
    }
    SUBCASE("all nodes are new") {
        for (const char* node : {"ns2", "ns3"}) s.replace(node, "west");
    }
    s.runs(30s);
    for (const std::string& node : s.running()) CHECK(s.answers(node, "shop") == "west");
}
