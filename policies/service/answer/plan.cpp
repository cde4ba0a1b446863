#include "policies/service/answer/plan.hpp"

#include "policies/choose/all_down.hpp"
#include "policies/service/answer/last_resorts.hpp"
#include "policies/service/answer/reason.hpp"
#include "policies/service/database/cold.hpp"
#include "policies/service/database/objects.hpp"
#include "policies/service/database/standbys.hpp"
#include "policies/service/service.hpp"
#include "policies/service/sites/candidates.hpp"
#include "policies/service/sites/ranking.hpp"
#include "policies/service/start/opening.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

std::vector<Candidate> not_excluded(const ServiceState& s, const ServiceContext& c) {
    return without_drained_addresses(with_all_addresses(s, c), s);
}

/// `on_all_down` sends no client to a replaced primary, which may boot and accept writes (G4).
std::vector<Candidate> without_replaced(std::vector<Candidate> list, const Turn& t) {
    for (Candidate& k : list) {
        if (!t.s.followed || k.endpoint == t.s.followed->endpoint ||
            !t.s.endpoints[k.endpoint].succession.superseded)
            continue;
        k.usable = false;
        k.excluded = true;
    }
    return list;
}

/// What a plan can rest on. A half whose family no endpoint has is NODATA, whatever else there is.
enum class Footing { no_address, excluded, unjudged, nothing_fit, followed, group, policy };

/// Of a half: only endpoints that the policy leaves out have its family.
bool names_no_address(const Turn& t) {
    for (EndpointIndex e = 0; t.c.service.family && e < t.s.endpoints.size(); ++e)
        if (named(t.c.service, e, t.s.endpoints[e].weight)) return false;
    return t.c.service.family.has_value();
}

Footing footing(const Turn& t, std::span<const Candidate> list) {
    if (!has_family(t.c.service) || names_no_address(t)) return Footing::no_address;
    if (std::ranges::all_of(t.s.endpoints, &EndpointState::excluded)) return Footing::excluded;
    if (t.led_by_role && t.s.latch.active)
        return t.s.endpoints[*t.s.latch.active].excluded ? Footing::excluded : Footing::group;
    if (!t.c.service.follows_primary()) {
        if (t.group_split && (!t.s.latch.active || !t.s.endpoints[*t.s.latch.active].excluded))
            return Footing::group;
        if (std::ranges::any_of(list, &Candidate::fit)) return Footing::policy;
        return some_unjudged(t) ? Footing::unjudged : Footing::nothing_fit;
    }
    if (!t.s.followed) return Footing::nothing_fit;
    if (t.s.endpoints[t.s.followed->endpoint].excluded) return Footing::excluded;
    bool give_up = t.s.absence.critical && t.c.service.on_no_primary == Service::OnNoPrimary::on_all_down;
    give_up |= t.s.outage.all_down && answered_during_start(t);
    return give_up ? Footing::nothing_fit
                   : Footing::followed; // the followed site stays, whatever is fit (L14)
}

/// Tells when its footing is lost and regained, and `plan` is answered instead.
void tell_footing(Turn& t, Footing g, const AnswerPlan& plan) {
    const bool down = g == Footing::nothing_fit, excluded = g == Footing::excluded;
    const bool was_down = t.s.outage.all_down.has_value(), was_excluded = t.s.outage.all_excluded.has_value();
    update_condition(t.s.outage.all_down, down, t.c.now.mono);
    update_condition(t.s.outage.all_excluded, excluded, t.c.now.mono);
    if (down == was_down && excluded == was_excluded) return;
    t.news = t.outdates_reason = true;
    const Cause cause = reason_of(t, t.s.plan, plan);
    if (down && !was_down) t.say(Change::all_down, Severity::critical, cause.why).evidence = cause.evidence;
    if (excluded && !was_excluded) t.say(Change::all_down, Severity::critical, cause.why);
    if (!down && !excluded) t.say(Change::all_down_over, Severity::info, cause.why);
}

/// A standby that could take over; until one is known again (after a restart), the one that was answered.
AnswerPlan standby_plan(const Turn& t, std::span<const Candidate> list) {
    for (const Candidate& k : list)
        if (can_take_over(t.s, t.c, k.endpoint)) return only(k);
    EndpointIndex last = t.s.answer.last_good.empty() ? t.s.followed->endpoint : t.s.answer.last_good.front();
    return only(list[t.s.endpoints[last].excluded ? t.s.followed->endpoint : last]);
}

/// It is fit somewhere, but nowhere where all of its group are: nobody moves. Without a place to stay at,
/// each answers for itself.
AnswerPlan group_plan(Turn& t, std::vector<Candidate> list) {
    if (t.s.latch.active) return only(list[*t.s.latch.active]);
    const auto stays = [&](const Candidate& k) {
        return k.usable || std::ranges::find(t.s.answer.last_good, k.endpoint) != t.s.answer.last_good.end();
    };
    const bool any = std::ranges::any_of(
        list, [&](auto& k) { return stays(k) && !t.s.endpoints[k.endpoint].excluded && k.answers(); });
    for (Candidate& k : list) {
        const EndpointState& state = t.s.endpoints[k.endpoint];
        k.fit = !state.excluded && (any ? stays(k) : state.fit || state.delays.last_resort);
        k.usable = k.fit;
    }
    return select({t.c.model, t.c.service, list, t.c.plans}, t.s.latch.active);
}

/// What `last_good` means: of services that move together, where they are by now.
std::vector<EndpointIndex> good_before(const Turn& t) {
    const auto& group = t.c.service.group;
    const bool moves_along = group && t.c.model.groups[*group].ordered && t.s.latch.active;
    return moves_along ? std::vector{*t.s.latch.active} : last_good_sites(t.s, t.c);
}

