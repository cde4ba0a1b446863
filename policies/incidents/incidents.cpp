#include "policies/incidents/incidents.hpp"

#include "config/sentence.hpp"
#include "policies/incidents/alarms.hpp"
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

/// Targets that failed within this time of the last one failed together with it.
constexpr Duration together = 1min;
/// Work that lasts longer is no longer planned: a forgotten freeze is how a failover does not happen.
constexpr auto planned_for = 24h;

/// A switchover may be without a primary for this long, and DNS may answer a datacenter that it is leaving.
constexpr Duration tolerated_outage = 20s;
/// After a switchover, the old primary has this long to become a healthy standby.
constexpr Duration time_to_rejoin = 5min;
/// Within this time the checks with the default interval have all been repeated.
constexpr Duration probe_round = 3s;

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
                                   AlarmId::replication_relaxed};
/// Warnings that stand by themselves, whatever else is wrong with the service.
constexpr std::array of_runbook{AlarmId::preflight, AlarmId::replication_relaxed, AlarmId::unfenced,
                                AlarmId::not_promotable};
/// What a name server raises when it loses its network.
constexpr std::array of_isolation{AlarmId::node_lost,  AlarmId::cut_off,        AlarmId::old_state,
                                  AlarmId::self_doubt, AlarmId::shared_records, AlarmId::notifications};

/// Without the sentence that ends with a command: that one is for whoever has read the whole alarm.
std::string without_command(const std::string& text) {
    const std::size_t command = text.find("fairwayctl ");
    if (command == text.npos) return text;
    const std::size_t end = std::max(text.rfind(". ", command) + 1, text.rfind("; ", command) + 1);
    return end == 0 ? text : text.substr(0, text[end - 1] == '.' ? end : end - 1);
}

std::string services(std::size_t n) { return std::to_string(n) + (n == 1 ? " service" : " services"); }

/// Nothing answers there: neither the application nor the machine under it.
bool is_gone(const MemberReport& m) {
    return m.verdict == Readiness::unready && m.last && m.last->outcome == Outcome::fail &&
           (m.last->reason == Reason::refused || is_silence(m.last->reason));
}

/// What a third party says of a datacenter is no look at it.
bool looks_itself(const MemberReport& m) {
    return !m.datacenter.empty() && !m.cold && m.kind != "push" && m.kind != "prometheus" && m.kind != "exec";
}

bool is_one_of(const Alarm& a, std::span<const AlarmId> ids) {
    return std::ranges::any_of(ids, [&](AlarmId id) { return a.id == id; });
}

/// Whether the alarm is the one that is raised for as long as a service is in this state.
bool is_of_state(const Alarm& a, std::string_view state) {
    constexpr std::array<std::pair<std::string_view, AlarmId>, 8> alarms{
        {{"all down", AlarmId::all_down},
         {"frozen", AlarmId::frozen},
         {"excluded", AlarmId::all_excluded},
         {"held: two primaries", AlarmId::two_primaries},
         {"held: no primary", AlarmId::no_primary},
         {"partial failure", AlarmId::partial_failure},
         {"diverging", AlarmId::diverging},
         {"awaiting failback", AlarmId::awaiting_failback}}};
    return std::ranges::any_of(
        alarms, [&](const auto& of) { return state.starts_with(of.first) && a.id == of.second; });
}

class Grouping {
  public:
    explicit Grouping(Report& r) : r_(r), acts_(r.overrides.size()) {
        services_.reserve(r.services.size());
        for (ServiceReport& s : r.services) {
            Standing& standing = services_.emplace(s.name, Standing{&s}).first->second;
            standing.state_known = s.running && s.state.starts_with("switching");
            if (standing.state_known) s.state_since = r.at.at(s.running->step_since);
            else if (s.state != "serving") s.state_since = s.since;
        }
        for (const MemberReport& m : r.members)
            if (!m.cold && (m.verdict == Readiness::unready || m.requirements == Readiness::unready))
                for (const std::string& name : m.services)
                    if (Standing* s = standing(name)) s->failing.push_back(&m);
        find_dead();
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
            i.outcome = outcome_of(i);
            list.push_back(std::move(i));
        }
        std::ranges::stable_sort(list, std::greater<>(),
                                 [](const Incident& i) { return std::pair(!i.planned, i.severity); });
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
    struct Dead {
        Instant since;
        bool returns = false; ///< it answers again
        Incident* incident = nullptr;
    };

