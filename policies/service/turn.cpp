#include "policies/service/turn.hpp"

#include "config/fingerprint.hpp"
#include "policies/service/answer/last_resorts.hpp"
#include "policies/service/answer/load.hpp"
#include "policies/service/answer/reason.hpp"
#include "policies/service/database/claims.hpp"
#include "policies/service/database/cold.hpp"
#include "policies/service/database/followers.hpp"
#include "policies/service/database/pair.hpp"
#include "policies/service/database/roles.hpp"
#include "policies/service/database/superseded.hpp"
#include "policies/service/database/switch_end.hpp"
#include "policies/service/decided.hpp"
#include "policies/service/overrides/rulings.hpp"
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

std::string answer_text(const AnswerPlan& plan, const ServiceContext& c) {
    if (plan.undecided) return "undecided";
    if (plan.kind == AnswerPlan::Kind::servfail) return "SERVFAIL";
    if (plan.kind == AnswerPlan::Kind::nodata) return "NODATA";
    std::string text;
    if (plan.kind == AnswerPlan::Kind::pooled && plan.by_client.empty())
        text = plan.pools[0].how == Pool::How::all ? "all of " : "by client network ";
    bool first = true;
    std::vector<EndpointIndex> named;
    for (const Choice& k : plan.choices) {
        if (plan.kind != AnswerPlan::Kind::draw && std::ranges::find(named, k.endpoint) != named.end())
            continue;
        named.push_back(k.endpoint);
        text += (std::exchange(first, false) ? "" : ", ") + site_of(k, c);
        if (plan.choices.size() > 1 && plan.kind == AnswerPlan::Kind::draw)
            text += " " + std::to_string(k.weight);
    }
    return text;
}

bool withdraws(const AnswerPlan& before, const AnswerPlan& after) {
    auto answers = [&](const IpAddress& a) {
        return std::ranges::any_of(
            after.choices, [&](auto& k) { return std::ranges::find(k.addresses, a) != k.addresses.end(); });
    };
    return !std::ranges::all_of(before.choices,
                                [&](auto& k) { return std::ranges::all_of(k.addresses, answers); });
}

/// FNV-1a, 64 bits: the same in every process and version.
struct Fingerprint {
    Fnv64 hash;
    void add(std::uint64_t n) {
        for (int i = 0; i < 8; ++i, n >>= 8) hash.mix(n & 0xff);
    }
    void add(const std::string& text) {
        add(text.size());
        for (char c : text) add(static_cast<unsigned char>(c));
    }
};

/// Of what clients get, and how it is drawn; datacenters by name, since a restart may number them anew.
std::uint64_t fingerprint(const AnswerPlan& plan, const ServiceContext& c) {
    Fingerprint f;
    f.add(static_cast<std::uint64_t>(plan.kind));
    for (const Choice& k : plan.choices) {
        f.add(k.endpoint == no_endpoint ? "" : c.datacenter(k.endpoint));
        for (const IpAddress& a : k.addresses) f.add(a.to_string());
        f.add(k.weight);
        f.add(k.cname ? k.cname->to_string() : "");
    }
    if (plan.by_client.size() > 64) f.add(plan.by_client.hash()); // the cost must not grow with the classes
    else
        for (std::uint16_t k : plan.by_client) f.add(k);
    for (const Pool& p : plan.pools) {
        f.add(static_cast<std::uint64_t>(p.how));
        for (const Pool::Member& m : p.members) {
            f.add(m.choice);
            f.add(m.weight);
        }
    }
    return f.hash.value;
}

void remember_good(Turn& t) {
    if (!t.s.start.is_certain()) return; // that rests on what was good before
    if (t.s.outage.all_down || t.s.outage.all_excluded || t.s.plan.kind == AnswerPlan::Kind::servfail) return;
    std::vector<EndpointIndex> good;
    for (const Choice& k : t.s.plan.choices)
        if (!k.fails()) good.push_back(k.endpoint);
    std::ranges::sort(good);
    good.erase(std::ranges::unique(good).begin(), good.end()); // one may stand there with several others
    if (good == t.s.answer.last_good) return;
    t.s.answer.last_good = std::move(good);
    t.noted = true;
}

void say_plan(Turn& t, std::string from, const Cause& cause) {
    t.s.answer.since = t.c.now.mono;
    auto& said = t.say(Change::plan_changed, Severity::info, t.s.answer.reason);
    said.from = std::move(from);
    said.to = t.s.answer.text;
    said.evidence = cause.evidence;
    said.fault = cause.fault;
}

