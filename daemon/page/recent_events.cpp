// The journal on the status page: the timeline, and the recent events of the overview.
#include "config/counted.hpp"
#include "config/sentence.hpp"
#include "daemon/json/value.hpp"
#include "daemon/page/status.hpp"
#include "daemon/page/switch_events.hpp"
#include "policies/incidents/moments.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <span>

namespace fairway::daemon::page {

using namespace policies;

namespace {

std::string who(const JournalEntry& e) { return e.who.empty() ? e.from : e.who; }

/// The id of an event, in words.
std::string event_title(std::string what) {
    if (what == "member-up") return "check healthy";
    if (what == "member-down") return "check unhealthy";
    if (what == "endpoint-fit") return "endpoint healthy";
    if (what == "endpoint-unfit") return "endpoint unhealthy";
    if (what == "stale-claim" || what == "two-primaries") return "split brain";
    if (what.ends_with("-over") && what != "handed-over")
        what = event_title(what.substr(0, what.rfind('-'))) + " resolved";
    std::ranges::replace(what, '-', ' ');
    return what;
}

/// "shop: failover east to west" and why.
std::string told(const JournalLine& l) {
    const JournalEntry& e = l.entry;
    const auto record = JsonValue::parse(e.record).value_or(JsonValue()),
               result = JsonValue::parse(e.result).value_or(JsonValue());
    // The datacenter of a hook is the target of its switch, but these hooks act on the old primary.
    const bool is_hook = e.kind == JournalEntry::Kind::hook;
    const bool at_source = is_hook && (e.what == "fence" || e.what == "unfence" || e.what == "rejoin");
    const std::string site = at_source ? record.text("from") : e.datacenter;
    const char* relation = is_hook && !at_source ? ", target " : " in ";
    std::string text = "<strong>" + escape(event_title(e.what)) + "</strong> " + link("service", e.service) +
                       (e.service.empty() || site.empty() ? "" : relation) + link("datacenter", site);
    if (e.kind == JournalEntry::Kind::transition) {
        if (e.service.empty() && !record.text("subject").empty())
            text += ": " + escape(record.text("subject"));
        const std::string from = record.text("from"), to = record.text("to");
        const bool in_title = to == "fit" || to == "unfit" || to == "up" || to == "down";
        if ((!from.empty() || !to.empty()) && !in_title)
            text += ", " + escape(from.empty() ? "-" : from) + " → " + escape(to.empty() ? "-" : to);
        return text + "<br><span class=\"note\">" + message(as_sentence(record.text("reason"))) + "</span>";
    }
    const bool ok = result.flag("accepted") || result.flag("ok");
    const std::string said = record.flag("dry_run") && ok         ? "Dry run."
                             : e.kind == JournalEntry::Kind::hook ? result.text("detail")
                                                                  : result.text("message");
    return text + (who(e).empty() ? "" : " by " + escape(who(e))) +
           (ok ? "" : ": <strong>refused or failed</strong>") + "<br><span class=\"note\">" + escape(said) +
           "</span>";
}

Severity severity_of(const JournalEntry& e) {
    const std::string said = JsonValue::parse(e.record).value_or(JsonValue()).text("severity");
    return said == "critical" ? Severity::critical : said == "warning" ? Severity::warning : Severity::info;
}

std::vector<HistoryEntry> entries_of(const Facts& f, std::span<const std::size_t> lines) {
    std::vector<HistoryEntry> all;
    for (const std::size_t line : lines) {
        const JournalEntry& e = f.history[line].entry;
        if (e.kind == JournalEntry::Kind::transition)
            all.push_back({e.at, e.what, e.service, e.datacenter, severity_of(e)});
        else all.push_back({.at = e.at});
    }
    return all;
}

std::string stamped(const JournalEntry& e, std::string_view kind, const std::string& html) {
    const std::string stamp = to_string(e.at);
    return "<li class=\"" + std::string(kind) + "\"><time datetime=\"" + stamp + "\">" +
           stamp.substr(0, 19).replace(10, 1, " ") + "</time><div>" + html + "</div></li>";
}

/// These lines of the history, folded. `oldest` identifies the list while it grows.
std::string folded_lines(const Facts& f, std::span<const std::size_t> lines, const JournalLine& oldest,
                         const std::string& summary) {
    constexpr std::size_t most = 50;
    std::string each;
    for (const std::size_t line : lines.first(std::min(lines.size(), most)))
        each += "<li>" + told(f.history[line]) + "</li>";
    if (lines.size() > most) each += "<li>and " + std::to_string(lines.size() - most) + " more</li>";
    return "<details data-key=\"" + std::to_string(oldest.number) + "\"><summary>" + summary +
           "</summary><ul>" + each + "</ul></details>";
}

/// What happened together is one line, which unfolds.
std::string moment_item(const Facts& f, const Moment& m, std::span<const std::size_t> lines) {
    const JournalLine& oldest = f.history[lines.back()];
    const bool done = oldest.entry.kind != JournalEntry::Kind::transition;
    if (m.text.empty())
        return stamped(oldest.entry, done ? "done" : to_string(severity_of(oldest.entry)), told(oldest));
    const bool cut = f.history_goes_on && lines.back() + 1 == f.history.size();
    return stamped(oldest.entry, to_string(m.severity),
                   "<strong>" + std::string(cut ? "at least " : "") + escape(m.text) + "</strong>" +
                       folded_lines(f, lines, oldest, counted(m.count, "change")));
}

/// The state at its latest line, which on an older page of the timeline is not the present one.
std::string switch_title(const SwitchEvents& w) {
    switch (w.state) {
    case SwitchEvents::State::running: return "switch started";
    case SwitchEvents::State::waiting: return "switch waiting for approval";
    case SwitchEvents::State::completed:
        return w.problem.empty() ? "switch completed" : "switch completed after an error";
    case SwitchEvents::State::cancelled: return "switch ended early";
    case SwitchEvents::State::ended_elsewhere: break;
    }
    return "switch ended on another name server";
}

std::string switch_item(const Facts& f, const SwitchEvents& w) {
    Severity worst = Severity::info;
    for (const std::size_t line : w.lines) worst = std::max(worst, severity_of(f.history[line].entry));
    std::string html = "<strong>" + switch_title(w) + "</strong> " + link("service", w.service);
    if (!w.to.empty()) html += ", " + link("datacenter", w.from) + " → " + link("datacenter", w.to);
    std::string note = as_sentence(w.cause);
    add_sentence(note, w.problem);
    if (!note.empty()) html += "<br><span class=\"note\">" + escape(note) + "</span>";
    html += folded_lines(f, w.lines, f.history[w.lines.front()], counted(w.lines.size(), "event"));
    return stamped(f.history[w.lines.back()].entry, to_string(worst), html);
}

/// The entries of the timeline, by the line of the history whose time they show.
std::map<std::size_t, std::string> timeline_items(const Facts& f, bool each) {
    std::map<std::size_t, std::string> items;
    std::set<std::size_t> of_switches;
    for (const SwitchEvents& w : switches_in(f.history)) {
        items[w.lines.back()] = switch_item(f, w);
        of_switches.insert(w.lines.begin(), w.lines.end());
    }
    std::vector<std::size_t> others;
    for (std::size_t line = 0; line < f.history.size(); ++line)
        if (!of_switches.contains(line)) others.push_back(line);
    const auto entries = each ? std::vector<HistoryEntry>(others.size()) : entries_of(f, others);
    for (const Moment& m : moments_of(entries)) {
        const auto lines = std::span(others).subspan(m.first, m.count);
        items[lines.back()] = moment_item(f, m, lines);
    }
    return items;
}

/// The events of the overview with their times.
using DatedItems = std::multimap<WallTime, std::string, std::greater<>>;

/// An incident keeps the text of its worst state. Planned work has the entry of its command.
void add_incidents(DatedItems& items, const Facts& f) {
    std::set<std::string> shown;
    for (const JournalLine& line : f.incidents) {
        const JsonValue incident = JsonValue::parse(line.entry.record).value_or(JsonValue());
        const std::string severity = incident.text("severity"), ended = incident.text("ended");
        if (!shown.insert(incident.text("uid")).second || incident.flag("planned") || severity == "info")
            continue;
        const auto is_first = [&](const JournalLine& other) {
            return other.entry.what == "began" &&
                   other.entry.record.find('"' + incident.text("uid") + '"') != std::string::npos;
        };
        const auto first = std::ranges::find_if(f.incidents, is_first);
        const JournalEntry& began = first == f.incidents.end() ? line.entry : first->entry;
        std::string note = JsonValue::parse(began.record).value_or(JsonValue()).text("text");
        if (!ended.empty()) add_sentence(note, "it ended at " + ended.substr(11, 8) + " UTC");
        const std::string title = ended.empty() ? "incident open" : "incident resolved";
        items.emplace(began.at, stamped(began, ended.empty() ? severity : "done",
                                        "<strong>" + title + "</strong> " +
                                            link("datacenter", incident.text("datacenter")) +
                                            "<br><span class=\"note\">" + escape(note) + "</span>"));
    }
}

/// A service without hooks changes its datacenter without a switch. Those that do so together are one entry.
void add_moves(DatedItems& items, const Facts& f) {
    std::vector<std::size_t> moves;
    for (std::size_t line = 0; line < f.history.size(); ++line)
        if (const JournalEntry& e = f.history[line].entry;
            e.kind == JournalEntry::Kind::transition && (e.what == "failover" || e.what == "failback"))
            moves.push_back(line);
    for (const Moment& m : moments_of(entries_of(f, moves))) {
        const auto lines = std::span(moves).subspan(m.first, m.count);
        items.emplace(f.history[lines.back()].entry.at, moment_item(f, m, lines));
    }
}

void add_switches_and_commands(DatedItems& items, const Facts& f) {
    std::set<std::size_t> of_switches;
    for (const SwitchEvents& w : switches_in(f.history)) {
        items.emplace(f.history[w.lines.back()].entry.at, switch_item(f, w));
        of_switches.insert(w.lines.begin(), w.lines.end());
    }
    for (std::size_t line = 0; line < f.history.size(); ++line) {
        const JournalEntry& e = f.history[line].entry;
        const bool is_command = e.kind == JournalEntry::Kind::command || e.kind == JournalEntry::Kind::reload;
        if (!is_command || of_switches.contains(line)) continue;
        if (!JsonValue::parse(e.record).value_or(JsonValue()).flag("dry_run"))
            items.emplace(e.at, stamped(e, "done", told(f.history[line])));
    }
}

std::string event_list(const Facts& f, const std::string& items) {
    const std::string none = f.history_problem.empty() ? "No events." : escape(f.history_problem);
    return items.empty() ? "<p class=\"note\">" + none + "</p>" : "<ol class=\"timeline\">" + items + "</ol>";
}

} // namespace

std::string moments(const Facts& f, std::string_view title, std::size_t most, bool each) {
    std::string items;
    auto all = timeline_items(f, each);
    while (all.size() > most) all.erase(std::prev(all.end()));
    for (const auto& [line, item] : all) items += item;
    return section("timeline", title, event_list(f, items));
}

std::string recent_events(const Facts& f) {
    constexpr std::size_t most = 15;
    DatedItems all;
    add_moves(all, f);
    add_switches_and_commands(all, f);
    add_incidents(all, f);
    while (all.size() > most) all.erase(std::prev(all.end()));
    std::string items;
    for (const auto& [at, item] : all) items += item;
    return section("timeline", "Recent events",
                   event_list(f, items) +
                       R"(<p class="note">The <a href="/timeline">timeline</a> has all events.</p>)");
}

} // namespace fairway::daemon::page
