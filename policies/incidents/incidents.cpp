#include "policies/incidents/incidents.hpp"

#include "config/counted.hpp"
#include "config/sentence.hpp"
#include "policies/incidents/alarms.hpp"
#include "policies/incidents/dead_sites.hpp"
#include "policies/incidents/outcome.hpp"
#include "policies/service/overrides.hpp"
#include "policies/service/when.hpp"

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <set>
#include <unordered_map>
#include <utility>

namespace fairway::policies {

namespace {

using namespace std::literals;

/// Work that lasts longer is no longer planned: a forgotten freeze is how a failover does not happen.
constexpr auto planned_for = 24h;

/// A switchover may be without a primary for this long, and DNS may answer a datacenter that it is leaving.
constexpr Duration tolerated_outage = 20s;
/// A cold standby also has to start. Of the 60 s of G7, the tracker and Alertmanager may each need 10.
constexpr Duration tolerated_cold_switchover = 35s;
/// How long the configurations of the nodes may differ before that pages.
constexpr Duration time_for_rollout = 10min;

/// While one of these is critical, the clients of the service are failing.
constexpr std::array of_outage{
    AlarmId::all_down,        AlarmId::all_excluded,  AlarmId::strict_branch_down, AlarmId::no_primary,
    AlarmId::partial_failure, AlarmId::cannot_commit, AlarmId::missing_primary,    AlarmId::not_started};
/// What is wrong with a database itself, and would still be wrong if its datacenter were well.
constexpr std::array of_database{
    AlarmId::two_primaries, AlarmId::stale_claim, AlarmId::another_history, AlarmId::database_unreadable,
    AlarmId::diverging,     AlarmId::rejoin,      AlarmId::cannot_commit,   AlarmId::missing_primary};
/// What every switchover raises until the old primary has rejoined.
constexpr std::array of_switchover{AlarmId::no_primary, AlarmId::redundancy_lost, AlarmId::objectives,
                                   AlarmId::replication_relaxed, AlarmId::not_started};
/// Warnings that stand by themselves, whatever else is wrong with the service.
constexpr std::array of_runbook{AlarmId::preflight, AlarmId::replication_relaxed, AlarmId::unfenced,
                                AlarmId::not_promotable};
/// What a name server raises when it loses its network.
constexpr std::array of_isolation{
    AlarmId::node_lost,  AlarmId::cut_off,           AlarmId::old_state,
    AlarmId::self_doubt, AlarmId::shared_records,    AlarmId::notifications,
    AlarmId::own_fault,  AlarmId::references_silent, AlarmId::transfer_withheld};
/// Alarms without a service that all nodes of a cluster raise for one cause.
constexpr std::array of_cluster{AlarmId::node_lost,
                                AlarmId::etcd_member,
                                AlarmId::shared_records,
                                AlarmId::notifications,
                                AlarmId::old_state,
                                AlarmId::answers_differ,
                                AlarmId::checks_differ,
                                AlarmId::runbook,
                                AlarmId::hold_window,
                                AlarmId::secondary_behind,
                                AlarmId::secondary_unreachable,
                                AlarmId::secondary_refuses,
                                AlarmId::zones_differ,
                                AlarmId::keys_differ};
/// What the loss or the return of a name server's machine brings about on the other nodes and on itself.
constexpr std::array of_lost_node{AlarmId::etcd_member, AlarmId::shared_records,   AlarmId::notifications,
                                  AlarmId::old_state,   AlarmId::seen_differently, AlarmId::answers_differ};
/// What follows from most other faults of a service.
constexpr std::array of_any_fault{AlarmId::replication_relaxed, AlarmId::redundancy_lost, AlarmId::objectives,
                                  AlarmId::endpoint_unfit};

/// The row of the table, also for the alarms whose id ends with the name of a node.
bool is_one_of(const Alarm& a, std::span<const AlarmId> ids) {
    return std::ranges::any_of(ids, [&](AlarmId id) {
        const std::string_view name = alarm_kind(id).name;
        return name.ends_with('_') ? a.id.starts_with(name) : a.id == name;
    });
}

/// Whether the alarm is the one that is raised for as long as a service is in this state.
bool is_of_state(const Alarm& a, ServiceStatus state) {
    switch (state) {
    case ServiceStatus::all_down: return a.id == AlarmId::all_down;
    case ServiceStatus::frozen: return a.id == AlarmId::frozen;
    case ServiceStatus::excluded: return a.id == AlarmId::all_excluded;
    case ServiceStatus::two_primaries: return a.id == AlarmId::two_primaries;
    case ServiceStatus::no_primary: return a.id == AlarmId::no_primary;
    case ServiceStatus::partial_failure: return a.id == AlarmId::partial_failure;
    case ServiceStatus::diverging: return a.id == AlarmId::diverging;
    case ServiceStatus::awaiting_failback: return a.id == AlarmId::awaiting_failback;
    default: return false;
    }
}

class Grouping {
  public:
    explicit Grouping(Report& r) : r_(r), dead_(find_dead_sites(r)), acts_(r.overrides.size()) {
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
        for (DatacenterReport& d : r.datacenters)
            if (const auto dead = dead_.find(d.name); dead != dead_.end()) d.down = !dead->second.returns;
        for (std::size_t o = 0; o < r.overrides.size(); ++o) act(o);
    }

