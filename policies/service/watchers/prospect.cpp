#include "policies/service/watchers/prospect.hpp"

#include "policies/service/database/claims.hpp"
#include "policies/service/database/cold.hpp"
#include "policies/service/database/database.hpp"
#include "policies/service/database/runner.hpp"
#include "policies/service/database/shared_database.hpp"
#include "policies/service/database/standbys.hpp"
#include "policies/service/database/trigger.hpp"
#include "policies/service/overrides/overrides.hpp"
#include "policies/service/overrides/rulings.hpp"
#include "policies/service/runbook/automatic_start.hpp"
#include "policies/service/sites/site_facts.hpp"

namespace fairway::policies {

namespace {

/// The first standby that only an override keeps from taking over.
std::optional<EndpointIndex> excluded_standby(const ServiceState& s, const ServiceContext& c) {
    for (const EndpointIndex e : std::get<ActivePassive>(c.service.policy).order) {
        if (e == seat(s, c) || !excludes(ruling_override(c, e)) || is_replaced(s, c, e)) continue;
        const bool stands_by =
            c.service.has_cold_standbys()
                ? copy_verdict(c, e) == Readiness::ready
                : has_standby_database(s, c, e) && proven_application(s.endpoints[e]) == Readiness::ready;
        if (stands_by) return e;
    }
    return std::nullopt;
}

} // namespace

bool fails_over_automatically(const Service& service) {
    return service.follows_primary() && service.hooks.contains(Hook::Step::promote) &&
           service.failover == Service::Failover::automatic;
}

const Override* override_against_failover(const ServiceState& s, const ServiceContext& c) {
    if (open_switch(s, c)) return nullptr;
    if (best_standby(s, c)) return s.frozen ? freezing_override(c) : nullptr;
    const auto standby = excluded_standby(s, c);
    if (!standby) return nullptr;
    return s.frozen ? freezing_override(c) : ruling_override(c, *standby);
}

std::optional<ComingFailover> coming_failover(const ServiceState& s, const ServiceContext& c) {
    if (!(s.absence.no_primary || s.site_faults.partial_failure) || !s.followed ||
        !fails_over_automatically(c.service))
        return std::nullopt;
    if (s.frozen || open_switch(s, c) || !s.runbook.drill_held.empty()) return std::nullopt;
    const Outage outage = outage_of(s, c, claims_of(s, c));
    const auto to = best_standby(s, c);
    if (outage.kind == Outage::Kind::none || !to || failover_would_ask(s, c, *to)) return std::nullopt;
    return ComingFailover{c.datacenter(*to), outage.starts};
}

std::string switch_progress(const Switch& w, const std::string& whose) {
    return "a switch to " + w.to + whose +
           (w.waits() ? " needs approval" : " is under way (" + std::string(to_string(w.step())) + ")");
}

std::string who_could_take_over(const ServiceState& s, const ServiceContext& c) {
    const auto best = best_standby(s, c);
    const std::string who = best ? c.datacenter(*best) : "";
    const bool promotes = c.service.hooks.contains(Hook::Step::promote);
    const bool asks = promotes && best && failover_would_ask(s, c, *best);
    // A switch that only awaits approval does not hold back a service that can fail over automatically.
    const auto other = find_switch(s, c, [&](const Operation<Switch>& w) {
        return !w.copy && w.initiator != &s && (!promotes || asks || is_at_work(*w.is));
    });
    if (other)
        return switch_progress(*other.is, " for " + c.model.services[other.initiator->index].title() +
                                              ", which shares the database,");
    if (const auto* elsewhere = c.votes ? switch_elsewhere(s, c) : nullptr)
        return switch_progress(elsewhere->is, " on " + c.votes->cluster.nodes[elsewhere->node].name);
    if (const auto held = best ? std::nullopt : excluded_standby(s, c))
        return c.datacenter(*held) + " could take over, but " +
               deed(*ruling_override(c, *held), "it", c.now.wall) +
               (s.frozen ? " The service is also frozen." : "");
    if (!promotes)
        return "promote " + (best ? "the standby in " + who : "a standby") + ", and traffic follows it";
    if (!best) return "no standby can take over";
    if (!s.runbook.drill_held.empty()) return who + " could take over, but a drill promotes nothing";
    if (s.frozen) return who + " could take over, but the service is frozen";
    if (asks && !(c.users && first_sharer(s, c, c.users->outlook.starting(c))))
        return who + " could take over, but not without approval";
    if (const Duration after = failover_delay(s, c);
        after > 0s && !asks && s.followed && site_gone(c, s.followed->endpoint))
        return who + " takes over if this lasts for " + brief(after) + " (failover.after)";
    // No hold runs for a database that only times out while its application passes.
    if (asks || s.absence.critical || !s.followed || !s.site.database_down) return who + " could take over";
    return who + " takes over if this lasts for " + brief(c.service.no_primary_hold) + " (no_primary_hold)";
}

} // namespace fairway::policies
