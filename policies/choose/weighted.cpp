#include "policies/choose/selection.hpp"
#include "policies/choose/shed.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>

namespace fairway::policies {

namespace {

using Weights = std::vector<double>; ///< by endpoint

/// The share of who cannot be answered goes to the next that can, in the service's order (lost_share: next).
void hand_on(Weights& weights, std::span<const Candidate> candidates) {
    const Weights all = weights;
    for (std::size_t i = 0; i < all.size(); ++i) {
        if (candidates[i].usable || all[i] == 0) continue;
        for (std::size_t step = 1; step < all.size(); ++step) {
            const std::size_t next = (i + step) % all.size();
            if (!candidates[next].usable || all[next] == 0) continue;
            weights[next] += all[i];
            break;
        }
    }
}

/// Who returned gets a part of its share, and the others what is left, in their proportion. Nobody waits
/// where no fit endpoint could carry the rest (L10).
void hold_back(Weights& weights, std::span<const Candidate> candidates) {
    double total = 0, rest = 0, held = 0;
    bool carried = false;
    for (std::size_t i = 0; i < weights.size(); ++i) {
        if (!candidates[i].usable) continue;
        total += weights[i];
        if (candidates[i].part < 1) held += candidates[i].part * weights[i];
        else rest += weights[i], carried |= candidates[i].fit && weights[i] > 0;
    }
    if (rest == total || !carried) return;
    for (std::size_t i = 0; i < weights.size(); ++i)
        weights[i] *= candidates[i].part < 1 ? candidates[i].part : (total - held) / rest;
}

/// In hundredths of the weight, rounded, and never to nothing: what is usable is answered. 0 of the weight
/// is.
double scaled(double weight, const Candidate& c) {
    return weight == 0 ? 0 : std::max(1.0, std::round(weight * c.share * (c.degraded ? 50 : 100)));
}

/// The most that each endpoint may reach by taking over from lost ones. Its share among all is always
/// allowed, also where that has grown because another is degraded or reports a lower weight.
Weights takeover_limits(const Weights& own, const Selecting& g) {
    Weights asked, limits;
    for (const Candidate& c : g.candidates)
        asked.push_back(scaled(own[c.endpoint], c.usable ? c : Candidate{}));
    const double all = std::max(1.0, std::accumulate(own.begin(), own.end(), 0.0));
    const double all_asked = std::max(1.0, std::accumulate(asked.begin(), asked.end(), 0.0));
    for (std::size_t i = 0; i < own.size(); ++i)
        limits.push_back(std::max({g.service.load->max_share, own[i] / all, asked[i] / all_asked}));
    return limits;
}

/// The endpoints to which an operator has given less weight than the largest one has, in a proportion other
/// than the configured one.
std::vector<bool> canaries(const Weights& own, const Selecting& g) {
    const Candidate& largest =
        *std::ranges::max_element(g.candidates, {}, [&](auto& c) { return c.usable ? own[c.endpoint] : 0; });
    const auto configured = [&](const Candidate& c) -> double {
        return g.service.endpoints[c.endpoint].weight;
    };
    std::vector<bool> found;
    for (const Candidate& c : g.candidates)
        found.push_back(own[c.endpoint] < own[largest.endpoint] &&
                        c.weight * configured(largest) != largest.weight * configured(c));
    return found;
}

/// Adds the endpoints whose `part` is below 1, provided that another one carries the rest.
std::vector<bool> with_reduced(std::vector<bool> held, double Candidate::*part, const Weights& own,
                               const Selecting& g) {
    const auto carries = [&](const Candidate& c) {
        return c.usable && c.fit && own[c.endpoint] > 0 && c.*part == 1;
    };
    if (std::ranges::any_of(g.candidates, carries))
        for (const Candidate& c : g.candidates)
            if (c.*part < 1) held[c.endpoint] = true;
    return held;
}

/// What exceeds `limit(candidate, share)` goes to the endpoints with room, but never to a `held` one.
void keep_limits(Weights& weights, const std::vector<bool>& held, const Selecting& g, const auto& limit) {
    double sum = 0;
    for (const Candidate& c : g.candidates) sum += c.usable ? weights[c.endpoint] : 0;
    if (sum == 0) return;
    Weights wanted, limits, fixed;
    bool beyond = false;
    for (const Candidate& c : g.candidates) {
        const double share = c.usable ? weights[c.endpoint] / sum : 0;
        limits.push_back(limit(c, share));
        beyond |= share > limits.back() + 1e-9;
        wanted.push_back(held[c.endpoint] ? 0 : share);
        fixed.push_back(held[c.endpoint] ? std::min(share, limits.back()) : 0);
    }
    const double open = std::accumulate(wanted.begin(), wanted.end(), 0.0);
    const double rest = 1 - std::accumulate(fixed.begin(), fixed.end(), 0.0);
    if (!beyond || open == 0) return;
    for (double& share : wanted) share /= open;
    for (double& most : limits) most /= rest;
    weights = within_limits(wanted, limits, g.service.lost_share == Service::LostShare::next);
    for (std::size_t i = 0; i < weights.size(); ++i) weights[i] = fixed[i] + rest * weights[i];
}

/// hold_back() for a service with `load`. No limit adds traffic to a canary or to a partly drained endpoint,
/// and only a measured overload adds any to an endpoint on its ramp.
void hold_back_within_limits(Weights& weights, const Weights& own, const Selecting& g) {
    const Weights most = takeover_limits(own, g);
    const std::vector<bool> canary = canaries(own, g);
    const auto keep_max_share = [&](const std::vector<bool>& held) {
        keep_limits(weights, held, g,
                    [&](const Candidate& c, double) { return held[c.endpoint] ? 1 : most[c.endpoint]; });
    };
    keep_max_share(canary);
    hold_back(weights, g.candidates);
    keep_max_share(with_reduced(canary, &Candidate::part, own, g));
    keep_limits(weights, with_reduced(canary, &Candidate::kept, own, g), g,
                [&](const Candidate& c, double share) {
                    return std::min(c.limit, std::max(most[c.endpoint], share));
                });
}

} // namespace

void reduce(Pool& pool) {
    std::uint32_t divisor = 0;
    for (const Pool::Member& m : pool.members) divisor = std::gcd(divisor, m.weight);
    for (Pool::Member& m : pool.members) m.weight /= divisor;
}

Pool by_weight(Weights weights, const Selecting& g) {
    const Weights own = weights;
    const bool as_configured = std::ranges::all_of(
        g.candidates, [](const Candidate& c) { return !c.usable || (c.share == 1 && !c.degraded); });
    for (std::size_t i = 0; i < weights.size() && !as_configured; ++i)
        weights[i] = scaled(weights[i], g.candidates[i]);
    if (g.service.lost_share == Service::LostShare::next) hand_on(weights, g.candidates);
    const Weights given = weights;
    if (g.service.load) hold_back_within_limits(weights, own, g);
    else hold_back(weights, g.candidates);
    // Parts need digits: of a sum of 10^9 they are exact enough, and fit 32 bits.
    const double sum = std::accumulate(weights.begin(), weights.end(), 0.0);
    const double digits = weights == given ? 1 : 1e9 / sum;
    Pool pool;
    for (const Candidate& c : g.candidates) {
        const double w = weights[c.endpoint];
        if (!c.usable || w == 0) continue;
        pool.members.push_back(
            {c.endpoint, static_cast<std::uint32_t>(std::max(1.0, std::round(w * digits)))});
    }
    if (!as_configured || digits != 1) reduce(pool);
    return pool;
}

Pool weighted(const std::vector<unsigned>& weights, const Selecting& g) {
    Weights own;
    for (const Candidate& c : g.candidates)
        own.push_back(weights.empty() || c.set_aside ? c.weight : weights[c.endpoint]);
    return by_weight(std::move(own), g);
}

Pool round_robin(const Selecting& g) {
    Weights each;
    for (const Candidate& c : g.candidates) each.push_back(c.weight > 0 ? 1 : 0);
    return by_weight(std::move(each), g);
}

} // namespace fairway::policies
