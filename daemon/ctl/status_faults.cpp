#include "daemon/ctl/status_faults.hpp"

#include "config/sentence.hpp"
#include "config/text.hpp"
#include "daemon/ctl/status_views.hpp"

#include <algorithm>
#include <span>
#include <tuple>

namespace fairway::ctl {

namespace {

std::vector<std::string> split_sentences(const std::string& text) {
    std::vector<std::string> all;
    for (std::size_t at = 0; at < text.size();) {
        const std::size_t end = std::min(text.find(". ", at), text.size()) + 1;
        all.push_back(text.substr(at, end - at));
        at = end + 1;
    }
    return all;
}

/// The daemon reports the same words as a clause and as a sentence.
std::string comparable_clause(std::string text) {
    if (text.ends_with('.')) text.pop_back();
    return lower_case(text);
}

bool names_target(const std::string& text, const JsonValue& member) {
    const std::string name = "check " + member.text("check") + " of " + member.text("target");
    return text.find(name + " ") != std::string::npos || text.find(name + ": ") != std::string::npos;
}

bool target_fails(const JsonValue& member) {
    return member.text("verdict") == "unready" && member.at("last").text("outcome") == "fail";
}

/// The target responds, and an incident says which requirement it does not meet.
bool has_stated_requirement(const JsonValue& member, const JsonValue& report) {
    const auto names_it = [&](const JsonValue& i) { return names_target(i.text("text"), member); };
    return member.text("verdict") == "ready" && member.text("requirements") == "unready" &&
           std::ranges::any_of(report.at("incidents").items(), names_it);
}

/// "shop.example.com, east: "; a datacenter that the alarm's own text begins with is not named again.
std::string place_of(const JsonValue& alarm) {
    std::string place = alarm.text("service");
    const std::string dc = alarm.text("datacenter");
    const std::string text = alarm.text("text");
    if (!dc.empty() && !text.starts_with(dc + " ")) place += (place.empty() ? "" : ", ") + dc;
    return place.empty() ? place : place + ": ";
}

/// An incident without another cause has the text of its alarm, and may name the service before a colon.
bool restates_alarm(const JsonValue& incident, const JsonValue& alarm) {
    if (alarm.text("id") == "awaiting_failback") return true; // It has an incident of its own.
    const std::string prose = comparable_clause(alarm_prose(alarm));
    const std::size_t colon = prose.starts_with("split brain:") ? prose.find(':') : 0;
    return comparable_clause(incident.text("text")).ends_with(prose.substr(colon));
}

/// The alarm that reports the reason of a switch with this cause.
std::string outage_alarm(const std::string& cause) {
    if (cause == "application down") return "partial_failure";
    return cause == "primary gone" || cause == "site down" ? "no_primary" : "";
}

/// The alarms of an outage and of its approval mention each other. Returns the sentence of this alarm that
/// the other one is about, or nothing.
std::string cross_reference(const JsonValue& alarm, const JsonValue& report) {
    const std::string service = alarm.text("service");
    const auto is_raised = [&](const std::string& id) {
        return std::ranges::any_of(report.at("alarms").items(), [&](const JsonValue& a) {
            return a.text("id") == id && a.text("service") == service;
        });
    };
    for (const JsonValue& s : report.at("services").items()) {
        if (s.text("name") != service) continue;
        const JsonValue open = s.at("switch");
        if (alarm.text("id") == "approval" && is_raised(outage_alarm(open.text("cause"))))
            return open.text("reason");
        if (alarm.text("id") == "no_primary" && is_raised("approval"))
            return "a switch to " + open.text("to") + " needs approval";
    }
    return {};
}

void show_alarm_once(Context& c, const JsonValue& alarm, const JsonValue& report, StatedFaults stated) {
    stated.add(alarm.text("service"), cross_reference(alarm, report));
    show_alarm(c, alarm, report, stated);
}

/// Reduces the outcomes of several incidents to what is new in each.
class Outcomes {
  public:
    void omit(const std::string& sentence) { said_.insert(sentence); }

    std::string rest_of(const JsonValue& incident, const std::vector<JsonValue>& alarms) {
        std::vector<std::string> sentences = split_sentences(incident.text("outcome"));
        // The first one may count the services by their state, whichever incident has caused that.
        const bool counts = !sentences.empty() && sentences.front().find_first_of("0123456789") == 0;
        if (counts && !needs_count(incident, alarms)) sentences.erase(sentences.begin());
        else if (counts) said_.erase(sentences.front());
        std::string rest;
        for (const std::string& sentence : sentences)
            if (said_.insert(sentence).second) rest += (rest.empty() ? "" : " ") + sentence;
        return rest;
    }

