#include "daemon/report/past_events.hpp"

#include "daemon/json/evidence.hpp"
#include "daemon/json/value.hpp"

#include <algorithm>
#include <map>

namespace fairway::daemon {

namespace {

PastEvent past_event(const JournalEntry& entry, const JsonValue& record) {
    const bool drill = entry.kind == JournalEntry::Kind::evidence;
    return {.id = record.text(drill ? "id" : "uid"),
            .drill = drill,
            .since = parse_time(record.text("since")).value_or(entry.at),
            .ended = parse_time(record.text("ended")),
            .datacenter = entry.datacenter,
            .cause = drill ? record.text("operator") + " simulated the loss of " + entry.datacenter + " (" +
                                 record.text("reason") + ")."
                           : record.text("text"),
            .severity = drill ? "info" : record.text("severity"),
            .planned = drill || record.flag("planned"),
            .services = record.size_at("/services"),
            .record = entry.record};
}

/// Visits the entries of incidents, and then those of drills. The planned incident of a drill comes without
/// its record, since the drill stands for it.
void scan_past_events(JournalReader& journal, const std::function<void(PastEvent, const JsonValue&)>& visit) {
    const auto parse = [&](const JournalLine& line) {
        const JsonValue record = JsonValue::parse(line.entry.record).value_or(JsonValue());
        PastEvent event = past_event(line.entry, record);
        const bool repeats_drill = !event.drill && event.planned && record.flag("drill");
        if (!event.id.empty()) visit(repeats_drill ? PastEvent{.id = event.id} : std::move(event), record);
    };
    journal.scan({.kind = JournalEntry::Kind::incident}, parse);
    journal.scan({.kind = JournalEntry::Kind::evidence, .what = drill_evidence}, parse);
}

} // namespace

PastEvents past_events(JournalReader& journal, WallTime since, WallTime until, std::size_t limit) {
    PastEvents found;
    std::map<std::string, PastEvent> by_id;
    const auto keep_newest = [&] {
        found.events.clear();
        for (auto& [id, event] : by_id) found.events.push_back(std::move(event));
        by_id.clear();
        std::ranges::sort(found.events, std::greater<>(),
                          [](const PastEvent& e) { return std::tie(e.since, e.id); });
        found.more |= found.events.size() > limit;
        if (found.events.size() > limit) found.events.resize(limit);
    };
    scan_past_events(journal, [&](PastEvent event, const JsonValue&) {
        by_id.erase(event.id);
        if (event.record.empty() || event.since >= until || event.ended.value_or(WallTime::max()) < since)
            return;
        if (!event.drill) event.record = std::string();
        const std::string id = event.id;
        by_id.emplace(id, std::move(event));
        // The reserve is for those that a later entry shows to have ended before the period.
        constexpr std::size_t reserve = 10'000;
        if (by_id.size() < limit + reserve) return;
        keep_newest();
        for (const PastEvent& kept : found.events) by_id.emplace(kept.id, kept);
    });
    keep_newest();
    return found;
}

std::optional<PastEvent> find_past_event(JournalReader& journal, const std::string& name) {
    std::optional<PastEvent> found;
    scan_past_events(journal, [&](PastEvent event, const JsonValue& record) {
        const auto causes = record.at("causes").items();
        const bool labeled = event.drill
                                 ? name == "last-drill" || name == "drill-" + event.datacenter
                                 : record.text("id") == name ||
                                       std::ranges::any_of(causes, [&](auto& c) { return c.text() == name; });
        if (event.record.empty() || (event.id != name && !labeled)) return;
        if (!found || found->id == event.id || event.since >= found->since) found = std::move(event);
    });
    return found;
}

} // namespace fairway::daemon
