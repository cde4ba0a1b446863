#include "policies/incidents/incident_tracker.hpp"

#include "policies/incidents/alarm_book.hpp"

#include <algorithm>
#include <utility>

namespace fairway::policies {

namespace {

using namespace std::literals;

/// Unreachable targets may be the first of a dying site, so their warning waits longer for the others.
constexpr Duration site_settles = 10s;
/// The longest that continuing changes delay a page: one that is critical for the first time or needs an
/// approval, one for further failing services, and a warning.
constexpr Duration urgent_limit = 10s, further_limit = 20s, warning_limit = 45s;
/// A critical page becomes a warning after this time, so that Alertmanager's reminders wake nobody.
constexpr Duration calms_down = 1h;
/// After a restart, the alarms of services are back at the latest this long after the first probes.
constexpr Duration first_verdicts = 15s;

bool is_whole_site(std::string_view id) { return id.starts_with("datacenter-"); }

bool is_recent(const std::optional<Instant>& t, Instant now) {
    return t && now - *t < IncidentTracker::absorbs;
}

/// "20261120-154307" of 2026-11-20T15:43:07.120Z.
std::string uid_stamp(WallTime t) {
    std::string stamp;
    for (const char c : fairway::to_string(t).substr(0, 19))
        if (c != '-' && c != ':') stamp += c == 'T' ? '-' : c;
    return stamp;
}

} // namespace

/// The causes of one stored incident in one report, taken together.
struct IncidentTracker::View {
    const Incident* lead = nullptr;    ///< the dead datacenter, or else the worst cause
    const Incident* in_site = nullptr; ///< the worst unplanned cause that belongs to a datacenter
    std::size_t causes = 0;
    Severity severity = Severity::info;
    bool planned = true, unreachable = false;
    std::set<std::string> services, failing, waiting, urgent;
    std::vector<std::string> next;

    void add(const Incident& i) {
        if (!lead || is_whole_site(i.id)) lead = &i;
        if (!in_site && !i.planned && i.group.starts_with("site-")) in_site = &i;
        ++causes;
        severity = std::max(severity, i.severity);
        planned = planned && i.planned;
        unreachable = unreachable || i.unreachable;
        services.insert(i.services.begin(), i.services.end());
        failing.insert(i.failing.begin(), i.failing.end());
        waiting.insert(i.waiting.begin(), i.waiting.end());
        urgent.insert(i.urgent.begin(), i.urgent.end());
        next.insert(next.end(), i.next.begin(), i.next.end());
    }

    /// Does not depend on which cause came first, because that differs between name servers.
    const std::string& group() const { return (in_site && !is_whole_site(lead->id) ? in_site : lead)->group; }

    bool pages() const { return !planned && severity > Severity::info; }

    std::string outcome() const {
        if (causes == 1) return lead->outcome;
        return lead->outcome + (lead->outcome.empty() ? "" : " ") + "With " + std::to_string(causes - 1) +
               (causes == 2 ? " related failure" : " related failures") + ", the incident affects " +
               std::to_string(services.size()) + (services.size() == 1 ? " service" : " services") +
               (failing.size() > lead->failing.size()
                    ? ", " + std::to_string(failing.size()) + " of them down."
                    : ".");
    }