/// The next probe confirms a new primary. What `on_no_primary` has chosen stays until then, or clients would
/// return to the lost one for a moment.
bool awaits_new_primary(const Turn& t) {
    if (t.c.service.on_no_primary == Service::OnNoPrimary::hold || !t.s.followed || !t.s.claims.claimed)
        return false;
    const auto is_new = [&](const SiteClaim& k) {
        return k.fresh && !k.confirmed && continues(k, t.s.followed);
    };
    const auto is_excluded = [&](const Choice& k) {
        return k.endpoint != no_endpoint && t.s.endpoints[k.endpoint].excluded;
    };
    return t.was_served && !t.claims[t.s.followed->endpoint].fresh && std::ranges::any_of(t.claims, is_new) &&
           std::ranges::none_of(t.s.plan.choices, is_excluded);
}

/// The other nodes have moved a stateless service to an alias that this one has yet to resolve. Until then
/// the healthy site of the last answer is better than SERVFAIL (L27).
bool awaits_alias(const Turn& t, std::span<const Candidate> list) {
    const Service& service = t.c.service;
    if (!t.c.votes || !t.s.latch.active || service.stateful || service.group || !service.hooks.empty())
        return false;
    if (!service.endpoints[*t.s.latch.active].alias ||
        !service.endpoints[*t.s.latch.active].addresses.empty())
        return false;
    const auto& last = t.s.plan.choices;
    return !t.s.outage.all_down && last.size() == 1 && last.front().endpoint < list.size() &&
           list[last.front().endpoint].fit;
}

/// The latch waits for one more probe of the site that `on_all_down` answers (L10).
bool awaits_first_place(const Turn& t, std::span<const Candidate> list) {
    const auto& last = t.s.plan.choices;
    const bool is_latched =
        std::holds_alternative<ActivePassive>(t.c.service.policy) && !t.c.service.follows_primary();
    return is_latched && !t.s.latch.active && t.s.outage.all_down && last.size() == 1 &&
           last.front().endpoint < list.size() && !list[last.front().endpoint].excluded &&
           std::ranges::any_of(list, &Candidate::fit) && t.s.runbook.drill_held.empty() && !t.group_split;
}

AnswerPlan followed_plan(const Turn& t, std::span<const Candidate> list) {
    if (const auto old = answered_during_start(t)) return only(list[*old]);
    bool standby = t.s.absence.critical && t.c.service.on_no_primary == Service::OnNoPrimary::standby;
    return standby ? standby_plan(t, list) : only(list[t.s.followed->endpoint]);
}

} // namespace

std::string site_of(const Choice& choice, const ServiceContext& c) {
    if (choice.fails()) return "SERVFAIL";
    if (choice.endpoint == no_endpoint) return std::string(to_string(c.service.on_all_down.mode));
    return c.datacenter(choice.endpoint);
}

namespace {

/// The endpoint of a primary, a latch or a strict branch may have no address yet. Its clients get SERVFAIL.
/// In the first second of a process its name is still being resolved, so queries wait (L20).
AnswerPlan with_an_address(AnswerPlan plan, Turn& t) {
    const auto is_empty = [&](const Choice& c) {
        return c.addresses.empty() && c.endpoint != no_endpoint &&
               t.c.service.endpoints[c.endpoint].borrows();
    };
    if (std::ranges::none_of(plan.choices, is_empty)) return plan;
    for (Choice& choice : plan.choices)
        if (is_empty(choice)) choice.endpoint = no_endpoint;
    if (plan.choices.size() > 1) return plan;
    t.due(t.s.born + 1s);
    return {.undecided = plan.undecided || (t.c.now.mono < t.s.born + 1s && !t.c.doubt)};
}

AnswerPlan plan_on(Footing g, Turn& t, std::vector<Candidate> list) {
    switch (g) {
    case Footing::no_address: return {.kind = AnswerPlan::Kind::nodata};
    case Footing::excluded: return {};
    case Footing::unjudged: return unjudged_plan(t);
    case Footing::nothing_fit:
        return all_down(t.c.model, t.c.service,
                        in_best_class(without_replaced(not_excluded(t.s, t.c), t), t.s, t.c), good_before(t),
                        t.s.latch.active, t.c.plans);
    case Footing::followed: return followed_plan(t, list);
    case Footing::group: return group_plan(t, std::move(list));
    case Footing::policy: break;
    }
    return select({t.c.model, t.c.service, list, t.c.plans}, t.s.latch.active);
}

} // namespace

AnswerPlan make_plan(Turn& t) {
    if (!t.s.start.served()) return with_an_address(without_released(opening_plan(t), t.s, t.c), t);
    if (awaits_new_primary(t)) return t.s.plan;
    auto list = candidates(t.s, t.c);
    if (awaits_alias(t, list)) return only(list[t.s.plan.choices.front().endpoint]);
    if (awaits_first_place(t, list)) return t.s.plan;
    const Footing g = footing(t, list);
    t.s.start.note_guess(g == Footing::unjudged);
    AnswerPlan plan = with_an_address(without_released(plan_on(g, t, std::move(list)), t.s, t.c), t);
    tell_footing(t, g, plan);
    return plan;
}

void judge_frozen_footing(Turn& t) {
    Footing g = footing(t, candidates(t.s, t.c));
    // A frozen service follows no new primary, and an exclusion that the freeze holds back has no effect yet.
    const bool lacks_primary = t.c.service.follows_primary() && !t.s.followed;
    if (g == Footing::unjudged || (lacks_primary && !t.s.claims.claimed)) return;
    if (lacks_primary || (g == Footing::excluded && t.s.plan.kind != AnswerPlan::Kind::servfail))
        g = Footing::policy;
    tell_footing(t, g, t.s.plan);
}

} // namespace fairway::policies
