// The stage that opens a service after a start, or a reload that changed what decides it, and what is
// answered until then (L20).
//
// An endpoint is judged once it has passed, or failed `fall` looks. The service is decided as soon as the
// endpoint that it would choose has passed and all that rank higher are judged; only then is anything
// latched, told or counted. What is not known leaves things as they were: an endpoint that was answered last,
// and of which nothing can be seen, stays.
#include "policies/service/start/opening.hpp"

#include "config/sentence.hpp"
#include "policies/choose/all_down.hpp"
#include "policies/service/database/cold.hpp"
#include "policies/service/database/roles.hpp"
#include "policies/service/database/shared_claim.hpp"
#include "policies/service/database/superseded.hpp"
#include "policies/service/overrides/rulings.hpp"
#include "policies/service/sites/candidates.hpp"
#include "policies/service/sites/eligibility.hpp"
#include "policies/service/start/active_site.hpp"
#include "policies/service/start/wrong_checks.hpp"
#include "policies/service/when.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// Who asks waits so long in the server: less than any resolver takes to give a server up.
constexpr Duration waits_for = 1s;
/// Held queries are released so long before the wait for other nodes ends, because the decision that follows
/// waits for the disk.
constexpr Duration release_margin = 50ms;
/// A choice made before all that rank higher were judged may be taken back for so long; later it is a
/// failback.
constexpr Duration provisional_for = 30s;
/// People are told of an opening that takes longer.
constexpr Duration long_opening = 10s;
/// A check that fails in another way than before brings no turn.
constexpr Duration failures_reviewed_every = 2s;

bool has_answer(const Endpoint& e) { return !e.addresses.empty() || e.cname; }

bool can_take_writes(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    return usable_here(s.endpoints[e]) && !has_only_standbys(c, e);
}

/// The votes of other nodes have let its database pass, and say nothing of the role, on which the first place
/// depends.
bool awaits_role(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    if (!c.votes || s.latch.active || c.service.follows_primary() || c.now.mono - s.born >= long_opening ||
        !std::holds_alternative<ActivePassive>(c.service.policy))
        return false;
    bool awaits = false;
    c.each_stateful(e, [&](const MemberState& m) {
        awaits |= m.health.verdict() == Readiness::ready && m.health.last.begun == Instant{} &&
                  !m.health.claim.known && reports_of(m.spec.check->kind).role;
    });
    return awaits;
}

/// Its database cannot be read, it has no place to keep, and another endpoint can serve. `unknown` only holds
/// something that exists.
bool is_outranked(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    if (s.endpoints[e].assessment.stateful != Readiness::undecided || c.service.follows_primary())
        return false;
    if (s.latch.active == e || std::ranges::find(s.answer.last_good, e) != s.answer.last_good.end())
        return false;
    bool unreadable = false;
    c.each_stateful(e, [&](const MemberState& m) {
        unreadable |= m.health.last.begun != Instant{} && m.health.last.outcome == Outcome::unknown;
    });
    for (EndpointIndex other = 0; unreadable && other < s.endpoints.size(); ++other)
        if (other != e && can_take_writes(s, c, other)) return true;
    return false;
}

/// One without any address could not be answered anyway, and one that is outranked would not be: they are
/// waited for only so long. The process before a short restart has done that waiting.
bool is_judged(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    const EndpointState& state = s.endpoints[e];
    if (!state.excluded && awaits_role(s, c, e)) return false;
    if (state.excluded || (state.readiness != Readiness::undecided && !state.presumed)) return true;
    const bool late = c.now.mono - s.born >= long_opening;
    if (has_answer(c.service.endpoints[e])) return late && is_outranked(s, c, e);
    return late || (s.start.resumes() && std::ranges::count(s.answer.last_good, e) == 0);
}
bool is_judged(const Turn& t, EndpointIndex e) { return is_judged(t.s, t.c, e); }

