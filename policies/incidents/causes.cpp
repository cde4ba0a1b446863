// Finds the cause of an alarm of a service: an override, a dead site, a target or its database.
#include "config/sentence.hpp"
#include "config/text.hpp"
#include "policies/incidents/client_impact.hpp"
#include "policies/incidents/grouping.hpp"
#include "policies/report/alarms.hpp"
#include "policies/service/overrides/command_text.hpp"
#include "policies/service/overrides/overrides.hpp"
#include "policies/service/when.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

using namespace std::literals;

/// Work that lasts longer is no longer planned: a forgotten freeze is how a failover does not happen.
constexpr auto planned_for = 24h;

/// A drain or a maintenance that had begun by `then`, and still counts as planned work.
bool is_work_since(const Override& o, Instant then, Now now) {
    return (o.kind == Override::Kind::drain || o.kind == Override::Kind::maintenance) && !o.rests &&
           now.at(o.since) <= then && now.wall - o.since < planned_for;
}

/// Whether a name server of the datacenter was lost with a target that failed `at`. No fence explains that.
bool lost_name_server(const Report& r, const std::string& datacenter, Instant at) {
    if (!r.cluster) return false;
    bool returned = false, steady = false;
    for (const ClusterReport::Node& n : r.cluster->nodes) {
        if (n.name == r.cluster->self) continue;
        const bool there = n.datacenter == datacenter;
        if (there && !n.heard && std::chrono::abs(n.since - at) < 1min) return true;
        returned = returned || (there && n.heard && n.since > at);
        steady = steady || (n.heard && n.since <= at);
    }
    // If all connections are new, it is this node that was away.
    return returned && steady;
}

/// The datacenter that a failover of this standby's service has fenced, while that is open or has just turned
/// back. Every standby then lags because of the same interruption. Empty: there is none.
std::string fenced_source(const Report& r, const MemberReport& m) {
    if (!m.stateful || m.verdict != Readiness::ready || !m.has_had_lag) return {};
    for (const ServiceReport& s : r.services) {
        const auto& w = s.running;
        const auto& end = s.last_switch;
        const bool is_open = w && !w->origin.requested() && w->fence.begun() && w->from != m.datacenter;
        const bool has_turned_back =
            end && !end->done && end->fence_begun && end->from != m.datacenter && r.at.wall - end->at < 2min;
        if ((is_open || has_turned_back) && std::ranges::count(m.services, s.name) > 0)
            return is_open ? w->from : end->from;
    }
    return {};
}

bool reaches_no_peer(const Report& r) {
    return r.cluster && r.cluster->nodes.size() > 1 &&
           std::ranges::count(r.cluster->nodes, true, &ClusterReport::Node::heard) == 1;
}

/// Where the cause of a service's alarm is looked for first.
const std::string& site_of_cause(const Alarm& a, const ServiceReport& s) {
    if (a.id == AlarmId::approval && s.running) return s.running->from;
    // An abstention outlasts the recovery of the node's own site.
    if (a.id == AlarmId::abstains && s.followed)
        for (const EndpointReport& e : s.endpoints)
            if (e.datacenter != s.followed->datacenter) return e.datacenter;
    return a.datacenter;
}

} // namespace

/// Whether what a target has shown from `since` is due to a switchover that has fenced its primary.
bool Grouping::is_fenced_by_switchover(const MemberReport& m, Instant since) {
    since = std::max(since, m.first_failed); // The fence may have stopped a target during its hold-down.
    bool explained = false;
    for (const std::string& name : m.services) {
        const Standing* s = standing(name);
        if (!s || !s->report->has_database) return false;
        explained = explained || switchover_from(r_, *s->report, since) == m.datacenter;
    }
    return explained && !m.datacenter.empty() && !lost_name_server(r_, m.datacenter, since);
}

/// The checks of a cold standby may fail while it is promoted, and until its application has started.
bool Grouping::is_being_started(const MemberReport& m) {
    return std::ranges::any_of(m.services, [&](const std::string& name) {
        const Standing* s = standing(name);
        const ServiceReport* moved = s ? &switching(r_, *s->report) : nullptr;
        const auto* w = moved && moved->running ? &*moved->running : nullptr;
        return w && !w->waits() && w->promotion_begun() && w->to == m.datacenter;
    });
}

Incident& Grouping::open(IncidentKind kind, const std::string& name, const std::string& text, Instant since,
                         const std::string& datacenter) {
    const std::string id = incident_id(kind, name);
    const bool may_be_quiet = kind == IncidentKind::check || kind == IncidentKind::datacenter ||
                              kind == IncidentKind::service || kind == IncidentKind::node;
    auto [at, fresh] = found_.try_emplace(id);
    if (fresh)
        at->second = {.id = id,
                      .text = text,
                      .since = since,
                      .datacenter = datacenter,
                      .group = id,
                      .kind = kind,
                      .quiet = may_be_quiet}; // until one of its alarms is not
    return at->second;
}

