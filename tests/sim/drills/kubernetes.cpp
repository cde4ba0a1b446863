#include "tests/sim/drill.hpp"

#include <algorithm>

using namespace fairway;
using namespace fairway::sim;
using namespace std::chrono_literals;
using Addresses = std::vector<std::string>;

namespace {

const std::string web = "ingress shop/web in west";
/// What the clusters say is told by the story; the daemon that would ask them is not in it.
const std::string clusters = "kubernetes:\n"
                             "  east: {server: \"https://10.1.0.9:6443\", token_file: /etc/hostname}\n"
                             "  west: {server: \"https://10.2.0.9:6443\", token_file: /etc/hostname}\n";

struct ClusterDrill : Drill {
    explicit ClusterDrill(std::string keys = weighted,
                          const std::string& east = "east: {addresses: [10.1.0.1]}\n")
        : Drill(sites_with(2, {"www", std::move(keys)}, east + "west: {kubernetes: ingress/shop/web}\n",
                           clusters)) {
        start();
    }
    void has(std::initializer_list<const char*> addresses, const std::string& name = web) {
        NameObservation seen{.name = name};
        for (const char* a : addresses) seen.addresses.push_back(*IpAddress::parse(a));
        cluster_says(seen);
    }
    void loses(const std::string& name = web) { cluster_says({.name = name, .deleted = true}); }
    Addresses west() { return addresses("www", "west"); }
};

} // namespace

TEST_CASE("an ingress' new address is answered within 2 s of passing, and the old one until then") {
    ClusterDrill s;
    s.has({"10.2.0.1"});
    s.runs(1min);
    REQUIRE(s.west() == Addresses{"10.2.0.1"});
    CHECK(s.endpoint("www", "west").source == web);
    // when it moves to an address that does not work yet
    const auto moved = s.now();
    s.has({"10.2.0.9"});
    s.world().target("10.2.0.9:8080").says = saying::refused();
    s.runs(5min);
    CHECK(s.west() == Addresses{"10.2.0.1"});
    // and then does
    const auto works = s.target_works("10.2.0.9:8080");
    CHECK(s.runs_until([&] { return s.west() == Addresses{"10.2.0.9"}; }, 1min));
    CHECK(seconds(s.now() - works) < 2 + seconds(30s)); // a target that has failed passes for hold_down first
    CHECK(s.moves("www", moved) == 0);                  // west never left the answer
}

TEST_CASE("a healthy new address takes less than 2 s") {
    ClusterDrill s;
    s.has({"10.2.0.1"});
    s.runs(1min);
    const auto moved = s.now();
    s.has({"10.2.0.9"});
    CHECK(s.runs_until([&] { return s.west() == Addresses{"10.2.0.9"}; }, 10s));
    CHECK(seconds(s.now() - moved) < 2);
}

TEST_CASE("a cluster that says nothing for an hour changes nothing, and is no alarm of the endpoint's") {
    ClusterDrill s;
    s.has({"10.2.0.1"});
    s.runs(1h);
    CHECK(s.west() == Addresses{"10.2.0.1"});
    CHECK_FALSE(s.alarm("kubernetes"));
}

TEST_CASE("an object that loses its address keeps it in the answers, with an alarm after some time") {
    ClusterDrill s;
    s.has({"10.2.0.1"});
    s.runs(1h);
    s.has({});
    s.runs(30s);
    CHECK_FALSE(s.alarm("kubernetes"));
    s.runs(30s);
    CHECK(s.alarm("kubernetes"));
    CHECK(s.west() == Addresses{"10.2.0.1"});
    s.has({"10.2.0.1"});
    s.runs(1s);
    CHECK_FALSE(s.alarm("kubernetes"));
}

