#include "daemon/page/usable_commands.hpp"

#include "policies/incidents/incidents.hpp"
#include "policies/report/alarms.hpp"

#include <algorithm>

namespace fairway::daemon::page {

using namespace policies;

namespace {

/// The conditions of Gate::check_rejoin that also apply if another node would run the hook.
bool rejoin_is_blocked(const Report& r, const ServiceReport& s) {
    const auto doubts_primary = [&](const policies::Alarm& a) {
        return a.service == s.name && (a.id == AlarmId::no_primary || a.id == AlarmId::two_primaries ||
                                       a.id == AlarmId::another_history);
    };
    return r.doubt || (s.running && !s.running->waits()) || std::ranges::any_of(r.alarms, doubts_primary);
}

/// A preflight needs both sites.
bool preflight_lacks_site(const Report& r, const ServiceReport& s, const std::string& target) {
    const auto is_lost = [&](const DatacenterReport& d) { return d.name == target && d.down; };
    return is_down(s) || std::ranges::any_of(r.datacenters, is_lost);
}

bool command_would_fail(const Report& r, const policies::Alarm& a, const ServiceReport& s) {
    if (a.id == AlarmId::rejoin) return s.refuses_rejoin || rejoin_is_blocked(r, s);
    if (a.id == AlarmId::preflight || a.id == AlarmId::cannot_fence)
        return preflight_lacks_site(r, s, a.datacenter);
    return false;
}

} // namespace

std::string usable_command(const Report& r, const policies::Alarm& a, const std::string& command) {
    const auto s = std::ranges::find(r.services, a.service, &ServiceReport::name);
    return s != r.services.end() && command_would_fail(r, a, *s) ? "" : command;
}

std::vector<Offer> usable_offers(const Report& r, const policies::Alarm& a) {
    std::vector<Offer> all = a.offers;
    for (Offer& offer : all) offer.command = usable_command(r, a, offer.command);
    std::erase_if(all, [](const Offer& offer) { return offer.command.empty(); });
    return all;
}

} // namespace fairway::daemon::page
