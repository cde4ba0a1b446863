#include "policies/service/database/fault.hpp"

#include "policies/service/database/site_data.hpp"
#include "policies/service/database/systems.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// Of an eventually consistent store the worst, since each of the others lacks what was written there; else
/// that of the datacenter that is least behind, which is the one to be promoted.
std::optional<Duration> lag_behind(const ServiceState& s, const ServiceContext& c, EndpointIndex lost,
                                   Instant fault) {
    const bool eventual = c.service.consistency == Service::Consistency::eventual;
    std::optional<Duration> result;
    for (EndpointIndex e = 0; e < c.bound.size(); ++e) {
        if (e == lost) continue;
        std::optional<Duration> lag;
        bool unknown = !missing_copies(s, c, e).empty();
        site_data(s, c, e).each_counted([&](const MemberState& m, const SiteDatabase& database) {
            const auto its = m.lags.at(fault);
            unknown |= !its && !m.lags.empty() && database.max_lag;
            lag = std::max(lag, its);
        });
        if (unknown) continue;
        if (lag) result = !result ? *lag : eventual ? std::max(*result, *lag) : std::min(*result, *lag);
    }
    return result;
}

} // namespace

FaultRecord fault_of(const ServiceState& s, const ServiceContext& c, EndpointIndex e, Instant begin) {
    return {c.datacenter(e), c.now.wall_at(begin), lag_behind(s, c, e, begin)};
}

std::string risk_text(const FaultRecord& fault) {
    if (!fault.lag) return ". The replication lag of the other sites is unknown";
    if (*fault.lag < 1s) return ". Less than a second of its last writes may be lost";
    return ". The other sites were " + brief(*fault.lag) +
           " behind it when it failed, so these writes may be lost";
}

} // namespace fairway::policies
