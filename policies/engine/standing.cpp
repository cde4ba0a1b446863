// The standing decisions of services, which secondary name servers follow.
#include "policies/engine/state.hpp"

#include "policies/choose/selection.hpp"
#include "policies/service/overrides/overrides.hpp"
#include "policies/service/overrides/steering.hpp"
#include "policies/service/sites/site_facts.hpp"

#include <algorithm>
#include <iterator>

namespace fairway::policies {

namespace {

/// A new service may look for its primary for so long before secondaries get it in the configured order.
constexpr Duration primary_search_limit = 30s;

/// Whether an override with --this-node applies to the service in any datacenter.
bool is_overridden_here(const Model& model, const Service& service, std::span<const Override> overrides) {
    return model.cluster && std::ranges::any_of(overrides, [&](const Override& o) {
               return o.this_node &&
                      covers({o.scope.service, "", o.scope.tag}, place_of(model, service, service.title()));
           });
}

/// `local`: an override with --this-node applies, and may be the cause of a move that is still provisional.
std::optional<EndpointIndex> standing_place(const ServiceState& s, const Service& service, bool local) {
    if (service.follows_primary()) return s.followed ? std::optional(s.followed->endpoint) : std::nullopt;
    if (!std::holds_alternative<ActivePassive>(service.policy)) return std::nullopt;
    if (!s.latch.provisional) return s.latch.active;
    const EndpointIndex agreed = s.latch.provisional->agreed;
    const bool stays =
        local ? s.endpoints[agreed].readiness != Readiness::unready : s.latch.provisional->refuted;
    return stays ? agreed : s.latch.active;
}

/// The endpoint as the other nodes have it, which know only the `shared` overrides.
EndpointState under_shared(EndpointState state, const Service& service, EndpointIndex e, const Place& place,
                           std::span<const Override> shared, WallTime now) {
    std::erase_if(state.drained, [&](const IpAddress& a) { return !address_drain(shared, place, a, now); });
    state.excluded = excludes(ruling(shared, place, now)) ||
                     are_last_addresses(state.drained, service.endpoints[e], nullptr) ||
                     !named(service, e, state.weight);
    return state;
}

/// Whether the addresses of the alias or object are known, or it is known to have none.
bool is_source_known(const AliasState& a, const Model& model, const std::string& datacenter) {
    if (!a.alias.addresses().empty() || a.alias.deleted) return true;
    if (!a.alias.object) return a.alias.failing;
    const bool record =
        model.services[a.service].endpoints[a.endpoint].object->kind == KubernetesObject::Kind::record;
    if (std::ranges::count(model.unheard, ObjectSource{datacenter, record}, &UnheardSource::source) > 0)
        return false;
    return a.missing || a.alias.failing || (a.hosts.empty() && !a.alias.error.empty());
}

/// Health plays no part: only overrides and what the endpoint's object requests. A deleted object leaves
/// with its addresses, which are released as soon as another endpoint takes over.
StandingDecision::Site standing_site(const EndpointState& state, const Service& service, EndpointIndex e) {
    const Endpoint& endpoint = service.endpoints[e];
    StandingDecision::Site site{.drained = state.drained};
    const bool in = !state.excluded || state.spares_primary;
    if (endpoint.requested_weight || in != (endpoint.weight > 0 && includes(service.policy, e)))
        site.in_rotation = in;
    return site;
}

/// After a start, the drain that an object requests is in force until the other endpoints have a verdict,
/// even if it was deferred before and will be again.
bool is_drain_unsettled(const ServiceState& s, const Service& service, EndpointIndex e) {
    return service.endpoints[e].requested_weight == 0U && s.endpoints[e].weight == 0 &&
           std::ranges::none_of(s.endpoints, usable_here);
}

std::map<EndpointIndex, StandingAnswer> frozen_choices(const AnswerPlan& plan, const Service& service) {
    std::map<EndpointIndex, StandingAnswer> choices;
    for (const Choice& choice : plan.choices)
        if (choice.endpoint < service.endpoints.size() &&
            (choice.weight > 0 || plan.kind != AnswerPlan::Kind::draw))
            choices.emplace(choice.endpoint, StandingAnswer{service.name, 0, choice.cname, choice.addresses});
    return choices;
}

void keep_resolved(StandingDecision::Site& site, const StandingDecision* before, const AliasKey& key) {
    if (!before) return;
    const auto known = before->sites.find(key.datacenter);
    if (known == before->sites.end() || known->second.source != key.name) return;
    site.source = key.name;
    site.resolved = known->second.resolved;
}

bool was_transferred(const IpAddress& address, const StandingDecision* before,
                     const std::string& datacenter) {
    if (!before) return false;
    const auto site = before->sites.find(datacenter);
    return site != before->sites.end() && std::ranges::count(site->second.resolved, address) > 0;
}

/// Whether the service is served from other endpoints, and not from this one.
bool is_served_without(const ServiceState& s, const Service& service, EndpointIndex e) {
    const auto serves = [&](EndpointIndex i) {
        const bool remembered = !s.start.served() && std::ranges::count(s.answer.last_good, i) > 0;
        return !s.endpoints[i].excluded && (usable_here(s.endpoints[i]) || remembered);
    };
    for (EndpointIndex other = 0; other < s.endpoints.size(); ++other) {
        if (serves(other)) return !serves(e);
        if (other != e && is_drain_unsettled(s, service, other)) return true;
    }
    return false;
}

const StandingDecision* decision_of(const StandingDecisions& all, const std::string& title) {
    const auto found = all.find(title);
    return found == all.end() ? nullptr : &found->second;
}

/// Without the addresses of aliases and objects. Unset: the service is still looking for its primary.
std::optional<StandingDecision> standing_decision(const ServiceState& s, const Model& model,
                                                  std::span<const Override> overrides,
                                                  const StandingDecision* before, Now now) {
    const Service& service = model.services[s.index];
    const bool local = is_overridden_here(model, service, overrides);
    std::vector<Override> shared;
    if (local) std::ranges::remove_copy(overrides, std::back_inserter(shared), true, &Override::this_node);
    const std::string title = local ? service.title() : "";
    StandingDecision decision;
    if (const auto place = standing_place(s, service, local))
        decision.place = model.datacenter_of(service, *place).name;
    else if (before) decision.place = before->place;
    else if (service.follows_primary() && now.mono < s.born + primary_search_limit) return std::nullopt;
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e) {
        const std::string& datacenter = model.datacenter_of(service, e).name;
        auto site =
            local ? standing_site(under_shared(s.endpoints[e], service, e,
                                               place_of(model, service, title, datacenter), shared, now.wall),
                                  service, e)
                  : standing_site(s.endpoints[e], service, e);
        if (before && before->sites.contains(datacenter) && is_drain_unsettled(s, service, e))
            site.in_rotation = before->sites.at(datacenter).in_rotation;
        if (site != StandingDecision::Site{}) decision.sites.emplace(datacenter, std::move(site));
    }
    if (s.frozen && (!local || freezing(shared, place_of(model, service, title), now.wall)))
        freeze_standing(decision, model, service, frozen_choices(*s.frozen, service));
    return decision;
}

} // namespace

