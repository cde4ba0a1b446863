// The table of services by datacenters.
#include "daemon/page/service_groups.hpp"
#include "daemon/page/status.hpp"

#include <algorithm>
#include <set>

namespace fairway::daemon::page {

using namespace policies;

namespace {

/// The result of the checks, whether or not the endpoint is in rotation.
SiteState checked_health(const EndpointReport& e) {
    const auto any_tier = [&](Readiness r) { return e.application == r || e.stateful == r; };
    if (e.cold && e.fit && !e.in_plan) return {Mood::idle, "cold standby"};
    if (any_tier(Readiness::unready)) return {Mood::bad, "unhealthy"};
    if (any_tier(Readiness::undecided)) return {Mood::idle, "no verdict yet"};
    if (e.suppressed) return {Mood::warn, "flapping"};
    return e.degraded ? SiteState{Mood::warn, "degraded"} : SiteState{Mood::good, "healthy"};
}

std::string detail_line(const std::string& html) {
    return html.empty() ? "" : " <small>" + html + "</small>";
}

std::string role_and_lag(const ServiceReport& s, const EndpointReport& e) {
    if (e.second_primary) return state(Mood::bad, "second primary");
    if (e.replaced) return "old primary";
    if (e.role == Role::primary) return "primary";
    if (!e.role && s.followed && s.followed->datacenter == e.datacenter) return "last known primary";
    std::string text = e.role ? "standby" : "";
    if (e.lag) text += (e.role ? ", lag&nbsp;" : "lag&nbsp;") + brief(*e.lag);
    return text;
}

std::string endpoint_cell(const ServiceReport& s, const std::string& datacenter) {
    const auto e = std::ranges::find(s.endpoints, datacenter, &EndpointReport::datacenter);
    if (e == s.endpoints.end()) return R"(<td role="cell"></td>)";
    const SiteState health = checked_health(*e);
    std::string html = state(health.mood, health.words);
    if (e->in_plan) html += " <b>" + percents(e->share) + "</b>";
    else if (e->excluded || (!e->fit && health.mood == Mood::good)) html += detail_line("out of rotation");
    if (!e->ordered.empty() && !e->excluded) html += detail_line("forced up");
    html += detail_line(role_and_lag(s, *e));
    if (e->use && health.mood != Mood::bad) html += detail_line("load " + percents(*e->use));
    return R"(<td role="cell" data-label=")" + escape(datacenter) + "\"><div" +
           (e->in_plan ? R"( class="traffic">)" : ">") + html + "</div></td>";
}

std::string move_summary(const Facts& f, const ServiceReport& s) {
    if (s.running) return "<b>switching to " + escape(s.running->to) + "</b>";
    std::string origins;
    std::optional<Instant> latest;
    for (const EndpointReport& e : s.endpoints) {
        if (!moved_from(s, e)) continue;
        origins += (origins.empty() ? "" : ", ") + escape(e.datacenter);
        latest = std::max(latest, e.left_answer);
    }
    if (origins.empty()) return escape(state_word(s));
    return "<b>moved from " + origins + "</b>" +
           (latest ? " " + ago(f.report.at.wall_at(*latest), f.report.at.wall) : "") +
           (s.state == ServiceStatus::serving ? "" : ", " + escape(state_word(s)));
}

std::string readiness(const ServiceReport& s) {
    if (!s.runs_runbook || s.approval_required) return {};
    return s.automatic_off.empty() ? "automatic failover ready"
                                   : state(Mood::warn, "automatic failover not ready");
}

std::string status_summary(const Facts& f, const ServiceReport& s, Attention attention) {
    const Now& now = f.report.at;
    if (attention <= Attention::failing_over)
        return state(Mood::bad, state_word(s)) +
               (s.state_since ? " " + since(now.wall_at(*s.state_since), now.wall) : "") +
               detail_line(why(f, s));
    // The loss of a datacenter is in the headline and in its column, so the rows do not repeat it.
    const bool obvious =
        mood_of(s) == Mood::good ||
        (answers_normally(s.state) && parse_incident_kind(s.incident) == IncidentKind::datacenter);
    return (attention == Attention::moved ? move_summary(f, s) : escape(state_word(s))) +
           (obvious && lacks_redundancy(s) ? ", no&nbsp;redundancy" : "") + detail_line(readiness(s)) +
           detail_line(obvious ? hook_progress(f, s) : why(f, s));
}

std::vector<std::string> datacenters_used(const Report& r, std::span<const ServiceReport* const> shown) {
    std::set<std::string_view> used;
    for (const ServiceReport* s : shown)
        for (const EndpointReport& e : s->endpoints) used.insert(e.datacenter);
    std::vector<std::string> names;
    for (const DatacenterReport& d : r.datacenters)
        if (used.contains(d.name)) names.push_back(d.name);
    return names;
}

std::string group_rows(const Facts& f, const AttentionGroup& group,
                       std::span<const ServiceReport* const> shown, const std::vector<std::string>& columns) {
    std::string rows;
    for (const ServiceReport* s : shown) {
        if (attention_of(*s) != group.attention) continue;
        rows += R"(<tr role="row"><th scope="row" role="rowheader">)" + link("service", s->name) + "</th>";
        for (const std::string& name : columns) rows += endpoint_cell(*s, name);
        rows += R"(<td role="cell" class="status">)" + status_summary(f, *s, group.attention) + "</td></tr>";
    }
    if (rows.empty()) return "";
    return R"(<tbody role="rowgroup" class=")" + std::string(group.id) +
           R"("><tr class="group" role="row"><th scope="rowgroup" role="rowheader" colspan=")" +
           std::to_string(columns.size() + 2) + "\">" + std::string(group.title) + "</th></tr>" + rows +
           "</tbody>";
}

} // namespace

std::string service_table(const Facts& f, std::span<const ServiceReport* const> shown) {
    const auto heading = [](const std::string& title) {
        return R"(<th scope="col" role="columnheader">)" + escape(title) + "</th>";
    };
    const auto columns = datacenters_used(f.report, shown);
    std::string html =
        R"(<div class="wide" role="region" tabindex="0" aria-label="Services by datacenter">)"
        R"(<table class="matrix" role="table"><caption>A framed cell receives traffic, and shows )"
        R"(its intended share of the answers.</caption><thead role="rowgroup"><tr role="row">)" +
        heading("Service");
    for (const std::string& name : columns) html += heading(name);
    html += heading("State") + "</tr></thead>";
    for (const AttentionGroup& group : attention_groups) html += group_rows(f, group, shown, columns);
    return html + "</table></div>";
}

} // namespace fairway::daemon::page
