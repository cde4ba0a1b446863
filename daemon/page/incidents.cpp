// The top of the overview: what is wrong, by its cause, with the alarms of each cause folded.
#include "policies/incidents/incidents.hpp"
#include "config/counted.hpp"
#include "config/sentence.hpp"
#include "daemon/page/status.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace fairway::daemon::page {

using namespace policies;

namespace {

// The page stays small when a datacenter of 2,000 services dies.
constexpr std::size_t most_alarms = 10, most_incidents = 10;

std::string alarm_item(const Facts& f, const policies::Alarm& a) {
    const std::string where = link("service", a.service) +
                              (a.service.empty() || a.datacenter.empty() ? "" : " in ") +
                              link("datacenter", a.datacenter);
    return "<li>" + (where.empty() ? "" : where + ": ") + escape(a.prose()) + offers(a.offers) + " <small>" +
           ago(f.report.at.wall_at(a.since), f.report.at.wall) + "</small></li>";
}

std::string folded(const Facts& f, const std::string& id, const std::vector<const policies::Alarm*>& alarms) {
    if (alarms.empty()) return "";
    std::string items;
    for (std::size_t i = 0; i < std::min(alarms.size(), most_alarms); ++i) items += alarm_item(f, *alarms[i]);
    if (alarms.size() > most_alarms)
        items += "<li>and " + std::to_string(alarms.size() - most_alarms) + " more</li>";
    return "<details data-key=\"" + escape(id) + "\"><summary>" + counted(alarms.size(), "alarm") +
           "</summary><ul>" + items + "</ul></details>";
}

bool is_trouble(const Incident& i) { return !i.planned && i.severity > Severity::info; }

/// The commands that an incident suggests. Approvals have a section of their own, with the possible data
/// loss.
std::string next_commands(const Facts& f, const Incident& i) {
    constexpr std::size_t most = 3;
    if (!is_trouble(i)) return "";
    std::set<std::string_view> approvals;
    for (const ServiceReport& s : f.report.services)
        if (s.stake) approvals.insert(s.stake->command);
    std::string html;
    std::size_t shown = 0;
    for (const std::string& next : i.next)
        if (!approvals.contains(next) && std::ranges::count(i.offers, next, &Offer::command) == 0 &&
            ++shown <= most)
            html += command(next);
    return html + (i.waiting.empty() ? offers(i.offers) : "");
}

/// Planned work stands among the overrides, with what ends it.
bool is_override(const Incident& i) {
    return i.planned && (i.kind == IncidentKind::override_set || i.kind == IncidentKind::drill);
}

} // namespace

std::string incidents(const Facts& f) {
    std::map<std::string_view, std::vector<const policies::Alarm*>> of;
    for (const policies::Alarm& a : f.report.alarms) of[a.incident].push_back(&a);
    std::string begin, top, items;
    std::size_t left = 0, shown = 0;
    for (const Incident& i : f.report.incidents) {
        if (is_override(i)) continue;
        const bool first = &i == &f.report.incidents.front() && is_trouble(i); // the headline tells it
        if (first) {
            top = next_commands(f, i) + folded(f, i.id, of[i.id]);
            if (i.text.find(" since ") == i.text.npos) // else the headline tells it
                begin = "<p class=\"lead\">It began at " +
                        begun(f.report.at.wall_at(i.since), f.report.at.wall) + ".</p>";
        } else if (++shown > most_incidents) ++left;
        else
            items += "<li class=\"" + std::string(i.planned ? "info" : to_string(i.severity)) +
                     "\"><strong>" + escape(as_sentence(i.text)) + "</strong> " + escape(i.outcome) +
                     next_commands(f, i) + folded(f, i.id, of[i.id]) + "</li>";
    }
    if (left > 0)
        items += "<li class=\"info\">and " + std::to_string(left) +
                 " more. To list all: <code class=\"own-line\">fairwayctl status --wide</code></li>";
    return "<div id=\"incidents\" data-live>" + banner(mood_of(f.report), headline(f.report), begin + top) +
           (items.empty() ? "" : "<ul class=\"alarms\" aria-label=\"Incidents\">" + items + "</ul>") +
           "</div>\n";
}

} // namespace fairway::daemon::page
