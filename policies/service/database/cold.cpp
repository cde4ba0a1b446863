#include "policies/service/database/cold.hpp"

#include "policies/service/database/database.hpp"
#include "policies/service/service.hpp"
#include "policies/service/sites/eligibility.hpp"
#include "policies/service/sites/site_facts.hpp"
#include "policies/service/when.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// A peer that has connected less than this before a promotion may have had no answer to keep.
constexpr Duration peer_settles = 10s;

/// It has passed lately, or another name server has lately seen it as a standby (L26).
bool has_passed_lately(const MemberState& m, Instant now) {
    const MemberHealth& h = m.health;
    const auto seen = std::max(h.last_pass, h.claim.role ? std::optional(h.claim.ended) : std::nullopt);
    return h.verdict() == Readiness::ready && seen && now - *seen <= believed_for(m.spec.check->timing);
}

/// It passes without a role or a lag, as while a hook changes the site. That verifies no copy.
bool reports_nothing(const MemberState& m) {
    const Observation& last = m.health.last;
    return last.outcome == Outcome::pass && !last.facts->role && !last.facts->lag;
}

/// When the oldest data that the checks without a primary report were current. Unset: none reports a lag.
std::optional<Instant> copy_taken(const ServiceContext& c, EndpointIndex e) {
    // A check without a limit counts only if no other reports a lag.
    std::optional<Instant> limited, other;
    c.each_stateful(e, [&](const MemberState& m) {
        const Observation& last = m.health.last;
        if (last.facts->role == Role::primary || (!last.facts->lag && !m.lag)) return;
        const Instant taken = last.facts->lag ? last.ended - *last.facts->lag : m.lag->reached();
        std::optional<Instant>& oldest = measures_copy(m) ? limited : other;
        oldest = std::min(oldest.value_or(taken), taken);
    });
    return limited ? limited : other;
}

bool awaits_rejoin_hook(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    if (!c.service.hooks.contains(Hook::Step::rejoin)) return false;
    const std::string& site = c.datacenter(e);
    if (const Switch* w = open_switch(s, c).is; w && w->from == site) return true;
    return s.endpoints[e].owes_rejoin ||
           std::ranges::any_of(rejoins_of(s, c),
                               [&](const Operation<Rejoin>& r) { return r->datacenter == site; });
}

/// The time limit runs from the end of the promote hook, which may start the application itself.
void time_start(Turn& t, EndpointState& state) {
    const Instant now = t.c.now.mono;
    if (!state.cold_start.since) state.cold_start.since = now;
    if (state.cold_start.due && now >= *state.cold_start.due) return;
    const Switch* w = open_switch(t.s, t.c).is;
    const bool promotes = w && !w->waits() && w->promotion_begun() && w->step() < SwitchStep::await_role;
    if (promotes == state.cold_start.due.has_value())
        state.cold_start.due = promotes ? std::nullopt : std::optional(now + t.c.service.start_timeout);
    // The end of another service's hook gives this one no turn.
    t.due(state.cold_start.due.value_or(now + 1s));
}

} // namespace

bool is_at_rest(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    return is_cold(s, c, e) && !is_replaced(s, c, e);
}

Readiness copy_verdict(const ServiceContext& c, EndpointIndex e) {
    return evaluate(*c.service.stateful, [&](CheckIndex check) {
        const auto b = std::ranges::find(c.bound[e].stateful, check, &BoundCheck::check);
        if (b == c.bound[e].stateful.end() || b->members.empty()) return Readiness::ready;
        if (!measures_copy(c.members[b->members.front()]))
            return b->should_pass ? Readiness::ready : Readiness::unready;
        Readiness best = Readiness::unready;
        for (const MemberSlot slot : b->members) {
            const MemberState& m = c.members[slot];
            if (has_passed_lately(m, c.now.mono) && !reports_nothing(m)) return Readiness::ready;
            if (m.health.verdict() != Readiness::unready) best = Readiness::undecided;
        }
        return best;
    });
}

bool copy_is_seen(const ServiceContext& c, EndpointIndex e) {
    return c.any_needed_member(e, [&](const MemberState& m) {
        return (measures_copy(m) || m.health.claim.role == Role::standby) && has_passed_lately(m, c.now.mono);
    });
}

bool claims_primary(const ServiceContext& c, EndpointIndex e) {
    return claim_of(e, c.bound[e], c.members, c.now.mono).fresh;
}

bool is_replaced(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    const auto& since = s.endpoints[e].succession.superseded;
    if (!since || !c.service.has_cold_standbys()) return since.has_value();
    const SiteClaim site = claim_of(e, c.bound[e], c.members, c.now.mono);
    if (site.answers || awaits_rejoin_hook(s, c, e)) return true;
    return c.service.standby != Service::Standby::backup && copy_taken(c, e) <= since;
}