/// After a restart within 60 s a plan that is what was answered before is no change.
void tell_plan(Turn& t, const AnswerPlan& before, const Cause& cause) {
    if (t.s.plan.undecided) return t.out.plans.push_back(t.s.index); // nobody is to go by it
    for (const Choice& was : before.choices)
        if (was.endpoint < t.s.endpoints.size() &&
            std::ranges::count(t.s.plan.choices, was.endpoint, &Choice::endpoint) == 0)
            t.s.endpoints[was.endpoint].left_answer = t.c.now.mono;
    const bool resumes = t.s.start.end_resumption();
    if (resumes || !same_but_ttl(before, t.s.plan)) {
        const std::string was = std::exchange(t.s.answer.text, answer_text(t.s.plan, t.c));
        const auto fingerprint_was = std::exchange(t.s.answer.fingerprint, fingerprint(t.s.plan, t.c));
        if (!resumes) say_plan(t, answer_text(before, t.c), cause);
        else if (t.s.answer.fingerprint != fingerprint_was) say_plan(t, was, cause);
    }
    t.out.plans.push_back(t.s.index);
    if (!t.latched && withdraws(before, t.s.plan)) t.out.urgent.push_back(t.s.index);
    if (t.latched)
        t.out.latched.push_back(t.s.index); // what a plan rests on is durable before it is answered
}

} // namespace

bool same_but_ttl(AnswerPlan a, const AnswerPlan& b) {
    a.ttl = b.ttl;
    return a == b;
}

/// What everything behind the decision relies on.
static void expect_sound(const AnswerPlan& plan, const Turn& t) {
    const auto sites = t.s.endpoints.size();
    for (const Choice& k : plan.choices)
        expect(k.endpoint == no_endpoint || k.endpoint < sites,
               "a choice is an endpoint of the service, or of no one");
    const bool pooled = plan.kind == AnswerPlan::Kind::pooled;
    expect(!pooled || !plan.pools.empty(), "a pooled plan has a pool");
    expect(plan.kind != AnswerPlan::Kind::draw || !plan.choices.empty(),
           "a plan that draws has something to draw");
    for (const Pool& pool : plan.pools) {
        expect(!pool.members.empty(), "a pool has a member");
        for (const Pool::Member& m : pool.members)
            expect(m.choice < plan.choices.size() && m.weight > 0,
                   "a pool's member is a choice, and is drawn");
    }
    expect(plan.by_client.counts().size() <= (pooled ? plan.pools.size() : plan.choices.size()),
           "each client class has a choice, or a pool");
    expect(plan.by_client.empty() || plan.by_client.size() == t.c.model.clients->classes.size(),
           "no client class is left out");
}

/// What holds between two turns, whatever has happened.
static void expect_sound(const ServiceState& s, const ServiceContext& c) {
    const auto sites = c.service.endpoints.size();
    expect(s.endpoints.size() == sites && c.bound.size() == sites, "the state has the service's endpoints");
    expect(!s.latch.active || *s.latch.active < sites, "the latched site is one of the service's");
    expect(!s.followed || s.followed->endpoint < sites, "the followed site is one of the service's");
    expect(!s.absence.critical || s.absence.no_primary, "no primary is critical only while there is none");
    expect(!s.runbook.hook_running || s.running, "a hook runs for a switch");
    expect(!s.rejoin_hook.running || s.rejoin, "a rejoin hook runs for a rejoin");
    expect(!s.followed || !s.endpoints[s.followed->endpoint].succession.superseded,
           "no replaced primary is followed");
    expect(s.claims.primaries.size() != 1, "one primary is not several");
}

/// True: a fresh claim of the followed site is confirmed.
static bool follow_primary(Turn& t) {
    if (!t.c.service.follows_primary()) return false;
    // The record of the other name servers goes before this one's first choice (L27).
    const bool asks = t.c.votes && !t.s.followed &&
                      (t.c.votes->asks(t.c.now.mono) || t.c.votes->claims.contains(t.c.service.title()));
    if (asks) t.due(t.c.votes->asks_until);
    else if (!t.frozen) follow_precedent(t);
    end_supersessions(t);
    t.claims = claims_of(t.s, t.c);
    apply(t, judge_followed(t.s, t.c, t.claims, t.frozen || asks));
    apply(t, judge_presence(t.s, t.c, t.claims));
    apply(t, judge_followed_site(t.s, t.c, t.claims));
    return is_confirmed(t.s.followed, t.claims);
}