Incident& Grouping::in_site(Incident& i, const std::string& datacenter, bool unreachable) {
    i.in_site = !datacenter.empty();
    if (i.in_site) i.group = "site-" + datacenter;
    i.unreachable = unreachable;
    return i;
}

Incident& Grouping::of_kind(Incident& i, const Alarm& a) {
    i.group = "alarm-" + a.id;
    const bool rejoins = a.id == AlarmId::stale_claim && i.kind == IncidentKind::service;
    if (is_of_class(a, alarm_class::secondary) || rejoins) i.follows = Incident::Follows::service;
    return i;
}

/// What an override is about, if the configuration has lost it.
std::string Grouping::not_configured(const Scope& scope) const {
    const auto is_meant = [&](const ServiceReport& s) { return means(scope.service, s.name); };
    if (!scope.datacenter.empty() &&
        std::ranges::count(r_.datacenters, scope.datacenter, &DatacenterReport::name) == 0)
        return "datacenter " + scope.datacenter;
    if (scope.service.empty() || services_.contains(scope.service)) return {};
    return std::ranges::any_of(r_.services, is_meant) ? "" : scope.service;
}

/// An operator's word: planned work, for a day.
Incident& Grouping::act(std::size_t index) {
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
    if (!i.planned && o.open_ended && r_.at.wall - o.since >= planned_for) {
        add_sentence(i.text, "it was set more than a day ago, and does not expire");
        i.next.push_back(end_command(o, r_.overrides));
    }
    acts_[index] = &i;
    return i;
}

/// The act that took an endpoint out.
Incident* Grouping::act_on(const EndpointReport& e) {
    const auto o = std::ranges::find(r_.overrides, e.ordered, &Override::id);
    return e.ordered.empty() || o == r_.overrides.end()
               ? nullptr
               : &act(static_cast<std::size_t>(o - r_.overrides.begin()));
}

/// Whether each service had been taken out of the datacenter when it went down, one by one or together.
bool Grouping::was_emptied_before(const std::string& datacenter, Instant down) const {
    const auto has_left = [&](const ServiceReport& s) {
        const auto e = std::ranges::find(s.endpoints, datacenter, &EndpointReport::datacenter);
        if (e == s.endpoints.end()) return true;
        const auto o = std::ranges::find(r_.overrides, e->ordered, &Override::id);
        return e->excluded && o != r_.overrides.end() && is_work_since(*o, down, r_.at);
    };
    return taken_out_before(datacenter, down) || std::ranges::all_of(r_.services, has_left);
}

/// Whether the whole datacenter had been drained or put under maintenance when it went down.
bool Grouping::taken_out_before(const std::string& datacenter, Instant down) const {
    return std::ranges::any_of(r_.overrides, [&](const Override& o) {
        return o.scope.datacenter == datacenter && o.scope.service.empty() && o.scope.tag.empty() &&
               is_work_since(o, down, r_.at);
    });
}

/// The maintenance of the whole datacenter that had begun when its name server was lost.
Incident* Grouping::maintenance_before(const std::string& datacenter, Instant lost) {
    const auto o = std::ranges::find_if(r_.overrides, [&](const Override& one) {
        return one.kind == Override::Kind::maintenance && one.scope == Scope{"", datacenter} &&
               is_work_since(one, lost, r_.at);
    });
    return datacenter.empty() || o == r_.overrides.end()
               ? nullptr
               : &act(static_cast<std::size_t>(o - r_.overrides.begin()));
}

Incident& Grouping::site(const std::string& datacenter, const DeadSite& dead) {
    Incident*& known = sites_[&dead];
    if (known) return *known;
    const std::string begun = when(r_.at.wall_at(dead.since), r_.at.wall);
    known = &open(IncidentKind::datacenter, datacenter,
                  datacenter + (dead.returns ? " is recovering from its failure at " + begun +
                                                   ". Its services return when its checks have passed for "
                                                   "long enough."
                                             : " has been unreachable since " + begun + "."),
                  dead.since, datacenter);
    if (dead.responds && !dead.returns)
        known->text = "All checks in " + datacenter + " have been failing since " + begun + ".";
    // A network partition looks the same. The past tense stays true if the page is delivered after it.
    if (!dead.responds && !dead.returns && reaches_no_peer(r_))
        known->text = r_.cluster->self + " lost contact with " + datacenter + " at " + begun + ".";
    if (const MemberReport* m = dead.returns ? nullptr : disputed_target(r_, datacenter))
        known->text =
            "Since " + begun + ", only " + listed(m->dispute->passing) + " can reach " + datacenter + ".";
    const auto is_fenced = [&](const MemberReport& m) { return m.fenced && m.datacenter == datacenter; };
    if (std::ranges::any_of(r_.members, is_fenced)) known->follows = Incident::Follows::service;
    known->ending = dead.returns;
    known->planned = was_emptied_before(datacenter, dead.since) ||
                     std::ranges::all_of(r_.members, [&](const MemberReport& m) {
                         return m.datacenter != datacenter || m.verdict != Readiness::unready ||
                                is_fenced_by_switchover(m, m.since);
                     });
    return in_site(*known, datacenter, true);
}