StandingDecisions Engine::standing_decisions(const StandingDecisions& earlier, Now now) const {
    const Model& in_force = state_->model();
    StandingDecisions all;
    for (const ServiceState& s : state_->services()) {
        const Service& service = in_force.services[s.index];
        const auto has_it = [&](const Zone& z) { return z.transfer.on() && service.name.is_under(z.name); };
        if (std::ranges::none_of(in_force.zones, has_it)) continue;
        std::string title = service.title();
        if (auto decision =
                standing_decision(s, in_force, state_->overrides(), decision_of(earlier, title), now))
            all.emplace(std::move(title), std::move(*decision));
    }
    for (const auto& [key, a] : state_->aliases().all()) {
        const auto decision = all.find(key.service);
        if (decision == all.end()) continue;
        StandingDecision::Site& site = decision->second.sites[key.datacenter];
        if (is_source_known(a, state_->aliases().configured(), key.datacenter)) {
            site.source = key.name;
            site.resolved = a.alias.addresses();
            if (const auto family = in_force.services[a.service].family)
                std::erase_if(site.resolved, [&](const IpAddress& one) { return one.family != *family; });
            // A secondary cannot withdraw an address, so a new one has to pass first, if there is an
            // alternative.
            const StandingDecision* before = decision_of(earlier, key.service);
            std::vector<IpAddress> proven;
            for (const IpAddress& one : site.resolved)
                if (state_->aliases().address_passes(a, one) || was_transferred(one, before, key.datacenter))
                    proven.push_back(one);
            if (!proven.empty() ||
                (decision->second.place != key.datacenter &&
                 is_served_without(state_->services()[a.service], in_force.services[a.service], a.endpoint)))
                site.resolved = std::move(proven);
        } else {
            keep_resolved(site, decision_of(earlier, key.service), key);
        }
    }
    return all;
}

template<class F>
static std::set<Name> transferred_zones_of(const Model& model, std::span<const ServiceState> services,
                                           F is_meant) {
    std::set<Name> zones;
    for (const ServiceState& s : services) {
        const Service& service = model.services[s.index];
        if (!is_meant(s, service)) continue;
        if (const Zone* zone = closest_zone(service.name, model.zones, &Zone::name);
            zone && zone->transfer.on())
            zones.insert(zone->name);
    }
    return zones;
}

std::set<Name> Engine::zones_frozen_here() const {
    return transferred_zones_of(
        model(), state_->services(), [&](const ServiceState& s, const Service& service) {
            return s.frozen && is_overridden_here(model(), service, state_->overrides());
        });
}

std::set<Name> Engine::zones_in_abstention() const {
    return transferred_zones_of(model(), state_->services(), [](const ServiceState& s, const Service&) {
        return s.pair.abstains_since.has_value();
    });
}

bool Engine::is_cut_off() const { return state_->votes().cut_off.has_value(); }

} // namespace fairway::policies
