// The targets that a team has written are no evidence about the services of the files.
#include "tests/sim/cluster.hpp"

using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

/// A team with the service `app`, at 10.N.7.1 in these of the first three datacenters.
std::string team_in(std::initializer_list<int> numbers, const std::string& timing = "") {
    const std::array<std::string, 4> names{"", "east", "west", "eu"};
    std::string endpoints;
    for (const int n : numbers)
        endpoints += (endpoints.empty() ? "\"" : ",\"") + names.at(static_cast<std::size_t>(n)) +
                     R"(":{"addresses":["10.)" + std::to_string(n) + ".7.1\"]}";
    return "teams: {a: {names: [app.gtm.example.com], networks: {east: [10.1.7.0/24], west: [10.2.7.0/24], "
           "eu: [10.3.7.0/24]}}}\n"
           R"(#stored app.gtm.example.com {"service":{"policy":"weighted","application":{"type":"http","port":8080)" +
           timing + R"(},"endpoints":{)" + endpoints + "}}}\n";
}

const std::string east_and_west = "east: {addresses: [10.1.0.1]}\nwest: {addresses: [10.2.0.1]}";

} // namespace

TEST_CASE("teams: a target of a team that responds does not prevent self-doubt") {
    Drill s{sites_with(3, {"shop", automatic}, east_and_west, team_in({3}))};
    s.runs(1min);
    s.partition("east");
    s.partition("west");
    s.runs(1min);
    CHECK(s.alarm("self_doubt"));
    CHECK(s.count(Change::member_down) == 0);
}

TEST_CASE(
    "teams: targets of a team that time out everywhere start no self-doubt, and no datacenter is lost") {
    Drill s{
        sites_with(3, {"shop", "policy: weighted\nunchecked: true\n"}, east_and_west, team_in({1, 2, 3}))};
    s.runs(1min);
    for (const char* target : {"10.1.7.1:8080", "10.2.7.1:8080", "10.3.7.1:8080"})
        s.target(target, saying::nothing());
    s.runs(1min);
    CHECK(s.count(Change::self_doubt) == 0);
    CHECK(s.count(Change::member_down) == 3);
    for (const auto& incident : s.report().incidents)
        CHECK(incident.kind != fairway::policies::IncidentKind::datacenter);
}

TEST_CASE("teams: a short timeout of a team starts no self-doubt before the other targets have responded") {
    const std::string slow = "policy: weighted\napplication: {type: http, port: 8080, interval: 60s}\n";
    Drill s{sites_with(3, {"shop", slow}, east_and_west, team_in({1, 2}, R"(,"timeout":"10ms","fall":1)"))};
    s.runs(70s);
    for (const char* target : {"10.1.0.1:8080", "10.2.0.1:8080"}) s.world().target(target).slow = 200ms;
    for (const char* target : {"10.1.7.1:8080", "10.2.7.1:8080"}) s.target(target, saying::nothing());
    s.runs(2min);
    CHECK(s.count(Change::self_doubt) == 0);
}

TEST_CASE("teams: a target of a team is no witness for the timeouts of a node's other targets") {
    const std::vector<Stands> nodes{{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}};
    ClusterStory s{sites_with(3, {"shop", weighted}, east_and_west, team_in({1, 2, 3})), nodes, with_etcd};
    ClusterStory plain{sites_with(3, {"shop", weighted}, east_and_west), nodes, with_etcd};
    for (ClusterStory* story : {&s, &plain}) {
        story->runs(2min);
        story->target("10.1.0.1:8080", saying::nothing());
        story->runs(1min);
    }
    const auto votes = [](ClusterStory& story) {
        const auto members = story.report("ns3").members;
        return std::ranges::find(members, "10.1.0.1:8080", &fairway::policies::MemberReport::target)->votes;
    };
    CHECK(votes(s) == votes(plain));
}

TEST_CASE("teams: their services fail over on timeouts, even if the files have no targets") {
    ClusterStory s{
        sites_with(3, {"shop", "policy: weighted\nunchecked: true\n"}, east_and_west, team_in({1, 2, 3})),
        {{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}},
        with_etcd};
    s.runs(2min);
    s.target("10.1.7.1:8080", saying::nothing());
    s.runs(20s);
    CHECK(s.answers("ns2", "app") == "eu+west");
}
