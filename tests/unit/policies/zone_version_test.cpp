// Serial numbers of zones that others take copies of: they never fall, and name servers agree on them.
#include "policies/zones/version.hpp"

#include <doctest/doctest.h>

#include <array>
#include <map>
#include <random>

using namespace fairway::policies;

TEST_CASE("a serial begins with the time, or as it is written, and counts up with each change alone") {
    ZoneVersions v = with_content(std::nullopt, 7, 0, 1'800'000'000);
    CHECK(v.ours == ZoneVersion{7, 1'800'000'000});
    CHECK(with_content(v, 7, 0, 1'900'000'000).ours == v.ours);
    v = with_content(v, 8, 0, 1); // the clock was set back
    CHECK(v.ours == ZoneVersion{8, 1'800'000'001});
    CHECK(with_content(v, 8, 0, 1, true).ours.serial == 1'800'000'002); // its signatures are others
    CHECK(with_content(std::nullopt, 7, 2026122301, 1).ours.serial == 2026122301);
}

TEST_CASE("a written serial counts if it is higher, and one that was not raised does not hold the number") {
    ZoneVersions v = with_content(std::nullopt, 7, 10, 0);
    v = with_content(v, 8, 10, 0);
    CHECK(v.ours.serial == 11);
    CHECK(with_content(v, 8, 10, 0).ours.serial == 11);
    CHECK(with_content(v, 8, 20, 0).ours.serial == 20);
    CHECK(with_content(v, 9, 5, 0).ours.serial == 12);
}

TEST_CASE("the number passes its end without falling, and never is 0") {
    ZoneVersions v = with_content(std::nullopt, 1, 0xffffffff, 0);
    v = with_content(v, 2, 0, 0);
    CHECK(v.ours.serial == 1);
    CHECK(is_later(v.ours.serial, 0xffffffff));
}

TEST_CASE("the serial moves past a secondary's, at once or with the next change") {
    ZoneVersions v = with_content(std::nullopt, 7, 0, 100);
    v = with_taken(v, 300, true);
    CHECK(v.ours == ZoneVersion{7, 301});
    CHECK(with_taken(v, 200, true) == v);
    CHECK(with_taken(v, 301, true).ours.serial == 302);
    v = with_taken(v, 900, false);
    CHECK(v.ours.serial == 301);
    CHECK(with_content(v, 8, 0, 0).ours.serial == 901);
}

TEST_CASE("only a serial that no other node may stand for is moved past") {
    using enum CopyVerdict;
    CHECK(judge_copy({.serial = 10, .ours = 10}) == current);
    CHECK(judge_copy({.serial = 9, .ours = 10, .served_by_peer = true}) == behind);
    CHECK(judge_copy({.serial = 11, .ours = 10}) == move_past);
    CHECK(judge_copy({.serial = 10, .ours = 10, .reused = true}) == move_past);
    CHECK(judge_copy({.serial = 11, .ours = 10, .served_by_peer = true}) == current);
    CHECK(judge_copy({.serial = 11, .ours = 10, .majority = false, .lane = {3, 1}}) == foreign);
    CHECK(judge_copy({.serial = 11, .ours = 10, .majority = false, .lane = {3, 1}, .has_decision = true}) ==
          move_past);
    CHECK(judge_copy({.serial = 13, .ours = 10, .majority = false, .lane = {3, 1}}) == move_past);
}

TEST_CASE("decisions get five serials at once, then one in 30 s") {
    using namespace std::chrono_literals;
    SerialBudget budget;
    int spent = 0;
    for (int second = 0; second < 300; ++second) spent += budget.spend(fairway::Instant(1h + 1s * second));
    CHECK(spent == 5 + 9);
    spent = 0;
    for (int i = 0; i < 10; ++i) spent += budget.spend(fairway::Instant(2h));
    CHECK(spent == 5);
}

TEST_CASE("the nodes of a cluster never have two contents under one serial, whatever messages are lost") {
    std::mt19937 random(20261226);
    const auto one_of = [&](std::uint32_t n) { return static_cast<std::uint32_t>(random() % n); };
    for (int world = 0; world < 200; ++world) {
        std::array<ZoneVersions, 3> nodes;
        std::map<std::uint32_t, std::uint32_t> contents;
        const std::uint32_t start = world % 2 ? 1000 : 0xfffffff0;
        for (std::uint32_t i = 0; i < 3; ++i)
            nodes[i] = with_content(std::nullopt, 1 + i, start, 0, false, {3, i});
        bool unique = true;
        for (int step = 0; step < 60; ++step) {
            const SerialLane lane{3, one_of(3)};
            auto& n = nodes[lane.index];
            const ZoneVersion other = nodes[one_of(3)].ours;
            const auto event = one_of(4);
            if (event == 0) n = with_told(n, other, lane);
            else if (event == 1) n = with_taken(n, other.serial, one_of(2) == 0, lane);
            else n = with_content(n, 1 + one_of(4), 0, 0, one_of(5) == 0, lane);
            for (const auto& each : nodes)
                unique &= contents.try_emplace(each.ours.serial, each.ours.content).first->second ==
                          each.ours.content;
        }
        CHECK(unique);
    }
}

TEST_CASE("name servers that hear of each other's versions end with one number for one content, and it never "
          "fell") {
    std::mt19937 random(20261223);
    const auto one_of = [&](std::uint32_t n) { return static_cast<std::uint32_t>(random() % n); };
    for (int world = 0; world < 500; ++world) {
        std::array<ZoneVersions, 3> nodes;
        std::uint32_t now = 1000;
        for (auto& n : nodes) n = with_content(std::nullopt, 1, 0, now += one_of(3));
        const auto tell = [&](std::size_t from, std::size_t to) {
            const ZoneVersions before = nodes[to];
            nodes[to] = with_told(before, nodes[from].ours);
            CHECK_FALSE(is_later(before.ours.serial, nodes[to].ours.serial));
        };
        for (int step = 0; step < 30; ++step) {
            auto& n = nodes[one_of(3)];
            const std::uint32_t before = n.ours.serial;
            if (one_of(3) == 0) n = with_content(n, 1 + one_of(4), 0, now, one_of(5) == 0);
            else tell(one_of(3), one_of(3));
            CHECK_FALSE(is_later(before, n.ours.serial));
        }
        for (auto& n : nodes) n = with_content(n, 9, 0, now); // all have the newest configuration
        for (int round = 0; round < 3; ++round)
            for (std::size_t i = 0; i < 9; ++i) tell(i / 3, i % 3);
        CHECK(nodes[0].ours == nodes[1].ours);
        CHECK(nodes[1].ours == nodes[2].ours);
    }
}
