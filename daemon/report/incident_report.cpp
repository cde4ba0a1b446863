#include "daemon/report/incident_report.hpp"

#include "config/counted.hpp"
#include "daemon/json/evidence.hpp"
#include "daemon/json/parts.hpp"
#include "daemon/report/journal_gaps.hpp"
#include "daemon/report/traffic_json.hpp"
#include "policies/incidents/outages.hpp"
#include "policies/incidents/timeline.hpp"

#include <algorithm>
#include <array>

namespace fairway::daemon {

using parts::Json;
using policies::Achievement;
using policies::ServiceOutage;
using policies::Timeline;

namespace {

/// The limit of each list of a report: incidents, actions and restarts.
constexpr std::size_t max_listed = 1000;
/// The times of an incident and those of its probes and commands differ by less than this.
constexpr auto report_margin = 2s;
/// A drill's recovery is looked for until so long after its end.
constexpr auto drill_recovery_lasts = 24h;

Json report_time(const std::optional<WallTime>& t) { return t ? Json(to_string(*t)) : Json(nullptr); }
Json report_ms(const std::optional<Duration>& d) { return d ? Json(parts::whole_ms(*d)) : Json(nullptr); }

Json event_json(const PastEvent& e, WallTime now) {
    const Json drill = e.drill ? parse_json(e.record) : Json::object();
    return {{"id", e.id},
            {"type", e.drill ? "drill" : "incident"},
            {"since", to_string(e.since)},
            {"ended", report_time(e.ended)},
            {"duration_ms", report_ms(std::max(e.ended.value_or(now), e.since) - e.since)},
            {"severity", e.severity},
            {"planned", e.planned},
            {"datacenter", e.datacenter},
            {"services", e.drill ? Json(nullptr) : Json(e.services)},
            {"cause", e.cause},
            {"result", parts::at(drill, "result")},
            {"result_reason", parts::at(drill, "result_reason")}};
}

Json achievement_json(const Achievement& a) {
    constexpr std::array words{"no_objective", "met", "unknown", "missed"};
    return {{"objective_ms", report_ms(a.objective)},
            {"achieved_ms", report_ms(a.achieved)},
            {"status", words.at(static_cast<std::size_t>(a.status))}};
}

/// One sentence about an entry of the history.
std::string entry_text(const Json& record, const Json& result) {
    const std::string from = parts::text(record, "from"), to = parts::text(record, "to");
    const bool of_health = to == "unfit" || from == "unfit"; // the reason has it in words
    std::string text = from.empty() || to.empty() || of_health ? "" : from + " -> " + to + ": ";
    if (!result.is_object()) {
        const std::string subject = parts::text(record, "subject");
        const bool of_target = parts::text(record, "change").starts_with("member-");
        return (of_target ? subject + ": " : text) + parts::text(record, "reason");
    }
    if (result.contains("ok"))
        return text + (result["ok"] == true ? "The hook succeeded."
                                            : "The hook failed: " + parts::text(result, "detail"));
    return (parts::at(result, "accepted") == true ? "" : "Refused: ") + parts::text(result, "message");
}

Json timeline_json(const Timeline::Row& row) {
    const Json record = parse_json(row.record), result = parse_json(row.result);
    return {{"at", to_string(row.at)},
            {"what", row.what},
            {"service", row.service},
            {"datacenter", row.datacenter},
            {"operator", row.who},
            {"drill", row.drill},
            {"count", std::max<std::size_t>(row.summarized, 1)},
            {"text", row.summarized ? std::to_string(row.summarized) + " more of this kind."
                                    : entry_text(record, result)}};
}

class ReportBuilder {
  public:
    ReportBuilder(JournalReader& journal, const ReportSubject& subject)
        : journal_(journal),
          subject_(subject),
          event_(subject.event ? &*subject.event : nullptr),
          record_(event_ ? parse_json(event_->record) : Json::object()),
          since_(event_ ? event_->since : subject.since),
          until_(event_ ? event_->ended.value_or(subject.now) : subject.until),
          first_(since_) {
        for (const Json& name : parts::at(record_, "services"))
            if (name.is_string()) services_.insert(name.get<std::string>());
    }