    std::vector<Incident> all() {
        for (Alarm& a : r_.alarms) // first, since the service's other alarms may come of them
            if (is_one_of(a, of_database)) belongs(a, cause_of(a));
        for (Alarm& a : r_.alarms)
            if (!is_one_of(a, of_database)) belongs(a, cause_of(a));
        if (std::ranges::count(r_.overrides, Override::Kind::force_up, &Override::kind) > 0)
            for (auto& [name, s] : services_) note_forced_up(s);
        std::vector<Incident> list;
        list.reserve(found_.size());
        for (auto& [id, i] : found_) {
            for (auto* names : {&i.services, &i.failing, &i.waiting, &i.urgent}) {
                std::ranges::sort(*names);
                names->erase(std::ranges::unique(*names).begin(), names->end());
            }
            std::set<std::string> commands;
            std::erase_if(i.next,
                          [&](const std::string& command) { return !commands.insert(command).second; });
            std::vector<const ServiceReport*> affected;
            for (const std::string& name : i.services) affected.push_back(standing(name)->report);
            i.outcome = outcome_of(i, affected, r_);
            list.push_back(std::move(i));
        }
        // A failure to deliver does not hide what could not be delivered.
        std::ranges::stable_sort(list, std::greater<>(), [](const Incident& i) {
            const bool trouble = !i.planned && i.severity > Severity::info;
            return std::tuple(!i.planned, trouble && !i.of_delivery, i.severity);
        });
        return list;
    }

  private:
    /// A service, and what is known to be wrong with it.
    struct Standing {
        ServiceReport* report;
        std::vector<const MemberReport*> failing{};
        Incident* database = nullptr;              ///< what is wrong with its database
        std::pair<int, Instant::duration> worst{}; ///< of its alarms: how bad, and how old
        bool state_known = false;                  ///< since when it is in its state
    };

    void belongs(Alarm& a, Incident& i) {
        a.incident = i.id;
        a.planned = i.planned;
        i.quiet = i.quiet && (a.quiet || a.severity == Severity::info);
        Standing* s = standing(a.service);
        if (!i.planned) note_urgency(a, i, s);
        if (!s) return;
        if (i.services.empty() || i.services.back() != a.service) i.services.push_back(a.service);
        if (a.id == AlarmId::approval && s->report->stake) next_act(i, *s->report->stake);
        if (!a.next.empty()) i.next.push_back(a.next);
        weigh(*s, a);
    }

    // ---- the effect on clients

