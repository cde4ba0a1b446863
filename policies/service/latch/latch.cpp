// The stage that keeps an active/passive service where it is: the latch, its failover and its failback (L10,
// L12).
#include "policies/service/latch/latch.hpp"

#include "config/sentence.hpp"
#include "policies/service/database/offered_commands.hpp"
#include "policies/service/database/roles.hpp"
#include "policies/service/database/runner.hpp"
#include "policies/service/database/trigger.hpp"
#include "policies/service/decided.hpp"
#include "policies/service/latch/lone_move.hpp"
#include "policies/service/latch/order_change.hpp"
#include "policies/service/latch/provisional.hpp"
#include "policies/service/overrides/rules.hpp"
#include "policies/service/sites/candidates.hpp"
#include "policies/service/sites/delays.hpp"
#include "policies/service/sites/eligibility.hpp"
#include "policies/service/start/opening.hpp"
#include "policies/service/start/unheard.hpp"
#include "policies/service/when.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// By then every site has been looked at often enough after a start, or since another one passes (L20).
constexpr Duration judged_after = 10s;

/// Name servers that see a site in two ways for a moment do not move a service to and fro.
constexpr Duration agreed_within = 10s;

/// The first endpoint that is better than the active one, fit and whole; nullopt if the active one is the
/// best there is.
std::optional<EndpointIndex> better_than_active(const ServiceState& s, const ServiceContext& c,
                                                const ActivePassive& p) {
    const bool skips_delays = is_stopgap(c.service, *s.latch.active);
    for (EndpointIndex e : p.order) {
        if (e == *s.latch.active) return std::nullopt;
        const EndpointState& state = s.endpoints[e];
        const bool is_back = state.fit || (skips_delays && state.delays.last_resort);
        if (is_back && !state.degraded && state.group.verdict == Readiness::ready) return e;
    }
    return std::nullopt;
}

/// What the rules have against a return now, in words, and when they may have changed.
std::string keeps_from_returning(const ServiceState& s, const ServiceContext& c, std::vector<Instant>& due) {
    const Rules& rules = c.model.rules;
    if (const auto window = hold_window(rules, c.now.wall)) {
        due.push_back(c.now.at(window->until));
        return window->text();
    }
    if (!rules.switch_at_most_every || s.latch.moves == 0) return {};
    const Instant when = s.latch.since + *rules.switch_at_most_every;
    if (c.now.mono >= when) return {};
    due.push_back(when);
    return "it has moved less than " + brief(*rules.switch_at_most_every) + " ago (switch_at_most_every)";
}

void consider_failback(LatchDecision& d, const ServiceState& s, const ServiceContext& c,
                       EndpointIndex better) {
    using Mode = Service::Failback;
    if (s.latch.provisional && !d.confirmed && s.latch.provisional->agreed == better &&
        (c.service.failback == Mode::manual || is_stateless_in_pair(c)) && c.votes &&
        c.votes->hears_most_places())
        return; // the other nodes are about to confirm or refute the move
    const std::string& dc = c.datacenter(better);
    if (is_stateless_in_pair(c) && only_remote_node_fails(c, better)) return;
    std::string ruled = keeps_from_returning(s, c, d.notes.due);
    if (const NodeSet others = nodes_with_reverse_order(c, *s.latch.active, better))
        ruled = "an automatic failback waits until " + c.votes->names(others) + " has the same `order`";
    const auto return_because = [&](std::string why) { d.move = {better, Change::failback, std::move(why)}; };
    if (ruled.empty() && c.service.failback == Mode::automatic) {
        const Instant when = c.votes ? s.latch.since + agreed_within : Instant{};
        if (c.now.mono >= when) return return_because(dc + " is healthy again");
        return d.notes.due.push_back(when);
    }
    if (ruled.empty() && c.service.failback == Mode::delayed) {
        const EndpointState& target = s.endpoints[better];
        const Instant recovered = target.work.since.value_or(target.since);
        const Instant when =
            std::max({recovered, target.group.ready_since, s.latch.since}) + c.service.failback_after;
        if (c.now.mono >= when)
            return return_because(dc + " has been healthy for " + brief(c.service.failback_after));
        d.notes.due.push_back(when);
    }
    if (std::exchange(d.awaiting_failback, true)) return;
    std::string text = dc + " is healthy again.";
    add_sentence(text, ruled);
    add_sentence(text, how_to_return(s, c));
    d.notes.say(c, Change::awaiting_failback, Severity::info, std::move(text)).datacenter = dc;
}

/// By the process before, less than 60 s ago; this one has answered nothing yet.
bool answered_before(const ServiceState& s) {
    return s.start.was_served() && s.plan.kind == AnswerPlan::Kind::servfail &&
           std::ranges::find(s.answer.last_good, *s.latch.active) != s.answer.last_good.end();
}

