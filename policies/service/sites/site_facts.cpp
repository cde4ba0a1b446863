#include "policies/service/sites/site_facts.hpp"

#include "policies/service/overrides/rulings.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// It reports by itself, or is reported to work, although nothing that we look at there may answer.
bool reported_alive(const MemberState& m) {
    const Outcome last = m.health.last.outcome;
    const bool told = m.health.last.begun != Instant{} && last != Outcome::unknown;
    return !looked_at(m) && told && (last != Outcome::fail || speaks_itself(m));
}

} // namespace

bool measures_copy(const MemberState& m) { return m.spec.check->requirements.max_lag.has_value(); }

bool is_cold(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    return c.service.has_cold_standbys() && (!s.followed || s.followed->endpoint != e);
}

const MemberState* copy_culprit(const ServiceContext& c, EndpointIndex e) {
    std::vector<BoundCheck> checks = c.bound[e].stateful;
    std::erase_if(checks, [&](const BoundCheck& b) {
        return b.members.empty() || !measures_copy(c.members[b.members.front()]);
    });
    return culprit(checks, c.members);
}

bool are_last_addresses(std::span<const IpAddress> gone, const Endpoint& endpoint,
                        const Assessment* healthy) {
    if (gone.empty()) return false;
    // IPv4 decides where there is any (L11), and an address for some networks only decides nothing.
    const auto decides = [&](const IpAddress& a, Family family) {
        return a.family == family && !endpoint.networks_of(a);
    };
    const bool has_v4 =
        std::ranges::any_of(endpoint.addresses, [&](auto& a) { return decides(a, Family::v4); });
    bool hit = false;
    for (std::size_t i = 0; i < endpoint.addresses.size(); ++i) {
        const IpAddress& a = endpoint.addresses[i];
        if (!decides(a, has_v4 ? Family::v4 : Family::v6)) continue;
        if (std::ranges::count(gone, a) > 0) hit = true;
        else if (!healthy || i >= healthy->healthy.size() || healthy->healthy[i]) return false;
    }
    return hit;
}

bool none_fit(const ServiceState& s) { return std::ranges::none_of(s.endpoints, &EndpointState::fit); }

Instant passing_since(const ServiceContext& c, EndpointIndex e) {
    Instant begin{};
    c.each_member(e, [&](const MemberState& m) { begin = std::max(begin, m.health.works.begin); });
    return begin;
}

bool only_played(const ServiceContext& c, EndpointIndex e) {
    return c.drill && !c.drill->with_hooks && c.datacenter(e) == c.drill->datacenter;
}

bool application_fails(const ServiceContext& c, EndpointIndex e) {
    const auto fails = [&](Measure measure) {
        return assess(c.service, c.service.endpoints[e], c.bound[e], c.members, measure).application ==
               Readiness::unready;
    };
    // Other name servers may have seen the start of a cold standby first (L16a).
    return fails(Measure::passing) && (!c.service.has_cold_standbys() || fails(Measure::recovering));
}

bool target_down(const ServiceContext& c, EndpointIndex to) {
    bool any = false, alive = false;
    c.each_stateful(to, [&](const MemberState& m) {
        any = true;
        alive |= m.health.verdict() != Readiness::unready;
    });
    return any && !alive;
}

bool refuses(const ServiceContext& c, EndpointIndex e) {
    // A check under `not` may have been refused for days, which says nothing about this outage.
    return c.any_needed_member(e, [](const MemberState& m) { return looked_at(m) && m.health.refused; });
}

bool speaks_itself(const MemberState& m) {
    return !std::holds_alternative<PrometheusCheck>(m.spec.check->kind);
}

bool application_justifies_failover(const ServiceContext& c, EndpointIndex e) {
    return application_fails(c, e) && !is_forced_up(c, e);
}

bool site_gone(const ServiceContext& c, EndpointIndex e) {
    bool any = false, application = false;
    const bool alive = c.any_member(e, [&](const MemberState& m) {
        if (!looked_at(m)) return reported_alive(m);
        any = true;
        return !m.health.dead(m.spec.check->timing);
    });
    for (const BoundCheck& b : c.bound[e].application) application |= !b.members.empty();
    // Where only the database is looked at, its host's refusal says that the site lives.
    return any && !alive && (application || !refuses(c, e));
}

bool site_is_silent(const ServiceContext& c, EndpointIndex e) { return site_gone(c, e) && !refuses(c, e); }

} // namespace fairway::policies
