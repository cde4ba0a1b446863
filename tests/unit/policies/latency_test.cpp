// Nearest by the best knowledge there is, whatever was answered before.
#include "config/enclosing.hpp"
#include "policies/choose/routing_digest.hpp"
#include "policies/choose/selection.hpp"
#include "tests/unit/policies/builders.hpp"

#include <random>

using namespace fairway;
using namespace fairway::policies;
using namespace fairway::policies::test;

namespace {

/// Two endpoints (or three), one class of clients, and what it is answered turn by turn.
struct Nearest {
    explicit Nearest(std::size_t n, Latency policy = {}) : model(world(n)) {
        serve(model, "www", policy);
        fit.assign(n, true);
    }
    ClientClass& clients() { return model.clients.edit().classes.edit(0); }
    EndpointIndex answer() {
        const Service& s = model.services[0];
        std::vector<Candidate> list;
        for (EndpointIndex e = 0; e < fit.size(); ++e)
            list.push_back({e, fit[e], fit[e], s.endpoints[e].addresses, 1});
        AnswerPlan plan = select({model, s, list}, {});
        return plan.choices.at(plan.by_client.at(0)).endpoint;
    }
    /// The second endpoint is nearer by the map; then what these samples make of it.
    EndpointIndex with_samples(double first, double second) {
        clients().rtt_ms = {9.0, 8.0};
        clients().reported_ms = {first, second};
        return answer();
    }
    Model model;
    std::vector<bool> fit;
};

constexpr Coordinates new_york{40.7, -74.0}, san_francisco{37.8, -122.4}, frankfurt{50.1, 8.7},
    paris{48.9, 2.35};

} // namespace

TEST_CASE("great-circle distances are those of the globe") {
    CHECK(distance_km(new_york, new_york) == doctest::Approx(0));
    CHECK(distance_km(new_york, san_francisco) == doctest::Approx(4130).epsilon(0.01));
    CHECK(distance_km(frankfurt, paris) == doctest::Approx(479).epsilon(0.02));
    CHECK(distance_km({0, 0}, {0, 180}) == doctest::Approx(20015).epsilon(0.001));
    CHECK(distance_km({0, 179}, {0, -179}) == doctest::Approx(222.4).epsilon(0.01));
    CHECK(distance_km(paris, frankfurt) == doctest::Approx(distance_km(frankfurt, paris)));
}

TEST_CASE("round-trip times decide before distances do") {
    Nearest n(2);
    n.model.datacenters[0].coordinates = frankfurt;
    n.model.datacenters[1].coordinates = new_york;
    n.clients().coordinates = paris;
    CHECK(n.answer() == 0);
    Nearest measured(2);
    measured.model = n.model;
    measured.clients().rtt_ms = {80.0, 20.0};
    CHECK(measured.answer() == 1);
}

TEST_CASE("a datacenter without a measurement is reckoned by its distance, beside measured ones") {
    Nearest n(2);
    n.model.datacenters[0].coordinates = frankfurt;
    n.clients().coordinates = paris; // 480 km: some 7 ms
    SUBCASE("nearer than the measured one") {
        n.clients().rtt_ms = {std::nullopt, 20.0};
        CHECK(n.answer() == 0);
    }
    SUBCASE("farther") {
        n.clients().rtt_ms = {std::nullopt, 2.0};
        CHECK(n.answer() == 1);
    }
}

TEST_CASE("known is nearer than unknown, and of unknown ones the earlier is answered") {
    Nearest n(3);
    CHECK(n.answer() == 0);
    Nearest one_known(3);
    one_known.clients().rtt_ms = {std::nullopt, std::nullopt, 300.0};
    CHECK(one_known.answer() == 2);
    Nearest tie(3);
    tie.clients().rtt_ms = {20.0, 10.0, 10.0};
    CHECK(tie.answer() == 1);
}

TEST_CASE("samples overrule the distance only above the larger of 10 ms and 15 %") {
    struct Row {
        double first, second;
        EndpointIndex expected;
    };
    for (const Row& r : {Row{20, 25, 1}, Row{15, 25, 1}, Row{14.9, 25, 0}, Row{170, 200, 1}, Row{169, 200, 0},
                         Row{185, 200, 1}, Row{1, 2, 1}, Row{100, 100, 1}, Row{30, 10, 1}})
        CHECK(Nearest(2).with_samples(r.first, r.second) == r.expected);
}

TEST_CASE("the margin is the operator's to choose") {
    CHECK(Nearest(2, {.margin_absolute = 0ms, .margin_relative = 0}).with_samples(19.9, 20) == 0);
    CHECK(Nearest(2, {.margin_absolute = 0ms, .margin_relative = 0}).with_samples(20, 20) == 1);
    CHECK(Nearest(2, {.margin_absolute = 50ms, .margin_relative = 0}).with_samples(10, 60) == 1);
    CHECK(Nearest(2, {.margin_absolute = 50ms, .margin_relative = 0}).with_samples(10, 61) == 0);
    CHECK(Nearest(2, {.margin_absolute = 0ms, .margin_relative = 0.5}).with_samples(51, 100) == 1);
    CHECK(Nearest(2, {.margin_absolute = 0ms, .margin_relative = 0.5}).with_samples(49, 100) == 0);
}

TEST_CASE("no margin keeps clients at a site that cannot be answered") {
    Nearest n(2);
    n.clients().rtt_ms = {10.0, 11.0};
    REQUIRE(n.answer() == 0);
    n.fit[0] = false;
    CHECK(n.answer() == 1);
}

