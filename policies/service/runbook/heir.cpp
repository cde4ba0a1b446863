#include "policies/service/runbook/heir.hpp"

#include "policies/service/database/lost_writes.hpp"
#include "policies/service/database/switch_end.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

bool has_same_servers(const Legacy& legacy, const ServiceContext& c, const std::string& datacenter) {
    const auto e = c.endpoint_in(datacenter);
    if (!e) return false;
    if (!legacy.definition) return true;
    const auto known = legacy.definition->targets.find(datacenter);
    return known != legacy.definition->targets.end() && known->second == stateful_targets(c, *e);
}

/// The members of a start remember the system that they last reported.
bool has_same_system(const Legacy& legacy, const ServiceContext& c) {
    const auto reports_it = [&](const MemberState& m) { return m.health.claim.system == legacy.system; };
    for (EndpointIndex e = 0; !legacy.system.empty() && e < c.bound.size(); ++e)
        if (c.any_member(e, reports_it)) return true;
    return false;
}

/// A copy of the database has the same system identifier, but its primary is still where it was.
bool has_seen_operation(const Legacy& legacy, const ServiceState& s, const ServiceContext& c) {
    if (!s.followed) return true;
    if (legacy.running)
        return s.absence.no_primary || c.datacenter(s.followed->endpoint) == legacy.running->to;
    const auto old = c.endpoint_in(legacy.rejoin->datacenter);
    const auto to = c.endpoint_in(legacy.rejoin->to);
    return old && to && (s.endpoints[*old].succession.superseded || s.endpoints[*to].succession.promoted);
}

bool has_needed_hooks(const Legacy& legacy, const Service& service) {
    using enum Hook::Step;
    const auto& hooks = service.hooks;
    if (!legacy.definition)
        return (!legacy.running || hooks.contains(promote)) && (!legacy.rejoin || hooks.contains(rejoin));
    return std::ranges::all_of(legacy.definition->hooks, [&](const auto& entry) {
        const auto& [step, hook] = entry;
        const bool needed = step == rejoin || (step != preflight && legacy.running);
        return !needed || (hooks.contains(step) && hooks.at(step) == hook);
    });
}

bool can_inherit(const Legacy& legacy, ServiceIndex index, const ServiceContext& c) {
    if (!c.service.follows_primary() || !has_needed_hooks(legacy, c.service)) return false;
    if (!legacy.definition && !has_same_system(legacy, c)) return false;
    if (!legacy.definition && !has_seen_operation(legacy, c.all[index], c)) return false;
    std::set<std::string> sites;
    if (legacy.running) sites.insert({legacy.running->from, legacy.running->to});
    if (legacy.rejoin) sites.insert({legacy.rejoin->datacenter, legacy.rejoin->to});
    sites.erase("");
    return std::ranges::all_of(sites,
                               [&](const std::string& site) { return has_same_servers(legacy, c, site); });
}

/// A service that has just been added knows nothing of the primary that the operation replaces.
void inherit_primary(ServiceState& heir, const ServiceState& removed) {
    heir.followed = removed.followed;
    heir.reign = removed.reign;
    heir.site = removed.site;
    heir.pair = removed.pair;
    const bool keeps_plan = heir.start.keeps_plan();
    heir.start = removed.start;
    heir.start.reopen(keeps_plan);
    for (EndpointIndex e = 0; e < heir.endpoints.size(); ++e) {
        EndpointState& to = heir.endpoints[e];
        const EndpointState& from = removed.endpoints[e];
        to.succession.superseded = from.succession.superseded;
        to.succession.rejoined = from.succession.rejoined;
        to.succession.promoted = from.succession.promoted;
        to.cold_start.pending = from.cold_start.pending;
    }
}

void inherit_switch(ServiceState& heir, const ServiceContext& c, ServiceState& removed) {
    if (!removed.running || (heir.running && is_at_work(*heir.running))) return;
    heir.running.inherit(std::move(removed.running), c.service.title(), heir.reign.term);
    if (heir.frozen && !removed.frozen && heir.running->fence.begun()) heir.running.pass_freeze();
    heir.pair.cleared_switch = removed.pair.cleared_switch;
}