bool all_judged(const Turn& t) {
    for (EndpointIndex e = 0; e < t.s.endpoints.size(); ++e)
        if (!is_judged(t, e)) return false;
    return true;
}

bool was_answered(const Turn& t, EndpointIndex e) {
    return std::ranges::find(t.s.answer.last_good, e) != t.s.answer.last_good.end();
}

/// Whether it goes on from something that was answered a moment ago.
bool goes_on(const ServiceState& s) { return s.start.keeps_plan() || s.start.was_served(); }

/// The other name servers may know of a move or a drain (L27). An upgrade misses nothing.
bool awaits_others(const Turn& t) {
    const Assembly* votes = t.c.votes;
    if (!votes || t.c.now.mono >= votes->asks_until) return false;
    if (t.c.peer_claims->contains(t.c.service.title())) return true;
    return goes_on(t.s) ? votes->was_away && votes->connecting.has_value() : votes->asks(t.c.now.mono);
}

/// Holds the queries of a starting service, if `needed`, for a limited time. The stored answer of a service
/// with data may name a replaced primary, so its queries wait as long as the other nodes are awaited (G4).
bool holds_queries(Turn& t, bool needed) {
    const bool has_data = t.c.service.stateful || t.c.service.group || t.c.service.follows_primary();
    const Instant until =
        has_data && awaits_others(t) ? t.c.votes->asks_until - release_margin : t.s.born + waits_for;
    const bool holds = needed && t.c.now.mono < until;
    if (holds) t.due(until);
    return holds;
}

/// The place that an active/passive service has comes first.
std::vector<EndpointIndex> ranking(const Turn& t) {
    std::vector<EndpointIndex> order;
    const auto* p = std::get_if<ActivePassive>(&t.c.service.policy);
    if (!p) return order;
    if (t.s.latch.active) order.push_back(*t.s.latch.active);
    for (const EndpointIndex e : p->order)
        if (t.s.latch.active != e) order.push_back(e);
    return order;
}

/// The first place is one with only standbys once no primary has been seen for 10 s.
bool awaits_primary(const Turn& t, EndpointIndex e) {
    return !t.s.latch.active && t.c.now.mono - t.s.born < long_opening && is_unwanted_standby(t.c, e) &&
           !primary_site(t.c);
}

bool is_decided(const Turn& t) {
    for (const EndpointIndex e : ranking(t)) {
        if (!is_judged(t, e) || (usable_here(t.s.endpoints[e]) && awaits_primary(t, e))) return false;
        if (!t.s.latch.active && usable_here(t.s.endpoints[e]) && !is_judged(t, first_place(t.s, t.c, e)))
            return false;
        if (usable_here(t.s.endpoints[e]) && (!t.s.endpoints[e].degraded || t.s.latch.active == e))
            return true;
    }
    return all_judged(t);
}

/// It was looked at in vain: by a fault of our own, by an answer about us, or by a silence that is not
/// believed.
bool is_unseen(const Turn& t, EndpointIndex e) {
    bool unseen = false;
    for (auto* tier : {&t.c.bound[e].application, &t.c.bound[e].stateful})
        for (const BoundCheck& b : *tier)
            for (const MemberSlot slot : b.members) {
                const MemberHealth& h = t.c.members[slot].health;
                if (h.verdict() != Readiness::undecided) continue;
                if (!h.held && (h.works.fails > 0 || h.last.begun == Instant{})) return false;
                unseen |= h.held || h.last.outcome == Outcome::unknown;
            }
    return unseen;
}

/// It is not judged, and was answered before: it stays as it was.
bool keeps_its_place(const Turn& t, EndpointIndex e) {
    return !is_judged(t, e) && was_answered(t, e) && (goes_on(t.s) || is_unseen(t, e));
}

