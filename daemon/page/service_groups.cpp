#include "daemon/page/service_groups.hpp"

#include "daemon/page/status.hpp"
#include "policies/incidents/dead_sites.hpp"
#include "policies/incidents/incidents.hpp"

#include <algorithm>

namespace fairway::daemon::page {

using namespace policies;

bool moved_from(const ServiceReport& s, const EndpointReport& e) {
    if (e.in_plan || std::ranges::none_of(s.endpoints, &EndpointReport::in_plan)) return false;
    // A primary may always have been in another datacenter than the first of the order.
    const bool switched = s.last_switch && s.last_switch->done;
    if (e.datacenter == s.preferred) return !s.followed || e.left_answer || switched;
    if (!e.left_answer || (e.fit && !e.degraded && !e.excluded)) return false;
    // The failure of a standby moves nothing, even if it was active once.
    return s.preferred.empty() || *e.left_answer >= e.since - probe_round;
}

Attention attention_of(const ServiceReport& s) {
    if (waits_for_approval(s)) return Attention::needs_operator;
    if (s.fails_over) return Attention::failing_over;
    if (s.failing || s.trouble == Severity::critical) return Attention::needs_operator;
    // A switchover is briefly without a primary. If that lasts, the service is `failing`.
    const bool harmed = s.impact != Impact::served;
    if (s.running || (s.switched_with && harmed)) return Attention::moved;
    if (harmed) return Attention::needs_operator;
    if (std::ranges::any_of(s.endpoints, [&](const EndpointReport& e) { return moved_from(s, e); }))
        return Attention::moved;
    return mood_of(s) == Mood::good ? Attention::normal : Attention::warning;
}

} // namespace fairway::daemon::page
