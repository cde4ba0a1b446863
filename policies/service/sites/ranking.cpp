#include "policies/service/sites/ranking.hpp"

#include "policies/service/sites/disputed_sites.hpp"
#include "policies/service/sites/site_facts.hpp"
#include "policies/service/sites/working.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// Failures of a store within this time are taken for one fault.
constexpr Duration one_store_fault = 30s;
/// A site that struggles passes some probe within this time.
constexpr Duration passes_now_and_then = 30s;
/// A failure that is seen so soon after a start may be much older.
constexpr Duration first_probes_within = 10s;

bool is_failing_store(const MemberState& m) {
    return m.spec.stateful && m.health.ready() == Readiness::unready && !m.health.is_working();
}

/// The store has the wrong role or outdated data, so clients that reach it would be harmed.
bool has_wrong_data(const MemberState& m) {
    const MemberHealth& h = m.health;
    const auto& role = m.spec.check->requirements.role;
    const bool has_wrong_role = role && h.claim.known && h.claim.known != role;
    return has_wrong_role || h.kept_up() == Readiness::unready || h.last.reason == Reason::role ||
           h.last.reason == Reason::lag;
}

bool has_reported_failure(const MemberState& m) {
    const MemberHealth& h = m.health;
    const Reason reason = h.dispute().fails_somewhere() ? h.dispute().failure.reason : h.last.reason;
    return is_failing_store(m) && (!is_silence(reason) || h.requirements() == Readiness::unready);
}

Instant store_failed_at(const ServiceState& s, EndpointIndex e, const MemberState& m) {
    const Instant seen = m.health.first_failed.value_or(m.health.since());
    return seen - s.born < first_probes_within ? s.endpoints[e].out_since.value_or(seen) : seen;
}

Instant outage_began(const ServiceState& s, const ServiceContext& c) {
    return s.outage.all_down.value_or(c.now.mono);
}

/// The cluster has continued without all brokers of one of its checks (L14a).
bool has_only_isolated_brokers(const ServiceContext& c, EndpointIndex e) {
    const auto is_isolated = [&](MemberSlot slot) { return c.members[slot].store->roster.isolated; };
    const auto is_lost = [&](MemberSlot slot) {
        return is_isolated(slot) || c.members[slot].health.unanswered > 0;
    };
    return std::ranges::any_of(c.bound[e].stateful, [&](const BoundCheck& b) {
        return b.should_pass && std::ranges::any_of(b.members, is_isolated) &&
               std::ranges::all_of(b.members, is_lost);
    });
}

/// When each check of the application had last passed for some target. A restart keeps only when the site
/// left.
Instant last_pass_of(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    Instant earliest = c.now.mono;
    for (const BoundCheck& b : c.bound[e].application) {
        std::optional<Instant> latest;
        for (const MemberSlot slot : b.members) latest = std::max(latest, c.members[slot].health.last_pass);
        if (b.should_pass && !b.members.empty())
            earliest = std::min(earliest, latest.value_or(s.endpoints[e].out_since.value_or(s.born)));
    }
    return earliest;
}

/// Unset if a store may make the last site to pass the wrong choice, or if a site is eligible.
std::optional<Instant> latest_pass(const ServiceState& s, const ServiceContext& c) {
    std::optional<Instant> latest;
    if (c.service.stateful || !none_fit(s)) return latest;
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e)
        if (!s.endpoints[e].excluded && s.endpoints[e].readiness != Readiness::undecided)
            latest = std::max(latest, std::optional(last_pass_of(s, c, e)));
    return latest;
}

SiteClass class_of_site(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    using enum SiteClass;
    const EndpointState& state = s.endpoints[e];
    if (state.fit) return working;
    if (state.stall.left_behind || has_only_isolated_brokers(c, e)) return failing;
    if (is_disputed(s, c, e)) return unconfirmed;
    if (state.work.verdict == Readiness::ready) return working;
    const auto is_application = [](const MemberState& m) { return !m.spec.stateful; };
    if (!c.any_needed_member(e, is_failing_store) || !c.any_needed_member(e, is_application)) return failing;
    if (reached_assessment(s, c, e).application != Readiness::ready) return failing;
    const Instant outage = outage_began(s, c);
    const bool was_last = std::ranges::count(s.answer.last_good, e) > 0;
    const auto is_unsafe = [&](const MemberState& m) {
        const bool is_stale =
            !was_last && has_reported_failure(m) && outage - store_failed_at(s, e, m) > one_store_fault;
        return is_stale || (is_failing_store(m) && has_wrong_data(m));
    };
    if (c.any_needed_member(e, is_unsafe)) return failing;
    return c.any_needed_member(e, has_reported_failure) ? store_fails : unconfirmed;
}

