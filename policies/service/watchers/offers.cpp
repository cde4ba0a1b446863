#include "policies/service/watchers/offers.hpp"

#include "policies/service/database/database.hpp"
#include "policies/service/database/followers.hpp"
#include "policies/service/database/standbys.hpp"
#include "policies/service/overrides/command_text.hpp"
#include "policies/service/overrides/overrides.hpp"
#include "policies/service/overrides/rulings.hpp"
#include "policies/service/overrides/steering.hpp"
#include "policies/service/sites/eligibility.hpp"
#include "policies/service/sites/site_facts.hpp"
#include "policies/service/watchers/impact.hpp"
#include "policies/service/watchers/prospect.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

const std::string sends_traffic = "to send the traffic there", allows_failover = "to allow the failover";

/// The end of an override for more than this service may meet the freeze of another one.
Offer end_offer(const std::string& condition, const Override& o, const ServiceState& s,
                const ServiceContext& c) {
    return {condition, o.scope.service.empty() ? end_command(o, c.overrides)
                                               : command_text(EndOverride{o.scope, o.kind}, s, c)};
}

/// Returns the override that would have the same effect on the service if only `others` were left, or null.
const Override* override_behind(const Override& o, std::span<const Override> others,
                                const ServiceContext& c) {
    const std::string title = c.service.title();
    if (o.kind == Override::Kind::freeze)
        return freezing(others, place_of(c.model, c.service, title), c.now.wall);
    for (EndpointIndex e = 0; e < c.service.endpoints.size(); ++e) {
        if (ruling_override(c, e) != &o) continue;
        const Override* next =
            ruling(others, place_of(c.model, c.service, title, c.datacenter(e)), c.now.wall);
        return next && excludes(next) == excludes(&o) ? next : nullptr;
    }
    return nullptr;
}

/// Ends the override, and then each one that it hides.
std::vector<Offer> end_offers(const std::string& condition, const Override& o, const ServiceState& s,
                              const ServiceContext& c) {
    std::vector<Offer> offers;
    std::vector<Override> others(c.overrides.begin(), c.overrides.end());
    for (const Override* next = &o; next; next = override_behind(o, others, c)) {
        offers.push_back(end_offer(offers.empty() ? condition : "and then", *next, s, c));
        std::erase_if(others, [id = next->id](const Override& other) { return other.id == id; });
    }
    return offers;
}

/// The `force up` of a site that is answered and fails. Returns null if there is none.
const Override* harmful_force(const ServiceState& s, const ServiceContext& c) {
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e)
        if (is_forced_up(c, e) && fails_clients(s, c, e)) return ruling_override(c, e);
    return nullptr;
}

std::vector<Offer> raised_weights(const ServiceState& s, const ServiceContext& c) {
    SetOverride set{
        .scope = {c.service.name.to_string()}, .reason = "outage", .kind = Override::Kind::weight};
    for (const std::string& site : idle_sites(s, c)) set.weights[site] = 100;
    if (set.weights.empty() || !takes_weights(c.service.policy)) return {};
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e)
        if (!c.service.endpoints[e].backup) set.weights.try_emplace(c.datacenter(e), 0);
    return {{sends_traffic, command_text(set, s, c)}};
}

std::vector<Offer> ways_to_healthy_site(const ServiceState& s, const ServiceContext& c) {
    const bool has_healthy_site = std::ranges::any_of(s.endpoints, [](const EndpointState& e) {
        return e.observed.readiness == Readiness::ready && !e.excluded;
    });
    if (const Override* o = has_healthy_site ? nullptr : needless_exclusion(s, c))
        return end_offers(sends_traffic, *o, s, c);
    if (!has_healthy_site || s.outage.all_down) return raised_weights(s, c);
    const Override* o = harmful_force(s, c);
    if (!o && s.frozen) o = freezing_override(c);
    return o ? end_offers(allows_failover, *o, s, c) : std::vector<Offer>();
}

