#include "policies/incidents/incident_tracker.hpp"

#include "policies/incidents/alarm_book.hpp"
#include "policies/incidents/page_text.hpp"
#include "policies/incidents/switch_notes.hpp"
#include "policies/timeouts.hpp"

#include <algorithm>
#include <utility>

namespace fairway::policies {

namespace {

using namespace std::literals;

/// Unreachable targets may be the first of a dying site, so their warning waits longer for the others.
constexpr Duration dying_site_settles = 10s;
/// A critical page becomes a warning after this time, so that Alertmanager's reminders wake nobody.
constexpr Duration calms_down = 1h;

template<class T> bool is_whole_site(const T& incident) { return incident.kind == IncidentKind::datacenter; }

/// Its alarm lasts for a day, and must not keep another incident open.
template<class T> bool is_of_lost_writes(const T& incident) {
    return incident.group == "alarm-" + alarm_name(AlarmId::lost_writes);
}

bool is_recent(const std::optional<Instant>& t, Instant now) {
    return t && now - *t < IncidentTracker::absorbs;
}

/// A page that a node has sent while it was alone ends when it has rejoined, unless the page of the cluster
/// covers it on the pager. Its end would then only repeat that one.
bool is_resolved_by_return(const IncidentPage& earlier, const IncidentPage& current) {
    return earlier.instance.empty() &&
           (earlier.group != current.group || earlier.severity > current.severity);
}

/// The key of Sighting::urgent that reports the switch.
std::string key_of(const SwitchNote& n) {
    return n.service + " switched " + n.id + " " + fairway::to_string(n.at);
}

/// "20261120-154307" of 2026-11-20T15:43:07.120Z.
std::string uid_stamp(WallTime t) {
    std::string stamp;
    for (const char c : fairway::to_string(t).substr(0, 19))
        if (c != '-' && c != ':') stamp += c == 'T' ? '-' : c;
    return stamp;
}

/// The incident ids of the targets that fail in a datacenter with an unplanned failure. An endpoint has only
/// one cause at a time, so these may be missing from the report.
std::set<std::string> failing_targets(const Report& r) {
    std::set<std::string> sites, ids;
    for (const Incident& cause : r.incidents)
        if (cause.kind == IncidentKind::check && !cause.planned) sites.insert(cause.datacenter);
    for (const MemberReport& m : r.members) {
        const bool fails = m.verdict == Readiness::unready || m.requirements == Readiness::unready;
        if (fails && !m.recovers && !m.cold && sites.contains(m.datacenter))
            ids.insert(incident_id(IncidentKind::check, m.check + "-" + m.target));
    }
    return ids;
}

} // namespace

/// The switches of one report that no operator asked for, by service.
struct IncidentTracker::Switches {
    std::map<std::string_view, SwitchNote> just_ended;
    std::set<std::string_view> at_work;

    explicit Switches(const Report& r) {
        for (const ServiceReport& s : r.services) {
            if (s.running && !s.running->origin.requested() && !s.running->waits()) at_work.insert(s.name);
            if (auto note = unrequested_switch(s); note && r.at.wall - note->at < absorbs)
                just_ended.emplace(s.name, std::move(*note));
        }
    }
};

/// The causes of one stored incident in one report, taken together.
struct IncidentTracker::View {
    const Incident* lead = nullptr;    ///< the dead datacenter, or else the worst cause
    const Incident* in_site = nullptr; ///< the worst unplanned cause that belongs to a datacenter
    Severity severity = Severity::info;
    bool planned = true, unreachable = false, pages = false, ending = true, own = true;
    std::set<std::string> services, failing, waiting;
    std::vector<std::string> next;
    std::set<std::string> switched; ///< the keys of `seen.urgent` that report switches
    Sighting seen{.level = Sighting::Level::quiet};

