// Rolling restarts of an application beside several name servers (L10).
#include "tests/sim/cluster/pager.hpp"
#include "tests/sim/cluster/pair_story.hpp"

using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

std::string three_servers_each() {
    return sites_with(2, {"www", weighted},
                      "east: {addresses: [10.1.0.1, 10.1.0.2, 10.1.0.3]}\n"
                      "west: {addresses: [10.2.0.1, 10.2.0.2, 10.2.0.3]}\n",
                      with_references);
}

template<class Clock> void restart_east(ClusterStory& s, Clock& clock) {
    for (const char* target : {"10.1.0.1:8080", "10.1.0.2:8080", "10.1.0.3:8080"}) {
        s.target(target, saying::refused());
        clock.runs(3s);
        s.target_works(target);
        clock.runs(2s);
    }
}

} // namespace

TEST_CASE("L10: five rolling restarts beside a pair take no site out, and page nobody") {
    for (std::uint64_t seed = 1; seed <= 4; ++seed) {
        ClusterStory s{three_servers_each(), {{"ns1", "east"}, {"ns2", "west"}}, as_pair, seed};
        Pager pager{s};
        pager.runs(20s + 700ms * seed);
        for (int n = 0; n < 5; ++n) restart_east(s, pager);
        pager.runs(2min);
        for (const char* node : {"ns1", "ns2"}) CHECK(s.count(node, Change::endpoint_unfit) == 0);
        CHECK(pager.take() == "");
    }
}

TEST_CASE("L10: a node that starts during a rolling restart answers the site as the others do") {
    ClusterStory s{three_servers_each(), {{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}}};
    s.runs(1min);
    s.power_off("ns3");
    s.runs(2min);
    restart_east(s, s);
    s.start_node("ns3");
    s.runs(5s);
    for (const char* node : {"ns1", "ns2", "ns3"}) CHECK(s.answers(node, "www") == "east+west");
    s.runs(1min);
}

TEST_CASE("L10: sites that return together keep their clients on both nodes of a pair") {
    ClusterStory s{
        sites(2, {{"www", weighted}}, with_references), {{"ns1", "east"}, {"ns2", "west"}}, as_pair};
    s.runs(1min);
    for (const char* target : {"10.1.0.1:8080", "10.2.0.1:8080"}) s.target(target, saying::refused());
    s.runs(20s);
    s.target_works("10.1.0.1:8080");
    s.runs(14s);
    s.target_works("10.2.0.1:8080");
    s.runs(14s);
    s.answered = [](const std::string&, const std::string&, const std::string& answer) {
        CHECK(answer == "east+west");
    };
    s.runs(1min);
    CHECK(s.answers("ns1", "www") == "east+west");
}
