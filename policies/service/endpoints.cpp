#include "policies/service/endpoints.hpp"

#include "config/sentence.hpp"
#include "policies/health/dispute.hpp"
#include "policies/service/database/fault.hpp"
#include "policies/service/database/objects.hpp"
#include "policies/service/overrides/overrides.hpp"
#include "policies/service/overrides/rulings.hpp"
#include "policies/service/overrides/steering.hpp"
#include "policies/service/service.hpp"
#include "policies/service/sites/delays.hpp"
#include "policies/service/sites/divergence.hpp"
#include "policies/service/sites/early_use.hpp"
#include "policies/service/sites/eligibility.hpp"
#include "policies/service/sites/readers.hpp"
#include "policies/service/sites/site_facts.hpp"
#include "policies/service/sites/working.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

std::vector<std::string> evidence_of(const MemberState& m) {
    std::vector<std::string> lines;
    if (m.health.verdict() == Readiness::ready) return lines; // Its failed probes are of an earlier outage.
    for (const std::string& f : *m.health.recent_failures)
        if (!f.empty()) lines.push_back(m.spec.check->name + " " + m.spec.target_text() + " " + f);
    return lines;
}

/// Since when automation holds an endpoint out: kept across a restart until it is decided again (L20).
void note_out(Turn& t, EndpointState& state, bool decided, bool fit) {
    const bool kept = !decided && state.since == Instant{};
    const bool in = fit || state.excluded || state.share == 0 || !decided;
    if (in && !kept) state.out_since.reset();
    else if (!in && !state.out_since) // one that never was in counts as out for long (L9)
        state.out_since = state.was_fit ? t.c.now.mono : t.s.born - t.c.model.brake.within;
}

void tell_fitness(Turn& t, EndpointIndex e, const EndpointState& now) {
    const bool cold = is_cold(t.s, t.c, e);
    const MemberState* m = cold ? copy_culprit(t.c, e) : culprit(t.c.bound[e], t.c.members);
    const bool asked_out = now.excluded || now.share == 0;
    std::string why = t.datacenter(e);
    const bool is_forced = is_forced_up(t.c, e) && now.observed.readiness == Readiness::unready;
    if (now.fit && is_forced) why += " is forced up";
    else if (now.fit) why += cold && t.s.followed ? " is a cold standby" : " is healthy";
    else if (asked_out) why += " is out of rotation: ";
    else why += now.readiness == Readiness::undecided ? " has no verdict: " : " is unhealthy: ";
    if (!now.fit) why += unfit_reason(t.s, t.c, e);
    if (!now.fit && m) {
        t.evidence = evidence_of(*m);
        t.fault = m->health.first_failed;
    }
    const bool eventual = t.c.service.consistency == Service::Consistency::eventual;
    if (!now.fit && !now.excluded && eventual && !t.c.bound[e].stateful.empty()) {
        t.s.fault = fault_of(t.s, t.c, e, t.fault.value_or(t.c.now.mono));
        why += risk_text(*t.s.fault);
    }
    t.because(e, std::move(why));
    if (!now.fit && m) {
        t.causes.back().evidence = t.evidence;
        t.causes.back().fault = t.fault;
    }
    auto& said = t.say(now.fit ? Change::endpoint_fit : Change::endpoint_unfit,
                       now.fit || now.spares_primary ? Severity::info : Severity::warning, t.why);
    said.datacenter = t.datacenter(e);
    said.from = now.fit ? "unfit" : "fit";
    said.to = now.fit ? "fit" : "unfit";
    said.evidence = t.evidence;
    said.fault = t.fault;
}

/// What it asks for itself, and whether it has lost something; neither is a failure.
void review_preference(Turn& t, EndpointIndex e, bool forced) {
    EndpointState& state = t.s.endpoints[e];
    // It is left where another site can take over.
    const bool deleted = t.c.service.endpoints[e].deleted && !t.c.service.keeps_deleted();
    const double share = forced ? 1 : deleted ? 0 : share_of(t.c.bound[e], t.c.members);
    const auto told = [&](Change change, Severity severity, std::string from, std::string to,
                          const std::string& what) {
        t.because(e, t.datacenter(e) + " " + what);
        auto& said = t.say(change, severity, t.why);
        said.datacenter = t.datacenter(e);
        said.from = std::move(from);
        said.to = std::move(to);
    };
    if (state.readiness == Readiness::ready) { // one that has failed is degraded, or not, when it returns
        const bool degraded =
            !forced && is_degraded(t.c.service, t.c.service.endpoints[e], t.c.bound[e], t.c.members);
        const bool was = std::exchange(state.degraded, degraded);
        if (degraded && !was)
            told(Change::endpoint_degraded, Severity::warning, "whole", "degraded: " + degraded_text(t.c, e),
                 "is degraded: " + degraded_text(t.c, e));
        if (was && !degraded)
            told(Change::endpoint_degraded, Severity::info, "degraded", "whole", "is no longer degraded");
    }
    const double before = std::exchange(state.share, share);
    if (before != share)
        told(Change::endpoint_share, Severity::info, "at " + percent(before),
             "at " + percent(share) + " of its share",
             deleted      ? "is out of rotation: " + deleted_text(t.c.service.endpoints[e])
             : share == 0 ? "requests no traffic"
             : share == 1 ? "requests its usual traffic again"
                          : "requests " + percent(share) + " of its usual traffic");
}

