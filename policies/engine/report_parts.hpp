// What the report and the alarms both say of a service.
#pragma once

#include "policies/service/database/cold.hpp"
#include "policies/service/service.hpp"

#include <algorithm>

namespace fairway::policies {

/// Why it answers what it answers: while something is held, what holds it and what would end that.
std::string reason_text(const ServiceState& s, const ServiceContext& c);
/// Of a service that can return: where to, and how.
std::string return_text(const ServiceState& s, const ServiceContext& c);
double share_of(const AnswerPlan& plan, EndpointIndex e);

/// Every service that probes it has a cold standby there, and does not expect it to run.
template<class ContextOf> bool rests(const MemberState& m, ContextOf context_of) {
    if (!m.datacenter || m.spec.check->requirements.max_lag || m.services.empty()) return false;
    return std::ranges::all_of(m.services, [&](ServiceIndex index) {
        const ServiceContext c = context_of(index);
        const auto e = c.service.has_cold_standbys() ? c.service.endpoint_in(*m.datacenter) : std::nullopt;
        return e && is_at_rest(c.all[index], c, *e);
    });
}

void add_service_alarms(std::vector<Alarm>& out, const ServiceState& s, const ServiceContext& c);

} // namespace fairway::policies