    void belongs(Alarm& a, Incident& i) {
        a.incident = i.id;
        a.planned = i.planned;
        Standing* s = standing(a.service);
        if (!i.planned) note_urgency(a, i, s);
        if (!s) return;
        if (i.services.empty() || i.services.back() != a.service) i.services.push_back(a.service);
        if (a.id == AlarmId::approval && s->report->stake) next_act(i, *s->report->stake);
        if (!a.next.empty()) i.next.push_back(a.next);
        weigh(*s, a);
    }

    // ---- the effect on clients

    /// Whether DNS still sends clients to the unhealthy endpoint of this alarm.
    bool serves_unhealthy(const Alarm& a, const ServiceReport& s) const {
        const auto e = std::ranges::find(s.endpoints, a.datacenter, &EndpointReport::datacenter);
        if (e == s.endpoints.end() || !e->in_plan || e->share <= 0 || is_down(s)) return false;
        if (e->application != Readiness::unready && (e->stateful != Readiness::unready || e->fit))
            return false;
        const bool held = s.state == "frozen" || e->braked || !e->ordered.empty();
        return held || r_.at.mono - a.since >= tolerated_outage;
    }

    bool clients_fail(const Alarm& a, const ServiceReport& s) const {
        if (a.id == AlarmId::endpoint_unfit || a.id == AlarmId::braked) return serves_unhealthy(a, s);
        if (!is_one_of(a, of_outage)) return false;
        return a.severity == Severity::critical || r_.at.mono - a.since >= tolerated_outage ||
               switchover_from(s, a.since).empty();
    }

