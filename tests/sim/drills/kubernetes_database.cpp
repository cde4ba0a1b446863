// Kubernetes objects in front of a database: they supply addresses, and move no client to a standby.
//
// FAIRWAY_OBJECT_SEEDS says how many random worlds are played.
#include "tests/sim/drill.hpp"
#include "tests/sim/teams.hpp"

#include <cstdlib>

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

const std::string latched_database = ordered("east, west") + "stateful: db\n";
const std::string named_databases =
    "endpoints: {east: {stateful: [10.1.0.1]}, west: {stateful: [10.2.0.1]}}\n";

/// The service `shop` is made by a template. The primary is in east, and the databases are at 10.N.0.1.
struct ObjectDrill : Drill {
    explicit ObjectDrill(const std::string& keys, std::uint64_t seed = 1)
        : Drill(sites(2, {{"shop", follow}}), seed) { // the world takes its databases from this
        std::string team = "templates:\n  team:\n    ";
        for (const char c : keys) team += c == '\n' ? std::string("\n    ") : std::string(1, c);
        const std::string clusters = Teams::yaml({"east", "west"});
        reload(sites(2, {{"www", weighted}}, team + clusters.substr(clusters.find('\n'))));
        start();
    }
    void join_both() {
        teams.publish("shop", "east", "10.1.0.1");
        runs(5s);
        teams.publish("shop", "west", "10.2.0.1");
        runs(2min);
        REQUIRE(answers("shop") == "east");
    }
    void serve(const std::string& site, const std::string& address, bool works) {
        world().aim({.target = *IpAddress::parse(address), .port = 8080, .datacenter = site});
        works ? target_works(address + ":8080") : target(address + ":8080", saying::status(404));
    }
    void delete_east() {
        teams.withdraw("shop", "east");
        serve("east", "10.1.0.1", false);
    }
    Teams teams{*this};
};

/// What teams and their tools do to the object of one site.
class Deployer {
  public:
    Deployer(ObjectDrill& s, Random& random, std::string site, std::string network, bool moves)
        : s_(s),
          random_(random),
          network_(std::move(network)),
          moves_(moves),
          object_{.id = {KubernetesObject::Kind::ingress, "team", "shop", std::move(site)}} {}

    void act() {
        switch (random_.below(8)) {
        case 0: return remove();
        case 1: return remove(), s_.serve(object_.id.cluster, address_, false);
        case 2: return create(false, "shop.gtm.example.com"); // its load balancer is pending
        case 3: return create(true, "");
        case 4: // it is replaced by one with another name
            remove();
            object_.id.name = object_.id.name == "shop" ? "next" : "shop";
            return create(random_.chance(0.7), "shop.gtm.example.com");
        case 5: object_.weight = object_.weight == 0 ? 1 : 0; [[fallthrough]];
        default: return recreate();
        }
    }
    void recreate() {
        if (moves_ && random_.chance(0.3)) address_ = network_ + std::to_string(1 + random_.below(3));
        s_.serve(object_.id.cluster, address_, true);
        create(true, "shop.gtm.example.com");
    }

  private:
    void remove() { s_.teams.withdraw(object_.id.name, object_.id.cluster); }
    void create(bool has_address, const std::string& service) {
        object_.addresses.assign(has_address ? 1 : 0, *IpAddress::parse(address_));
        object_.service = service;
        s_.teams.put(object_);
    }

    ObjectDrill& s_;
    Random& random_;
    std::string network_, address_ = network_ + "1";
    bool moves_; ///< its address may change, because the database has targets of its own
    policies::ClusterObject object_;
};

} // namespace

TEST_CASE("random worlds that delete, recreate and drain objects send no client to the standby") {
    const std::vector<std::string> kinds{latched_database,
                                         latched_database + hooks,
                                         ordered("east, west") + "stateful: " + any_role +
                                             "failover: automatic\n" + hooks,
                                         ordered("east, west") + "failover: approval\n",
                                         by_approval,
                                         automatic};
    const char* wanted = std::getenv("FAIRWAY_OBJECT_SEEDS");
    const std::uint64_t worlds = wanted ? std::strtoull(wanted, nullptr, 10) : 2 * kinds.size();
    for (std::uint64_t seed = 0; seed < worlds; ++seed) {
        const std::string& keys = kinds[seed % kinds.size()];
        const bool stateful = keys.find("stateful") != std::string::npos;
        const bool named = stateful && seed / kinds.size() % 2 == 0;
        CAPTURE(seed);
        CAPTURE(keys);
        ObjectDrill s(keys + (named ? named_databases : ""), seed + 1);
        s.join_both();
        const auto begun = s.now();
        Random random(seed + 1);
        Deployer east(s, random, "east", "10.1.0.", named || !stateful);
        Deployer west(s, random, "west", "10.2.0.", named || !stateful);
        for (int step = 0; step < 30; ++step) {
            (random.chance(0.7) ? east : west).act();
            s.runs(random.chance(0.25) ? 100s : 100ms * static_cast<int>(random.below(50)));
            if (random.chance(0.1)) {
                s.runs(2s);
                s.restart(random.chance(0.5) ? 2s : 5min);
            }
            s.teams.review();
        }
        east.recreate();
        west.recreate();
        s.runs(3min);
        CHECK_FALSE(s.named("shop", "west", begun));
        CHECK(s.runbook().text() == "");
        CHECK(s.answers("shop") == "east");
        CHECK(s.waiting_switch("shop") == "");
    }
}

