#include "policies/incidents/alarm_book.hpp"

#include "config/counted.hpp"

#include <algorithm>
#include <utility>

namespace fairway::policies {

namespace {

auto key_of(const Alarm& a) { return std::tuple(a.id, a.service, a.datacenter, a.subject); }

auto lost_node(const std::string& name) {
    return std::tuple(alarm_name(AlarmId::node_lost), std::string(), std::string(), name);
}

/// Replaces the same change of many services by one transition, whose evidence lists the services.
std::vector<Transition> summarized(std::vector<Transition> all) {
    constexpr std::size_t most_listed = 100; // about 3 KB in a log line
    const auto kind = [](const Transition& t) {
        return std::tuple(t.change, t.subject, t.datacenter, t.severity, t.drill);
    };
    std::map<decltype(kind(all.front())), std::vector<std::string>> services;
    for (const Transition& t : all)
        if (!t.service.empty()) services[kind(t)].push_back(t.service);
    std::vector<Transition> out;
    for (Transition& t : all) {
        const auto& same = services[kind(t)];
        if (!t.service.empty() && same.size() > AlarmBook::most_separate) {
            if (t.service != same.front()) continue;
            t.reason = t.service + " and " + counted(same.size() - 1, "other service") + ": " + t.reason;
            t.service.clear();
            t.evidence = same;
            t.evidence.resize(std::min(same.size(), most_listed));
        }
        out.push_back(std::move(t));
    }
    return out;
}

} // namespace

void AlarmBook::note(const Transition& t) {
    static const auto edges = [] {
        std::multimap<Change, std::pair<AlarmId, bool>> all;
        for (const AlarmKind& kind : alarm_kinds()) {
            for (const Change c : kind.raised.changes) all.insert({c, {kind.id, true}});
            for (const Change c : kind.cleared.changes) all.insert({c, {kind.id, false}});
        }
        return all;
    }();
    // An inherited alarm would otherwise end a second time when its time for redetection is over.
    if (t.change == Change::node_heard) entries_.erase(lost_node(t.subject));
    for (auto [edge, end] = edges.equal_range(t.change); edge != end; ++edge)
        reported_.emplace(edge->second.first, edge->second.second, t.service, t.datacenter, t.subject,
                          t.severity);
}

bool AlarmBook::was_reported(const Key& key, bool began, bool critical) const {
    const auto& [name, service, datacenter, subject] = key;
    const AlarmKind* kind = find_alarm_kind(name);
    if (!kind) return false;
    // A freeze of many services is one transition that names none of them. `unreadable` names no service
    // itself, and is reported by the transition of any service that uses the database.
    const bool any_service = kind->id == AlarmId::unreadable;
    for (const std::string& scope : {service, std::string()})
        for (auto r = reported_.lower_bound({kind->id, began, scope, {}, {}, {}}); r != reported_.end();
             ++r) {
            const auto& [id, edge, its_service, its_datacenter, its_subject, severity] = *r;
            if (id != kind->id || edge != began || (its_service != scope && !any_service)) break;
            const bool here = datacenter.empty() || its_datacenter.empty() || its_datacenter == datacenter;
            if (critical && severity != Severity::critical) continue;
            if (here && (subject.empty() || its_subject == subject)) return true;
        }
    return false;
}

/// A rise in severity counts as a beginning. A fall is not reported.
std::optional<Transition> AlarmBook::raise(const Alarm& a, Instant now) {
    const auto [entry, fresh] = entries_.try_emplace(key_of(a));
    const Entry before = std::exchange(entry->second, {a.severity, a.drill, {}, reviews_});
    if ((!fresh && a.severity <= before.severity) ||
        was_reported(entry->first, true, a.severity == Severity::critical))
        return std::nullopt;
    return Transition{.change = Change::alarm_raised,
                      .severity = a.severity,
                      .service = a.service,
                      .datacenter = a.datacenter,
                      .subject = a.id,
                      .from = std::string(fresh ? "" : to_string(before.severity)),
                      .to = a.id == AlarmId::node_lost ? a.subject
                                                       : std::string(fresh ? "" : to_string(a.severity)),
                      .reason = a.text,
                      .decided = now,
                      .drill = a.drill};
}

std::optional<Transition> AlarmBook::clear(const Key& key, const Entry& entry, Instant now) const {
    if (was_reported(key, false)) return std::nullopt;
    const auto& [name, service, datacenter, subject] = key;
    return Transition{.change = Change::alarm_cleared,
                      .service = service,
                      .datacenter = datacenter,
                      .subject = name,
                      .from = name == AlarmId::node_lost ? subject : "",
                      .reason = std::string(entry.drill ? "Drill: " : "") + "The alarm " + name +
                                (subject.empty() ? "" : " of " + subject) + " is resolved.",
                      .decided = now,
                      .drill = entry.drill};
}

std::optional<Transition> AlarmBook::update(const Alarm& alarm, Instant now) {
    if (!alarm.text.empty()) return raise(alarm, now);
    const auto ended = entries_.extract(key_of(alarm));
    return ended ? clear(ended.key(), ended.mapped(), now) : std::nullopt;
}

std::vector<Transition> AlarmBook::review(std::span<const Alarm> alarms, Instant now) {
    ++reviews_;
    std::vector<Transition> news;
    for (const Alarm& a : alarms)
        if (auto t = raise(a, now)) news.push_back(std::move(*t));
    std::erase_if(entries_, [&](const auto& entry) {
        if (entry.second.seen == reviews_ || now < entry.second.kept_until) return false;
        if (auto t = clear(entry.first, entry.second, now)) news.push_back(std::move(*t));
        return true;
    });
    reported_.clear();
    return summarized(std::move(news));
}

/// The other alarms of the node are left to inherit(): they may have begun while no process was running.
void AlarmBook::restore(std::span<const Alarm> alarms) {
    for (const Alarm& a : alarms)
        if (!a.service.empty() || a.id == AlarmId::drill) entries_[key_of(a)] = {a.severity, a.drill};
}

/// An alarm that a transition of another kind may have ended since cannot be taken over.
void AlarmBook::inherit(const Transition& t, Instant now) {
    const bool own = t.change == Change::node_lost || t.change == Change::node_heard;
    if (own || t.subject == AlarmId::node_lost) {
        const bool lost = t.change == Change::node_lost || t.change == Change::alarm_raised;
        const std::string& node = own ? t.subject : lost ? t.to : t.from;
        if (!lost) entries_.erase(lost_node(node));
        else if (!node.empty()) entries_[lost_node(node)] = {t.severity, false, now + redetection};
        return;
    }
    const AlarmKind* kind = find_alarm_kind(t.subject);
    if (!kind || !t.service.empty() || !t.evidence.empty()) return;
    if (!kind->cleared.changes.empty() && kind->id != AlarmId::kubernetes) return;
    const Key key{t.subject, "", t.datacenter, ""};
    if (t.change == Change::alarm_cleared) entries_.erase(key);
    else entries_[key] = {t.severity, t.drill, now + redetection};
}

bool has_own_message(const Transition& t) {
    const bool began = t.change == Change::alarm_raised;
    if ((!began && t.change != Change::alarm_cleared) || !t.service.empty() || !t.evidence.empty())
        return false;
    const AlarmKind* kind = find_alarm_kind(t.subject);
    return kind && !(began ? kind->raised : kind->cleared).message.empty();
}

} // namespace fairway::policies