    /// The text of the cause is left out, because it has times and the output of probes in it.
    std::string digest() const {
        std::string text = lead->id + (planned ? " planned " : " ") + std::string(to_string(severity)) +
                           (lead->ending ? " ending " : " ") + outcome();
        for (const std::string& key : urgent) text += " " + key;
        for (const std::string& command : next) text += " " + command;
        return text + std::to_string(services.size());
    }
};

IncidentTracker::IncidentTracker(std::vector<StoredIncident> open, Instant now) {
    for (StoredIncident& stored : open) {
        Entry e{.is = std::move(stored), .grown = now, .critical = now};
        for (const std::string& id : e.is.causes) e.causes_seen[id] = now;
        for (const std::string& key : e.is.paged) e.urgent_seen[key] = now;
        if (is_whole_site(e.is.id)) e.site_down = now;
        const std::string uid = e.is.uid;
        open_.emplace(uid, std::move(e));
        restored_ = now;
    }
}

/// The incident that a cause continues or joins, or null.
IncidentTracker::Entry* IncidentTracker::entry_of(const Incident& cause, Instant now) {
    const bool consequence = cause.group == "alarm-replication_relaxed" ||
                             cause.group == "alarm-redundancy_lost" || cause.group == "alarm-objectives";
    Entry *related = nullptr, *of_service = nullptr;
    for (auto& [uid, e] : open_) {
        if (e.causes_seen.contains(cause.id)) return &e;
        if (related || e.is.planned != cause.planned) continue;
        const bool together = !e.is.announced && !e.site_down && !is_whole_site(cause.id);
        const auto affects = [&is = e.is](const std::string& service) {
            return is.services.contains(service);
        };
        if ((together || (consequence && e.is.page)) && std::ranges::any_of(cause.services, affects))
            of_service = &e;
        if (e.is.group != cause.group) continue;
        const bool dying = cause.unreachable && now - e.grown < absorbs;
        if (!e.is.announced || dying || is_recent(e.site_down, now)) related = &e;
    }
    return related ? related : of_service;
}

IncidentTracker::Entry& IncidentTracker::open(const Incident& cause, Now now) {
    const auto next_uid = [&] { return uid_stamp(now.wall) + "-" + std::to_string(++opened_); };
    std::string uid = next_uid();
    while (open_.contains(uid)) uid = next_uid();
    Entry& e = open_[uid];
    e.is = {.uid = uid,
            .id = cause.id,
            .group = cause.group,
            .datacenter = cause.datacenter,
            .planned = cause.planned,
            .text = cause.text,
            .since = now.wall_at(cause.since)};
    return e;
}

void IncidentTracker::absorb(Entry& e, const Incident& cause, Now now) {
    if (is_whole_site(cause.id)) e.site_down = now.mono;
    const bool same_outage =
        is_recent(e.site_down, now.mono) || (cause.unreachable && now.mono - e.grown < absorbs);
    if (e.is.causes.insert(cause.id).second) e.grown = now.mono;
    e.causes_seen[cause.id] = now.mono;
    for (const std::string& service : cause.services) {
        if (!e.is.services.insert(service).second) continue;
        e.grown = now.mono;
        e.spread = e.spread || !same_outage;
    }
}

/// Whether the incident differs from its last event, and has settled or cannot wait any longer.
bool IncidentTracker::is_due(Entry& e, const View& view, Instant now, bool redetecting) {
    if (std::string state = view.digest(); state != e.state) {
        e.state = std::move(state);
        e.changed = now;
    }
    const bool urgent = !std::ranges::includes(e.is.paged, view.urgent);
    if (!urgent) e.urgent_since.reset();
    else if (!e.urgent_since) e.urgent_since = now;
    if (!urgent && !e.spread && e.state == e.reported) {
        e.unreported.reset();
        return false;
    }
    if (!e.unreported) e.unreported = now;
    if (urgent) {
        const bool further = e.is.page && e.is.page->severity == Severity::critical &&
                             std::ranges::includes(e.is.waiting, view.waiting);
        return now - e.changed >= settles ||
               now - *e.urgent_since >= (further ? further_limit : urgent_limit);
    }
    if (redetecting && e.is.announced) return false;
    const bool may_be_dying = view.unreachable && !is_whole_site(view.lead->id) && !e.is.page;
    return now - e.changed >= (may_be_dying ? site_settles : settles) || now - *e.unreported >= warning_limit;
}

/// Begins, withdraws or revises the page. Returns whether the pager is notified.
bool IncidentTracker::revise_page(Entry& e, const View& view, Now now) {
    std::optional<IncidentPage>& page = e.is.page;
    const bool spread = std::exchange(e.spread, false);
    const bool urgent = !std::ranges::includes(e.is.paged, view.urgent);
    e.is.paged.insert(view.urgent.begin(), view.urgent.end());
    if (!view.pages()) return std::exchange(page, std::nullopt).has_value();
    const bool calm = page && page->severity > view.severity && now.mono - e.critical >= calms_down;
    const bool whole_site = page && is_whole_site(view.lead->id) && !is_whole_site(page->id);
    if (page && !urgent && !spread && !calm && view.severity <= page->severity &&
        !(whole_site && page->severity < Severity::critical))
        return false;
    page = {.uid = e.is.uid,
            .id = e.is.id,
            .group = e.is.group,
            .datacenter = e.is.datacenter,
            .service = view.services.size() == 1 ? *view.services.begin() : "",
            .severity = view.severity,
            .revision = page ? page->revision + 1 : 1,
            .since = now.wall};
    return true;
}

void IncidentTracker::advance(Entry& e, const View& view, Now now, Changes& out) const {
    e.absent.reset();
    if (!e.is.page) e.is.group = view.group();
    if (view.severity == Severity::critical) e.critical = now.mono;
    for (const std::string& key : view.urgent) e.urgent_seen[key] = now.mono;
    const auto is_old = [&](const auto& seen) { return now.mono - seen.second >= absorbs; };
    std::erase_if(e.causes_seen, is_old);
    std::erase_if(e.urgent_seen, is_old);
    std::erase_if(e.is.paged, [&](const std::string& key) { return !e.urgent_seen.contains(key); });
    if (e.is.page && e.is.page->severity > view.severity && now.mono - e.critical >= calms_down)
        e.reported.clear();
    if (!is_due(e, view, now.mono, restored_.has_value())) return;

    // The loss of a site stays the cause while the site recovers.
    const bool recovers =
        e.is.announced && is_whole_site(e.is.id) && (view.lead->ending || !is_whole_site(view.lead->id));
    const std::string text = recovers ? e.is.text : view.lead->text;
    const std::string outcome = recovers && view.urgent.empty() ? e.is.outcome : view.outcome();
    const bool same = e.is.outcome == outcome && e.is.next == view.next && e.is.text == text &&
                      e.is.planned == view.planned && e.is.severity >= view.severity;
    if (!is_whole_site(e.is.id) || !e.is.announced) {
        e.is.id = view.lead->id;
        e.is.datacenter = view.lead->datacenter;
    }
    e.is.severity = std::max(e.is.severity, view.severity);
    e.is.planned = view.planned;
    e.is.text = text;
    e.is.outcome = outcome;
    e.is.failing.assign(view.failing.begin(), view.failing.end());
    e.is.waiting.assign(view.waiting.begin(), view.waiting.end());
    e.is.next = view.next;
    e.reported = e.state;
    e.unreported.reset();
    e.urgent_since.reset();
    const bool revised = revise_page(e, view, now);
    const bool began = !std::exchange(e.is.announced, true);
    if (began || revised || !same)
        out.events.push_back({began ? Event::Kind::began : Event::Kind::changed, e.is, revised || e.is.page});
    out.store = true;
}

void IncidentTracker::review_redetection(const Report& r) {
    if (!restored_) return;
    const bool of_services = std::ranges::none_of(
        open_, [](const auto& e) { return e.second.absent && e.second.is.services.empty(); });
    const bool probed =
        std::ranges::all_of(r.members, [](const MemberReport& m) { return m.last.has_value(); });
    if (r.at.mono - *restored_ >= (of_services && probed ? first_verdicts : AlarmBook::redetection))
        restored_.reset();
}

IncidentTracker::Changes IncidentTracker::update(Report& report) {
    const Now now = report.at;
    Changes out;
    std::map<std::string, View> views;
    std::set<std::string> dead_sites;
    for (Incident& cause : report.incidents) {
        Entry* known = entry_of(cause, now.mono);
        out.store = out.store || !known;
        Entry& e = known ? *known : open(cause, now);
        absorb(e, cause, now);
        cause.uid = e.is.uid;
        views[cause.uid].add(cause);
        if (is_whole_site(cause.id)) dead_sites.insert(cause.group);
    }
    for (auto& [uid, e] : open_) {
        if (const auto view = views.find(uid); view != views.end()) advance(e, view->second, now, out);
        // An earlier failure in a site is only hidden while the whole site is down.
        else if (e.is.announced && dead_sites.contains(e.is.group) && !is_whole_site(e.is.id))
            e.absent.reset();
        else if (!e.absent) e.absent = now.mono;
    }
    review_redetection(report);
    std::erase_if(open_, [&](auto& item) {
        const Entry& e = item.second;
        if (!e.absent || restored_ || now.mono - *e.absent < settles) return false;
        out.store = true;
        if (!e.is.announced) return true;
        StoredIncident& last =
            out.events.emplace_back(Event{Event::Kind::ended, e.is, e.is.page.has_value()}).incident;
        last.ended = now.wall_at(*e.absent);
        last.failing = last.waiting = last.next = {};
        return true;
    });
    report.redetecting = restored_.has_value();
    report.pages.clear();
    for (const auto& [uid, e] : open_) {
        if (!e.is.page) continue;
        IncidentPage& page = report.pages.emplace_back(*e.is.page);
        const auto view = views.find(uid);
        page.text = view == views.end() ? e.is.text : view->second.lead->text;
        page.outcome = view == views.end() ? e.is.outcome : view->second.outcome();
    }
    return out;
}

bool IncidentTracker::waits() const {
    return restored_ ||
           std::ranges::any_of(open_, [](const auto& e) { return e.second.unreported || e.second.absent; });
}

std::vector<StoredIncident> IncidentTracker::stored() const {
    std::vector<StoredIncident> all;
    all.reserve(open_.size());
    for (const auto& [uid, e] : open_) all.push_back(e.is);
    return all;
}

std::string_view to_string(IncidentTracker::Event::Kind kind) {
    using enum IncidentTracker::Event::Kind;
    return kind == began ? "began" : kind == changed ? "changed" : "ended";
}

} // namespace fairway::policies
