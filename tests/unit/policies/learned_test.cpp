// What was measured elsewhere and told to us, and what it makes of the clients.
#include "config/enclosing.hpp"
#include "policies/choose/reported.hpp"
#include "tests/unit/policies/builders.hpp"

#include <algorithm>
#include <doctest/doctest.h>

#include <random>

using namespace fairway;
using namespace fairway::policies;
using namespace fairway::policies::test;

namespace {

const WallTime noon{std::chrono::sys_days(std::chrono::year(2026) / 11 / 20) + 12h};

Prefix net(const std::string& text) { return Prefix::parse(text).value(); }

LatencyBook empty(std::size_t networks = 4096, Duration half_life = 1h) {
    return LatencyBook({.networks = networks, .half_life = half_life}, {});
}

void tell(LatencyBook& book, const std::string& network, const std::string& dc, double ms, WallTime at,
          int times = 3) {
    for (int i = 0; i < times; ++i) book.add({net(network), dc, ms}, at + i * 1s);
}

std::optional<unsigned> used(const LatencyBook& book, const std::string& network, const std::string& dc) {
    for (const auto& r : book.used())
        if (r.network == net(network))
            for (const auto& s : r.sites)
                if (s.datacenter == dc) return s.used_ms;
    return std::nullopt;
}

ClientClass class_at(const Clients& clients, const std::string& address) {
    const auto* n = closest_network(clients.networks, {IpAddress::parse(address).value(), 32});
    return clients.classes[n ? n->client_class : 0];
}

/// The reported time to the first datacenter.
std::optional<double> rtt(const Clients& clients, const std::string& address) {
    const auto& times = class_at(clients, address).reported_ms;
    return times.empty() ? std::nullopt : times[0];
}

std::string numbered(int n) {
    return std::to_string(20 + n / 65536) + "." + std::to_string(n / 256 % 256) + "." +
           std::to_string(n % 256) + ".0/24";
}

} // namespace

TEST_CASE("three measurements are an observation, one may be an accident") {
    LatencyBook book = empty();
    tell(book, "192.0.2.0/24", "east", 20, noon, 2);
    CHECK_FALSE(book.settle(noon + 2s));
    CHECK_FALSE(used(book, "192.0.2.0/24", "east"));
    tell(book, "192.0.2.0/24", "east", 20, noon + 3s, 1);
    CHECK(book.settle(noon + 4s));
    CHECK(used(book, "192.0.2.0/24", "east") == 20);
    CHECK_FALSE(book.settle(noon + 5s)); // nothing new
}

TEST_CASE("what is told finer than a resolver tells of its clients is one network") {
    LatencyBook book = empty();
    for (auto network : {"192.0.2.0/32", "192.0.2.77/32", "192.0.2.128/25"})
        book.add({net(network), "east", 30}, noon);
    for (auto network : {"2001:db8:1:2::/64", "2001:db8:1:3::1/128", "2001:db8:1::/48"})
        book.add({net(network), "east", 40}, noon);
    book.settle(noon);
    CHECK(used(book, "192.0.2.0/24", "east") == 30);
    CHECK(used(book, "2001:db8:1::/48", "east") == 40);
    CHECK(book.all().size() == 2);
}

TEST_CASE("outliers do not move the median, and a change that lasts does") {
    LatencyBook book = empty();
    std::mt19937 random(7);
    std::normal_distribution<double> noise(20, 4);
    for (int i = 0; i < 500; ++i)
        book.add({net("192.0.2.0/24"), "east", i % 20 ? std::max(1.0, noise(random)) : 1020.0 + i},
                 noon + i * 1s);
    book.settle(noon + 10min);
    CHECK(*used(book, "192.0.2.0/24", "east") == doctest::Approx(20).epsilon(0.1));
    CHECK(book.all()[0].sites[0].mean_ms > 60);
    tell(book, "192.0.2.0/24", "east", 60, noon + 70min, 200); // the old ones weigh about 240 by now
    book.settle(noon + 75min);
    CHECK(*used(book, "192.0.2.0/24", "east") < 40);
    tell(book, "192.0.2.0/24", "east", 60, noon + 75min, 100);
    book.settle(noon + 80min);
    CHECK(used(book, "192.0.2.0/24", "east") == 60);
}

TEST_CASE("what is used depends on the samples, and not on when they were evaluated") {
    LatencyBook often = empty(), once = empty();
    for (const double ms : {25, 24, 26, 21, 21, 20, 22}) {
        for (LatencyBook* book : {&often, &once}) book->add({net("192.0.2.0/24"), "east", ms}, noon);
        often.settle(noon);
    }
    once.settle(noon);
    CHECK(used(often, "192.0.2.0/24", "east") == 22);
    CHECK(used(once, "192.0.2.0/24", "east") == 22);
}

TEST_CASE("a full table admits busy networks that come mixed, and resists a flood of single samples") {
    LatencyBook book = empty(100);
    for (int n = 0; n < 100; ++n)
        for (int i = 0; i < 10; ++i) book.add({net(numbered(n)), "east", 20}, noon);
    for (int i = 0; i < 4000; ++i) {
        book.add({net(numbered(1000 + i)), "east", 20}, noon);
        if (i % 5 == 0) book.add({net(numbered(200 + i / 5 % 20)), "east", 20}, noon);
    }
    book.settle(noon);
    CHECK(book.size() == 100);
    for (int n = 200; n < 220; ++n) CHECK(used(book, numbered(n), "east"));
    CHECK(book.all().back().network == net(numbered(219)));
    CHECK(book.use_of(net(numbered(4999))) == SampleUse::not_kept);
}

