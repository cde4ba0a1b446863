#include "policies/service/runbook/preflight.hpp"

#include "policies/service/database/followers.hpp"
#include "policies/service/database/runner.hpp"
#include "policies/service/runbook/gate.hpp"

namespace fairway::policies {

namespace {

constexpr Duration preflight_every = 1h, failed_preflight_every = 5min, skipped_preflight_after = 1min;
/// Readiness waits for the first result, and not everything that lets the hook run brings a turn.
constexpr Duration skipped_first_preflight_after = 10s;
/// sshd begins to drop connections at ten unfinished logins (MaxStartups), and three name servers may start
/// together.
constexpr std::size_t preflights_at_once = 3;
/// The hooks of many services do not all log in to one machine at the same moment.
constexpr Duration doubted_preflights_every = 250ms;
/// A machine that boots has started ssh by this time after its database.
constexpr Duration site_settles = 10s;

std::string preflight_id(const ServiceContext& c, EndpointIndex to) {
    return c.service.title() + ":preflight:" + c.datacenter(to);
}

Instant preflight_due(const ServiceState& s, const EndpointState& e, const EndpointState& from) {
    if (e.preflight.asked) return Instant{};
    if (e.preflight.doubted) return *e.preflight.doubted;
    const bool passed = e.preflight.failure.empty() && !e.preflight.cannot_fence;
    // It may have failed only because one of the two sites was down. The first passes after a start are no
    // return.
    const Instant returned = std::max(e.work.since, from.work.since).value_or(s.born);
    if (!e.preflight.ended) return returned > s.born + site_settles ? returned + site_settles : Instant{};
    const bool has_returned =
        returned > s.born + site_settles && returned + site_settles > *e.preflight.ended;
    if (!passed && has_returned) return returned + site_settles;
    return *e.preflight.ended + (passed ? preflight_every : failed_preflight_every);
}

/// Whether the other service has a preflight hook, and would run it for a switch from the same datacenter.
bool has_same_switch(const ServiceState& s, const ServiceContext& c, const ServiceState& other) {
    const ServiceContext its = context_of(c, other.index);
    return s.followed && other.followed && its.service.hooks.contains(Hook::Step::preflight) &&
           c.datacenter(s.followed->endpoint) == its.datacenter(other.followed->endpoint);
}

/// A shipped hook depends only on its settings file. Any other may read FAIRWAY_SERVICE.
bool shares_preflight(const ServiceState& s, const ServiceContext& c, const ServiceState& other) {
    const auto own = c.service.hooks.find(Hook::Step::preflight);
    if (own == c.service.hooks.end() || !own->second.shipped || !has_same_switch(s, c, other)) return false;
    const Hook& its = c.model.services[other.index].hooks.at(Hook::Step::preflight);
    return its.exec == own->second.exec && its.environment == own->second.environment;
}

bool runs_for_another(const ServiceState& s, const ServiceContext& c) {
    return std::ranges::any_of(initiators_of(s, c), [&](const ServiceState* other) {
        return !other->preflight.running.empty() && shares_preflight(s, c, *other);
    });
}

bool is_at_preflight_limit(const ServiceContext& c) {
    std::size_t running = 0;
    for (const ServiceState& other : c.all) {
        if (!other.preflight.running.empty()) ++running;
        if (running == preflights_at_once) return true;
    }
    return false;
}

/// Whether a preflight that is due, and that no operator has requested, has to wait.
bool postpone_preflight(Turn& t, const Switch& draft, bool first) {
    const bool blocked = runs_for_another(t.s, t.c) ||
                         !blockers(GateStep::routine_preflight, draft, {t.s, t.c, t.claims}).empty();
    const bool queued = !blocked && first && is_at_preflight_limit(t.c);
    if (!blocked && !queued) return false;
    t.s.preflight.queued |= queued;
    t.due(t.c.now.mono + (first ? skipped_first_preflight_after : skipped_preflight_after));
    return true;
}

/// The services that may start their first preflight when another one has ended.
std::vector<ServiceIndex> next_preflights(std::span<const ServiceState> all) {
    std::vector<ServiceIndex> next;
    for (const ServiceState& s : all)
        if (s.preflight.queued && next.size() < preflights_at_once) next.push_back(s.index);
    return next;
}

const char* preflight_reason(const EndpointState& state) {
    if (state.preflight.asked) return "it was requested";
    return state.preflight.ended ? "it runs hourly" : "it has no result yet";
}

bool contradicts(const HookResult& result, const EndpointState& known) {
    return result.ok != known.preflight.failure.empty() ||
           result.cannot_fence.empty() == known.preflight.cannot_fence;
}

/// `asked`: an operator awaits the result, so it is logged even if it has not changed.
void note_preflight(ServiceState& s, const ServiceContext& c, EndpointIndex to, const HookResult& result,
                    bool asked, Effects& out) {
    EndpointState& state = s.endpoints[to];
    const bool failed_before = !state.preflight.failure.empty();
    state.preflight.doubted.reset();
    state.preflight.ended = c.now.mono;
    state.preflight.failure = result.ok ? "" : result.detail.empty() ? "no output" : result.detail;
    state.preflight.cannot_fence = !result.cannot_fence.empty();
    state.preflight.promotes = result.promotes;
    state.preflight.warnings = result.warnings;
    if (state.preflight.cannot_fence)
        state.preflight.warnings.insert(state.preflight.warnings.begin(), result.cannot_fence);
    if (failed_before != result.ok && !asked) return;
    out.transitions.push_back({.change = result.ok ? Change::preflight_passed : Change::preflight_failed,
                               .severity = result.ok ? Severity::info : Severity::warning,
                               .service = c.service.title(),
                               .datacenter = c.datacenter(to),
                               .reason = result.ok ? "the preflight hook has passed for " + c.datacenter(to)
                                                   : preflight_text(s, c, to),
                               .decided = c.now.mono});
}

} // namespace

void run_preflight(Turn& t) {
    t.s.preflight.queued = false;
    const auto from = seat(t.s, t.c);
    if (!t.c.service.hooks.contains(Hook::Step::preflight) || !from || !t.s.preflight.running.empty()) return;
    t.s.endpoints[*from].preflight.asked = false;
    for (EndpointIndex to = 0; to < t.s.endpoints.size(); ++to) {
        if (to == from) continue;
        const EndpointState& state = t.s.endpoints[to];
        const Instant due = preflight_due(t.s, state, t.s.endpoints[*from]);
        const Switch draft{.from = t.datacenter(*from), .to = t.datacenter(to)};
        if (t.c.now.mono < due) {
            t.due(due);
            continue;
        }
        if (!state.preflight.asked && postpone_preflight(t, draft, !state.preflight.ended)) continue;
        t.s.preflight.running = preflight_id(t.c, to);
        t.out.hooks.push_back({.service = t.c.service.title(),
                               .switch_id = t.s.preflight.running,
                               .step = Hook::Step::preflight,
                               .from = draft.from,
                               .to = draft.to,
                               .reason = preflight_reason(state)});
        return;
    }
}

std::vector<ServiceIndex> preflight_ended(const std::function<ServiceState&(ServiceIndex)>& edit,
                                          ServiceState& s, const ServiceContext& c, const HookResult& result,
                                          Effects& out) {
    const bool alone = result.switch_id == s.preflight.running;
    if (alone) s.preflight.running.clear();
    const auto to = c.endpoint_in(result.to);
    if ((alone && std::exchange(s.preflight.outdated, false)) || !to) return next_preflights(c.all);
    const bool changed = contradicts(result, s.endpoints[*to]);
    const bool asked = alone && std::exchange(s.endpoints[*to].preflight.asked, false);
    note_preflight(s, c, *to, result, asked, out);
    std::vector<ServiceIndex> affected;
    for (const ServiceIndex index : followers_of(s, c)) {
        const ServiceContext its = context_of(c, index);
        const auto there = its.endpoint_in(result.to);
        if (!there || !has_same_switch(s, c, c.all[index])) continue;
        EndpointState& state = edit(index).endpoints[*there];
        if (shares_preflight(s, c, c.all[index]))
            note_preflight(edit(index), its, *there, result, false, out);
        else if (changed && contradicts(result, state) && !state.preflight.doubted)
            state.preflight.doubted = c.now.mono + doubted_preflights_every * std::ssize(affected);
        else continue;
        affected.push_back(index);
    }
    for (const ServiceIndex next : next_preflights(c.all)) affected.push_back(next);
    return affected;
}

std::vector<PreflightReport> preflight_reports(const ServiceState& s, const ServiceContext& c) {
    std::vector<PreflightReport> reports;
    if (!c.service.hooks.contains(Hook::Step::preflight)) return reports;
    for (EndpointIndex to = 0; to < s.endpoints.size(); ++to) {
        const EndpointState& state = s.endpoints[to];
        if (seat(s, c) != to)
            reports.push_back({.datacenter = c.datacenter(to),
                               .pending = state.preflight.asked || s.preflight.running == preflight_id(c, to),
                               .ended = state.preflight.ended,
                               .failure = preflight_text(s, c, to),
                               .warnings = state.preflight.warnings});
    }
    return reports;
}

} // namespace fairway::policies
