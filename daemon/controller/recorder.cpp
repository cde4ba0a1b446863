#include "daemon/controller/recorder.hpp"

#include "daemon/base/clock.hpp"
#include "daemon/json/evidence.hpp"
#include "daemon/json/incident_records.hpp"
#include "daemon/json/serialize.hpp"
#include "daemon/json/value.hpp"
#include "daemon/log/incidents.hpp"
#include "daemon/store/journal_reader.hpp"

#include <algorithm>
#include <memory>

namespace fairway::daemon {

Recorder::Recorder(Places places)
    : to_(std::move(places)),
      traffic_(to_.loop, to_.storage,
               {to_.new_answers, [this] { return to_.reports.here(); },
                [&log = to_.log](const std::string& error) {
                    log.write(policies::Severity::warning, "traffic-not-stored", {{"why", error}});
                }}) {
    try {
        JournalReader journal(to_.journal);
        const auto lines = journal.read({.since = clock_now().wall - std::chrono::days(7),
                                         .kind = JournalEntry::Kind::command,
                                         .limit = SharedCommands::kept,
                                         .notable = true});
        std::for_each(lines.rbegin(), lines.rend(), [this](const JournalLine& line) { share(line.entry); });
    } catch (const std::runtime_error&) {
        // Storage reports a journal that fails. The other nodes then receive only new commands.
    }
}

void Recorder::decided(const LoggedTransition& h) {
    const auto& t = h.transition;
    to_.log.write(h);
    to_.metrics.happened(h);
    traffic_.changed();
    to_.reports.changed();
    const auto text = std::make_shared<const std::string>(to_json(h, to_.loop.now()));
    to_.alerts.happened(h.id, text);
    to_.events.publish("transition", *text);
    to_.storage.append({.transition = h.id,
                        .at = to_.loop.now().wall_at(t.decided),
                        .what = std::string(to_string(t.change)),
                        .service = t.service,
                        .datacenter = t.datacenter,
                        .record = *text});
}

/// The loop's time stands still while the answers are compiled.
void Recorder::serving() { served_ = clock_now().mono; }

void Recorder::published(const AnswerCause& cause) {
    to_.metrics.answered(cause, served_);
    to_.reports.changed();
    to_.storage.answered({cause.id, to_.loop.now().wall_at(served_)});
}

void Recorder::incidents(std::span<const policies::IncidentTracker::Event> events,
                         const policies::Report& report) {
    traffic_.observe(report);
    for (const auto& event : events) {
        const IncidentLine line = incident_line(event);
        if (!event.corrects) to_.log.write(line.severity, line.id, line.fields);
        to_.storage.append({.kind = JournalEntry::Kind::incident,
                            .at = report.at.wall,
                            .what = std::string(to_string(event.kind)),
                            .datacenter = event.incident.datacenter,
                            .record = incident_json(event.incident)});
    }
    if (to_.alerts.incidents_stepped(events, report)) to_.reports.changed();
}

void Recorder::hook(JournalEntry e) {
    to_.log.write(policies::Severity::info, "hook",
                  {{"service", e.service}, {"step", e.what}, {"hook", e.record}, {"result", e.result}});
    store(std::move(e));
}

void Recorder::command(const Asker& asker, JournalEntry e, const policies::CommandResult& r) {
    to_.log.write(policies::Severity::info, "command",
                  {{"operator", asker.who},
                   {"from", asker.from},
                   {"command", e.record.empty() ? e.what : e.record},
                   {"accepted", r.accepted ? "yes" : "no"},
                   {"message", r.message}});
    e.at = clock_now().wall;
    e.who = asker.who;
    e.from = asker.from;
    e.result = to_json(r);
    share(e);
    store(std::move(e));
}

/// The node that has forwarded a command shares it, with the origin of its operator. Each node records the
/// writes of teams itself.
void Recorder::share(const JournalEntry& command) {
    if (command.what == "names" || command.what == "addresses" || command.what == "acme") return;
    const auto has = [](const std::string& json, const char* flag) {
        return JsonValue::parse(json).value_or(JsonValue()).flag(flag);
    };
    if (command.from != forwarded_command && has(command.result, "accepted") &&
        !has(command.record, "dry_run"))
        shared_.add(command);
}

void Recorder::peer_command(const std::string& node, const JournalEntry& command, WallTime::duration ahead) {
    to_.storage.append(peer_command_entry(node, command, ahead));
}

void Recorder::store(JournalEntry e) {
    to_.events.publish(e);
    to_.storage.append(std::move(e));
}

} // namespace fairway::daemon
