#include "policies/service/database/claims.hpp"

#include "config/sentence.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// A fence that has succeeded ends what was claimed before. Only a probe that began after it can report
/// otherwise (L13).
void end_fenced(SiteClaim& site, Instant fenced) {
    if (site.fresh && site.latest_begun >= fenced) return;
    site.fresh = site.unconfirmed = site.was_primary = false;
    site.known = true;
}

/// A datacenter may have the primaries of several databases. The followed one names its history, whichever
/// has responded last or has the highest epoch.
void name_followed_database(SiteClaim& site, const Followed& followed, const ServiceContext& c) {
    if (followed.system.empty() || site.system.empty() || site.system == followed.system) return;
    const RoleTrack* named = nullptr;
    for (const BoundCheck& b : c.bound[site.endpoint].stateful) {
        const auto has_claimed = [&](MemberSlot m) {
            return c.members[m].health.claim.system == site.system;
        };
        if (std::ranges::any_of(b.members, has_claimed)) continue; // that would be another history of it
        for (const MemberSlot slot : b.members) {
            const RoleTrack& t = c.members[slot].health.claim;
            if (t.known == Role::primary && t.system == followed.system && (!named || t.epoch > named->epoch))
                named = &t;
        }
    }
    if (!named) return;
    site.system = named->system;
    site.epoch = named->epoch;
    site.counted_by = named->counted_by;
}

} // namespace

std::vector<SiteClaim> claims_of(const ServiceState& s, const ServiceContext& c) {
    std::vector<SiteClaim> claims;
    claims.reserve(c.bound.size());
    for (EndpointIndex e = 0; e < c.bound.size(); ++e) {
        claims.push_back(claim_of(e, c.bound[e], c.members, c.now.mono));
        if (s.followed) name_followed_database(claims.back(), *s.followed, c);
        claims.back().superseded = s.endpoints[e].succession.superseded.has_value();
        claims.back().restored =
            s.endpoints[e].succession.promoted && c.service.standby == Service::Standby::backup;
        if (s.running && s.running->fence.done() && c.datacenter(e) == s.running->from)
            end_fenced(claims.back(), c.now.at(s.running->fence.ended));
    }
    return claims;
}

std::string database_targets(const ServiceContext& c, EndpointIndex e) {
    std::vector<std::string> all, primaries;
    c.each_stateful(e, [&](const MemberState& m) {
        if (is_told(*m.spec.check)) return;
        const auto add_to = [target = m.spec.target_text()](std::vector<std::string>& list) {
            if (std::ranges::find(list, target) == list.end()) list.push_back(target);
        };
        add_to(all);
        if (m.health.claim.known == Role::primary) add_to(primaries);
    });
    return listed(primaries.empty() ? all : primaries);
}

std::string database_address(const ServiceContext& c, EndpointIndex e) {
    const std::string targets = database_targets(c, e);
    return targets.empty() ? "in " + c.datacenter(e) : targets + " (" + c.datacenter(e) + ")";
}

} // namespace fairway::policies