/// The active site is answered, and nothing is known against it: undecided is not failing.
bool is_open(const ServiceState& s) {
    const EndpointState& active = s.endpoints[*s.latch.active];
    const bool answered =
        std::ranges::any_of(s.plan.choices, [&](auto& k) { return k.endpoint == *s.latch.active; }) ||
        answered_before(s);
    const bool undecided =
        active.readiness == Readiness::undecided ||
        (active.readiness == Readiness::ready && active.group.verdict == Readiness::undecided);
    return undecided && active.group.verdict != Readiness::unready && !active.excluded && answered;
}

/// Only the failure count keeps the site out, and its latest probes pass. So its errors may have ended (L2a).
bool is_between_errors(const ServiceContext& c, EndpointIndex e) {
    bool passes = false, fails = false;
    each_in_group(c, e, [&](const ServiceContext& its, EndpointIndex there) {
        fails |= its.any_needed_member(there, [&](const MemberState& m) {
            const bool has_passed =
                m.health.keeps_failing() && !m.health.count.has_just_failed() && m.health.passed();
            passes |= has_passed;
            return !has_passed && m.health.ready() == Readiness::unready;
        });
    });
    return passes && !fails;
}

void consider_failover(LatchDecision& d, const ServiceState& s, const ServiceContext& c, EndpointIndex best) {
    const EndpointState& active = s.endpoints[*s.latch.active];
    const EndpointState& other = s.endpoints[best];
    const bool waits = other.group.verdict != Readiness::ready && !active.excluded; // for those it moves with
    if (!movable_here(other) || waits || best == *s.latch.active) return;
    const bool fails = active.readiness == Readiness::unready && !active.excluded;
    const bool unjudged = active.readiness == Readiness::undecided && !active.excluded &&
                          active.group.verdict != Readiness::unready;
    if (unjudged && c.service.outlives_objects() && c.service.endpoints[*s.latch.active].object)
        return; // its object has new addresses, and only a failure may lead away from it
    const bool guarded = c.service.failover == Service::Failover::approval || !c.service.hooks.empty();
    // Only a switch may lead away from an endpoint that can be probed, and a switch needs a verdict.
    const Endpoint& endpoint = c.service.endpoints[*s.latch.active];
    const bool has_target = !endpoint.addresses.empty() || endpoint.cname;
    if (unjudged && guarded && (has_target || active.assessment.stateful == Readiness::undecided)) return;
    // A node that has just adopted the others' latch may have yet to resolve and probe the endpoint.
    if (const Instant when = s.latch.since + judged_after;
        unjudged && c.votes && c.now.mono < when && c.service.endpoints[*s.latch.active].alias)
        return d.notes.due.push_back(when);
    // Another node has counted `rise` there sooner than this one, and has moved the group. Or the peer of a
    // pair has moved it in a partition, whose timeouts are about to be discarded (L30). Or another node has
    // been the first to see the site commit again (L14a).
    const bool trusts_move =
        c.votes && (other.group.stands_in || c.votes->cluster.pair || active.stall.left_behind);
    const auto is_failing = [](const MemberState& m) { return m.health.failing(); };
    if (const Instant when = s.latch.since + agreed_within; trusts_move && !active.excluded &&
                                                            c.now.mono < when &&
                                                            !c.any_needed_member(*s.latch.active, is_failing))
        return d.notes.due.push_back(when);
    if (!active.excluded && blames_link(s, c, best, d.notes)) return;
    if (!active.excluded && is_between_errors(c, *s.latch.active)) return;
    if (!active.excluded && !unjudged && awaits_recovery(c, *s.latch.active, best, d.notes)) return;
    if (fails && outage_of_active(c, *s.latch.active, active.since).kind != Outage::Kind::none)
        return; // its runbook goes first, and begins in its time (L15)
    const bool leaves = fails || (active.group.verdict == Readiness::unready && !active.excluded);
    // A switch has ended in this turn, as when its target failed. The next turn decides whether another is
    // needed.
    if (leaves && s.history.last && s.history.last->at == c.now.wall)
        return d.notes.due.push_back(c.now.mono + 1ms);
    if (const auto when = leaves ? others_may_return(c) : std::nullopt) return d.notes.due.push_back(*when);
    if (leaves && left_to_another_node(s, c, best)) return; // that one tells when it has moved (L27)
    d.move = {best, Change::failover,
              c.datacenter(*s.latch.active) +
                  (active.excluded ? " is out of rotation: " : " is unhealthy: ") +
                  unfit_reason(s, c, *s.latch.active)};
}

bool may_be_overtaken(const ServiceState& s, const ServiceContext& c, EndpointIndex seat) {
    const std::vector<std::string>& order = c.service.join_order;
    if (!order.empty() && order.front() == c.datacenter(seat)) return false;
    return c.now.mono < s.first_place.expects_until || unheard_above(c.model, c.service, seat) > 0;
}

} // namespace

