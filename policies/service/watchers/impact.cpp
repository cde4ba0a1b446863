#include "policies/service/watchers/impact.hpp"

#include "config/sentence.hpp"
#include "policies/choose/all_down.hpp"
#include "policies/service/database/claims.hpp"
#include "policies/service/database/database.hpp"
#include "policies/service/database/first_check.hpp"
#include "policies/service/database/followers.hpp"
#include "policies/service/database/roles.hpp"
#include "policies/service/database/site_data.hpp"
#include "policies/service/sites/site_facts.hpp"

#include <algorithm>
#include <set>

namespace fairway::policies {

namespace {

/// Checks that began to fail within this time of each other have seen the same failure.
constexpr Duration same_failure = 10s;

/// The start of the member's current failure. Replication lag is no failure for clients.
std::optional<Instant> member_failing_since(const MemberHealth& h) {
    // A verdict of the cluster counts even if this node's own probes pass.
    const auto fails = [](Readiness verdict, const Run& own) {
        return verdict == Readiness::unready && (own.passes == 0 || own.verdict == Readiness::ready);
    };
    const bool only_waits = h.shared && h.shared->recovers;
    if (fails(h.verdict(), h.works) && !only_waits) return h.first_failed.value_or(h.since());
    if (fails(h.met(), h.meets)) return h.meets.fails > 0 ? h.meets.begin : h.since();
    return std::nullopt;
}

/// The tier failed with its latest member. One that had been down long before was not needed.
std::optional<Instant> tier_failing_since(const ServiceContext& c, std::span<const BoundCheck> tier) {
    std::vector<Instant> starts;
    for (const BoundCheck& check : tier)
        for (const MemberSlot slot : check.members)
            if (const auto since = member_failing_since(c.members[slot].health)) starts.push_back(*since);
    if (starts.empty()) return std::nullopt;
    const Instant latest = std::ranges::max(starts);
    std::erase_if(starts, [&](Instant start) { return latest - start > same_failure; });
    return std::ranges::min(starts);
}

std::optional<Instant> application_failing_since(const ServiceState& s, const ServiceContext& c,
                                                 EndpointIndex e) {
    if (s.endpoints[e].observed.application != Readiness::unready) return std::nullopt;
    const bool outvoted = c.any_member(e, [](const MemberState& m) {
        return m.health.verdict() == Readiness::unready && m.health.works.verdict == Readiness::ready;
    });
    if (!outvoted && !application_fails(c, e)) return std::nullopt;
    return tier_failing_since(c, c.bound[e].application);
}

std::optional<Instant> database_failing_since(const ServiceState& s, const ServiceContext& c,
                                              EndpointIndex e) {
    if (s.cannot_commit && store_standstill(s, c)) return s.cannot_commit->since;
    if (!c.service.follows_primary())
        return s.endpoints[e].observed.stateful == Readiness::unready
                   ? tier_failing_since(c, c.bound[e].stateful)
                   : std::nullopt;
    if (s.absence.no_primary)
        return primary_lost(c, e).value_or(s.absence.unclaimed_since.value_or(c.now.mono));
    if (!s.followed) return std::nullopt;
    if (s.followed->endpoint != e) return primary_lost(c, e);
    if (primary_has_left(s, c, e)) return primary_lost(c, e).value_or(c.now.mono);
    if (const auto fault = missing_primary(s, c)) return fault->since;
    return !s.cannot_commit ? std::nullopt : std::optional(s.cannot_commit->since);
}

/// A freeze may keep a single failed address in the answer, while its site passes.
bool application_responds_badly(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    if (!s.frozen && !application_failing_since(s, c, e)) return false;
    return std::ranges::any_of(c.bound[e].application, [&](const BoundCheck& check) {
        return std::ranges::any_of(check.members, [&](MemberSlot slot) {
            return check.should_pass ? responds_badly(c.members[slot], c) : c.members[slot].health.passed();
        });
    });
}

bool database_is_stopped(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    if (!c.service.follows_primary()) {
        const auto refuses_clients = [&](const MemberState& m) {
            return m.spec.stateful && (responds_badly(m, c) || (m.health.passed() && m.health.failing()));
        };
        return s.endpoints[e].observed.stateful == Readiness::unready && c.any_member(e, refuses_clients);
    }
    if (!database_failing_since(s, c, e)) return false;
    if (const Switch* w = moving_switch(s, c); w && w->from == c.datacenter(e) && w->fence.done())
        return true;
    const auto is_primary = [](const MemberState& m) {
        return m.health.passed() && m.health.claim.role == Role::primary && m.health.meets.fails == 0;
    };
    return !has_unseen_primary(c, e) && (missing_primary(s, c) || !c.any_member(e, is_primary));
}

} // namespace

std::optional<ClientFailure> failure_for_clients(const ServiceState& s, const ServiceContext& c,
                                                 EndpointIndex e) {
    const auto application = application_failing_since(s, c, e), database = database_failing_since(s, c, e);
    if (!application && !database) return std::nullopt;
    return ClientFailure{std::min(application.value_or(Instant::max()), database.value_or(Instant::max())),
                         database};
}

/// The fence of this datacenter has just been undone, which explains its outage.
static bool was_rolled_back(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    return std::ranges::any_of(initiators_of(s, c), [&](const ServiceState* mover) {
        const auto& end = mover->history.last;
        return end && !end->done && end->fence_begun && end->from == c.datacenter(e) &&
               c.now.wall - end->at < 30s;
    });
}

/// The site is unhealthy, and single passes since then prove no recovery.
static bool has_yet_to_rise(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    const auto passes = [&](Measure measure) {
        return both_tiers(assess(c.service, c.service.endpoints[e], c.bound[e], c.members, measure)) ==
               Readiness::ready;
    };
    const auto is_down = [](const MemberState& m) { return m.health.verdict() == Readiness::unready; };
    return s.endpoints[e].observed.readiness == Readiness::unready && c.any_needed_member(e, is_down) &&
           !(passes(Measure::recovering) && (passes(Measure::risen) || was_rolled_back(s, c, e)));
}

bool fails_clients(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    const auto is_answered = [&](const Choice& k) { return k.endpoint == e; };
    return std::ranges::any_of(s.plan.choices, is_answered) &&
           (failure_for_clients(s, c, e) || has_yet_to_rise(s, c, e));
}

/// The target has persistent errors for this node, and for every other one that votes on it.
static bool has_errors_for_all(const ServiceContext& c, MemberSlot slot) {
    if (!c.members[slot].health.errors->persistent.since()) return false;
    for (NodeIndex n = 0; c.votes && n < c.votes->peers.size(); ++n) {
        const Cast& cast = c.votes->polls[slot].casts[n];
        if (c.votes->is_present(n) && cast.vote != Vote::none && !cast.evidence->struggles) return false;
    }
    return true;
}

/// A target of the first check whose healthy targets all have persistent errors.
static const MemberState* errors_of_site(const ServiceContext& c, EndpointIndex e) {
    for (const BoundCheck& b : c.bound[e].application) {
        const MemberState* first = nullptr;
        const auto has_errors = [&](MemberSlot slot) {
            if (c.members[slot].health.verdict() != Readiness::ready) return true;
            if (!first) first = &c.members[slot];
            return has_errors_for_all(c, slot);
        };
        if (b.should_pass && std::ranges::all_of(b.members, has_errors) && first) return first;
    }
    return nullptr;
}

std::optional<SharedErrors> errors_everywhere(const ServiceState& s, const ServiceContext& c) {
    std::optional<SharedErrors> found;
    for (EndpointIndex e = 0; c.service.moves_freely && e < s.endpoints.size(); ++e) {
        if (!usable_here(s.endpoints[e]) || is_stopgap(c.service, e)) continue;
        const MemberState* m = errors_of_site(c, e);
        if (!m) return std::nullopt;
        if (!found) found = SharedErrors{m};
        if (m->health.count.value() > found->worst->health.count.value()) found->worst = m;
        found->since = std::max(found->since, *m->health.errors->persistent.since());
        found->go_on |= 2 * m->health.count.value() > failure_limit(*m->spec.check);
    }
    return found;
}

bool is_failure_seen(const ServiceState& s, const ServiceContext& c) {
    if (s.cannot_commit || errors_everywhere(s, c) || answer_is_error(s, c) || serves_standby(s, c))
        return true;
    return std::ranges::any_of(s.plan.choices, [&](const Choice& k) {
        if (k.endpoint == no_endpoint) return k.fails();
        return application_responds_badly(s, c, k.endpoint) || database_is_stopped(s, c, k.endpoint);
    });
}

std::string unreachable_text(const ServiceState& s, const ServiceContext& c) {
    std::set<std::string> nodes, tiers, sites;
    for (const Choice& k : s.plan.choices) {
        if (k.endpoint == no_endpoint) continue;
        c.each_member(k.endpoint, [&](const MemberState& m) {
            for (std::string& node : unreachable_from(m, c)) {
                nodes.insert(std::move(node));
                tiers.insert(m.spec.stateful ? "the database" : "the application");
                sites.insert(c.datacenter(k.endpoint));
            }
        });
    }
    const auto names = [](const std::set<std::string>& all) { return listed({all.begin(), all.end()}); };
    return nodes.empty() ? "" : names(nodes) + " cannot reach " + names(tiers) + " in " + names(sites);
}

bool primary_has_left(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    return s.claims.claimed && !c.drill && claims_of(s, c)[e].ended();
}

bool answers_only_primaries(const ServiceState& s, const ServiceContext& c) {
    const auto claims = claims_of(s, c);
    const auto has_primary = [&](const Choice& k) {
        return k.endpoint != no_endpoint && claims[k.endpoint].fresh;
    };
    return !s.plan.choices.empty() && std::ranges::all_of(s.plan.choices, has_primary);
}

bool answer_is_error(const ServiceState& s, const ServiceContext& c) {
    if (!s.start.served() || s.plan.undecided || !has_family(c.service)) return false;
    if (s.plan.kind == AnswerPlan::Kind::nodata) return c.service.on_all_down.mode == OnAllDown::Mode::nodata;
    const auto is_site = [&](const Choice& k) {
        return k.endpoint != no_endpoint ||
               (!k.fails() && c.service.on_all_down.mode == OnAllDown::Mode::all);
    };
    return std::ranges::none_of(s.plan.choices, is_site);
}

} // namespace fairway::policies