    /// A cold switchover raises several alarms in turn, so its time runs from the first failed check.
    bool lasts_too_long(const Alarm& a, const ServiceReport& s) const {
        if (std::ranges::none_of(s.endpoints, &EndpointReport::cold) || switchover_from(s, a.since).empty())
            return r_.at.mono - a.since >= tolerated_outage;
        Instant began = a.since;
        for (const MemberReport& m : r_.members)
            if (m.verdict == Readiness::unready && std::ranges::count(m.services, s.name) > 0 &&
                !m.datacenter.empty() && switchover_from(s, m.since) == m.datacenter)
                began = std::min(began, m.since);
        return r_.at.mono - began >= tolerated_cold_switchover;
    }

    /// Whether DNS still sends clients to the unhealthy endpoint of this alarm.
    bool serves_unhealthy(const Alarm& a, const ServiceReport& s) const {
        const auto e = std::ranges::find(s.endpoints, a.datacenter, &EndpointReport::datacenter);
        if (e == s.endpoints.end() || !e->in_plan || e->share <= 0 || is_down(s)) return false;
        if (e->application != Readiness::unready && (e->stateful != Readiness::unready || e->fit))
            return false;
        const bool held = s.state == ServiceStatus::frozen || e->braked || !e->ordered.empty();
        return held || lasts_too_long(a, s);
    }

    bool clients_fail(const Alarm& a, const ServiceReport& s) const {
        if (a.id == AlarmId::endpoint_unfit || a.id == AlarmId::braked) return serves_unhealthy(a, s);
        if (!is_one_of(a, of_outage)) return false;
        return a.severity == Severity::critical || lasts_too_long(a, s) ||
               switchover_from(s, a.since).empty();
    }

    const ServiceReport& switching(const ServiceReport& s) const {
        return s.switched_with ? r_.services[*s.switched_with] : s;
    }

    /// The datacenter that a requested switch leaves or has just left, if it explains what began at `since`.
    std::string switchover_from(const ServiceReport& service, Instant since) const {
        const ServiceReport& s = switching(service);
        const WallTime began = r_.at.wall_at(since);
        if (const auto& w = s.running) return w->requested() && w->started <= began ? w->from : "";
        const auto& w = s.last_switch;
        const bool recent = w && w->done && w->cause >= SwitchCause::requested_failover &&
                            w->started <= began && r_.at.wall - w->at < time_to_rejoin;
        return recent && s.has_database ? w->from : "";
    }

    /// Whether what a target has shown from `since` is due to a switchover that has fenced its primary.
    bool is_fenced_by_switchover(const MemberReport& m, Instant since) {
        bool explained = false;
        for (const std::string& name : m.services) {
            const Standing* s = standing(name);
            if (!s || !s->report->has_database) return false;
            explained = explained || switchover_from(*s->report, since) == m.datacenter;
        }
        return explained && !m.datacenter.empty();
    }

    /// The checks of a cold standby may fail while it is promoted, and until its application has started.
    bool is_being_started(const MemberReport& m) {
        return std::ranges::any_of(m.services, [&](const std::string& name) {
            const Standing* s = standing(name);
            const ServiceReport* moved = s ? &switching(*s->report) : nullptr;
            const auto* w = moved && moved->running ? &*moved->running : nullptr;
            return w && !w->waits() && w->promotion_begun && w->to == m.datacenter;
        });
    }

    /// A pooler in front of a fenced primary still responds, and only rejects the login.
    bool is_pooler_of_fenced(const Alarm& a) {
        return a.id == AlarmId::unreadable && std::ranges::all_of(r_.members, [&](const MemberReport& m) {
                   return m.datacenter != a.datacenter || !m.last || !m.last->about_us() ||
                          is_fenced_by_switchover(m, a.since);
               });
    }

    bool is_urgent(const Alarm& a, const ServiceReport& s) const {
        return a.severity == Severity::critical || clients_fail(a, s);
    }

