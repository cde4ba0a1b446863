// The controller reports transitions, alarms and incidents.
#include "config/sentence.hpp"
#include "daemon/controller/controller_state.hpp"
#include "policies/incidents/incidents.hpp"

namespace fairway::daemon {

namespace {

std::string status_page_url(const Model& model) {
    if (!model.alerts.status_url.empty() || model.http.listen.empty()) return model.alerts.status_url;
    const SocketAddress& first = model.http.listen.front();
    return "http://" +
           (first.ip.unspecified() ? model.node.name + ":" + std::to_string(first.port) : first.to_string()) +
           "/";
}

} // namespace

using namespace policies;

LoggedTransition Controller::State::report(Transition t) {
    if (t.change == Change::drill_started) drill_published.reset(), played.clear();
    t.reason = as_sentence(t.reason);
    alarm_book.note(t);
    LoggedTransition h{++last_id, std::move(t)};
    if (outlets.happened) outlets.happened(h);
    return h;
}

bool Controller::State::set_alarm(Alarm alarm, bool announced) {
    const std::tuple key(alarm.id, alarm.datacenter, alarm.subject);
    const auto known = own_alarms.find(key);
    const bool was_raised = known != own_alarms.end(), raised = !alarm.text.empty();
    if (!was_raised && !raised) return false;
    if (raised != was_raised || alarm.severity != known->second.severity) ++alarm_changes;
    alarm.since = was_raised ? known->second.since : loop.now().mono;
    if (raised) own_alarms[key] = alarm;
    else own_alarms.erase(known);
    if (announced || !still)
        if (auto t = alarm_book.update(alarm, loop.now().mono); t && !announced) report(std::move(*t));
    return raised != was_raised;
}

/// Completes the engine's alarms with our own. A process that is handing over reports nothing.
void Controller::State::review_alarms(std::vector<Alarm>& alarms) {
    for (const auto& [key, alarm] : own_alarms) alarms.push_back(alarm);
    if (still) return;
    for (Transition& t : alarm_book.review(alarms, loop.now().mono)) report(std::move(t));
}

/// With its incidents grouped.
Report Controller::State::make_report(Report earlier) {
    Report r = engine.report(loop.now(), std::move(earlier));
    r.generation = publisher.generation();
    r.node = engine.model().node.name;
    r.status_url = status_page_url(engine.model());
    r.configured = configured;
    for (ServiceIndex s = 0; s < r.services.size(); ++s) {
        r.services[s].awaited = publisher.awaits_first(s);
        r.services[s].answer_pending = publisher.held(s);
    }
    if (r.drill && drill_published) r.drill->published = *drill_published - r.drill->begun;
    review_alarms(r.alarms);
    incidents.tracker().backdate(r);
    group_incidents(r);
    return r;
}

void Controller::State::review_incidents() {
    const bool quiet = alarm_book.empty() && engine.overrides().empty();
    if (quiet) reviewed = {};
    if (still || !incidents.is_due(last_id + alarm_changes, quiet, loop.now())) return;
    reviewed = make_report(std::move(reviewed));
    incidents.take(reviewed);
}

bool Controller::State::store_fails(const std::string& part) const {
    return own_alarms.contains({alarm_name(AlarmId::store), "", part});
}

bool Controller::State::set_store_alarm(const std::string& part, const std::string& text) {
    Alarm alarm = make_alarm(AlarmId::store, text);
    alarm.subject = part;
    return set_alarm(std::move(alarm), true);
}

void Controller::State::store_failed(const std::string& part, const std::string& why) {
    if (store_fails(part)) return;
    set_store_alarm(part, part + " fails: " + why);
    report({.change = Change::store_failed,
            .severity = Severity::critical,
            .subject = part,
            .from = "ok",
            .to = "failed",
            .reason = as_sentence(why) +
                      " DNS works. The last change is not saved yet, and a restart would forget it.",
            .decided = loop.now().mono});
    if (part == state_part) heed_store(false);
}

void Controller::State::store_recovered(const std::string& part) {
    const auto alarm = own_alarms.find({alarm_name(AlarmId::store), "", part});
    if (alarm == own_alarms.end()) return;
    const Instant since = alarm->second.since;
    set_store_alarm(part, "");
    report({.change = Change::store_recovered,
            .subject = part,
            .from = "failed",
            .to = "ok",
            .reason = part + " writes again",
            .fault = since,
            .decided = loop.now().mono});
    if (part == state_part) heed_store(true);
}

void Controller::State::heed_store(bool writes) {
    if (still) return missed.push_back([this, writes] { heed_store(writes); });
    carry_out(engine.store(writes, loop.now()));
}

void Controller::State::heed_space(bool is_short) {
    if (still || std::exchange(short_of_space, is_short) == is_short) return;
    carry_out(engine.space(is_short, loop.now()));
}

} // namespace fairway::daemon
