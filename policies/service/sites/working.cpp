#include "policies/service/sites/working.hpp"

#include "policies/service/sites/early_use.hpp"
#include "policies/service/sites/site_facts.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// The votes of a node that has connected within this time may be about an outage that this one has missed.
constexpr Duration news_arrive_within = 2s;

Assessment measured(const ServiceState& s, const ServiceContext& c, EndpointIndex e, Measure measure) {
    const Endpoint& endpoint = c.service.endpoints[e];
    Assessment a = assess(c.service, endpoint, c.bound[e], c.members, measure);
    if (s.endpoints[e].stall.left_behind) a.stateful = Readiness::unready;
    return without_drained(std::move(a), endpoint, s.endpoints[e]);
}

/// The first of the passes that have ended the endpoint's last outage.
Instant begin_of_passes(const ServiceContext& c, EndpointIndex e) {
    Instant begin{};
    c.any_needed_member(e, [&](const MemberState& m) {
        const MemberHealth& h = m.health;
        if (h.works.passes > 0) begin = std::max(begin, h.works.begin);
        else if (h.shared && h.recovers()) begin = c.now.mono; // Other nodes have seen it pass first.
        if (h.shared) begin = std::max(begin, h.shared->failed_until);
        for (const Run* run : {&h.meets, &h.keeps_up, &h.reports->absence})
            if (run->verdict == Readiness::unready && run->passes > 0) begin = std::max(begin, run->begin);
        return false;
    });
    return begin;
}

/// This node's probes pass, and the peer has just connected with a vote from their time apart (L30).
bool fails_by_outdated_vote(const ServiceContext& c, const MemberState& m) {
    if (!c.votes || !c.votes->cluster.pair || m.health.works.verdict != Readiness::ready) return false;
    return c.now.mono - c.votes->peers[c.votes->cluster.peer()].since < believed_for(m.spec.check->timing);
}

/// The other nodes may have seen the endpoint fail as a whole, while this one was away.
bool may_have_missed_outage(const ServiceContext& c, EndpointIndex e) {
    if (!c.votes) return false;
    for (NodeIndex n = 0; n < c.votes->peers.size(); ++n) {
        const bool is_peer = n != c.votes->self() && c.votes->is_present(n);
        if (is_peer && c.now.mono - c.votes->peers[n].since < news_arrive_within) return true;
    }
    return inherits_hold_down(c, e);
}

/// Of the addresses that work and are in their hold-down, keeps only as many as `min_healthy` requires.
std::vector<bool> needed_addresses(const std::vector<bool>& healthy, std::vector<bool> working,
                                   const Service& service, const Endpoint& endpoint,
                                   std::span<const IpAddress> drained) {
    const auto checked = std::span(endpoint.addresses).first(endpoint.checked());
    const auto is_general = [&](const IpAddress& a) { return !endpoint.networks_of(a); };
    const bool has_general = std::ranges::any_of(checked, is_general);
    for (const Family family : {Family::v4, Family::v6}) {
        const auto counts = [&](const IpAddress& a) {
            return a.family == family && (is_general(a) || !has_general);
        };
        const std::size_t required = service.min_healthy.of(std::ranges::count_if(checked, counts));
        std::size_t present = 0;
        bool is_answered = false;
        for (std::size_t i = 0; i < checked.size(); ++i) {
            if (!counts(checked[i]) || !healthy[i] || !working[i]) continue;
            ++present;
            is_answered |= std::ranges::count(drained, checked[i]) == 0;
        }
        for (std::size_t i = 0; i < checked.size(); ++i) {
            if (checked[i].family != family || healthy[i] || !working[i]) continue;
            const bool is_needed = present < required || !is_answered;
            working[i] = is_needed && counts(checked[i]) && std::ranges::count(drained, checked[i]) == 0;
            present += working[i] ? 1 : 0;
            is_answered |= working[i];
        }
    }
    return working;
}

