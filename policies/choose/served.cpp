#include "policies/choose/served.hpp"

#include "policies/choose/by_network.hpp"

#include <algorithm>
#include <cmath>

namespace fairway::policies {

namespace {

/// The variants of one family, each with the end of its stretch of the range from 0 to `variant_range`.
using Stretches = std::vector<Choice::Variant>;
constexpr std::uint32_t variant_range = 1'000'000'000;

Stretches stretches_of(std::vector<IpAddress> addresses, EndpointIndex chosen, const Service& service) {
    const EndpointIndex owner = addresses.empty() ? no_endpoint : owner_of(addresses[0], chosen, service);
    if (owner == no_endpoint || service.endpoints[owner].select == Endpoint::Select::all)
        return {{std::move(addresses), variant_range}};
    const Endpoint& endpoint = service.endpoints[owner];
    if (endpoint.select == Endpoint::Select::order) return {{{addresses[0]}, variant_range}};
    const auto weight = [&](const IpAddress& a) {
        const auto given = endpoint.address_weights.find(a);
        return given == endpoint.address_weights.end() ? 1.0 : given->second;
    };
    double total = 0, sum = 0;
    for (const IpAddress& a : addresses) total += weight(a);
    Stretches all;
    for (const IpAddress& a : addresses) {
        sum += total > 0 ? weight(a) / total : 1.0 / static_cast<double>(addresses.size());
        const auto end = static_cast<std::uint32_t>(std::round(sum * variant_range));
        if (end > (all.empty() ? 0 : all.back().weight)) all.push_back({{a}, end});
    }
    all.back().weight = variant_range;
    return all;
}

} // namespace

EndpointIndex owner_of(const IpAddress& address, EndpointIndex chosen, const Service& service) {
    const auto has = [&](EndpointIndex e) {
        return std::ranges::count(service.endpoints[e].addresses, address) > 0;
    };
    if (chosen < service.endpoints.size() && has(chosen)) return chosen;
    for (EndpointIndex e = 0; e < service.endpoints.size(); ++e)
        if (has(e)) return e;
    return no_endpoint;
}

std::vector<Choice::Variant> variants_of(EndpointIndex chosen, const std::vector<IpAddress>& addresses,
                                         const Service& service) {
    if (chosen == no_endpoint) return {{addresses}}; // `on_all_down` names them all
    std::array<std::vector<IpAddress>, 2> by_family;
    for (const IpAddress& a : addresses) by_family[a.family == Family::v6].push_back(a);
    const Stretches v4 = stretches_of(std::move(by_family[0]), chosen, service),
                    v6 = stretches_of(std::move(by_family[1]), chosen, service);
    std::vector<Choice::Variant> variants;
    std::size_t i = 0, j = 0;
    for (std::uint32_t at = 0; at < variant_range;) {
        const std::uint32_t end = std::min(v4[i].weight, v6[j].weight);
        Choice::Variant& one = variants.emplace_back(Choice::Variant{v4[i].addresses, end - at});
        one.addresses.insert(one.addresses.end(), v6[j].addresses.begin(), v6[j].addresses.end());
        i += v4[i].weight == end;
        j += v6[j].weight == end;
        at = end;
    }
    return variants;
}

RoundTrips round_trips_of(const Service& service) {
    bool measures = false;
    each_policy(service.policy, [&](const Policy& p) { measures |= std::holds_alternative<Latency>(p); });
    if (!measures) return RoundTrips::ignored;
    return std::holds_alternative<Latency>(service.policy) ? RoundTrips::decide : RoundTrips::yield;
}

AnswerPlan served_plan(const AnswerPlan& plan, const Service& service, const Clients& clients) {
    AnswerPlan served = by_network(plan, service, clients);
    served.round_trips = round_trips_of(service);
    const bool selects = std::ranges::any_of(
        service.endpoints, [](const Endpoint& e) { return e.select != Endpoint::Select::all; });
    if (!selects) return served;
    for (Choice& choice : served.choices) {
        auto variants = variants_of(choice.endpoint, choice.addresses, service);
        if (variants.size() == 1) choice.addresses = std::move(variants[0].addresses);
        else choice.variants = std::move(variants);
    }
    return served;
}

} // namespace fairway::policies
