// The one place where the decisions of the stages change the service's state (policies/service/decided.hpp).
#include "policies/service/database/shared_claim.hpp"
#include "policies/service/database/superseded.hpp"
#include "policies/service/database/switch_end.hpp"
#include "policies/service/decided.hpp"
#include "policies/service/latch/provisional.hpp"
#include "policies/service/overrides/rulings.hpp"
#include "policies/service/runbook/switch_view.hpp"
#include "policies/service/watchers/primary_reports.hpp"
#include "policies/service/when.hpp"

#include <algorithm>

namespace fairway::policies {

Transition& Notes::say(const ServiceContext& c, Change change, Severity severity, std::string reason) {
    return add_transition(transitions, c, change, severity, std::move(reason));
}

namespace {

void apply(Turn& t, Notes&& notes) {
    std::ranges::move(notes.transitions, std::back_inserter(t.out.transitions));
    t.out.look.insert(t.out.look.end(), notes.look.begin(), notes.look.end());
    for (const Instant when : notes.due) t.due(when);
}

void take_place(Turn& t, EndpointIndex to) {
    expect(to < t.s.endpoints.size(), "a service is latched at one of its own sites");
    expect(!t.c.service.follows_primary(), "a service that follows the primary has no latch");
    expect(!t.frozen, "a frozen service stays where it is");
    t.s.latch.place(to, t.c.now.mono);
}

void move_place(Turn& t, EndpointIndex to, bool binds) {
    ServiceState& s = t.s;
    if (binds) s.latch.provisional.reset();
    else if (!s.latch.provisional) {
        const Override* order = ruling_override(t.c, *s.latch.active);
        s.latch.provisional = {*s.latch.active, s.latch.moves,
                               order && order->this_node}; // the others are to stay
    }
    take_place(t, to);
    forget_failed_preflights(s);
    ++s.latch.moves;
    s.latch.backers = 0;
    if (s.latch.provisional && s.latch.provisional->agreed == to)
        s.latch.moves = std::exchange(s.latch.provisional, std::nullopt)->moves;
    if (t.c.votes) t.out.message.records.latches.push_back(shared_latch_of(s, t.c.model));
}

/// In a cluster a change that no higher epoch shows begins a new term (L27).
void take_primary(Turn& t, Followed next) {
    const auto before =
        t.c.votes && t.s.followed ? std::optional(shared_claim_of(t.s, t.c.model)) : std::nullopt;
    t.s.followed = std::move(next);
    if (!t.c.votes) return;
    SharedClaim is = shared_claim_of(t.s, t.c.model);
    if (before && needs_new_term(*before, is))
        is.term = t.s.reign.term = next_term(t.s.reign.term, t.c.votes->self());
    t.out.message.records.claims.push_back(std::move(is));
}

} // namespace

void apply(Turn& t, FollowedSite&& d) {
    ServiceState& s = t.s;
    const Instant now = t.c.now.mono;
    apply(t, report_claims(d, s, t.c, t.claims));
    apply(t, std::move(d.notes));
    if (s.claims.primaries.empty()) s.claims.primaries_since = now;
    if (s.claims.refused.empty()) s.claims.refused_since = now;
    s.claims.primaries = std::move(d.primaries);
    s.claims.refused = std::move(d.refused);
    update_condition(s.claims.another_history, d.another_history, now);
    t.outdates_reason |= d.claimed && !s.claims.claimed;
    s.claims.claimed = d.claimed;
    if (!d.takes) return;
    expect(!t.frozen, "a frozen service follows no other primary");
    expect(d.moved || (s.followed && s.followed->endpoint == d.takes->endpoint),
           "another followed site is reported as a move");
    if (d.moved) {
        t.why = std::move(d.why);
        leave_primary(s, d.takes->endpoint, now);
    }
    take_primary(t, std::move(*d.takes));
    t.latched = t.news = true;
}

void apply(Turn& t, PrimaryPresence&& d) {
    expect(!d.no_primary || !t.s.claims.claimed, "a primary that serves is not reported as missing");
    apply(t, std::move(d.notes));
    t.s.absence.no_primary = d.no_primary;
    t.s.absence.critical = d.critical;
    t.s.absence.unclaimed_since = d.unclaimed_since;
    t.latched |= d.durable;
    t.news |= d.news;
    if (d.fault) t.s.fault = std::move(d.fault);
}

void apply(Turn& t, FollowedSiteHealth&& d) {
    expect(!d.partial_failure || t.s.followed, "only a followed site fails in part");
    apply(t, report_site_faults(d, t.s, t.c));
    apply(t, std::move(d.notes));
    update_condition(t.s.site_faults.partial_failure, d.partial_failure, t.c.now.mono);
    t.s.site_faults.unreadable = d.unreadable;
    t.s.site = std::move(d.site);
    if (t.s.history.unproven && is_serving(t.s, t.c)) t.s.history.unproven = false;
}

void apply(Turn& t, SwitchDecision&& d) {
    expect(d.hooks.size() <= 1, "a switch begins one hook at a time");
    expect(d.hooks.empty() || (d.running && d.hook_running), "a hook that begins is noted in its switch");
    expect(d.hooks.empty() || t.s.start.served(), "no hook begins before the service is decided");
    apply(t, std::move(d.notes));
    t.out.hooks.insert(t.out.hooks.end(), d.hooks.begin(), d.hooks.end());
    if (d.ended && d.ended->undone) t.due(t.c.now.mono + 1ms); // The site may serve already.
    if (d.ended) note_end(t.s, t.c, std::move(*d.ended));
    t.s.running.advance(std::move(d.running), d.hook_running);
    t.s.runbook.drill_held = std::move(d.drill_held);
    t.latched |= d.durable;
    if (d.to) {
        t.why = std::move(d.why);
        move_place(t, *d.to, d.binds);
    }
    if (!d.done) return;
    if (const auto left = t.c.endpoint_in(d.done->from))
        t.s.endpoints[*left].succession.unfenced = !fence_text(*d.done).empty();
    await_rejoin(t, *d.done);
}

void apply(Turn& t, const LatchDecision::Move& move) {
    expect(t.s.latch.active != move.to, "a move leads to another site");
    const Severity severity = move.change == Change::failover ? Severity::warning : Severity::info;
    auto& said = t.say(move.change, severity, move.reason);
    if (t.s.latch.active) said.from = t.datacenter(*t.s.latch.active);
    said.to = said.datacenter = t.datacenter(move.to);
    said.evidence = t.evidence;
    said.fault = t.fault;
    t.why = move.reason;
    move_place(t, move.to, move.binds);
    t.s.first_place.unsure = false;
    t.s.latch.awaiting_failback = false;
    t.latched = true;
}

void apply(Turn& t, LatchDecision&& d) {
    expect(!d.first || (!t.s.latch.active && !d.move), "only a service without a place gets its first one");
    apply(t, std::move(d.notes));
    t.s.latch.awaiting_failback = d.awaiting_failback;
    if (d.confirmed) {
        t.s.latch.provisional.reset();
        if (t.c.votes && t.s.latch.active)
            t.out.message.records.latches.push_back(shared_latch_of(t.s, t.c.model));
    }
    if (d.settled) {
        t.s.first_place.unsure = false;
        t.latched = true;
    }
    if (d.first) {
        take_place(t, *d.first);
        if (!movable_here(t.s.endpoints[*d.first]))
            t.due(t.c.now.mono + 1ms); // it may need a failover at once
        t.s.first_place.unsure |= d.overtakable;
        t.latched |= !t.s.first_place.unsure;
    }
    if (d.move) apply(t, *d.move);
    // A move that is undone may return to a site from which a failback is due.
    if (d.move && d.move->change == Change::failback && t.c.votes) t.due(t.c.now.mono + 1ms);
}

} // namespace fairway::policies
