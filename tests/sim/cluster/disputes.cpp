// Name servers that disagree about a target (L22a).
#include "tests/sim/cluster/web_pair.hpp"

using namespace fairway::sim;
using fairway::Duration;
using fairway::Outcome;
using fairway::Reason;

using namespace std::chrono_literals;

const std::string by_hand = ordered("east, west") + "failback: manual\n";
const std::string delayed = ordered("east, west") + "failback: {mode: delayed, after: 2m}\n";

void block_east_from_outside(WebPair& s) {
    const Moment blocked = s.target_for("ns2", WebPair::east, saying::nothing());
    s.runs(5min);
    REQUIRE(s.left("www", "east", blocked) <= 9s);
}

TEST_CASE("L22a: both nodes name who fails a site that is dead from outside, and why") {
    WebPair s(weighted);
    block_east_from_outside(s);
    for (const char* node : {"ns1", "ns2"}) {
        CHECK(mentions(s.report(node).services[0].endpoints[0].reason,
                       "passes for ns1, but fails for ns2: connection timed out"));
        CHECK(mentions(s.alarm(node, "seen_differently"), "timeout_connect"));
    }
}

TEST_CASE("L22a: the failback delay counts from the end of the dispute") {
    WebPair s(delayed);
    block_east_from_outside(s);
    s.target_works(WebPair::east);
    s.runs(110s);
    CHECK(s.both() == "west");
    s.runs(20s);
    CHECK(s.both() == "east");
}

TEST_CASE(
    "L22a: a node that cannot probe its own site raises an alarm, and serves it when the other is lost") {
    WebPair s(by_hand);
    s.target_for("ns2", WebPair::west, saying::nothing());
    s.runs(30s);
    CHECK(mentions(s.alarm("ns1", "seen_differently"), "ns2 does not reach web 10.2.0.1:8080"));
    s.power_off("ns1");
    s.kill("east");
    s.runs(15s);
    CHECK(s.answers("ns2", "www") == "west");
}

TEST_CASE("L22a: a check that breaks on one node moves nobody, also through restarts and its repair") {
    for (const Sight& error : {saying::bad_certificate(), saying::nothing()})
        for (std::uint64_t seed = 1; seed <= 3; ++seed) {
            WebPair s(by_hand, seed);
            s.answered = [](auto&, auto&, const std::string& answer) { CHECK(answer != "west"); };
            for (const char* target : {WebPair::east, WebPair::west}) s.target_for("ns2", target, error);
            s.runs(1min);
            CHECK(mentions(s.alarm("ns1", "seen_differently"), "fails in all sites for ns2"));
            for (const char* node : {"ns2", "ns1"}) {
                s.stop_node(node);
                s.runs(30s * seed);
                s.start_node(node);
                s.runs(1min);
            }
            for (const char* target : {WebPair::west, WebPair::east}) s.target_works(target);
            s.runs(1min);
            CHECK(s.alarm("ns1", "seen_differently") == "");
            s.answered = {};
            block_east_from_outside(s);
        }
}

TEST_CASE("L22a: the sound node decides alone beside a broken one") {
    WebPair s(weighted);
    for (const char* target : {WebPair::east, WebPair::west})
        s.target_for("ns2", target, saying::bad_certificate());
    s.runs(1min);
    s.target(WebPair::west, saying::status(503));
    s.runs(5s);
    CHECK(s.both() == "east");
    CHECK(s.alarm("ns1", "all_down") == "");
}

TEST_CASE("L22a: the reboot of the node that fails a site returns no client to it") {
    for (const std::string& keys : {weighted, ordered("east, west") + "failback: auto\n"})
        for (const Duration away : {5s, 180s}) {
            WebPair s(keys);
            block_east_from_outside(s);
            s.answered = [](const std::string& node, auto&, const std::string& answer) {
                CHECK_MESSAGE(!mentions(answer, "east"), node);
            };
            s.stop_node("ns2");
            s.runs(away);
            s.start_node("ns2");
            s.runs(1min);
        }
}

TEST_CASE("L22a: when a kept failure expires, the hold-down and the failback delay begin") {
    for (const auto& [keys, delay] : {std::pair(weighted, 30s), std::pair(delayed, 120s)}) {
        WebPair s(keys);
        block_east_from_outside(s);
        s.stop_node("ns2");
        s.runs(10min + delay - 5s);
        CHECK(s.answers("ns1", "www") == "west");
        s.runs(15s);
        CHECK(mentions(s.answers("ns1", "www"), "east"));
    }
}