    /// The datacenter that a requested switch leaves or has just left, if it explains what began at `since`.
    std::string switchover_from(const ServiceReport& s, Instant since) const {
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

    void note_urgency(const Alarm& a, Incident& i, Standing* s) const {
        const bool fails = s && clients_fail(a, *s->report);
        i.severity = std::max(i.severity, fails ? Severity::critical : a.severity);
        if (fails) {
            s->report->failing = true;
            i.failing.push_back(a.service);
            i.urgent.push_back(a.service + " failing");
        } else if (s && a.id == AlarmId::approval) {
            // A switch that waits again after a failed step needs a new approval.
            const auto& running = s->report->running;
            i.waiting.push_back(a.service);
            i.urgent.push_back(a.service + " approval " +
                               (running ? fairway::to_string(running->step_since) : ""));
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
                       (e.addresses.empty() || (target && std::ranges::count(e.addresses, target->ip) > 0));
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

    /// The approval, or what has to be done before it is safe (policies/service/runbook/danger.cpp).
    void next_act(Incident& i, const Stake& stake) {
        if (stake.first.empty()) i.next.push_back(stake.command);
        else first_[&i].insert(stake.first);
        if (stake.runs_elsewhere) first_[&i].insert("check that the name server that runs the hooks is down");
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

    /// Targets of one datacenter that were down.
    struct Looks {
        std::vector<Instant> gone, back; ///< since when; `back` answers again, and is not believed yet
        std::vector<const MemberReport*> up;
        bool steady = false; ///< one works, or at least answers, and has done so for a while
        bool any = false;    ///< one works
    };

    /// Once most targets are gone, a slow check that has not been repeated since then proves nothing.
    void weigh_passing(Looks& site) const {
        const bool most = site.gone.size() > std::max<std::size_t>(site.up.size(), 1);
        const Instant first = most ? std::ranges::min(site.gone) : Instant{};
        for (const MemberReport* m : site.up) {
            if (most && m->last->begun < first && r_.at.mono - first >= probe_round) continue;
            site.steady |= r_.at.mono - m->since > together;
            site.any = true;
        }
    }

    /// Datacenters in which nothing answers that is looked at, or does so only again, and since when.
    void find_dead() {
        std::map<std::string_view, Looks> sites;
        for (const MemberReport& m : r_.members) {
            if (!looks_itself(m) || !m.last || (m.last->outcome == Outcome::unknown && !m.last->about_us()))
                continue;
            Looks& site = sites[m.datacenter];
            if (is_gone(m)) site.gone.push_back(m.since);
            else if (m.verdict == Readiness::unready && m.last->outcome == Outcome::pass)
                site.back.push_back(m.since);
            else if (m.verdict == Readiness::ready) site.up.push_back(&m);
            else site.steady = true;
        }
        for (auto& [datacenter, site] : sites) {
            weigh_passing(site);
            std::vector<Instant> all = site.gone;
            all.insert(all.end(), site.back.begin(), site.back.end());
            const bool dead = !site.gone.empty() && !site.any;
            const bool returns = !site.back.empty() && (all.size() > 1 || site.any);
            if (site.steady || (!dead && !returns)) continue;
            const Instant last = std::ranges::max(all);
            const bool played = r_.drill && r_.drill->running && r_.drill->datacenter == datacenter &&
                                last >= r_.drill->begun;
            if (played) continue;
            Instant since = last;
            for (const Instant t : all)
                if (last - t <= together) since = std::min(since, t);
            dead_.emplace(datacenter, Dead{since, !dead});
        }
    }

    Incident& open(const std::string& id, const std::string& text, Instant since,
                   const std::string& datacenter = {}) {
        auto [at, fresh] = found_.try_emplace(id);
        if (fresh)
            at->second = {.id = id, .text = text, .since = since, .datacenter = datacenter, .group = id};
        return at->second;
    }

    static Incident& in_site(Incident& i, const std::string& datacenter, bool unreachable) {
        if (!datacenter.empty()) i.group = "site-" + datacenter;
        i.unreachable = unreachable;
        return i;
    }

    static Incident& of_kind(Incident& i, const Alarm& a) {
        i.group = "alarm-" + a.id;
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
        Incident& i =
            open(o.kind == Override::Kind::drill ? "drill-" + o.scope.datacenter : "override-" + o.id,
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

    Incident& site(const std::string& datacenter, Dead& dead) {
        if (dead.incident) return *dead.incident;
        const std::string begun = when(r_.at.wall_at(dead.since), r_.at.wall);
        dead.incident =
            &open("datacenter-" + datacenter,
                  datacenter + (dead.returns ? " is recovering from its failure at " + begun +
                                                   ". Its services return when its checks have passed for "
                                                   "long enough."
                                             : " has been down since " + begun + "."),
                  dead.since, datacenter);
        dead.incident->ending = dead.returns;
        dead.incident->planned = taken_out_before(datacenter, dead.since) ||
                                 std::ranges::all_of(r_.members, [&](const MemberReport& m) {
                                     return m.datacenter != datacenter || m.verdict != Readiness::unready ||
                                            is_fenced_by_switchover(m, m.since);
                                 });
        return in_site(*dead.incident, datacenter, true);
    }

    /// What a target printed is quoted only of a failure, and behind its reason: whoever may not read it is
    /// shown the reason alone (daemon/report/strangers.hpp).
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
        known = &open("check-" + m.check + "-" + m.target,
                      "The check " + m.check + " of " + m.target +
                          (m.datacenter.empty() ? "" : " in " + m.datacenter) +
                          state_of(m, when(r_.at.wall_at(m.since), r_.at.wall)),
                      m.since, m.datacenter);
        known->planned = is_fenced_by_switchover(m, m.since);
        return in_site(*known, m.datacenter, is_gone(m));
    }

    /// Its checks pass, and it is kept out because they have failed too often.
    Incident& unsteady(const EndpointReport& e) {
        return in_site(open("unsteady-" + e.datacenter,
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
        return m == s.failing.end() ? nullptr : &target(**m);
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
            Incident& i = open("drill-" + (r_.drill ? r_.drill->datacenter : a.datacenter),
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
        const bool fenced = is_pooler_of_fenced(a);
        const bool of_node = a.datacenter.empty() || a.id == AlarmId::etcd_member;
        const std::string id = with_node                     ? "node-" + alarm_name(AlarmId::node_lost)
                               : of_node                     ? "node-" + a.id
                               : fenced                      ? "database-" + a.datacenter + "-fenced"
                               : a.id == AlarmId::kubernetes ? a.id + "-" + a.datacenter
                                                             : "database-" + a.datacenter + "-" + a.id;
        Incident& i = open(id, as_sentence(a.text), a.since, a.datacenter);
        i.planned = fenced || a.id == AlarmId::hold_window;
        if (!a.subject.empty() && i.text.find(as_sentence(a.text)) == i.text.npos)
            add_sentence(i.text, a.text);
        // A name server that is lost with its datacenter is a part of that outage, also in its own view.
        if (is_one_of(a, of_isolation) && is_alone()) in_site(i, datacenter_of_node(r_.cluster->self), true);
        else if (!home.empty() && !i.unreachable) in_site(i, home, true);
        else if (i.group != "site-" + home) i.group = i.id;
        return i;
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
            return open("failback-" + r.preferred, r.preferred + " can serve again.", a.since, r.preferred);
        if (is_one_of(a, of_database)) {
            const std::string known = r.followed ? r.followed->system : "";
            std::string text = as_sentence(without_command(a.text));
            constexpr std::string_view split_brain = "Split brain:";
            if (text.starts_with(split_brain)) text.insert(split_brain.size() - 1, " in " + r.name);
            s.database = &open("database-" + (known.empty() ? r.name : known) + "-" + a.id, text, a.since,
                               a.datacenter);
            if (a.id == AlarmId::database_unreadable) unreadable_.try_emplace(a.datacenter, s.database);
            return of_kind(*s.database, a);
        }
        if (!is_one_of(a, of_runbook)) {
            const std::string& where =
                a.id == AlarmId::approval && r.running ? r.running->from : a.datacenter;
            if (Incident* cause = cause_in(s, where, is_urgent(a, r))) return *cause;
            if (s.database) return *s.database;
        }
        Incident& i = open("service-" + r.name + "-" + a.id,
                           as_sentence(r.name + ": " + without_command(a.text)), a.since, a.datacenter);
        i.planned = is_one_of(a, of_switchover) && !is_urgent(a, r) && !switchover_from(r, a.since).empty();
        return of_kind(i, a);
    }

    // ---- what came of it

    /// What returns by itself needs nobody.
    static std::string return_of(const Incident& i) {
        const bool one = i.services.size() == 1;
        const char* how = i.next.empty() ? " will fail back automatically."
                                         : (one ? " has not failed back yet." : " have not failed back yet.");
        return services(i.services.size()) + how;
    }

    std::string outcome_of(const Incident& i) {
        if (i.id.starts_with("failback-")) return return_of(i);
        std::size_t moved = 0, elsewhere = 0, waiting = 0, down = 0, kept = 0;
        std::set<std::string> fences;
        for (const std::string& name : i.services) {
            const ServiceReport* s = standing(name)->report;
            if (s->running && !fence_text(*s->running).empty()) fences.insert(fence_text(*s->running));
            if (waits_for_approval(*s)) ++waiting;
            else if (is_down(*s) || s->failing) ++down;
            else if (i.datacenter.empty()) continue;
            else if (const auto e =
                         std::ranges::find(s->endpoints, i.datacenter, &EndpointReport::datacenter);
                     e != s->endpoints.end() && !e->fit)
                ++(e->in_plan ? kept : !i.planned && s->since >= i.since - probe_round ? moved : elsewhere);
        }
        std::string text;
        const auto add = [&](std::size_t n, const char* one, const char* many) {
            if (n == 0) return;
            text += text.empty() ? services(n) : ", " + std::to_string(n);
            text += n == 1 ? one : many;
        };
        add(down, " is down", " are down");
        add(waiting, " needs approval", " need approval");
        add(kept, " is still served from there", " are still served from there");
        add(moved, " failed over", " failed over");
        add(elsewhere, " is served elsewhere", " are served elsewhere");
        if (!text.empty()) text += ".";
        for (const std::string& fence : fences) add_sentence(text, fence);
        constexpr std::size_t most_acts = 3;
        std::size_t acts = 0;
        for (const std::string& act : first_[&i])
            if (++acts <= most_acts) add_sentence(text, "first " + act);
        if (acts > most_acts)
            add_sentence(text, "more databases need this: " + std::to_string(acts - most_acts));
        return text;
    }

    Standing* standing(std::string_view service) {
        const auto found = services_.find(service);
        return found == services_.end() ? nullptr : &found->second;
    }

    Report& r_;
    std::unordered_map<std::string_view, Standing> services_; ///< by name
    std::map<std::string, Dead, std::less<>> dead_;           ///< by datacenter
    std::vector<Incident*> acts_;                             ///< as Report::overrides
    std::unordered_map<const MemberReport*, Incident*> targets_;
    std::map<std::string, Incident*> unreadable_; ///< by datacenter: a primary that rejects the probes
    std::map<const Incident*, std::set<std::string>> first_; ///< what has to be done before an approval
    std::map<std::string, Incident> found_;                  ///< by id
};

} // namespace

bool is_down(const ServiceReport& s) {
    return s.state.starts_with("all down") || s.state == "held: no primary" || s.state == "partial failure";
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
        return s.state != "undecided" && !is_down(s) && !s.failing;
    }));
    if (well < r.services.size())
        return std::to_string(well) + " of " + services(r.services.size()) +
               (well == 1 ? " is up." : " are up.");
    return well == 1 ? "The service is up." : "All " + services(well) + " are up.";
}

} // namespace fairway::policies
