#include "daemon/json/evidence.hpp"

#include "config/text.hpp"
#include "daemon/json/parts.hpp"
#include "daemon/json/writer.hpp"

#include <algorithm>
#include <array>
#include <ctime>

namespace fairway::daemon {

namespace {

constexpr std::array<std::string_view, 3> outage_causes{"application", "database", "no_answer"};
constexpr std::array<std::string_view, 5> outage_ends{"open", "failed_over", "recovered", "removed",
                                                      "drill_ended"};

template<class Enum, std::size_t n>
Enum evidence_enum(const std::array<std::string_view, n>& words, const std::string& word, Enum otherwise) {
    const auto found = std::ranges::find(words, word);
    return found == words.end() ? otherwise : static_cast<Enum>(found - words.begin());
}

std::optional<std::int64_t> evidence_ms(const std::optional<Duration>& d) {
    return d ? std::optional(std::chrono::round<std::chrono::milliseconds>(*d).count()) : std::nullopt;
}

std::optional<Duration> evidence_duration(const parts::Json& record, const char* field) {
    const parts::Json& ms = parts::at(record, field);
    if (!ms.is_number()) return std::nullopt;
    constexpr double longest = 1e12; // 31 years, which no arithmetic on durations overflows
    return std::chrono::milliseconds(static_cast<std::int64_t>(std::clamp(ms.get<double>(), 0.0, longest)));
}

} // namespace

std::string_view word(policies::ServiceOutage::Cause cause) {
    return outage_causes.at(static_cast<std::size_t>(cause));
}
std::string_view word(policies::ServiceOutage::End end) {
    return outage_ends.at(static_cast<std::size_t>(end));
}

JournalEntry outage_entry(const policies::ServiceOutage& o, WallTime now) {
    const bool open = o.end == policies::ServiceOutage::End::open;
    JsonWriter record;
    record.open('{')
        .field("cause", word(o.cause))
        .field("began", o.began)
        .field("ended", open ? std::nullopt : std::optional(o.ended))
        .field("end", word(o.end))
        .field("to", o.to)
        .field("ttl_ms", evidence_ms(o.ttl))
        .field("rto_ms", evidence_ms(o.objectives.rto))
        .field("rpo_ms", evidence_ms(o.objectives.rpo))
        .field("has_database", o.has_database)
        .field("data_loss_ms", evidence_ms(o.data_loss))
        .field("partial", o.partial)
        .field("planned", o.planned)
        .field("spans_restart", o.spans_restart)
        .field("drill", o.drill)
        .field("needs_hooks", o.needs_hooks)
        .close('}');
    return {.kind = JournalEntry::Kind::evidence,
            .at = now,
            .what = outage_evidence,
            .service = o.service,
            .datacenter = o.datacenter,
            .record = record.take()};
}

policies::ServiceOutage stored_outage(const JournalEntry& entry) {
    using policies::ServiceOutage;
    const parts::Json j = parse_json(entry.record);
    const auto flag = [&](const char* field) { return parts::at(j, field) == true; };
    return {.service = entry.service,
            .datacenter = entry.datacenter,
            .cause = evidence_enum(outage_causes, parts::text(j, "cause"), ServiceOutage::Cause::application),
            .began = parse_time(parts::text(j, "began")).value_or(entry.at),
            .ended = parse_time(parts::text(j, "ended")).value_or(entry.at),
            .end = evidence_enum(outage_ends, parts::text(j, "end"), ServiceOutage::End::removed),
            .to = parts::text(j, "to"),
            .ttl = evidence_duration(j, "ttl_ms").value_or(Duration{}),
            .objectives = {evidence_duration(j, "rto_ms"), evidence_duration(j, "rpo_ms")},
            .has_database = flag("has_database"),
            .data_loss = evidence_duration(j, "data_loss_ms"),
            .partial = flag("partial"),
            .planned = flag("planned"),
            .spans_restart = flag("spans_restart"),
            .drill = flag("drill"),
            .needs_hooks = flag("needs_hooks")};
}

JournalEntry peer_command_entry(const std::string& node, const JournalEntry& command,
                                WallTime::duration ahead) {
    JournalEntry entry = command;
    entry.kind = JournalEntry::Kind::evidence;
    entry.at = command.at - ahead;
    entry.what = peer_command_evidence;
    entry.from = node;
    entry.record = parts::dump({{"what", command.what},
                                {"at", to_string(command.at)},
                                {"from", command.from},
                                {"record", command.record}});
    return entry;
}

JournalEntry stored_peer_command(const JournalEntry& entry) {
    const parts::Json j = parse_json(entry.record);
    JournalEntry command = entry;
    command.what = parts::text(j, "what");
    command.kind = command.what == "reload" ? JournalEntry::Kind::reload : JournalEntry::Kind::command;
    command.from = parts::text(j, "from") + " on " + entry.from;
    command.record = parts::text(j, "record");
    return command;
}

bool is_forwarded_copy(const JournalEntry& own, const JournalEntry& peer_command) {
    constexpr auto forwarded_within = 10s;
    return own.from == forwarded_command && own.what == peer_command.what && own.who == peer_command.who &&
           own.service == peer_command.service &&
           std::chrono::abs(own.at - peer_command.at) < forwarded_within;
}

JournalEntry drill_entry(const std::string& id, const policies::DrillReport& d,
                         const std::optional<policies::DrillVerdict>& verdict, WallTime now) {
    using parts::Json;
    return {.kind = JournalEntry::Kind::evidence,
            .at = now,
            .what = drill_evidence,
            .datacenter = d.datacenter,
            .who = d.operator_name,
            .record = parts::dump({{"id", id},
                                   {"datacenter", d.datacenter},
                                   {"operator", d.operator_name},
                                   {"reason", d.reason},
                                   {"with_hooks", d.with_hooks},
                                   {"since", to_string(d.since)},
                                   {"ended", verdict ? Json(to_string(d.until)) : Json(nullptr)},
                                   {"ended_because", d.ended},
                                   {"result", !verdict          ? "running"
                                              : verdict->passed ? "pass"
                                                                : "fail"},
                                   {"result_reason", verdict ? verdict->reason : ""}})};
}

JournalEntry daemon_entry(const DaemonEvent& e, WallTime now) {
    using parts::Json;
    return {.kind = JournalEntry::Kind::evidence,
            .at = now,
            .what = daemon_evidence,
            .record =
                parts::dump({{"event", e.started ? "started" : "stopped"},
                             {"previous", e.previous},
                             {"last_alive", e.last_alive ? Json(to_string(*e.last_alive)) : Json(nullptr)},
                             {"unrecorded", e.unrecorded},
                             {"version", e.version}})};
}

DaemonEvent stored_daemon_event(const JournalEntry& entry) {
    const parts::Json j = parse_json(entry.record);
    return {.started = parts::text(j, "event") == "started",
            .previous = parts::text(j, "previous"),
            .last_alive = parse_time(parts::text(j, "last_alive")),
            .unrecorded = parts::at(j, "unrecorded") == true,
            .version = parts::text(j, "version")};
}

void mark_drill(JournalEntry& entry) {
    parts::Json j = parse_json(entry.record);
    if (!j.is_object()) return;
    j["drill"] = true;
    entry.record = parts::dump(j);
}

bool is_of_drill(const JournalEntry& entry) {
    if (entry.kind == JournalEntry::Kind::command) return entry.what == "drill" || entry.what == "end drill";
    // A report asks this of every entry, so the record is not parsed. Inside a string the quotes are escaped.
    return entry.record.find("\"drill\":true") != std::string::npos;
}

} // namespace fairway::daemon
