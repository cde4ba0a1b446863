// Services that move together: what each says of a datacenter is joined before any of them decides.
//
// A datacenter is usable for the group where every service that has an endpoint there is fit. A service that
// is fit nowhere binds nobody: no move would help it, and the others must not be held by it. Where all are
// fit nowhere nobody moves, which L10 allows for groups alone.
#include "policies/service/answer/group.hpp"

#include "config/sentence.hpp"
#include "policies/service/answer/last_resorts.hpp"
#include "policies/service/database/data_risk.hpp"
#include "policies/service/database/standbys.hpp"
#include "policies/service/decided.hpp"
#include "policies/service/sites/delays.hpp"
#include "policies/service/sites/eligibility.hpp"
#include "policies/service/sites/site_facts.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// Where the primary is the role alone has led, not fitness; of its standbys the application counts.
Readiness verdict(const Turn& t, EndpointIndex e) {
    const EndpointState& state = t.s.endpoints[e];
    if (t.c.service.follows_primary()) return state.assessment.application;
    if (state.fit || state.delays.last_resort) return Readiness::ready;
    // An endpoint without an address never gets a verdict, so the group does not wait for one.
    const Endpoint& endpoint = t.c.service.endpoints[e];
    if (endpoint.object && state.before && !state.before->fit) return Readiness::unready; // before a restart
    if (lacks_address(t.c, e) && t.s.start.served() && t.s.latch.active && t.s.latch.active != e)
        return Readiness::unready;
    return state.readiness == Readiness::undecided ? Readiness::undecided : Readiness::unready;
}

/// Of those not fit nowhere: these have a say in where the group is.
bool binds_without(const Turn& t, std::optional<EndpointIndex> lost) {
    for (EndpointIndex e = 0; e < t.s.endpoints.size(); ++e) {
        if (e == lost || t.s.endpoints[e].excluded || (t.s.start.served() && lacks_address(t.c, e))) continue;
        if (verdict(t, e) != Readiness::unready) return true;
    }
    return false;
}
bool binds(const Turn& t) { return binds_without(t, std::nullopt); }

/// The endpoint of `t` in the datacenter whose primary the leader follows.
std::optional<EndpointIndex> beside_primary(const Turn& t, const Turn& leader) {
    if (!leader.s.followed) return std::nullopt;
    return t.c.service.endpoint_in(leader.c.service.endpoints[leader.s.followed->endpoint].datacenter);
}

/// An endpoint that is out of rotation has no say, except that a group does not move to drained addresses.
bool has_say(const Turn& t, EndpointIndex e) {
    const EndpointState& state = t.s.endpoints[e];
    return !state.excluded || (t.s.latch.active && t.s.latch.active != e && !t.c.service.follows_primary() &&
                               are_last_addresses(state.drained, t.c.service.endpoints[e], nullptr));
}

/// What the services that bind say of one datacenter. Each service hears this sum without its own part.
struct Voices {
    struct Objection {
        const Turn* by;
        std::string reason;
    };
    std::size_t ready = 0, unready = 0, undecided = 0, unbraked = 0, excused = 0, unready_after_loss = 0;
    std::vector<Objection> objections; ///< the first two
    const Turn* latest = nullptr;      ///< began to pass last
    Instant latest_since{}, second_since{};
};

/// The part of one endpoint in Voices.
struct Voice {
    bool ready = false, unready = false, undecided = false, unbraked = false, unready_after_loss = false;
    Voice() = default;
    Voice(const Turn& t, EndpointIndex e, const Turn& leader)
        : ready(verdict(t, e) == Readiness::ready),
          unready(verdict(t, e) == Readiness::unready),
          undecided(verdict(t, e) == Readiness::undecided),
          unbraked(!ready && !t.s.endpoints[e].brake.keeps),
          unready_after_loss(unready && binds_without(t, beside_primary(t, leader))) {}
};

