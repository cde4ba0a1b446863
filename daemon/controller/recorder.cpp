#include "daemon/controller/recorder.hpp"

#include "daemon/base/clock.hpp"
#include "daemon/json/incident_records.hpp"
#include "daemon/json/serialize.hpp"
#include "daemon/log/incidents.hpp"

#include <memory>

namespace fairway::daemon {

void Recorder::decided(const LoggedTransition& h) {
    const auto& t = h.transition;
    to_.log.write(h);
    to_.metrics.happened(h);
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
    store(std::move(e));
}

void Recorder::store(JournalEntry e) {
    to_.events.publish(e);
    to_.storage.append(std::move(e));
}

} // namespace fairway::daemon
