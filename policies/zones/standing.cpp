#include "policies/zones/standing.hpp"

#include <algorithm>
#include <iterator>

namespace fairway::policies {
namespace {

using StandingEndpoints = std::vector<EndpointIndex>;

/// One service under its standing decision.
class StandingService {
  public:
    StandingService(const Model& model, const Service& service, const StandingDecision* decision,
                    bool may_alias)
        : model_(model), service_(service), decision_(decision), may_alias_(may_alias) {}

    StandingAnswer answer() const {
        StandingAnswer out{service_.name, static_cast<std::uint32_t>(service_.ttl.max / 1s)};
        if (decision_ && (decision_->frozen_cname || !decision_->frozen_addresses.empty())) {
            if (may_alias_) out.cname = decision_->frozen_cname;
            out.addresses = decision_->frozen_addresses;
            std::erase_if(out.addresses, [&](const IpAddress& a) { return is_internal(a); });
            return out;
        }
        const StandingEndpoints endpoints = chosen();
        if (!endpoints.empty()) out.cname = name_of(endpoints.front());
        if (!out.cname)
            for (const EndpointIndex e : endpoints) add_addresses(e, out.addresses);
        return out;
    }

    /// Why `answer` would be a guess; empty: it is not.
    std::string unknown(const StandingAnswer& answer) const {
        if (service_.follows_primary() && !decision_)
            return "the primary of " + service_.title() + " is not known yet";
        // The alias of a team must not keep the whole zone from the secondaries.
        if (answer.cname || !answer.addresses.empty() || service_.from_api) return {};
        for (EndpointIndex e = 0; e < service_.endpoints.size(); ++e)
            if (is_unresolved(e) && includes(service_.policy, e))
                return service_.title() + " waits for the addresses of " + service_.endpoints[e].source() +
                       (service_.endpoints[e].object ? "" : " in " + model_.datacenter_of(service_, e).name);
        return {};
    }

  private:
    const StandingDecision::Site& site(EndpointIndex e) const {
        static const StandingDecision::Site as_configured;
        if (!decision_) return as_configured;
        const auto found = decision_->sites.find(model_.datacenter_of(service_, e).name);
        return found == decision_->sites.end() ? as_configured : found->second;
    }

    bool is_internal(const IpAddress& address) const {
        return std::ranges::any_of(service_.endpoints,
                                   [&](const Endpoint& e) { return e.networks_of(address).has_value(); });
    }

    bool is_unresolved(EndpointIndex e) const {
        const Endpoint& endpoint = service_.endpoints[e];
        return endpoint.borrows() && !endpoint.vacant && site(e).source != endpoint.source();
    }

    /// A CNAME cannot leave out a drained address.
    std::optional<Name> name_of(EndpointIndex e) const {
        const Endpoint& endpoint = service_.endpoints[e];
        if (!may_alias_) return std::nullopt;
        return endpoint.cname || !site(e).drained.empty() ? endpoint.cname : endpoint.alias;
    }

    std::vector<IpAddress> addresses_of(EndpointIndex e) const {
        const Endpoint& endpoint = service_.endpoints[e];
        if (is_unresolved(e)) return {};
        std::vector<IpAddress> all = endpoint.borrows() ? site(e).resolved : endpoint.addresses;
        const auto is_drained = [&](const IpAddress& a) {
            return std::ranges::count(site(e).drained, a) > 0;
        };
        if (!std::ranges::all_of(all, is_drained)) std::erase_if(all, is_drained);
        return all;
    }

    void add_addresses(EndpointIndex e, std::vector<IpAddress>& to) const {
        const Endpoint& endpoint = service_.endpoints[e];
        std::set<Family> complete;
        for (const IpAddress& a : addresses_of(e)) {
            const auto weight = endpoint.address_weights.find(a);
            const bool weightless = weight != endpoint.address_weights.end() && weight->second == 0;
            if (endpoint.networks_of(a) || weightless || complete.contains(a.family)) continue;
            if (endpoint.select == Endpoint::Select::order) complete.insert(a.family);
            if (std::ranges::count(to, a) == 0) to.push_back(a);
        }
    }

    /// An active/passive service does not pass over a datacenter only because its addresses are still
    /// unknown.
    bool can_answer(EndpointIndex e) const {
        return name_of(e) || !addresses_of(e).empty() ||
               (is_unresolved(e) && std::holds_alternative<ActivePassive>(service_.policy));
    }

    /// If everything is drained, the drains are ignored: a secondary can only deny a name, and cannot fail.
    StandingEndpoints chosen() const {
        const bool latches = decision_ && std::holds_alternative<ActivePassive>(service_.policy);
        const auto place = latches ? model_.endpoint_in(service_, decision_->place) : std::nullopt;
        if (place && service_.follows_primary()) return {*place};
        for (const bool drains : {true, false}) {
            StandingEndpoints usable;
            for (EndpointIndex e = 0; e < service_.endpoints.size(); ++e) {
                const bool configured = service_.endpoints[e].weight > 0;
                if (includes(service_.policy, e) && can_answer(e) &&
                    (drains ? site(e).in_rotation.value_or(configured) : configured))
                    usable.push_back(e);
            }
            if (place && std::ranges::count(usable, *place) > 0) return {*place};
            if (auto picked = pick(service_.policy, usable); !picked.empty()) return picked;
        }
        return {};
    }