/// Data live in one place, and services that move together are in one place: neither goes anywhere for a
/// while. Nor does a service leave its place without the approval or the hooks that it needs.
bool may_choose_for_a_while(const Turn& t) {
    const Service& s = t.c.service;
    const bool guarded = t.s.latch.active && (s.failover == Service::Failover::approval || !s.hooks.empty());
    // The object of the cluster's active site has just arrived, and is yet to be probed.
    const bool arrives = t.c.votes && t.s.latch.active && t.c.now.mono < t.s.first_place.expects_until;
    return !s.stateful && !s.group && !s.follows_primary() && !guarded && !arrives;
}

/// From when on what has passed is answered although something better may still come.
std::optional<Instant> chooses_from(const Turn& t) {
    if (!may_choose_for_a_while(t) || !t.s.start.opening()->passed) return std::nullopt;
    return goes_on(t.s) ? *t.s.start.opening()->passed + waits_for
                        : std::max(*t.s.start.opening()->passed, t.s.born + waits_for);
}

/// The plan names what an operator has taken out by now.
bool answers_excluded(const Turn& t) {
    for (EndpointIndex e = 0; e < t.s.endpoints.size(); ++e) {
        const auto& its = t.c.service.endpoints[e].addresses;
        const auto named = [&](const Choice& k) {
            return k.endpoint == e || (k.endpoint == no_endpoint &&
                                       std::ranges::find_first_of(k.addresses, its) != k.addresses.end());
        };
        if (t.s.endpoints[e].excluded && std::ranges::any_of(t.s.plan.choices, named)) return true;
    }
    return false;
}

// ---- who is answered until the service is decided

using Chosen = std::vector<bool>; ///< by endpoint; empty: nobody

template<class F> Chosen those(const Turn& t, F&& wanted) {
    Chosen in(t.s.endpoints.size());
    for (EndpointIndex e = 0; e < in.size(); ++e)
        in[e] = !t.s.endpoints[e].excluded && has_answer(t.c.service.endpoints[e]) && wanted(e);
    return std::ranges::count(in, true) ? in : Chosen{};
}

Chosen passed_or_open(const Turn& t) {
    return those(t, [&](EndpointIndex e) {
        return usable_here(t.s.endpoints[e]) || (!is_judged(t, e) && !is_outranked(t.s, t.c, e));
    });
}

/// What has passed, and what keeps its place. Where there is no order, all the traffic of a service is not
/// given to the few that happen to be near: as with the brake (L9), at least half have to be there.
Chosen provisional(const Turn& t) {
    Chosen in =
        those(t, [&](EndpointIndex e) { return usable_here(t.s.endpoints[e]) || keeps_its_place(t, e); });
    if (std::holds_alternative<ActivePassive>(t.c.service.policy)) return in;
    const Chosen hopeful = passed_or_open(t);
    return 2 * std::ranges::count(in, true) < std::ranges::count(hopeful, true) ? hopeful : in;
}

/// The first answer of an active/passive service with a database: where that has passed, and no standby while
/// a primary is, or may yet be, seen elsewhere. Unset: the database does not decide it.
std::optional<Chosen> beside_database(const Turn& t) {
    if (!t.c.service.stateful || !std::holds_alternative<ActivePassive>(t.c.service.policy))
        return std::nullopt;
    const Chosen hopeful = passed_or_open(t);
    const auto may_write = [&](EndpointIndex e) {
        return !hopeful.empty() && hopeful[e] && !is_unwanted_standby(t.c, e);
    };
    const auto has_passed = [&](EndpointIndex e) {
        return may_write(e) && t.s.endpoints[e].assessment.stateful == Readiness::ready &&
               !awaits_role(t.s, t.c, e);
    };
    if (Chosen in = those(t, has_passed); !in.empty()) return in;
    // The primary may be where no object has joined, and its first probe may not have ended yet.
    for (EndpointIndex e = 0; e < t.s.endpoints.size() && t.c.now.mono - t.s.born < long_opening; ++e)
        if (t.c.service.endpoints[e].vacant && !t.s.endpoints[e].excluded &&
            (t.s.endpoints[e].assessment.stateful == Readiness::undecided || awaits_role(t.s, t.c, e)))
            return Chosen{};
    if (const auto primary = primary_site(t.c); primary && !t.s.endpoints[*primary].excluded)
        if (Chosen in = those(t, may_write); in.empty())
            return those(t, [&](EndpointIndex e) { return e == primary; });
    if (Chosen in = those(t, may_write); !in.empty()) return in;
    return std::nullopt;
}