    /// A drill only simulates failed probes. These are real, whatever has caused them.
    bool is_real_in_drill(const Alarm& a, const ServiceReport& s) const {
        if (is_one_of(a, of_database)) return a.id != AlarmId::diverging;
        if (!is_urgent(a, s)) return false;
        if (s.running && s.running->waits() && (s.running->fence_begun || !s.running->failure.empty()))
            return true;
        return is_one_of(a, of_outage) && std::ranges::none_of(s.endpoints, &EndpointReport::in_plan);
    }

    /// A switch that waits again after a failed step needs a new approval. The nodes of a cluster each have
    /// their own times.
    std::string request_key(const Switch& w) const {
        return r_.cluster ? w.id + " " + std::to_string(w.progress) : fairway::to_string(w.step_since);
    }

    void note_urgency(const Alarm& a, Incident& i, Standing* s) const {
        const bool fails = s && clients_fail(a, *s->report);
        i.severity = std::max(i.severity, fails ? Severity::critical : a.severity);
        if (fails) {
            s->report->failing = true;
            i.failing.push_back(a.service);
            i.urgent.push_back(a.service + " failing");
        } else if (s && a.id == AlarmId::approval) {
            const auto& running = s->report->running;
            i.waiting.push_back(a.service);
            i.urgent.push_back(a.service + " approval " + (running ? request_key(*running) : ""));
        } else if (a.severity == Severity::critical) {
            i.urgent.push_back(a.service + " " + a.id + " " + a.subject);
        }
    }

    /// `force up` keeps addresses in the answers whose checks fail, and no alarm reports that.
    void note_forced_up(Standing& s) {
        ServiceReport& r = *s.report;
        for (const EndpointReport& e : r.endpoints) {
            const auto is_answered = [&](const MemberReport* m) {
                const auto target = SocketAddress::parse(m->target);
                return m->verdict == Readiness::unready && m->datacenter == e.datacenter &&
                       (m->stateful || e.addresses.empty() ||
                        (target && std::ranges::count(e.addresses, target->ip) > 0));
            };
            if (r.failing || e.excluded || !e.in_plan || std::ranges::none_of(s.failing, is_answered))
                continue;
            Incident* forced = act_on(e);
            if (!forced || forced->planned) continue;
            r.failing = true;
            r.trouble = forced->severity = Severity::critical;
            r.incident = forced->id;
            forced->services.push_back(r.name);
            forced->failing.push_back(r.name);
            forced->urgent.push_back(r.name + " failing");
        }
    }

    /// An approval that is not safe yet is not offered.
    static void next_act(Incident& i, const Stake& stake) {
        if (stake.first.empty()) i.next.push_back(stake.command);
        i.offers.insert(i.offers.end(), stake.choices.begin(), stake.choices.end());
    }

    /// The worst alarm tells how a service stands, of several the oldest. The state has an alarm of its own.
    void weigh(Standing& s, const Alarm& a) const {
        ServiceReport& r = *s.report;
        const Severity severity = clients_fail(a, r) ? Severity::critical : a.severity;
        const std::pair is(a.planned ? 1 : 2 + static_cast<int>(severity), r_.at.mono - a.since);
        const bool of_state = is_of_state(a, r.state), had = s.state_known;
        s.state_known |= of_state;
        if (of_state || (!had && !a.planned && is > s.worst)) r.state_since = a.since;
        if (is <= s.worst) return;
        s.worst = is;
        r.incident = a.incident;
        if (!a.planned) r.trouble = severity;
    }

    // ---- causes

    Incident& open(IncidentKind kind, const std::string& name, const std::string& text, Instant since,
                   const std::string& datacenter = {}) {
        const std::string id = incident_id(kind, name);
        auto [at, fresh] = found_.try_emplace(id);
        if (fresh)
            at->second = {.id = id,
                          .text = text,
                          .since = since,
                          .datacenter = datacenter,
                          .group = id,
                          .kind = kind,
                          .quiet = kind == IncidentKind::check}; // until one of its alarms is not
        return at->second;
    }

