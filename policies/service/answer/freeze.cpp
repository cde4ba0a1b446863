#include "policies/service/answer/freeze.hpp"

#include "policies/service/database/followers.hpp"
#include "policies/service/overrides/rulings.hpp"

namespace fairway::policies {

void review_freeze(Turn& t) {
    ServiceState& s = t.s;
    // A freeze holds the first answer, and not the wait for it.
    s.freeze.thaw_if(s.frozen && s.frozen->undecided);
    t.frozen = s.frozen.has_value();
    if (s.frozen && s.start.served()) {
        t.frozen = !s.freeze.thawed && !switch_passes_freeze(s, t.c);
        s.freeze.end_thaw();
    }
    if (const Override* f = freezing_override(t.c)) t.due(t.c.now.at(f->expires));
}

void refreeze(Turn& t) {
    ServiceState& s = t.s;
    if (!s.frozen) return;
    const bool announces = switch_passes_freeze(s, t.c) && s.plan.ttl < s.frozen->ttl;
    if (s.freeze.order > 0 && (announces || !same_but_ttl(*s.frozen, s.plan))) ++s.freeze.order;
    t.noted |= *s.frozen != s.plan;
    s.frozen = s.plan;
}

void freeze_first_answer(Turn& t) {
    if (!t.has_opened() || !freezing_override(t.c)) return;
    t.s.frozen = t.s.plan;
    t.s.freeze.begin(false);
}

} // namespace fairway::policies
