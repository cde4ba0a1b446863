#include "policies/health/readiness.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

struct Count {
    std::size_t ready = 0, unready = 0, all = 0;
    void add(Readiness r) {
        ++all;
        ready += r == Readiness::ready;
        unready += r == Readiness::unready;
    }
    void forget_undecided() {
        if (ready > 0) all = ready + unready;
    }
    /// At least `wanted` of them ready.
    Readiness at_least(std::size_t wanted) const {
        if (ready >= wanted) return Readiness::ready;
        return all - unready < wanted ? Readiness::unready : Readiness::undecided;
    }
};

Readiness negated(Readiness r) {
    if (r == Readiness::undecided) return r;
    return r == Readiness::ready ? Readiness::unready : Readiness::ready;
}

/// Several targets of one check (L6): any of them, unless `require` says otherwise.
Readiness combine(const Count& c, Requirements::Of of) {
    switch (of) {
    case Requirements::Of::all: return c.at_least(c.all);
    case Requirements::Of::majority: return c.at_least(c.all / 2 + 1);
    case Requirements::Of::reported:
    case Requirements::Of::any: break;
    }
    return c.at_least(1);
}

bool is_reached(const MemberHealth& h) {
    return h.is_working() || (h.dispute().exists() && h.requirements() != Readiness::unready);
}

/// The cluster's verdict is ahead of this node's own, which is about to fall, or other nodes still fail it.
bool is_outvoted(const MemberHealth& h) {
    if (!h.shared || h.verdict() != Readiness::unready) return false;
    return !h.passed() || (!h.shared->recovers && h.dispute().fails_somewhere() && !h.dispute().kept);
}

Readiness verdict_of(const MemberState& m, Measure measure) {
    const MemberHealth& h = m.health;
    if (measure == Measure::lenient && h.verdict() == Readiness::ready) return h.met();
    if (measure == Measure::whole && h.verdict() == Readiness::ready && h.wholeness() == Readiness::unready)
        return Readiness::unready;
    if (measure == Measure::passing && h.works.passes > 0) return Readiness::ready;
    // Another node may have seen it return in the wrong role before this one has had a response.
    const auto& wanted = m.spec.check->requirements.role;
    const bool wrong_role =
        wanted && h.claim.role && h.claim.role != wanted && h.verdict() != Readiness::ready;
    if (measure == Measure::recovering && h.recovers() && !wrong_role) return Readiness::ready;
    if (measure == Measure::working && h.is_working() && !wrong_role) return Readiness::ready;
    if (measure == Measure::reached && is_reached(h) && !wrong_role) return Readiness::ready;
    if (measure == Measure::working && h.ready() == Readiness::unready && looked_at(m) &&
        h.last.begun == Instant{})
        return Readiness::undecided;
    unsigned rise = m.spec.check->timing.rise;
    auto up = [&](const Run& run) { return run.verdict == Readiness::ready || run.passes >= rise; };
    bool risen = !is_outvoted(h) && up(h.works) && up(h.meets) && up(h.keeps_up);
    return measure == Measure::risen && risen ? Readiness::ready : h.ready();
}

bool has_no_delay(Measure measure) {
    return measure == Measure::passing || measure == Measure::recovering || measure == Measure::working ||
           measure == Measure::reached;
}

/// A primary that serves readers only has to work.
Readiness verdict_of_primary(const MemberState& m, Measure measure) {
    const MemberHealth& h = m.health;
    if (measure == Measure::standbys) return Readiness::unready;
    const bool is_back = has_no_delay(measure) ? h.passed() : measure == Measure::risen && h.works.risen;
    return is_back && !is_outvoted(h) ? Readiness::ready : h.verdict();
}

/// The return of missing reports is measured like any other recovery (L3a).
Readiness verdict_for(const BoundCheck& b, const MemberState& m, Measure measure) {
    if (is_readers_primary(b, m) && !m.health.reports_missing()) return verdict_of_primary(m, measure);
    if (!b.fails_if_missing || !m.health.reports_missing()) return verdict_of(m, measure);
    const Run& absence = m.health.reports->absence;
    const bool is_back =
        has_no_delay(measure) ? absence.passes > 0 : measure == Measure::risen && absence.risen;
    return is_back ? verdict_of(m, measure) : Readiness::unready;
}

