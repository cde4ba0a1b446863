// The timeline: incidents, switches and commands. The recent events of the other pages are its first entries.
#include "config/counted.hpp"
#include "config/title.hpp"
#include "daemon/page/status.hpp"

#include <algorithm>
#include <set>

namespace fairway::daemon::page {

using namespace policies;

namespace {

/// An end may be missing from the journal, so only the report can tell that something continues.
bool continues(const Event& e, const Report& report) {
    if (e.kind == Event::Kind::incident)
        return std::ranges::count(report.incidents, e.subject, &Incident::uid) > 0;
    if (e.kind == Event::Kind::command)
        return std::ranges::count(report.overrides, e.subject, &Override::id) > 0;
    const auto runs = [&](const ServiceReport& s) { return s.running && s.running->id == e.subject; };
    return !e.subject.empty() && std::ranges::any_of(report.services, runs);
}

std::string event_duration(const Event& e, const Report& report) {
    if (e.similar > 0 || e.ended == e.since) return "";
    const bool is_override = e.kind == Event::Kind::command;
    if (e.ended) {
        const char* verb = is_override                       ? "in force for "
                           : e.kind == Event::Kind::incident ? "lasted "
                                                             : "took ";
        return verb + length(*e.ended - e.since);
    }
    if (!continues(e, report)) return "";
    return (is_override ? "in force for " : "open for ") + length(report.at.wall - e.since) + " so far";
}

std::string team_of(const Report& report, const std::string& service) {
    const auto found =
        std::ranges::find_if(report.services, [&](const ServiceReport& s) { return means(service, s.name); });
    return service.empty() || found == report.services.end() || found->team.empty()
               ? ""
               : " (team " + escape(found->team) + ")";
}

std::string event_object(const Event& e, const Report& report) {
    std::string html = e.similar > 0           ? counted(e.similar + 1, "service")
                       : e.services.size() > 1 ? counted(e.services.size(), "service")
                                               : link("service", e.service) + team_of(report, e.service);
    if (!e.from.empty() && !e.to.empty())
        return html + (html.empty() ? "" : ", ") + link("datacenter", e.from) + " → " +
               link("datacenter", e.to);
    if (e.datacenter.empty()) return html;
    if (e.kind == Event::Kind::incident)
        return "in " + link("datacenter", e.datacenter) + (html.empty() ? "" : ": ") + html;
    const bool is_target = e.kind == Event::Kind::command && (e.title == "switch" || e.title == "failover");
    return html + (html.empty() ? "" : is_target ? " to " : " in ") + link("datacenter", e.datacenter);
}

std::string event_operator(const Event& e) {
    if (e.kind != Event::Kind::command)
        return e.who.empty() ? "" : (e.approved ? ", approved by " : ", requested by ") + escape(e.who);
    if (e.who.empty()) return e.origin.empty() ? "" : " by " + escape(e.origin);
    // Only the command of another node says where it was given, because that is not this page's node.
    const bool is_of_peer = e.origin.find(" on ") != std::string::npos;
    return " by " + escape(e.who) + (is_of_peer ? " (" + escape(e.origin) + ")" : "");
}

/// live.js requests the lines of an entry when it is opened. Without JavaScript, the link does.
std::string event_details(const Facts& f, const Event& e) {
    if (e.similar > 0) {
        const char* kind = e.kind == Event::Kind::incident  ? "incident"
                           : e.kind == Event::Kind::command ? "command"
                                                            : "switch";
        return "<br><a href=\"" + url("/timeline", {{"kind", kind}, {"entry", e.id}}) +
               "\">List each of them</a>";
    }
    if (e.refused) return "";
    const auto opened = f.opened.find(e.id);
    const std::string head = "<details data-lazy data-key=\"" + e.id +
                             (opened == f.opened.end() ? "\">" : "\" open>") +
                             "<summary>Transitions</summary>";
    if (opened == f.opened.end())
        return head + "<p><a href=\"" + event_url(e) + "\">Show the transitions</a></p></details>";
    std::string items;
    for (const JournalLine& line : opened->second)
        items += "<li><time datetime=\"" + to_string(line.entry.at) + "\">" +
                 to_string(line.entry.at).substr(11, 8) + "</time> " + journal_line(line) + "</li>";
    const std::string all = url("/timeline", {{"kind", "transition"},
                                              {"service", e.service},
                                              {"until", to_string(e.ended.value_or(e.last) + 2s)}});
    return head +
           (items.empty() ? R"(<p class="note">The journal has none for this entry.</p>)"
                          : "<ul>" + items + "</ul>") +
           "<p><a href=\"" + all + "\">All transitions of that time</a></p></details>";
}

std::string event_item(const Facts& f, const Event& e) {
    const bool is_over = e.kind == Event::Kind::command || (e.kind == Event::Kind::incident && e.ended);
    const std::string stamp = to_string(e.since), duration = event_duration(e, f.report);
    std::string note = escape(e.text);
    if (!e.reason.empty() && e.text.find(e.reason) == std::string::npos)
        note += " Reason: " + escape(e.reason);
    return "<li id=\"" + e.id + "\" class=\"" + std::string(is_over ? "done" : to_string(e.severity)) +
           "\"><time datetime=\"" + stamp + "\">" + stamp.substr(0, 19).replace(10, 1, " ") +
           "</time><div><span class=\"what\"><strong>" + escape(e.title) + "</strong> " +
           event_object(e, f.report) + event_operator(e) +
           (e.refused ? ": <strong>refused or failed</strong>" : "") + "</span>" +
           (duration.empty() ? "" : " <span class=\"duration\">" + duration + "</span>") +
           "<br><span class=\"note\">" + note + "</span>" + event_details(f, e) + "</div></li>";
}

std::string event_items(const Facts& f) {
    std::string items;
    for (const Event& e : f.events.events) items += event_item(f, e);
    if (!f.history_problem.empty()) return "<p class=\"note\">" + escape(f.history_problem) + "</p>";
    return items.empty() ? "<p class=\"note\">No events.</p>" : "<ol class=\"timeline\">" + items + "</ol>";
}

std::string timeline_filters(const Facts& f, const TimelineQuery& q) {
    const auto field = [](const char* title, const char* name, const std::string& value, const char* hint) {
        return std::string("<label>") + title + R"(<input spellcheck="false" name=")" + name +
               "\" placeholder=\"" + hint + "\" value=\"" + escape(value) + "\"></label>";
    };
    std::set<std::string> datacenters;
    for (const DatacenterReport& d : f.report.datacenters) datacenters.insert(d.name);
    std::string kinds = option("", "any", q.kind);
    for (const char* kind : {"incident", "switch", "command", "transition"})
        kinds += option(kind, kind, q.kind);
    const bool asks = !(q.service + q.datacenter + q.kind + q.until + q.entry).empty();
    return R"(<form method="get" action="/timeline" role="search" autocomplete="off">)" +
           field("Service", "service", q.service, "any") +
           choice("datacenter", "Datacenter", datacenters, q.datacenter) +
           "<label>Kind<select name=\"kind\">" + kinds + "</select></label>" +
           field("Go to time", "until", q.until, "YYYY-MM-DD hh:mm") + "<button>Show</button>" +
           (asks ? "<a href=\"/timeline\">Newest events</a>" : "") + "</form>";
}

} // namespace

