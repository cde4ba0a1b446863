#include "policies/service/database/promotion_signs.hpp"

#include "policies/health/readiness.hpp"
#include "policies/service/database/database.hpp"
#include "policies/service/database/standbys.hpp"

#include <algorithm>

namespace fairway::policies {

static bool has_failed_as_primary(const MemberState& m) {
    const Observation& last = m.health.last;
    return m.health.claim.known == Role::primary && last.outcome == Outcome::fail && !last.inconclusive();
}

bool is_broken(const SiteClaim& site, const ServiceContext& c) {
    const auto has_failed_twice = [](const MemberState& m) {
        const CheckTiming& timing = m.spec.check->timing;
        return m.health.held && has_failed_as_primary(m) &&
               m.health.last.begun - m.health.claim.claimed > timing.interval + timing.timeout / 2;
    };
    const auto is_primary = [&](const MemberState& m) {
        const Observation& last = m.health.last;
        return m.health.passed() && last.facts->role == Role::primary &&
               c.now.mono - last.ended <= believed_for(m.spec.check->timing);
    };
    const bool has_ended = site.ended() && !c.any_member(site.endpoint, is_primary);
    return has_ended || c.any_member(site.endpoint, site.fresh ? +has_failed_twice : has_failed_as_primary);
}

bool is_seen_as_standby(const SiteClaim& site, const ServiceState& s, const ServiceContext& c) {
    if (!site.ended()) return false;
    if (!site.copies.empty() && site.copies.size() == site.databases) return true;
    bool responds = c.service.has_cold_standbys() && has_standby(s, c, site.endpoint);
    c.each_stateful(site.endpoint, [&](const MemberState& m) { responds &= m.health.last.answered(); });
    return responds;
}

bool may_be_failed_over(const ServiceState& s, const ServiceContext& c) {
    const auto promotes = [&](ServiceIndex index) {
        return c.model.services[index].hooks.contains(Hook::Step::promote);
    };
    return promotes(s.index) || std::ranges::any_of(sharing_database(s, c), promotes);
}

} // namespace fairway::policies