Readiness check_verdict(const BoundCheck& b, std::span<const MemberState> members, Measure measure) {
    Count c;
    for (MemberSlot slot : b.members) c.add(verdict_for(b, members[slot], measure));
    auto of =
        b.members.empty() ? Requirements::Of::any : members[b.members.front()].spec.check->requirements.of;
    return combine(c, of);
}

/// The verdict of a tier as far as address `i` is concerned.
Readiness tier(const Expression& e, const std::vector<BoundCheck>& bound,
               std::span<const MemberState> members, std::size_t i, Measure measure) {
    const auto verdict = [&](CheckIndex check) {
        for (const BoundCheck& b : bound) {
            if (b.check != check || b.members.empty()) continue;
            if (measure == Measure::cold && !members[b.members.front()].spec.check->requirements.max_lag)
                return b.should_pass ? Readiness::ready : Readiness::unready;
            return b.per_address ? verdict_for(b, members[b.members[i]], measure)
                                 : check_verdict(b, members, measure);
        }
        return Readiness::ready; // nothing is looked at: unchecked on purpose
    };
    return evaluate(e, std::cref(verdict)); // A copy would be allocated.
}

/// A target at address `i` asks for no traffic, or is the primary behind a name for readers.
bool drained(const BoundEndpoint& bound, std::span<const MemberState> members, std::size_t i) {
    return std::ranges::any_of(bound.application, [&](const BoundCheck& b) {
        if (!b.per_address || i >= b.members.size()) return false;
        return members[b.members[i]].health.weight == 0.0 || is_readers_primary(b, members[b.members[i]]);
    });
}

/// A drained address is not answered while another of its family can be, for the same clients.
void withdraw_drained(Assessment& a, const Endpoint& e, const BoundEndpoint& bound,
                      std::span<const MemberState> members) {
    if (e.addresses.size() < 2) return;
    const auto alike = [&](std::size_t i, std::size_t k) {
        return e.addresses[i].family == e.addresses[k].family &&
               e.networks_of(e.addresses[i]) == e.networks_of(e.addresses[k]);
    };
    std::vector<std::size_t> leaving, staying;
    for (std::size_t i = 0; i < e.addresses.size(); ++i)
        if (a.healthy[i]) (drained(bound, members, i) ? leaving : staying).push_back(i);
    for (std::size_t i : leaving)
        a.healthy[i] = std::ranges::none_of(staying, [&](std::size_t k) { return alike(i, k); });
}

/// L3: while this name server can probe no IPv6 address of a site that serves, they are all answered.
void keep_unchecked_v6(Assessment& a, const Service& s, const Endpoint& e, const BoundEndpoint& bound,
                       std::span<const MemberState> members, Measure measure) {
    for (std::size_t i = 0; i < e.checked(); ++i) {
        if (e.addresses[i].family != Family::v6) continue;
        const bool cannot_probe = std::ranges::any_of(bound.application, [&](const BoundCheck& b) {
            return b.per_address && members[b.members[i]].health.unknown_since;
        });
        a.healthy[i] = cannot_probe &&
                       tier(*s.application, bound.application, members, i, measure) == Readiness::undecided;
    }
}

bool has_ever_passed(const BoundEndpoint& bound, std::span<const MemberState> members, std::size_t i) {
    return std::ranges::any_of(bound.application, [&](const BoundCheck& b) {
        if (!b.per_address || !b.should_pass || i >= b.members.size()) return false;
        return members[b.members[i]].health.proved || members[b.members[i]].health.address_proved;
    });
}