    Json build() {
        read_outages();
        read_history();
        Json report{{"type", !event_         ? "period"
                             : event_->drill ? "drill"
                                             : "incident"},
                    {"id", event_ ? Json(event_->id) : Json(nullptr)},
                    {"node", subject_.node},
                    {"generated", to_string(subject_.now)},
                    {"since", to_string(event_ && !event_->drill ? first_ : since_)},
                    {"until", event_ ? report_time(event_->ended) : report_time(until_)},
                    {"cause", event_ ? Json(event_->cause) : Json(nullptr)},
                    {"incident", event_ && !event_->drill ? record_ : Json(nullptr)},
                    {"drill", event_ && event_->drill ? record_ : Json(nullptr)}};
        report["incidents"] = other_events();
        report["services"] = services();
        report["traffic"] = traffic();
        report["actions"] = actions_;
        report["restarts"] = restarts();
        report["crashes"] = crashes_;
        report["timeline"] = Json::array();
        for (const Timeline::Row& row : timeline_.rows()) report["timeline"].push_back(timeline_json(row));
        note_limits();
        report["notes"] = notes_;
        return report;
    }

  private:
    struct Affected {
        policies::Downtime downtime;
        WallTime first = WallTime::max();
        ServiceOutage last;
    };
    struct RecordedOutage {
        ServiceOutage outage;
        bool from_peer = false;
    };

    bool is_drill() const { return event_ && event_->drill; }
    bool is_of_whole_datacenter() const {
        return policies::parse_incident_kind(parts::text(record_, "id")) ==
               policies::IncidentKind::datacenter;
    }

    bool belongs(const ServiceOutage& o, WallTime stored) const {
        const WallTime end = o.end == ServiceOutage::End::open ? WallTime::max() : o.ended;
        if (o.drill != is_drill()) return false;
        if (is_drill()) return o.began <= until_ && stored > since_;
        if (!event_) return o.began < until_ && end > since_;
        if (o.began > until_ || end < since_ - report_margin) return false;
        const bool here = o.datacenter == event_->datacenter;
        if (here && is_of_whole_datacenter()) return true;
        if (!services_.contains(o.service)) return false;
        // An outage in another datacenter has its own incident, unless this one has absorbed it.
        return here || o.datacenter.empty() || event_->datacenter.empty() ||
               parts::at(record_, "causes").size() > 1;
    }

    void add_outage(const JournalLine& line, bool open) {
        const ServiceOutage o = stored_outage(line.entry);
        if ((o.end == ServiceOutage::End::open) != open || !belongs(o, line.entry.at)) return;
        // The records of the nodes of a cluster arrive together, and a failover is recorded again when its
        // data loss has become known. So only the latest outage or the latest failover can be the same one.
        const bool from_peer = line.entry.what == peer_outage_evidence;
        std::vector<RecordedOutage>& recent = uncounted_[o.service];
        for (RecordedOutage& known : recent) {
            const bool of_peers = from_peer || known.from_peer;
            if (known.outage.began != o.began && !(of_peers && overlap(known.outage, o))) continue;
            known = {combined(known.outage, o), of_peers};
            return;
        }
        const auto is_final = [&](const RecordedOutage& known) {
            return o.end == ServiceOutage::End::failed_over ||
                   known.outage.end != ServiceOutage::End::failed_over;
        };
        for (const RecordedOutage& known : recent)
            if (is_final(known)) count(known.outage);
        std::erase_if(recent, is_final);
        recent.push_back({o, from_peer});
    }

    void count(const ServiceOutage& o) {
        Affected& a = affected_[o.service];
        a.downtime.add(o, event_ ? WallTime::min() : since_, event_ ? WallTime::max() : until_, subject_.now);
        a.first = std::min(a.first, o.began);
        if (o.began >= a.last.began) a.last = o;
        if (event_ && !is_drill()) first_ = std::min(first_, o.began);
    }

    void read_outages() {
        constexpr auto kind = JournalEntry::Kind::evidence;
        journal_.scan({.since = since_ - report_margin, .kind = kind}, [&](const JournalLine& line) {
            if (line.entry.what == outage_evidence || line.entry.what == peer_outage_evidence)
                add_outage(line, false);
        });
        for (const JournalLine& line : journal_.read(
                 {.kind = kind, .what = outage_evidence, .limit = INT64_MAX, .newest_per_service = true}))
            add_outage(line, true);
        for (const auto& [name, recent] : uncounted_)
            for (const RecordedOutage& known : recent) count(known.outage);
        for (const auto& [name, a] : affected_) services_.insert(name);
    }

    /// Hooks and commands name a service without the family of its half.
    bool has_service(const std::string& name) const {
        return services_.contains(name) || services_.contains(name + " A") ||
               services_.contains(name + " AAAA");
    }

