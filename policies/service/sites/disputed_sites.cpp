#include "policies/service/sites/disputed_sites.hpp"

#include "policies/service/sites/delays.hpp"
#include "policies/service/sites/working.hpp"

namespace fairway::policies {

namespace {

bool has_other_working_site(const ServiceState& s, const ServiceContext& c, EndpointIndex but) {
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e) {
        const EndpointState& state = s.endpoints[e];
        const bool is_wanted =
            !state.excluded && state.share > 0 && state.group.verdict != Readiness::unready;
        if (e != but && is_wanted && state.work.verdict != Readiness::unready && !is_stopgap(c.service, e))
            return true;
    }
    return false;
}

} // namespace

bool is_disputed(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    const auto has_disputed_failure = [](const MemberState& m) {
        return m.health.verdict() == Readiness::unready && m.health.dispute().exists();
    };
    return c.votes && s.endpoints[e].readiness == Readiness::unready &&
           c.any_needed_member(e, has_disputed_failure) &&
           both_tiers(reached_assessment(s, c, e)) == Readiness::ready;
}

bool has_only_kept_failure(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    const auto is_kept = [](const MemberState& m) { return m.health.dispute().kept; };
    return is_disputed(s, c, e) && c.any_needed_member(e, is_kept) && has_risen(s, c, e);
}

bool allows_kept_verdict(const ServiceState& s, const ServiceContext& c, const MemberState& m) {
    const ServiceIndex first = c.service.group ? c.model.groups[*c.service.group].services.front() : s.index;
    const Service& leader = c.model.services[first];
    if (leader.follows_primary() || c.service.follows_primary()) return false;
    if (m.health.verdict() == Readiness::ready)
        return !leader.hooks.contains(Hook::Step::fence) && !leader.hooks.contains(Hook::Step::promote);
    const auto e = c.service.endpoint_in(*m.datacenter);
    if (!e || s.endpoints[*e].work.verdict != Readiness::unready) return true;
    const auto& running = c.all[first].running;
    if (s.latch.active == e || (running && running->to == c.datacenter(*e))) return false;
    return has_other_working_site(s, c, *e);
}

} // namespace fairway::policies
