#include "policies/service/turn.hpp"

#include "policies/service/answer/last_resorts.hpp"
#include "policies/service/answer/load.hpp"
#include "policies/service/database/claims.hpp"
#include "policies/service/database/clones.hpp"
#include "policies/service/database/cold.hpp"
#include "policies/service/database/pair.hpp"
#include "policies/service/database/roles.hpp"
#include "policies/service/database/superseded.hpp"
#include "policies/service/database/switch_end.hpp"
#include "policies/service/decided.hpp"
#include "policies/service/runbook/commits.hpp"
#include "policies/service/sites/delays.hpp"
#include "policies/service/sites/divergence.hpp"
#include "policies/service/sites/early_use.hpp"
#include "policies/service/sites/ranking.hpp"
#include "policies/service/start/active_site.hpp"
#include "policies/service/start/opening.hpp"

#include <algorithm>
#include <array>

namespace fairway::policies {

namespace {

/// What holds between two turns, whatever has happened.
void expect_sound(const ServiceState& s, const ServiceContext& c) {
    const auto sites = c.service.endpoints.size();
    expect(s.endpoints.size() == sites && c.bound.size() == sites, "the state has the service's endpoints");
    expect(!s.latch.active || *s.latch.active < sites, "the latched site is one of the service's");
    expect(!s.followed || s.followed->endpoint < sites, "the followed site is one of the service's");
    expect(!s.absence.critical || s.absence.no_primary, "no primary is critical only while there is none");
    expect(!s.rejoin_hook.running || s.rejoin, "a rejoin hook runs for a rejoin");
    expect(!s.followed || !s.endpoints[s.followed->endpoint].succession.superseded,
           "no replaced primary is followed");
    expect(s.claims.primaries.size() != 1, "one primary is not several");
}

/// Forgets what only the previous turn has asked for.
Turn new_turn(ServiceState& s, const ServiceContext& c) {
    expect_sound(s, c);
    s.due.reset();
    if (!c.drill) s.runbook.end_drill();
    return {.s = s, .c = c, .was_served = s.start.served()};
}

/// A group does this in join(), when it knows the sites of all its services.
void use_own_last_resorts(Turn& t) {
    if (!t.c.service.group) use_last_resorts(t, lacks_site(t.s, t.c));
}

void follow_primary(Turn& t) {
    if (!t.c.service.follows_primary()) return;
    const auto before = seat(t.s, t.c);
    // The record of the other name servers goes before this one's first choice (L27).
    const bool asks = t.c.votes && !t.s.followed &&
                      (t.c.votes->asks(t.c.now.mono) || t.c.peer_claims->contains(t.c.service.title()));
    if (asks) t.due(t.c.votes->asks_until);
    else if (!t.frozen) follow_precedent(t);
    end_supersessions(t);
    t.claims = claims_of(t.s, t.c);
    apply(t, judge_followed(t.s, t.c, t.claims, t.frozen || asks));
    apply(t, judge_presence(t.s, t.c, t.claims));
    apply(t, judge_followed_site(t.s, t.c, t.claims));
    t.claim_confirmed = is_confirmed(t.s.followed, t.claims);
    // Another site is cold now.
    if (t.c.service.has_cold_standbys() && seat(t.s, t.c) != before) assess_endpoints(t);
}

/// The leader of a group decides the switch, the rejoin and the latch for all its services.
void run_switch(Turn& t) {
    if (!t.led) apply(t, judge_switch(t.s, t.c, t.claims));
}

void move_latch(Turn& t) {
    if (!t.led) apply(t, judge_latch(t.s, t.c));
}

/// Forgets what held for this turn only.
Effects close_turn(Turn& t) {
    for (EndpointState& e : t.s.endpoints) e.delays.end_turn();
    t.s.fault_of_ours.reset();
    // The absence of a primary is judged only once the service is served, and no probe may bring a turn.
    if (t.has_opened() && t.c.service.follows_primary() && !t.s.claims.claimed) t.due(t.c.now.mono + 1ms);
    if (t.latched) t.s.written = unwritten; // Its plan and its hooks wait for the write.
    return std::move(t.out);
}

} // namespace

Turn begin_turn(ServiceState& s, const ServiceContext& c) {
    Turn t = new_turn(s, c);
    review_freeze(t);
    assess_endpoints(t);
    rank_sites(t);
    note_primaries(t);
    climb_ramps(t);
    pull_brake(t);
    use_own_last_resorts(t);
    follow_primary(t);
    note_clones(t);
    watch_start(t);
    drop_void_switch(t);
    review_pair(t);
    open_service(t);
    watch_frozen_outage(t);
    return t;
}

void decide(Turn& t) {
    run_switch(t);
    run_rejoin(t);
    if (t.frozen) return hold_answer(t);
    move_latch(t);
    note_pair_decisions(t);
    shed_load(t);
    adopt_plan(t, make_plan(t));
    refreeze(t);
}

Effects end_turn(Turn& t) {
    review_failed_promotion(t);
    run_preflight(t);
    watch_commits(t);
    watch_redundancy(t);
    watch_divergence(t);
    note_absences(t);
    share_active_site(t);
    share_early_uses(t);
    freeze_first_answer(t);
    return close_turn(t);
}

Effects broken_off(ServiceState& s, const ServiceContext& c, const Mistake& mistake) {
    const std::string at = to_string(mistake);
    Effects out;
    const bool is_new = text_of(s.fault_of_ours) != at;
    update_finding(s.fault_of_ours, at, c.now.mono);
    if (is_new)
        add_transition(out.transitions, c, Change::internal_fault, Severity::critical,
                       internal_fault_text(s));
    s.due = c.now.mono + 10s; // what it has met may have gone by then
    return out;
}

std::string internal_fault_text(const ServiceState& s) {
    return "an internal error in Fairway has stopped decisions for this service (" +
           text_of(s.fault_of_ours) +
           "). DNS keeps the last answer, whatever happens to the sites. Restart fairwayd, and report this "
           "message";
}

Effects take_turn(ServiceState& s, const ServiceContext& c) {
    try {
        Turn t = begin_turn(s, c);
        decide(t);
        return end_turn(t);
    } catch (const Mistake& mistake) { return broken_off(s, c, mistake); }
}

ServiceState fresh_state(ServiceIndex index, const Model& model, Instant now) {
    ServiceState s;
    s.index = index;
    s.born = s.answer.since = now;
    s.plan.undecided = true;
    s.endpoints.resize(model.services[index].endpoints.size());
    return s;
}

} // namespace fairway::policies