std::string restore_loss(const ServiceContext& c, EndpointIndex e) {
    const auto taken = copy_taken(c, e);
    if (!taken)
        return "the age of the newest backup in " + c.datacenter(e) +
               " is unknown. A restore loses all writes since that backup";
    return "the newest backup in " + c.datacenter(e) + " is " +
           brief(std::chrono::floor<std::chrono::seconds>(c.now.mono - *taken)) +
           " old. A restore loses all writes since " + when(c.now.wall_at(*taken), c.now.wall);
}

void watch_start(Turn& t) {
    if (!t.s.followed) return;
    for (EndpointIndex e = 0; e < t.s.endpoints.size(); ++e) {
        EndpointState& state = t.s.endpoints[e];
        const bool cold = is_cold(t.s, t.c, e);
        const bool starts = !cold && state.cold_start.pending && t.c.service.has_cold_standbys() &&
                            state.assessment.application != Readiness::ready;
        state.cold_start.pending = cold || starts;
        if (starts) {
            time_start(t, state);
        } else if (state.cold_start.since) {
            state.cold_start.since.reset();
            state.cold_start.due.reset();
        }
    }
}

bool has_not_started(const ServiceState& s) {
    return s.followed && s.endpoints[s.followed->endpoint].cold_start.since;
}

bool is_starting(const ServiceState& s, const ServiceContext& c) {
    if (!has_not_started(s)) return false;
    const auto& due = s.endpoints[s.followed->endpoint].cold_start.due;
    return !due || c.now.mono < *due;
}

std::string start_text(const ServiceState& s, const ServiceContext& c) {
    const EndpointIndex e = s.followed->endpoint;
    const std::string why = tier_reason(s, c, e, c.bound[e].application, Readiness::unready);
    if (is_starting(s, c))
        return c.datacenter(e) + " has been promoted, and its application is starting: " + why;
    return c.datacenter(e) + " has been promoted, but its application has not started within " +
           brief(c.service.start_timeout) + " (start_timeout): " + why;
}

std::optional<EndpointIndex> answered_during_start(const Turn& t) {
    if (!is_starting(t.s, t.c) || t.s.answer.last_good.size() != 1) return std::nullopt;
    const EndpointIndex old = t.s.answer.last_good.front();
    if (old == t.s.followed->endpoint || t.s.endpoints[old].excluded) return std::nullopt;
    const auto is_answered = [&](EndpointIndex e) {
        return std::ranges::count(t.s.plan.choices, e, &Choice::endpoint) > 0;
    };
    const Endpoint& target = t.c.service.endpoints[t.s.followed->endpoint];
    const bool lacks_address = target.addresses.empty() && !target.cname;
    const bool has_left =
        is_answered(t.s.followed->endpoint) || (lacks_address && !is_answered(old) && !t.s.outage.all_down);
    if (!t.s.plan.undecided && has_left) return std::nullopt;
    // No client stays with a replaced primary that may accept writes (G4).
    const Switch* w = open_switch(t.s, t.c).is;
    // A machine that was switched off boots as a primary, and may do so between two probes.
    const auto has_powered_off = [&](const ServiceState* mover) {
        const auto& end = mover->history.last;
        return end && end->powered_off && end->from == t.c.datacenter(old) && moves_with(t.s, t.c, *mover);
    };
    const bool unfenced = (w && (w->accepts_two_primaries() || w->fence.failed() || w->fence.powered_off)) ||
                          std::ranges::any_of(initiators_of(t.s, t.c), has_powered_off);
    // In a pair, the old datacenter may have started again behind a partition.
    if (const Assembly* votes = t.c.votes; votes && votes->is_pair()) {
        const NodeIndex peer = votes->cluster.peer();
        const Instant connected = std::max(votes->peers[peer].since, votes->peers[peer].introduced);
        if (!votes->is_present(peer) || connected + peer_settles >= t.s.reign.since || t.s.plan.undecided)
            return std::nullopt;
    }
    const SiteClaim& site = t.claims[old];
    const bool may_write = t.c.any_member(old, [](const MemberState& m) {
        if (m.health.last.reason == Reason::refused) return false; // as after its fence
        return m.health.claim.known == Role::primary || (m.spec.stateful && !m.health.claim.known);
    });
    return unfenced || (may_write && !site.ended() && !site.read_only) ? std::nullopt : std::optional(old);
}

bool is_stopped_by_switch(const ServiceState& s, const ServiceContext& c) {
    const Switch* w = c.service.has_cold_standbys() && s.followed ? open_switch(s, c).is : nullptr;
    return w && !w->waits() && (w->fence.begun() || w->promotion_begun()) &&
           w->from == c.datacenter(s.followed->endpoint);
}

bool is_stopped_by_switchover(const ServiceState& s, const ServiceContext& c) {
    return is_stopped_by_switch(s, c) && open_switch(s, c)->no_loss();
}

} // namespace fairway::policies