std::string Grouping::state_of(const MemberReport& m, const std::string& since) {
    if (m.verdict != Readiness::unready && !m.recovers)
        return " has been failing since " + since + ": " + m.unmet + ".";
    if (m.fenced && m.stateful && !m.recovers)
        return " has been failing since Fairway fenced it at " + since + ".";
    if (!m.errors.empty()) return " has been unhealthy since " + since + ". It " + m.errors + ".";
    if (has_disputed_failure(m))
        return " has been unhealthy since " + since + ". It " + dispute_in_words(m) + ".";
    if (!m.last) return " has been unhealthy since " + since + ".";
    if (m.last->outcome != Outcome::fail && (m.last->outcome != Outcome::unknown || m.recovers))
        return " has been unhealthy since " + since + ", and is recovering.";
    const std::string words(in_words(m.last->reason)), detail = unmarked(m.last->detail);
    const bool adds = !detail.empty() && !is_gone(m) && lower_case(detail) != lower_case(words);
    return " has been failing since " + since + ": " + words +
           (adds ? foreign_text(" (" + detail + ")") : "") + ".";
}

Incident& Grouping::target(const MemberReport& m) {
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
    if (m.fenced) known->follows = Incident::Follows::service;
    // A standby still lags for a while after the private link of a pair has returned.
    if (m.stateful && m.verdict == Readiness::ready && m.has_had_lag && r_.cluster && r_.cluster->pair)
        known->follows = Incident::Follows::service;
    const std::string source = fenced_source(r_, m);
    if (source.empty()) return in_site(*known, m.datacenter, is_gone(m));
    known->follows = Incident::Follows::service;
    return in_site(*known, source, true);
}

/// Its checks pass, and it is kept out because they have failed too often.
Incident& Grouping::unsteady(const EndpointReport& e) {
    return in_site(open(IncidentKind::unsteady, e.datacenter,
                        "Checks in " + e.datacenter + " have been flapping since " +
                            when(r_.at.wall_at(e.since), r_.at.wall) +
                            ". It returns to rotation after at most 10 minutes without a failure.",
                        e.since, e.datacenter),
                   e.datacenter, false);
}

/// A drain that a site's agent has requested is planned work, for a day.
Incident& Grouping::announced_drain(const EndpointReport& e) {
    Incident& i = open(IncidentKind::service, e.datacenter + "-agent-drain",
                       "An agent in " + e.datacenter + " has requested no traffic since " +
                           when(r_.at.wall_at(*e.drain_announced), r_.at.wall) + ".",
                       *e.drain_announced, e.datacenter);
    i.planned = r_.at.mono - i.since < planned_for;
    return i;
}

/// Why this endpoint is not well, if something is known to be the cause.
Incident* Grouping::cause_at(const Standing& s, const EndpointReport& e) {
    if (e.drain_announced && !e.in_plan) return &announced_drain(e);
    if (const auto dead = dead_.find(e.datacenter); dead != dead_.end())
        return &site(e.datacenter, dead->second);
    if (e.excluded)
        if (Incident* by = act_on(e)) return by;
    if (e.suppressed) return &unsteady(e);
    const auto m = std::ranges::find(s.failing, e.datacenter, &MemberReport::datacenter);
    if (m == s.failing.end() || (e.cold && is_being_started(**m))) return nullptr;
    if (!fenced_source(r_, **m).empty()) return &target(**m);
    if (Incident* gateway = gateway_before(**m, *s.report)) return gateway;
    Incident* const link =
        (*m)->stateful && (*m)->verdict == Readiness::ready ? broken_link((*m)->failing_since) : nullptr;
    return link ? link : &target(**m);
}

/// Planned work is never the cause of what is `urgent`. That is due to the failure that came last.
Incident* Grouping::cause_in(const Standing& s, const std::string& datacenter, bool urgent) {
    for (const EndpointReport& e : s.report->endpoints)
        if (e.datacenter == datacenter)
            if (Incident* cause = cause_at(s, e); cause && !(urgent && cause->planned)) return cause;
    Incident* found = nullptr;
    for (const EndpointReport& e : s.report->endpoints) {
        Incident* cause = e.fit ? nullptr : cause_at(s, e);
        if (!cause || (urgent && cause->planned)) continue;
        if (!urgent || !datacenter.empty() || s.report->followed) return cause;
        // Before a primary is known, the later failure may be that of a standby, which no client uses.
        if (s.report->runs_runbook && e.in_plan) return cause;
        if (!found || cause->since > found->since + probe_round) found = cause;
    }
    return found;
}

