// Browser visits in bounded memory, and the address ranges of a latency map.
#include "policies/choose/visit_map.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <random>

using namespace fairway;
using namespace fairway::policies;

namespace {

/// A large city in 11.0.0.0/8 and a small one in 12.0.0.0/8, both nearest to datacenter 0. 13.0.0.0/8 is
/// somewhere in a country whose center is 3,300 km away.
Model model_with_visitors() {
    Model model;
    model.datacenters = {{.name = "a", .coordinates = Coordinates{50, 8}},
                         {.name = "b", .coordinates = Coordinates{52, 8}}};
    Clients& clients = model.clients.edit();
    clients.classes.push_back({.coordinates = Coordinates{50, 8}});
    clients.classes.push_back({.coordinates = Coordinates{50, 9}});
    clients.classes.push_back({.coordinates = Coordinates{20, 8}, .country_center = true});
    for (std::uint8_t i = 1; i <= 3; ++i)
        clients.networks.push_back({{{Family::v4, {static_cast<std::uint8_t>(10 + i)}}, 8}, i});
    return model;
}

IpAddress visitor(std::uint8_t first, unsigned network) {
    return {Family::v4,
            {first, static_cast<std::uint8_t>(network >> 8), static_cast<std::uint8_t>(network), 1}};
}

constexpr std::array<float, 2> first_is_faster{20, 50}, second_is_faster{50, 20};

} // namespace

TEST_CASE("a full table of visits keeps sparse places and busy networks, and still weighs dense places") {
    Visits visits(model_with_visitors(), 200);
    for (unsigned n = 0; n < 3; ++n) {
        visits.add(visitor(12, n), second_is_faster);
        visits.add(visitor(11, 60000), second_is_faster);
    }
    for (unsigned n = 0; n < 3000; ++n) {
        visits.add(visitor(11, n), first_is_faster);
        REQUIRE(visits.networks().size() <= 200);
    }
    const VisitMap map = map_from_visits(visits, {});
    CHECK(map.places == 1);
    CHECK(map.exceptions == 1);
    CHECK(map.ranges.at(AddressPoint::of(visitor(12, 99))) != 0);
    CHECK(map.ranges.at(AddressPoint::of(visitor(11, 60000))) != 0);
    CHECK(visits.places()[1].networks_seen() == doctest::Approx(3000).epsilon(0.2));
    CHECK(moved_share(visits, {}, map) < 0.01); // 4 of the kept networks would be 2 %
}

TEST_CASE("a busy network is judged by a sample of all its visits") {
    Visits visits(model_with_visitors());
    for (unsigned n = 0; n < 1000; ++n)
        visits.add(visitor(11, 0), n < 20 || n >= 980 ? first_is_faster : second_is_faster);
    CHECK(visits.networks().front().ms.size() <= 32);
    CHECK(map_from_visits(visits, {}).exceptions == 1);
}

TEST_CASE("the center of a country does not make a visit faster than light") {
    Visits visits(model_with_visitors());
    CHECK(visits.add(visitor(13, 0), std::array<float, 2>{1, 1}));
    CHECK_FALSE(visits.add(visitor(11, 0), std::array<float, 2>{1, 0.1F}));
}

TEST_CASE("nested prefixes become disjoint ones with the value of the longest match") {
    std::mt19937 random(1);
    const auto address = [&] {
        IpAddress a{random() % 2 == 0 ? Family::v4 : Family::v6};
        std::fill_n(a.bytes.begin(), a.size(), random() % 2 == 0 ? 0 : 0xff);
        const std::size_t at = random() % a.size();
        a.bytes[at] = static_cast<std::uint8_t>(random());
        return a;
    };
    for (int round = 0; round < 50; ++round) {
        std::map<Prefix, std::uint32_t> nested;
        for (int i = 0; i < 12; ++i) {
            const IpAddress a = address();
            const auto length = static_cast<unsigned>(random() % (a.bits() + 1));
            const AddressPoint point = AddressPoint::of(a);
            const auto one = prefixes_between(point.first(length), point.after(length));
            REQUIRE(one.size() == 1);
            REQUIRE((one[0].length == length && one[0].contains(a)));
            nested[one[0]] = static_cast<std::uint32_t>(random() % 3);
        }
        AddressRanges ranges;
        for (const auto& [prefix, value] : nested) ranges.nest(prefix, value);
        ranges.close();
        std::map<Prefix, std::uint32_t> disjoint;
        for (std::size_t i = 0; i < ranges.all().size(); ++i)
            for (const Prefix& p : prefixes_between(ranges.all()[i].first, ranges.end_of(i)))
                disjoint[p] = ranges.all()[i].value;
        for (int i = 0; i < 20; ++i) {
            const IpAddress a = address();
            std::uint32_t longest = 0;
            for (const auto& [prefix, value] : nested)
                if (prefix.contains(a)) longest = value;
            std::vector<std::uint32_t> found;
            for (const auto& [prefix, value] : disjoint)
                if (prefix.contains(a)) found.push_back(value);
            REQUIRE(found == std::vector{longest});
            REQUIRE(ranges.at(AddressPoint::of(a)) == longest);
        }
    }
}

TEST_CASE("a place is written if its second choice is not the second nearest site") {
    Model model = model_with_visitors();
    model.datacenters.push_back({.name = "c", .coordinates = Coordinates{54, 8}});
    Visits visits(model, 200);
    for (unsigned n = 0; n < 3; ++n) {
        visits.add(visitor(11, n), std::array<float, 3>{20, 50, 90});
        visits.add(visitor(12, n), std::array<float, 3>{20, 90, 50});
    }
    const VisitMap map = map_from_visits(visits, {});
    CHECK(map.ranges.at(AddressPoint::of(visitor(11, 99))) == 0);
    const MapRow& row = map.rows[map.ranges.at(AddressPoint::of(visitor(12, 99)))];
    REQUIRE(row.size() == 3);
    CHECK(row[2] < row[1]);
}
