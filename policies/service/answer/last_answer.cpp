#include "policies/service/answer/last_answer.hpp"

#include "config/fingerprint.hpp"
#include "policies/service/answer/reason.hpp"
#include "policies/service/service.hpp"

#include <algorithm>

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
    t.s.answer.last_good = std::move(good);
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

/// What everything behind the decision relies on.
void expect_sound(const AnswerPlan& plan, const Turn& t) {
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

/// Another name server has told what the freeze holds (L27).
void answer_frozen(Turn& t) {
    if (t.s.plan == *t.s.frozen) return;
    const AnswerPlan before = std::exchange(t.s.plan, *t.s.frozen);
    t.s.answer.reason = "a freeze holds this answer on the other name servers";
    tell_plan(t, before, {});
}

void report_plan(Turn& t, const AnswerPlan& before) {
    if (same_but_ttl(before, t.s.plan)) restate_reason(t);
    t.news &= t.s.start.served();
    const bool resumes = t.s.start.resumes() && t.s.start.served();
    if (!t.news && !resumes && before == t.s.plan) return;
    const Cause cause = reason_of(t, before, t.s.plan);
    // The answer from before the restart keeps its reason.
    const bool confirms = resumes && !t.news && !t.s.answer.reason.empty() &&
                          fingerprint(t.s.plan, t.c) == t.s.answer.fingerprint;
    if (!confirms && (t.news || resumes || !same_but_ttl(before, t.s.plan))) t.s.answer.reason = cause.why;
    if (resumes || before != t.s.plan) tell_plan(t, before, cause);
}

void keep_for_restart(Turn& t) {
    t.s.answer.kept = t.s.start.served() || t.s.plan.undecided ? std::nullopt : std::optional(t.s.plan);
}

} // namespace

bool same_but_ttl(const AnswerPlan& a, const AnswerPlan& b) {
    // A turn asks this several times, and a copy of a latency plan takes dozens of allocations.
    if (a.ttl == b.ttl || a.choices != b.choices) return a == b;
    AnswerPlan other = a;
    other.ttl = b.ttl;
    return other == b;
}

void adopt_plan(Turn& t, AnswerPlan plan) {
    if (t.abstains) plan = {.undecided = plan.undecided};
    plan.ttl = settle_ttl(t, plan);
    expect_sound(plan, t);
    const AnswerPlan before = std::exchange(t.s.plan, std::move(plan));
    report_plan(t, before);
    remember_good(t);
    keep_for_restart(t);
}

void hold_answer(Turn& t) {
    t.s.pair.abstains_since.reset();
    if (!t.s.start.served()) return;
    answer_frozen(t);
    judge_frozen_footing(t);
    restate_reason(t);
}

} // namespace fairway::policies