TEST_CASE("objects without an address raise their own alarm, and none about the checks") {
    ClusterDrill s;
    s.runs(1min);
    const std::string both = "east: {kubernetes: ingress/shop/web}\nwest: {kubernetes: ingress/shop/web}\n";
    s.reload(sites_with(2, {"www", weighted}, both, clusters));
    s.has({});
    s.has({}, "ingress shop/web in east");
    s.runs(2min);
    CHECK(s.alarm("kubernetes"));
    s.has({"10.2.0.1"});
    s.runs(1min);
    CHECK(s.answers("www") == "west");
    CHECK(s.count(Change::checks_never_passed) == 0);
}

TEST_CASE("a deleted object's site is left for the others, and returns with it") {
    ClusterDrill s;
    s.has({"10.2.0.1"});
    s.runs(1min);
    REQUIRE(s.answers("www") == "east+west");
    s.loses();
    s.runs(3s);
    CHECK(s.answers("www") == "east");
    CHECK(s.alarm("kubernetes"));
    CHECK(s.endpoint("www", "west").reason == "There is no " + web + ".");
    // and is never answered again, whatever happens to the others: the address may be somebody else's
    s.application("east", saying::refused());
    s.runs(5min);
    CHECK(s.answers("www") == "east");
    s.application_works("east");
    s.has({"10.2.0.7"});
    s.runs(1min);
    CHECK(s.answers("www") == "east+west");
    CHECK(s.west() == Addresses{"10.2.0.7"});
    CHECK_FALSE(s.alarm("kubernetes"));
}

TEST_CASE("the last site of a service stays without its object as long as its check passes, with an alarm") {
    ClusterDrill s(weighted, "east: {kubernetes: ingress/shop/web}\n");
    const std::string east = "ingress shop/web in east";
    s.has({"10.1.0.1"}, east);
    s.has({"10.2.0.1"});
    s.runs(1min);
    REQUIRE(s.answers("www") == "east+west");
    s.loses(east);
    s.runs(5s);
    REQUIRE(s.answers("www") == "west");
    s.loses();
    SUBCASE("at once") { s.runs(1h); }
    SUBCASE("after a restart") {
        s.runs(5s);
        s.restart();
        s.runs(1min);
    }
    CHECK(s.answers("www") == "west");
    const auto alarms = s.report().alarms;
    CHECK(std::ranges::any_of(alarms, [](const auto& a) {
        return a.id == "kubernetes" && a.datacenter == "west" && a.severity == policies::Severity::critical;
    }));
    // until somebody else has the address
    s.application("west", saying::refused());
    s.runs(1min);
    CHECK(s.west().empty());
}

TEST_CASE("the names that a status has are resolved, and what they have is answered") {
    ClusterDrill s;
    s.world().names["lb.cloud.test"] = {.addresses = {*IpAddress::parse("10.2.0.1")}};
    NameObservation seen{.name = web, .hosts = {"lb.cloud.test"}};
    s.cluster_says(seen);
    s.runs(10s);
    CHECK(s.west() == Addresses{"10.2.0.1"});
    s.world().names["lb.cloud.test"] = {.addresses = {*IpAddress::parse("10.2.0.2")}};
    s.runs(1min);
    CHECK(s.west() == Addresses{"10.2.0.2"});
}

TEST_CASE("a restart while the cluster cannot be asked forgets none of its addresses") {
    ClusterDrill s;
    s.has({"10.2.0.1"});
    s.runs(1min);
    SUBCASE("soon") { s.restart(); }
    SUBCASE("after an hour") { s.restart(1h); }
    s.runs(1min);
    CHECK(s.west() == Addresses{"10.2.0.1"});
    CHECK(s.answers("www") == "east+west");
}

TEST_CASE("a host name from a status is still resolved after a restart while the cluster cannot be asked") {
    ClusterDrill s;
    s.world().names["lb.cloud.test"] = {.addresses = {*IpAddress::parse("10.2.0.1")}};
    s.cluster_says({.name = web, .addresses = {*IpAddress::parse("10.2.0.3")}, .hosts = {"lb.cloud.test"}});
    s.runs(1min);
    s.restart();
    s.world().names["lb.cloud.test"] = {.addresses = {*IpAddress::parse("10.2.0.2")}};
    s.runs(1min);
    CHECK(s.west() == Addresses{"10.2.0.2", "10.2.0.3"});
}

