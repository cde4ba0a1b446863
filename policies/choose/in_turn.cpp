// What policies with an order do about limits and lost shares.
#include "policies/choose/selection.hpp"

#include <algorithm>
#include <cmath>

namespace fairway::policies {

namespace {

/// Who would answer if every endpoint were fit.
std::optional<EndpointIndex> home_of(const Chooser& first, const Selecting& g) {
    std::vector<Candidate> all(g.candidates.begin(), g.candidates.end());
    for (Candidate& c : all) {
        c.fit = c.usable = c.weight > 0;
        c.degraded = false;
    }
    return first(all);
}

/// All that are fit and that the order names, by weight.
Pool spread_over_fit(const Chooser& first, const Selecting& g) {
    std::vector<Candidate> left(g.candidates.begin(), g.candidates.end()), fit = left;
    for (Candidate& c : left) c.usable = c.fit;
    for (Candidate& c : fit) c.usable = false;
    std::vector<double> weights(fit.size(), 0);
    for (auto e = first(left); e && left[*e].usable; e = first(left)) {
        left[*e].usable = left[*e].fit = false;
        fit[*e].usable = true;
        weights[*e] = fit[*e].weight;
    }
    return by_weight(std::move(weights), {g.model, g.service, fit});
}

/// The part of the clients that are offered to it that it keeps, whatever its load.
double part_of(const Candidate& c, const Service& service) {
    return service.reported_weights && topological(service.policy) ? c.part * c.share : c.part;
}

struct Share {
    EndpointIndex endpoint;
    double part;
};

/// Down the order until everything is given away; what nobody has room for is borne by those that are not
/// held back, or else by all that got some. A partly drained endpoint takes nothing that others shed.
Pool handed_down(std::optional<EndpointIndex> e, std::optional<EndpointIndex> home, const Chooser& first,
                 const Selecting& g) {
    std::vector<Candidate> left(g.candidates.begin(), g.candidates.end());
    std::vector<Share> shares;
    double rest = 1, rest_unshed = 1, bearing = 0;
    const auto bears = [&](EndpointIndex one) { return part_of(left[one], g.service) == 1; };
    for (; e && rest > 1e-9; e = first(left)) {
        if (!left[*e].usable) break;
        const Candidate& next = left[*e];
        const double most =
            std::min(part_of(next, g.service), g.service.load && e != home ? g.service.load->max_share : 1);
        const double offered = next.kept < 1 ? std::min(rest, rest_unshed) : rest;
        const double part = std::min({offered * next.kept, most, g.service.load ? next.limit : 1});
        if (offered > 1e-9) shares.push_back({*e, part});
        if (bears(*e)) bearing += part;
        rest -= part;
        rest_unshed -= std::min(rest_unshed * next.kept, most);
        left[*e].usable = left[*e].fit = false;
        for (Candidate& c : left) c.usable = c.fit; // who is not fit takes nothing over
    }
    for (Share& s : shares)
        if (bearing > 0 && bears(s.endpoint)) s.part += rest * s.part / bearing;
    Pool pool;
    for (const Share& s : shares) // limits are told in thousandths
        pool.members.push_back(
            {s.endpoint, static_cast<std::uint32_t>(std::max(1.0, std::round(s.part * 1000)))});
    reduce(pool);
    return pool;
}

} // namespace

Pool in_turn(const Chooser& first, const Selecting& g) {
    const auto e = first(g.candidates);
    if (!e) return {};
    const bool spreads = g.service.lost_share == Service::LostShare::spread;
    const bool ramps =
        std::ranges::any_of(g.candidates, [&](auto& c) { return c.usable && part_of(c, g.service) < 1; });
    if (!g.service.load && !spreads && !ramps) return {.members = {{*e}}};
    const auto home = home_of(first, g);
    const bool lost = home && !g.candidates[*home].fit && e != home && g.candidates[*e].fit;
    if (spreads && lost) return spread_over_fit(first, g);
    return handed_down(e, home, first, g);
}

} // namespace fairway::policies