Turn begin_turn(ServiceState& s, const ServiceContext& c) {
    expect_sound(s, c);
    Turn t{.s = s, .c = c};
    const bool switching = switch_passes_freeze(s, c);
    s.freeze.thawed |=
        s.frozen && s.frozen->undecided; // A freeze holds the first answer, and not the wait for it.
    t.frozen = s.frozen && (!s.start.served() || (!std::exchange(s.freeze.thawed, false) && !switching));
    s.due.reset();
    if (!c.drill) s.runbook.end_drill();
    if (const Override* f = freezing_override(c)) t.due(c.now.at(f->expires));
    t.was_served = s.start.served();
    assess_endpoints(t);
    rank_sites(t);
    note_primaries(t);
    climb_ramps(t);
    pull_brake(t);
    if (!c.service.group) use_last_resorts(t, lacks_site(s, c));
    const auto primary = seat(s, c);
    bool confirmed = follow_primary(t);
    if (c.service.has_cold_standbys() && seat(s, c) != primary) assess_endpoints(t); // another site is cold
    watch_start(t);
    drop_void_switch(t);
    review_pair(t);
    open_service(t, confirmed);
    return t;
}

/// Another name server has told what the freeze holds (L27).
static void answer_frozen(Turn& t) {
    if (t.s.plan == *t.s.frozen) return;
    const AnswerPlan before = std::exchange(t.s.plan, *t.s.frozen);
    t.s.answer.reason = "a freeze holds this answer on the other name servers";
    t.noted = true;
    tell_plan(t, before, {});
}

/// A freeze holds the answer and the hooks, and nothing else.
static void hold_answer(Turn& t) {
    t.s.pair.abstains_since.reset();
    if (!t.s.start.served()) return;
    answer_frozen(t);
    judge_frozen_footing(t);
    restate_reason(t);
}

void decide(Turn& t) {
    if (!t.led) {
        apply(t, judge_switch(t.s, t.c, t.claims));
        run_rejoin(t);
    }
    if (t.frozen) return hold_answer(t);
    if (!t.led) apply(t, judge_latch(t.s, t.c));
    note_pair_decisions(t);
    shed_load(t);
    AnswerPlan plan = make_plan(t);
    if (t.abstains) plan = {.undecided = plan.undecided};
    plan.ttl = settle_ttl(t);
    expect_sound(plan, t);
    AnswerPlan before = std::exchange(t.s.plan, std::move(plan));
    if (same_but_ttl(before, t.s.plan)) restate_reason(t);
    t.news &= t.s.start.served();
    const bool resumes = t.s.start.resumes() && t.s.start.served();
    if (t.news || resumes || before != t.s.plan) {
        const Cause cause = reason_of(t, before, t.s.plan);
        const bool confirms = resumes && !t.news && !t.s.answer.reason.empty() && // what was answered before
                              fingerprint(t.s.plan, t.c) == t.s.answer.fingerprint;
        if (!confirms && (t.news || resumes || !same_but_ttl(before, t.s.plan)))
            t.s.answer.reason = cause.why;
        if (resumes || before != t.s.plan) tell_plan(t, before, cause);
    }
    remember_good(t);
    const bool announces = switch_passes_freeze(t.s, t.c) && t.s.plan.ttl < t.s.frozen->ttl;
    if (t.s.frozen && t.s.freeze.order > 0 && (announces || !same_but_ttl(*t.s.frozen, t.s.plan)))
        ++t.s.freeze.order;
    if (t.s.frozen && std::exchange(t.s.frozen, t.s.plan) != t.s.plan) t.noted = true;
    const auto kept = t.s.start.served() || t.s.plan.undecided ? std::nullopt : std::optional(t.s.plan);
    t.noted |= std::exchange(t.s.answer.kept, kept) != kept;
}

/// Something was said that a restart is not to say again.
static bool told(const Effects& out) {
    using enum Change;
    constexpr std::array kept{
        endpoint_fit,      endpoint_unfit,  endpoint_braked, endpoint_pressed,  endpoint_degraded,
        endpoint_share,    served,          plan_changed,    all_down,          all_down_over,
        awaiting_failback, redundancy_lost, redundancy_back, objectives_missed, objectives_met};
    return std::ranges::any_of(out.transitions, [&](const Transition& said) {
        return std::ranges::find(kept, said.change) != kept.end();
    });
}

Effects end_turn(Turn& t) {
    for (EndpointState& e : t.s.endpoints) e.delays.end_turn();
    t.s.fault_of_ours.reset();
    review_failed_promotion(t);
    run_preflight(t);
    watch_commits(t);
    watch_redundancy(t);
    watch_divergence(t);
    note_absences(t);
    share_active_site(t);
    share_early_uses(t);
    bool opened = !t.was_served && t.s.start.served();
    // The absence of a primary is judged only once the service is served, and no probe may bring a turn.
    if (opened && t.c.service.follows_primary() && !t.s.claims.claimed) t.due(t.c.now.mono + 1ms);
    if (opened && freezing_override(t.c)) t.s.frozen = t.s.plan, t.s.freeze.order = 0;
    if (t.latched || t.noted || opened || !t.out.services.empty() || told(t.out)) {
        t.out.services.clear();
        t.out.services.push_back(stored(t.s, t.c.model, t.c.now));
    }
    return std::move(t.out);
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