    static Incident& in_site(Incident& i, const std::string& datacenter, bool unreachable) {
        i.in_site = !datacenter.empty();
        if (i.in_site) i.group = "site-" + datacenter;
        i.unreachable = unreachable;
        return i;
    }

    static Incident& of_kind(Incident& i, const Alarm& a) {
        i.group = "alarm-" + a.id;
        if (is_one_of(a, of_any_fault)) i.follows = Incident::Follows::service;
        return i;
    }

    /// What an override is about, if the configuration has lost it.
    std::string not_configured(const Scope& scope) const {
        const auto is_meant = [&](const ServiceReport& s) { return means(scope.service, s.name); };
        if (!scope.datacenter.empty() &&
            std::ranges::count(r_.datacenters, scope.datacenter, &DatacenterReport::name) == 0)
            return "datacenter " + scope.datacenter;
        return scope.service.empty() || std::ranges::any_of(r_.services, is_meant) ? "" : scope.service;
    }

    /// An operator's word: planned work, for a day.
    Incident& act(std::size_t index) {
        if (acts_[index]) return *acts_[index];
        const Override& o = r_.overrides[index];
        const bool drill = o.kind == Override::Kind::drill;
        Incident& i =
            open(drill ? IncidentKind::drill : IncidentKind::override_set, drill ? o.scope.datacenter : o.id,
                 deed(o, o.scope.to_string(), r_.at.wall), r_.at.at(o.since), o.scope.datacenter);
        const bool forced = o.kind == Override::Kind::force_up || o.kind == Override::Kind::force_down;
        i.planned = !forced && (o.kind == Override::Kind::weight || r_.at.wall - o.since < planned_for);
        if (!o.paused.empty()) add_sentence(i.text, "the shift is paused, because " + o.paused);
        if (const std::string lost = not_configured(o.scope); !lost.empty())
            i.text += " The configuration does not have " + lost + ", so the override has no effect.";
        if (!i.planned) i.severity = Severity::warning;
        acts_[index] = &i;
        return i;
    }

    /// The act that took an endpoint out.
    Incident* act_on(const EndpointReport& e) {
        const auto o = std::ranges::find(r_.overrides, e.ordered, &Override::id);
        return e.ordered.empty() || o == r_.overrides.end()
                   ? nullptr
                   : &act(static_cast<std::size_t>(o - r_.overrides.begin()));
    }

    /// Whether the whole datacenter had been drained or put under maintenance when it went down.
    bool taken_out_before(const std::string& datacenter, Instant down) const {
        return std::ranges::any_of(r_.overrides, [&](const Override& o) {
            return (o.kind == Override::Kind::drain || o.kind == Override::Kind::maintenance) && !o.rests &&
                   o.scope.datacenter == datacenter && o.scope.service.empty() && o.scope.tag.empty() &&
                   r_.at.at(o.since) <= down && r_.at.wall - o.since < planned_for;
        });
    }

    Incident& site(const std::string& datacenter, const DeadSite& dead) {
        Incident*& known = sites_[&dead];
        if (known) return *known;
        const std::string begun = when(r_.at.wall_at(dead.since), r_.at.wall);
        known =
            &open(IncidentKind::datacenter, datacenter,
                  datacenter + (dead.returns ? " is recovering from its failure at " + begun +
                                                   ". Its services return when its checks have passed for "
                                                   "long enough."
                                             : " has been down since " + begun + "."),
                  dead.since, datacenter);
        known->ending = dead.returns;
        known->planned = taken_out_before(datacenter, dead.since) ||
                         std::ranges::all_of(r_.members, [&](const MemberReport& m) {
                             return m.datacenter != datacenter || m.verdict != Readiness::unready ||
                                    is_fenced_by_switchover(m, m.since);
                         });
        return in_site(*known, datacenter, true);
    }

