#include "tests/sim/cluster/pager.hpp"

#include "daemon/json/evidence.hpp"
#include "daemon/json/value.hpp"

#include <algorithm>

namespace fairway::sim {

Pager::Pager(ClusterStory& story) : story_(story) {
    story.stepped = [this](const std::string& node, auto events) {
        if (const auto sender = senders_.find(node); sender != senders_.end())
            sender->second.due = std::min(sender->second.due, story_.now());
        for (const auto& [kind, i, paged, corrects] : events) {
            if (corrects) continue;
            note(node + " " + std::string(to_string(kind)) + " " + i.uid + " " + i.id + ": " + i.text + " " +
                 i.outcome);
            if (i.ended && paged)
                histories_[node] += i.uid + " " + i.id + " " + fairway::to_string(i.since) + " " +
                                    fairway::to_string(*i.ended) + " " + std::to_string(i.services.size()) +
                                    "\n";
        }
    };
}

void Pager::note(const std::string& line) {
    log_ += std::to_string(seconds(story_.now())) + " " + line + "\n";
}

std::string Pager::take() { return std::exchange(messages_, {}); }

void Pager::runs(Duration time) {
    for (const Moment end = story_.now() + time; story_.now() < end;) {
        story_.runs(250ms);
        for (const std::string& node : story_.running()) send(node);
        for (auto& [key, group] : groups_)
            if (story_.now() >= group.flush) flush(key, group);
        std::erase_if(groups_, [](const auto& group) { return group.second.alerts.empty(); });
    }
}

/// As AlertmanagerSender.
void Pager::send(const std::string& node) {
    const Moment now = story_.now(), started = *story_.running_since(node);
    auto known = senders_.find(node);
    if (known == senders_.end() || known->second.started != started)
        known = senders_.insert_or_assign(node, Sender{started, daemon::AlarmLedger(node)}).first;
    Sender& sender = known->second;
    if (now < sender.due) return;
    const policies::Report report = story_.report(node);
    sender.ledger.update(report.alarms, report.at, daemon::incident_alerts(report), now >= sender.steady_from,
                         report.muted);
    if (cut_off.contains(node)) {
        sender.due = now + 1s;
        sender.steady_from = now + 11s;
        return;
    }
    for (const std::string& body : sender.ledger.messages(report.at, 4min)) receive(body, report.at.wall);
    sender.ledger.heard();
    sender.due = sender.steady_from > now ? sender.steady_from : now + 1min;
}

void Pager::receive(const std::string& body, WallTime sent) {
    for (const auto& alert : daemon::JsonValue::parse(body).value_or(daemon::JsonValue()).items()) {
        Labels labels;
        for (const std::string& name : alert.at("labels").keys())
            labels[name] = alert.at("labels").text(name);
        if (labels.at("alertname") != "FairwayIncident" || labels.contains("summarized")) continue;
        const std::string key = labels.contains("page") ? labels.at("page") : labels.at("incident");
        const Moment ends = story_.now() + (parse_time(alert.text("endsAt")).value_or(sent) - sent);
        groups_.try_emplace(key, Group{story_.now() + 5s}).first->second.alerts[labels] = {
            ends, alert.at("annotations").text("summary"), alert.at("annotations").text("description"),
            alert.at("annotations").text("command")};
    }
}

void Pager::flush(const std::string& key, Group& group) {
    group.flush = story_.now() + 10s;
    Notified is;
    std::string state = "resolved", summary;
    Stored shown;
    for (const auto& [labels, alert] : group.alerts) {
        const bool fires = alert.ends > story_.now();
        (fires ? is.firing : is.resolved).insert(labels);
        if (state == "critical" || (!fires && !summary.empty())) continue;
        if (fires) state = labels.at("severity"), description_ = alert.description;
        shown = alert;
        summary = labels.at("instance") + " " + labels.at("incident_uid") + " " + alert.summary;
    }
    std::erase_if(group.alerts, [&](const auto& alert) { return is.resolved.contains(alert.first); });
    Notified& last = notified_[key];
    const bool news = is.firing.empty() ? !last.firing.empty()
                                        : !std::ranges::includes(last.firing, is.firing) ||
                                              !std::ranges::includes(last.resolved, is.resolved);
    if (!news) return;
    last = std::move(is);
    notifications_.push_back({story_.now(), state, shown.summary, shown.description, shown.command});
    if (shown.summary.starts_with("Update: ") && state != "resolved") state = "update";
    messages_ += (messages_.empty() ? "" : ", ") + state + " " + key;
    note("PAGER " + state + " " + key + ": " + summary);
}

} // namespace fairway::sim
