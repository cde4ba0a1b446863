// What waits for a person: what is known, what could be lost, what the approval would do, and the command.
#include "config/counted.hpp"
#include "config/message.hpp"
#include "config/sentence.hpp"
#include "daemon/page/status.hpp"
#include "policies/incidents/incidents.hpp"
#include "policies/report/alarms.hpp"

#include <algorithm>

namespace fairway::daemon::page {

using namespace policies;

namespace {

constexpr std::size_t most_decisions = 5; ///< in full: the page of each service has its own

/// Each step, as `fairwayctl approve ID --dry-run` tells them. The loss and the command have parts of their
/// own.
std::string effect(const Facts& f, const Switch& w, const Stake& stake) {
    const auto told = f.if_approved.find(w.id);
    if (told == f.if_approved.end() || told->second.empty()) // the daemon is busy, or the switch has gone on
        return "No preview is available. To request one:" +
               command("fairwayctl approve " + shell_word(w.id) + " --dry-run");
    std::string lines;
    for (const std::string& line : told->second)
        if (line.find(stake.command) == line.npos && stake.loss.find(line) == line.npos)
            lines += "<li>" + escape(line) + "</li>";
    return "<ul>" + lines + "</ul>";
}

std::string part(const char* title, const std::string& html) {
    return html.empty() ? "" : std::string("<div><dt>") + title + "</dt><dd>" + html + "</dd></div>";
}

} // namespace

std::string decision(const Facts& f, const ServiceReport& s) {
    if (!waits_for_approval(s) || !s.stake) return "";
    const Switch& w = *s.running;
    const Stake& stake = *s.stake;
    return "<article class=\"decision\"><h3>" + link("service", s.name) + ": switch to " + escape(w.to) +
           "?</h3><dl>" + part("Situation", escape(stake.known)) +
           part("Possible data loss", escape(stake.loss)) +
           part("Steps after approval", effect(f, w, stake)) +
           part("Do this first", stake.first.empty() ? "" : escape(as_sentence(stake.first))) +
           part(stake.first.empty() ? "To approve" : "Then approve",
                stake.choices.empty() ? command(stake.command) : offers(stake.choices)) +
           "</dl><p class=\"note\">Pending " + since(w.step_since, f.report.at.wall) +
           ". Alarm: " + alarm_link({.id = alarm_name(AlarmId::approval)}) + "</p></article>";
}

std::vector<std::string> decisions_shown(const Report& report) {
    std::vector<std::string> ids;
    for (const ServiceReport& s : report.services)
        if (waits_for_approval(s) && ids.size() < most_decisions) ids.push_back(s.running->id);
    return ids;
}

std::string decisions(const Facts& f) {
    std::string shown;
    std::size_t waiting = 0;
    for (const ServiceReport& s : f.report.services)
        if (waits_for_approval(s) && ++waiting <= most_decisions) shown += decision(f, s);
    if (waiting == 0) return "<div id=\"decisions\" data-live></div>";
    if (waiting > most_decisions)
        shown += "<p><a href=\"/?state=waiting#services\">All " + std::to_string(waiting) +
                 " pending approvals</a></p>";
    return section("decisions", counted(waiting, "pending approval"), shown);
}

} // namespace fairway::daemon::page