    bool belongs(const JournalEntry& e) const {
        if (!event_) return true;
        if (is_drill()) return is_of_drill(e) || (e.at >= since_ && e.at <= until_);
        if (e.kind == JournalEntry::Kind::command && e.what == "approve") {
            const std::string service = approved_service(e);
            return service.empty() || has_service(service);
        }
        if (!e.service.empty()) return has_service(e.service);
        return e.kind == JournalEntry::Kind::command || e.datacenter.empty() || event_->datacenter.empty() ||
               e.datacenter == event_->datacenter;
    }

    std::string approved_service(const JournalEntry& approval) const {
        const std::string id = parts::text(parse_json(approval.record), "id");
        const auto found = std::ranges::find_if(waiting_, [&](const auto& of) {
            return of.second.find("\"subject\":" + parts::dump(id)) != std::string::npos;
        });
        return found == waiting_.end() ? "" : found->first;
    }

    void add_action(const JournalEntry& e) {
        const Json record = parse_json(e.record), result = parse_json(e.result);
        if (parts::at(result, "accepted") != true || parts::at(record, "dry_run") == true) return;
        if (actions_.size() >= max_listed) return void(++omitted_actions_);
        actions_.push_back({{"at", to_string(e.at)},
                            {"operator", e.who},
                            {"from", e.from},
                            {"command", e.what},
                            {"service", e.service},
                            {"datacenter", e.datacenter},
                            {"switch", parts::text(record, "id")},
                            {"reason", parts::text(record, "reason")},
                            {"message", parts::text(result, "message")},
                            {"details", parts::at(result, "details")}});
    }

    void add_entry(JournalEntry e) {
        const bool transition = e.kind == JournalEntry::Kind::transition,
                   hook = e.kind == JournalEntry::Kind::hook;
        if (transition && e.what == "switch-waiting") waiting_[e.service] = e.record;
        if (!belongs(e)) return;
        if (e.what == "approve") e.service = approved_service(e);
        if (!transition && !hook) add_action(e);
        const bool drill = is_of_drill(e),
                   routine = transition || (hook && e.result.starts_with("{\"ok\":true"));
        timeline_.add({.at = e.at,
                       .what = std::move(e.what),
                       .service = std::move(e.service),
                       .datacenter = std::move(e.datacenter),
                       .drill = drill,
                       .alone = !routine,
                       .who = std::move(e.who),
                       .record = std::move(e.record),
                       .result = std::move(e.result)});
    }

    /// The history of a drill ends where the next one begins.
    WallTime end_of_drill_history() {
        WallTime end = until_ + drill_recovery_lasts;
        for (const PastEvent& next : past_events(journal_, until_, end, max_listed).events)
            if (next.drill && next.since > since_) end = std::min(end, next.since);
        return end;
    }

    void read_history() {
        const WallTime since = event_ && !is_drill() ? first_ - report_margin : since_;
        const WallTime until = is_drill() ? end_of_drill_history() : event_ ? until_ + report_margin : until_;
        const std::vector<JournalEntry> elsewhere = peer_commands(since, until);
        auto next = elsewhere.begin();
        const auto add_until = [&](WallTime time) {
            for (; next != elsewhere.end() && next->at <= time; ++next) add_entry(*next);
        };
        journal_.scan({.since = since, .until = until}, [&](JournalLine&& line) {
            const auto is_copy = [&](const JournalEntry& e) { return is_forwarded_copy(line.entry, e); };
            if (line.entry.from == forwarded_command && std::ranges::any_of(elsewhere, is_copy)) return;
            add_until(line.entry.at);
            add_entry(std::move(line.entry));
        });
        add_until(WallTime::max());
    }

    /// The oldest first.
    std::vector<JournalEntry> peer_commands(WallTime since, WallTime until) {
        std::vector<JournalEntry> all;
        journal_.scan({.since = since,
                       .until = until,
                       .kind = JournalEntry::Kind::evidence,
                       .what = peer_command_evidence},
                      [&](const JournalLine& line) {
                          if (all.size() < max_listed) all.push_back(stored_peer_command(line.entry));
                          else ++omitted_actions_;
                      });
        std::ranges::stable_sort(all, {}, &JournalEntry::at);
        return all;
    }

    Json traffic() {
        try {
            return subject_.traffic ? parse_json(traffic_json(subject_.traffic(first_, until_)))
                                    : Json(nullptr);
        } catch (const std::runtime_error& e) {
            notes_.push_back(std::string("The traffic of this period cannot be read: ") + e.what());
            return nullptr;
        }
    }

