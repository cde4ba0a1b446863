#include "daemon/controller/evidence_log.hpp"

#include "config/text.hpp"
#include "daemon/base/clock.hpp"
#include "daemon/base/version.hpp"
#include "daemon/json/value.hpp"
#include "daemon/store/journal_reader.hpp"

#include <algorithm>

namespace fairway::daemon {

using policies::Change;
using policies::ServiceOutage;

namespace {

/// The entries and heartbeats of one start or stop lie within this time of each other.
constexpr auto same_start_or_stop = 2s;
/// This many services take about a millisecond. Decisions and their answers go before the rest.
constexpr std::size_t reviewed_at_once = 128;

std::optional<JournalEntry> newest_evidence(JournalReader& journal, const char* what) {
    auto lines = journal.read(
        {.kind = JournalEntry::Kind::evidence, .what = what, .limit = 1, .newest_per_service = true});
    return lines.empty() ? std::nullopt : std::optional(std::move(lines.front().entry));
}

/// "drill-20261120-070013", with a number behind it if `previous` began in the same second.
std::string next_drill_id(WallTime since, const std::string& previous) {
    std::string id = "drill-";
    for (const char c : to_string(since).substr(0, 19))
        if (c != '-' && c != ':') id += c == 'T' ? '-' : c;
    if (!previous.starts_with(id)) return id;
    const int number = previous == id ? 1 : exact_integer<int>(previous.substr(id.size() + 1)).value_or(1);
    return id + "-" + std::to_string(number + 1);
}

} // namespace

EvidenceLog::EvidenceLog(const Parts& parts, const std::filesystem::path& journal,
                         const Predecessor& predecessor)
    : parts_(parts) {
    start_.version = full_version;
    start_.last_alive = predecessor.alive;
    try {
        JournalReader reader(journal);
        resume(reader);
        judge_predecessor(reader, predecessor);
    } catch (const std::runtime_error&) {
        // Without a readable journal the end of the previous process is unknown, and outages begin anew.
    }
    if (predecessor.handed_over) start_.previous = "upgrade";
}

void EvidenceLog::judge_predecessor(JournalReader& journal, const Predecessor& predecessor) {
    const auto last = newest_evidence(journal, daemon_evidence);
    if (!last) {
        start_.unrecorded = predecessor.alive || !journal.read({.limit = 1}).empty();
        if (!start_.unrecorded) start_.previous = "none";
    } else if (stored_daemon_event(*last).started) {
        start_.previous = "crash";
        start_.last_alive = std::max(predecessor.alive.value_or(last->at), last->at);
        for (const JournalLine& newest : journal.read({.limit = 1}))
            start_.last_alive = std::max(*start_.last_alive, newest.entry.at);
    } else {
        start_.unrecorded = predecessor.alive > last->at + same_start_or_stop;
        if (!start_.unrecorded) start_.previous = "stop", start_.last_alive = last->at;
    }
}

void EvidenceLog::resume(JournalReader& journal) {
    const policies::DrillReport* drill = parts_.engine.drill();
    const auto stored = newest_evidence(journal, drill_evidence);
    const JsonValue record = JsonValue::parse(stored ? stored->record : "{}").value_or(JsonValue());
    drill_id_ = record.text("id");
    const bool continues = drill && record.text("result") == "running";
    drill_open_ = continues;
    if (drill && !continues) begin_drill();
    const auto lines = journal.read({.kind = JournalEntry::Kind::evidence,
                                     .what = outage_evidence,
                                     .limit = INT64_MAX,
                                     .newest_per_service = true});
    for (const JournalLine& line : lines) {
        ServiceOutage o = stored_outage(line.entry);
        const bool of_this_drill = o.drill && continues && line.entry.at >= stored->at;
        if (o.drill && !of_this_drill) continue;
        if (o.end == ServiceOutage::End::open) tracker_.resume(std::move(o), parts_.loop.now());
        else if (of_this_drill) drill_outages_.emplace(line.entry.service, std::move(o));
    }
}

void EvidenceLog::started() {
    parts_.storage.append(daemon_entry(start_, clock_now().wall));
    if (start_.previous == "crash")
        parts_.log.write(policies::Severity::warning, "unclean-shutdown",
                         {{"last_alive", to_string(*start_.last_alive)}});
}

void EvidenceLog::stopped() {
    parts_.storage.append(daemon_entry({.version = full_version}, clock_now().wall));
}

void EvidenceLog::happened(const policies::Transition& t) {
    if (t.change == Change::drill_started) begin_drill();
    if (t.change == Change::drill_ended) end_drill(t.severity != policies::Severity::info);
    const bool was_idle = changed_.empty();
    // A site that is forced up stays in rotation, so its failure is no transition of a service.
    const auto forces_up = [](const policies::Override& o) {
        return o.kind == policies::Override::Kind::force_up;
    };
    if (t.service.empty() && !t.datacenter.empty() &&
        std::ranges::any_of(parts_.engine.overrides(), forces_up))
        for (std::string& service : tracker_.served_from(t.datacenter)) changed_.insert(std::move(service));
    if (!t.service.empty()) changed_.insert(t.service);
    if (!t.service.empty() && t.drill && !t.subject.empty()) drill_switches_.insert(t.subject);
    if (was_idle && !changed_.empty()) soon_ = parts_.loop.after(0s, [this] { review(); });
}

void EvidenceLog::published(std::span<const ServiceIndex> services) {
    const Now now = clock_now(); // the loop's time stands still while the answers are compiled
    const Model& model = parts_.engine.model();
    close_drill();
    has_published_ = true;
    for (const ServiceIndex s : services) store(tracker_.published(parts_.engine.client_view(s, now), now));
    // A new configuration publishes all services.
    if (services.size() == model.services.size())
        store(tracker_.retain([&](const std::string& name) { return model.find_titled(name).has_value(); },
                              now));
    watch();
}

void EvidenceLog::review() {
    const Now now = clock_now();
    for (std::size_t n = 0; n < reviewed_at_once && !changed_.empty(); ++n)
        if (const auto s = parts_.engine.model().find_titled(changed_.extract(changed_.begin()).value()))
            store(tracker_.review(parts_.engine.client_view(*s, now), now));
    if (!changed_.empty()) parts_.loop.post([this] { review(); });
    else watch();
}

void EvidenceLog::watch() {
    if (periodic_ || tracker_.watched().empty()) return;
    periodic_ = parts_.loop.after(1s, [this] {
        const auto running = std::move(periodic_); // keeps this function alive
        changed_.insert(tracker_.watched().begin(), tracker_.watched().end());
        review();
    });
}

void EvidenceLog::store(const policies::OutageTracker::Changes& changes) {
    for (const ServiceOutage& o : changes) {
        parts_.storage.append(outage_entry(o, clock_now().wall));
        if (o.end == ServiceOutage::End::open) continue;
        if (o.drill) note_drill_outage(o);
        if (parts_.share && !o.spans_restart) parts_.share(o);
    }
}

/// This node may have adopted a move before its own probes failed, and has then recorded no outage itself.
void EvidenceLog::heard(const ServiceOutage& outage) {
    if (outage.drill && drill_open_) note_drill_outage(outage);
    JournalEntry entry = outage_entry(outage, clock_now().wall);
    entry.what = peer_outage_evidence;
    parts_.storage.append(std::move(entry));
}

void EvidenceLog::note_drill_outage(const ServiceOutage& outage) {
    const auto [known, fresh] = drill_outages_.try_emplace(outage.service, outage);
    if (!fresh) known->second = overlap(known->second, outage) ? combined(known->second, outage) : outage;
}

void EvidenceLog::begin_drill() {
    const policies::DrillReport& drill = *parts_.engine.drill();
    drill_id_ = next_drill_id(drill.since, drill_id_);
    drill_open_ = true;
    drill_outages_.clear();
    drill_switches_.clear();
    parts_.storage.append(drill_entry(drill_id_, drill, std::nullopt, parts_.loop.now().wall));
}

/// Notes how far a drill has come that has just ended, before the answers of its recovery count.
void EvidenceLog::close_drill() {
    if (parts_.engine.in_drill() || !std::exchange(drill_open_, false)) return;
    const Now now = clock_now();
    drill_observed_ = has_published_;
    drill_unmoved_ = tracker_.served_from(parts_.engine.drill()->datacenter);
    std::erase_if(drill_unmoved_, [&](const std::string& name) {
        const auto s = parts_.engine.model().find_titled(name);
        return !s || parts_.engine.client_view(*s, now).joined_during_drill;
    });
    store(tracker_.end_drill(now));
}

void EvidenceLog::end_drill(bool interrupted) {
    close_drill();
    const policies::DrillReport& drill = *parts_.engine.drill();
    std::vector<ServiceOutage> outages;
    for (auto& [name, outage] : std::exchange(drill_outages_, {})) outages.push_back(std::move(outage));
    const auto verdict =
        policies::judge_drill(drill, {outages, drill_unmoved_, interrupted, drill_observed_});
    parts_.storage.append(drill_entry(drill_id_, drill, verdict, parts_.loop.now().wall));
}

JournalEntry EvidenceLog::marked(JournalEntry hook) const {
    if (drill_switches_.contains(JsonValue::parse(hook.record).value_or(JsonValue()).text("id")))
        mark_drill(hook);
    return hook;
}

} // namespace fairway::daemon
