// Asking for less traffic at a site never gives it more (L19): seeded random services, and each way to ask.
#include "policies/choose/selection.hpp"
#include "tests/unit/policies/builders.hpp"

#include <algorithm>
#include <array>
#include <functional>
#include <random>

using namespace fairway;
using namespace fairway::policies;
using namespace fairway::policies::test;

namespace {

class DrawnSites {
  public:
    explicit DrawnSites(unsigned seed) : random_(seed), model_(world(2 + seed % 3)) {
        Service& service =
            serve(model_, "www", one_of<Policy>({Weighted{}, Sticky{}, RoundRobin{}, Latency{}}));
        service.lost_share = one_of({Service::LostShare::spread, Service::LostShare::next});
        service.reported_weights = one_of({false, true});
        if (one_of({false, true, true})) service.load.emplace().max_share = one_of({0.3, 0.6, 1.0});
        for (EndpointIndex e = 0; e < service.endpoints.size(); ++e) sites.push_back(draw(service, e));
    }

    double share(EndpointIndex e) const {
        return endpoint_shares({model_, model_.services.front(), sites}, std::nullopt)[e];
    }
    /// The exception of L19: it is on its ramp beside a canary, and may have to take load that others shed.
    bool takes_load_on_ramp(EndpointIndex e) const {
        const auto is_steered = [&](const Candidate& c) {
            return c.weight != model_.services.front().endpoints[c.endpoint].weight;
        };
        const auto sheds = [&](const Candidate& c) { return c.endpoint != e && c.limit < 1; };
        return sites[e].part < sites[e].kept && std::ranges::any_of(sites, is_steered) &&
               std::ranges::any_of(sites, sheds);
    }
    template<class T> T one_of(std::initializer_list<T> all) { return all.begin()[random_() % all.size()]; }

    std::vector<Candidate> sites;

  private:
    Candidate draw(Service& service, EndpointIndex e) {
        Endpoint& endpoint = service.endpoints[e];
        endpoint.weight = one_of({0U, 10U, 30U, 50U, 70U});
        Candidate c{.endpoint = e, .addresses = endpoint.addresses};
        c.weight =
            endpoint.weight > 0 && one_of({true, false}) ? endpoint.weight : one_of({5U, 40U, 60U, 95U});
        c.fit = c.usable = e == 0 || one_of({true, true, true, false});
        c.kept = one_of({1.0, 1.0, 1.0, 0.5});
        c.part = c.kept * one_of({1.0, 1.0, 1.0, 0.25});
        c.share = one_of({1.0, 1.0, 1.0, 0.5});
        if (service.load) c.limit = one_of({1.0, 1.0, 0.4, 0.1});
        return c;
    }

    std::mt19937 random_;
    Model model_;
};

struct Request {
    const char* name;
    std::function<void(Candidate&, double)> lower;
};

} // namespace

TEST_CASE("shares: asking for less traffic at a site never gives it more") {
    const std::array<Request, 5> requests{
        {{"weight",
          [](Candidate& c, double by) { c.weight = std::max(1U, static_cast<unsigned>(c.weight * by)); }},
         {"drain", [](Candidate& c, double by) { c.kept *= by, c.part *= by; }},
         {"ramp", [](Candidate& c, double by) { c.part *= by; }},
         {"agent", [](Candidate& c, double by) { c.share *= by; }},
         {"load", [](Candidate& c, double by) { c.limit *= by; }}}};
    constexpr double rounding = 0.003;
    for (const Request& request : requests) {
        std::vector<unsigned> violations;
        for (unsigned seed = 0; seed < 4000; ++seed) {
            DrawnSites drawn(seed);
            const auto e = static_cast<EndpointIndex>(seed / 3 % drawn.sites.size());
            const double before = drawn.share(e);
            request.lower(drawn.sites[e], drawn.one_of({0.95, 0.8, 0.3}));
            if (drawn.share(e) > before + (drawn.takes_load_on_ramp(e) ? 10 : 1) * rounding)
                violations.push_back(seed);
        }
        CHECK_MESSAGE(violations.empty(), std::string(request.name), ": ", violations.size(), " from seed ",
                      violations.empty() ? 0 : violations.front());
    }
}

TEST_CASE("shares: less weight for a site that sheds load leaves it at its limit") {
    Model model = world(2);
    Service& service = serve(model, "www", Sticky{});
    service.load.emplace().max_share = 1;
    std::vector<Candidate> sites;
    for (EndpointIndex e = 0; e < 2; ++e) {
        service.endpoints[e].weight = e == 0 ? 70 : 30;
        sites.push_back({e, true, true, service.endpoints[e].addresses, e == 0 ? 60U : 40U});
    }
    sites[0].limit = 0.4;
    CHECK(endpoint_shares({model, service, sites}, std::nullopt)[0] == doctest::Approx(0.4));
    CHECK(cap_of(sites[0], 0.4, service) == CapCause::load);
    CHECK(cap_of(sites[1], 0.6, service) == CapCause::none);
}
