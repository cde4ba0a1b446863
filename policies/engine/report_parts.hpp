// What the report and the alarms both say of a service.
#pragma once

#include "policies/service/database/cold.hpp"
#include "policies/service/service.hpp"

#include <algorithm>

#include <unordered_set>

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

/// Spares the endpoints of a service the search through the overrides of all other services.
class RelevantOverrides {
  public:
    explicit RelevantOverrides(std::span<const Override> all) {
        for (const Override& o : all) {
            if (o.scope.service.empty()) general_.push_back(o);
            else named_.insert(o.scope.service);
        }
    }

    /// A group, a database or the other address family may tie a service to the overrides of another.
    ServiceContext narrowed(ServiceContext c) const {
        const Service& s = c.service;
        if (!s.group && !s.stateful && !s.family && !named_.contains(s.title())) c.overrides = general_;
        return c;
    }

    /// The same for alarms. An offer to end an override that covers several services depends on all others.
    ServiceContext narrowed_for_alarms(const ServiceContext& c) const {
        return general_.empty() ? narrowed(c) : c;
    }

  private:
    std::vector<Override> general_;
    std::unordered_set<std::string_view> named_;
};

} // namespace fairway::policies
