// Marks the transitions that a drill causes, those of its recovery included.
#include "config/sentence.hpp"
#include "policies/engine/parts.hpp"

#include <algorithm>
#include <array>

namespace fairway::policies {

namespace {

void mark_as_drill(Transition& t) {
    t.drill = true;
    t.reason = "Drill: " + as_sentence(t.reason);
}

bool is_switch_change(Change c) {
    using enum Change;
    constexpr std::array changes{switch_started, switch_step,   switch_waiting,
                                 switch_done,    switch_failed, switch_obsolete,
                                 rejoin_started, rejoin_ended,  switch_recorded};
    return std::ranges::find(changes, c) != changes.end();
}

/// After one of these, what happens to the service has a cause other than the drill.
bool is_new_failure(Change c) {
    using enum Change;
    constexpr std::array changes{endpoint_unfit, no_primary, partial_failure, all_down, cannot_commit};
    return std::ranges::find(changes, c) != changes.end();
}

/// `explained`: an earlier transition of this step is part of the service's recovery.
bool is_drill_recovery(const Transition& t, const DrillState& drill, bool left, bool explained) {
    using enum Change;
    const std::string& dc = drill.report.datacenter;
    // Receivers of alerts may discard what is marked.
    if (t.severity == Severity::critical) return false;
    if (is_switch_change(t.change)) return t.to == dc || drill.switches.contains(t.subject);
    switch (t.change) {
    case endpoint_fit:
    case endpoint_share:
    case endpoint_degraded:
    case failback: return t.datacenter == dc;
    case plan_changed: return explained || !left; // the steps of a ramp have no other transition
    case primary_followed:
    case awaiting_failback:
    case no_primary_over:
    case all_down_over:
    case group_free:
    case diverging_over:
    case redundancy_back:
    case objectives_met:
    case replication_restored: return true;
    default: return false;
    }
}

bool has_recovered(const ServiceState& s, const Model& model, const std::string& datacenter, bool left) {
    const auto e = model.endpoint_in(model.services[s.index], datacenter);
    if (!e) return true;
    const bool returned = !left || !s.latch.active || s.latch.active == e;
    return returned && s.endpoints[*e].fit && !s.endpoints[*e].ramp.step && !s.running && !s.rejoin &&
           !s.absence.no_primary && !s.resilience.turned;
}

} // namespace

void Drill::mark_drill(Effects& out) {
    const std::string& dc = drill_->report.datacenter;
    for (Transition& t : out.transitions) {
        const auto s = model().find_titled(t.service);
        if (t.drill || (s && drill_->spared.contains(model().services[*s].name))) continue;
        const bool of_service = t.datacenter.empty() && s && model().endpoint_in(model().services[*s], dc);
        const bool leaves = s && t.from == dc; // the datacenter of a move is its target
        const bool follows = t.change == Change::load_shed && drill_->affected.contains(t.service);
        if (t.datacenter != dc && !of_service && !leaves && !follows) continue;
        mark_as_drill(t);
        if (s) drill_->affected[t.service] |= leaves && t.change != Change::plan_changed;
        if (is_switch_change(t.change) && !t.subject.empty()) drill_->switches.insert(t.subject);
        if (t.change == Change::endpoint_unfit && !drill_->report.decided)
            drill_->report.decided = t.decided - drill_->report.begun;
    }
}

/// Adds the services that the drill changed before a restart, and drops those that are really unhealthy.
void Drill::await_drill_recovery(Now now) {
    for (const ServiceState& s : services()) {
        const ServiceContext c = context(s.index, now);
        const auto e = c.endpoint_in(drill_->report.datacenter);
        if (!e || drill_->spared.contains(c.service.name)) continue;
        const auto* ranked = std::get_if<ActivePassive>(&c.service.policy);
        const bool left =
            ranked && !ranked->order.empty() && ranked->order.front() == *e && s.latch.active != e;
        if (c.any_member(*e,
                         [](const MemberState& m) { return m.health.works.verdict == Readiness::unready; }))
            drill_->affected.erase(c.service.title());
        else if (!s.endpoints[*e].fit && !s.endpoints[*e].excluded)
            drill_->affected.emplace(c.service.title(), left);
    }
}

void Drill::mark_drill_recovery(Effects& out) {
    const std::string& dc = drill_->report.datacenter;
    auto& affected = drill_->affected;
    const auto end = std::ranges::find(out.transitions, Change::drill_ended, &Transition::change);
    const bool ends_now = end != out.transitions.end();
    std::set<std::string> explained;
    for (auto t = ends_now ? end + 1 : out.transitions.begin(); t != out.transitions.end(); ++t) {
        if (t->change == Change::member_down && t->datacenter == dc) affected.clear();
        if (is_new_failure(t->change)) affected.erase(t->service);
        const auto service = affected.find(t->service);
        const bool caused =
            service != affected.end()
                ? is_drill_recovery(*t, *drill_, service->second, explained.contains(t->service))
                : t->change == Change::member_up && t->datacenter == dc && (ends_now || !affected.empty());
        if (!caused || t->drill) continue;
        mark_as_drill(*t);
        explained.insert(t->service);
    }
    for (const Transition& t : out.transitions) {
        const auto service = affected.find(t.service);
        if (service == affected.end()) continue;
        const auto s = model().find_titled(t.service);
        const bool ended_the_drill = is_new_failure(t.change) && !t.drill;
        if (!s || ended_the_drill || has_recovered(services()[*s], model(), dc, service->second))
            affected.erase(service);
    }
}

void Drill::mark_transitions(Effects& out) {
    if (!drill_ || out.transitions.empty()) return;
    if (is_running()) mark_drill(out);
    else mark_drill_recovery(out);
}

} // namespace fairway::policies