TEST_CASE("L22a: a kept failure ends when no other site works, and blocks no command") {
    for (const bool commanded : {false, true}) {
        WebPair s(by_hand);
        block_east_from_outside(s);
        s.stop_node("ns2");
        s.runs(1min);
        if (commanded) CHECK(s.failback("ns1", "www").accepted);
        else s.target(WebPair::west, saying::refused());
        s.runs(commanded ? 1min : 4s);
        CHECK(s.answers("ns1", "www") == "east");
        CHECK(s.report("ns1").services[0].endpoints[0].fit);
    }
}

TEST_CASE("L22a: a disputed database keeps no verdict that would block its failover") {
    PairStory s(false);
    s.target_for("ns2", db_east, saying::refused());
    s.runs(30s);
    s.lose_power(s.home);
    s.runs(1min);
    CHECK(s.report("ns2").services[0].endpoints[0].stateful == Readiness::unready);
}

TEST_CASE("G6: a failover is not ready while the survivor of a pair would fail its own application") {
    PairStory s(false);
    s.target_for("ns2", WebPair::west, saying::nothing());
    s.runs(30s);
    CHECK(mentions(s.not_ready(s.home), "ns2 would run the hooks, and cannot reach 10.2.0.1:8080"));
}

TEST_CASE("L8: a disputed site outranks a dead one on both nodes, unless an approval decides") {
    const std::pair<std::string, std::string> cases[] = {{weighted, "west"},
                                                         {by_hand, "west"},
                                                         {weighted + "on_all_down: last_good\n", "west"},
                                                         {weighted + "on_all_down: servfail\n", "west"},
                                                         {by_hand + "failover: approval\n", "east"}};
    for (const auto& [keys, answer] : cases) {
        WebPair s(keys);
        s.target_for("ns1", WebPair::west, saying::nothing());
        s.runs(30s);
        s.target(WebPair::east, saying::status(503));
        s.runs(4s);
        CHECK(s.both() == answer);
        const char* otherwise = mentions(keys, "servfail") ? "seen_differently" : "all_down";
        CHECK(s.alarm("ns2", answer == "east" ? "approval" : otherwise) != "");
    }
}

TEST_CASE("L8: a disputed site keeps its clients until the dead one has recovered") {
    std::string yaml = sites(2, {{"www", weighted + "on_all_down: servfail\n"}}, with_references);
    yaml += "defaults: {check: {rise: 5}}\n";
    ClusterStory s{yaml, {{"ns1", "east"}, {"ns2", "west"}}, as_pair};
    s.compare_answers(false);
    s.runs(1min);
    s.target_for("ns1", WebPair::west, saying::nothing());
    s.runs(30s);
    s.target(WebPair::east, saying::status(503));
    s.runs(100s);
    s.answered = [](const std::string&, const std::string&, const std::string& answer) {
        CHECK(answer != "SERVFAIL");
    };
    s.target_works(WebPair::east);
    s.runs(2min);
    CHECK(s.answers("ns1", "www") == "east");
}

TEST_CASE(
    "L8: a node without its private link answers the other sites, and does not claim that clients fail") {
    for (const Duration detection : {0s, 11s}) {
        ClusterStory s{sites(3, {{"api", weighted + "stateful: db\n"}}, with_references),
                       {{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}}};
        s.without_invariants();
        s.runs(1min);
        s.cut_streams_of("ns1");
        for (const std::string& store : {db_west, db_eu}) s.target_for("ns1", store, saying::nothing());
        s.runs(detection);
        s.target(db_east, {.outcome = Outcome::fail, .reason = Reason::no_quorum});
        s.runs(30s);
        CHECK_FALSE(mentions(s.answers("ns1", "api"), "east"));
        for (const char* site : {"west", "eu"}) CHECK(mentions(s.answers("ns1", "api"), site));
        CHECK(mentions(s.alarm("ns1", "all_down"), "cannot tell whether their stores work"));
        CHECK_FALSE(s.report("ns1").services[0].failing);
        for (const char* web : {"10.2.0.1:8080", "10.3.0.1:8080"}) s.target(web, saying::status(503));
        s.runs(10s);
        CHECK(s.report("ns1").services[0].failing);
    }
}
