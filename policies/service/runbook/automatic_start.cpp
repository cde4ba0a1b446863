#include "policies/service/runbook/automatic_start.hpp"

#include "policies/service/database/claims.hpp"
#include "policies/service/database/database.hpp"
#include "policies/service/database/standbys.hpp"
#include "policies/service/database/trigger.hpp"
#include "policies/service/runbook/gate.hpp"

#include <algorithm>

namespace fairway::policies {

bool failover_would_ask(const ServiceState& s, const ServiceContext& c, EndpointIndex to) {
    if (!s.followed) return false;
    const auto claims = claims_of(s, c);
    const Outage outage = outage_of(s, c, claims);
    const bool application = outage.kind == Outage::Kind::application_down;
    const Switch draft{.origin = {application ? SwitchCause::application_down : SwitchCause::primary_gone},
                       .from = c.datacenter(s.followed->endpoint),
                       .to = c.datacenter(to)};
    return !needs_operator(blockers(GateStep::start, draft, {s, c, claims, outage.person})).empty();
}

bool starts_automatically(const ServiceState& s, const ServiceContext& c) {
    if (c.service.failover == Service::Failover::approval || !c.service.follows_primary()) return false;
    const auto claims = claims_of(s, c);
    const Outage outage = outage_of(s, c, claims);
    if (outage.kind == Outage::Kind::none || !outage.person.empty() || !would_start(s, c, claims))
        return false;
    const auto to = best_standby(s, c);
    return to && !failover_would_ask(s, c, *to);
}

bool another_moves_it(const ServiceState& s, const ServiceContext& c) {
    if (find_switch(s, c, [&](const Operation<Switch>& w) { return !w.copy && w.initiator != &s; }))
        return true;
    return std::ranges::any_of(sharing_database(s, c), [&](ServiceIndex other) {
        return starts_automatically(c.all[other], context_of(c, other));
    });
}

} // namespace fairway::policies