std::string event_url(const Event& e) {
    return url("/timeline", {{"entry", e.id}, {"open", e.id}}) + "#" + e.id;
}

std::string recent_events(const Facts& f, const std::string& service, const std::string& datacenter) {
    return section("timeline", "Recent events",
                   event_items(f) + R"(<p class="note">The <a href=")" +
                       url("/timeline", {{"service", service}, {"datacenter", datacenter}}) +
                       "\">timeline</a> has all events.</p>");
}

std::string timeline(const Facts& f, const TimelineQuery& q) {
    const bool has_lines = q.kind == "transition";
    const std::string before = f.history_goes_on ? std::to_string(f.history.back().number) : "";
    const std::string older = (has_lines ? before : f.events.next).empty()
                                  ? ""
                                  : "<p><a href=\"" +
                                        url("/timeline", {{"service", q.service},
                                                          {"datacenter", q.datacenter},
                                                          {"kind", q.kind},
                                                          {"until", has_lines ? q.until : ""},
                                                          {"entry", f.events.next},
                                                          {"before", before}}) +
                                        "\">Older events</a></p>";
    return frame(f, "Timeline",
                 "<h1>Timeline</h1><p class=\"lead\">Incidents, switches and commands, the newest first. "
                 "Times are UTC.</p>" +
                     timeline_filters(f, q) +
                     section("timeline", has_lines ? "Transitions" : "Events",
                             (has_lines ? journal_lines(f) : event_items(f)) + older));
}

} // namespace fairway::daemon::page