void inherit_rejoin(ServiceState& heir, const ServiceContext& c, ServiceState& removed) {
    if (!removed.rejoin) return;
    if (!heir.rejoin_hook.running) {
        std::swap(heir.rejoin, removed.rejoin);
        heir.rejoin_hook.running = removed.rejoin_hook.running;
        heir.rejoin_hook.pause = removed.rejoin_hook.pause;
        heir.pair.cleared_rejoin = removed.pair.cleared_rejoin;
    }
    // A service awaits one datacenter at a time.
    if (!removed.rejoin || removed.rejoin->datacenter == heir.rejoin->datacenter) return;
    if (const auto later = c.endpoint_in(removed.rejoin->datacenter))
        heir.endpoints[*later].owes_rejoin = true;
}

/// A node that removed the service earlier has missed the switch, so its end is shared again as the heir's.
void inherit_failed_promotion(ServiceState& heir, ServiceState& removed) {
    if (heir.failed_promotion || !removed.failed_promotion) return;
    heir.failed_promotion = std::move(removed.failed_promotion);
    for (const SwitchEnd& end : removed.history.ends)
        if (!end.of_rejoin && end.id == heir.failed_promotion->switch_id &&
            end.started == heir.failed_promotion->started)
            heir.history.untold.push_back(end);
}

} // namespace

Legacy legacy_of(const ServiceState& s, const ServiceContext& c) {
    Legacy legacy{.title = c.service.title(), .definition = Legacy::Definition{.hooks = c.service.hooks}};
    for (const Operation<Switch>& w : switches_of(s, c))
        if (w.initiator == &s && !legacy.running && void_reason(*w.is, s, c).empty()) legacy.running = *w.is;
    for (const Operation<Rejoin>& r : rejoins_of(s, c))
        if (r.initiator == &s && !legacy.rejoin && !has_ended(*r.is, s)) legacy.rejoin = *r.is;
    // Only services that follow the primary continue each other's operations.
    for (EndpointIndex e = 0; c.service.follows_primary() && e < c.bound.size(); ++e)
        legacy.definition->targets.emplace(c.datacenter(e), stateful_targets(c, e));
    return legacy;
}

std::optional<ServiceIndex> heir_of(const Legacy& legacy, const ServiceContext& c) {
    std::vector<ServiceIndex> able;
    for (const ServiceState& s : c.all)
        if (can_inherit(legacy, s.index, context_of(c, s.index))) able.push_back(s.index);
    if (able.empty()) return std::nullopt;
    const ServiceIndex first = std::ranges::min(able, {}, [&](ServiceIndex s) {
        return std::pair(c.all[s].frozen.has_value(), c.model.services[s].title());
    });
    // Copies of a database have one system identifier, and the hooks of the wrong one must not run.
    const auto has_other_servers = [&](ServiceIndex s) {
        return c.binding->databases[s] != c.binding->databases[first];
    };
    if (!legacy.definition && std::ranges::any_of(able, has_other_servers)) return std::nullopt;
    return first;
}

void inherit(ServiceState& heir, const ServiceContext& c, ServiceState removed) {
    if (!heir.followed) inherit_primary(heir, removed);
    for (EndpointIndex e = 0; e < heir.endpoints.size(); ++e) {
        heir.endpoints[e].owes_rejoin |= removed.endpoints[e].owes_rejoin;
        heir.endpoints[e].succession.unfenced |= removed.endpoints[e].succession.unfenced;
    }
    inherit_switch(heir, c, removed);
    inherit_rejoin(heir, c, removed);
    inherit_failed_promotion(heir, removed);
    if (removed.lost_writes) note_lost_writes(heir, *removed.lost_writes);
    if (removed.history.last && (!heir.history.last || heir.history.last->at < removed.history.last->at))
        heir.history.last = removed.history.last;
    if (!heir.relaxed) heir.relaxed = removed.relaxed;
}

std::string abandonment_text(const Legacy& legacy) {
    const std::string removal =
        legacy.title + " was removed, and no other service has its database and its hooks. ";
    if (const auto& w = legacy.running; w && is_at_work(*w))
        return removal + "Switch " + w->id + " has ended at the step " + std::string(to_string(w->step())) +
               ". Check which database is the primary, and complete or undo the switch manually";
    if (!legacy.rejoin) return {};
    return removal + "The old primary in " + legacy.rejoin->datacenter +
           " has not rejoined. Keep it stopped, or make it a standby manually";
}

} // namespace fairway::policies
