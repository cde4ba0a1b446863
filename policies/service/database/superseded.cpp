#include "policies/service/database/superseded.hpp"

#include "policies/service/database/shared_claim.hpp"
#include "policies/service/database/shared_database.hpp"
#include "policies/service/database/site_data.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// That a standby begins to receive changes no verdict, so nothing else would start a turn.
constexpr Duration rejoined_checked_every = 1s;

/// A copy that has diverged may call itself a standby, too. Without a position only a lag shows that it
/// replicates.
bool owes_lag(const MemberState& m) {
    const Facts& f = *m.health.last.facts;
    return f.role == Role::standby && m.spec.check->requirements.max_lag && !f.synchronous && !f.lag &&
           !reports_position(m.spec, f);
}

bool has_rejoined(const MemberState& m, const Followed& followed, Instant since) {
    const Observation& last = m.health.last;
    const Facts& f = *last.facts;
    const bool passes = last.outcome == Outcome::pass || last.outcome == Outcome::degraded;
    // Patroni reports no connection for a standby that follows an archive, whose position grows all the same.
    const bool follows =
        f.receives != false || (m.replication->testimony && m.replication->testimony->after >= since);
    if (!passes || last.begun < since || f.role != Role::standby || !follows) return false;
    if (!f.system.empty() && !followed.system.empty() && f.system != followed.system) return false;
    if (!reports_position(m.spec, f)) return !owes_lag(m);
    if (f.epoch && followed.epoch && *f.epoch < *followed.epoch) return false;
    const bool compared = m.lag && m.lag->basis == Lag::Basis::positions && m.lag->sampled >= since;
    return compared && (f.receives == true || m.replication->moved > since);
}

/// The primary that a removed service has followed, if this service has the same database. Without a system
/// identifier only the name of the service tells.
std::optional<SharedClaim> former_primary(const ServiceState& s, const ServiceContext& c) {
    if (s.followed) return std::nullopt;
    for (const SharedClaim& claim : c.former_primaries) {
        bool same = claim.system.empty() && claim.service == c.service.title();
        for (EndpointIndex e = 0; e < c.bound.size() && !claim.system.empty(); ++e)
            c.each_stateful(e, [&](const MemberState& m) { same |= m.health.claim.system == claim.system; });
        if (same && c.endpoint_in(claim.datacenter)) return claim;
    }
    return std::nullopt;
}

} // namespace

bool awaits_old_primary(const ServiceContext& c, EndpointIndex e) {
    if (c.any_member(e, [](const MemberState& m) { return m.health.claim.was_primary && owes_lag(m); }))
        return true;
    // In a cold standby only the checks with `max_lag` have to respond (L16a).
    const auto was_primary = [&](const MemberState* m) {
        const bool may_rest = c.service.has_cold_standbys() && !m->spec.check->requirements.max_lag;
        return m->health.claim.known == Role::primary && !may_rest;
    };
    return std::ranges::any_of(databases_in(c, e), [&](const SiteDatabase& database) {
        return !database.elects && database.members.size() > 1 &&
               std::ranges::any_of(database.members, was_primary);
    });
}

bool expect_promotion(ServiceState& s, EndpointIndex e, bool begun) {
    if (!s.followed || s.followed->endpoint == e) return false;
    if (begun) s.endpoints[e].succession.superseded.reset();
    return std::exchange(s.endpoints[e].succession.promoted, begun) != begun;
}

void leave_primary(ServiceState& s, EndpointIndex to, Instant now) {
    const bool moves = s.followed && s.followed->endpoint != to;
    if (moves) s.reign.since = now;
    if (moves) forget_failed_preflights(s);
    for (EndpointState& e : s.endpoints) e.succession.rejoined &= !moves;
    if (s.endpoints[to].succession.promoted)
        for (EndpointIndex e = 0; e < s.endpoints.size(); ++e)
            if (std::exchange(s.endpoints[e].succession.promoted, false) ||
                (moves && s.followed->endpoint == e))
                s.endpoints[e].succession.superseded = now;
    s.endpoints[to].succession.superseded.reset();
    s.endpoints[to].succession.unfenced = false;
}

bool take_supersessions(ServiceState& s, const ServiceContext& c, const SharedClaim& claim) {
    bool news = false;
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e) {
        EndpointState& state = s.endpoints[e];
        if (e == s.followed->endpoint || state.succession.promoted ||
            (state.succession.rejoined && !state.succession.superseded))
            continue;
        if (std::ranges::count(claim.rejoined, c.datacenter(e)) > 0) {
            state.succession.superseded.reset();
            state.succession.unfenced = false;
            news = state.succession.rejoined = true;
        } else if (!state.succession.superseded &&
                   std::ranges::count(claim.superseded, c.datacenter(e)) > 0) {
            state.succession.superseded = c.now.mono;
            news = true;
        }
    }
    return news;
}

std::optional<EndpointIndex> inherited_primary(const ServiceState& s, const ServiceContext& c) {
    if (const auto precedent = precedent_for(s, c)) return precedent->primary;
    const auto former = former_primary(s, c);
    return former ? c.endpoint_in(former->datacenter) : std::nullopt;
}

void follow_precedent(Turn& t) {
    const auto precedent = precedent_for(t.s, t.c);
    const auto known = precedent ? shared_claim_of(*precedent->of, t.c.model) : former_primary(t.s, t.c);
    if (!known) return;
    const SharedClaim& claim = *known;
    if (t.c.votes && t.c.peer_claims->contains(claim.service)) return; // a newer record is about to apply
    t.s.followed = Followed{*t.c.endpoint_in(claim.datacenter), claim.epoch, claim.system, claim.counted_by};
    take_supersessions(t.s, t.c, claim);
    t.why = "the primary database is in " + claim.datacenter + ", where " + claim.service +
            (precedent ? " follows it" : " last followed it");
    Transition& said = t.say(Change::primary_followed, Severity::info, t.why);
    said.to = said.datacenter = claim.datacenter;
    if (t.c.votes) t.out.message.records.claims.push_back(shared_claim_of(t.s, t.c.model));
    t.latched = t.news = true;
}

void end_supersessions(Turn& t) {
    if (!t.s.followed) return;
    for (EndpointIndex e = 0; e < t.s.endpoints.size(); ++e) {
        EndpointState& state = t.s.endpoints[e];
        if (!state.succession.superseded) continue;
        bool rejoined = false, stands_by = false, claims = false;
        t.c.each_stateful(e, [&](const MemberState& m) {
            rejoined |= has_rejoined(m, *t.s.followed, *state.succession.superseded);
            stands_by |= m.health.last.facts->role == Role::standby;
            claims |= m.health.last.facts->role == Role::primary;
        });
        if (rejoined && !claims && !awaits_old_primary(t.c, e)) {
            state.succession.superseded.reset();
            state.succession.unfenced = false;
            state.succession.rejoined = true;
        } else if (stands_by) t.due(t.c.now.mono + rejoined_checked_every);
    }
}

void forget_failed_preflights(ServiceState& s) {
    s.preflight.outdated = !s.preflight.running.empty();
    for (EndpointState& e : s.endpoints) {
        if (e.preflight.failure.empty() && (e.preflight.warnings.empty() || e.preflight.cannot_fence))
            continue;
        e.preflight.failure.clear();
        e.preflight.warnings.clear();
        e.preflight.ended.reset();
    }
}

} // namespace fairway::policies
