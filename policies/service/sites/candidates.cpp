#include "policies/service/sites/candidates.hpp"

#include "policies/service/overrides/steering.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

bool has(const Service& s, EndpointIndex e, Family f) {
    return std::ranges::any_of(s.endpoints[e].addresses, [&](auto& a) { return a.family == f; });
}

/// A is answered as if healthy where only IPv4 was lost and no fit endpoint has any (L11).
void rescue_v4(const ServiceState& s, const ServiceContext& c, std::vector<Candidate>& list) {
    for (auto& k : list)
        if (k.fit && has(c.service, k.endpoint, Family::v4)) return;
    for (auto& k : list) {
        const EndpointState& e = s.endpoints[k.endpoint];
        if (e.assessment.lost_v4 && e.assessment.stateful == Readiness::ready && !e.excluded)
            k.fit = k.usable = true;
    }
}

} // namespace

std::vector<Candidate> with_all_addresses(const ServiceState& s, const ServiceContext& c) {
    const std::vector<unsigned> weights = weights_of(c.model, c.service, c.overrides, c.now.wall);
    std::vector<Candidate> list;
    list.reserve(s.endpoints.size());
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e) {
        const Endpoint& endpoint = c.service.endpoints[e];
        const unsigned weight = endpoint.requested_weight == 0U ? s.endpoints[e].weight : weights[e];
        list.push_back({e, false, !s.endpoints[e].excluded, endpoint.addresses, weight, endpoint.cname});
        list.back().excluded = s.endpoints[e].excluded;
    }
    return list;
}

std::vector<Candidate> without_drained_addresses(std::vector<Candidate> list, const ServiceState& s) {
    for (Candidate& k : list) {
        const auto is_drained = [&](const IpAddress& a) {
            return std::ranges::count(s.endpoints[k.endpoint].drained, a) > 0;
        };
        if (!std::ranges::all_of(k.addresses, is_drained)) std::erase_if(k.addresses, is_drained);
    }
    return list;
}

std::vector<Candidate> candidates(const ServiceState& s, const ServiceContext& c) {
    std::vector<Candidate> list = with_all_addresses(s, c);
    for (Candidate& k : list) {
        const EndpointState& state = s.endpoints[k.endpoint];
        // Where the brake keeps those it moves with, a service that is fit stays with them.
        const bool with_all = state.group.verdict != Readiness::unready || state.group.only_braked;
        k.fit = (state.fit || state.delays.last_resort) && with_all;
        k.held_by_group = (state.fit || state.delays.last_resort) && !with_all;
        k.usable = k.fit || (state.brake.keeps && with_all);
        if (auto step = s.endpoints[k.endpoint].ramp.step; step && *step < c.service.ramp.steps.size())
            k.part = c.service.ramp.steps[*step];
        k.kept = state.kept;
        k.part *= k.kept;
        k.degraded = s.endpoints[k.endpoint].degraded;
        k.share = s.endpoints[k.endpoint].share;
        if (k.endpoint < s.shedding.limits.size()) k.limit = s.shedding.limits[k.endpoint];
    }
    rescue_v4(s, c, list);
    for (Candidate& k :
         list) { // unhealthy addresses are withdrawn, unless that would withdraw all of a family asked for
        const EndpointState& e = s.endpoints[k.endpoint];
        if (std::ranges::count(e.assessment.healthy, false) == 0) continue;
        std::vector<IpAddress> healthy;
        for (std::size_t i = 0; i < k.addresses.size(); ++i)
            if (e.assessment.healthy[i] || (e.assessment.lost_v4 && k.addresses[i].family == Family::v4))
                healthy.push_back(k.addresses[i]);
        if (!healthy.empty() && e.assessment.application == Readiness::ready)
            k.addresses = std::move(healthy);
        else if (k.fit && e.assessment.lost_v4) k.addresses = std::move(healthy);
    }
    return without_drained_addresses(std::move(list), s);
}

} // namespace fairway::policies
