#include "daemon/json/incident_records.hpp"

#include "daemon/json/migrations.hpp"
#include "daemon/json/parts.hpp"
#include "daemon/json/value.hpp"

#include <algorithm>
#include <array>

namespace fairway::daemon {

using policies::Severity;
using policies::Sighting;
using policies::StoredIncident;
using policies::SwitchNote;

namespace {

parts::Json incident_fields(const StoredIncident& i) {
    return {{"uid", i.uid},
            {"id", i.id},
            {"causes", i.causes},
            {"severity", to_string(i.severity)},
            {"planned", i.planned},
            {"drill", i.kind == policies::IncidentKind::drill},
            {"text", i.text},
            {"outcome", i.outcome},
            {"since", fairway::to_string(i.since)},
            {"ended", i.ended ? parts::Json(fairway::to_string(*i.ended)) : parts::Json(nullptr)},
            {"datacenter", i.datacenter},
            {"services", i.services},
            {"failing", i.failing},
            {"waiting", i.waiting},
            {"next", i.next}};
}

Severity recorded_severity(const JsonValue& j) {
    const std::string word = j.text("severity");
    return word == "critical" ? Severity::critical : word == "warning" ? Severity::warning : Severity::info;
}

WallTime recorded_time(const JsonValue& j, const std::string& field) {
    constexpr double latest = 4e12; // milliseconds; the year 2096, which no clock arithmetic overflows
    const double ms = std::clamp(j.number(field).value_or(0), 0.0, latest);
    return WallTime(std::chrono::milliseconds(static_cast<std::int64_t>(ms)));
}

unsigned recorded_count(const JsonValue& j, const std::string& field, double least) {
    return static_cast<unsigned>(std::clamp(j.number(field).value_or(least), least, 1e9));
}

template<class Texts> Texts recorded_texts(const JsonValue& list) {
    Texts texts;
    for (const JsonValue& item : list.items()) texts.insert(texts.end(), item.text());
    return texts;
}

constexpr auto fence_words = std::to_array<std::string_view>({"none", "fenced", "powered_off", "missed"});

parts::Json switch_fields(const SwitchNote& n) {
    return {{"service", n.service},
            {"id", n.id},
            {"at_ms", n.at.time_since_epoch().count()},
            {"from", n.from},
            {"to", n.to},
            {"fence", fence_words.at(static_cast<std::size_t>(n.fence))},
            {"done", n.done},
            {"of_primary", n.of_primary}};
}

SwitchNote recorded_switch(const JsonValue& j) {
    const auto* fence = std::ranges::find(fence_words, j.text("fence"));
    return {.service = j.text("service"),
            .id = j.text("id"),
            .at = recorded_time(j, "at_ms"),
            .from = j.text("from"),
            .to = j.text("to"),
            .fence =
                static_cast<SwitchNote::Fence>(fence == fence_words.end() ? 0 : fence - fence_words.begin()),
            .done = j.flag("done"),
            .of_primary = j.flag("of_primary")};
}

parts::Json record_fields(const StoredIncident& i) {
    parts::Json j = incident_fields(i);
    j["since_ms"] = i.since.time_since_epoch().count();
    if (i.ended) j["ended_ms"] = i.ended->time_since_epoch().count();
    j["group"] = i.group;
    j["announced"] = i.announced;
    j["paged"] = i.paged;
    if (i.shared) j.update({{"shared", true}, {"version", i.version}, {"page_version", i.page_version}});
    if (const auto& p = i.page)
        j["page"] = {{"id", p->id},
                     {"datacenter", p->datacenter},
                     {"service", p->service},
                     {"severity", to_string(p->severity)},
                     {"revision", p->revision},
                     {"since_ms", p->since.time_since_epoch().count()},
                     {"instance", p->instance}};
    if (i.page && i.page->update) j["page"]["update"] = true;
    for (const SwitchNote& n : i.switches) j["switches"].push_back(switch_fields(n));
    return j;
}

std::optional<StoredIncident> recorded_incident(const JsonValue& j) {
    using Set = std::set<std::string>;
    using List = std::vector<std::string>;
    if (j.text("uid").empty() || j.text("id").empty()) return std::nullopt;
    StoredIncident i{.uid = j.text("uid"),
                     .id = j.text("id"),
                     .group = j.text("group"),
                     .datacenter = j.text("datacenter"),
                     .severity = recorded_severity(j),
                     .planned = j.flag("planned"),
                     .text = j.text("text"),
                     .outcome = j.text("outcome"),
                     .since = recorded_time(j, "since_ms"),
                     .causes = recorded_texts<Set>(j.at("causes")),
                     .services = recorded_texts<Set>(j.at("services")),
                     .failing = recorded_texts<List>(j.at("failing")),
                     .waiting = recorded_texts<List>(j.at("waiting")),
                     .next = recorded_texts<List>(j.at("next")),
                     .announced = j.flag("announced"),
                     .paged = recorded_texts<Set>(j.at("paged")),
                     .kind = policies::parse_incident_kind(j.text("id")),
                     .shared = j.flag("shared"),
                     .version = recorded_count(j, "version", 0),
                     .page_version = recorded_count(j, "page_version", 0)};
    if (j.number("ended_ms")) i.ended = recorded_time(j, "ended_ms");
    if (const JsonValue p = j.at("page"); p.is_object())
        i.page = {.uid = i.uid,
                  .id = p.text("id"),
                  .group = i.group,
                  .datacenter = p.text("datacenter"),
                  .service = p.text("service"),
                  .severity = recorded_severity(p),
                  .revision = recorded_count(p, "revision", 1),
                  .since = recorded_time(p, "since_ms"),
                  .kind = policies::parse_incident_kind(p.text("id")),
                  .instance = p.text("instance"),
                  .update = p.flag("update")};
    for (const JsonValue& n : j.at("switches").items()) i.switches.insert(recorded_switch(n));
    return i;
}

parts::Json sighting_fields(const Sighting& s) {
    parts::Json j{{"level", static_cast<int>(s.level)},
                  {"causes", s.causes},
                  {"urgent", s.urgent},
                  {"site_down", s.site_down},
                  {"node_lost", s.node_lost}};
    if (const auto& t = s.text)
        j["text"] = {{"summary", t->summary},         {"description", t->description},
                     {"command", t->command},         {"status_url", t->status_url},
                     {"runbook_url", t->runbook_url}, {"resolution", t->resolution}};
    return j;
}

Sighting recorded_sighting(const JsonValue& j) {
    const unsigned level =
        std::min(recorded_count(j, "level", 0), static_cast<unsigned>(Sighting::Level::critical));
    Sighting s{.level = static_cast<Sighting::Level>(level),
               .causes = recorded_texts<std::set<std::string>>(j.at("causes")),
               .urgent = recorded_texts<std::set<std::string>>(j.at("urgent")),
               .site_down = j.flag("site_down"),
               .node_lost = j.flag("node_lost")};
    if (const JsonValue t = j.at("text"); t.is_object())
        s.text = {t.text("summary"),    t.text("description"), t.text("command"),
                  t.text("status_url"), t.text("runbook_url"), t.text("resolution")};
    return s;
}

} // namespace

std::string incident_json(const StoredIncident& incident) { return parts::dump(incident_fields(incident)); }

std::string incident_record(const StoredIncident& incident) { return parts::dump(record_fields(incident)); }

std::optional<StoredIncident> parse_incident_record(std::string_view record) {
    const std::string present = migrated(StoredKind::incident, std::string(record));
    return recorded_incident(JsonValue::parse(present).value_or(JsonValue()));
}

std::string incident_news_json(const policies::IncidentNews& news) {
    parts::Json open = parts::Json::array(), ended = parts::Json::array();
    for (const auto& [is, seen] : news.open)
        open.push_back({{"incident", record_fields(is)}, {"seen", sighting_fields(seen)}});
    for (const StoredIncident& last : news.ended) ended.push_back(record_fields(last));
    return parts::dump({{"open", std::move(open)}, {"ended", std::move(ended)}});
}

std::optional<policies::IncidentNews> parse_incident_news(std::string_view json) {
    const auto j = JsonValue::parse(migrated(StoredKind::incident, std::string(json)));
    if (!j) return std::nullopt;
    policies::IncidentNews news;
    for (const JsonValue& open : j->at("open").items())
        if (auto is = recorded_incident(open.at("incident")); is && is->shared)
            news.open.push_back({std::move(*is), recorded_sighting(open.at("seen"))});
    for (const JsonValue& ended : j->at("ended").items())
        if (auto last = recorded_incident(ended)) news.ended.push_back(std::move(*last));
    return news;
}

} // namespace fairway::daemon
