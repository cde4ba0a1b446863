#include "policies/incidents/fenced_targets.hpp"

#include "policies/incidents/dead_sites.hpp"

#include <algorithm>
#include <unordered_map>

namespace fairway::policies {

namespace {

struct Fencing {
    std::string_view datacenter;
    WallTime since, until; ///< of the failures that it explains
    bool of_working_database, powered_off;
};

/// The fence of the open failover, or else of the last one.
std::optional<Fencing> fencing_of(const ServiceReport& s) {
    if (const auto& w = s.running; w && !w->origin.requested() && w->fence.begun())
        return Fencing{w->from, w->started, WallTime::max(), w->origin.cause == SwitchCause::application_down,
                       w->fence.powered_off};
    const auto& end = s.last_switch;
    if (!end || end->cause >= SwitchCause::requested_failover || !end->fence_begun || end->unfenced)
        return std::nullopt;
    return Fencing{end->from, end->started, end->at + std::chrono::minutes(1),
                   end->cause == SwitchCause::application_down, end->powered_off};
}

/// A site that dies can open a switch for its application before its database has been probed.
Fencing after_detection(Fencing f, const ServiceReport& s, Now now) {
    const auto site = std::ranges::find(s.endpoints, f.datacenter, &EndpointReport::datacenter);
    if (site != s.endpoints.end() && f.of_working_database &&
        now.wall_at(site->since) <= f.since + std::chrono::milliseconds(10) &&
        site->application == Readiness::unready)
        f.since = std::max(f.since, now.wall_at(site->since + probe_round));
    return f;
}

} // namespace

void mark_fenced_targets(Report& report) {
    std::unordered_map<std::string_view, Fencing> fences;
    for (const ServiceReport& s : report.services)
        if (const auto fencing = fencing_of(s))
            fences.emplace(s.name, after_detection(*fencing, s, report.at));
    if (fences.empty()) return;
    for (MemberReport& m : report.members) {
        if (m.verdict != Readiness::unready) continue;
        m.fenced = std::ranges::any_of(m.services, [&](const std::string& service) {
            const auto found = fences.find(service);
            if (found == fences.end()) return false;
            const Fencing& f = found->second;
            const WallTime failed = report.at.wall_at(std::min(m.first_failed, m.since));
            return f.datacenter == m.datacenter && failed >= f.since && failed <= f.until &&
                   (m.stateful ? f.of_working_database : f.powered_off);
        });
    }
}

} // namespace fairway::policies