    void add(const Incident& i) {
        const bool follows = i.follows == Incident::Follows::loss;
        if (!lead || is_whole_site(i) || (lead->follows == Incident::Follows::loss && !follows)) lead = &i;
        if (!in_site && !i.planned && i.in_site) in_site = &i;
        severity = std::max(severity, i.severity);
        planned = planned && i.planned;
        unreachable = unreachable || i.unreachable;
        own = own && i.own;
        if (!i.planned && !i.quiet && i.severity > Severity::info) {
            pages = true;
            ending = ending && (i.ending || i.follows == Incident::Follows::service);
        }
        services.insert(i.services.begin(), i.services.end());
        failing.insert(i.failing.begin(), i.failing.end());
        waiting.insert(i.waiting.begin(), i.waiting.end());
        next.insert(next.end(), i.next.begin(), i.next.end());
        seen.causes.insert(i.id);
        seen.urgent.insert(i.urgent.begin(), i.urgent.end());
        seen.site_down = seen.site_down || is_whole_site(i);
        seen.node_lost = seen.node_lost || i.node_lost;
        if (pages)
            seen.level =
                severity == Severity::critical ? Sighting::Level::critical : Sighting::Level::warning;
    }

    /// Does not depend on which cause came first, because that differs between name servers.
    const std::string& group() const { return (in_site && !is_whole_site(*lead) ? in_site : lead)->group; }

    /// Only the recovery is left, and what follows from the failure until then.
    bool is_ending() const { return ending && lead->ending && severity < Severity::critical; }

    std::string outcome() const {
        const std::size_t causes = seen.causes.size();
        if (causes == 1 || services.empty()) return lead->outcome;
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
                           (pages ? " pages" : "") + (lead->ending ? " ending " : " ") + outcome();
        for (const std::string& key : seen.urgent) text += " " + key;
        for (const std::string& command : next) text += " " + command;
        return text + std::to_string(services.size());
    }