void judge_addresses(Assessment& a, const Service& s, const Endpoint& e, const BoundEndpoint& bound,
                     std::span<const MemberState> members, Measure measure) {
    if (e.checked() == 0 &&
        !e.borrows()) { // nothing of what is answered: its checks have targets of their own
        a.application = tier(*s.application, bound.application, members, 0, measure);
        return;
    }
    Count v4, v6;
    const auto of_all = [&](const IpAddress& address) { return !e.networks_of(address); };
    const bool decisive = std::ranges::any_of(std::span(e.addresses).first(e.checked()), of_all);
    // An address that a name has come by counts for nothing until it has passed, unless none has.
    bool proved_v4 = false, proved_v6 = false;
    for (std::size_t i = 0; e.borrows() && i < e.checked(); ++i)
        (e.addresses[i].family == Family::v4 ? proved_v4 : proved_v6) |= has_ever_passed(bound, members, i);
    for (std::size_t i = 0; i < e.checked(); ++i) { // the others are answered as long as these are
        Readiness r = tier(*s.application, bound.application, members, i, measure);
        a.healthy[i] = r == Readiness::ready;
        const bool is_v4 = e.addresses[i].family == Family::v4;
        if ((is_v4 ? proved_v4 : proved_v6) && !a.healthy[i] && !has_ever_passed(bound, members, i)) continue;
        // Whom an address of some networks fails gets the others, so it takes no site out.
        if (!decisive || of_all(e.addresses[i])) (is_v4 ? v4 : v6).add(r);
    }
    if (e.borrows()) { // what its name has come by takes nothing out before it has a verdict
        v4.forget_undecided();
        v6.forget_undecided();
    }
    // IPv4 decides where there is any; an endpoint that lost only IPv6 stays (L11).
    const Readiness by_v4 = v4.at_least(s.min_healthy.of(v4.all)),
                    by_v6 = v6.at_least(s.min_healthy.of(v6.all));
    a.application = v4.all > 0 ? by_v4 : by_v6;
    if (v4.all > 0 && by_v4 == Readiness::ready && v6.all > 0 && v6.ready == 0)
        keep_unchecked_v6(a, s, e, bound, members, measure);
    a.lost_v6 = v4.all > 0 && by_v4 == Readiness::ready && v6.all > 0 && by_v6 == Readiness::unready;
    a.lost_v4 = v4.all > 0 && by_v4 == Readiness::unready && v6.all > 0 && by_v6 == Readiness::ready;
    for (std::size_t i = 0; a.lost_v6 && i < e.addresses.size(); ++i) // NODATA is what is answered of it
        if (e.addresses[i].family == Family::v6) a.healthy[i] = false;
    withdraw_drained(a, e, bound, members);
}

} // namespace

Readiness both_tiers(const Assessment& a) {
    if (a.application == Readiness::unready || a.stateful == Readiness::unready) return Readiness::unready;
    const bool ready = a.application == Readiness::ready && a.stateful == Readiness::ready;
    return ready ? Readiness::ready : Readiness::undecided;
}

Readiness evaluate(const Expression& e, const std::function<Readiness(CheckIndex)>& verdict) {
    if (!e.required) return Readiness::ready;
    if (e.op == Expression::Op::check) return verdict(e.check);
    Count c;
    for (const Expression& o : e.operands)
        if (o.required) c.add(evaluate(o, verdict));
    if (c.all == 0 && e.op != Expression::Op::negate) return Readiness::ready; // nothing in it decides
    switch (e.op) {
    case Expression::Op::all: return c.at_least(c.all);
    case Expression::Op::any: return c.at_least(std::min<std::size_t>(1, c.all));
    case Expression::Op::at_least: return c.at_least(std::min<std::size_t>(e.count, c.all));
    case Expression::Op::negate:
        return c.all == 0 ? Readiness::ready : negated(evaluate(e.operands.front(), verdict));
    case Expression::Op::check: break;
    }
    return Readiness::undecided;
}

