#include "daemon/page/event_index.hpp"

#include "config/sentence.hpp"
#include "config/title.hpp"
#include "daemon/json/evidence.hpp"
#include "daemon/json/trailing_command.hpp"
#include "daemon/json/value.hpp"
#include "policies/service/overrides/overrides.hpp"

#include <algorithm>
#include <ranges>

namespace fairway::daemon::page {

using policies::Severity;

namespace {

/// Events of one cause follow each other within this time, on all nodes.
constexpr auto same_cause = 10s;
/// More similar events than this within a minute are listed as one.
constexpr std::size_t few_similar = 5;

JsonValue fields_of(const std::string& json) { return JsonValue::parse(json).value_or(JsonValue()); }

Severity recorded_level(const JsonValue& record) {
    const std::string word = record.text("severity");
    return word == "critical" ? Severity::critical : word == "warning" ? Severity::warning : Severity::info;
}

/// The command of a past event may no longer apply.
std::string past_reason(const JsonValue& record) {
    std::string reason = without_foreign_text(record.text("reason"));
    const MessageParts parts = split_trailing_command(reason);
    if (parts.command.empty()) return reason;
    const std::size_t end = parts.prose.rfind(". ");
    return end == std::string::npos ? "" : parts.prose.substr(0, end + 1);
}

/// Commands and hooks name a service without the family of its half.
std::string without_family(const std::string& title) { return title.substr(0, title.find(' ')); }

bool is_switch(const Event& e) {
    return e.kind == Event::Kind::switch_with_hooks || e.kind == Event::Kind::move;
}

bool is_in(const Event& e, const std::string& datacenter) {
    return e.datacenter == datacenter || e.from == datacenter || e.to == datacenter;
}

bool is_in_scope(const Event& command, const EventFilter::Service& service) {
    if (!command.datacenter.empty() && std::ranges::count(service.datacenters, command.datacenter) == 0)
        return false;
    if (!command.detail.starts_with("services tagged ")) return !command.detail.empty();
    return std::ranges::any_of(service.tags, [&](const std::string& tag) {
        return command.detail == policies::Scope{"", command.datacenter, tag}.to_string();
    });
}

bool are_similar(const Event& a, const Event& b) {
    return a.kind == b.kind && a.title == b.title && a.origin == b.origin && a.from == b.from &&
           a.to == b.to && a.datacenter == b.datacenter && a.who == b.who && a.refused == b.refused &&
           !a.service.empty() && !b.service.empty() && a.service != b.service &&
           std::chrono::abs(a.since - b.since) < 1min;
}

JournalEntry as_command(const Event& e) {
    return {.at = e.since, .what = e.title, .service = e.service, .who = e.who, .from = e.origin};
}

/// Every character other than a letter or a digit becomes a hyphen.
std::string element_id(std::string text) {
    std::ranges::replace_if(
        text, [](unsigned char c) { return std::isalnum(c) == 0; }, '-');
    return text;
}

} // namespace

void EventIndex::update(JournalReader& journal) {
    using enum JournalEntry::Kind;
    const auto visit = [this](const JournalLine& line) { add(line); };
    journal.follow({.notable = true}, after_entry_, visit);
    journal.follow({.kind = incident}, after_incident_, visit);
    journal.follow({.kind = evidence, .what = peer_command_evidence}, after_peer_command_, visit);
    journal.follow({.kind = evidence, .what = drill_evidence}, after_drill_, visit);
    // The first entry of an incident is written within a minute of its beginning.
    const WallTime begins = journal.begins().value_or(WallTime::max()) - 1min;
    while (!events_.empty() && events_.begin()->second.last < begins) forget_oldest();
}

void EventIndex::add(const JournalLine& line) {
    using enum JournalEntry::Kind;
    const JournalEntry& e = line.entry;
    if (e.kind == command || e.kind == reload) return add_command(e, "entry-" + std::to_string(line.number));
    if (e.kind == evidence && e.what == peer_command_evidence)
        return add_command(stored_peer_command(e), "peer-" + std::to_string(line.number));
    const JsonValue record = fields_of(e.record);
    if (e.kind == incident) return add_incident(e, record);
    if (e.kind == evidence && !record.text("ended").empty())
        override_ends_.emplace(e.at,
                               policies::override_id(policies::Override::Kind::drill, {"", e.datacenter}));
    if (e.kind != transition) return;
    if (e.what.starts_with("switch-")) add_switch_step(line, record);
    if (e.what == "failover" || e.what == "failback" || e.what == "primary-followed") add_move(line, record);
    if (e.what == "override-ended" || e.what == "override-expired")
        override_ends_.emplace(e.at, record.text("subject"));
    if (override_ends_.size() > most_events) override_ends_.erase(override_ends_.begin());
}

Event& EventIndex::insert(Event event) {
    if (events_.size() >= most_events) forget_oldest();
    event.last = std::max(event.last, event.since);
    const WallTime since = event.since;
    return events_.emplace(since, std::move(event))->second;
}

void EventIndex::forget_oldest() {
    const Event& oldest = events_.begin()->second;
    for (const auto& [latest, key] :
         {std::pair(&incidents_, oldest.subject), std::pair(&switches_, oldest.subject),
          std::pair(&switched_, oldest.service)})
        if (const auto found = latest->find(key); found != latest->end() && found->second == &oldest)
            latest->erase(found);
    events_.erase(events_.begin());
}

void EventIndex::add_service(Event& event, const std::string& name) {
    if (name.empty()) return;
    const std::uint32_t number =
        service_numbers_.try_emplace(without_family(name), service_numbers_.size()).first->second;
    const auto place = std::ranges::lower_bound(event.services, number);
    if (place != event.services.end() && *place == number) return;
    event.services.insert(place, number);
    event.service = event.services.size() == 1 ? name : "";
}

bool EventIndex::has_service(const Event& event, const std::string& name) const {
    const auto found = service_numbers_.find(without_family(name));
    return found != service_numbers_.end() && std::ranges::binary_search(event.services, found->second);
}

/// An incident keeps the text of its cause while it recovers. Planned work has the entry of its command.
void EventIndex::add_incident(const JournalEntry& entry, const JsonValue& record) {
    const std::string uid = record.text("uid");
    const Severity severity = recorded_level(record);
    if (!incidents_.contains(uid)) {
        if (uid.empty() || record.flag("planned") || severity == Severity::info) return;
        Event& fresh = insert({.kind = Event::Kind::incident,
                               .id = element_id("incident-" + uid),
                               .since = parse_time(record.text("since")).value_or(entry.at),
                               .subject = uid});
        incidents_[uid] = &fresh;
    }
    Event& e = *incidents_[uid];
    const std::string cause = without_foreign_text(record.text("text"));
    const bool has_other_cause = std::exchange(e.detail, record.text("id")) != record.text("id");
    e.last = entry.at;
    e.ended = parse_time(record.text("ended"));
    e.title = e.ended ? "incident resolved" : "incident open";
    if (e.text.empty() || severity > e.severity ||
        (!e.ended && (has_other_cause || e.text.starts_with(cause)))) {
        e.text = cause;
        add_sentence(e.text, without_foreign_text(record.text("outcome")));
        e.datacenter = record.text("datacenter");
    }
    e.severity = std::max(e.severity, severity);
    for (const JsonValue& name : record.at("services").items()) add_service(e, name.text());
}

/// Another attempt in the same epoch has the same id. A rejoin is no part of a switch, because it may follow
/// days later.
void EventIndex::add_switch_step(const JournalLine& line, const JsonValue& record) {
    const JournalEntry& entry = line.entry;
    const std::string id = record.text("subject");
    const bool can_begin = entry.what == "switch-started" || entry.what == "switch-waiting";
    const bool is_recorded = entry.what == "switch-recorded";
    const auto known = switches_.find(id);
    const auto& ended = known == switches_.end() ? std::nullopt : known->second->ended;
    if (known == switches_.end() || (ended && (can_begin || entry.at - *ended > same_cause))) {
        if (id.empty()) return;
        Event& fresh = insert({.kind = Event::Kind::switch_with_hooks,
                               .id = "entry-" + std::to_string(line.number),
                               .since = entry.at,
                               .title = "switch started",
                               .subject = id,
                               .text = can_begin || is_recorded ? as_sentence(past_reason(record)) : ""});
        add_service(fresh, entry.service);
        switches_[id] = switched_[fresh.service] = &fresh;
    }
    Event& e = *switches_[id];
    if (is_recorded && e.ended) return;
    if (e.from.empty()) e.from = record.text("from");
    if (e.to.empty()) e.to = record.text("to");
    e.last = entry.at;
    e.severity = std::max(e.severity, recorded_level(record));
    if (entry.what == "switch-failed" || entry.what == "switch-obsolete") e.detail = past_reason(record);
    if (entry.what == "switch-step") e.title = "switch started";
    if (entry.what == "switch-waiting") e.title = "switch waiting for approval";
    if (entry.what == "switch-done")
        e.title = e.detail.empty() ? "switch completed" : "switch completed after an error";
    if (entry.what == "switch-obsolete") e.title = "switch ended early";
    if (is_recorded) e.title = "switch ended on another name server";
    if (entry.what == "switch-done" || entry.what == "switch-obsolete" || is_recorded) e.ended = entry.at;
}

void EventIndex::add_move(const JournalLine& line, const JsonValue& record) {
    const JournalEntry& entry = line.entry;
    const std::string from = record.text("from"), to = record.text("to");
    if (from.empty() || from == to) return;
    if (const auto own = switched_.find(entry.service);
        own != switched_.end() && own->second->to == to &&
        entry.at - own->second->ended.value_or(entry.at) < same_cause)
        return;
    const std::string title = entry.what == "primary-followed" ? "primary changed" : entry.what;
    const auto recent =
        std::ranges::subrange(events_.lower_bound(entry.at - 1min), events_.upper_bound(entry.at));
    const auto together = std::ranges::find_if(recent, [&](const auto& item) {
        const Event& e = item.second;
        return e.title == title && e.kind == Event::Kind::move && e.from == from && e.to == to &&
               entry.at - e.last < same_cause && !has_service(e, entry.service);
    });
    Event& e = together != recent.end() ? together->second
                                        : insert({.kind = Event::Kind::move,
                                                  .id = "entry-" + std::to_string(line.number),
                                                  .since = entry.at,
                                                  .title = title,
                                                  .from = from,
                                                  .to = to,
                                                  .text = as_sentence(past_reason(record))});
    e.last = entry.at;
    e.severity = std::max(e.severity, recorded_level(record));
    add_service(e, entry.service);
}

void EventIndex::add_command(const JournalEntry& entry, std::string id) {
    const JsonValue record = fields_of(entry.record), result = fields_of(entry.result);
    if (record.flag("dry_run")) return;
    // Of a forwarded command, the entry of the node to which it was given stays.
    for (auto other = events_.lower_bound(entry.at - same_cause);
         other != events_.end() && other->first < entry.at + same_cause; ++other) {
        Event& known = other->second;
        if (known.kind != Event::Kind::command || known.origin == entry.from) continue;
        JournalEntry copy = as_command(known);
        if (entry.service.empty()) copy.service.clear();
        if (is_forwarded_copy(entry, copy)) return;
        if (is_forwarded_copy(copy, entry)) return void(known.origin = entry.from);
    }
    Event e{.id = std::move(id),
            .since = entry.at,
            .title = entry.what,
            .datacenter = entry.datacenter,
            .detail = record.text("scope"),
            .who = entry.who,
            .origin = entry.from,
            .reason = record.text("reason"),
            .text = without_foreign_text(result.text("message")),
            .refused = !result.flag("accepted")};
    add_service(e, entry.service);
    if (!e.detail.empty() && !e.refused && !entry.what.starts_with("end "))
        e.subject = entry.what + ":" + e.detail;
    if (const auto approved = switches_.find(record.text("id")); approved != switches_.end()) {
        add_service(e, approved->second->service);
        e.from = approved->second->from;
        e.to = approved->second->to;
    }
    if (entry.what == "approve") e.subject = record.text("id");
    // A command is recorded with its result, so after the switches that it has caused. It is listed before
    // them.
    e.last = entry.at;
    for (auto before = std::make_reverse_iterator(events_.upper_bound(entry.at));
         before != events_.rend() && is_switch(before->second) && entry.at - before->first < 1s; ++before)
        e.since = before->first - 1ms;
    insert(std::move(e));
}

bool EventIndex::matches(const Event& e, const EventFilter& filter) const {
    const char* kind = e.kind == Event::Kind::incident ? "incident" : is_switch(e) ? "switch" : "command";
    if (!filter.kind.empty() && filter.kind != kind) return false;
    if (!filter.datacenter.empty() && !is_in(e, filter.datacenter)) return false;
    if (!filter.service || has_service(e, filter.service->name)) return true;
    return e.kind == Event::Kind::command && e.services.empty() && is_in_scope(e, *filter.service);
}

/// Adds what other events know: the end of an override, and the operator of a switch.
Event EventIndex::completed(const Event& event) const {
    Event e = event;
    if (e.kind == Event::Kind::command && !e.detail.empty() && !e.subject.empty()) {
        const auto later = std::ranges::subrange(override_ends_.upper_bound(e.since), override_ends_.end());
        const auto end =
            std::ranges::find_if(later, [&](const auto& one) { return one.second == e.subject; });
        if (end != later.end()) e.ended = end->first;
    }
    if (!is_switch(e)) return e;
    if (e.kind == Event::Kind::switch_with_hooks) add_sentence(e.text, std::exchange(e.detail, {}));
    for (auto other = events_.lower_bound(e.since - same_cause);
         other != events_.end() && other->first < e.last + same_cause; ++other) {
        const Event& c = other->second;
        if (c.kind != Event::Kind::command || c.refused) continue;
        const bool approves =
            c.title == "approve" && c.subject == e.subject && (!e.ended || c.since <= *e.ended + 1s);
        const bool requests = (c.title == "switch" || c.title == "failover" || c.title == "failback") &&
                              !e.service.empty() && means(c.service, e.service) &&
                              (c.datacenter.empty() || c.datacenter == e.to) &&
                              c.since < e.since + same_cause;
        if (!approves && !requests) continue;
        e.who = c.who;
        e.approved = approves;
        if (!c.reason.empty()) e.reason = c.reason;
    }
    return e;
}

EventList EventIndex::list(const EventFilter& filter, std::size_t most) const {
    std::vector<const Event*> found;
    bool has_begun = filter.first.empty();
    const auto end = filter.until ? events_.upper_bound(*filter.until) : events_.end();
    for (auto at = std::make_reverse_iterator(end); at != events_.rend(); ++at) {
        has_begun = has_begun || at->second.id == filter.first;
        if (has_begun && matches(at->second, filter)) found.push_back(&at->second);
    }
    const bool folds = filter.kind.empty() && !filter.service;
    EventList result;
    std::size_t next = 0;
    while (next < found.size() && result.events.size() < most) {
        std::size_t run = 1;
        while (folds && next + run < found.size() && are_similar(*found[next], *found[next + run])) ++run;
        if (run <= few_similar) run = 1;
        result.events.push_back(completed(*found[next]));
        result.events.back().similar = run - 1;
        next += run;
    }
    if (next < found.size()) result.next = found[next]->id;
    return result;
}

std::vector<EventMark> EventIndex::marks(const EventFilter& filter, WallTime since, WallTime until,
                                         std::size_t sections) const {
    struct Section {
        const Event* newest = nullptr;
        std::size_t count = 0;
        bool has_switch = false;
    };
    std::vector<Section> all(sections);
    for (auto at = events_.lower_bound(since); at != events_.end() && since < until; ++at) {
        const Event& e = at->second;
        // The period ends with the latest sample, which a command may follow by some seconds.
        if (e.since > until + 1min) break;
        if (e.kind == Event::Kind::incident || e.refused || !matches(e, filter)) continue;
        const auto index = static_cast<std::size_t>((e.since - since) * std::ssize(all) / (until - since));
        Section& section = all[std::min(index, sections - 1)];
        section = {&e, section.count + 1, section.has_switch || is_switch(e)};
    }
    std::vector<EventMark> result;
    for (const Section& s : all)
        if (s.newest != nullptr) result.push_back({*s.newest, s.count, s.has_switch});
    return result;
}

bool EventIndex::concerns(const Event& event, const JournalEntry& line) const {
    if (line.kind != JournalEntry::Kind::transition && line.kind != JournalEntry::Kind::hook) return false;
    if (!line.service.empty())
        return event.services.empty() || event.similar > 0 || has_service(event, line.service);
    const bool has_place = !event.datacenter.empty() || !event.from.empty();
    return line.datacenter.empty() || !has_place || is_in(event, line.datacenter);
}

} // namespace fairway::daemon::page
