#include "policies/incidents/client_impact.hpp"

#include "policies/incidents/incidents.hpp"
#include "policies/report/alarms.hpp"
#include "policies/timeouts.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

using namespace std::literals;

/// A cold switchover raises several alarms in turn, so its time runs from the first failed check.
bool lasts_too_long(const Report& r, const Alarm& a, const ServiceReport& s) {
    if (std::ranges::none_of(s.endpoints, &EndpointReport::cold) || switchover_from(r, s, a.since).empty())
        return r.at.mono - a.since >= tolerated_outage;
    Instant began = a.since;
    for (const MemberReport& m : r.members)
        if (m.verdict == Readiness::unready && std::ranges::count(m.services, s.name) > 0 &&
            !m.datacenter.empty() && switchover_from(r, s, m.since) == m.datacenter)
            began = std::min(began, m.since);
    return r.at.mono - began >= tolerated_cold_switchover;
}

/// A switchover explains the faults of the old primary for minutes, but not the loss of the new one.
bool is_part_of_switchover(const Report& r, const Alarm& a, const ServiceReport& s) {
    if (switchover_from(r, s, a.since).empty()) return false;
    const ServiceReport& moved = switching(r, s);
    if (a.id != AlarmId::no_primary || moved.running || !moved.last_switch) return true;
    return r.at.wall_at(a.since) - moved.last_switch->at < tolerated_outage;
}

} // namespace

Impact impact_of(const ServiceReport& s, bool has_harmful_alarm) {
    const bool harmed = has_harmful_alarm || s.state == ServiceStatus::abstains ||
                        std::ranges::any_of(s.endpoints, &EndpointReport::fails_clients);
    return !harmed ? Impact::served : s.unconfirmed || s.failure_unseen ? Impact::unknown : Impact::failing;
}

bool clients_fail(const Report& r, const Alarm& a, const ServiceReport& s) {
    if (!a.harms_clients || s.minority_view) return false;
    if (!is_of_class(a, alarm_class::outage)) {
        // Unless something holds the answer, a failover is about to remove the site.
        const auto e = std::ranges::find(s.endpoints, a.datacenter, &EndpointReport::datacenter);
        const bool held =
            s.state == ServiceStatus::frozen || e == s.endpoints.end() || e->braked || !e->ordered.empty();
        return held || lasts_too_long(r, a, s);
    }
    if (s.stores_unreached) return false;
    return a.severity == Severity::critical || lasts_too_long(r, a, s) || !is_part_of_switchover(r, a, s);
}

const ServiceReport& switching(const Report& r, const ServiceReport& s) {
    return s.switched_with ? r.services[*s.switched_with] : s;
}

std::string switchover_from(const Report& r, const ServiceReport& service, Instant since) {
    const ServiceReport& s = switching(r, service);
    const WallTime began = r.at.wall_at(since);
    if (const auto& w = s.running) return w->origin.requested() && w->started <= began ? w->from : "";
    const auto& w = s.last_switch;
    const bool recent = w && w->done && w->cause >= SwitchCause::requested_failover && w->started <= began &&
                        r.at.wall - w->at < time_to_rejoin;
    return recent && s.has_database ? w->from : "";
}

bool is_urgent(const Report& r, const Alarm& a, const ServiceReport& s) {
    return a.severity == Severity::critical || clients_fail(r, a, s);
}

bool is_real_in_drill(const Report& r, const Alarm& a, const ServiceReport& s) {
    if (is_of_class(a, alarm_class::database)) return a.id != AlarmId::diverging;
    if (!is_urgent(r, a, s)) return false;
    if (s.running && s.running->waits()) return true;
    return is_of_class(a, alarm_class::outage) && std::ranges::none_of(s.endpoints, &EndpointReport::in_plan);
}

} // namespace fairway::policies