/// Who was answered last, but for those known to fail where others are left; without a memory whoever may be
/// well.
Chosen remembered(const Turn& t) {
    const auto last = [&](EndpointIndex e) { return was_answered(t, e); };
    const auto last_and_well = [&](EndpointIndex e) {
        return last(e) && (usable_here(t.s.endpoints[e]) || !is_judged(t, e));
    };
    if (Chosen in = those(t, last_and_well); !in.empty()) return in;
    if (!may_choose_for_a_while(t))
        if (Chosen in = those(t, last); !in.empty()) return in;
    if (const auto in = beside_database(t)) return *in;
    if (Chosen in = passed_or_open(t); !in.empty()) return in;
    return those(t, [](EndpointIndex) { return true; });
}

/// Who takes the place of the answer from before, while no endpoint has passed the new checks: the site to
/// which another node has moved the service, or those that still respond. Empty: that answer stays.
Chosen under_wrong_checks(const Turn& t) {
    const bool moved = t.s.latch.active && t.s.latch.since > t.s.born;
    const bool probed = has_wrong_checks(t.s) && may_choose_for_a_while(t) && !t.s.outage.all_down;
    if (t.led || (!moved && !probed)) return {};
    const auto responds = [&](EndpointIndex e) { return !probed || !is_unreachable(t.c, e); };
    const auto is_preferred = [&](EndpointIndex e) {
        return t.s.latch.active ? t.s.latch.active == e : was_answered(t, e);
    };
    Chosen in = those(t, [&](EndpointIndex e) { return is_preferred(e) && responds(e); });
    if (in.empty() && probed) in = those(t, responds);
    if (in.empty() && moved) in = those(t, is_preferred); // Under a wrong port no site responds.
    const auto is_answered = [&](EndpointIndex e) {
        return std::ranges::count(t.s.plan.choices, e, &Choice::endpoint) > 0;
    };
    const bool is_of_former_sites = is_answered(no_endpoint);
    return in == those(t, is_answered) || is_of_former_sites ? Chosen{} : in;
}

/// A reload has given the endpoint an address that no probe has passed yet. The former ones stay until a
/// verdict.
void keep_former_addresses(Candidate& k, const Turn& t) {
    const auto before = std::ranges::find(t.s.plan.choices, k.endpoint, &Choice::endpoint);
    if (!t.s.start.keeps_plan() || before == t.s.plan.choices.end() || is_judged(t, k.endpoint) ||
        t.c.service.endpoints[k.endpoint].borrows())
        return;
    const auto is_new = [&](const IpAddress& a) { return std::ranges::count(before->addresses, a) == 0; };
    if (k.cname == before->cname && std::ranges::none_of(k.addresses, is_new)) return;
    k.addresses = before->addresses;
    k.cname = before->cname;
}

AnswerPlan plan_of(const Turn& t, const Chosen& chosen) {
    if (chosen.empty()) return {};
    auto list = candidates(t.s, t.c);
    for (Candidate& k : list) {
        k.usable = chosen[k.endpoint];
        keep_former_addresses(k, t);
    }
    return as_if_fit(t.c.model, t.c.service, std::move(list), t.s.latch.active, t.c.plans);
}

/// The one that other name servers follow, while this one still probes the databases.
std::optional<EndpointIndex> told_primary(const Turn& t) {
    if (!t.c.votes) return std::nullopt;
    const auto told = t.c.peer_claims->find(t.c.service.title());
    if (told == t.c.peer_claims->end() || is_behind_probes(told->second.is, t.c)) return std::nullopt;
    return t.c.endpoint_in(told->second.is.datacenter);
}