void speak(const Turn& t, EndpointIndex e, const Voice& voice, Voices& sum) {
    sum.ready += voice.ready;
    sum.unready_after_loss += voice.unready_after_loss;
    sum.unready += voice.unready;
    sum.undecided += voice.undecided;
    sum.unbraked += voice.unbraked;
    const Instant since = t.s.endpoints[e].work.since.value_or(passing_since(t.c, e));
    sum.second_since = std::max(sum.second_since, std::min(since, sum.latest_since));
    if (since > sum.latest_since) sum.latest = &t, sum.latest_since = since;
    if ((voice.unready || voice.undecided) && sum.objections.size() < 2)
        sum.objections.push_back(
            {&t, t.c.service.title() +
                     ", which is in the same group, is unhealthy there: " + unfit_reason(t.s, t.c, e)});
}

void hear(Turn& t, EndpointIndex e, const Voices& sum, const Voice& own) {
    EndpointState& state = t.s.endpoints[e];
    state.group.verdict = sum.unready > own.unready       ? Readiness::unready
                          : sum.undecided > own.undecided ? Readiness::undecided
                                                          : Readiness::ready;
    state.group.fails_after_loss = sum.unready_after_loss > own.unready_after_loss;
    state.group.served = sum.ready > own.ready;
    state.group.only_braked = sum.unbraked == own.unbraked;
    state.group.excused = sum.excused > 0;
    state.group.ready_since = sum.latest == &t ? sum.second_since : sum.latest_since;
    const auto other = std::ranges::find_if(sum.objections, [&](const auto& o) { return o.by != &t; });
    state.group.reason = other == sum.objections.end() ? "" : other->reason;
    state.group.risk.reset();
}

void hear_all(std::span<Turn> turns) {
    std::vector<Voices> by_datacenter(turns.front().c.model.datacenters.size());
    for (const Turn& t : turns) {
        const bool bound = binds(t);
        for (EndpointIndex e = 0; e < t.s.endpoints.size(); ++e) {
            Voices& sum = by_datacenter[t.c.service.endpoints[e].datacenter];
            t.c.each_stateful(e, [&](const MemberState& m) { sum.excused += m.health.excused; });
            if (bound && has_say(t, e)) speak(t, e, Voice(t, e, turns.front()), sum);
        }
    }
    for (Turn& t : turns) {
        const bool bound = binds(t);
        for (EndpointIndex e = 0; e < t.s.endpoints.size(); ++e)
            hear(t, e, by_datacenter[t.c.service.endpoints[e].datacenter],
                 bound && has_say(t, e) ? Voice(t, e, turns.front()) : Voice());
    }
}

/// Fit somewhere, but nowhere where the others are.
bool is_split(const Turn& t) {
    if (t.c.service.follows_primary()) return false; // the role alone moves it
    bool alone = false;
    for (const EndpointState& e : t.s.endpoints) {
        if (e.excluded || !(e.fit || e.delays.last_resort)) continue;
        if (e.group.verdict != Readiness::unready || e.group.only_braked) return false;
        alone = true;
    }
    return alone;
}

void press(std::span<Turn> turns) {
    for (Turn& t : turns) use_last_resorts(t, lacks_site(t.s, t.c));
    hear_all(turns);
    if (std::ranges::none_of(turns, is_split)) return;
    for (Turn& t : turns) use_last_resorts(t, true);
    hear_all(turns);
}

/// A leader that is fit nowhere decides for those that are fit somewhere.
void stand_in(std::span<Turn> turns) {
    const Turn& leader = turns.front();
    const bool needed = !binds(leader) && std::ranges::any_of(turns.subspan(1), binds);
    for (Turn& t : turns)
        for (EndpointState& e : t.s.endpoints)
            e.group.stands_in =
                needed && &t == &leader && !e.excluded && e.group.served && e.group.verdict == Readiness::ready;
}

/// What keeps the group from being where all of it is fit.
std::string trouble(const Group& group, std::span<const Turn> turns) {
    const Turn& leader = turns.front();
    if (leader.c.service.follows_primary()) {
        if (!leader.s.followed) return {};
        const EndpointState& seat = leader.s.endpoints[leader.s.followed->endpoint];
        return seat.group.verdict == Readiness::unready ? leader.datacenter(leader.s.followed->endpoint) +
                                                              " has the primary database, but " + seat.group.reason
                                                        : std::string();
    }
    const auto it = std::ranges::find_if(turns, &Turn::group_split);
    if (it == turns.end()) return {};
    std::string text = "The services of the group " + group.name +
                       " stay where they are, because no site is healthy for all of them.";
    for (EndpointIndex e = 0; e < it->s.endpoints.size(); ++e)
        if (const EndpointState& state = it->s.endpoints[e]; !state.group.reason.empty())
            add_sentence(text, it->datacenter(e) + ": " + state.group.reason);
    return text;
}

