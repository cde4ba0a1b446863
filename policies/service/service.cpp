// The turn's own words, and how long a service's answers may be kept.
#include "policies/service/service.hpp"

#include "policies/service/runbook/followers.hpp"

#include <algorithm>

namespace fairway::policies {

Transition& add_transition(std::vector<Transition>& to, const ServiceContext& c, Change change,
                           Severity severity, std::string reason) {
    to.reserve(4); // those of a failover
    to.push_back({.change = change,
                  .severity = severity,
                  .service = c.service.title(),
                  .reason = std::move(reason),
                  .decided = c.now.mono});
    return to.back();
}

Transition& Turn::say(Change change, Severity severity, std::string reason) {
    return add_transition(out.transitions, c, change, severity, std::move(reason));
}

void Turn::because(EndpointIndex e, std::string reason) {
    why = std::move(reason);
    causes.push_back({e, why, {}, {}});
}

void Turn::due(Instant when) {
    if (when > c.now.mono) s.due = std::min(s.due.value_or(Instant::max()), when);
}

// ---- TTL: `max` while nothing is pending, `min` until all has been quiet for `max`

namespace {

bool pending(const Turn& t) {
    if (t.c.doubt || moving_switch(t.s, t.c) || t.s.no_primary || !t.s.primaries.empty()) return true;
    const auto changes = [](const MemberState& m) {
        const Run& run = m.health.works;
        return run.verdict == Readiness::unready ? run.passes > 0 : run.fails > 0;
    };
    for (EndpointIndex e = 0; e < t.c.bound.size(); ++e)
        if (t.c.any_member(e, changes)) return true;
    return std::ranges::any_of(t.s.endpoints, [](auto& e) { return e.braked || e.ramp_step; });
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
    if (unquiet || std::exchange(t.s.unquiet, unquiet)) t.s.noise = t.c.now.mono; // the end of it counts too
    t.s.unquiet = unquiet;
    if (!t.s.noise || t.c.now.mono - *t.s.noise >= ttl.max) return seconds(ttl.max);
    t.due(*t.s.noise + ttl.max);
    return seconds(ttl.min);
}

} // namespace fairway::policies