    /// What the policy gives a client of whom nothing is known.
    StandingEndpoints pick(const Policy& policy, StandingEndpoints usable) const {
        std::erase_if(usable, [&](EndpointIndex e) { return !includes(policy, e); });
        if (const auto* geo = std::get_if<Geo>(&policy))
            for (const Branch& branch : geo->branches)
                if (branch.whom == Whom{})
                    if (auto picked = pick(branch.policy, usable); branch.strict || !picked.empty())
                        return picked;
        const auto is_backup = [&](EndpointIndex e) { return service_.endpoints[e].backup; };
        if (!std::ranges::all_of(usable, is_backup)) std::erase_if(usable, is_backup);
        if (usable.empty() || std::holds_alternative<Weighted>(policy) ||
            std::holds_alternative<All>(policy) || std::holds_alternative<RoundRobin>(policy))
            return usable;
        const auto* passive = std::get_if<ActivePassive>(&policy);
        const auto* latency = std::get_if<Latency>(&policy);
        const StandingEndpoints& order = passive ? passive->order : latency ? latency->datacenters : usable;
        const auto first = std::ranges::find_first_of(order, usable);
        return {first == order.end() ? usable.front() : *first};
    }

    const Model& model_;
    const Service& service_;
    const StandingDecision* decision_;
    bool may_alias_;
};

bool may_add_names(const UnheardSource& source, const Zone& zone) {
    const auto inside = [&](const Name& name) { return name.is_under(zone.name); };
    const auto overlaps = [&](const Name& domain) { return inside(domain) || zone.name.is_under(domain); };
    return std::ranges::any_of(source.names, inside) || std::ranges::any_of(source.domains, overlaps);
}

} // namespace

StandingAnswers standing_answers(const Model& model, const Zone& zone, const StandingDecisions& decisions,
                                 const std::set<Name>& occupied) {
    const auto under = [&](const Service& s, bool may_alias) {
        const auto decision = decisions.find(s.title());
        return StandingService(model, s, decision == decisions.end() ? nullptr : &decision->second,
                               may_alias);
    };
    StandingAnswers all;
    for (std::size_t i = 0; i < model.services.size(); ++i) {
        const Service& s = model.services[i];
        if (!s.name.is_under(zone.name) || closest_zone(s.name, model.zones, &Zone::name)->name != zone.name)
            continue;
        bool may_alias = !occupied.contains(s.name);
        if (s.family && may_alias) { // one CNAME has to stand for both halves
            const Service& other = model.services[s.family == Family::v4 ? i + 1 : i - 1];
            may_alias = under(s, true).answer().cname == under(other, true).answer().cname;
        }
        const StandingService service = under(s, may_alias);
        StandingAnswer answer = service.answer();
        if (std::string why = service.unknown(answer); !why.empty()) {
            all.unknown_names.insert(s.name);
            if (all.unknown.empty()) all.unknown = std::move(why);
        }
        if (!answer.cname || s.family != Family::v6) all.services.push_back(std::move(answer));
    }
    return all;
}

std::optional<OfferedAnswers> offer_answers(StandingAnswers answers, const OfferedAnswers* before) {
    if (answers.unknown.empty()) return OfferedAnswers{std::move(answers.services)};
    if (!before) return std::nullopt;
    const auto is_unknown = [&](const StandingAnswer& a) { return answers.unknown_names.contains(a.name); };
    std::erase_if(answers.services, is_unknown);
    std::map<Name, std::vector<StandingAnswer>> was;
    for (const StandingAnswer& a : before->services) was[a.name].push_back(a);
    const bool changed = std::ranges::any_of(answers.services, [&](const StandingAnswer& a) {
        const auto old = was.find(a.name);
        return old != was.end() && std::ranges::count(old->second, a) == 0;
    });
    if (!changed && !before->partial) return std::nullopt;
    std::ranges::copy_if(before->services, std::back_inserter(answers.services), is_unknown);
    return OfferedAnswers{std::move(answers.services), true};
}

void freeze_standing(StandingDecision& decision, const Model& model, Service service,
                     const std::map<EndpointIndex, StandingAnswer>& choices) {
    for (EndpointIndex e = 0; e < service.endpoints.size(); ++e) {
        Endpoint& endpoint = service.endpoints[e];
        const auto choice = choices.find(e);
        const bool held = choice != choices.end();
        endpoint.alias.reset();
        endpoint.object.reset();
        endpoint.weight = held ? 1 : 0;
        endpoint.cname = held ? choice->second.cname : std::nullopt;
        endpoint.addresses = held ? choice->second.addresses : std::vector<IpAddress>();
    }
    if (choices.size() == 1)
        service.policy = All{}; // a reload may have removed that endpoint from the policy
    StandingAnswer answer = StandingService(model, service, nullptr, true).answer();
    decision.frozen_cname = std::move(answer.cname);
    decision.frozen_addresses = std::move(answer.addresses);
}

std::string unheard_in_zone(const Model& model, const Zone& zone) {
    for (const UnheardSource& u : model.unheard)
        if (may_add_names(u, zone))
            return (u.source.external_dns ? "ExternalDNS of the Kubernetes cluster "
                                          : "the Kubernetes cluster ") +
                   u.source.cluster + " has not reported its objects yet";
    return {};
}

bool is_source_of_zone(const Model& model, const UnheardSource& source, const Zone& zone) {
    const auto supplies = [&](const Endpoint& e) {
        return e.object && e.object->cluster == source.source.cluster &&
               (e.object->kind == KubernetesObject::Kind::record) == source.source.external_dns;
    };
    return may_add_names(source, zone) || std::ranges::any_of(model.services, [&](const Service& s) {
               return s.name.is_under(zone.name) && std::ranges::any_of(s.endpoints, supplies);
           });
}

} // namespace fairway::policies
