#include "policies/service/sites/readers.hpp"

#include "policies/service/sites/background.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

bool lacks_standby(const ServiceContext& c, EndpointIndex e) {
    return has_readers_primary(c, e) && both_tiers(assess(c.service, c.service.endpoints[e], c.bound[e],
                                                          c.members, Measure::standbys)) != Readiness::ready;
}

} // namespace

bool has_readers_primary(const ServiceContext& c, EndpointIndex e) {
    for (const auto* tier : {&c.bound[e].application, &c.bound[e].stateful})
        for (const BoundCheck& b : *tier)
            for (const MemberSlot slot : b.members)
                if (is_readers_primary(b, c.members[slot])) return true;
    return false;
}

bool spares_primary(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    if (s.endpoints[e].readiness != Readiness::ready || !lacks_standby(c, e)) return false;
    for (EndpointIndex other = 0; other < s.endpoints.size(); ++other) {
        const EndpointState& state = s.endpoints[other];
        const bool awaits_verdict =
            !s.start.served() && !state.excluded && state.readiness == Readiness::undecided;
        if ((state.fit || awaits_verdict) && !is_stopgap(c.service, other) &&
            may_take_clients(c.service, e, other) && !lacks_standby(c, other))
            return true;
    }
    return false;
}

} // namespace fairway::policies
