// A check with `role: primary` on several name servers: a standby that responds is never healthy (L1, L22).
#include "tests/sim/cluster/pair_story.hpp"

using namespace fairway::sim;
using namespace std::chrono_literals;

namespace {

std::string requiring_primary(const std::string& order, const std::string& timing) {
    const std::string check = "stateful: {type: postgres, user: fairway, role: primary, " + timing + "}\n";
    return sites(2, {{"shop", ordered(order) + check}}, with_references);
}

} // namespace

TEST_CASE("L22: a standby does not meet `role: primary` while the nodes start") {
    for (std::uint64_t seed = 1; seed <= 4; ++seed) {
        ClusterStory s{
            requiring_primary("west, east", "fall: 5"), {{"ns1", "east"}, {"ns2", "west"}}, as_pair, seed};
        s.answered = [](const std::string&, const std::string&, const std::string& answer) {
            CHECK_FALSE(mentions(answer, "west"));
        };
        s.runs(20s);
        for (const char* node : {"ns1", "ns2"}) CHECK(s.answers(node, "shop") == "east");
    }
}

TEST_CASE("L1: an old primary that returns as a standby withdraws no request for approval") {
    ClusterStory s{requiring_primary("east, west", "rise: 1, fall: 5, hold_down: 0s"),
                   {{"ns1", "east"}, {"ns2", "west"}},
                   as_pair};
    s.runs(1min);
    s.world().database("east").crash();
    s.world().database("west").promote();
    s.runs(30s);
    REQUIRE(s.count("ns2", Change::switch_waiting) == 1);
    s.world().database("east").rejoin();
    s.runs(30s);
    CHECK(s.count("ns2", Change::switch_obsolete) == 0);
}
