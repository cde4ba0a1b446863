#include "daemon/controller/incident_steps.hpp"

#include "daemon/json/incident_records.hpp"

#include <utility>

namespace fairway::daemon {

namespace {

std::vector<policies::StoredIncident> parse_incident_records(const std::vector<std::string>& records) {
    std::vector<policies::StoredIncident> all;
    for (const std::string& record : records)
        if (auto incident = parse_incident_record(record)) all.push_back(std::move(*incident));
    return all;
}

} // namespace

IncidentSteps::IncidentSteps(StateStore& store, const Outlets& outlets,
                             const std::vector<std::string>& records, Instant now)
    : store_(store), outlets_(outlets), tracker_(parse_incident_records(records), now) {}

void IncidentSteps::connection(const std::string& node, bool heard, const Cluster& is, Instant now) {
    const bool changed = heard ? membership_.heard.insert(node).second : membership_.heard.erase(node) > 0;
    if (changed) cluster(is, now);
}

void IncidentSteps::cluster(const Cluster& is, Instant now) {
    std::erase_if(membership_.heard, [&](const std::string& node) {
        const auto index = is.find(node);
        return !index || *index == is.self;
    });
    membership_.cluster = is.name;
    membership_.nodes = std::max(static_cast<unsigned>(is.nodes.size()), 1U);
    membership_.self = is ? is.self : 0;
    tracker_.take_membership(membership_, now);
}

bool IncidentSteps::is_due(std::uint64_t changes, bool quiet, Now now) {
    if (*unstored_) store();
    // The severity of an incident may rise with time alone.
    constexpr Duration longest_pause = 10s;
    const bool due = !(quiet && tracker_.empty()) && (std::exchange(changes_, changes) != changes ||
                                                      tracker_.waits() || now.mono - taken_ >= longest_pause);
    if (!due) tracker_.idle(now);
    return due;
}

void IncidentSteps::take(policies::Report& report) {
    const Instant now = taken_ = report.at.mono;
    membership_.cut_off = report.cluster && report.cluster->cut_off;
    tracker_.take_membership(membership_, now);
    const auto changes = tracker_.update(report);
    if (changes.store) store();
    if (outlets_.incidents) outlets_.incidents(changes.events, report);
    if (membership_.nodes == 1 || !outlets_.incident_news) return;
    const policies::IncidentNews news = tracker_.news(false, now);
    if (std::string text = incident_news_json(news); std::exchange(told_, text) != text)
        outlets_.incident_news(news);
}

void IncidentSteps::store() {
    StateWrite write;
    write.incidents.emplace();
    for (const auto& incident : tracker_.stored()) write.incidents->push_back(incident_record(incident));
    *unstored_ = false;
    // The controller's heartbeat raises the alarm of a failing disk.
    store_.write(std::move(write), [unstored = unstored_](const std::string& error) {
        if (!error.empty()) *unstored = true;
    });
}

} // namespace fairway::daemon