TEST_CASE("a network counts once two datacenters have three samples") {
    LatencyBook book = empty();
    tell(book, "192.0.2.0/24", "east", 20, noon);
    CHECK(book.use_of(net("192.0.2.0/24")) == SampleUse::one_datacenter);
    tell(book, "192.0.2.0/24", "west", 20, noon, 2);
    CHECK(book.use_of(net("192.0.2.0/24")) == SampleUse::few_samples);
    tell(book, "192.0.2.0/24", "west", 20, noon + 2s, 1);
    CHECK(book.use_of(net("192.0.2.0/24")) == SampleUse::counts);
}

TEST_CASE("an old measurement counts half as much each half-life, and is forgotten in the end") {
    LatencyBook book = empty(4096, 10min);
    tell(book, "192.0.2.0/24", "east", 100, noon, 8);
    for (int i = 0; i < 8; ++i) book.add({net("192.0.2.0/24"), "east", 40}, noon + 10min);
    double mean = book.all()[0].sites[0].mean_ms;
    CHECK(mean == doctest::Approx(60).epsilon(0.01)); // 8 old ones weigh as much as 4 new ones
    book.settle(noon + 10min);
    REQUIRE(used(book, "192.0.2.0/24", "east"));
    CHECK_FALSE(book.settle(noon + 60min)); // 12 measurements, five half-lives: still 0.375
    CHECK(book.settle(noon + 90min));
    CHECK(book.all().empty());
    auto stored = book.changed();
    REQUIRE(stored.size() == 1);
    CHECK(stored[0].sites.empty()); // what is stored is forgotten, too
}

TEST_CASE("memory is bounded: what is known least makes room") {
    LatencyBook book = empty(3);
    for (int i = 0; i < 3; ++i) tell(book, "10.0." + std::to_string(i) + ".0/24", "east", 20, noon, 3 + i);
    book.settle(noon + 10s);
    tell(book, "10.0.9.0/24", "east", 20, noon + 11s, 9);
    CHECK(book.all().size() == 3);
    CHECK(book.settle(noon + 20s)); // one that was used is gone
    CHECK_FALSE(used(book, "10.0.0.0/24", "east"));
    CHECK(used(book, "10.0.9.0/24", "east") == 20);
    book.configure({.networks = 1, .half_life = 1h});
    CHECK(book.settle(noon + 30s));
    CHECK(book.all().size() == 1);
}

TEST_CASE("a restart knows what was known, and uses what was used") {
    LatencyBook book = empty();
    tell(book, "192.0.2.0/24", "east", 20, noon, 5);
    book.settle(noon + 10s);
    for (int i = 0; i < 3; ++i) book.add({net("192.0.2.0/24"), "east", 24}, noon + 20s);
    LatencyBook again({}, book.changed());
    CHECK_FALSE(again.settle(noon + 30s));
    CHECK(used(again, "192.0.2.0/24", "east") == 20);
    CHECK(again.all()[0].sites[0].mean_ms == doctest::Approx(book.all()[0].sites[0].mean_ms));
}

TEST_CASE("samples hold for the longer networks in theirs, unless those have rows or samples of their own") {
    Model m = world(2);
    Clients& c = m.clients.edit();
    c.classes.push_back({.rtt_ms = {50.0, 60.0}, .region = "eu"});
    c.classes.push_back({.rtt_ms = {5.0, 90.0}, .region = "us"});
    c.classes.push_back({.rtt_ms = {50.0, 60.0}, .coordinates = Coordinates{50, 9}});
    c.networks = {
        {net("10.0.0.0/8"), 1}, {net("10.7.0.0/16"), 1}, {net("10.7.7.192/26"), 2}, {net("10.7.9.0/24"), 3}};
    LatencyBook book = empty();
    const std::string east = m.datacenters[0].name, west = m.datacenters[1].name;
    for (const auto& [network, ms] :
         {std::pair("10.1.1.0/24", 80), {"10.7.0.0/16", 70}, {"10.7.7.0/24", 71}, {"203.0.113.0/24", 33}}) {
        tell(book, network, east, ms, noon);
        tell(book, network, west, 40, noon);
    }
    tell(book, "10.7.1.0/24", east, 1, noon);
    tell(book, "10.7.1.0/24", "a datacenter that is no more", 1, noon);
    book.settle(noon + 5s);
    const Clients all = over(m, c, book.used());
    CHECK(rtt(all, "10.1.1.9") == 80);
    CHECK(class_at(all, "10.1.1.9").rtt_ms[0] == 50); // what is configured stays
    CHECK(class_at(all, "10.1.1.9").region == "eu");
    CHECK_FALSE(rtt(all, "10.1.2.9"));
    CHECK(rtt(all, "10.7.1.1") == 70); // one datacenter alone can be compared with nothing
    CHECK(rtt(all, "10.7.7.1") == 71);
    CHECK_FALSE(rtt(all, "10.7.7.200"));
    CHECK(rtt(all, "10.7.9.1") == 70);
    CHECK(class_at(all, "10.7.9.1").coordinates);
    CHECK(rtt(all, "203.0.113.1") == 33);
    CHECK_FALSE(rtt(all, "203.0.114.1"));
    CHECK(std::ranges::adjacent_find(all.networks, std::greater_equal(), &Clients::Network::prefix) ==
          all.networks.end());
    CHECK(over(m, c, {}).networks == c.networks);
}

TEST_CASE("networks that say the same share a class") {
    Model m = world(2);
    LatencyBook book = empty();
    for (int i = 0; i < 50; ++i)
        for (const Datacenter& d : m.datacenters) tell(book, numbered(i), d.name, 20, noon);
    book.settle(noon + 5s);
    CHECK(over(m, *m.clients, book.used()).classes.size() == 2);
}