/// Of a service that follows the primary: the site followed last; else one that says it has the primary, one
/// that was answered last, one that has not said what it is, and a standby only where there is nothing else.
AnswerPlan followers_plan(const Turn& t) {
    const auto list = candidates(t.s, t.c);
    if (const auto old = answered_during_start(t)) return only(list[*old]);
    if (t.s.followed && !t.s.endpoints[t.s.followed->endpoint].excluded)
        return only(list[t.s.followed->endpoint]);
    auto told = told_primary(t);
    if (!told) told = inherited_primary(t.s, t.c);
    // Any other site may have the primary that this one has replaced (G4).
    if (told) return t.s.endpoints[*told].excluded ? AnswerPlan{} : only(list[*told]);
    const auto rank = [&](EndpointIndex e) {
        std::optional<Role> said;
        t.c.each_stateful(e, [&](const MemberState& m) {
            if (const auto& role = m.health.last.facts->role; role && said != Role::primary) said = role;
        });
        if (said == Role::primary) return 0;
        if (was_answered(t, e)) return 1;
        return said ? 3 : 2;
    };
    if (const auto primary = primary_site(t.c);
        primary && !t.s.endpoints[*primary].excluded && !list[*primary].answers())
        return {};
    const auto may_serve = [&](EndpointIndex e) {
        return !t.s.endpoints[e].excluded && !t.s.endpoints[e].succession.superseded && list[e].answers();
    };
    std::optional<EndpointIndex> best;
    for (const EndpointIndex e : ranking(t))
        if (may_serve(e) && (!best || rank(e) < rank(*best))) best = e;
    for (EndpointIndex e = 0; e < list.size() && !best; ++e) // no order is needed to follow
        if (may_serve(e)) best = e;
    return best ? only(list[*best]) : AnswerPlan{};
}

/// Services that move together are in one place from the first moment on, wherever this one was answered
/// last.
std::optional<Candidate> seat_in_group(const Turn& t) {
    if (!t.led || !t.s.latch.active || t.s.endpoints[*t.s.latch.active].excluded) return std::nullopt;
    Candidate seat = candidates(t.s, t.c)[*t.s.latch.active];
    const bool stays = seat.answers() || t.s.start.keeps_plan() || t.led_by_role;
    return stays ? std::optional(std::move(seat)) : std::nullopt;
}

// ---- what people are told

/// Reloaded, and none of its endpoints has passed since: the checks may be wrong, and what was answered
/// stays.
void tell_never_passed(Turn& t) {
    Opening& o = *t.s.start.opening();
    const bool late = t.c.now.mono - t.s.born >= provisional_for;
    if (!t.s.start.keeps_plan() || o.passed || o.never_passed || t.c.doubt || !(late || all_judged(t)))
        return;
    // An object may get its address at any time, and its checks say nothing until they have probed it.
    const auto& endpoints = t.c.service.endpoints;
    if (std::ranges::all_of(endpoints, [](const Endpoint& e) { return e.object || e.vacant; }) &&
        !(std::ranges::any_of(endpoints, has_answer) && all_judged(t)))
        return;
    o.never_passed = t.c.now.mono;
    t.say(Change::checks_never_passed, Severity::critical, never_passed_text(t.s, t.c));
}

void tell_long_opening(Turn& t) {
    if (t.s.start.keeps_plan() || t.s.start.opening()->passed ||
        std::exchange(t.s.start.opening()->told, true))
        return;
    t.say(Change::undecided_over, Severity::warning,
          t.s.answer.last_good.empty()
              ? "the checks gave no verdict within 10 seconds. DNS answers with all sites that are not known "
                "to be unhealthy"
              : "the checks gave no verdict within 10 seconds. DNS answers as before the start");
}

// ---- opening

