#include "policies/service/answer/freeze.hpp"

#include "policies/service/database/followers.hpp"
#include "policies/service/overrides/rulings.hpp"

#include <utility>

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

/// The freeze of another service does not hold the database of a datacenter that is lost (L15a).
static bool is_database_frozen(const ServiceState& s, const ServiceContext& c, EndpointIndex site) {
    const auto responds_with_failure = [](const MemberState& m) {
        return m.health.last.outcome == Outcome::fail && m.health.last.answered();
    };
    return s.frozen || (c.any_needed_member(site, responds_with_failure) && frozen_follower(s, c));
}

void watch_frozen_outage(Turn& t) {
    ServiceState& s = t.s;
    const auto site = t.c.service.has_data_hooks() ? seat(s, t.c) : std::nullopt;
    const Readiness works = !site                  ? Readiness::ready
                            : s.absence.no_primary ? Readiness::unready
                                                   : s.endpoints[*site].work.verdict;
    std::optional<bool> frozen = s.freeze.outage_began_frozen;
    if (works == Readiness::ready) frozen.reset();
    else if (site && works == Readiness::unready && !frozen) frozen = is_database_frozen(s, t.c, *site);
    s.freeze.outage_began_frozen = frozen;
}

void refreeze(Turn& t) {
    ServiceState& s = t.s;
    if (!s.frozen) return;
    const bool announces = switch_passes_freeze(s, t.c) && s.plan.ttl < s.frozen->ttl;
    if (s.freeze.order > 0 && (announces || !same_but_ttl(*s.frozen, s.plan))) ++s.freeze.order;
    s.frozen = s.plan;
}

void freeze_first_answer(Turn& t) {
    if (!t.has_opened() || !freezing_override(t.c)) return;
    t.s.frozen = t.s.plan;
    t.s.freeze.begin(false);
}

} // namespace fairway::policies