    static std::string state_of(const MemberReport& m, const std::string& since) {
        if (m.verdict != Readiness::unready)
            return " has not met its requirements since " + since +
                   (m.last ? ": " + m.last->facts.to_string() : "") + ".";
        if (!m.last || m.last->outcome != Outcome::fail)
            return " has been unhealthy since " + since + ", and is recovering.";
        return " has been failing since " + since + ": " + std::string(to_string(m.last->reason)) +
               (m.last->detail.empty() ? "" : ", " + m.last->detail) + ".";
    }

    Incident& target(const MemberReport& m) {
        Incident*& known = targets_[&m];
        if (known) return *known;
        const Instant since = std::max(m.since, m.failing_since);
        known = &open(IncidentKind::check, m.check + "-" + m.target,
                      "The check " + m.check + " of " + m.target +
                          (m.datacenter.empty() ? "" : " in " + m.datacenter) +
                          state_of(m, when(r_.at.wall_at(since), r_.at.wall)),
                      since, m.datacenter);
        known->planned = is_fenced_by_switchover(m, since);
        known->ending = m.recovers;
        return in_site(*known, m.datacenter, is_gone(m));
    }

    /// Its checks pass, and it is kept out because they have failed too often.
    Incident& unsteady(const EndpointReport& e) {
        return in_site(open(IncidentKind::unsteady, e.datacenter,
                            "Checks in " + e.datacenter + " have been flapping since " +
                                when(r_.at.wall_at(e.since), r_.at.wall) +
                                ". It returns to rotation after 10 minutes without a failure.",
                            e.since, e.datacenter),
                       e.datacenter, false);
    }

    /// Why this endpoint is not well, if something is known to be the cause.
    Incident* cause_at(const Standing& s, const EndpointReport& e) {
        if (const auto dead = dead_.find(e.datacenter); dead != dead_.end())
            return &site(e.datacenter, dead->second);
        if (e.excluded)
            if (Incident* by = act_on(e)) return by;
        if (e.suppressed) return &unsteady(e);
        const auto m = std::ranges::find(s.failing, e.datacenter, &MemberReport::datacenter);
        return m == s.failing.end() || (e.cold && is_being_started(**m)) ? nullptr : &target(**m);
    }

    /// Planned work is never the cause of what is `urgent`. That is due to the failure that came last.
    Incident* cause_in(const Standing& s, const std::string& datacenter, bool urgent) {
        for (const EndpointReport& e : s.report->endpoints)
            if (e.datacenter == datacenter)
                if (Incident* cause = cause_at(s, e); cause && !(urgent && cause->planned)) return cause;
        Incident* found = nullptr;
        for (const EndpointReport& e : s.report->endpoints) {
            Incident* cause = e.fit ? nullptr : cause_at(s, e);
            if (!cause || (urgent && cause->planned)) continue;
            if (!urgent || !datacenter.empty() || s.report->followed) return cause;
            if (!found || cause->since > found->since + probe_round) found = cause;
        }
        return found;
    }

    Incident& cause_of(const Alarm& a) {
        Standing* s = standing(a.service);
        if (a.drill && !(s && is_real_in_drill(a, *s->report))) {
            Incident& i = open(IncidentKind::drill, r_.drill ? r_.drill->datacenter : a.datacenter,
                               as_sentence(a.text), a.since, a.datacenter);
            i.planned = true;
            return i;
        }
        return s ? cause_of(a, *s) : cause_beside_services(a);
    }