void open(Turn& t, bool decided) {
    expect(!t.s.start.served(), "a service is opened once");
    t.s.start.decide();
    t.s.first_place.unsure |= !decided && !t.s.latch.active && !t.c.service.follows_primary();
    if (!decided)
        for (EndpointIndex e = 0; e < t.s.endpoints.size(); ++e)
            t.s.endpoints[e].fit |= t.s.endpoints[e].presumed = keeps_its_place(t, e);
}

/// The endpoint that an active/passive service has been served from for 10 s, although its stateful check
/// gives no result. It becomes the service's place, so that leaving it needs what any failover needs.
std::optional<EndpointIndex> served_without_verdict(const Turn& t) {
    const bool ordered = std::holds_alternative<ActivePassive>(t.c.service.policy) && !t.c.service.group;
    const bool late = t.c.now.mono - t.s.born >= long_opening;
    if (!ordered || !late || t.c.doubt || t.s.latch.active || t.s.start.keeps_plan() ||
        t.s.plan.choices.size() != 1)
        return std::nullopt;
    const EndpointIndex e = t.s.plan.choices.front().endpoint;
    if (e == no_endpoint || is_judged(t, e) || !is_unseen(t, e)) return std::nullopt;
    const Assessment& verdicts = t.s.endpoints[e].assessment;
    const bool blind = verdicts.application == Readiness::ready && verdicts.stateful == Readiness::undecided;
    return blind ? std::optional(e) : std::nullopt;
}

void open_follower(Turn& t) {
    const bool late = t.c.now.mono - t.s.born >= long_opening;
    const bool ready = t.claim_confirmed || (t.s.start.warm() && t.s.followed);
    const bool about_to_follow =
        t.c.votes && (told_primary(t) || std::ranges::any_of(t.claims, &SiteClaim::fresh));
    if (!ready && !(late && (t.s.followed || (all_judged(t) && !about_to_follow)))) {
        if (late) tell_long_opening(t);
        return t.due(t.s.born + long_opening);
    }
    const bool kept = t.s.start.keeps_plan();
    open(t, ready);
    if (ready && (kept || t.s.start.resumes())) return;
    t.news |= ready; // The plan may stay the same, but its reason is now the primary.
    if (ready) t.say(Change::served, Severity::info, t.why.empty() ? "the first answer is decided" : t.why);
    else
        t.say(Change::undecided_over, Severity::warning,
              t.s.followed
                  ? "no primary database was found within 10 seconds. Traffic goes to the last known primary"
                  : "no primary database was found within 10 seconds. DNS answers as if all sites were down");
}

} // namespace

std::string never_passed_text(const ServiceState& s, const ServiceContext& c) {
    std::string text = "Its checks have never passed since the configuration was read. A site that fails "
                       "may stay in rotation. Verify the checks and their targets.";
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e)
        if (!s.endpoints[e].excluded) add_sentence(text, c.datacenter(e) + ": " + unfit_reason(s, c, e));
    return text;
}

