#include "policies/choose/cap.hpp"
#include "policies/choose/selection.hpp"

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

/// The canaries: the endpoints that an operator has given less than their configured share, or that have
/// none, except for the largest one. So less weight for one endpoint never makes another one a canary.
std::vector<bool> canaries(const Weights& own, const Selecting& g) {
    const auto configured = [&](const Candidate& c) -> double {
        return c.set_aside ? 0 : g.service.endpoints[c.endpoint].weight;
    };
    double largest = 0, all = 0, all_configured = 0;
    for (const Candidate& c : g.candidates) {
        if (c.usable) largest = std::max(largest, own[c.endpoint]);
        all += c.weight;
        all_configured += configured(c);
    }
    constexpr double rounding = 1e-5;
    std::vector<bool> found;
    for (const Candidate& c : g.candidates) {
        const bool reduced = c.weight * all_configured < configured(c) * all * (1 - rounding);
        found.push_back(own[c.endpoint] < largest && (reduced || configured(c) == 0));
    }
    return found;
}

/// Whether another endpoint takes what those lose whose `part` is below 1.
bool is_carried(double Candidate::*part, const Weights& own, const Selecting& g) {
    return std::ranges::any_of(g.candidates, [&](const Candidate& c) {
        return c.usable && c.fit && own[c.endpoint] > 0 && c.*part == 1;
    });
}

/// They sum to 1, and those of endpoints that are not usable are 0.
Weights shares_of(Weights weights, const Selecting& g) {
    double sum = 0;
    for (const Candidate& c : g.candidates) sum += weights[c.endpoint] *= c.usable ? 1 : 0;
    for (double& share : weights) share /= sum > 0 ? sum : 1;
    return weights;
}

/// Keeps the endpoints for which `is_held` is true at their present share.
Caps held_at(const Weights& shares, const Selecting& g, const auto& is_held) {
    Caps caps;
    for (const Candidate& c : g.candidates) caps.push_back(is_held(c) ? shares[c.endpoint] : 1);
    return caps;
}

/// No cap adds traffic to a canary or to a partly drained endpoint, and only a measured overload adds any to
/// one on its ramp.
void keep_caps(Weights& weights, const Weights& own, const Selecting& g) {
    const Weights shares = shares_of(weights, g);
    const std::vector<bool> canary = canaries(own, g);
    const bool ramps_apply = is_carried(&Candidate::part, own, g);
    const bool drains_apply = is_carried(&Candidate::kept, own, g);
    Caps max_share = takeover_limits(own, g), load;
    for (const Candidate& c : g.candidates) {
        if (ramps_apply) max_share[c.endpoint] *= c.part;
        load.push_back(c.limit);
    }
    const Caps ramp = held_at(shares, g, [&](const Candidate& c) { return ramps_apply && c.part < 1; });
    const Caps ordered = held_at(
        shares, g, [&](const Candidate& c) { return canary[c.endpoint] || (drains_apply && c.kept < 1); });
    const bool in_turn = g.service.lost_share == Service::LostShare::next;
    if (auto capped = redistributed(shares, {max_share, ramp, load, ordered}, in_turn))
        weights = std::move(*capped);
}

/// An unhealthy endpoint that the brake keeps takes over no clients. The healthy ones get its excess.
void cap_braked(Weights& weights, const Weights& own, const Selecting& g) {
    const auto is_braked = [](const Candidate& c) { return c.usable && !c.fit; };
    if (std::ranges::none_of(g.candidates, is_braked)) return;
    Weights shares = shares_of(weights, g);
    const double all = std::accumulate(own.begin(), own.end(), 0.0);
    double excess = 0, healthy = 0;
    for (const Candidate& c : g.candidates) {
        double& share = shares[c.endpoint];
        const double allowed = is_braked(c) && all > 0 ? std::min(share, own[c.endpoint] / all) : share;
        excess += share - allowed;
        share = allowed;
        healthy += c.fit ? share : 0;
    }
    constexpr double rounding = 1e-9;
    if (excess < rounding || healthy == 0) return;
    for (const Candidate& c : g.candidates)
        if (c.fit) shares[c.endpoint] *= 1 + excess / healthy;
    weights = std::move(shares);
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
        weights[i] = scaled(weights[i], g.candidates[i].usable ? g.candidates[i] : Candidate{});
    if (g.service.lost_share == Service::LostShare::next) hand_on(weights, g.candidates);
    const Weights given = weights;
    hold_back(weights, g.candidates);
    if (g.service.load) keep_caps(weights, own, g);
    cap_braked(weights, own, g);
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