TEST_CASE(
    "the addresses of a deleted object are answered while they pass, and an approval moves the service") {
    ObjectDrill s(latched_database);
    s.join_both();
    s.teams.withdraw("shop", "east");
    s.runs(10min);
    CHECK(s.answers("shop") == "east");
    CHECK(alarm_text(s, "kubernetes").ends_with("fairwayctl kubernetes accept east"));
    s.serve("east", "10.1.0.1", false);
    s.runs(1min);
    CHECK(s.answers("shop") == "SERVFAIL");
    REQUIRE(s.engine().deletions("east").size() == 1);
    CHECK(s.engine().deletions("east")[0].refusal != "");
    REQUIRE(s.approve(s.waiting_switch("shop")).accepted);
    s.runs(1min);
    CHECK(s.answers("shop") == "west");
    CHECK(s.engine().deletions("east").at(0).refusal == "");
}

TEST_CASE("after a deletion the runbook starts only when the database fails, too") {
    for (const std::string& targets : {named_databases, std::string()}) {
        ObjectDrill s(automatic + targets);
        s.join_both();
        s.delete_east();
        s.runs(10min);
        CHECK(s.runbook().text() == "");
        s.crash_process(db_east);
        s.runs(3min);
        CHECK(s.runbook().text() == "fence east, promote west");
        CHECK(s.answers("shop") == "west");
    }
}

TEST_CASE("an application that fails long after its object was recreated starts the runbook") {
    ObjectDrill s(automatic + named_databases);
    s.join_both();
    s.teams.withdraw("shop", "east");
    s.runs(3s);
    s.teams.publish("shop", "east", "10.1.0.1");
    s.runs(5min);
    s.serve("east", "10.1.0.1", false);
    s.runs(3min);
    CHECK(s.runbook().text() == "fence east, promote west");
}

TEST_CASE("the primary is found where the template says, also before an object has joined there") {
    ObjectDrill s(follow + named_databases);
    s.teams.publish("shop", "west", "10.2.9.1");
    s.runs(1min);
    CHECK(s.answers("shop") == "SERVFAIL");
    s.teams.publish("shop", "east", "10.1.9.1");
    s.runs(10s);
    CHECK(s.addresses("shop", "east") == std::vector<std::string>{"10.1.9.1"});
    CHECK_FALSE(s.named("shop", "west", {}));
}

TEST_CASE("the deletions of a whole service are confirmed together") {
    ObjectDrill s(latched_database);
    s.join_both();
    s.delete_east();
    s.teams.withdraw("shop", "west");
    s.runs(1min);
    const auto deletions = s.engine().deletions("east");
    CHECK(deletions.size() == 2);
    for (const auto& d : deletions) {
        CHECK(d.refusal == "");
        s.cluster_says({.name = d.object.to_string(), .service = d.service, .confirmed = true});
    }
    s.teams.review();
    CHECK_FALSE(s.engine().model().find_titled("shop.gtm.example.com"));
    CHECK_FALSE(s.alarm("kubernetes"));
}

TEST_CASE("checks ask for the host that a joined object routes, also after a restart") {
    ObjectDrill s(latched_database + named_databases);
    s.join_both();
    s.cluster_says({.name = "ingress team/shop in east",
                    .addresses = {*IpAddress::parse("10.1.0.1")},
                    .service = "shop.gtm.example.com",
                    .routed = {"www.example.com"}});
    s.runs(10s);
    s.restart();
    s.runs(10s);
    std::set<std::string> asked;
    for (const auto& m : s.engine().members()) asked.insert(m.spec.datacenter + " " + m.spec.host);
    CHECK(asked.contains("east www.example.com"));
    CHECK(asked.contains("west shop.gtm.example.com"));
    CHECK_FALSE(asked.contains("east shop.gtm.example.com"));
}
