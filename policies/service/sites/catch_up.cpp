#include "policies/service/sites/catch_up.hpp"

#include "policies/report/alarms.hpp"
#include "policies/service/sites/delays.hpp"
#include "policies/service/sites/early_use.hpp"
#include "policies/service/sites/working.hpp"
#include "policies/service/when.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// Gossip has to find a node alive, and Cassandra starts its deliveries only every 10 s.
constexpr Duration hints_settle_within = 30s;
/// A busy cluster may never be without hints.
constexpr Duration longest_catch_up = 1h;

/// Calls `f` with each member of the store that the endpoint does not have itself.
template<class F> void each_remote_member(const ServiceContext& c, EndpointIndex e, F f) {
    for (EndpointIndex other = 0; other < c.bound.size(); ++other)
        c.each_stateful(other, [&](const MemberState& m) {
            if (!std::holds_alternative<CassandraCheck>(m.spec.check->kind)) return;
            if (!c.any_member(e, [&](const MemberState& own) { return &own == &m; })) f(m);
        });
}

/// Whether another site reports its hints, or has yet to be probed.
bool may_see_hints(const ServiceContext& c, EndpointIndex e) {
    bool sees = false;
    each_remote_member(c, e, [&](const MemberState& m) {
        const Instant recently = c.now.mono - hints_settle_within - believed_for(m.spec.check->timing);
        sees |= m.store->hints.reported > recently || m.health.last.begun == Instant{};
    });
    return sees;
}

/// Whether another site has lately had hints that may be for this one.
bool has_recent_hints(const ServiceContext& c, EndpointIndex e) {
    bool found = false;
    each_remote_member(c, e, [&](const MemberState& m) {
        const HintTrack& hints = m.store->hints;
        std::optional<Instant> latest = hints.delivered;
        c.each_stateful(e, [&](const MemberState& own) {
            const auto owed = hints.owed.find(own.store->hints.datacenter);
            if (owed != hints.owed.end() && latest < owed->second) latest = owed->second;
        });
        const Duration until_next =
            latest == hints.reported ? believed_for(m.spec.check->timing) : Duration{};
        found |= latest > c.now.mono - std::max(hints_settle_within, until_next);
    });
    return found;
}

bool another_site_works(const Turn& t, EndpointIndex e) {
    for (EndpointIndex other = 0; other < t.s.endpoints.size(); ++other) {
        const EndpointState& state = t.s.endpoints[other];
        if (other == e || state.excluded || is_stopgap(t.c.service, other)) continue;
        if (state.work.verdict != Readiness::unready) return true;
    }
    return false;
}

/// A node that was down together with the site has not seen it leave.
bool adopts_wait(const Turn& t, EndpointIndex e) {
    const bool starts = t.c.votes && t.c.votes->was_away && !t.s.start.served() && !t.s.start.keeps_plan();
    return starts && may_see_hints(t.c, e) && is_used_early_elsewhere(t.c, e, EarlyUse::withheld);
}

bool store_really_fails(const Turn& t, EndpointIndex e) {
    const bool is_simulated = t.c.drill && t.c.drill->datacenter == t.datacenter(e);
    return !is_simulated && working_assessment(t.s, t.c, e).stateful == Readiness::unready;
}

CatchUp judge_catch_up(const Turn& t, EndpointIndex e, CatchUp next) {
    const EndpointState& state = t.s.endpoints[e];
    const Instant now = t.c.now.mono;
    const bool fails = store_really_fails(t, e);
    // A process that has just started knows nothing of the last 30 s.
    const bool resumes = next.waits && !next.store_failed && !t.s.start.served();
    if (fails || next.store_fails || resumes) next.store_failed = now;
    next.store_fails = fails;
    if (state.work.verdict == Readiness::unready || state.excluded) next.since.reset();
    else if (!next.since) next.since = now;
    const bool is_overdue = next.since && now - *next.since >= longest_catch_up;
    const bool may_lack_writes = next.store_failed > now - hints_settle_within || has_recent_hints(t.c, e);
    next.waits = may_lack_writes && !is_overdue && may_see_hints(t.c, e) && another_site_works(t, e) &&
                 !is_latched(t, e);
    return next;
}

void set_catch_up(Turn& t, EndpointIndex e, const CatchUp& next) {
    CatchUp& current = t.s.endpoints[e].catch_up;
    // Hints bring no turn, and a wait that the plan has ended needs one.
    if ((next.waits && next.since) || (current.waits && !next.away)) t.due(t.c.now.mono + 1s);
    current = next;
}

} // namespace

void review_catch_up(Turn& t, EndpointIndex e) {
    const CatchUp& current = t.s.endpoints[e].catch_up;
    if (t.c.service.follows_primary()) set_catch_up(t, e, {});
    else if (current.away) set_catch_up(t, e, judge_catch_up(t, e, current));
    else if (adopts_wait(t, e)) set_catch_up(t, e, judge_catch_up(t, e, {.away = true, .waits = true}));
}

void note_absences(Turn& t) {
    if (!t.s.start.served() || t.c.service.follows_primary()) return;
    for (EndpointIndex e = 0; e < t.s.endpoints.size(); ++e) {
        const EndpointState& state = t.s.endpoints[e];
        const bool serves = state.fit || state.delays.last_resort ||
                            std::ranges::count(t.s.plan.choices, e, &Choice::endpoint) > 0;
        const bool has_left = state.out_since || state.excluded || state.share == 0;
        if (serves) set_catch_up(t, e, {});
        else if (has_left && !state.catch_up.away && may_see_hints(t.c, e))
            set_catch_up(t, e, judge_catch_up(t, e, {.away = true}));
    }
}

std::string catch_up_text(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    const Instant latest = s.endpoints[e].catch_up.since.value_or(c.now.mono) + longest_catch_up;
    return "it waits for the writes that it has missed. It returns when the other sites have had no hints "
           "for it for " +
           brief(hints_settle_within) + ", and at " + when(c.now.wall_at(latest), c.now.wall) +
           " at the latest";
}

std::optional<Alarm> catch_up_alarm(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    const EndpointState& state = s.endpoints[e];
    if (!state.catch_up.waits || !state.catch_up.since || state.share == 0) return std::nullopt;
    Alarm alarm = make_alarm(AlarmId::catching_up,
                             c.datacenter(e) + " stays out of rotation: " + catch_up_text(s, c, e),
                             *state.catch_up.since, c.service.title(), c.datacenter(e));
    alarm.quiet = !has_recent_hints(c, e);
    return alarm;
}

} // namespace fairway::policies