/// As healthy as it can be; of a followed database only its own word counts (L19).
void force_up(Turn& t, EndpointState& state) {
    state.assessment.application = Readiness::ready;
    if (!t.c.service.follows_primary()) state.assessment.stateful = Readiness::ready;
    state.assessment.healthy.assign(state.assessment.healthy.size(), true);
    state.assessment.lost_v4 = state.assessment.lost_v6 = false;
    state.readiness = both_tiers(state.assessment);
    if (state.delays.is_damping()) state.delays.end_damping();
}

/// It serves, or did until a restart that nothing was decided after yet (L20).
bool serves(const Turn& t, EndpointIndex e) {
    const EndpointState& state = t.s.endpoints[e];
    return state.fit || (t.s.start.was_served() && state.since == Instant{} &&
                         std::ranges::find(t.s.answer.last_good, e) != t.s.answer.last_good.end());
}

/// L3: where this name server can probe no IPv6 address, the AAAA half of `families: independent` goes by the A
/// half, which precedes it.
void borrow_ipv4_verdict(const Turn& t, EndpointIndex e, Assessment& own) {
    if (t.c.service.family != Family::v6 || own.application != Readiness::undecided || !t.c.binding) return;
    const Service& other = t.c.model.services[t.s.index - 1];
    const bool blind = t.c.any_member(e, [](const MemberState& m) { return m.health.unknown_since.has_value(); });
    // When the route returns, the checks have their first verdicts one after the other.
    if (!(blind || t.s.endpoints[e].fit) || other.endpoints[e].checked() == 0) return;
    const auto verdict_by = [&](Measure measure) {
        return assess(other, other.endpoints[e], t.c.binding->services[t.s.index - 1][e], t.c.members, measure).application;
    };
    const Continuity continuity = t.c.all[t.s.index - 1].endpoints[e].work.continuity;
    const bool may_bridge = continuity == Continuity::unbroken || continuity == Continuity::bridged;
    own.application = verdict_by(Measure::verdict);
    if (own.application == Readiness::unready && may_bridge && verdict_by(Measure::working) == Readiness::ready)
        own.application = Readiness::ready;
}

/// A check has failed, and not yet often enough for a verdict.
bool is_falling(const ServiceContext& c, EndpointIndex e) {
    return c.any_needed_member(
        e, [](const MemberState& m) { return m.health.failing() && m.health.ready() != Readiness::unready; });
}

/// The cluster had taken it out before this node's own probes failed, and a restart keeps only their verdict.
/// Nor do its first passes bring it back before the other nodes have voted, which would count as flapping.
bool awaits_votes(const Turn& t, EndpointIndex e) {
    const auto is_unprobed = [](const MemberState& m) { return looked_at(m) && m.health.last.begun == Instant{}; };
    return t.c.votes && t.s.endpoints[e].out_since && (t.c.votes->connecting || t.c.any_needed_member(e, is_unprobed));
}

/// A partition of the pair has kept it out, and no failure of its own (L30).
bool was_partitioned(const ServiceContext& c, EndpointIndex e) {
    const auto is_excused = [&](const MemberState& m) {
        return c.votes->polls[static_cast<std::size_t>(&m - c.members.data())].partitioned != 0;
    };
    return c.votes && c.any_needed_member(e, is_excused);
}

/// What partial drains and drains of addresses say of the endpoint.
void note_drains(const ServiceContext& c, EndpointIndex e, EndpointState& state) {
    state.kept = 1;
    state.drained.clear();
    if (std::ranges::none_of(c.overrides, &Override::steers)) return;
    const std::string title = c.service.title();
    const Place place = place_of(c.model, c.service, title, c.datacenter(e));
    if (divides_traffic(c.service.policy)) state.kept = kept_share(c.overrides, place, c.now.wall);
    for (const IpAddress& a : c.service.endpoints[e].addresses)
        if (address_drain(c.overrides, place, a, c.now.wall)) state.drained.push_back(a);
}