TEST_CASE("two clusters that have one object of a name do not touch each other's") {
    ClusterDrill s(weighted, "east: {kubernetes: ingress/shop/web}\n");
    s.has({"10.1.0.1"}, "ingress shop/web in east");
    s.has({"10.2.0.1"});
    s.runs(1min);
    s.loses("ingress shop/web in east");
    s.runs(5s);
    CHECK(s.answers("www") == "west");
    CHECK(s.west() == Addresses{"10.2.0.1"});
}

TEST_CASE("an object whose host name is followed already does not wait for the end of its TTL") {
    ClusterDrill s(weighted, "east: {kubernetes: ingress/shop/web}\n");
    s.world().names["lb.cloud.test"] = {.addresses = {*IpAddress::parse("10.2.0.1")}, .ttl = 1h};
    s.cluster_says({.name = "ingress shop/web in east", .hosts = {"lb.cloud.test"}});
    s.runs(1min);
    s.cluster_says({.name = web, .hosts = {"lb.cloud.test"}});
    s.runs(1min);
    CHECK(s.west() == Addresses{"10.2.0.1"});
}

TEST_CASE("an object that is told again keeps the family of its host name that cannot be resolved") {
    ClusterDrill s;
    auto& name = s.world().names["lb.cloud.test"];
    name.addresses = {*IpAddress::parse("10.2.0.1"), *IpAddress::parse("fd00:2::1")};
    s.cluster_says({.name = web, .hosts = {"lb.cloud.test"}});
    s.runs(1min);
    name.v6_fails = true;
    s.runs(1min);
    REQUIRE(s.west().size() == 2);
    s.cluster_says({.name = web, .hosts = {"lb.cloud.test"}}); // as after each reload
    s.runs(1min);
    CHECK(s.west().size() == 2);
}

TEST_CASE("an endpoint that is given another object keeps its address until the new one has passed") {
    ClusterDrill s;
    s.has({"10.2.0.1"});
    s.runs(1min);
    s.reload(sites_with(2, {"www", weighted},
                        "east: {addresses: [10.1.0.1]}\nwest: {kubernetes: gateway/shop/web}\n", clusters));
    s.runs(10s);
    CHECK(s.west() == Addresses{"10.2.0.1"});
    s.has({"10.2.0.9"}, "gateway shop/web in west");
    s.runs(2s);
    CHECK(s.west() == Addresses{"10.2.0.9"});
}

TEST_CASE("an object that was replaced or has gone missing, without a deletion being seen, starts no hook") {
    const std::string object = "ingress shop/web in east";
    for (const bool replaced : {true, false})
        for (const bool restarts : {true, false}) {
            CAPTURE(replaced);
            CAPTURE(restarts);
            Drill s{sites_with(
                2, {"shop", automatic},
                "east: {kubernetes: ingress/shop/web, stateful: [10.1.0.1]}\nwest: {addresses: [10.2.0.1]}\n",
                clusters)};
            s.start();
            NameObservation seen{
                .name = object, .addresses = {*IpAddress::parse("10.1.0.1")}, .uid = "first"};
            s.cluster_says(seen);
            s.runs(1min);
            REQUIRE(s.answers("shop") == "east");
            if (restarts) s.restart();
            if (replaced) seen.uid = "second";
            else seen.missing = true;
            s.cluster_says(seen);
            s.runs(replaced ? 1s : 5min);
            s.application("east", saying::status(404));
            s.runs(5min);
            CHECK(s.runbook().text().empty());
            CHECK_FALSE(s.waiting_switch("shop").empty());
        }
}