bool awaits_recovery(const ServiceContext& c, EndpointIndex from, EndpointIndex to, Notes& notes) {
    constexpr Duration others_notice_within = 5s;
    Instant recovered{};
    each_in_group(c, to, [&](const ServiceContext& its, EndpointIndex there) {
        its.each_member(there, [&](const MemberState& m) {
            const Run& works = m.health.works;
            if (works.passes >= m.spec.check->timing.rise) recovered = std::max(recovered, works.begin);
        });
    });
    bool waits = false;
    const auto await = [&](const MemberState& m) {
        const MemberHealth& h = m.health;
        if (!looked_at(m) || h.ready() != Readiness::unready || h.recovers()) return;
        if (h.last.begun < recovered) {
            notes.look.push_back(m.id);
            waits = true;
        } else if (const Instant until = h.works.begin + others_notice_within;
                   c.votes && h.passed() && h.works.verdict == Readiness::unready && c.now.mono < until) {
            notes.due.push_back(until);
            waits = true;
        }
    };
    each_in_group(c, from,
                  [&](const ServiceContext& its, EndpointIndex there) { its.each_member(there, await); });
    return waits;
}

bool awaits_failback(const ServiceState& s, const ServiceContext& c) {
    if (!s.latch.awaiting_failback || !s.frozen) return s.latch.awaiting_failback;
    // The latch is not judged during a freeze, and the better site may have failed again.
    const auto* policy = std::get_if<ActivePassive>(&c.service.policy);
    return policy && s.latch.active && better_than_active(s, c, *policy);
}

std::string how_to_return(const ServiceState& s, const ServiceContext& c) {
    switch (c.service.failback) {
    case Service::Failback::manual: return "To fail back: " + command_text(Failback{c.service.title()}, s, c);
    case Service::Failback::delayed:
        return "The service fails back automatically after " + brief(c.service.failback_after) +
               " without a failure";
    case Service::Failback::automatic: break;
    }
    return "The service fails back automatically";
}

std::optional<EndpointIndex> best_place(const ServiceState& s, const ServiceContext& c) {
    auto list = candidates(s, c);
    for (Candidate& k : list)
        if (s.endpoints[k.endpoint].group.stands_in) k.fit = k.usable = true;
    // The brake keeps traffic at a failed site, but no group moves there while it has another.
    const auto objects = [&](const Candidate& k) {
        return s.endpoints[k.endpoint].group.verdict == Readiness::unready;
    };
    if (std::ranges::any_of(list, [&](const Candidate& k) { return k.fit && !objects(k); }))
        for (Candidate& k : list)
            if (objects(k)) k.fit = k.usable = false;
    return best_in_order(std::get<ActivePassive>(c.service.policy), list);
}

LatchDecision judge_latch(const ServiceState& s, const ServiceContext& c) {
    LatchDecision d{.awaiting_failback = s.latch.awaiting_failback};
    const auto* p = std::get_if<ActivePassive>(&c.service.policy);
    if (!p || p->follow_primary) return {}; // it may have been otherwise before a reload
    if (!s.start.served()) return d;
    if (!s.runbook.drill_held.empty()) return d; // what would have to run first is not run
    if (s.running && s.running->step() < SwitchStep::after_failover) return d; // the switch decides
    if (review_provisional(d, s, c)) return d;
    const auto best = best_place(s, c);
    if (!best) return d;
    if (!s.latch.active) {
        // `on_all_down` has sent the clients somewhere, and that site may have started at the same time.
        const EndpointIndex answered =
            s.outage.all_down && s.plan.choices.size() == 1 ? s.plan.choices[0].endpoint : *best;
        if (answered != *best && answered != no_endpoint && awaits_recovery(c, answered, *best, d.notes))
            return d;
        d.first = first_place(s, c, *best);
        d.overtakable = may_be_overtaken(s, c, *d.first);
        if (c.now.mono < s.first_place.expects_until) d.notes.due.push_back(s.first_place.expects_until);
        return d;
    }
    d.settled = s.first_place.unsure && judged_above(s, c, *s.latch.active) &&
                !may_be_overtaken(s, c, *s.latch.active);
    if (c.now.mono < s.first_place.expects_until) d.notes.due.push_back(s.first_place.expects_until);
    if (is_open(s) || awaits_first_address(s, c)) return d;
    if (!movable_here(s.endpoints[*s.latch.active])) consider_failover(d, s, c, *best);
    else if (auto better = better_than_active(s, c, *p)) {
        // When the first sites answer again, after a start or a fault of our own line, one that ranks higher
        // still may be back in a moment: one return is enough.
        const Instant judged =
            std::max(s.born, s.endpoints[*better].work.since.value_or(s.born)) + judged_after;
        if (c.now.mono < judged && !judged_above(s, c, *better)) d.notes.due.push_back(judged);
        else consider_failback(d, s, c, *better);
    } else d.awaiting_failback = false;
    if (d.move) d.move->binds = d.confirmed || is_backed(s, c, d.move->to);
    return d;
}

} // namespace fairway::policies
