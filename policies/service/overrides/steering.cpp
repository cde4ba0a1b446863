#include "policies/service/overrides/steering.hpp"

#include "config/sentence.hpp"

#include <algorithm>
#include <cmath>

namespace fairway::policies {

namespace {

constexpr unsigned largest_weight = 1'000'000; // the limit of an endpoint's `weight`

bool steers_here(const Override& o, Override::Kind kind, const Place& place, WallTime now) {
    // Weights end only when the engine has removed them, because their expiry may be refused.
    return o.kind == kind && (o.expires > now || kind == Override::Kind::weight) &&
           covers(o.scope, place, true);
}

} // namespace

bool takes_weights(const Policy& policy) {
    bool takes = false, has_own = false;
    each_policy(policy, [&](const Policy& p) {
        const auto* weighted = std::get_if<Weighted>(&p);
        const auto* sticky = std::get_if<Sticky>(&p);
        if (weighted || sticky)
            ((weighted ? weighted->weights : sticky->weights).empty() ? takes : has_own) = true;
    });
    return takes && !has_own;
}

bool divides_traffic(const Policy& policy) {
    return !std::holds_alternative<ActivePassive>(policy) && !std::holds_alternative<All>(policy);
}

const Override* weighing(const Model& model, const Service& service, std::span<const Override> overrides,
                         WallTime now) {
    if (std::ranges::count(overrides, Override::Kind::weight, &Override::kind) == 0) return nullptr;
    const std::string title = service.title();
    const Place place = place_of(model, service, title);
    const Override* found = nullptr;
    for (const Override& o : overrides) // that of one family precedes that of both
        if (steers_here(o, Override::Kind::weight, place, now) && (!found || o.scope.service == title))
            found = &o;
    return found && takes_weights(service.policy) ? found : nullptr;
}

std::vector<unsigned> weights_with(const Model& model, const Service& service,
                                   const Override::Weights& given) {
    std::vector<unsigned> weights;
    weights.reserve(service.endpoints.size());
    for (const Endpoint& e : service.endpoints) {
        const auto own = given.find(model.datacenters[e.datacenter].name);
        const bool drained = e.requested_weight == 0U && e.weight == 0; // by its Kubernetes object
        weights.push_back(own == given.end() || drained ? e.weight : std::min(own->second, largest_weight));
    }
    return weights;
}

std::vector<double> shares_by(const Service& service, std::span<const unsigned> weights) {
    std::vector<double> shares(weights.size(), 0);
    for (const bool backups : {false, true}) {
        double total = 0;
        for (std::size_t e = 0; e < weights.size(); ++e)
            total += shares[e] = service.endpoints[e].backup == backups ? weights[e] : 0;
        if (total == 0) continue;
        for (double& share : shares) share /= total;
        break;
    }
    return shares;
}

std::vector<unsigned> weights_of(const Model& model, const Service& service,
                                 std::span<const Override> overrides, WallTime now) {
    const Override* o = weighing(model, service, overrides, now);
    std::vector<unsigned> weights = weights_with(model, service, o ? o->weights : Override::Weights());
    if (!o) return weights;
    // A reload may have removed the only datacenter to which the override gave traffic.
    if (std::ranges::count(weights, 0U) == std::ssize(weights)) return weights_with(model, service, {});
    if (o->step >= steps_of(*o)) return weights;
    const auto from = shares_by(service, weights_with(model, service, o->earlier_weights));
    const auto to = shares_by(service, weights);
    const double done = static_cast<double>(o->step) / static_cast<double>(steps_of(*o));
    for (std::size_t e = 0; e < weights.size(); ++e) {
        if (service.endpoints[e].backup) continue;
        // A receiver is in rotation from the first step on, so that it can take over from a site that fails.
        const long least = to[e] > 0 ? 1 : 0;
        weights[e] = static_cast<unsigned>(
            std::max(least, std::lround(largest_weight * std::lerp(from[e], to[e], done))));
    }
    return weights;
}

std::uint64_t steps_of(const Override& o) {
    return static_cast<std::uint64_t>(std::clamp<std::int64_t>(o.over / 1s, 0, 10));
}

double kept_under(const Override& o) {
    return 1 - static_cast<double>(std::min<std::uint64_t>(o.permille, 999)) / 1000;
}

double kept_share(std::span<const Override> overrides, const Place& place, WallTime now) {
    double kept = 1;
    for (const Override& o : overrides)
        if (steers_here(o, Override::Kind::partial_drain, place, now)) kept = std::min(kept, kept_under(o));
    return kept;
}

const Override* address_drain(std::span<const Override> overrides, const Place& place,
                              const IpAddress& address, WallTime now) {
    for (const Override& o : overrides)
        if (steers_here(o, Override::Kind::address_drain, place, now) &&
            IpAddress::parse(o.scope.address) == address)
            return &o;
    return nullptr;
}

std::string weights_text(const Override::Weights& weights) {
    std::string text;
    for (const auto& [datacenter, weight] : weights)
        text += (text.empty() ? "" : " ") + datacenter + "=" + std::to_string(weight);
    return text;
}

std::string steering_text(const Override& o) {
    if (o.kind == Override::Kind::partial_drain) return percent(1 - kept_under(o));
    if (o.step >= steps_of(o)) return weights_text(o.weights) + o.scope.address;
    return weights_text(o.weights) + (o.paused.empty() ? ", step " : ", paused at step ") +
           std::to_string(o.step) + " of " + std::to_string(steps_of(o));
}

std::string shift_text(const Override& o) { return o.step < steps_of(o) ? " over " + brief(o.over) : ""; }

} // namespace fairway::policies