void assess_endpoint(Turn& t, EndpointIndex e) {
    const Endpoint& endpoint = t.c.service.endpoints[e];
    EndpointState& state = t.s.endpoints[e];
    bool lenient = t.c.service.consistency == Service::Consistency::eventual && serves(t, e);
    Measure measure = lenient ? Measure::lenient : Measure::verdict;
    const bool cold = is_cold(t.s, t.c, e);
    // The checks of a site that was cold have failed on purpose, so no hold-down applies to it (L16a).
    if (t.c.service.has_cold_standbys()) measure = cold ? Measure::cold : Measure::recovering;
    note_drains(t.c, e, state);
    const bool all_drained = are_last_addresses(state.drained, endpoint, nullptr);
    state.assessment = assess(t.c.service, endpoint, t.c.bound[e], t.c.members, measure);
    state.assessment = without_drained(std::move(state.assessment), endpoint, state);
    review_stall(t, e);
    if (state.stall.left_behind) state.assessment.stateful = Readiness::unready;
    review_work(t, e);
    borrow_ipv4_verdict(t, e, state.assessment);
    state.readiness = cold ? state.assessment.stateful : both_tiers(state.assessment);
    const Override* o = ruling_override(t.c, e);
    const bool is_unwanted = excludes(o) || all_drained || !named(t.c.service, e, state.weight);
    state.spares_primary = !o && !is_unwanted && spares_primary(t.s, t.c, e);
    const bool excluded = is_unwanted || state.spares_primary;
    t.ends_exclusion |= state.excluded && !excluded;
    t.outdates_reason |= state.observed.readiness != state.readiness || state.excluded != excluded;
    state.observed = {state.assessment.application, state.assessment.stateful, state.readiness};
    state.excluded = excluded;
    bool forced = o && !excludes(o) && (endpoint.cname || !endpoint.addresses.empty());
    if (forced) force_up(t, state);
    review_preference(t, e, forced);
    review_catch_up(t, e);
    if (o) t.due(t.c.now.at(o->expires));

    review_outage(t, e);
    state.presumed &= state.readiness == Readiness::undecided;
    state.planned |= state.out_since && was_partitioned(t.c, e);
    bool drained = state.share == 0;
    bool fit = (state.readiness == Readiness::ready || state.presumed) && !state.excluded && !drained &&
               (forced || (!awaits_votes(t, e) && !catches_up(t.s, t.c, e) && !is_damped(t, e)));
    bool decided = state.readiness != Readiness::undecided || state.excluded;
    bool changed = fit != state.fit || (state.since == Instant{} && decided);
    // Damping counts neither a planned outage nor one that began before this node's first probes.
    const bool ends_uncounted_outage = (state.planned || !state.was_fit) && state.out_since;
    if (o) state.planned |= state.readiness != Readiness::unready;
    else if (state.excluded || drained) state.planned |= state.work.verdict != Readiness::unready;
    else if (state.planned && fit) state.planned = is_falling(t.c, e);
    else if (state.readiness == Readiness::unready && !state.out_since) state.planned |= inherits_hold_down(t.c, e);
    note_out(t, state, decided, fit);
    expect(!fit || !state.out_since || !decided, "a site that is fit does not count as out");
    if (!changed) return;
    const bool returns = (state.delays.damping.returned == t.c.now.mono || ends_uncounted_outage) && !forced;
    if (!fit) state.ramp.end();
    else if (returns && !state.delays.last_resort && !t.c.service.ramp.steps.empty() && !is_used_early_elsewhere(t.c, e, EarlyUse::last_resort)) state.ramp.begin(t.c.now.mono);
    t.news |= fit && state.delays.last_resort; // it needs no excuse any more
    state.fit = fit;
    const auto before = std::exchange(state.before, std::nullopt);
    const bool as_it_was = before && before->fit == fit;
    state.since = as_it_was ? before->since : t.c.now.mono;
    if (!as_it_was) tell_fitness(t, e, state);
    state.was_fit |= fit;
}

/// The weight of an endpoint whose object may request a drain.
unsigned review_object_drain(Turn& t, EndpointIndex e, unsigned weight) {
    const Endpoint& endpoint = t.c.service.endpoints[e];
    EndpointState& state = t.s.endpoints[e];
    const std::string why = why_drain_waits(t.s, t.c, e);
    const std::string told = t.s.start.served() || why.empty() || state.drain_waits ? why : "";
    const bool waited = state.drain_waits.has_value();
    update_finding(state.drain_waits, told, t.c.now.mono);
    if (waited != state.drain_waits.has_value()) {
        auto& said = told.empty() ? t.say(Change::alias_resolves, Severity::info,
                                          "no drain of " + t.datacenter(e) + " waits any more")
                                  : t.say(Change::alias_failing, Severity::warning, told);
        said.datacenter = t.datacenter(e);
        said.subject = endpoint.source();
    }
    if (endpoint.requested_weight != 0U) return weight;
    return why.empty() ? 0 : endpoint.policy_weight.value_or(1);
}

} // namespace

void assess_endpoints(Turn& t) {
    const std::vector<unsigned> weights = weights_of(t.c.model, t.c.service, t.c.overrides, t.c.now.wall);
    for (const bool dependent : {false, true})
        for (EndpointIndex e = 0; e < t.s.endpoints.size(); ++e) {
            if ((drain_depends_on_others(t.s, t.c, e) || has_readers_primary(t.c, e)) != dependent) continue;
            t.s.endpoints[e].weight = review_object_drain(t, e, weights[e]);
            assess_endpoint(t, e);
        }
}

} // namespace fairway::policies
