// These metrics come from the status report.
#include "daemon/base/version.hpp"
#include "daemon/json/state_words.hpp"
#include "daemon/json/value.hpp"
#include "daemon/metrics/metrics_family.hpp"
#include "daemon/report/strangers.hpp"
#include "policies/incidents/page_text.hpp"
#include "policies/report/alarms.hpp"

#include <map>
#include <optional>

namespace fairway::daemon::exposition {

using namespace policies;

namespace {

/// All states that begin with "held:" have one label.
std::string service_state(const ServiceReport& s) {
    const std::string_view words = to_string(s.state);
    return label(words.substr(0, words.find(':')));
}
std::string all_down_mode(const ServiceReport& s) {
    return s.state == ServiceStatus::all_down ? label(s.state_detail) : "";
}

/// Tells the rules when the page of a cluster may begin, and when it may only continue.
std::string shared_label(const IncidentPage& p) {
    using enum IncidentPage::Delivery;
    if (!p.shared) return "";
    return p.delivery == always ? "true" : p.delivery == when_steady ? "pending" : "held";
}

/// The age of the latest maintenance of the whole datacenter, if it has one.
std::optional<Duration> maintenance_age(const Report& r, const std::string& datacenter) {
    std::optional<Duration> latest;
    for (const Override& o : r.overrides) {
        const bool whole = !datacenter.empty() && o.scope == Scope{"", datacenter, ""};
        if (o.kind != Override::Kind::maintenance || o.rests || !whole) continue;
        const Duration age = r.at.wall - o.since;
        if (!latest || age < *latest) latest = age;
    }
    return latest;
}

} // namespace

void daemon_itself(Page& page, const Report& r, Duration age) {
    Family(page, gauge, "build_info", "Always 1. The label is the version of fairwayd.")
        .add({{"version", full_version}}, 1);
    Family(page, gauge, "generation", "Sequence number of the published answers. It never decreases.")
        .add({}, static_cast<double>(r.generation));
    Family(page, gauge, "state_age_seconds",
           "Age of the state in this scrape. Above 1, the control thread is busy.")
        .add({}, seconds(age));
    Family(page, gauge, "configuration_age_seconds", "Time since the running configuration was loaded.")
        .add({}, seconds(r.at.mono - r.configured));
    Family(page, gauge, "self_doubt", "1 while this node suspects that it is isolated.").add({}, r.doubt);
    if (r.drill && r.drill->running)
        Family(page, gauge, "drill",
               "1 while a drill simulates the loss of the datacenter; absent otherwise.")
            .add({{"datacenter", r.drill->datacenter}}, 1);
    if (r.cluster) {
        Family(page, gauge, "cut_off",
               "1 while this node reaches too few other nodes and no reference. Only in a cluster.")
            .add({}, r.cluster->cut_off.has_value());
        const auto reboots = [](const ClusterReport::Node& n) {
            return n.rebooting && (n.stopped || !n.heard);
        };
        Family(page, gauge, "nodes_stopped",
               "Number of other nodes that were stopped cleanly in the last 5 minutes, and are not back. "
               "Only in a cluster.")
            .add({}, static_cast<double>(std::ranges::count_if(r.cluster->nodes, reboots)));
        Family heard(page, gauge, "node_heard",
                     "1 if the node and this one are connected in both directions. Only in a cluster.");
        for (const auto& n : r.cluster->nodes)
            heard.add({{"node", n.name}, {"datacenter", n.datacenter}}, n.heard);
        Family info(page, gauge, "node_info", "Always 1. The labels identify this node. Only in a cluster.");
        Family maintenance(page, gauge, "node_maintenance_age_seconds",
                           "Time since the whole datacenter of the node was put under maintenance; absent "
                           "otherwise. Only in a cluster.");
        for (const auto& n : r.cluster->nodes) {
            if (n.name == r.cluster->self) info.add({{"node", n.name}, {"datacenter", n.datacenter}}, 1);
            if (const auto lasted = maintenance_age(r, n.datacenter))
                maintenance.add({{"node", n.name}, {"datacenter", n.datacenter}}, seconds(*lasted));
        }
    }
    Family incidents(page, gauge, "incident", "1 for each open incident.");
    for (const auto& i : r.incidents)
        incidents.add({{"incident", i.id},
                       {"severity", std::string(to_string(i.severity))},
                       {"planned", i.planned ? "true" : "false"},
                       {"datacenter", i.datacenter},
                       {"incident_uid", i.uid}},
                      1);
    Family alarms(page, gauge, "alarm", "1 for each active alarm.");
    for (const auto& a : r.alarms) {
        std::vector<ClientMetric::Label> labels{{"id", a.id},
                                                {"severity", std::string(to_string(a.severity))},
                                                {"service", a.service},
                                                {"datacenter", a.datacenter}};
        if (!a.incident.empty()) labels.push_back({"incident", a.incident});
        if (a.planned) labels.push_back({"planned", "true"});
        alarms.add(std::move(labels), 1);
    }
    Family frozen(page, gauge, "freeze_age_seconds",
                  "Time since the answers of the service were frozen; absent without a freeze.");
    for (const auto& a : r.alarms)
        if (a.id == policies::AlarmId::frozen)
            frozen.add({{"service", a.service}}, seconds(r.at.mono - a.since));
}

/// One series for each page. The labels from `summary` on become the annotations of its alert
/// (packaging/prometheus/fairway-rules.yml). Anybody may read them, so they quote no target and no hook.
void incident_pages(Page& page, const Report& r) {
    if (r.pages.empty()) return;
    Family pages(page, gauge, "incident_page",
                 "1 for each incident that pages. The labels contain the text of the page.");
    const auto texts = page_texts(for_strangers(r), Figures::omitted);
    // Prometheus rejects a whole scrape for one byte that is not UTF-8. The JSON writer replaces those.
    const auto utf8 = [](const std::string& text) {
        return JsonValue::parse(json_object({{"text", text}})).value_or(JsonValue()).text("text");
    };
    for (const IncidentPage& p : r.pages) {
        const PageText& t = texts.at(p.uid);
        pages.add({{"incident", p.id},
                   {"incident_uid", p.uid},
                   {"page", p.group},
                   {"revision", std::to_string(p.revision)},
                   {"severity", std::string(to_string(p.severity))},
                   {"planned", "false"},
                   {"shared", shared_label(p)},
                   {"datacenter", p.datacenter},
                   {"service", p.service},
                   {"summary", utf8(t.summary)},
                   {"description", utf8(t.description)},
                   {"command", t.command},
                   {"status_url", utf8(t.status_url)},
                   {"runbook_url", utf8(t.runbook_url)}},
                  1);
    }
}

void overrides(Page& page, const Report& r) {
    Family age(page, gauge, "override_age_seconds", "Time since the override was set.");
    for (const Override& o : r.overrides) {
        std::vector<ClientMetric::Label> labels{{"kind", label(to_string(o.kind))},
                                                {"service", o.scope.service},
                                                {"datacenter", o.scope.datacenter},
                                                {"tag", o.scope.tag}};
        if (!o.scope.address.empty()) labels.push_back({"address", o.scope.address});
        age.add(std::move(labels), seconds(r.at.wall - o.since));
    }
}

void services(Page& page, const Report& r) {
    Family state(page, gauge, "service_state", "1 for the current state of the service.");
    Family failing(page, gauge, "service_failing",
                   "1 while the checks show that the clients of the service are failing.");
    Family active(page, gauge, "service_active",
                  "1 for the datacenter that serves the service, if there is a single one.");
    Family preferred(page, gauge, "service_preferred",
                     "1 for the datacenter that would serve the service if all were healthy.");
    Family mode(page, gauge, "service_on_all_down",
                "1 for the on_all_down mode in effect; absent while a healthy datacenter is in rotation.");
    Family step(page, gauge, "service_switch_step",
                "1 for the current step of a failover or switchover; absent without one.");
    Family ttl(page, gauge, "service_ttl_seconds", "Current TTL of the answers.");
    Family survives(page, gauge, "service_survives",
                    "Number of failure domains whose loss the service would survive now.");
    Family designed(page, gauge, "service_designed_to_survive",
                    "Number of failure domains whose loss the service survives if all are healthy.");
    Family missed(page, gauge, "service_objectives_missed",
                  "1 if the loss of a datacenter would now exceed the service's rto or rpo.");
    Family automatic(
        page, gauge, "service_automatic_failover_ready",
        "1 if a failover would complete automatically after the loss of the primary's datacenter, 0 "
        "if an operator would have to act; absent without failover hooks.");
    Family diverging(
        page, gauge, "service_diverging_seconds",
        "Time for which two datacenters have accepted writes without replication; absent otherwise.");
    Family at_risk(
        page, gauge, "service_last_fault_lag_seconds",
        "Replication lag at the time of the last failure. The label is the datacenter that failed.");
    for (const auto& s : r.services) {
        failing.add({{"service", s.name}}, s.failing);
        if (s.diverging_since) diverging.add({{"service", s.name}}, seconds(r.at.wall - *s.diverging_since));
        if (s.fault && s.fault->lag)
            at_risk.add({{"service", s.name}, {"datacenter", s.fault->datacenter}}, seconds(*s.fault->lag));
        state.add({{"service", s.name}, {"state", service_state(s)}}, 1);
        ttl.add({{"service", s.name}}, s.ttl);
        survives.add({{"service", s.name}}, s.survives);
        designed.add({{"service", s.name}}, s.designed);
        missed.add({{"service", s.name}}, !s.missed.empty());
        if (s.runs_runbook) automatic.add({{"service", s.name}}, s.automatic_off.empty());
        if (!s.active.empty()) active.add({{"service", s.name}, {"datacenter", s.active}}, 1);
        if (!s.preferred.empty()) preferred.add({{"service", s.name}, {"datacenter", s.preferred}}, 1);
        if (const auto m = all_down_mode(s); !m.empty()) mode.add({{"service", s.name}, {"mode", m}}, 1);
        if (s.running) step.add({{"service", s.name}, {"step", label(step_text(*s.running))}}, 1);
    }
}

void endpoints(Page& page, const Report& r) {
    Family state(page, gauge, "endpoint_state",
                 "1 for the current state: fit (healthy), unfit (unhealthy), excluded (out of rotation), "
                 "braked, suppressed or undecided.");
    Family share(page, gauge, "endpoint_share", "Intended share of the service's answers, from 0 to 1.");
    Family lag(page, gauge, "endpoint_lag_seconds", "Replication lag of the endpoint's database, if known.");
    Family check_lag(
        page, gauge, "check_lag_seconds",
        "Replication lag or backup age that a stateful check reports of the endpoint, if known.");
    Family max_lag(page, gauge, "check_max_lag_seconds", "The max_lag of that check, if it has one.");
    Family use(page, gauge, "endpoint_use", "Load as a fraction of the capacity, if known.");
    Family limit(page, gauge, "endpoint_limit",
                 "Largest share of any group of clients that the load allows. 1 means no load shedding.");
    for (const auto& s : r.services)
        for (const auto& e : s.endpoints) {
            state.add({{"service", s.name}, {"datacenter", e.datacenter}, {"state", endpoint_state(e)}}, 1);
            share.add({{"service", s.name}, {"datacenter", e.datacenter}}, e.share);
            if (e.lag) lag.add({{"service", s.name}, {"datacenter", e.datacenter}}, seconds(*e.lag));
            for (const auto& one : e.lags) {
                const std::vector<ClientMetric::Label> who{
                    {"service", s.name}, {"datacenter", e.datacenter}, {"check", one.check}};
                if (one.lag) check_lag.add(who, seconds(*one.lag));
                if (one.max_lag) max_lag.add(who, seconds(*one.max_lag));
            }
            if (e.use) use.add({{"service", s.name}, {"datacenter", e.datacenter}}, *e.use);
            if (e.use || e.limit < 1) limit.add({{"service", s.name}, {"datacenter", e.datacenter}}, e.limit);
        }
}

void datacenters(Page& page, const Report& r) {
    Family load(page, gauge, "datacenter_load",
                "Reported load of the datacenter, in the unit of its capacity.");
    Family capacity(page, gauge, "datacenter_capacity", "Configured capacity of the datacenter.");
    Family use(page, gauge, "datacenter_use", "Load of the datacenter as a fraction of its capacity.");
    Family down(page, gauge, "datacenter_down",
                "1 while the checked targets of a datacenter are unreachable.");
    for (const auto& d : r.datacenters) {
        down.add({{"datacenter", d.name}}, d.down);
        if (d.load) load.add({{"datacenter", d.name}}, *d.load);
        if (d.capacity) capacity.add({{"datacenter", d.name}}, *d.capacity);
        if (d.use) use.add({{"datacenter", d.name}}, *d.use);
    }
}

void members(Page& page, const Report& r) {
    Family state(page, gauge, "member_state",
                 "1 for the current state of a probed target: up (healthy), down (unhealthy), held (timeouts "
                 "during self-doubt) or "
                 "undecided.");
    Family took(page, gauge, "member_probe_seconds", "Duration of the last probe of the target.");
    Family ends(page, gauge, "member_certificate_expiry_timestamp_seconds",
                "Expiry of the certificate that the target presented last, in Unix time.");
    for (const auto& m : r.members) {
        std::vector<ClientMetric::Label> who{{"check", m.check},
                                             {"datacenter", m.datacenter},
                                             {"kind", m.kind},
                                             {"member", std::to_string(m.id)},
                                             {"target", m.target}};
        if (m.last) took.add(who, seconds(m.last->ended - m.last->begun));
        if (m.last && m.last->facts->certificate_ends)
            ends.add(who, static_cast<double>(m.last->facts->certificate_ends->time_since_epoch() / 1s));
        who.push_back({"state", member_state(m)});
        state.add(std::move(who), 1);
    }
}

} // namespace fairway::daemon::exposition