Incident& Grouping::cause_of(const Alarm& a) {
    Standing* s = standing(a.service);
    if (a.drill && !(s && is_real_in_drill(r_, a, *s->report))) {
        Incident& i = open(IncidentKind::drill, r_.drill ? r_.drill->datacenter : a.datacenter,
                           as_sentence(a.text), a.since, a.datacenter);
        i.planned = true;
        return i;
    }
    return s ? cause_of(a, *s) : cause_beside_services(a);
}

Incident& Grouping::cause_of(const Alarm& a, Standing& s) {
    const ServiceReport& r = *s.report;
    if (a.id == AlarmId::frozen && a.severity != Severity::critical) // An outage is no planned work.
        for (std::size_t o = 0; o < r_.overrides.size(); ++o)
            if (r_.overrides[o].kind == Override::Kind::freeze && r_.at.at(r_.overrides[o].since) == a.since)
                return act(o);
    if (a.id == AlarmId::awaiting_failback)
        return open(IncidentKind::failback, r.preferred, r.preferred + " can serve again.", a.since,
                    r.preferred);
    if (Incident* link = a.id == AlarmId::cannot_commit ? broken_link(a.since) : nullptr) return *link;
    for (const MemberReport* m : a.id == AlarmId::cannot_commit ? s.failing : decltype(s.failing)())
        if (Incident* gateway = gateway_before(*m, r)) return *gateway;
    // While its rejoin is at work, an old primary is a part of the outage that it returns from.
    const bool rejoins = a.id == AlarmId::stale_claim && a.severity < Severity::critical;
    if (is_of_class(a, alarm_class::database) && !rejoins) {
        const bool is_standstill = a.id == AlarmId::cannot_commit && r.store_stalled;
        const std::string known = r.followed ? r.followed->system : "";
        std::string text = as_sentence(a.prose());
        constexpr std::string_view split_brain = "Split brain:";
        if (text.starts_with(split_brain)) text.insert(split_brain.size() - 1, " in " + r.name);
        if (is_standstill) text = as_sentence(r.name + ": " + a.prose());
        s.database = &open(IncidentKind::database, (known.empty() ? r.name : known) + "-" + a.id, text,
                           a.since, a.datacenter);
        if (a.id == AlarmId::database_unreadable) unreadable_.try_emplace(a.datacenter, s.database);
        const auto is_standby = [&](const MemberReport* m) {
            return m->stateful && m->datacenter != a.datacenter;
        };
        if (a.id == AlarmId::cannot_commit && std::ranges::any_of(s.failing, is_standby))
            s.database->follows = Incident::Follows::service;
        // A health page that writes has failed sooner.
        if (is_standstill && !s.failing.empty()) s.database->follows = Incident::Follows::service;
        // The page for the loss of its site is still open.
        if (a.id == AlarmId::stale_claim) s.database->quiet = dead_.contains(a.datacenter);
        return of_kind(*s.database, a);
    }
    if (r.store_stalled && s.database && is_urgent(r_, a, r)) return *s.database;
    const auto failed_meanwhile = [&](const MemberReport* m) {
        return std::chrono::abs(m->since - a.since) < 1min;
    };
    const bool interrupted = a.id == AlarmId::preflight && std::ranges::any_of(s.failing, failed_meanwhile);
    const auto e = std::ranges::find(r.endpoints, a.datacenter, &EndpointReport::datacenter);
    if (e != r.endpoints.end() &&
        (is_of_class(a, alarm_class::own_site) || (e->left_behind && !e->in_plan))) {
        if (Incident* cause = cause_at(s, *e)) return *cause;
    } else if (!is_of_class(a, alarm_class::standalone) || interrupted) {
        if (Incident* cause = cause_in(s, site_of_cause(a, r), is_urgent(r_, a, r))) return *cause;
        if (s.database) return *s.database;
    }
    // A service that was added during a switchover waits for the same primary as the initiator.
    if (!r.followed && r.switched_with && is_of_class(a, alarm_class::outage)) {
        Standing& initiator = *standing(switching(r_, r).name);
        if (initiator.no_primary && initiator.report->followed)
            return cause_of(*initiator.no_primary, initiator);
    }
    Incident& i = open(IncidentKind::service, r.name + "-" + a.id, as_sentence(r.name + ": " + a.prose()),
                       a.since, a.datacenter);
    i.patient = a.id == AlarmId::not_ready;
    i.planned = is_of_class(a, alarm_class::switchover) && !is_urgent(r_, a, r) &&
                !switchover_from(r_, r, a.since).empty();
    return of_kind(i, a);
}

} // namespace fairway::policies
