// The datacenters as cards: how each one stands, what it answers and what it bears.
#include "config/counted.hpp"
#include "daemon/page/status.hpp"
#include "policies/report/alarms.hpp"
#include "policies/service/when.hpp"

#include <algorithm>
#include <cmath>

namespace fairway::daemon::page {

using namespace policies;

namespace {

/// What of a dead site is known is old: nothing is said of its load.
std::string load(const Facts& f, const DatacenterReport& d) {
    const auto& all = f.report.incidents;
    if (std::ranges::find(all, incident_id(IncidentKind::datacenter, d.name), &Incident::id) != all.end())
        return "";
    if (d.use) return "Load: " + percents(*d.use) + " of its capacity";
    if (d.load) return "Load: " + std::to_string(std::lround(*d.load));
    const auto is_missing = [&](const policies::Alarm& a) {
        return a.id == AlarmId::load_unknown && a.datacenter == d.name;
    };
    return std::ranges::any_of(f.report.alarms, is_missing) ? "Load: not reported" : "";
}

/// Each service counts by its answers. Without any they count alike.
std::string share_text(const Facts& f, const DatacenterReport& d) {
    double intended = 0, observed = 0, all = 0;
    for (const ServiceReport& s : f.report.services) {
        double answers = 0;
        for (const EndpointReport& e : s.endpoints) answers += static_cast<double>(e.answers);
        all += answers;
        const auto here = std::ranges::find(s.endpoints, d.name, &EndpointReport::datacenter);
        if (here == s.endpoints.end()) continue;
        intended += here->share * answers;
        observed += static_cast<double>(here->answers);
    }
    if (all > 0) return percents(intended / all) + " intended, " + percents(observed / all) + " observed";
    const auto services = static_cast<double>(std::max<std::size_t>(f.report.services.size(), 1));
    return percents(d.services / services) + " intended, no recent queries";
}

std::string card(const Facts& f, const DatacenterReport& d) {
    const SiteState is = state_of(f, d.name);
    const std::string bears = load(f, d);
    return "<li><h2>" + link("datacenter", d.name) + "</h2>" + state(is.mood, is.words) +
           "<p>Traffic: " + share_text(f, d) + "</p>" +
           (bears.empty() ? "" : "<p class=\"note\">" + bears + "</p>") + "</li>";
}

/// What somebody ordered for the whole datacenter.
std::string ordered(const Facts& f, const std::string& datacenter) {
    for (const Override& o : f.report.overrides) {
        if (o.scope.datacenter != datacenter || !o.scope.service.empty() || !o.scope.tag.empty()) continue;
        const std::string end = o.open_ended ? "" : " until " + when(o.expires, f.report.at.wall);
        switch (o.kind) {
        case Override::Kind::drain: return "drained" + end;
        case Override::Kind::maintenance: return "under maintenance" + end;
        case Override::Kind::force_down: return "forced down" + end;
        case Override::Kind::drill: return "simulated loss" + end;
        case Override::Kind::partial_drain: return "partly drained" + end;
        case Override::Kind::weight:
        case Override::Kind::address_drain:
        case Override::Kind::force_up:
        case Override::Kind::freeze: break;
        }
    }
    return {};
}

} // namespace

SiteState state_of(const Facts& f, const std::string& datacenter) {
    const auto dead = std::ranges::find(f.report.incidents, incident_id(IncidentKind::datacenter, datacenter),
                                        &Incident::id);
    if (dead != f.report.incidents.end() && dead->ending) return {Mood::warn, "recovering"};
    if (dead != f.report.incidents.end())
        return {Mood::bad, "down since " + when(f.report.at.wall_at(dead->since), f.report.at.wall)};
    const auto is_database = [&](const Incident& i) {
        return i.datacenter == datacenter && i.severity == Severity::critical &&
               i.kind == IncidentKind::database;
    };
    if (std::ranges::any_of(f.report.incidents, is_database))
        return {Mood::bad, "database needs an operator"};
    if (auto order = ordered(f, datacenter); !order.empty()) return {Mood::idle, std::move(order)};
    std::size_t here = 0, unfit = 0, degraded = 0, decided = 0;
    for (const ServiceReport& s : f.report.services)
        for (const EndpointReport& e : s.endpoints) {
            if (e.datacenter != datacenter) continue;
            ++here;
            const Mood mood = mood_of(e);
            if (mood == Mood::bad || mood == Mood::warn)
                ++(e.fit && e.degraded && !e.braked ? degraded : unfit);
            decided += mood != Mood::idle;
        }
    if (here == 0) return {Mood::idle, "no services"};
    if (unfit > 0)
        return {Mood::warn, std::to_string(unfit) + " of " + counted(here, "service") + " unhealthy"};
    if (degraded > 0)
        return {Mood::warn, std::to_string(degraded) + " of " + counted(here, "service") + " degraded"};
    return decided == 0 ? SiteState{Mood::idle, "not in use"} : SiteState{Mood::good, "healthy"};
}

std::string sites(const Facts& f) {
    std::string cards;
    for (const DatacenterReport& d : f.report.datacenters) cards += card(f, d);
    return "<ul id=\"datacenters\" class=\"sites\" aria-label=\"Datacenters\" data-live>" + cards + "</ul>\n";
}

} // namespace fairway::daemon::page
