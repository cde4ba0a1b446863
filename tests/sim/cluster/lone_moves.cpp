// Moves that one node of a pair has made alone (L30, rule 8).
#include "tests/sim/cluster/web_pair.hpp"

using namespace fairway::sim;
using fairway::Duration;

using namespace std::chrono_literals;

const std::string by_hand = ordered("east, west") + "failback: manual\n";

TEST_CASE("L30: after a partition of any length a service is where it was") {
    for (const std::string site : {"east", "west"})
        for (const Duration length : {5s, 7s, 8s, 9s, 12s, 40s}) {
            WebPair s(by_hand, length / 1s);
            if (site == "west") REQUIRE(s.failover("ns1", "www", site).accepted);
            s.runs(1min);
            s.cut("east", "west");
            s.runs(length);
            s.mend("east", "west");
            s.runs(14s);
            CAPTURE(seconds(length));
            if (length > 10s) CHECK(s.both() == "east / west");
            s.runs(10s);
            CHECK(s.both() == site);
        }
}

TEST_CASE("L30: a lone move binds both nodes if the site still fails on a stable link") {
    WebPair s(by_hand);
    s.cut("east", "west");
    s.runs(40s);
    s.target_for("ns2", WebPair::east, saying::nothing());
    s.mend("east", "west");
    s.runs(23s);
    CHECK(s.both() == "west");
    s.target_works(WebPair::east);
    s.runs(2min);
    CHECK(s.both() == "west");
}

TEST_CASE("L30: a node does not return over a link that keeps failing") {
    WebPair s(by_hand);
    s.cut("east", "west");
    s.runs(40s);
    s.mend("east", "west");
    s.runs(8s);
    s.cut_streams();
    s.runs(1min);
    CHECK(s.both() == "east / west");
    s.mend_streams();
    s.runs(25s);
    CHECK(s.both() == "east");
}

TEST_CASE("L30: a node does not return over a path that loses single probes") {
    int returns = 0;
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        WebPair s(by_hand, seed);
        Random random(seed);
        const auto lose_probes = [&](Duration length) {
            for (Duration done{}; done < length; done += 250ms) {
                for (const auto& [node, target] :
                     {std::pair("ns1", WebPair::west), std::pair("ns2", WebPair::east)})
                    if (random.chance(0.4)) s.target_for(node, target, saying::nothing());
                    else s.target_works_for(node, target);
                s.runs(250ms);
            }
        };
        s.cut_streams();
        lose_probes(1min);
        if (s.answers("ns2", "www") != "west") continue;
        s.answered = [&](const std::string& node, auto&, const std::string& answer) {
            returns += node == "ns2" && answer == "east" ? 1 : 0;
        };
        s.mend_streams();
        lose_probes(40s);
        s.answered = {};
    }
    CHECK(returns == 0);
}

TEST_CASE("L30: a node that has lost its references adopts the move of its peer") {
    WebPair s(by_hand);
    s.world().site("east").uplink = false;
    s.runs(40s);
    s.world().site("east").uplink = true;
    s.runs(2min);
    CHECK(s.both() == "west");
}

TEST_CASE("L30: on a lossy path no node moves a service more than twice") {
    for (std::uint64_t seed = 1; seed <= 12; ++seed) {
        WebPair s(by_hand, seed);
        Random random(seed);
        std::map<std::string, std::string> last{{"ns1", "east"}, {"ns2", "east"}};
        std::map<std::string, int> moves;
        s.answered = [&](const std::string& node, auto&, const std::string& answer) {
            moves[node] += std::exchange(last[node], answer) != answer;
        };
        for (int second = 0; second < 120; ++second) {
            for (const auto& [node, target] :
                 {std::pair("ns1", WebPair::west), std::pair("ns2", WebPair::east)})
                if (random.chance(0.7)) s.target_for(node, target, saying::nothing());
                else s.target_works_for(node, target);
            if (second % 5 == 0) s.cut_streams_of("ns1", random.chance(0.4));
            s.runs(1s);
        }
        s.answered = {};
        CAPTURE(seed);
        CHECK(std::max(moves["ns1"], moves["ns2"]) <= 2);
    }
}

TEST_CASE("L27: an automatic failback waits until both nodes have the new order") {
    WebPair s(ordered("east, west") + "failback: auto\n");
    const std::string reversed = WebPair::file(ordered("west, east") + "failback: auto\n");
    const Moment began = s.reload("ns1", reversed);
    s.runs(2min);
    CHECK(s.moves("www", began) == 0);
    s.reload("ns2", reversed);
    s.runs(3s);
    CHECK(s.both() == "west");
}