Duration round_of_probes(const ServiceContext& c, EndpointIndex e) {
    Duration longest{};
    c.each_member(e, [&](const MemberState& m) {
        longest = std::max(longest, m.spec.check->timing.interval + m.spec.check->timing.timeout);
    });
    return std::min<Duration>(longest, 10s);
}

bool share_store_fault(const ServiceState& s, const ServiceContext& c, EndpointIndex a, EndpointIndex b) {
    return c.any_needed_member(a, [&](const MemberState& first) {
        const Observation& seen = first.health.last;
        if (!is_failing_store(first) || has_wrong_data(first) || seen.facts->system.empty()) return false;
        return c.any_needed_member(b, [&](const MemberState& second) {
            const Duration apart =
                std::chrono::abs(store_failed_at(s, a, first) - store_failed_at(s, b, second));
            return is_failing_store(second) && !has_wrong_data(second) && apart <= one_store_fault &&
                   second.health.last.reason == seen.reason &&
                   second.health.last.facts->system == seen.facts->system;
        });
    });
}

} // namespace

void rank_sites(Turn& t) {
    if (t.c.service.follows_primary()) return;
    const std::optional<Instant> latest = latest_pass(t.s, t.c);
    for (EndpointIndex e = 0; e < t.s.endpoints.size(); ++e) {
        SiteRank& rank = t.s.endpoints[e].rank;
        rank.current = class_of_site(t.s, t.c, e);
        if (rank.current == SiteClass::failing && latest &&
            *latest - last_pass_of(t.s, t.c, e) > passes_now_and_then) {
            // During an outage, the other site may only be the first of several that recover together.
            if (!rank.outlived)
                rank.outlived = t.c.now.mono + (t.s.outage.all_down ? round_of_probes(t.c, e) : Duration{});
            if (t.c.now.mono >= *rank.outlived) rank.current = SiteClass::long_dead;
            else t.due(*rank.outlived);
        } else rank.outlived.reset();
        const bool improves = rank.current < rank.settled && !t.s.endpoints[e].fit && t.was_served;
        if (improves && !rank.settles) rank.settles = t.c.now.mono + round_of_probes(t.c, e);
        if (improves && t.c.now.mono < *rank.settles) t.due(*rank.settles);
        else rank = {rank.current, rank.current, std::nullopt, rank.outlived};
    }
}

bool is_ranked(const Service& service) {
    if (service.on_all_down.is_set && service.on_all_down.mode != OnAllDown::Mode::last_good) return false;
    if (service.group || service.follows_primary()) return false;
    return !std::holds_alternative<ActivePassive>(service.policy) ||
           (service.hooks.empty() && service.failover != Service::Failover::approval);
}

std::vector<EndpointIndex> last_good_sites(const ServiceState& s, const ServiceContext& c) {
    if (!is_ranked(c.service) || !c.service.stateful || s.latch.active) return s.answer.last_good;
    // The site that was probed last may have lost its member since, so any two sites show a shared fault.
    const auto is_recent = [&](EndpointIndex e) {
        return std::ranges::count(s.answer.last_good, e) > 0 ||
               s.endpoints[e].rank.current == SiteClass::store_fails;
    };
    // Stores that time out together report no system, and are no worse than the one that was probed last.
    const auto has_just_timed_out = [&](EndpointIndex e) {
        const EndpointState& state = s.endpoints[e];
        return state.rank.current == SiteClass::unconfirmed && state.out_since &&
               outage_began(s, c) - *state.out_since <= one_store_fault;
    };
    // Health pages that write fail one after the other when flow control stops their store (L14a).
    const auto has_just_stalled = [&](EndpointIndex e) {
        const EndpointState& state = s.endpoints[e];
        const auto is_held = [](const MemberState& m) {
            return m.health.passed() && m.store->commits.last && !m.store->commits.free_since;
        };
        return !state.stall.left_behind && state.out_since &&
               outage_began(s, c) - *state.out_since <= one_store_fault && c.any_needed_member(e, is_held);
    };
    std::vector<EndpointIndex> good;
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e) {
        bool is_good =
            std::ranges::count(s.answer.last_good, e) > 0 || has_just_timed_out(e) || has_just_stalled(e);
        for (EndpointIndex other = 0; other < s.endpoints.size() && !is_good; ++other)
            is_good = other != e && is_recent(other) && share_store_fault(s, c, e, other);
        if (is_good) good.push_back(e);
    }
    return good;
}

bool answers_unreached_stores(const ServiceState& s, const ServiceContext& c) {
    if (!s.outage.all_down || !c.votes || c.votes->hears_most_places() || s.plan.choices.empty())
        return false;
    return std::ranges::all_of(s.plan.choices, [&](const Choice& k) {
        return k.endpoint != no_endpoint && s.endpoints[k.endpoint].rank.current == SiteClass::unconfirmed &&
               !is_disputed(s, c, k.endpoint);
    });
}

} // namespace fairway::policies