Assessment assess(const Service& s, const Endpoint& e, const BoundEndpoint& bound,
                  std::span<const MemberState> members, Measure measure) {
    Assessment a{.healthy = std::vector<bool>(e.addresses.size(), true)};
    if (e.borrows() && e.addresses.empty()) { // its name has not been resolved yet, or its object is gone
        a.application = e.deleted || e.vacant ? Readiness::unready : Readiness::undecided;
        if (s.stateful && !bound.stateful.empty() && (e.vacant || measure == Measure::cold))
            a.stateful = tier(*s.stateful, bound.stateful, members, 0, measure);
        return a;
    }
    if (s.application && !bound.application.empty()) {
        bool facts = measure == Measure::lenient || measure == Measure::cold; // are the stateful tier's
        judge_addresses(a, s, e, bound, members, facts ? Measure::verdict : measure);
    }
    if (s.stateful && !bound.stateful.empty())
        a.stateful = tier(*s.stateful, bound.stateful, members, 0, measure);
    return a;
}

bool is_degraded(const Service& s, const Endpoint& e, const BoundEndpoint& bound,
                 std::span<const MemberState> members) {
    const auto lessened = [&](const BoundCheck& b) {
        return std::ranges::any_of(
            b.members, [&](MemberSlot m) { return members[m].health.wholeness() == Readiness::unready; });
    };
    if (std::ranges::none_of(bound.application, lessened) && std::ranges::none_of(bound.stateful, lessened))
        return false;
    const Assessment a = assess(s, e, bound, members, Measure::whole);
    return a.application == Readiness::unready || a.stateful == Readiness::unready;
}

double share_of(const BoundEndpoint& bound, std::span<const MemberState> members) {
    double least = 1;
    for (auto* tier : {&bound.application, &bound.stateful})
        for (const BoundCheck& b : *tier) {
            double sum = 0;
            for (MemberSlot m : b.members) sum += members[m].health.weight.value_or(1);
            if (!b.members.empty()) least = std::min(least, sum / static_cast<double>(b.members.size()));
        }
    return least;
}

const MemberState* culprit(std::span<const BoundCheck> tier, std::span<const MemberState> members) {
    const MemberState* worst = nullptr;
    for (const BoundCheck& b : tier)
        for (MemberSlot slot : b.members) {
            const MemberState& m = members[slot];
            if (b.fails_if_missing && m.health.reports_missing()) return &m;
            const Readiness verdict = is_readers_primary(b, m) ? m.health.verdict() : m.health.ready();
            if (verdict == Readiness::ready || !b.should_pass) continue;
            if (!worst ||
                (worst->health.ready() == Readiness::undecided && m.health.ready() == Readiness::unready))
                worst = &m;
        }
    return worst;
}

const MemberState* culprit(const BoundEndpoint& bound, std::span<const MemberState> members) {
    const MemberState *application = culprit(bound.application, members),
                      *stateful = culprit(bound.stateful, members);
    if (!application || !stateful) return application ? application : stateful;
    const bool worse =
        application->health.ready() == Readiness::undecided && stateful->health.ready() == Readiness::unready;
    return worse ? stateful : application;
}

std::string count_text(const MemberState& m) {
    return std::to_string(m.health.count.with_row()) + " of its last " +
           std::to_string(FailureCount::window) + " probes";
}

std::string errors_text(const MemberState& m) {
    const std::string& error = m.health.recent_failures->back();
    return "has failed " + count_text(m) + (error.empty() ? "" : ": " + error);
}

bool looked_at(const MemberState& m) {
    const CheckKind& kind = m.spec.check->kind;
    return !std::holds_alternative<PushCheck>(kind) && !std::holds_alternative<PrometheusCheck>(kind);
}

bool reports_position(const ProbeSpec& spec, const Facts& facts) {
    const CheckKind& kind = spec.check->kind;
    const bool anonymous =
        std::holds_alternative<MysqlCheck>(kind) || std::holds_alternative<RedisCheck>(kind);
    return facts.position && (anonymous || !facts.system.empty());
}

std::string commit_failure(const MemberState& m, const Facts& facts) {
    // MySQL has no role: a primary that was set read-only is a standby of nobody.
    const bool demoted = std::holds_alternative<MysqlCheck>(m.spec.check->kind) &&
                         m.health.claim.was_primary && facts.receives != true && facts.upstream.empty() &&
                         !facts.quorum;
    if (facts.role != Role::primary && !demoted) return {};
    return facts.read_only == true ? "it is read-only" : facts.cannot_commit;
}

} // namespace fairway::policies
