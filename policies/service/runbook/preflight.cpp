// The stage that runs the preflight hook outside of a switch: hourly, and on command (L18).
#include "policies/service/runbook/gate.hpp"
#include "policies/service/runbook/switch_view.hpp"

namespace fairway::policies {

namespace {

constexpr Duration preflight_every = 1h, failed_preflight_every = 5min, first_preflight_after = 1min;
/// A machine that boots has started ssh by this time after its database.
constexpr Duration site_settles = 10s;

std::string preflight_id(const ServiceContext& c, EndpointIndex to) {
    return c.service.title() + ":preflight:" + c.datacenter(to);
}

Instant preflight_due(const ServiceState& s, const EndpointState& e, const EndpointState& from) {
    if (e.preflight_asked) return Instant{};
    // Many services do not start their hooks in the same second.
    const Instant first = s.born + first_preflight_after + 1s * (s.index % 3000);
    if (!e.preflight_ended) return first;
    const bool passed = e.preflight_failure.empty() && !e.cannot_fence;
    // It may have failed only because one of the two sites was down. The first passes after a start are no
    // return.
    const Instant returned = std::max(e.works_since, from.works_since).value_or(s.born);
    const bool has_returned =
        returned > s.born + site_settles && returned + site_settles > *e.preflight_ended;
    if (!passed && has_returned) return returned + site_settles;
    return *e.preflight_ended + (passed ? preflight_every : failed_preflight_every);
}

} // namespace

void run_preflight(Turn& t) {
    const auto from = seat(t.s, t.c);
    if (!t.c.service.hooks.contains(Hook::Step::preflight) || !from || !t.s.preflight_running.empty()) return;
    t.s.endpoints[*from].preflight_asked = false;
    for (EndpointIndex to = 0; to < t.s.endpoints.size(); ++to) {
        if (to == from) continue;
        const EndpointState& state = t.s.endpoints[to];
        const Instant due = preflight_due(t.s, state, t.s.endpoints[*from]);
        const Switch draft{.from = t.datacenter(*from), .to = t.datacenter(to)};
        const bool skipped = t.c.now.mono >= due && !state.preflight_asked &&
                             !blockers(GateStep::routine_preflight, draft, {t.s, t.c, t.claims}).empty();
        if (t.c.now.mono < due || skipped) {
            t.due(skipped ? t.c.now.mono + first_preflight_after : due);
            continue;
        }
        t.s.preflight_running = preflight_id(t.c, to);
        t.out.hooks.push_back({.service = t.c.service.title(),
                               .switch_id = t.s.preflight_running,
                               .step = Hook::Step::preflight,
                               .from = draft.from,
                               .to = draft.to,
                               .reason = state.preflight_asked ? "it was requested" : "it runs hourly"});
        return;
    }
}

void preflight_ended(ServiceState& s, const ServiceContext& c, const HookResult& result, Effects& out) {
    const bool alone = result.switch_id == s.preflight_running;
    if (alone) s.preflight_running.clear();
    const auto to = c.endpoint_in(result.to);
    if ((alone && std::exchange(s.preflight_outdated, false)) || !to) return;
    EndpointState& state = s.endpoints[*to];
    const bool failed_before = !state.preflight_failure.empty(), asked = alone && state.preflight_asked;
    state.preflight_asked &= !alone;
    state.preflight_ended = c.now.mono;
    state.preflight_failure = result.ok ? "" : result.detail.empty() ? "no output" : result.detail;
    state.cannot_fence = !result.cannot_fence.empty();
    state.promotes = result.promotes;
    state.preflight_warnings = result.warnings;
    if (state.cannot_fence)
        state.preflight_warnings.insert(state.preflight_warnings.begin(), result.cannot_fence);
    out.services.push_back(stored(s, c.model, c.now));
    if (failed_before != result.ok && !asked) return;
    out.transitions.push_back({.change = result.ok ? Change::preflight_passed : Change::preflight_failed,
                               .severity = result.ok ? Severity::info : Severity::warning,
                               .service = c.service.title(),
                               .datacenter = c.datacenter(*to),
                               .reason = result.ok ? "the preflight hook has passed for " + c.datacenter(*to)
                                                   : preflight_text(s, c, *to),
                               .decided = c.now.mono});
}

void forget_failed_preflights(ServiceState& s) {
    s.preflight_outdated = !s.preflight_running.empty();
    for (EndpointState& e : s.endpoints) {
        if (e.preflight_failure.empty() && (e.preflight_warnings.empty() || e.cannot_fence)) continue;
        e.preflight_failure.clear();
        e.preflight_warnings.clear();
        e.preflight_ended.reset();
    }
}

std::string preflight_text(const ServiceState& s, const ServiceContext& c, EndpointIndex to) {
    const std::string& failure = s.endpoints[to].preflight_failure;
    if (failure.empty() || seat(s, c) == to || !c.service.hooks.contains(Hook::Step::preflight)) return {};
    const std::string node = c.votes ? " on " + c.model.node.name : "";
    return "a switch to " + c.datacenter(to) + " may fail, because the preflight hook failed" + node + ": " +
           failure;
}

std::vector<PreflightReport> preflight_reports(const ServiceState& s, const ServiceContext& c) {
    std::vector<PreflightReport> reports;
    if (!c.service.hooks.contains(Hook::Step::preflight)) return reports;
    for (EndpointIndex to = 0; to < s.endpoints.size(); ++to) {
        const EndpointState& state = s.endpoints[to];
        if (seat(s, c) != to)
            reports.push_back({.datacenter = c.datacenter(to),
                               .pending = state.preflight_asked || s.preflight_running == preflight_id(c, to),
                               .ended = state.preflight_ended,
                               .failure = preflight_text(s, c, to),
                               .warnings = state.preflight_warnings});
    }
    return reports;
}

} // namespace fairway::policies