    Json services() const {
        std::vector<const std::pair<const std::string, Affected>*> order;
        for (const auto& service : affected_) order.push_back(&service);
        std::ranges::stable_sort(order, std::greater<>(), [](auto* s) { return s->second.downtime.total; });
        Json list = Json::array();
        for (const auto* service : order) {
            const auto& [d, first, last] = service->second;
            list.push_back({{"name", service->first},
                            {"outages", d.outages},
                            {"since", to_string(first)},
                            {"until", d.open ? Json(nullptr) : Json(to_string(last.ended))},
                            {"downtime_ms", report_ms(d.total)},
                            {"ttl_ms", report_ms(d.ttl)},
                            {"rto", achievement_json(d.rto)},
                            {"rpo", d.rpo ? achievement_json(*d.rpo) : Json(nullptr)},
                            {"partial", d.partial},
                            {"spans_restart", d.spans_restart},
                            {"last_outage",
                             {{"datacenter", last.datacenter},
                              {"cause", word(last.cause)},
                              {"end", word(last.end)},
                              {"to", last.to},
                              {"planned", last.planned},
                              {"needs_hooks", last.needs_hooks}}}});
        }
        return list;
    }

    Json other_events() {
        const PastEvents found = past_events(journal_, first_, until_, max_listed);
        Json list = Json::array();
        for (const PastEvent& e : found.events)
            if (!event_ || e.id != event_->id) list.push_back(event_json(e, subject_.now));
        if (found.more)
            notes_.push_back("Only the newest " + std::to_string(max_listed) + " incidents are listed.");
        return list;
    }

    Json restarts() {
        Json list = Json::array();
        WallTime previous = WallTime::min();
        std::optional<WallTime> unrecorded;
        journal_.scan({.kind = JournalEntry::Kind::evidence, .what = daemon_evidence},
                      [&](const JournalLine& line) {
                          const DaemonEvent e = stored_daemon_event(line.entry);
                          const WallTime at = line.entry.at, before = std::exchange(previous, at);
                          if (!e.started || at < first_) return;
                          if (e.unrecorded && before < until_) unrecorded = at;
                          if (e.previous == "none" || e.last_alive.value_or(at) > until_) return;
                          crashes_ += e.previous == "crash";
                          list.push_back({{"kind", e.previous},
                                          {"last_alive", report_time(e.last_alive)},
                                          {"started", to_string(at)},
                                          {"version", e.version}});
                          if (list.size() > max_listed) list.erase(list.begin()), ++omitted_restarts_;
                      });
        if (unrecorded)
            notes_.push_back(
                "The fairwayd that ran before " + to_string(*unrecorded) +
                " did not record incidents, downtime or crashes. They are unknown for that time.");
        return list;
    }

    void note_limits() {
        std::ranges::move(journal_gaps(journal_, first_, until_, subject_.unwritten_since),
                          std::back_inserter(notes_));
        if (const auto oldest = journal_.pruned_before(); oldest && *oldest > first_)
            notes_.push_back("The journal has deleted entries from before " + to_string(*oldest) +
                             ", so this report is incomplete.");
        if (timeline_.omitted())
            notes_.push_back("The timeline omits " + counted(timeline_.omitted(), "line") +
                             " of the history in its middle. Choose a shorter period to see them.");
        if (omitted_actions_)
            notes_.push_back("Not listed: the last " + counted(omitted_actions_, "action") + ".");
        if (omitted_restarts_)
            notes_.push_back("Not listed: the first " + counted(omitted_restarts_, "restart") + ".");
    }

    JournalReader& journal_;
    const ReportSubject& subject_;
    const PastEvent* const event_;
    const Json record_;
    const WallTime since_, until_;
    WallTime first_; ///< the earlier of `since_` and the first failed probe of an incident
    std::set<std::string> services_;
    std::map<std::string, Affected> affected_;
    std::map<std::string, std::vector<RecordedOutage>> uncounted_; ///< at most two of each service
    std::map<std::string, std::string> waiting_; ///< the record of each service's latest `switch-waiting`
    Timeline timeline_;
    Json actions_ = Json::array();
    std::size_t crashes_ = 0, omitted_actions_ = 0, omitted_restarts_ = 0;
    std::vector<std::string> notes_;
};

} // namespace

std::string incident_list_json(const PastEvents& found, WallTime now) {
    Json list = Json::array();
    for (const PastEvent& e : found.events) list.push_back(event_json(e, now));
    return parts::dump({{"incidents", std::move(list)}, {"more", found.more}});
}

std::string incident_report_json(JournalReader& journal, const ReportSubject& subject) {
    return parts::dump(ReportBuilder(journal, subject).build());
}

} // namespace fairway::daemon