void tell_trouble(Turn& t, std::string now) {
    if (now.empty() == t.s.group_held.has_value()) {
        if (now.empty())
            t.say(Change::group_free, Severity::info,
                  "a site is healthy for all services of the group again");
        else t.say(Change::group_held, Severity::critical, now);
    }
    update_finding(t.s.group_held, std::move(now), t.c.now.mono);
}

/// A risk to the data of any of them is one to the move of all (L16).
void hear_risks(std::span<Turn> turns) {
    Turn& leader = turns.front();
    for (EndpointIndex e = 0; e < leader.s.endpoints.size(); ++e)
        for (const Turn& other : turns.subspan(1)) {
            const auto there = other.c.service.endpoint_in(leader.c.service.endpoints[e].datacenter);
            if (other.c.service.follows_primary() || !there || !other.s.latch.active || *other.s.latch.active == *there)
                continue;
            auto risk = rpo_guard(other.s, other.c, *there);
            if (risk) leader.s.endpoints[e].group.risk = other.c.service.title() + ": " + *risk;
        }
}

/// Where the leader is: what it answers under `on_no_primary`, the primary's place, or its latch.
std::optional<DatacenterIndex> datacenter_led_to(const Turn& leader) {
    const auto& all = leader.c.service.endpoints;
    if (!leader.s.followed)
        return leader.s.latch.active ? std::optional(all[*leader.s.latch.active].datacenter) : std::nullopt;
    const auto& answered = leader.s.plan.choices;
    const bool one = answered.size() == 1 && answered[0].endpoint != no_endpoint && !leader.s.outage.all_down;
    return all[one ? answered[0].endpoint : leader.s.followed->endpoint].datacenter;
}

std::vector<bool> usable_endpoints(const ServiceState& s) {
    std::vector<bool> usable;
    for (const EndpointState& e : s.endpoints) usable.push_back(usable_here(e));
    return usable;
}

} // namespace

void join(const Group& group, std::span<Turn> turns) {
    // A service is opened before the group is heard, so it needs another turn if that changes what is usable.
    std::vector<std::pair<Turn*, std::vector<bool>>> unopened;
    for (Turn& t : turns)
        if (!t.s.start.served()) unopened.emplace_back(&t, usable_endpoints(t.s));
    hear_all(turns);
    press(turns);
    for (const auto& [t, before] : unopened)
        if (usable_endpoints(t->s) != before) t->due(t->c.now.mono + 1ms);
    for (Turn& t : turns) t.group_split = is_split(t);
    stand_in(turns);
    tell_trouble(turns.front(), trouble(group, turns));
    if (!group.ordered) return;
    hear_risks(turns);
    for (Turn& t : turns.subspan(1)) {
        t.led = true;
        t.led_by_role = turns.front().c.service.follows_primary();
        t.frozen = t.frozen && turns.front().frozen; // what an operator lets the leader do, it does for all
    }
}

void go_along(Turn& t, const Turn& leader) {
    t.abstains |= leader.abstains;
    const auto site = datacenter_led_to(leader);
    if (t.c.service.follows_primary() || t.frozen || !site) return;
    const auto to = t.c.service.endpoint_in(*site);
    if (!to || t.s.latch.active == to) return;
    if (!t.s.latch.active) {
        t.s.latch.place(*to, t.c.now.mono);
        t.latched = true;
        return;
    }
    // Put together by a reload: who is well where it is does not go where it is not. The leader comes.
    const bool worse = !usable_here(t.s.endpoints[*to]) && usable_here(t.s.endpoints[*t.s.latch.active]);
    const bool leader_moves = leader.s.latch.moves > 0 && leader.s.latch.since == t.c.now.mono;
    if (worse && !t.led_by_role && !leader_moves) return;
    t.s.start.drop_plan(); // an answer from before a start or a reload does not outlast a move of the group
    apply(t, LatchDecision::Move{*to, Change::failover,
                                 "it moves together with " + leader.c.service.title() +
                                     (leader.why.empty() ? "" : ". " + as_sentence(leader.why))});
}

} // namespace fairway::policies