    /// Whether the page is more severe than the incident has been for long enough.
    bool calms(const Entry& e, Instant now) const {
        return e.is.page && e.is.page->severity > severity &&
               now - e.critical >= (lead->of_delivery ? settles : calms_down);
    }
};

IncidentTracker::IncidentTracker(std::vector<StoredIncident> open, Instant now)
    : started_(now), joined_(now), regrouped_(now) {
    for (StoredIncident& stored : open) {
        Entry e{.is = std::move(stored), .grown = now, .critical = now};
        remember(e, {.causes = e.is.causes, .urgent = e.is.paged, .site_down = is_whole_site(e.is)}, now);
        e.confirmed = !e.is.shared;
        const std::string uid = e.is.uid;
        open_.emplace(uid, std::move(e));
        restored_ = now;
    }
}

void IncidentTracker::remember(Entry& e, const Sighting& seen, Instant now) {
    for (const std::string& id : seen.causes) e.causes_seen[id] = now;
    for (const std::string& key : seen.urgent) e.urgent_seen[key] = now;
    if (seen.site_down) e.site_down = now;
    if (seen.node_lost) e.node_lost = now;
    if (seen.level == Sighting::Level::critical) e.critical = now;
}

/// The incident that a cause continues or joins, or null.
IncidentTracker::Entry* IncidentTracker::entry_of(const Incident& cause, Instant now) {
    const bool shared = membership_.nodes > 1 && !cause.own;
    // A node that is cut off warns of what it no longer sees, such as the standby of a database.
    const bool unseen = shared && is_apart() && !cause.planned && !cause.in_site && !cause.node_lost &&
                        cause.severity < Severity::critical;
    Entry* const loss = cause.follows == Incident::Follows::loss || unseen ? entry_of_loss(now) : nullptr;
    Entry *related = nullptr, *of_service = nullptr;
    for (auto& [uid, e] : open_) {
        if (e.causes_seen.contains(cause.id)) return loss && !e.is.announced ? loss : &e;
        if (related || e.is.planned != cause.planned || e.is.shared != shared) continue;
        if (is_of_lost_writes(e.is) != is_of_lost_writes(cause)) continue;
        const bool together = !e.is.announced && !e.site_down && !is_whole_site(cause);
        const bool consequence = cause.follows == Incident::Follows::service && (e.is.page || e.site_down);
        const auto affects = [&is = e.is](const std::string& service) {
            return is.services.contains(service);
        };
        // A consequence stays with a page, although a node that has just started sees another fault briefly.
        const bool is_placed =
            cause.follows == Incident::Follows::service && of_service && of_service->is.page;
        const bool joins = consequence || (together && !is_placed);
        if (joins && std::ranges::any_of(cause.services, affects)) of_service = &e;
        if (e.is.group != cause.group) continue;
        const bool dying = cause.unreachable && now - e.grown < absorbs;
        const bool returns = (cause.ending && (e.is.page || is_recent(e.node_lost, now))) ||
                             !e.is.switches.empty() || (cause.kind == IncidentKind::unsteady && e.is.page);
        if (!e.is.announced || dying || returns || is_recent(e.site_down, now)) related = &e;
    }
    return related ? related : loss ? loss : of_service;
}

IncidentTracker::Entry& IncidentTracker::open(const Incident& cause, Now now) {
    // Each node has its own numbers.
    const auto next_uid = [&] {
        return uid_stamp(previous_step_.value_or(now.wall)) + "-" +
               std::to_string(opened_++ * membership_.nodes + membership_.self + 1);
    };
    std::string uid = next_uid();
    while (open_.contains(uid)) uid = next_uid();
    Entry& e = open_[uid];
    e.is = {.uid = uid,
            .id = cause.id,
            .group = cause.group,
            .datacenter = cause.datacenter,
            .planned = cause.planned,
            .text = cause.text,
            .since = cause.patient ? now.wall : now.wall_at(cause.since),
            .kind = cause.kind,
            .shared = membership_.nodes > 1 && !cause.own};
    return e;
}

void IncidentTracker::absorb(Entry& e, const Incident& cause, Now now) {
    if (is_whole_site(cause)) e.site_down = now.mono;
    if (cause.node_lost) e.node_lost = now.mono;
    const bool same_outage =
        is_recent(e.site_down, now.mono) || (cause.unreachable && now.mono - e.grown < absorbs);
    if (e.is.causes.insert(cause.id).second) e.grown = now.mono;
    e.causes_seen[cause.id] = now.mono;
    for (const std::string& service : cause.services) {
        if (!e.is.services.insert(service).second) continue;
        e.grown = now.mono;
        e.spread = e.spread || !(same_outage || cause.ending);
    }
}

/// Adds the switches that have just left the failed site, and returns whether one is new. They are reported
/// together, when no other is at work.
bool IncidentTracker::note_switches(Entry& e, View* view, const Switches& switches, Now now) {
    const std::size_t known = e.is.switches.size();
    for (const auto& [service, note] : switches.just_ended) {
        if (e.is.planned || !e.is.services.contains(note.service) || note.at < e.is.since) continue;
        const bool was_down = std::ranges::binary_search(e.is.failing, note.service);
        if (was_down || (view && e.is.group == "site-" + note.from)) e.is.switches.insert(note);
    }
    const auto is_affected = [&](std::string_view service) {
        return e.is.services.contains(std::string(service));
    };
    const bool complete = std::ranges::none_of(switches.at_work, is_affected);
    for (const SwitchNote& note : view ? e.is.switches : std::set<SwitchNote>()) {
        const std::string key = key_of(note);
        const bool due = complete || now.wall - note.at >= absorbs;
        if (due || e.is.paged.contains(key)) view->seen.urgent.insert(key), view->switched.insert(key);
    }
    return e.is.switches.size() > known;
}

IncidentTracker::Views IncidentTracker::assign(Report& report, Changes& out) {
    // What follows from a lost node comes last, so that it finds that incident.
    for (const bool follows : {false, true})
        for (Incident& cause : report.incidents) {
            if ((cause.follows == Incident::Follows::loss) != follows) continue;
            Entry* known = entry_of(cause, report.at.mono);
            out.store = out.store || !known;
            Entry& e = known ? *known : open(cause, report.at);
            absorb(e, cause, report.at);
            cause.uid = e.is.uid;
            if (cause.patient) cause.quiet = report.at.wall - e.is.since < patience;
        }
    Views views;
    for (const Incident& cause : report.incidents) views[cause.uid].add(cause);
    return views;
}

/// Whether the incident differs from its last event, and has settled or cannot wait any longer.
bool IncidentTracker::is_due(Entry& e, const View& view, Instant now) const {
    if (std::string state = view.digest(); state != e.state) {
        e.state = std::move(state);
        e.changed = now;
    }
    const bool urgent = !std::ranges::includes(e.is.paged, view.seen.urgent);
    if (!urgent) e.urgent_since.reset();
    else if (!e.urgent_since) e.urgent_since = now;
    if (!urgent && !e.spread && e.state == e.reported) {
        e.unreported.reset();
        return false;
    }
    if (!e.unreported) e.unreported = now;
    if (view.pages && delays_page(e, now)) return false;
    if (urgent) {
        const bool further = e.is.page && e.is.page->severity == Severity::critical &&
                             std::ranges::includes(e.is.waiting, view.waiting);
        return now - e.changed >= settles ||
               now - *e.urgent_since >= (further ? further_limit : urgent_limit);
    }
    if (restored_ && e.is.announced) return false;
    // The cause of a consequence, such as the lag of a standby, may take longer to show.
    const bool awaits_cause = view.lead->follows == Incident::Follows::service && !e.is.announced;
    if (awaits_cause && now - *e.unreported < further_limit) return false;
    const bool may_be_dying = view.unreachable && !is_whole_site(*view.lead) && !e.is.page;
    return now - e.changed >= (may_be_dying ? dying_site_settles : settles) ||
           now - *e.unreported >= warning_limit;
}

/// Begins, withdraws or revises the page. Returns whether the pager is notified.
bool IncidentTracker::revise_page(Entry& e, const View& view, Now now) const {
    std::optional<IncidentPage>& page = e.is.page;
    const bool spread = std::exchange(e.spread, false);
    std::vector<std::string> news;
    std::ranges::set_difference(view.seen.urgent, e.is.paged, std::back_inserter(news));
    const bool urgent = !news.empty();
    const bool only_switches = urgent && std::ranges::includes(view.switched, news);
    e.is.paged.insert(view.seen.urgent.begin(), view.seen.urgent.end());
    if (!view.pages)
        return level_elsewhere(e) < Sighting::Level::warning && std::exchange(page, std::nullopt).has_value();
    if (view.is_ending() && !only_switches && !view.calms(e, now.mono)) return false;
    const bool whole_site = page && is_whole_site(*view.lead) && !is_whole_site(*page) &&
                            view.lead->follows == Incident::Follows::nothing && e.is.switches.empty();
    if (page && !urgent && !spread && !view.calms(e, now.mono) && view.severity <= page->severity &&
        !(whole_site && page->severity < Severity::critical))
        return false;
    e.decided_alone = !e.confirmed;
    const bool update = page && only_switches && view.severity <= page->severity;
    page = {.uid = e.is.uid,
            .id = e.is.id,
            .group = e.is.group,
            .datacenter = e.is.datacenter,
            .service = view.services.size() == 1 ? *view.services.begin() : "",
            .severity = view.severity,
            .revision = page ? page->revision + 1 : 1,
            .since = now.wall,
            .kind = e.is.kind,
            .instance = e.is.shared && e.confirmed ? membership_.cluster : "",
            .update = update};
    return true;
}

void IncidentTracker::advance(Entry& e, const View& view, Now now, Changes& out) const {
    if (!e.is.page) e.is.group = view.group();
    const auto is_old = [&](const auto& seen) { return now.mono - seen.second >= absorbs; };
    std::erase_if(e.causes_seen, is_old);
    std::erase_if(e.urgent_seen, is_old);
    std::erase_if(e.is.paged, [&](const std::string& key) { return !e.urgent_seen.contains(key); });
    const bool unwanted = e.is.page && !view.pages && level_elsewhere(e) < Sighting::Level::warning;
    const bool withdrawn = !e.is.page && view.pages && !view.is_ending();
    if (unwanted || withdrawn || (view.pages && view.calms(e, now.mono))) e.reported.clear();
    if (!is_due(e, view, now.mono)) return;

    // The loss of a site stays the cause while the site recovers.
    const bool of_site = e.is.announced && is_whole_site(e.is);
    const bool recovers = of_site && (view.lead->ending || !is_whole_site(*view.lead));
    const std::string text = recovers ? e.is.text : view.lead->text;
    const std::string outcome = recovers && view.seen.urgent == view.switched ? e.is.outcome : view.outcome();
    const bool same = e.is.outcome == outcome && e.is.next == view.next && e.is.text == text &&
                      e.is.planned == view.planned && e.is.severity >= view.severity;
    if (!of_site) {
        e.is.id = view.lead->id;
        e.is.kind = view.lead->kind;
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
    if (revised) ++e.is.page_version;
    const bool began = !std::exchange(e.is.announced, true);
    if (began || revised || !same) {
        ++e.is.version;
        out.events.push_back({began ? Event::Kind::began : Event::Kind::changed, e.is, revised || e.is.page});
    }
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

void IncidentTracker::end_absent(Now now, Changes& out) {
    std::erase_if(open_, [&](auto& item) {
        const Entry& e = item.second;
        if (!e.absent || restored_ || now.mono - *e.absent < settles || awaits_cluster(e, now.mono))
            return false;
        out.store = true;
        if (!e.is.announced) return true;
        StoredIncident& last =
            out.events.emplace_back(Event{Event::Kind::ended, e.is, e.is.page.has_value()}).incident;
        last.ended = now.wall_at(*e.absent);
        last.failing = last.waiting = last.next = {};
        if (e.is.shared && e.confirmed) keep_end(last, now.mono);
        return true;
    });
}

void IncidentTracker::list_pages(Report& report, const Views& views) const {
    report.redetecting = restored_.has_value();
    report.pages.clear();
    for (const auto& [uid, e] : open_) {
        if (!e.is.page) continue;
        IncidentPage page = *e.is.page;
        const auto found = views.find(uid);
        const View* view = found == views.end() ? nullptr : &found->second;
        page.text = view ? view->lead->text : e.is.text;
        page.outcome = view ? view->outcome() : e.is.outcome;
        page.shared = e.is.shared;
        page.switches = e.is.switches;
        page.outdated = view && !std::ranges::includes(e.is.paged, view->seen.urgent);
        for (const SwitchNote& note : e.is.switches) page.outdated |= !e.is.paged.contains(key_of(note));
        page.delivery = delivery_of(e);
        if (e.of_delivery && page.delivery == IncidentPage::Delivery::always)
            page.delivery = IncidentPage::Delivery::when_steady;
        page.borrowed = better_text(e);
        report.pages.push_back(page);
        for (IncidentPage earlier : e.replaced) {
            if (is_resolved_by_return(earlier, page)) continue;
            earlier.text = page.text;
            earlier.shared = true;
            earlier.delivery = IncidentPage::Delivery::if_delivered;
            report.pages.push_back(std::move(earlier));
        }
    }
}

IncidentTracker::Changes IncidentTracker::update(Report& report) {
    const Now now = report.at;
    Changes out = std::exchange(heard_, {});
    Views views = assign(report, out);
    const Switches switches(report);
    std::set<std::string> dead_sites;
    for (const Incident& cause : report.incidents)
        if (is_whole_site(cause)) dead_sites.insert(cause.group);
    const std::set<std::string> targets = open_.empty() ? std::set<std::string>() : failing_targets(report);
    for (auto& [uid, e] : open_) {
        const auto found = views.find(uid);
        View* view = found == views.end() ? nullptr : &found->second;
        out.store = note_switches(e, view, switches, now) || out.store;
        // An earlier failure in a site is only hidden while the whole site, or another target there, is down.
        const bool is_in_dead_site = dead_sites.contains(e.is.group) && !is_whole_site(e.is);
        const bool hidden = e.is.announced && (is_in_dead_site || targets.contains(e.is.id));
        // The other nodes have to wait for what only this node can detect again.
        const bool awaited = restored_ && now.mono - *restored_ < first_verdicts;
        e.own =
            view ? view->seen : Sighting{hidden || awaited ? Sighting::Level::quiet : Sighting::Level::none};
        if (view) e.of_delivery = view->lead->of_delivery;
        if (view && !e.is.announced) e.is.shared = membership_.nodes > 1 && !view->own;
        remember(e, e.own, now.mono);
        review_sharing(e, now.mono);
        if (view) advance(e, *view, now, out);
        if (view || hidden || level_elsewhere(e) != Sighting::Level::none) e.absent.reset();
        else if (!e.absent) e.absent = now.mono;
    }
    review_redetection(report);
    end_absent(now, out);
    list_pages(report, views);
    for (auto& [uid, text] : membership_.nodes > 1 ? page_texts(report) : std::map<std::string, PageText>())
        if (const auto e = open_.find(uid);
            e != open_.end() && views.contains(uid) && !better_text(e->second))
            e->second.own.text = std::move(text);
    idle(now);
    return out;
}

void IncidentTracker::annotate(Report& report) const {
    IncidentTracker ahead = *this;
    Changes ignored;
    Views views = ahead.assign(report, ignored);
    const Switches switches(report);
    for (auto& [uid, view] : views) note_switches(ahead.open_.at(uid), &view, switches, report.at);
    ahead.list_pages(report, views);
}

void IncidentTracker::backdate(Report& report) const {
    const Now now = report.at;
    std::map<std::string_view, const StoredIncident*> began;
    for (const auto& [uid, e] : open_)
        if (now.at(e.is.since) < started_) began.emplace(e.is.id, &e.is);
    if (began.empty()) return;
    const auto is_first_verdict = [&](Instant t) {
        return t >= started_ && t - started_ < AlarmBook::redetection;
    };
    std::map<std::pair<std::string_view, std::string_view>, Instant> endpoints;
    for (MemberReport& m : report.members) {
        const bool is_down = m.verdict == Readiness::unready;
        if ((!is_down && m.requirements != Readiness::unready) || !is_first_verdict(m.failing_since))
            continue;
        auto found = began.find(incident_id(IncidentKind::check, m.check + "-" + m.target));
        if (found == began.end() && is_down)
            found = began.find(incident_id(IncidentKind::datacenter, m.datacenter));
        const auto was_affected = [&](const std::string& name) {
            return found->second->services.contains(name);
        };
        if (found == began.end() || std::ranges::none_of(m.services, was_affected)) continue;
        m.since = m.failing_since = m.first_failed = now.at(found->second->since);
        for (const std::string& service : m.services) endpoints.try_emplace({service, m.datacenter}, m.since);
    }
    for (ServiceReport& s : report.services)
        for (EndpointReport& e : s.endpoints)
            if (const auto found = endpoints.find({s.name, e.datacenter});
                found != endpoints.end() && !e.fit && !e.excluded)
                e.since = std::min(e.since, found->second);
    // An outage began with the failure of its datacenter, or of the last one that was left.
    std::map<std::string_view, const ServiceReport*> services;
    for (Alarm& a : report.alarms) {
        if (!is_of_class(a, alarm_class::outage) || !is_first_verdict(a.since)) continue;
        if (services.empty())
            for (const ServiceReport& s : report.services) services.emplace(s.name, &s);
        const auto found = services.find(a.service);
        if (found == services.end()) continue;
        const ServiceReport& s = *found->second;
        std::optional<Instant> latest;
        for (const EndpointReport& e : s.endpoints)
            if (!e.excluded && (!s.followed || s.followed->datacenter == e.datacenter))
                latest = std::max(latest, std::optional(e.fit ? a.since : e.since));
        if (latest && *latest < started_) a.since = *latest;
    }
}

bool IncidentTracker::waits() const {
    return restored_ || heard_.store || std::ranges::any_of(open_, [](const auto& item) {
               return item.second.unreported || item.second.absent || !item.second.confirmed;
           });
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
