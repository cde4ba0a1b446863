#include "policies/service/database/shared_claim.hpp"

#include "policies/service/service.hpp"

namespace fairway::policies {

SharedClaim shared_claim_of(const ServiceState& s, const Model& model) {
    const Service& service = model.services[s.index];
    const Followed& f = *s.followed;
    SharedClaim claim{service.title(), model.datacenter_of(service, f.endpoint).name,
                      f.system,        f.counted_by,
                      f.epoch,         s.reign.term};
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e) {
        const EndpointState& state = s.endpoints[e];
        if (state.succession.superseded || state.succession.rejoined)
            (state.succession.superseded ? claim.superseded : claim.rejoined)
                .push_back(model.datacenter_of(service, e).name);
    }
    return claim;
}

bool is_same_reign(const SharedClaim& a, const SharedClaim& b) {
    return round_of(a.term) == round_of(b.term) && a.system == b.system && a.epoch == b.epoch;
}

bool has_later_marks(const SharedClaim& a, const SharedClaim& b) {
    const auto progress = [](const SharedClaim& k) { return k.superseded.size() + 2 * k.rejoined.size(); };
    return is_same_reign(a, b) && a.term >= b.term && progress(a) > progress(b);
}

bool supersedes(const SharedClaim& later, const SharedClaim& earlier) {
    if (later.term != earlier.term) return later.term > earlier.term;
    return later.system == earlier.system && later.counted_by == earlier.counted_by &&
           later.epoch > earlier.epoch;
}

bool needs_new_term(const SharedClaim& from, const SharedClaim& to) {
    if (from.system != to.system) return true;
    // Sentinels come and go, and a node that was away knows other ones. So their epochs order no move, and a
    // new Sentinel alone is no news that could outbid one.
    if (from.datacenter != to.datacenter) return !to.counted_by.empty() || !supersedes(to, from);
    return supersedes(from, to);
}

bool is_outranked_by_probes(const SharedClaim& claim, const ServiceContext& c) {
    bool behind = false;
    for (EndpointIndex e = 0; claim.epoch && round_of(claim.term) == 0 && e < c.bound.size(); ++e)
        c.each_stateful(e, [&](const MemberState& m) {
            const Facts& f = *m.health.last.facts;
            behind |= c.datacenter(e) != claim.datacenter && f.role == Role::primary &&
                      f.system == claim.system && f.counted_by == claim.counted_by && f.epoch > claim.epoch;
        });
    return behind;
}

bool is_behind_probes(const SharedClaim& claim, const ServiceContext& c) {
    const auto is_primary = [](const MemberState& m) {
        return m.spec.stateful && m.health.last.facts->role == Role::primary;
    };
    const auto e = c.endpoint_in(claim.datacenter);
    return is_outranked_by_probes(claim, c) && !(e && c.any_member(*e, is_primary));
}

bool is_of_another_file(const SharedClaim& claim, const ServiceState& s, const ServiceContext& c) {
    const auto e = c.endpoint_in(claim.datacenter);
    if (!e || !s.followed || s.followed->endpoint == *e) return false;
    const Followed& own = *s.followed;
    if (own.system != claim.system || own.counted_by != claim.counted_by || own.epoch != claim.epoch)
        return false;
    const auto reports = [&](EndpointIndex site, Role role) {
        return c.any_member(
            site, [&](const MemberState& m) { return m.spec.stateful && m.health.last.facts->role == role; });
    };
    return reports(own.endpoint, Role::primary) && reports(*e, Role::standby) && !reports(*e, Role::primary);
}

std::uint64_t next_term(std::uint64_t term, NodeIndex self) {
    constexpr std::uint64_t nodes = Cluster::most_nodes;
    return (term / nodes + 1) * nodes + self;
}

} // namespace fairway::policies
