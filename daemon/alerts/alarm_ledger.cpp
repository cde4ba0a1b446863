#include "daemon/alerts/alarm_ledger.hpp"

#include "daemon/json/parts.hpp"
#include "daemon/json/value.hpp"
#include "policies/incidents/page_text.hpp"
#include "policies/report/alarms.hpp"

#include <algorithm>
#include <cctype>

namespace fairway::daemon {

using parts::Json;
using policies::Alarm;

namespace {

/// "no_primary" is FairwayNoPrimary, the name that our rules for Prometheus give it.
std::string alert_name(std::string_view id) {
    std::string name = "Fairway";
    bool upper = true;
    for (char c : id) {
        if (c != '_' && c != '-')
            name += upper ? static_cast<char>(std::toupper(static_cast<unsigned char>(c))) : c;
        upper = c == '_' || c == '-';
    }
    return name;
}

constexpr const char* incident_alert = "FairwayIncident";

Alert::Fields without_empty(Alert::Fields fields) {
    std::erase_if(fields, [](const auto& field) { return field.second.empty(); });
    return fields;
}

bool is_page(const Alert::Fields& labels) {
    return labels.contains("page") && labels.contains("incident_uid");
}

void add_team_labels(std::vector<Alert>& alerts, std::span<const policies::ServiceReport> services) {
    std::map<std::string_view, std::string_view> teams;
    for (const policies::ServiceReport& s : services)
        if (!s.team.empty()) teams.emplace(s.name, s.team);
    for (Alert& alert : alerts) {
        const auto service = alert.labels.find("service");
        const auto team = service == alert.labels.end() ? teams.end() : teams.find(service->second);
        if (team != teams.end()) alert.labels.emplace("team", team->second);
    }
}

Alert alert_of(const Alarm& a) {
    return {without_empty({{"alertname", alert_name(a.id)},
                           {"severity", std::string(to_string(a.severity))},
                           {"service", a.service},
                           {"datacenter", a.datacenter},
                           {"incident", a.incident},
                           {"planned", a.planned ? "true" : ""}}),
            {{"summary", a.text}},
            a.since};
}

Alert alert_of(const policies::IncidentPage& p, const policies::PageText& t, Now now) {
    return {without_empty({{"alertname", incident_alert},
                           {"severity", std::string(to_string(p.severity))},
                           {"service", p.service},
                           {"datacenter", p.datacenter},
                           {"incident", p.id},
                           {"incident_uid", p.uid},
                           {"page", p.group},
                           {"revision", std::to_string(p.revision)},
                           {"instance", p.instance}}),
            without_empty({{"summary", t.summary},
                           {"description", t.description},
                           {"command", t.command},
                           {"status_url", t.status_url},
                           {"runbook_url", t.runbook_url},
                           {"incident_uid", p.uid}}),
            std::min(now.at(p.since), now.mono), // another node's clock may be ahead
            p.delivery,
            t.resolution,
            p.outdated};
}

}

std::vector<Alert> incident_alerts(const policies::Report& report) {
    std::vector<Alert> all;
    std::set<std::string_view> paged;
    const auto texts = policies::page_texts(report);
    for (const policies::IncidentPage& p : report.pages) {
        all.push_back(alert_of(p, texts.at(p.uid), report.at));
        paged.insert(p.id);
    }
    for (const policies::Incident& i : report.incidents) {
        Alarm a{.id = "datacenter_down",
                .severity = i.severity,
                .datacenter = i.datacenter,
                .text = i.text + (i.outcome.empty() ? "" : " " + i.outcome),
                .since = i.since,
                .incident = i.id,
                .planned = i.planned};
        if (i.kind == policies::IncidentKind::datacenter && !i.ending) all.push_back(alert_of(a));
        if (paged.contains(i.id)) continue;
        a.id = "incident";
        all.push_back(alert_of(a));
        if (!i.uid.empty()) all.back().labels.insert({{"incident_uid", i.uid}, {"summarized", "true"}});
    }
    return all;
}

bool AlarmLedger::update(std::span<const Alarm> alarms, Now now, std::vector<Alert> incidents, bool steady,
                         std::span<const Alarm> muted, std::span<const policies::ServiceReport> services) {
    using enum policies::IncidentPage::Delivery;
    bool news = false;
    std::vector<Alert> current = std::move(incidents);
    for (const Alarm& a : alarms) current.push_back(alert_of(a));
    add_team_labels(current, services);
    std::set<const Entry*> there;
    for (Alert& alert : current) {
        auto [at, fresh] = entries_.try_emplace(std::move(alert.labels));
        Entry& entry = at->second;
        if (fresh || entry.ended) {
            entry = {.annotations = {}, .starts = alert.since, .ended = {}};
            if (is_page(at->first)) entry.first_summary = alert.annotations["summary"];
            news = true;
        }
        entry.resolution = std::move(alert.resolution);
        entry.sure = alert.delivery == always;
        entry.paused =
            alert.delivery == withheld || (alert.delivery == when_steady && !steady) ||
            (alert.delivery == if_delivered && !entry.delivered && !accepted_->contains(at->first));
        // Alarms with equal labels, such as those of two lost nodes, are one alert.
        if (!there.insert(&entry).second) entry.annotations["summary"] += " " + alert.annotations["summary"];
        else if (!alert.outdated || entry.annotations.empty())
            entry.annotations = std::move(alert.annotations);
    }
    news |= std::ranges::any_of(entries_,
                                [&](const auto& e) { return !e.second.ended && !there.contains(&e.second); });
    const bool abstains =
        std::ranges::any_of(alarms, [](const Alarm& a) { return a.id == policies::AlarmId::abstains; });
    end_missing(there, now, steady, abstains, muted);
    forget_oldest();
    return news;
}

void AlarmLedger::end_missing(const std::set<const Entry*>& current, Now now, bool steady, bool abstains,
                              std::span<const Alarm> muted) {
    const auto end_of = [&](const Alert::Fields& labels) -> std::string {
        if (abstains) return "This page has ended, but " + node_ + " still abstains. ";
        const auto site = labels.find("datacenter");
        if (site == labels.end() || std::ranges::count(muted, site->second, &Alarm::datacenter) == 0)
            return "This is over. ";
        return "This page has ended, because an override has taken " + site->second +
               " out of rotation. It is still unhealthy. ";
    };
    std::set<std::string_view> open; // the incidents that still have a page
    for (const auto& [labels, entry] : entries_)
        if (is_page(labels) && current.contains(&entry)) open.insert(labels.at("incident_uid"));
        else accepted_->erase(labels);
    std::erase_if(entries_, [&](const auto& item) {
        // Alertmanager would notify for the end of a page that it has never had, if its group is firing.
        const auto& [labels, e] = item;
        return !e.ended && !current.contains(&e) && !e.delivered && is_page(labels) &&
               (!e.sure || (!steady && open.contains(labels.at("incident_uid"))));
    });
    for (auto& [labels, entry] : entries_) {
        if (entry.ended || current.contains(&entry)) continue;
        entry.ended = std::max(now.mono, entry.starts);
        entry.paused = false;
        if (!is_page(labels) || open.contains(labels.at("incident_uid"))) continue;
        std::string& summary = entry.annotations["summary"];
        const std::string end = end_of(labels);
        const std::size_t gap = entry.resolution.find('\n');
        if (gap != std::string::npos) summary = end + entry.resolution.substr(0, gap);
        else summary = end + "The page was: " + (entry.first_summary.empty() ? summary : entry.first_summary);
        const std::string details = gap == std::string::npos ? "" : entry.resolution.substr(gap + 1);
        if (details.empty()) entry.annotations.erase("description");
        else entry.annotations["description"] = details;
        entry.annotations["command"] = "fairwayctl report " + labels.at("incident_uid");
    }
}

void AlarmLedger::drop_ends(const std::set<std::string>& groups) {
    std::erase_if(entries_, [&](const auto& item) {
        const auto& [labels, entry] = item;
        return entry.ended && is_page(labels) && groups.contains(labels.at("page"));
    });
}

void AlarmLedger::adopt(std::string_view response, Now now) {
    const auto fields = [](const JsonValue& object) {
        Alert::Fields all;
        for (const std::string& key : object.keys()) all[key] = object.text(key);
        return all;
    };
    for (const JsonValue& alert : JsonValue::parse_sorted(response).value_or(JsonValue()).items()) {
        Alert::Fields labels = fields(alert.at("labels"));
        // Prometheus may send alerts with the same names. It sets generatorURL, and Fairway does not.
        // A test page is resolved by its own sender.
        const bool ours = labels["instance"] == node_ && labels["alertname"].starts_with("Fairway") &&
                          alert.text("generatorURL").empty() && !labels.contains("test");
        labels.erase("instance");
        if (ours)
            entries_.try_emplace(std::move(labels),
                                 Entry{fields(alert.at("annotations")), now.mono, {}, false, true});
    }
}

void AlarmLedger::forget_oldest() {
    const auto ended = [](const auto& e) { return e.second.ended.has_value(); };
    for (auto n = static_cast<std::size_t>(std::ranges::count_if(entries_, ended)); n > most_ended; --n)
        entries_.erase(std::ranges::min_element(
            entries_, {}, [](const auto& e) { return e.second.ended.value_or(Instant::max()); }));
}

std::vector<std::string> AlarmLedger::messages(Now now, Duration expires) const {
    std::vector<std::string> bodies;
    Json list = Json::array();
    const auto finish = [&] {
        if (!list.empty()) bodies.push_back(parts::dump(list));
        list = Json::array();
    };
    std::vector<const decltype(entries_)::value_type*> ordered;
    ordered.reserve(entries_.size());
    for (const auto& entry : entries_)
        if (!entry.second.paused) ordered.push_back(&entry);
    std::ranges::stable_sort(ordered, {}, [](const auto* entry) {
        return entry->first.at("alertname") != incident_alert ? 1 : entry->second.ended ? 2 : 0;
    });
    for (const auto* entry : ordered) {
        const Entry& e = entry->second;
        Json labels = entry->first;
        if (!labels.contains("instance")) labels["instance"] = node_;
        const Instant ends = e.ended.value_or(now.mono + expires);
        list.push_back({{"labels", std::move(labels)},
                        {"annotations", e.annotations},
                        {"startsAt", to_string(now.wall_at(std::min(e.starts, ends)))},
                        {"endsAt", to_string(now.wall_at(ends))}});
        if (list.size() == batch) finish();
    }
    finish();
    return bodies;
}

void AlarmLedger::heard() {
    for (auto& [labels, entry] : entries_) {
        entry.delivered |= !entry.paused;
        if (!entry.paused && !entry.ended && is_page(labels)) accepted_->insert(labels);
    }
    std::erase_if(entries_, [](const auto& e) { return e.second.ended.has_value(); });
}

} // namespace fairway::daemon