    Incident& cause_beside_services(const Alarm& a) {
        if (const auto dead = dead_.find(a.datacenter); dead != dead_.end())
            return site(a.datacenter, dead->second);
        // An etcd member that is lost with the machine of a name server is a part of that incident.
        const bool with_node =
            a.id == AlarmId::node_lost || (a.id == AlarmId::etcd_member && is_lost(a.subject));
        const std::string home = with_node ? datacenter_of_node(a.subject) : "";
        if (const auto dead = dead_.find(home);
            dead != dead_.end() && taken_out_before(home, dead->second.since))
            return site(home, dead->second);
        if (const auto primary = unreadable_.find(a.datacenter);
            a.id == AlarmId::unreadable && primary != unreadable_.end())
            return *primary->second;
        Incident& i = open_beside_services(a, with_node);
        if (i.text.find(as_sentence(a.prose())) == i.text.npos &&
            (!a.subject.empty() || is_one_of(a, of_cluster)))
            add_sentence(i.text, a.prose());
        for (const Offer& offer : a.offers) {
            if (std::ranges::count(i.offers, offer.command, &Offer::command) > 0) continue;
            i.offers.push_back(offer);
            if (!offer.accepts_risk) i.next.push_back(offer.command);
        }
        i.node_lost = with_node;
        i.of_delivery = a.id == AlarmId::notifications;
        if (a.id == AlarmId::own_fault) i.quiet = a.quiet;
        if (!with_node && is_one_of(a, of_lost_node)) i.follows = Incident::Follows::loss;
        // A name server that is lost with its datacenter is a part of that outage, also in its own view.
        if (is_one_of(a, of_isolation) && is_alone()) in_site(i, datacenter_of_node(r_.cluster->self), true);
        else if (!home.empty() && !i.unreachable) in_site(i, home, true);
        else if (i.group != "site-" + home) i.group = i.id, i.in_site = false;
        i.own = i.kind == IncidentKind::node && !i.in_site && !is_one_of(a, of_cluster);
        return i;
    }

    Incident& open_beside_services(const Alarm& a, bool with_node) {
        using enum IncidentKind;
        const auto open_as = [&](IncidentKind kind, const std::string& name,
                                 bool planned = false) -> Incident& {
            Incident& i = open(kind, name, as_sentence(a.prose()), a.since, a.datacenter);
            i.planned = planned;
            return i;
        };
        if (with_node) return open_as(node, alarm_name(AlarmId::node_lost));
        if (is_of_rollout(a)) {
            Incident& i = open_as(node, "checks_differ");
            i.since = std::min(i.since, a.since);
            i.planned = r_.at.mono - i.since < time_for_rollout;
            if (!i.planned) i.severity = Severity::warning;
            return i;
        }
        if (is_one_of(a, std::array{AlarmId::answers_differ})) return open_as(node, "answers_differ");
        if (a.datacenter.empty() || a.id == AlarmId::etcd_member)
            return open_as(node, a.id, a.id == AlarmId::hold_window);
        if (a.id == AlarmId::flaky_target) return open_as(check, a.id + "-" + a.datacenter);
        if (a.id == AlarmId::kubernetes) return open_as(kubernetes, a.datacenter);
        if (is_pooler_of_fenced(a)) return open_as(database, a.datacenter + "-fenced", true);
        return open_as(database, a.datacenter + "-" + a.id);
    }

    /// The alarm is about a node whose configuration differs from that of this one.
    bool is_of_rollout(const Alarm& a) const {
        const auto explains = [&](const ClusterReport::Node& n) {
            return a.id == alarm_name(AlarmId::answers_differ, n.name) && n.differs && !n.differs->empty();
        };
        return is_one_of(a, std::array{AlarmId::checks_differ}) ||
               (r_.cluster && std::ranges::any_of(r_.cluster->nodes, explains));
    }

    /// Whether this node reaches none of several others, so that the fault is probably its own.
    bool is_alone() const {
        return r_.cluster && r_.cluster->nodes.size() > 2 &&
               std::ranges::count(r_.cluster->nodes, true, &ClusterReport::Node::heard) == 1;
    }

    bool is_lost(const std::string& node) const {
        return std::ranges::any_of(
            r_.alarms, [&](const Alarm& a) { return a.id == AlarmId::node_lost && a.subject == node; });
    }

    std::string datacenter_of_node(const std::string& name) const {
        if (!r_.cluster) return {};
        const auto node = std::ranges::find(r_.cluster->nodes, name, &ClusterReport::Node::name);
        return node == r_.cluster->nodes.end() ? "" : node->datacenter;
    }

