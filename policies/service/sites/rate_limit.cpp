#include "policies/service/sites/rate_limit.hpp"

#include "config/stateless.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

using Quality = Replacement::Quality;

/// Fewer probes of a target say too little about its rate.
constexpr unsigned least_probes = 20;

Quality quality_of(const MemberHealth& h, double limit) {
    if (h.recent.fail_at(limit)) return Quality::struggling;
    if (h.verdict() != Readiness::ready) return Quality::none;
    const bool is_sound = h.failure_rate.probes() >= least_probes && h.failure_rate.share() < limit / 10;
    return is_sound ? Quality::sound : Quality::usable;
}

/// The quality of the other targets of the check, as many as the site needs to stay healthy.
Quality quality_within_site(MemberSlot slot, const BoundCheck& b, const EndpointState& state,
                            const ServiceContext& c, EndpointIndex e, double limit) {
    const Endpoint& endpoint = c.service.endpoints[e];
    const std::vector<IpAddress>& addresses = endpoint.addresses;
    const auto own = static_cast<std::size_t>(std::ranges::find(b.members, slot) - b.members.begin());
    std::vector<Quality> others;
    std::size_t all = 0;
    for (std::size_t i = 0; i < b.members.size(); ++i) {
        const bool has_same_clients =
            !b.per_address || (addresses[i].family == addresses[own].family &&
                               endpoint.networks_of(addresses[i]) == endpoint.networks_of(addresses[own]));
        if (!has_same_clients) continue;
        ++all;
        const bool is_drained = b.per_address && std::ranges::count(state.drained, addresses[i]) > 0;
        if (i != own && !is_drained) others.push_back(quality_of(c.members[b.members[i]].health, limit));
    }
    const Requirements::Of of = c.members[slot].spec.check->requirements.of;
    std::size_t needed = of == Requirements::Of::all        ? all
                         : of == Requirements::Of::majority ? all / 2 + 1
                                                            : 1;
    if (b.per_address) needed = c.service.min_healthy.of(all);
    std::ranges::sort(others);
    return needed <= others.size() ? others[needed - 1] : Quality::none;
}

/// The worst quality among the targets that get the site's clients.
Quality quality_of_site(const ServiceState& s, const ServiceContext& c, EndpointIndex e, double limit) {
    const EndpointState& state = s.endpoints[e];
    if (state.excluded || state.share == 0 || state.group.verdict == Readiness::unready) return Quality::none;
    std::optional<Quality> worst;
    c.any_needed_member(e, [&](const MemberState& m) {
        const Quality its = quality_of(m.health, limit);
        const bool counts = state.fit ? m.health.verdict() == Readiness::ready : its == Quality::struggling;
        if (counts) worst = std::max(worst.value_or(its), its);
        return false;
    });
    return worst.value_or(Quality::none);
}

bool may_take_clients(const Service& service, EndpointIndex from, EndpointIndex to) {
    bool may = to != from;
    each_strict_branch(service.policy, [&](const Branch& branch) {
        may &= !includes(branch.policy, from) || includes(branch.policy, to);
    });
    return may;
}

} // namespace

Replacement replacement_for(MemberSlot slot, const ServiceState& s, const ServiceContext& c) {
    const MemberState& m = c.members[slot];
    const auto e = m.datacenter ? c.service.endpoint_in(*m.datacenter) : std::nullopt;
    if (!e || !is_stateless(c.service, c.model)) return {};
    const auto has_target = [&](const BoundCheck& b) {
        return b.should_pass && std::ranges::count(b.members, slot) > 0;
    };
    const auto check = std::ranges::find_if(c.bound[*e].application, has_target);
    if (check == c.bound[*e].application.end()) return {};
    const double limit = *m.spec.check->max_failure_rate;
    Replacement best{quality_within_site(slot, *check, s.endpoints[*e], c, *e, limit)};
    for (EndpointIndex other = 0; other < s.endpoints.size(); ++other) {
        if (may_take_clients(c.service, *e, other))
            best.quality = std::min(best.quality, quality_of_site(s, c, other, limit));
        for (const BoundCheck& b : c.bound[other].application)
            for (const MemberSlot its : b.members)
                if (c.members[its].health.recent.fail_at(limit)) best.struggling.push_back(its);
    }
    return best;
}

bool is_rate_in_question(const MemberState& m, Instant now) {
    const MemberHealth& h = m.health;
    const std::optional<double>& limit = m.spec.check->max_failure_rate;
    if (!limit || m.services.empty()) return false;
    if (h.rate_limit->exceeded) return h.passed();
    return h.works.verdict == Readiness::ready && h.works.fails > 0 && now >= h.rate_limit->rests_until &&
           h.recent.fail_at(*limit);
}

RateVerdict judge_rate(const MemberState& m, Quality worst, Instant now) {
    if (!is_rate_in_question(m, now)) return RateVerdict::unchanged;
    if (!m.health.rate_limit->exceeded)
        return worst == Quality::sound ? RateVerdict::remove : RateVerdict::unchanged;
    if (worst == Quality::struggling) return RateVerdict::restore_and_rest;
    return worst == Quality::none ? RateVerdict::restore : RateVerdict::unchanged;
}

} // namespace fairway::policies
