// The top of the overview: what is wrong, by its cause, with the alarms of each cause folded.
#include "policies/incidents/incidents.hpp"
#include "config/counted.hpp"
#include "config/sentence.hpp"
#include "daemon/page/service_groups.hpp"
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
           alarm_link(a) + ", " + ago(f.report.at.wall_at(a.since), f.report.at.wall) + "</small></li>";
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
    std::set<std::string_view> elsewhere;
    for (const ServiceReport& s : f.report.services)
        if (s.stake) elsewhere.insert(s.stake->command);
    for (const Offer& offer : i.offers) elsewhere.insert(offer.command);
    std::string html;
    std::size_t shown = 0;
    for (const std::string& next : i.next)
        if (!elsewhere.contains(next) && ++shown <= most) html += command(next);
    if (!i.waiting.empty()) return html;
    for (const Offer& offer : i.offers) html += offers({offer});
    return html;
}

std::string client_impact(const Report& r) {
    std::vector<std::string> failing, uncertain;
    bool is_certain = !r.doubt;
    for (const ServiceReport& s : r.services) {
        if (s.failing && s.impact == Impact::failing) failing.push_back(s.name);
        else if (s.impact != Impact::served) uncertain.push_back(s.name);
        is_certain = is_certain && answers_normally(s.state) && s.trouble != Severity::critical;
    }
    const auto clients_of = [](const std::vector<std::string>& names) {
        return "Clients of " + (names.size() == 1 ? names.front() : counted(names.size(), "service"));
    };
    if (!failing.empty()) return clients_of(failing) + " are failing.";
    if (!uncertain.empty()) return clients_of(uncertain) + " may be failing.";
    return is_certain ? "No clients are failing." : "No clients are known to be failing.";
}

/// The switch may be that of another service with the same database.
bool is_approved(const Report& r, const ServiceReport& s) {
    if (s.running) return !s.running->origin.is_automatic();
    if (s.coming_failover) return false;
    return s.approval_required || std::ranges::any_of(r.services, [&](const ServiceReport& other) {
               const bool is_related =
                   (!s.group.empty() && other.group == s.group) ||
                   (s.followed && other.followed && other.followed->system == s.followed->system);
               return is_related && other.running && !other.running->origin.is_automatic();
           });
}

/// Whether the operator can leave the outage to Fairway. The result is empty if no failover waits or runs.
std::string automatic_failovers(const Report& r) {
    std::vector<const ServiceReport*> running, coming;
    for (const ServiceReport& s : r.services)
        if (attention_of(s) == Attention::failing_over) (s.coming_failover ? coming : running).push_back(&s);
    const auto& named = running.empty() ? coming : running;
    if (named.empty()) return {};
    const ServiceReport& first = *named.front();
    const std::string to = first.coming_failover ? first.coming_failover->to
                           : first.running       ? first.running->to
                                                 : "";
    const auto approved =
        std::ranges::count_if(named, [&](const ServiceReport* s) { return is_approved(r, *s); });
    const std::string kind = approved == 0                   ? "An automatic failover"
                             : approved == std::ssize(named) ? "The approved failover"
                                                             : "A failover";
    const std::string what = kind + (named.size() > 1 ? " of " + counted(named.size(), "service")
                                     : to.empty()     ? ""
                                                      : " to " + to);
    if (first.coming_failover)
        return what + " starts at " + to_string(r.at.wall_at(first.coming_failover->starts)).substr(11, 8) +
               " UTC if this lasts.";
    return what +
           (first.running && first.running->rollback() ? " is being rolled back." : " is in progress.");
}

/// Without trouble, the report's headline already counts the services that are up.
std::string page_headline(const Report& r) {
    if (r.services.empty() || std::ranges::none_of(r.incidents, is_trouble)) return headline(r);
    std::string text = client_impact(r);
    add_sentence(text, automatic_failovers(r));
    return text + " " + headline(r);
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
                 " more. To list all: " + command("fairwayctl status --wide") + "</li>";
    return "<div id=\"incidents\" data-live>" +
           banner(mood_of(f.report), page_headline(f.report), begin + top) +
           (items.empty() ? "" : "<ul class=\"alarms\" aria-label=\"Incidents\">" + items + "</ul>") +
           "</div>\n";
}

} // namespace fairway::daemon::page
