#include "policies/service/database/systems.hpp"

#include "config/counted.hpp"
#include "config/sentence.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

const MemberState* last_primary(const SiteDatabase& database) {
    const auto found = std::ranges::find_if(
        database.members, [](const MemberState* m) { return m->health.claim.known == Role::primary; });
    return found == database.members.end() ? nullptr : *found;
}

bool has_primary_claim(const SiteDatabase& database) {
    return std::ranges::any_of(database.members,
                               [](const MemberState* m) { return claim_stands(m->health) == true; });
}

/// Every turn asks this, so it allocates nothing.
bool reports_several_systems(const ServiceContext& c, EndpointIndex e) {
    std::string_view first;
    bool several = false;
    c.each_stateful(e, [&](const MemberState& m) {
        const std::string& system = m.health.claim.system;
        if (first.empty()) first = system;
        several |= !system.empty() && system != first;
    });
    return several;
}

/// A member that has not been probed yet may have any system. A site that has never responded has its own
/// alarm.
bool are_systems_known(const ServiceContext& c, EndpointIndex e) {
    bool any = false, awaited = false;
    c.each_stateful(e, [&](const MemberState& m) {
        const bool named = !m.health.claim.system.empty();
        any |= named;
        awaited |= !named && looked_at(m) && m.health.last.begun == Instant{};
    });
    return any && !awaited;
}

} // namespace

std::vector<SiteDatabase> several_systems(const ServiceContext& c, EndpointIndex e) {
    if (c.service.has_cold_standbys() || !reports_several_systems(c, e)) return {};
    std::vector<SiteDatabase> all = databases_in(c, e);
    std::erase_if(all, [](const SiteDatabase& d) { return d.system.empty(); });
    if (all.size() < 2) all.clear();
    return all;
}

std::string missing_copies(const ServiceState& s, const ServiceContext& c, EndpointIndex to) {
    const auto from = seat(s, c);
    if (!from || from == to || several_systems(c, *from).empty() || !are_systems_known(c, to)) return {};
    const std::vector<SiteDatabase> copies = databases_in(c, to);
    std::vector<std::string> primaries;
    for (const SiteDatabase& database : site_data(s, c, *from).databases) {
        const MemberState* primary =
            database.max_lag && !database.system.empty() ? last_primary(database) : nullptr;
        if (primary && std::ranges::count(copies, database.system, &SiteDatabase::system) == 0)
            primaries.push_back(primary->spec.target_text());
    }
    if (primaries.empty()) return {};
    return "no standby in " + c.datacenter(to) + " has a copy of " + listed(primaries) +
           ". A switch would leave those data in " + c.datacenter(*from);
}

std::string partial_loss(const ServiceContext& c, EndpointIndex e) {
    const std::vector<SiteDatabase> all = several_systems(c, e);
    std::vector<std::string> lost;
    for (const SiteDatabase& database : all)
        if (const MemberState* primary = last_primary(database); primary && !has_primary_claim(database))
            lost.push_back(primary->spec.target_text());
    if (lost.empty() || primary_lost(c, e)) return {};
    return "only some primaries in " + c.datacenter(e) + " are lost (" + listed(lost) + ")";
}

bool is_system_lost(const ServiceContext& c, EndpointIndex e, const std::string& system) {
    const auto was_primary = [](const MemberState* m) {
        return m->health.claim.was_primary && m->health.claim.unclaimed;
    };
    const auto serves = [](const MemberState* m) {
        return m->health.claim.role == Role::primary && !m->health.claim.unclaimed;
    };
    return std::ranges::any_of(several_systems(c, e), [&](const SiteDatabase& d) {
        return d.system == system && std::ranges::any_of(d.members, was_primary) &&
               std::ranges::none_of(d.members, serves);
    });
}

bool is_partly_promoted(const ServiceState& s, const ServiceContext& c, std::span<const SiteClaim> claims,
                        EndpointIndex e) {
    if (!s.followed || !s.endpoints[e].succession.promoted) return false;
    const std::vector<SiteDatabase> sources = several_systems(c, s.followed->endpoint);
    const auto has_ended = [&](const std::string& system) {
        const auto source = std::ranges::find(sources, system, &SiteDatabase::system);
        if (source == sources.end() || system == s.followed->system) return false;
        return claims[s.followed->endpoint].ended() || !has_primary_claim(*source);
    };
    const auto has_rival = [&](const SiteDatabase& d) {
        return has_primary_claim(d) && !has_ended(d.system);
    };
    return has_ended(claims[e].system) && std::ranges::none_of(several_systems(c, e), has_rival);
}

} // namespace fairway::policies
