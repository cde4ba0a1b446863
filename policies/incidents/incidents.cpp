#include "policies/incidents/incidents.hpp"

#include "config/counted.hpp"
#include "config/sentence.hpp"
#include "policies/incidents/client_impact.hpp"
#include "policies/incidents/fenced_targets.hpp"
#include "policies/incidents/grouping.hpp"
#include "policies/incidents/outcome.hpp"
#include "policies/report/alarms.hpp"

#include <algorithm>
#include <set>

namespace fairway::policies {

namespace {

/// Whether the alarm is the one that is raised for as long as a service is in this state.
bool is_of_state(const Alarm& a, ServiceStatus state) {
    switch (state) {
    case ServiceStatus::all_down: return a.id == AlarmId::all_down;
    case ServiceStatus::abstains: return a.id == AlarmId::abstains;
    case ServiceStatus::excluded: return a.id == AlarmId::all_excluded;
    case ServiceStatus::two_primaries: return a.id == AlarmId::two_primaries;
    case ServiceStatus::no_primary: return a.id == AlarmId::no_primary;
    case ServiceStatus::partial_failure: return a.id == AlarmId::partial_failure;
    case ServiceStatus::diverging: return a.id == AlarmId::diverging;
    case ServiceStatus::awaiting_failback: return a.id == AlarmId::awaiting_failback;
    default: return false;
    }
}

bool may_block_failover(const Alarm& a) {
    using namespace alarm_class;
    if (a.id == AlarmId::approval || a.id == AlarmId::frozen) return true;
    return a.id != AlarmId::lost_writes &&
           is_of_class(a, outage | database | unconfirmed | standalone | secondary);
}

} // namespace

Grouping::Grouping(Report& r) : r_(r), dead_(find_dead_sites(r)), acts_(r.overrides.size()) {
    services_.reserve(r.services.size());
    for (ServiceReport& s : r.services) {
        Standing& standing = services_.emplace(s.name, Standing{&s}).first->second;
        standing.state_known = s.running && s.state == ServiceStatus::switching;
        if (standing.state_known) s.state_since = r.at.at(s.running->step_since);
        else if (s.state != ServiceStatus::serving) s.state_since = s.since;
    }
    for (const MemberReport& m : r.members)
        if (!m.cold && (m.verdict == Readiness::unready || m.requirements == Readiness::unready))
            for (const std::string& name : m.services)
                if (Standing* s = standing(name)) s->failing.push_back(&m);
    std::set<std::string_view> harmed;
    for (const Alarm& a : r.alarms) {
        if (a.harms_clients) harmed.insert(a.service);
        if (Standing* s = a.id == AlarmId::no_primary ? standing(a.service) : nullptr) s->no_primary = &a;
    }
    for (ServiceReport& s : r.services) s.impact = impact_of(s, harmed.contains(s.name));
    for (DatacenterReport& d : r.datacenters)
        if (const auto dead = dead_.find(d.name); dead != dead_.end()) d.down = !dead->second.returns;
    for (std::size_t o = 0; o < r.overrides.size(); ++o) act(o);
}

std::vector<Incident> Grouping::all() {
    for (Alarm& a : r_.alarms) // first, since the service's other alarms may come of them
        if (is_of_class(a, alarm_class::database)) belongs(a, cause_of(a));
    for (Alarm& a : r_.alarms)
        if (!is_of_class(a, alarm_class::database) && a.id != AlarmId::not_ready) belongs(a, cause_of(a));
    for (Alarm& a : r_.alarms) // last, since any other may explain them
        if (a.id == AlarmId::not_ready) place_not_ready(a);
    for (Alarm& a : r_.muted) a.incident = incident_id(IncidentKind::override_set, a.muted_by);
    std::vector<Incident> list;
    list.reserve(found_.size());
    for (auto& [id, i] : found_) {
        for (auto* names : {&i.services, &i.failing, &i.waiting, &i.urgent}) {
            std::ranges::sort(*names);
            names->erase(std::ranges::unique(*names).begin(), names->end());
        }
        std::set<std::string> commands;
        std::erase_if(i.next, [&](const std::string& command) { return !commands.insert(command).second; });
        std::vector<const ServiceReport*> affected;
        for (const std::string& name : i.services) affected.push_back(standing(name)->report);
        i.cautions = cautions_of(i, affected, r_);
        i.outcome = fate_of(i, affected);
        add_sentence(i.outcome, i.cautions);
        list.push_back(std::move(i));
    }
    // A failure to deliver does not hide what could not be delivered. Within a severity, a risk to data comes
    // first, then a lost datacenter, and then failing clients.
    std::ranges::stable_sort(list, std::greater<>(), [](const Incident& i) {
        const bool trouble = !i.planned && i.severity > Severity::info;
        const bool site_is_lost = i.kind == IncidentKind::datacenter && !i.ending;
        return std::tuple(!i.planned, trouble && !i.of_delivery, i.severity, i.kind == IncidentKind::database,
                          site_is_lost, !i.failing.empty());
    });
    return list;
}

void Grouping::belongs(Alarm& a, Incident& i) {
    a.incident = i.id;
    a.planned = i.planned;
    a.quiet = a.quiet || is_of_reboot(a);
    i.quiet = i.quiet && (a.quiet || a.severity == Severity::info);
    Standing* s = standing(a.service);
    if (!i.planned) note_urgency(a, i, s);
    if (!s && is_of_class(a, alarm_class::blocking)) blocking_ = &i;
    if (!s) return;
    if (may_block_failover(a)) s->troubled = &i;
    if (i.services.empty() || i.services.back() != a.service) i.services.push_back(a.service);
    if (a.id == AlarmId::approval && s->report->stake) next_act(i, *s->report->stake);
    if (is_of_class(a, alarm_class::unconfirmed) && i.offers.empty()) i.offers = a.offers;
    if (!a.next.empty()) i.next.push_back(a.next);
    weigh(*s, a);
}

/// An override or another incident that explains it gets no further service or severity from it.
void Grouping::place_not_ready(Alarm& a) {
    Standing& s = *standing(a.service);
    Incident* explains = s.troubled ? s.troubled : blocking_;
    for (const EndpointReport& e : s.report->endpoints)
        if (!explains && e.excluded) explains = act_on(e);
    if (!explains) return belongs(a, cause_of(a));
    a.incident = explains->id;
    a.planned = explains->planned;
    weigh(s, a);
}

/// A switch that waits again after a failed step needs a new approval. The nodes of a cluster each have
/// their own times.
std::string Grouping::request_key(const Switch& w) const {
    return r_.cluster ? w.id + " " + std::to_string(w.progress) : fairway::to_string(w.step_since);
}

void Grouping::note_urgency(const Alarm& a, Incident& i, Standing* s) const {
    const bool fails = s && clients_fail(r_, a, *s->report);
    i.severity = std::max(i.severity, fails ? Severity::critical : a.severity);
    if (fails) {
        s->report->failing = true;
        i.failing.push_back(a.service);
        i.urgent.push_back(a.service + " failing");
    } else if (s && a.id == AlarmId::approval) {
        const auto& running = s->report->running;
        i.waiting.push_back(a.service);
        // The operator is paged again when an approval becomes possible.
        const bool is_barred = s->report->stake && s->report->stake->barred;
        i.urgent.push_back(a.service + (is_barred ? " barred " : " approval ") +
                           (running ? request_key(*running) : ""));
    } else if (a.severity == Severity::critical || a.id == AlarmId::lost_writes) {
        i.urgent.push_back(a.service + " " + a.id + " " + a.subject);
    }
}

/// An approval that is not safe yet is not offered.
void Grouping::next_act(Incident& i, const Stake& stake) {
    if (stake.first.empty()) i.next.push_back(stake.command);
    i.offers.insert(i.offers.end(), stake.choices.begin(), stake.choices.end());
}

/// The worst alarm tells how a service stands, of several the oldest. The state has an alarm of its own.
void Grouping::weigh(Standing& s, const Alarm& a) const {
    ServiceReport& r = *s.report;
    const Severity severity = clients_fail(r_, a, r) ? Severity::critical : a.severity;
    const std::pair is(a.planned ? 1 : 2 + static_cast<int>(severity), r_.at.mono - a.since);
    const bool of_state = is_of_state(a, r.state);
    s.state_known |= of_state;
    // A freeze is no condition of the service, so any fault dates its state. A warning does not date
    // `serving`.
    const bool only_warns = r.state == ServiceStatus::serving && severity < Severity::critical;
    const bool dates_state = (!a.planned || a.id == AlarmId::frozen) && !only_warns;
    if (of_state || (!s.state_known && dates_state && is > s.worst)) r.state_since = a.since;
    if (is <= s.worst) return;
    s.worst = is;
    r.incident = a.incident;
    if (!a.planned) r.trouble = severity;
}

Grouping::Standing* Grouping::standing(std::string_view service) {
    const auto found = services_.find(service);
    return found == services_.end() ? nullptr : &found->second;
}

bool waits_for_approval(const ServiceReport& s) { return s.running && s.running->waits(); }

bool needs_first_check(const Incident& i, const ServiceReport& s) {
    if (s.first_check.text.empty()) return false;
    if (std::ranges::binary_search(i.waiting, s.name)) return true;
    const bool is_left_to_fairway = s.fails_over && i.next.empty();
    return !is_left_to_fairway && !s.moved_by_another && std::ranges::binary_search(i.failing, s.name);
}

void group_incidents(Report& report) {
    mark_fenced_targets(report);
    report.incidents = Grouping(report).all();
}

std::string headline(const Report& r) {
    if (r.services.empty()) return "No service is configured.";
    const auto worst = std::ranges::find_if(
        r.incidents, [](const Incident& i) { return !i.planned && i.severity > Severity::info; });
    if (worst != r.incidents.end())
        return as_sentence(worst->text) + (worst->outcome.empty() ? "" : " " + worst->outcome);
    const auto well = static_cast<std::size_t>(std::ranges::count_if(r.services, [](const ServiceReport& s) {
        return s.state != ServiceStatus::undecided && s.impact == Impact::served;
    }));
    if (well < r.services.size())
        return std::to_string(well) + " of " + counted(r.services.size(), "service") +
               (well == 1 ? " is up." : " are up.");
    return well == 1 ? "The service is up." : "All " + counted(well, "service") + " are up.";
}

} // namespace fairway::policies
