#include "policies/service/answer/ttl.hpp"

#include "policies/service/service.hpp"

#include "policies/service/database/followers.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

bool pending(const Turn& t) {
    if (t.c.doubt || moving_switch(t.s, t.c) || t.s.absence.no_primary || !t.s.claims.primaries.empty())
        return true;
    const auto changes = [](const MemberState& m) {
        const Run& run = m.health.works;
        return run.verdict == Readiness::unready ? run.passes > 0 : run.fails > 0;
    };
    for (EndpointIndex e = 0; e < t.c.bound.size(); ++e)
        if (t.c.any_member(e, changes)) return true;
    return std::ranges::any_of(t.s.endpoints, [](auto& e) { return e.brake.keeps || e.ramp.step; });
}

} // namespace

std::uint32_t settle_ttl(Turn& t) {
    auto seconds = [](Duration d) {
        return static_cast<std::uint32_t>(std::chrono::duration_cast<std::chrono::seconds>(d).count());
    };
    const Ttl& ttl = t.c.service.ttl;
    if (ttl.min == ttl.max) return seconds(ttl.max);
    if (!t.s.start.is_certain()) return seconds(ttl.min); // better is to come (L20)
    bool unquiet = pending(t);
    if (unquiet || std::exchange(t.s.ttl.unquiet, unquiet))
        t.s.ttl.noise = t.c.now.mono; // the end of it counts too
    t.s.ttl.unquiet = unquiet;
    if (!t.s.ttl.noise || t.c.now.mono - *t.s.ttl.noise >= ttl.max) return seconds(ttl.max);
    t.due(*t.s.ttl.noise + ttl.max);
    return seconds(ttl.min);
}

} // namespace fairway::policies
