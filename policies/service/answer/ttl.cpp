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

/// A cache that is filled just before a move keeps the failed site longest.
constexpr Duration default_lowest_ttl = 2s;

/// A target that gets clients is late or failing. One that has left the answer is not in doubt.
bool is_answer_in_doubt(const Turn& t, const AnswerPlan& plan) {
    return std::ranges::any_of(plan.choices, [&](const Choice& k) {
        if (k.endpoint == no_endpoint) return false;
        const bool is_fit = t.s.endpoints[k.endpoint].fit;
        return t.c.any_needed_member(k.endpoint, [&](const MemberState& m) {
            const MemberHealth& h = m.health;
            return m.spec.detection != Detection::fixed && (h.late || h.works.fails > 0) &&
                   (!is_fit || h.verdict() == Readiness::ready);
        });
    });
}

/// The answer is about to change, and a restart or a release often continues on the next server.
bool awaits_return(const Turn& t) {
    const auto is_in_hold_down = [](const MemberState& m) {
        const Run& run = m.health.works;
        return m.spec.detection != Detection::fixed && run.verdict == Readiness::unready && run.passes > 0 &&
               !m.health.errors->struggles;
    };
    for (EndpointIndex e = 0; e < t.s.endpoints.size(); ++e)
        if (!t.s.endpoints[e].excluded && t.c.any_needed_member(e, is_in_hold_down)) return true;
    return false;
}

} // namespace

std::uint32_t settle_ttl(Turn& t, const AnswerPlan& plan) {
    auto seconds = [](Duration d) {
        return static_cast<std::uint32_t>(std::chrono::duration_cast<std::chrono::seconds>(d).count());
    };
    Ttl ttl = t.c.service.ttl;
    const bool by_default = !ttl.is_set && t.c.service.moves_freely;
    if (!by_default && ttl.min == ttl.max) return seconds(ttl.max);
    if (!t.s.start.is_certain()) return seconds(ttl.min); // better is to come (L20)
    if (by_default) ttl.min = default_lowest_ttl;
    bool unquiet = by_default ? is_answer_in_doubt(t, plan) || awaits_return(t) : pending(t);
    if (unquiet || std::exchange(t.s.ttl.unquiet, unquiet))
        t.s.ttl.noise = t.c.now.mono; // the end of it counts too
    t.s.ttl.unquiet = unquiet;
    if (!t.s.ttl.noise || t.c.now.mono - *t.s.ttl.noise >= ttl.max) return seconds(ttl.max);
    t.due(*t.s.ttl.noise + ttl.max);
    return seconds(ttl.min);
}

} // namespace fairway::policies
