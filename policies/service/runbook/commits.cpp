#include "policies/service/runbook/commits.hpp"

#include "policies/health/votes.hpp"
#include "policies/service/database/followers.hpp"
#include "policies/service/database/systems.hpp"
#include "policies/service/service.hpp"

namespace fairway::policies {

namespace {

/// Of members that can replace each other, the primary that completes no write; null: there is none, or one
/// that does.
const MemberState* stuck_among(const auto& members, const auto& state_of) {
    const MemberState* stuck = nullptr;
    for (const auto& member : members) {
        const MemberState& m = state_of(member);
        const Observation& last = m.health.last;
        if (last.outcome == Outcome::fail || !last.facts->role) continue;
        if (m.replication->stuck) stuck = &m;
        else if (last.facts->role == Role::primary) return nullptr;
    }
    return stuck;
}

/// A primary of another system has other data, and is no substitute (L16b).
const MemberState* stuck_primary(const ServiceContext& c, EndpointIndex e) {
    std::vector<SiteDatabase> written = several_systems(c, e);
    std::erase_if(written, [](const SiteDatabase& d) { return !d.needs_primary; });
    for (const SiteDatabase& database : written)
        if (const MemberState* m = stuck_among(
                database.members, [](auto* one) -> auto& { return *one; }))
            return m;
    for (const BoundCheck& b : c.bound[e].stateful) {
        if (!written.empty() && !needs_primary(*c.model.checks[b.check])) continue;
        if (const MemberState* m = stuck_among(
                b.members, [&](MemberSlot slot) -> auto& { return c.members[slot]; }))
            return m;
    }
    return nullptr;
}

bool reports_read_only(const MemberState& m) { return m.health.last.facts->read_only == true; }

/// A switch stops writes on purpose, until a probe after its promote hook finds the new primary read-only.
bool switch_explains(Turn& t, EndpointIndex place) {
    const Switch* w = moving_switch(t.s, t.c);
    if (!w || !(w->fence.begun() || w->promotion_begun())) return false;
    const bool promoted = w->promotion_begun() && (w->waits() || w->step() >= SwitchStep::await_role);
    const MemberState* m = promoted && w->to == t.datacenter(place) ? stuck_primary(t.c, place) : nullptr;
    if (!m || !reports_read_only(*m)) return true;
    if (t.s.cannot_commit || m->health.last.begun >= t.c.now.at(w->step_since)) return false;
    t.due(t.c.now.mono + 1s); // An unchanged result brings no turn.
    return true;
}

/// A promotion, and a standby that reconnects, hold writes for a moment. A new primary that has been
/// read-only in each of several probes does not wait for a slow check, because its switch has just been
/// reported as a success.
Duration commit_patience(const MemberState& m) {
    const Duration usual = believed_for(m.spec.check->timing);
    const RoleTrack& claim = m.health.claim;
    const bool never_wrote =
        reports_read_only(m) && claim.primary_looks > 1 && m.replication->stuck <= claim.primary_first;
    return never_wrote ? std::min(usual, believed_for(CheckTiming())) : usual;
}

/// As after a reload that has changed the check.
bool awaits_first_probe(const ServiceContext& c, EndpointIndex e) {
    bool awaits = false;
    c.each_stateful(e, [&](const MemberState& m) {
        awaits |= m.health.last.begun == Instant{} && !is_told(*m.spec.check);
    });
    return awaits;
}

/// An empty text ends the report.
void report_commits(Turn& t, const Finding& failure) {
    const bool changes = failure.text.empty() == t.s.cannot_commit.has_value();
    update_finding(t.s.cannot_commit, failure.text, failure.since);
    if (!changes) return;
    if (failure.text.empty()) {
        t.say(Change::cannot_commit_over, Severity::info,
              "no primary database reports failing commits any more");
        return;
    }
    Transition& said = t.say(Change::cannot_commit, Severity::critical, failure.text);
    if (const auto place = seat(t.s, t.c)) said.datacenter = t.datacenter(*place);
}

} // namespace

std::string commits_fail(const ServiceContext& c, EndpointIndex e) {
    const MemberState* m = stuck_primary(c, e);
    return m ? "the primary database in " + c.datacenter(e) + " (" + m->spec.target_text() +
                   ") cannot commit: " + commit_failure(*m, *m->health.last.facts)
             : "";
}

std::string untested_commits(const ServiceState& s, const ServiceContext& c) {
    std::string text;
    if (!s.followed) return text;
    c.each_stateful(s.followed->endpoint, [&](const MemberState& m) {
        if (!m.health.last.facts->commits_untested) return;
        const Check& check = *m.spec.check;
        text = "A full disk of the primary " + m.spec.target_text() + " would go unseen, because the check " +
               check.name +
               (std::holds_alternative<MysqlCheck>(check.kind)
                    ? " may not list the sessions. Grant PROCESS to its account."
                    : " may not run the write test. Grant TEMPORARY on its database to its account.");
    });
    return text;
}

void watch_commits(Turn& t) {
    if (!t.s.start.served()) return;
    const auto place = seat(t.s, t.c);
    const bool moves = place && switch_explains(t, *place);
    if (const auto standstill = moves ? std::nullopt : store_standstill(t.s, t.c))
        return report_commits(t, *standstill);
    const MemberState* m = place && !moves ? stuck_primary(t.c, *place) : nullptr;
    const bool was = t.s.cannot_commit.has_value();
    if (was && !m && place && !moves && awaits_first_probe(t.c, *place)) return;
    const Duration patience = m && !was ? commit_patience(*m) : Duration{};
    // Another node may have moved the service there, because it was the first to see the site commit again.
    const Instant placed = m && t.s.endpoints[*place].stall.left_behind ? t.s.latch.since : Instant{};
    const Instant told = m ? std::max(*m->replication->stuck, placed) + patience : Instant::max();
    if (m && t.c.now.mono < told) t.due(told);
    if (t.c.now.mono < told) report_commits(t, {});
    else report_commits(t, {commits_fail(t.c, *place), *m->replication->stuck});
}

} // namespace fairway::policies
