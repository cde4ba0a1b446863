#include "policies/incidents/page_text.hpp"

#include "config/sentence.hpp"
#include "policies/incidents/alarms.hpp"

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
    std::set<std::string> acts; ///< what has to be done before an approval
};

std::string some_names(const std::vector<std::string>& names, std::size_t most) {
    if (names.size() <= most) return listed(names);
    std::vector<std::string> some(names.begin(), names.begin() + static_cast<std::ptrdiff_t>(most));
    some.push_back(std::to_string(names.size() - most) + " more");
    return listed(some);
}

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

/// Each command stands below its condition.
std::string lines_of(const Alarm& a) {
    std::string text = a.prose();
    for (const Offer& offer : a.offers)
        text += (a.offers.size() > 1 ? "\n" : " ") + with_capital(offer.condition) + ":\n" + offer.command;
    return text;
}

/// Every critical alarm up to the limit, and beyond it one alarm of each kind.
void add_details(std::string& text, const PageContent& c) {
    std::map<std::string_view, std::size_t> shown, left_out;
    std::size_t critical = 0;
    for (const Alarm* a : c.alarms) {
        const bool wanted = a->severity == Severity::critical && ++critical <= most_details;
        if (++shown[a->id] > 1 && !wanted && (!a->service.empty() || shown[a->id] > most_details)) {
            ++left_out[a->id];
            continue;
        }
        text += (a->service.empty() ? "" : a->service + ": ") + lines_of(*a) + "\n";
    }
    std::vector<std::string> rest;
    rest.reserve(left_out.size());
    for (const auto& [id, n] : left_out) rest.push_back(std::to_string(n) + " " + std::string(id));
    if (!rest.empty()) text += "Further alarms: " + listed(rest) + ".\n";
}

std::string description_of(const PageContent& c) {
    std::string text;
    std::size_t lines = 0;
    for (const std::string& act : c.acts)
        if (++lines <= most_acts) text += act + "\n";
    add_details(text, c);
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
        if (!fresh.empty()) text += title + some_names(fresh, most_names) + ".\n";
    }
    if (!text.empty()) text.pop_back();
    return text;
}

std::string command_of(const IncidentPage& page, const PageContent& c,
                       const std::vector<std::string>& services) {
    const bool choice = std::ranges::any_of(c.alarms, [](const Alarm* a) { return a->offers.size() > 1; });
    for (const Incident* cause : c.causes)
        if (!cause->next.empty() && c.acts.empty() && !choice) return cause->next.front();
    const bool urgent = !c.failing.empty() || !c.critical.empty();
    if (services.size() == 1 || (urgent && !services.empty())) {
        const std::string& title = services.front();
        return "fairwayctl status " + title.substr(0, title.find(' '));
    }
    return "fairwayctl status" + (page.kind == IncidentKind::datacenter ? " " + page.datacenter : "");
}

PageText text_of_page(const Report& r, const IncidentPage& page, PageContent& c) {
    std::ranges::stable_sort(c.alarms, std::greater<>(), [](const Alarm* a) { return importance_of(*a); });
    const std::vector<std::string> services = services_by_urgency(c);
    PageText t{.summary = page.kind == IncidentKind::node && !r.node.empty() ? r.node + ": " : "",
               .description = description_of(c),
               .command = command_of(page, c, services),
               .status_url = r.status_url,
               .runbook_url = r.status_url + "docs/alarms.md"};
    if (!c.alarms.empty() && is_split_brain(*c.alarms.front()) && !page.text.starts_with("Split brain"))
        t.summary += "Split brain in " + c.alarms.front()->service + ". ";
    t.summary += page.text;
    if (!t.summary.ends_with('.')) t.summary += '.';
    if (!page.outcome.empty()) t.summary += " " + page.outcome;
    if (!services.empty() && !(services.size() == 1 && page.text.starts_with(services.front())))
        t.summary += (services.size() == 1 ? " Service: " : " Services: ") +
                     some_names(services, most_in_summary) + ".";
    std::ranges::replace(t.summary, '\n', ' ');
    if (services.size() == 1 && !t.status_url.empty())
        t.status_url += "?find=" + services.front().substr(0, services.front().find(' '));
    if (const AlarmKind* kind = c.alarms.empty() ? nullptr : find_alarm_kind(c.alarms.front()->id))
        t.runbook_url += "#" + std::string(kind->name.substr(0, kind->name.find_last_not_of('_') + 1));
    return t;
}

} // namespace

std::map<std::string, PageText> page_texts(const Report& r) {
    std::map<std::string, PageText> texts;
    if (r.pages.empty()) return texts;
    std::map<std::string_view, PageContent> by_uid;
    std::unordered_map<std::string_view, PageContent*> by_cause;
    std::unordered_map<std::string_view, const Stake*> stakes;
    for (const ServiceReport& s : r.services)
        if (s.stake && !s.stake->first.empty()) stakes[s.name] = &*s.stake;
    for (const Incident& i : r.incidents) {
        PageContent& c = by_uid[i.uid];
        by_cause[i.id] = &c;
        c.causes.push_back(&i);
        c.failing.insert(i.failing.begin(), i.failing.end());
        c.waiting.insert(i.waiting.begin(), i.waiting.end());
        c.others.insert(i.services.begin(), i.services.end());
        for (const std::string& name : i.waiting)
            if (stakes.contains(name)) c.acts.insert(as_sentence(name + ": first " + stakes[name]->first));
    }
    for (const Alarm& a : r.alarms) {
        const auto c = by_cause.find(a.incident);
        if (c == by_cause.end()) continue;
        c->second->alarms.push_back(&a);
        if (a.severity == Severity::critical && !a.service.empty()) c->second->critical.insert(a.service);
    }
    for (const IncidentPage& page : r.pages)
        if (!texts.contains(page.uid))
            texts[page.uid] = page.borrowed ? *page.borrowed : text_of_page(r, page, by_uid[page.uid]);
    return texts;
}

} // namespace fairway::policies
