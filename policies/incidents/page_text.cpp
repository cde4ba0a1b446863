#include "policies/incidents/page_text.hpp"

#include "config/sentence.hpp"
#include "policies/incidents/incidents.hpp"
#include "policies/incidents/switch_notes.hpp"
#include "policies/report/alarms.hpp"

#include <algorithm>
#include <set>
#include <unordered_map>

namespace fairway::policies {

namespace {

/// These keep a description below about 25 KB, however many services there are.
constexpr std::size_t most_in_summary = 3, most_names = 500, most_details = 20, most_acts = 100,
                      most_commands = 10;

/// Everything in a report that belongs to one page.
struct PageContent {
    std::vector<const Incident*> causes;
    std::vector<const Alarm*> alarms; ///< the most important first
    std::set<std::string> failing, waiting, critical, others;
    std::set<std::string> acts;                 ///< what has to be done before an approval
    std::map<std::string, FirstCheck> checks;   ///< by service: what has to be found out before a failover
    std::vector<const ServiceReport*> services; ///< the most urgent first
};

/// The services of a page, the most urgent first.
std::vector<std::string> services_by_urgency(const PageContent& c) {
    std::vector<std::string> names;
    std::set<std::string_view> seen;
    for (const auto* some : {&c.waiting, &c.failing, &c.critical, &c.others})
        for (const std::string& name : *some)
            if (seen.insert(name).second) names.push_back(name);
    return names;
}

bool is_split_brain(const Alarm& a) { return a.id == AlarmId::two_primaries || a.id == AlarmId::stale_claim; }

int importance_of(const Alarm& a) {
    if (is_split_brain(a)) return 5;
    if (a.id == AlarmId::approval) return 4;
    if (a.severity == Severity::critical) return 3;
    if (a.id == AlarmId::endpoint_unfit || a.id == AlarmId::no_primary) return 2;
    return a.severity == Severity::warning ? 1 : 0;
}

std::string prose_of(const Alarm& a, Figures figures) {
    const bool changes = figures == Figures::omitted && is_of_class(a, alarm_class::figures);
    return changes ? std::string(find_alarm_kind(a.id)->meaning) : a.prose();
}

/// Each command stands below its condition.
std::string lines_of(const Alarm& a, Figures figures) {
    std::string text = prose_of(a, figures);
    for (const Offer& offer : a.offers)
        text += (a.offers.size() > 1 ? "\n" : " ") + with_capital(offer.condition) + ":\n" + offer.command;
    return text;
}

/// Leaves out the alarms that say nothing beside the rows and the summary.
void drop_repetitions(PageContent& c, const IncidentPage& page, const SiteRows& rows) {
    std::set<std::string_view> not_ready, without_primary;
    for (const Alarm* a : c.alarms) {
        if (a->id == AlarmId::not_ready) not_ready.insert(a->service);
        if (a->id == AlarmId::no_primary || a->id == AlarmId::partial_failure)
            without_primary.insert(a->service);
    }
    const bool of_node = c.services.empty() && std::ranges::any_of(c.causes, &Incident::node_lost);
    std::erase_if(c.alarms, [&](const Alarm* a) {
        if (a->id == AlarmId::endpoint_unfit)
            return a->next.empty() && rows.explains(a->service, a->datacenter);
        if (a->id == AlarmId::objectives && without_primary.contains(a->service)) return true;
        if (a->id == AlarmId::node_lost && !c.services.empty()) return true;
        if (a->id == AlarmId::no_primary && c.waiting.contains(a->service)) return true;
        if (a->id == AlarmId::not_ready && (of_node || without_primary.contains(a->service))) return true;
        if (a->id == AlarmId::redundancy_lost &&
            (not_ready.contains(a->service) || without_primary.contains(a->service)))
            return true;
        return a->offers.empty() && page.text.find(a->prose()) != std::string::npos;
    });
}

/// Every critical alarm up to the limit, and beyond it one alarm of each kind.
void add_details(std::string& text, const PageContent& c, Figures figures) {
    std::map<std::string_view, std::size_t> shown, left_out;
    std::size_t critical = 0;
    for (const Alarm* a : c.alarms) {
        const bool wanted = a->severity == Severity::critical && ++critical <= most_details;
        if (++shown[a->id] > 1 && !wanted && (!a->service.empty() || shown[a->id] > most_details)) {
            ++left_out[a->id];
            continue;
        }
        text += (a->service.empty() ? "" : a->service + ": ") + lines_of(*a, figures) + "\n";
    }
    std::vector<std::string> rest;
    rest.reserve(left_out.size());
    for (const auto& [id, n] : left_out) rest.push_back(std::to_string(n) + " " + std::string(id));
    if (!rest.empty()) text += "Further alarms: " + listed(rest) + ".\n";
}

std::string description_of(const PageContent& c, std::string text, Figures figures) {
    std::size_t checks = 0, lines = 0;
    for (const auto& [service, check] : c.checks)
        if (!check.command.empty() && ++checks <= most_commands)
            text += service + ": To check first, run this from another network:\n" + check.command + "\n";
    for (const std::string& act : c.acts)
        if (++lines <= most_acts) text += act + "\n";
    add_details(text, c, figures);
    std::vector<std::string> commands;
    for (const Incident* cause : c.causes)
        for (const std::string& command : cause->next)
            if (commands.size() < most_commands && text.find(command + "\n") == text.npos)
                commands.push_back(command);
    if (!commands.empty()) text += "Next:\n";
    for (const std::string& command : commands) text += command + "\n";
    std::set<std::string_view> named;
    for (const auto& [title, names] :
         {std::pair("Need approval: ", &c.waiting), std::pair("Clients are failing: ", &c.failing),
          std::pair("Need an operator: ", &c.critical), std::pair("Affected: ", &c.others)}) {
        std::vector<std::string> fresh;
        for (const std::string& name : *names)
            if (named.insert(name).second) fresh.push_back(name);
        if (!fresh.empty() && c.services.size() > most_in_summary)
            text += title + some_names(fresh, most_names) + ".\n";
    }
    if (!text.empty()) text.pop_back();
    return text;
}

std::string command_of(const IncidentPage& page, const PageContent& c,
                       const std::vector<std::string>& services) {
    const bool choice = std::ranges::any_of(c.alarms, [](const Alarm* a) { return a->offers.size() > 1; });
    for (const Incident* cause : c.causes)
        if (!cause->next.empty() && c.acts.empty() && c.checks.empty() && !choice) return cause->next.front();
    const bool urgent = !c.failing.empty() || !c.critical.empty();
    if (services.size() == 1 || (urgent && !services.empty())) {
        const std::string& title = services.front();
        return "fairwayctl status " + shell_word(title.substr(0, title.find(' ')));
    }
    return "fairwayctl status" + (page.kind == IncidentKind::datacenter ? " " + page.datacenter : "");
}

std::string clock_time(WallTime t) { return fairway::to_string(t).substr(11, 8) + " UTC"; }

std::string unseen_failure(const std::string& unreachable, const std::vector<std::string>& services) {
    const std::string clients = "clients of " + some_names(services, most_in_summary);
    if (unreachable.empty()) return "The latest probes show no failure for " + clients + ".";
    return unreachable + ", so " + clients + " may be failing.";
}

/// "Clients of shop are failing. www is served from west."
std::string client_experience(const Report& r, const PageContent& c) {
    std::vector<std::string> failing, unknown, passing;
    std::string without_database;                           // who cannot reach that of `passing`
    std::map<std::string, std::vector<std::string>> unseen; // by who cannot reach what
    std::map<std::string, std::vector<std::string>> served; // by their sites
    for (const ServiceReport* s : c.services) {
        std::vector<std::string> sites;
        for (const EndpointReport& e : s->endpoints)
            if (e.in_plan && e.share > 0) sites.push_back(e.datacenter);
        if (s->database_times_out && without_database.empty()) without_database = s->unreachable;
        if (s->database_times_out) passing.push_back(s->name);
        else if (s->unconfirmed && r.cluster) unknown.push_back(s->name);
        else if (s->impact == Impact::unknown) unseen[s->unreachable].push_back(s->name);
        else if (s->impact == Impact::failing) failing.push_back(s->name);
        else if (!sites.empty()) served[some_names(sites, most_in_summary)].push_back(s->name);
    }
    std::string text;
    if (!failing.empty()) text = "Clients of " + some_names(failing, most_in_summary) + " are failing.";
    std::size_t described = 0;
    for (const auto& [unreachable, names] : unseen)
        if (++described <= most_in_summary) add_sentence(text, unseen_failure(unreachable, names));
    if (!without_database.empty()) add_sentence(text, without_database + ".");
    if (!passing.empty())
        add_sentence(text, "the application of " + some_names(passing, most_in_summary) +
                               " passes, and only the probes of its database time out");
    if (!unknown.empty())
        text += (text.empty() ? "" : " ") + r.cluster->self + " cannot tell whether clients of " +
                some_names(unknown, most_in_summary) + " are served.";
    std::size_t told = 0;
    for (const auto& [sites, names] : served)
        if (++told <= most_in_summary)
            text += (text.empty() ? "" : " ") + some_names(names, most_in_summary) +
                    (names.size() == 1 ? " is" : " are") + " served from " + sites + ".";
    return text;
}

/// Whether a failover will start, and when. Empty: the service needs none.
std::string prospect_of(const ServiceReport& s, Now now) {
    if (s.running && s.switch_held) return "to " + s.running->to + " is held by a freeze";
    if (s.running && s.running->rollback())
        return "to " + s.running->to + " is being rolled back" +
               (s.running->waits() ? ", which needs approval" : "");
    if (s.running)
        return "to " + s.running->to + (s.running->waits() ? " needs approval" : " is in progress");
    if (const auto& next = s.coming_failover)
        return "to " + next->to + " starts at " + clock_time(now.wall_at(next->starts)) + " if this lasts";
    if (!s.followed || !s.failing || s.moved_by_another || s.state == ServiceStatus::abstains) return {};
    // The alarm `no_primary` has its own reason.
    const bool has_reason = s.state == ServiceStatus::partial_failure && !s.automatic_off.empty();
    return "does not start automatically" + (has_reason ? ": " + s.automatic_off : "");
}

std::string failover_prospects(const PageContent& c, Now now) {
    std::map<std::pair<bool, std::string>, std::vector<std::string>> prospects; // true: of a switchover
    for (const ServiceReport* s : c.services)
        if (const std::string prospect = prospect_of(*s, now); !prospect.empty())
            prospects[{s->running && s->running->no_loss(), prospect}].push_back(s->name);
    std::string text;
    std::size_t told = 0;
    for (const auto& [prospect, names] : prospects) {
        const std::string whose =
            c.services.size() > 1 ? "of " + some_names(names, most_in_summary) + " " : "";
        if (++told <= most_in_summary)
            add_sentence(text, std::string(prospect.first ? "A switchover " : "A failover ")
                                   .append(whose)
                                   .append(prospect.second));
    }
    return text;
}

/// A page outlasts its critical cause, and Alertmanager delivers the latest text, also as the first one.
std::string past_severity(const IncidentPage& page, const PageContent& c) {
    const auto is_critical = [](const Incident* i) { return i->severity == Severity::critical; };
    if (page.severity != Severity::critical || !page.switches.empty()) return {};
    if (c.causes.empty() || std::ranges::any_of(c.causes, is_critical)) return {};
    return "The incident was critical at " + clock_time(page.since) + ".";
}

/// An operator who reads only the beginning has to know that waiting keeps the database down.
/// Each sentence comes with the one that says how to start it again.
std::map<std::string, std::string> fenced_primaries(const PageContent& c) {
    std::map<std::string, std::string> sentences;
    for (const ServiceReport* s : c.services) {
        if (!s->running || !s->running->waits_behind_fence()) continue;
        sentences.emplace(as_sentence(fence_text(*s->running)),
                          s->stake ? as_sentence(s->stake->restart) : "");
    }
    return sentences;
}

/// Puts the sentence first, and removes it elsewhere.
std::string beginning_with(const std::string& sentence, std::string text) {
    text.insert(0, " ");
    for (std::size_t at = 0; (at = text.find(" " + sentence, at)) != text.npos;)
        text.erase(at, sentence.size() + 1);
    return sentence + text;
}

std::string summary_of(const Report& r, const IncidentPage& page, const PageContent& c, Figures figures) {
    std::string cause = page.text;
    for (const Alarm* a : c.alarms)
        if (const auto at = cause.find(a->prose()); at != cause.npos)
            cause.replace(at, a->prose().size(), prose_of(*a, figures));
    std::vector<std::string> parts;
    if (page.update) parts.emplace_back("Update:");
    const bool of_other_node = page.id == incident_id(IncidentKind::node, alarm_name(AlarmId::node_lost));
    if (page.kind == IncidentKind::node && !of_other_node && !r.node.empty()) parts.push_back(r.node + ":");
    if (!c.alarms.empty() && is_split_brain(*c.alarms.front()) && !cause.starts_with("Split brain"))
        parts.push_back("Split brain in " + c.alarms.front()->service + ".");
    if (page.kind != IncidentKind::service || !c.failing.empty()) parts.push_back(client_experience(r, c));
    // A page outlasts its cause for some seconds, and a link that has just returned may deliver it only then.
    const bool is_past = c.causes.empty() && r.cluster && !r.redetecting;
    if (is_past) parts.emplace_back("Earlier report:");
    parts.push_back(cause.ends_with('.') ? cause : cause + ".");
    parts.push_back(switches_text(page.switches, r.at.wall, most_in_summary));
    parts.push_back(failover_prospects(c, r.at));
    parts.push_back(past_severity(page, c));
    std::set<std::string_view> told;
    for (const Incident* i : c.causes) {
        if (i->node_lost && !c.services.empty()) continue; // the rows name the node
        if (told.size() < most_in_summary && told.insert(i->cautions).second) parts.push_back(i->cautions);
    }
    if (c.causes.empty() && !is_past) parts.push_back(page.outcome); // the previous process has seen them
    std::string text;
    for (const std::string& part : parts) text += (text.empty() || part.empty() ? "" : " ") + part;
    for (const auto& [stopped, restart] : fenced_primaries(c)) {
        if (!restart.empty()) text = beginning_with(restart, std::move(text));
        text = beginning_with(stopped, std::move(text));
    }
    std::ranges::replace(text, '\n', ' ');
    return text;
}

/// The summary names only the first services of each kind of switch.
std::string all_switches(const IncidentPage& page, WallTime now) {
    return page.switches.size() > most_in_summary ? switches_text(page.switches, now, most_names) + "\n" : "";
}

PageText text_of_page(const Report& r, const IncidentPage& page, PageContent& c, const SiteRows& rows,
                      Figures figures) {
    std::ranges::stable_sort(c.alarms, std::greater<>(), [](const Alarm* a) { return importance_of(*a); });
    std::vector<std::string> services;
    for (const ServiceReport* s : c.services) services.push_back(s->name);
    PageText t{.summary = summary_of(r, page, c, figures),
               .command = command_of(page, c, services),
               .status_url = r.status_url,
               .runbook_url = r.status_url + "docs/alarms.md"};
    if (!page.switches.empty())
        t.resolution = switches_text(page.switches, r.at.wall, most_in_summary) + "\n" +
                       all_switches(page, r.at.wall) + way_back(page.switches);
    if (services.size() == 1 && !t.status_url.empty())
        t.status_url += "?find=" + services.front().substr(0, services.front().find(' '));
    if (const AlarmKind* kind = c.alarms.empty() ? nullptr : find_alarm_kind(c.alarms.front()->id))
        t.runbook_url += "#" + std::string(kind->name.substr(0, kind->name.find_last_not_of('_') + 1));
    drop_repetitions(c, page, rows);
    t.description = description_of(c, rows.of(c.services) + work_left(page.switches, r), figures);
    if (const std::string all = all_switches(page, r.at.wall); !all.empty())
        t.description += "\n" + all.substr(0, all.size() - 1);
    return t;
}

} // namespace

std::map<std::string, PageText> page_texts(const Report& r, Figures figures) {
    std::map<std::string, PageText> texts;
    if (r.pages.empty()) return texts;
    std::map<std::string_view, PageContent> by_uid;
    std::unordered_map<std::string_view, PageContent*> by_cause;
    std::unordered_map<std::string_view, const ServiceReport*> services;
    for (const ServiceReport& s : r.services) services[s.name] = &s;
    for (const Incident& i : r.incidents) {
        PageContent& c = by_uid[i.uid];
        by_cause[i.id] = &c;
        c.causes.push_back(&i);
        for (const std::string& name : i.failing)
            (services.at(name)->impact == Impact::unknown ? c.critical : c.failing).insert(name);
        for (const std::string& name : i.services)
            if (const ServiceReport& s = *services.at(name); needs_first_check(i, s))
                c.checks.emplace(name, s.first_check);
        c.waiting.insert(i.waiting.begin(), i.waiting.end());
        c.others.insert(i.services.begin(), i.services.end());
        for (const std::string& name : i.waiting)
            if (const auto& stake = services.at(name)->stake; stake && !stake->first.empty())
                c.acts.insert(as_sentence(name + ": first " + stake->first));
    }
    for (const Alarm& a : r.alarms) {
        const auto c = by_cause.find(a.incident);
        if (c == by_cause.end()) continue;
        c->second->alarms.push_back(&a);
        if (a.severity == Severity::critical && !a.service.empty()) c->second->critical.insert(a.service);
    }
    for (auto& [uid, c] : by_uid)
        for (const std::string& name : services_by_urgency(c)) c.services.push_back(services.at(name));
    const SiteRows rows(r, figures);
    for (const IncidentPage& page : r.pages)
        if (!texts.contains(page.uid))
            texts[page.uid] =
                page.borrowed ? *page.borrowed : text_of_page(r, page, by_uid[page.uid], rows, figures);
    return texts;
}

} // namespace fairway::policies
