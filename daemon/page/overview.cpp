// The overview, and what all pages have around them.
#include "config/sentence.hpp"
#include "daemon/json/state_words.hpp"
#include "daemon/page/status.hpp"
#include "policies/incidents/incidents.hpp"
#include "policies/service/overrides/command_text.hpp"
#include "policies/service/overrides/steering.hpp"

#include <algorithm>
#include <span>

namespace fairway::daemon::page {

using namespace policies;

/// Its state alone may look well while its alarms do not: two databases that take writes.
Mood mood_of(const ServiceReport& s) {
    if (s.trouble == Severity::critical) return Mood::bad;
    if (answers_normally(s.state)) return s.trouble == Severity::warning ? Mood::warn : Mood::good;
    return s.state == ServiceStatus::undecided || s.state == ServiceStatus::excluded ? Mood::warn : Mood::bad;
}

Mood mood_of(const EndpointReport& e) {
    if (e.excluded) return Mood::idle;
    const bool fails = (e.application == Readiness::unready && !e.cold) || e.stateful == Readiness::unready;
    if (!e.ordered.empty() && fails) return Mood::bad; // It is eligible only because it is forced up.
    if (e.braked || e.suppressed || (e.fit && e.degraded)) return Mood::warn;
    if (e.fit) return Mood::good;
    return endpoint_state(e) == "undecided" ? Mood::idle : Mood::bad;
}

Mood mood_of(const MemberReport& m) {
    if (m.held) return Mood::warn;
    if (m.verdict == Readiness::undecided) return Mood::idle;
    if (m.verdict == Readiness::unready) return Mood::bad;
    return m.requirements == Readiness::unready ? Mood::warn : Mood::good;
}

Mood mood_of(const Report& report) {
    Severity worst = Severity::info;
    for (const Incident& i : report.incidents)
        if (!i.planned) worst = std::max(worst, i.severity);
    if (worst != Severity::info) return worst == Severity::critical ? Mood::bad : Mood::warn;
    const auto serves = [](const ServiceReport& s) {
        return s.state != ServiceStatus::undecided && s.impact == Impact::served;
    };
    return !report.services.empty() && std::ranges::all_of(report.services, serves) ? Mood::good : Mood::idle;
}

std::string frame(const Facts& f, std::string_view title, const std::string& main, const std::string& tab) {
    return document(
        {std::string(title), f.node, f.report.at.wall, f.report.generation, f.age, mood_of(f.report), tab}, main);
}

namespace {

/// The command needs --while-frozen only if a freeze may hold a service in the scope of the override.
std::string ending_of(const Override& o, const Report& report) {
    const auto may_be_held = [&](const ServiceReport& s) {
        using enum ServiceStatus;
        if (s.state != frozen && s.state != undecided && s.state != not_judged) return false;
        if (!o.scope.service.empty() && s.group.empty() && !means(o.scope.service, s.name)) return false;
        return o.scope.datacenter.empty() ||
               std::ranges::count(s.endpoints, o.scope.datacenter, &EndpointReport::datacenter) > 0;
    };
    const bool may_meet_freeze = std::ranges::any_of(report.services, may_be_held);
    return end_command(o, may_meet_freeze ? std::span(report.overrides) : std::span<const Override>());
}

} // namespace

std::string overrides(const Facts& f) {
    Table t{"Overrides", {"Override", "Scope", "Operator", "Expires", "Reason", "To end it"}, {}};
    constexpr std::size_t most = 20;
    const auto& all = f.report.overrides;
    for (const Override& o : std::span(all).first(std::min(all.size(), most)))
        t.rows.push_back({escape(to_string(o.kind)) +
                              (o.steers() ? "<small>" + escape(steering_text(o)) + "</small>" : ""),
                          escape(o.scope.to_string()), escape(o.operator_name),
                          o.open_ended ? "never" : until(o.expires, f.report.at.wall),
                          "<span class=\"why\">" + escape(o.reason) + "</span>",
                          command(ending_of(o, f.report))});
    if (all.empty()) return "<div id=\"overrides\" data-live></div>";
    return section("overrides", "Overrides",
                   t.to_string("") + note_of_more(all.size(), most, "fairwayctl status --wide"));
}

std::string overview(const Facts& f, const Listing& l) {
    const auto& all = f.report.incidents;
    const bool wrong = !all.empty() && !all.front().planned && all.front().severity > Severity::info;
    return frame(f, "Overview",
                 incidents(f) + decisions(f) + sites(f) + overrides(f) +
                     graph(f, "/", {{"find", l.find}, {"state", l.state}, {"site", l.site}, {"tag", l.tag}, {"policy", l.policy}}) +
                     services(f, l) + name_servers(f) +
                     recent_events(f),
                 wrong ? as_sentence(all.front().text) : headline(f.report));
}

std::string not_found(const Facts& f, const std::string& title, const std::string& what) {
    return document({title, f.node, f.report.at.wall, f.report.generation, f.age, Mood::idle},
                    R"(<div id="unknown" data-live><h1>)" + escape(title) + "</h1><p class=\"lead\">" + escape(what) +
                        "</p><p><a href=\"/\">Overview</a></p></div>");
}

} // namespace fairway::daemon::page