TEST_CASE("L12: clients nothing is known of return to the earlier site when it is fit again") {
    Nearest n(2);
    REQUIRE(n.answer() == 0);
    n.fit[0] = false;
    CHECK(n.answer() == 1);
    n.fit[0] = true;
    CHECK(n.answer() == 0);
}

TEST_CASE("a fit site is preferred to a nearer braked one, margin or not") {
    Nearest n(2);
    n.clients().rtt_ms = {1.0, 500.0};
    REQUIRE(n.answer() == 0);
    const Service& s = n.model.services[0];
    std::vector<Candidate> list{{0, false, true, s.endpoints[0].addresses, 1},
                                {1, true, true, s.endpoints[1].addresses, 1}};
    AnswerPlan plan = select({n.model, s, list}, {});
    CHECK(plan.choices.at(0).endpoint == 1);
}

TEST_CASE("G9: clients return to a site that is only a little nearer") {
    Nearest n(2);
    n.clients().rtt_ms = {10.0, 11.0};
    n.fit[0] = false;
    REQUIRE(n.answer() == 1);
    n.fit[0] = true;
    CHECK(n.answer() == 0);
}

TEST_CASE("a site with samples is compared only with others that have some") {
    Nearest n(3);
    n.clients().rtt_ms = {1.0, 5.0, 18.0};
    n.clients().reported_ms = {45.0};
    CHECK(n.answer() == 0);
    n.clients().reported_ms = {45.0, std::nullopt, 67.0};
    CHECK(n.answer() == 0);
    n.fit[0] = false;
    CHECK(n.answer() == 1);
    n.fit[0] = true;
    n.clients().reported_ms = {90.0, std::nullopt, 67.0};
    CHECK(n.answer() == 2);
    n.clients().rtt_ms = {}; // nothing is known of the way to the second
    n.clients().reported_ms = {std::nullopt, 70.0, 67.0};
    CHECK(n.answer() == 2);
}

namespace {

Model scattered(std::mt19937& random, const Policy& policy) {
    const auto below = [&](unsigned limit) { return static_cast<double>(random() % limit); };
    const auto place = [&] { return Coordinates{below(140) - 70, below(360) - 180}; };
    Model m = world(4);
    for (Datacenter& d : m.datacenters) d.coordinates = place();
    serve(m, "www", policy).endpoints[1].addresses.push_back(ip("fd00:2::1"));
    for (int k = 0; k < 60; ++k) {
        ClientClass c{.coordinates = place(), .country = k % 3 ? "DE" : "FR"};
        if (k % 4 == 0) c.reported_ms = {below(99) + 1, std::nullopt, below(99) + 1, 50.0};
        m.clients.edit().classes.push_back(c);
    }
    return m;
}

} // namespace

TEST_CASE("the cache of plans changes no plan") {
    std::mt19937 random(33);
    const Geo nested{{{{.countries = {"DE"}}, Latency{2ms, 0}}, {{}, Geo{}}}};
    for (const Policy& policy : {Policy(Latency{}), Policy(Geo{}), Policy(nested)}) {
        const Model m = scattered(random, policy);
        PlanCache cache;
        for (int i = 0; i < 60; ++i) {
            Service s = m.services[0];
            if (random() % 3 == 0) s.lost_share = Service::LostShare::spread;
            if (random() % 3 == 0) std::swap(s.endpoints[0].datacenter, s.endpoints[2].datacenter);
            std::vector<Candidate> list;
            for (EndpointIndex e = 0; e < 4; ++e) {
                const bool fit = random() % 6 != 0;
                list.push_back({e, fit, fit, s.endpoints[e].addresses, 1, {}, random() % 9 ? 1 : 0.5});
                list.back().addresses[0].bytes[3] = static_cast<std::uint8_t>(i);
            }
            REQUIRE(select({m, s, list, &cache}, {}) == select({m, s, list}, {}));
        }
    }
}

TEST_CASE("L29: the digest of a plan depends on where addresses are sent, and not on their classes") {
    const auto digest = [](const std::vector<std::pair<const char*, double>>& to_first) {
        Model m = world(2);
        Service& s = serve(m, "www", Latency{});
        Clients& clients = m.clients.edit();
        for (const auto& [network, ms] : to_first) {
            clients.networks.push_back(
                {*Prefix::parse(network), static_cast<ClientClassIndex>(clients.classes.size())});
            clients.classes.push_back({.rtt_ms = {ms, 50.0}});
        }
        clients.extents = extents_of(clients);
        const std::vector<Candidate> list{{0, true, true, s.endpoints[0].addresses},
                                          {1, true, true, s.endpoints[1].addresses}};
        return RoutingDigests().of(select({m, s, list}, {}), m, s);
    };
    const auto whole = digest({{"10.0.0.0/8", 90}, {"2001:db8::/64", 90}});
    CHECK(whole == digest({{"10.0.0.0/9", 70},
                           {"10.128.0.0/9", 80},
                           {"11.0.0.0/8", 1},
                           {"2001:db8::/65", 60},
                           {"2001:db8:0:0:8000::/65", 61}}));
    CHECK(whole == digest({{"10.0.0.0/8", 90}, {"10.1.0.0/16", 60}, {"2001:db8::/64", 90}}));
    CHECK(whole != digest({{"10.0.0.0/8", 90}, {"10.1.0.0/16", 40}, {"2001:db8::/64", 90}}));
    CHECK(whole != digest({{"12.0.0.0/8", 90}, {"2001:db8::/64", 90}}));
}