    Incident& cause_of(const Alarm& a, Standing& s) {
        const ServiceReport& r = *s.report;
        if (a.id == AlarmId::frozen)
            for (std::size_t o = 0; o < r_.overrides.size(); ++o)
                if (r_.overrides[o].kind == Override::Kind::freeze &&
                    r_.at.at(r_.overrides[o].since) == a.since)
                    return act(o);
        if (a.id == AlarmId::awaiting_failback)
            return open(IncidentKind::failback, r.preferred, r.preferred + " can serve again.", a.since,
                        r.preferred);
        if (is_one_of(a, of_database)) {
            const std::string known = r.followed ? r.followed->system : "";
            std::string text = as_sentence(a.prose());
            constexpr std::string_view split_brain = "Split brain:";
            if (text.starts_with(split_brain)) text.insert(split_brain.size() - 1, " in " + r.name);
            s.database = &open(IncidentKind::database, (known.empty() ? r.name : known) + "-" + a.id, text,
                               a.since, a.datacenter);
            if (a.id == AlarmId::database_unreadable) unreadable_.try_emplace(a.datacenter, s.database);
            // The page for the loss of its site is still open.
            if (a.id == AlarmId::stale_claim) s.database->quiet = dead_.contains(a.datacenter);
            return of_kind(*s.database, a);
        }
        if (!is_one_of(a, of_runbook)) {
            const std::string& where =
                a.id == AlarmId::approval && r.running ? r.running->from : a.datacenter;
            if (Incident* cause = cause_in(s, where, is_urgent(a, r))) return *cause;
            if (s.database) return *s.database;
        }
        Incident& i = open(IncidentKind::service, r.name + "-" + a.id, as_sentence(r.name + ": " + a.prose()),
                           a.since, a.datacenter);
        i.planned = is_one_of(a, of_switchover) && !is_urgent(a, r) && !switchover_from(r, a.since).empty();
        return of_kind(i, a);
    }

    Standing* standing(std::string_view service) {
        const auto found = services_.find(service);
        return found == services_.end() ? nullptr : &found->second;
    }

    Report& r_;
    std::unordered_map<std::string_view, Standing> services_; ///< by name
    const std::map<std::string, DeadSite, std::less<>> dead_; ///< by datacenter
    std::vector<Incident*> acts_;                             ///< as Report::overrides
    std::unordered_map<const DeadSite*, Incident*> sites_;
    std::unordered_map<const MemberReport*, Incident*> targets_;
    std::map<std::string, Incident*> unreadable_; ///< by datacenter: a primary that rejects the probes
    std::map<std::string, Incident> found_;       ///< by id
};

} // namespace

bool is_down(const ServiceReport& s) {
    return s.state == ServiceStatus::all_down || s.state == ServiceStatus::no_primary ||
           s.state == ServiceStatus::partial_failure;
}

bool waits_for_approval(const ServiceReport& s) {
    return s.running && s.running->step == SwitchStep::awaiting_approval;
}

void group_incidents(Report& report) { report.incidents = Grouping(report).all(); }

std::string headline(const Report& r) {
    if (r.services.empty()) return "No service is configured.";
    const auto worst = std::ranges::find_if(
        r.incidents, [](const Incident& i) { return !i.planned && i.severity > Severity::info; });
    if (worst != r.incidents.end())
        return as_sentence(worst->text) + (worst->outcome.empty() ? "" : " " + worst->outcome);
    const auto well = static_cast<std::size_t>(std::ranges::count_if(r.services, [](const ServiceReport& s) {
        return s.state != ServiceStatus::undecided && !is_down(s) && !s.failing;
    }));
    if (well < r.services.size())
        return std::to_string(well) + " of " + counted(r.services.size(), "service") +
               (well == 1 ? " is up." : " are up.");
    return well == 1 ? "The service is up." : "All " + counted(well, "service") + " are up.";
}

} // namespace fairway::policies