std::vector<Offer> ways_to_primary(const ServiceState& s, const ServiceContext& c) {
    const EndpointIndex from = s.followed->endpoint;
    const Override* exclusion = s.endpoints[from].excluded ? ruling_override(c, from) : nullptr;
    const bool works = !failure_for_clients(s, c, from);
    const bool only_held = answer_is_error(s, c) ? works && !exclusion : primary_has_left(s, c, from);
    if (const Override* freeze = s.frozen && only_held ? freezing_override(c) : nullptr)
        return end_offers("to let the traffic follow the primary", *freeze, s, c);
    std::vector<Offer> offers;
    if (exclusion && works)
        offers = end_offers("to serve from " + c.datacenter(from) + " again", *exclusion, s, c);
    const auto standby = best_standby(s, c);
    // An exclusion starts no hook, and `failover.after` only delays one.
    const auto coming = coming_failover(s, c);
    const bool is_delayed =
        coming && coming->starts > c.now.mono && failover_delay(s, c) > 0s && site_gone(c, from);
    if (standby && !open_switch(s, c) && (is_delayed || (s.endpoints[from].excluded && !coming)))
        add_offer(offers, is_delayed ? "to fail over now" : "to fail over",
                  Failover{c.service.title(), c.datacenter(*standby)}, s, c);
    if (!offers.empty() || works) return offers;
    const Override* o = override_against_failover(s, c);
    if (!o && standby && !open_switch(s, c) && !s.absence.no_primary) o = harmful_force(s, c);
    return o ? end_offers(allows_failover, *o, s, c) : offers;
}

} // namespace

std::string usable_command(const Order& order, const ServiceState& s, const ServiceContext& c) {
    const Group* group = c.service.group && c.binding ? &c.model.groups[*c.service.group] : nullptr;
    const ServiceIndex leader = group && group->ordered ? group->services.front() : s.index;
    const std::string why =
        leader == s.index ? refusal(order, s, c) : refusal(order, c.all[leader], context_of(c, leader));
    return why.empty() ? command_text(order, s, c) : "";
}

void add_offer(std::vector<Offer>& offers, std::string condition, const Order& order, const ServiceState& s,
               const ServiceContext& c) {
    if (std::string command = usable_command(order, s, c); !command.empty())
        offers.push_back({std::move(condition), std::move(command)});
}

std::vector<Offer> ways_out(const ServiceState& s, const ServiceContext& c) {
    if (const Override* freeze = held_switch(s, c) ? freezing_override(c) : nullptr)
        return end_offers("to let the switch continue", *freeze, s, c);
    if (!c.service.follows_primary()) return ways_to_healthy_site(s, c);
    if (s.followed) return ways_to_primary(s, c);
    const Override* freeze = s.frozen && s.claims.claimed ? freezing_override(c) : nullptr;
    return freeze ? end_offers("to let the traffic follow the primary", *freeze, s, c) : std::vector<Offer>();
}

const Override* needless_exclusion(const ServiceState& s, const ServiceContext& c) {
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e) {
        const Override* o = ruling_override(c, e);
        if (excludes(o) && s.endpoints[e].observed.readiness == Readiness::ready &&
            named(c.service, e, s.endpoints[e].weight))
            return o;
        if (const Override* of_address = o ? nullptr : drain_of_address(s, c, e)) return of_address;
    }
    return nullptr;
}

std::vector<std::string> idle_sites(const ServiceState& s, const ServiceContext& c) {
    std::vector<std::string> idle;
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e)
        if (s.endpoints[e].weight == 0 && s.endpoints[e].excluded && could_serve(s, c, e))
            idle.push_back(c.datacenter(e));
    return idle;
}

const Override* drain_of_address(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    const EndpointState& state = s.endpoints[e];
    if (state.drained.empty()) return nullptr;
    const std::vector<IpAddress>& addresses = c.service.endpoints[e].addresses;
    const std::string title = c.service.title();
    const Place place = place_of(c.model, c.service, title, c.datacenter(e));
    for (std::size_t i = 0; i < std::min(addresses.size(), state.assessment.healthy.size()); ++i)
        if (const Override* o = address_drain(c.overrides, place, addresses[i], c.now.wall);
            o && state.assessment.healthy[i])
            return o;
    return nullptr;
}

} // namespace fairway::policies