/// Each tier by its verdict if that is ready, and otherwise without delays. The role of a followed database
/// has its own rules (L13).
Assessment with_waiting_targets(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    const EndpointState& state = s.endpoints[e];
    const Assessment& verdicts = state.assessment;
    Assessment working = working_assessment(s, c, e);
    const bool keeps_stateful = verdicts.stateful == Readiness::ready || c.service.follows_primary();
    const Readiness stateful = keeps_stateful ? verdicts.stateful : working.stateful;
    if (verdicts.application == Readiness::ready) working = verdicts;
    else
        working.healthy = needed_addresses(verdicts.healthy, std::move(working.healthy), c.service,
                                           c.service.endpoints[e], state.drained);
    working.stateful = stateful;
    return working;
}

Continuity continuity_of(const EndpointState& state, const ServiceContext& c, EndpointIndex e) {
    using enum Continuity;
    if (state.work.verdict == Readiness::unready) return broken;
    const bool served_before_start = state.work.continuity == unknown && state.before && state.before->fit;
    const Continuity before = served_before_start ? unbroken : state.work.continuity;
    if (state.work.verdict == Readiness::undecided) return before;
    if (before == bridged || is_used_early_elsewhere(c, e, EarlyUse::bridged)) return bridged;
    return before == unbroken && !may_have_missed_outage(c, e) ? bridged : broken;
}

} // namespace

void review_work(Turn& t, EndpointIndex e) {
    using enum Continuity;
    EndpointState& state = t.s.endpoints[e];
    state.work.verdict = both_tiers(state.assessment);
    if (state.work.verdict == Readiness::ready) state.work.continuity = unbroken;
    else if (t.c.service.has_cold_standbys()) state.work.continuity = broken; // No hold-down applies (L16a).
    else {
        Assessment working = with_waiting_targets(t.s, t.c, e);
        state.work.verdict = both_tiers(working);
        const Continuity before = std::exchange(state.work.continuity, continuity_of(state, t.c, e));
        // The other nodes have seen no outage, so its return is no flapping.
        state.planned |= before == broken && state.work.continuity == bridged;
        if (state.work.continuity == unbroken || state.work.continuity == bridged)
            state.assessment = std::move(working);
    }
    if (state.work.verdict == Readiness::unready) state.work.since.reset();
    if (state.work.verdict == Readiness::ready && !state.work.since)
        state.work.since = begin_of_passes(t.c, e);
}

Assessment working_assessment(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    return measured(s, c, e, Measure::working);
}

Assessment reached_assessment(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    return measured(s, c, e, Measure::reached);
}

Assessment risen_assessment(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    return measured(s, c, e, Measure::risen);
}

bool has_risen(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    return both_tiers(risen_assessment(s, c, e)) == Readiness::ready;
}

Assessment without_drained(Assessment a, const Endpoint& endpoint, const EndpointState& state) {
    const bool is_excluded = are_last_addresses(state.drained, endpoint, nullptr);
    if (!is_excluded && a.application == Readiness::ready && are_last_addresses(state.drained, endpoint, &a))
        a.application = Readiness::unready;
    return a;
}

bool has_announced_drain(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    const EndpointState& state = s.endpoints[e];
    return state.share == 0 && !state.excluded && !c.service.endpoints[e].deleted;
}

bool recovers_from_routine_work(const EndpointState& state) {
    const bool waits = state.work.verdict == Readiness::ready && state.readiness == Readiness::unready;
    return state.work.continuity == Continuity::bridged || (waits && state.planned);
}

bool inherits_hold_down(const ServiceContext& c, EndpointIndex e) {
    const auto is_down = [](const MemberState& m) { return m.health.ready() == Readiness::unready; };
    const auto has_failed = [&](const MemberState& m) {
        const MemberHealth& h = m.health;
        const bool was_back = h.shared && h.works.verdict == Readiness::ready && h.works.passes > 0 &&
                              h.works.begin < h.shared->since;
        const bool is_held_down =
            h.shared && h.shared->recovers && (was_back || h.recent_failures->back().empty());
        return is_down(m) && !is_held_down && !fails_by_outdated_vote(c, m);
    };
    return c.any_needed_member(e, is_down) && !c.any_needed_member(e, has_failed);
}

} // namespace fairway::policies
