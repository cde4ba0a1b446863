#include "policies/service/runbook/failover_outlook.hpp"

#include "policies/service/database/claims.hpp"
#include "policies/service/database/standbys.hpp"
#include "policies/service/runbook/automatic_start.hpp"
#include "policies/service/runbook/gate.hpp"

namespace fairway::policies {

void FailoverOutlook::advance_to(Instant now) {
    if (now != at_) *this = {};
    at_ = now;
}

const std::vector<ServiceIndex>& FailoverOutlook::bound_for(DatacenterIndex datacenter,
                                                            const ServiceContext& c) {
    advance_to(c.now.mono);
    if (!bound_for_.empty()) return bound_for_[datacenter];
    bound_for_.resize(c.model.datacenters.size());
    for (const ServiceState& s : c.all) {
        const ServiceContext its = context_of(c, s.index);
        const auto to = its.service.follows_primary() ? best_standby(s, its) : std::nullopt;
        if (to && would_start(s, its, claims_of(s, its)))
            bound_for_[its.service.endpoints[*to].datacenter].push_back(s.index);
    }
    return bound_for_[datacenter];
}

const std::vector<ServiceIndex>& FailoverOutlook::starting(const ServiceContext& c) {
    advance_to(c.now.mono);
    if (starting_) return *starting_;
    auto& all = starting_.emplace();
    for (const ServiceState& s : c.all)
        if (starts_automatically(s, context_of(c, s.index))) all.push_back(s.index);
    return all;
}

} // namespace fairway::policies