void open_service(Turn& t) {
    follow_active_site(t);
    if (t.s.start.served() || awaits_active_site(t.s, t.c)) return;
    if (t.s.frozen && !freezing_override(t.c)) { // it was restored, and has ended since
        t.s.frozen.reset();
        t.frozen = t.s.freeze.thawed = false;
    }
    if (t.s.frozen) {
        const bool waits = holds_queries(t, awaits_others(t));
        if (std::exchange(t.s.plan.undecided, waits) != waits) t.out.plans.push_back(t.s.index);
    }
    if (awaits_others(t)) return t.due(t.c.votes->asks_until);
    if (t.s.frozen) { // it was restored, and still holds
        t.s.start.decide();
        t.was_served = true;
        if (t.s.freeze.thawed) t.due(t.c.now.mono + 1ms);
        return;
    }
    // What is judged at the first moment was by checks that have not changed, unless these had not decided it
    // either.
    const bool known_before = t.c.now.mono == t.s.born && !t.s.answer.kept;
    if (t.s.start.keeps_plan() && t.c.doubt)
        t.s.born = t.c.now.mono; // what doubts itself decides nothing anew
    if (t.c.service.follows_primary()) return open_follower(t);
    Opening& o = *t.s.start.opening();
    const bool any = std::ranges::any_of(t.s.endpoints, usable_here);
    const bool nobody = std::ranges::all_of(t.s.endpoints, &EndpointState::excluded);
    if (any && !o.passed) o.passed = t.c.now.mono;
    const auto chooses = chooses_from(t);
    if (chooses && t.c.now.mono >= *chooses && !o.provisional) o.provisional = t.c.now.mono;
    const bool decided = is_decided(t) && (o.passed || nobody || known_before || !t.s.start.keeps_plan());
    const bool over = o.provisional && !t.c.doubt && t.c.now.mono - *o.provisional >= provisional_for;
    const auto unjudged = decided ? std::nullopt : served_without_verdict(t);
    if (unjudged) t.s.answer.last_good = {*unjudged};
    if (!decided && !over && !unjudged) {
        tell_never_passed(t);
        if (o.never_passed) t.due(t.c.now.mono + failures_reviewed_every);
        if (t.c.now.mono - t.s.born >= long_opening) tell_long_opening(t);
        for (const Instant when :
             {t.s.born + long_opening, t.s.born + provisional_for, chooses.value_or(Instant{}),
              o.provisional.value_or(Instant{}) + provisional_for})
            t.due(when);
        return;
    }
    const bool kept = t.s.start.keeps_plan();
    open(t, decided);
    if (kept || t.s.start.resumes()) return; // nothing new: it was answered all the time
    t.say(Change::served, Severity::info,
          unjudged ? "the stateful check in " + t.datacenter(*unjudged) +
                         " has given no result. The service stays there"
          : !decided ? "not every preferred site could be checked in time. The `failback` setting decides "
                       "whether the service returns there"
          : t.why.empty() ? "the first answer is decided"
                          : t.why);
}

AnswerPlan opening_plan(Turn& t) {
    const Opening& o = *t.s.start.opening();
    const bool follows = t.c.service.follows_primary();
    AnswerPlan plan;
    const bool empty = t.s.plan.kind == AnswerPlan::Kind::servfail &&
                       t.c.service.on_all_down.mode != OnAllDown::Mode::servfail;
    if (awaits_active_site(t.s, t.c)) plan = {};
    else if (t.s.start.keeps_plan() && !o.provisional && !empty && !answers_excluded(t)) {
        const Chosen instead = follows ? Chosen{} : under_wrong_checks(t);
        plan = instead.empty() ? t.s.plan : plan_of(t, instead);
    } else if (follows) plan = followers_plan(t);
    else if (const auto seat = seat_in_group(t)) plan = only(*seat);
    else { // what was chosen for a while may have failed since, and nothing else be judged
        const Chosen chosen = o.provisional ? provisional(t) : Chosen{};
        plan = plan_of(t, chosen.empty() ? remembered(t) : chosen);
    }
    plan.undecided = holds_queries(t, !goes_on(t.s) || awaits_others(t));
    return plan;
}

bool judged_above(const ServiceState& s, const ServiceContext& c, EndpointIndex seat) {
    const auto* p = std::get_if<ActivePassive>(&c.service.policy);
    if (!p) return true;
    for (const EndpointIndex e : p->order) {
        if (e == seat) return true;
        if (!is_judged(s, c, e)) return false;
    }
    return true;
}

AnswerPlan unjudged_plan(Turn& t) { return plan_of(t, remembered(t)); }

bool some_unjudged(const Turn& t) {
    bool open = false;
    for (EndpointIndex e = 0; e < t.s.endpoints.size(); ++e)
        open |= !is_judged(t, e) && has_answer(t.c.service.endpoints[e]);
    return open;
}

} // namespace fairway::policies