  private:
    bool needs_count(const JsonValue& incident, const std::vector<JsonValue>& alarms) {
        const auto services = incident.at("services").items();
        const std::size_t before = counted_.size();
        for (const JsonValue& service : services) counted_.insert(service.text());
        const auto replaces_it = [&](const JsonValue& a) { return restates_alarm(incident, a); };
        if (services.size() == 1 && std::ranges::any_of(alarms, replaces_it)) return false;
        return incident.flag("planned") ? before == 0 : counted_.size() > before;
    }

    std::set<std::string> counted_, said_;
};

/// The warning about the fence of this service's switch, if the alarm of its approval has it. The alarm may
/// name the database in another way.
std::string fence_warning_in_alarm(const JsonValue& service, const std::vector<JsonValue>& alarms) {
    const std::string warning = as_sentence(service.at("switch").text("fence_warning"));
    const auto has_it = [&](const JsonValue& a) {
        return a.text("id") == "approval" && a.text("service") == service.text("name") &&
               a.text("text").find(warning.substr(0, warning.find(','))) != std::string::npos;
    };
    return std::ranges::any_of(alarms, has_it) ? warning : "";
}

void show_with_alarms(Context& c, const JsonValue& incident, const std::string& new_outcome,
                      const std::vector<JsonValue>& alarms, const JsonValue& report,
                      const StatedFaults& stated) {
    StatedFaults in_alarms;
    std::set<std::string> commands;
    for (const JsonValue& a : alarms) {
        in_alarms.add("", alarm_prose(a));
        for (const JsonValue& offer : a.at("offers").items()) commands.insert(offer.text("command"));
        for (const JsonValue& next : incident.at("next").items())
            if (a.text("text").ends_with(next.text())) commands.insert(next.text());
    }
    const std::string outcome = in_alarms.rest_of("", new_outcome);
    // The commands follow the text of their incident, and not an alarm that they have nothing to do with.
    const auto is_cause = [&](const JsonValue& a) { return restates_alarm(incident, a); };
    for (const JsonValue& a : alarms)
        if (is_cause(a)) show_alarm_once(c, a, report, stated);
    if (std::ranges::none_of(alarms, is_cause)) show_incident_text(c, incident, outcome, report);
    else if (!outcome.empty()) c.terminal.paragraph(outcome);
    show_commands(c, incident, commands);
    for (const JsonValue& a : alarms)
        if (!is_cause(a)) show_alarm_once(c, a, report, stated);
}

/// Notes the targets whose latest result is in the text of an incident or an alarm.
void note_named_targets(const JsonValue& report, std::span<const JsonValue> incidents,
                        std::span<const JsonValue> alarms, StatedFaults& stated) {
    for (const JsonValue& m : report.at("members").items()) {
        const auto names_it = [&](const JsonValue& fault) { return names_target(fault.text("text"), m); };
        if (target_fails(m) && std::ranges::any_of(incidents, names_it)) stated.add_target(m);
        if (is_incomplete(m) && std::ranges::any_of(alarms, names_it)) stated.add_target(m);
    }
}

} // namespace

void StatedFaults::add(const std::string& service, const std::string& text) {
    for (const std::string& sentence : split_sentences(text))
        clauses_[service].insert(comparable_clause(sentence));
}

std::string StatedFaults::rest_of(const std::string& service, const std::string& text) const {
    const auto known = clauses_.find(service);
    if (known == clauses_.end()) return text;
    const auto is_stated = [&](const std::string& part) {
        return known->second.contains(comparable_clause(part));
    };
    std::string rest;
    for (const std::string& sentence : split_sentences(text)) {
        if (is_stated(sentence)) continue;
        const std::size_t colon = sentence.find(": ");
        const bool repeats_reason = colon != std::string::npos && is_stated(sentence.substr(colon + 2));
        if (!rest.empty()) rest += ' ';
        rest += repeats_reason ? sentence.substr(0, colon) + "." : sentence;
    }
    return rest;
}

bool is_incomplete(const JsonValue& member) {
    const JsonValue last = member.at("last");
    const std::string outcome = last.text("outcome");
    return (outcome == "pass" || outcome == "degraded") && last.text("reason") == "bad_response";
}

std::vector<JsonValue> requested_alarms(const Context& c, const JsonValue& report) {
    const auto is_requested = [&](const JsonValue& a) {
        const std::string service = a.text("service");
        const std::string datacenter = a.text("datacenter");
        if (asked_for(c, service, datacenter)) return true;
        if (service.empty() && datacenter.empty()) return a.text("severity") == "critical";
        const auto is_its_target = [&](const JsonValue& m) {
            return names_target(a.text("text"), m) && touches(c, m);
        };
        return a.text("id") == "incomplete_check" &&
               std::ranges::any_of(report.at("members").items(), is_its_target);
    };
    auto all = report.at("alarms").items();
    std::erase_if(all, [&](const JsonValue& a) { return !is_requested(a); });
    std::ranges::stable_sort(all, {}, [](const JsonValue& a) {
        return std::tuple(a.text("severity") != "critical", a.text("severity") != "warning",
                          a.text("service"));
    });
    return all;
}

void drop_target_alarms(std::vector<JsonValue>& alarms, const JsonValue& report, StatedFaults& stated) {
    std::map<std::string, std::vector<JsonValue>> failing;
    for (const JsonValue& m : report.at("members").items())
        if ((target_fails(m) || has_stated_requirement(m, report)) && !m.flag("cold"))
            for (const JsonValue& service : m.at("services").items()) failing[service.text()].push_back(m);
    const auto repeats_target = [&](const JsonValue& a) {
        const std::string text = a.text("text");
        if (a.text("id") != "endpoint_unfit") return false;
        return std::ranges::any_of(failing[a.text("service")],
                                   [&](const JsonValue& m) { return names_target(text, m); });
    };
    for (const JsonValue& a : alarms)
        if (repeats_target(a)) stated.add(a.text("service"), split_sentences(a.text("text")).front());
    // A further sentence adds something, such as a freeze that keeps the traffic there.
    std::erase_if(alarms, [&](const JsonValue& a) {
        return repeats_target(a) && split_sentences(a.text("text")).size() == 1;
    });
}

std::string alarm_prose(const JsonValue& alarm) {
    const std::string text = alarm.text("text");
    const auto offers = alarm.at("offers").items();
    return text.substr(0, offers.empty() ? text.size() : text.rfind(" " + offers.front().text("condition")));
}

void show_alarm(Context& c, const JsonValue& alarm, const JsonValue& report, const StatedFaults& stated) {
    const std::string head = "ALARM " + alarm.text("severity") + " (" + alarm.text("id") + ", for " +
                             between(alarm.text("since"), report.text("at")) + "): " + place_of(alarm);
    const Colour colour = alarm.text("severity") == "critical" ? Colour::bad : Colour::warn;
    const auto offers = alarm.at("offers").items();
    const auto parts = split_hook_command(alarm.text("id"), alarm_prose(alarm));
    if (offers.size() < 2 && parts.command.empty())
        return c.terminal.message(head + stated.rest_of(alarm.text("service"), alarm.text("text")), colour);
    const std::string prose = stated.rest_of(alarm.text("service"), parts.prose);
    c.terminal.line(head + prose, colour);
    if (!parts.command.empty()) c.terminal.command(parts.command);
    for (const JsonValue& offer : offers) {
        c.terminal.line(offer.text("condition") + ":", colour);
        c.terminal.command(offer.text("command"));
    }
}

void show_faults_once(Context& c, const JsonValue& report, std::vector<JsonValue> alarms,
                      StatedFaults& stated) {
    auto incidents = report.at("incidents").items();
    std::erase_if(incidents, [&](const JsonValue& i) { return !touches(c, i); });
    const auto shown = std::span(incidents).first(std::min(incidents.size(), most_status_incidents));
    note_named_targets(report, shown, alarms, stated);
    // Alarms stay whole, except for the error of a target that they quote and for cross references.
    const StatedFaults of_targets = stated;
    for (const JsonValue& a : alarms) stated.add(a.text("service"), a.text("text"));
    for (const JsonValue& a : alarms)
        if (a.text("id") == "approval") stated.add_approval(a.text("service"));
    for (const JsonValue& i : shown) stated.add_incident(i);
    // The incident of a freeze has the same text. A critical alarm also reports an outage.
    std::erase_if(alarms, [&](const JsonValue& a) {
        return a.text("id") == "frozen" && a.text("severity") != "critical" &&
               stated.has_incident(a.text("incident"));
    });
    Outcomes outcomes;
    for (const JsonValue& service : report.at("services").items()) {
        const std::string warning = fence_warning_in_alarm(service, alarms);
        outcomes.omit(warning);
        stated.add(service.text("name"), warning);
    }
    for (const JsonValue& i : shown) {
        const auto belongs = [&](const JsonValue& a) { return a.text("incident") == i.text("id"); };
        std::vector<JsonValue> own;
        std::ranges::copy_if(alarms, std::back_inserter(own), belongs);
        std::erase_if(alarms, belongs);
        show_with_alarms(c, i, outcomes.rest_of(i, own), own, report, of_targets);
    }
    if (shown.size() < incidents.size())
        c.terminal.line(and_more(incidents.size() - shown.size(), "incident"));
    for (const JsonValue& a : alarms) show_alarm_once(c, a, report, of_targets);
}

} // namespace fairway::ctl
