// What a person needs first: incidents with the commands that wait, then a line for each service.
#include "daemon/ctl/status_views.hpp"
#include "daemon/json/state_words.hpp"

#include <algorithm>
#include <set>
#include <span>
#include <tuple>

namespace fairway::ctl {

namespace {

constexpr std::size_t widest_name = 34;    // with state, answer and time it makes 80 columns
constexpr std::size_t most_services = 100; // the incidents above them have to stay on the screen
constexpr std::size_t most_commands = 5;   // of an incident; a dead datacenter may leave thousands

Colour of_incident(const JsonValue& i) {
    if (i.flag("planned") || i.text("severity") == "info") return Colour::dim;
    return i.text("severity") == "critical" ? Colour::bad : Colour::warn;
}

bool is_critical(const JsonValue& service) { return service.text("trouble") == "critical"; }

bool needs_approval(const JsonValue& service) {
    return service.at("switch").text("step") == "awaiting approval";
}

/// What all names end with, from a dot on; empty for a single one.
std::string common_end(const std::vector<JsonValue>& services) {
    if (services.size() < 2) return {};
    std::string end = services.front().text("name");
    end.erase(0, std::min(end.find('.'), end.size()));
    for (const auto& s : services)
        while (!end.empty() && !s.text("name").ends_with(end))
            end.erase(0, std::min(end.find('.', 1), end.size()));
    return end;
}

std::string shortened(std::string text, std::size_t width) {
    if (text.size() <= width) return text;
    return text.substr(0, width - 3) + "...";
}

/// "east", or "east, west" where several datacenters answer.
std::string answered_by(const JsonValue& service) {
    std::string all;
    for (const auto& e : service.at("endpoints").items())
        if (e.flag("in_plan")) all += (all.empty() ? "" : ", ") + e.text("datacenter");
    return all.empty() ? "-" : all;
}

void brief_services(Context& c, const JsonValue& report) {
    const auto all = by_urgency(report.at("services").items());
    if (all.empty()) return show_no_services(c);
    const std::string end = common_end(all);
    std::vector<std::vector<Cell>> rows{
        {"SERVICE" + (end.empty() ? "" : " (" + end.substr(1) + ")"), "STATE", "ANSWER", "FOR"}};
    rows.front().front().text = shortened(rows.front().front().text, widest_name);
    for (const auto& s : std::span(all).first(std::min(all.size(), most_services))) {
        const std::string name = s.text("name"), state = state_of(s);
        constexpr std::size_t state_width = 20, answer_width = 14;
        rows.push_back({shortened(name.substr(0, name.size() - end.size()), widest_name),
                        {shortened(state, state_width), colour_of(s)},
                        shortened(answered_by(s), answer_width),
                        lasting(s, report.text("at"))});
    }
    c.terminal.table(rows);
    if (all.size() > most_services) c.terminal.line(and_more(all.size() - most_services, "service"));
}

bool is_unplanned_trouble(const JsonValue& i) { return !i.flag("planned") && i.text("severity") != "info"; }

/// Says who has frozen a service and why, before an outage's commands offer to end that.
void show_freeze(Context& c, const JsonValue& incident, const JsonValue& report) {
    const auto ends_freeze = [](const JsonValue& offer) {
        return offer.text("command").starts_with("fairwayctl unfreeze");
    };
    for (const JsonValue& alarm : report.at("alarms").items())
        if (alarm.text("incident") == incident.text("id") &&
            std::ranges::any_of(alarm.at("offers").items(), ends_freeze))
            return c.terminal.paragraph(alarm.text("service") + ": " + alarm_prose(alarm), "", Colour::bad);
}

} // namespace

daemon::MessageParts split_hook_command(const std::string& id, const std::string& text) {
    constexpr std::string_view opening = ": `env FAIRWAY_STEP=promote ", closing = "`.";
    const std::size_t colon = text.rfind(opening);
    if (!id.ends_with("promote_failed") || colon == text.npos || !text.ends_with(closing)) return {text, {}};
    const std::size_t begin = text.find('`', colon) + 1;
    return {text.substr(0, colon + 1), text.substr(begin, text.size() - closing.size() - begin)};
}

void show_incident_text(Context& c, const JsonValue& incident, const std::string& outcome,
                        const JsonValue& report) {
    auto [text, command] = split_hook_command(incident.text("id"), incident.text("text"));
    if (!command.empty()) {
        c.terminal.paragraph(text, "", of_incident(incident));
        c.terminal.command(command);
        text.clear();
    }
    if (!outcome.empty()) text += " " + outcome;
    const bool dated = text.find(" since ") != text.npos;
    const bool ends_with_command = !text.empty() && !text.ends_with('.');
    if (is_unplanned_trouble(incident) && !dated && !ends_with_command)
        text += " It began " + between(incident.text("since"), report.text("at")) + " ago.";
    c.terminal.paragraph(text, "", of_incident(incident));
}

void show_commands(Context& c, const JsonValue& incident, const std::set<std::string>& printed) {
    std::vector<std::pair<std::string, std::string>> all;
    for (const JsonValue& offer : incident.at("offers").items())
        all.emplace_back(offer.text("condition"), offer.text("command"));
    std::set<std::string> offered;
    for (const auto& [condition, command] : all) offered.insert(command);
    for (const JsonValue& next : incident.at("next").items())
        if (!offered.contains(next.text())) all.emplace_back("", next.text());
    std::erase_if(all, [&](const auto& offer) { return printed.contains(offer.second); });
    const std::size_t shown = c.flag("wide") ? all.size() : std::min(all.size(), most_commands);
    for (const auto& [condition, command] : std::span(all).first(shown)) {
        if (!condition.empty()) c.terminal.paragraph(condition + ":", "", Colour::none);
        c.terminal.command(command);
    }
    if (shown < all.size()) c.terminal.line("  " + and_more(all.size() - shown, "command"));
}

std::vector<JsonValue> by_urgency(const std::vector<JsonValue>& services) {
    std::vector<std::tuple<int, std::string, std::size_t>> keys;
    keys.reserve(services.size());
    for (const JsonValue& s : services) {
        const Colour colour = colour_of(s);
        const int rank = colour == Colour::bad ? 1 : colour == Colour::warn ? 2 : 3;
        keys.emplace_back(needs_approval(s) ? 0 : rank, s.text("name"), keys.size());
    }
    std::ranges::sort(keys);
    std::vector<JsonValue> sorted;
    sorted.reserve(keys.size());
    for (const auto& key : keys) sorted.push_back(services[std::get<2>(key)]);
    return sorted;
}

void show_progress(Context& c, const JsonValue& report) {
    for (const auto& s : report.at("services").items()) {
        if (!service_asked_for(c, s)) continue;
        if (const auto w = s.at("switch"); !w.text("progress_text").empty())
            c.terminal.paragraph(s.text("name") + ", " + w.text("step") + " hook, for " +
                                     between(w.text("step_since"), report.text("at")) + ": " +
                                     w.text("progress_text"),
                                 "", Colour::none);
        if (const std::string text = s.text("rejoin_progress"); !text.empty())
            c.terminal.paragraph(s.text("name") + ", rejoin hook: " + text, "", Colour::none);
    }
}

void show_no_services(Context& c) {
    c.terminal.message(
        "Add a service under `services:` (see fairway.yaml(5)), then reload: fairwayctl reload");
}

void show_incidents(Context& c, const JsonValue& report) {
    auto all = report.at("incidents").items();
    std::erase_if(all, [&](const JsonValue& i) { return !touches(c, i); });
    if (c.text("name").empty() && std::ranges::none_of(all, is_unplanned_trouble))
        c.terminal.paragraph(report.text("headline"), "", Colour::good);
    const std::size_t incidents = c.flag("wide") ? all.size() : std::min(all.size(), most_status_incidents);
    for (const auto& i : std::span(all).first(incidents)) {
        show_incident_text(c, i, i.text("outcome"), report);
        show_freeze(c, i, report);
        show_commands(c, i);
    }
    if (incidents < all.size()) c.terminal.line(and_more(all.size() - incidents, "incident"));
}

std::string state_of(const JsonValue& service) {
    if (needs_approval(service)) return "needs approval";
    const auto state = policies::parse_service_status(service.text("state")); // unset: of a later version
    return state ? daemon::service_state(*state, is_critical(service)) : service.text("state");
}

/// Its alarms say more than its state: two databases that take writes.
Colour colour_of(const JsonValue& s) {
    using enum policies::ServiceStatus;
    const auto state = policies::parse_service_status(s.text("state"));
    const bool answers = state && answers_normally(*state);
    if (is_critical(s) || (!answers && state != undecided && state != excluded)) return Colour::bad;
    return s.text("trouble") == "warning" || !answers ? Colour::warn : Colour::good;
}

std::string lasting(const JsonValue& service, const std::string& now) {
    const bool old = service.text("trouble").empty(); // a daemon that does not say
    const std::string since = service.text(old ? "since" : "state_since");
    return since.empty() ? "" : between(since, now);
}

void show_brief(Context& c, const JsonValue& report) {
    show_drill(c, report);
    show_incidents(c, report);
    c.terminal.line("");
    brief_services(c, report);
    show_progress(c, report);
    show_automatic_failovers(c, report, false);
    show_ignored(c, report);
    show_locating(c, report);
    c.terminal.line("");
    c.terminal.line("For details, add the name of a service or datacenter, or --wide.", Colour::dim);
}

} // namespace fairway::ctl
