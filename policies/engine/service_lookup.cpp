// Which services a command is about.
#include "policies/engine/parts.hpp"
#include "policies/service/overrides/overrides.hpp"

#include <algorithm>

namespace fairway::policies {

/// The services that have an endpoint in the scope.
std::vector<ServiceIndex> Services::in_scope(Scope scope) const {
    std::vector<ServiceIndex> list;
    if (scope.service.empty()) {
        for (const ServiceState& s : services_) list.push_back(s.index);
    } else if (const auto title = Title::parse(scope.service)) {
        scope.service = title->to_string();
        const auto first =
            model().find_service(title->name); // the halves of `families: independent` follow it
        for (ServiceIndex s = first.value_or(0); first && s < services_.size(); ++s) {
            const Service& service = model().services[s];
            if (service.name != title->name) break;
            list.push_back(s);
            if (service.group)
                std::ranges::copy(model().groups[*service.group].services, std::back_inserter(list));
        }
        std::ranges::sort(list);
        list.erase(std::ranges::unique(list).begin(), list.end());
    }
    std::erase_if(list, [&](ServiceIndex s) {
        const Service& service = model().services[s];
        const std::string name = service.title();
        return std::ranges::none_of(service.endpoints, [&](const Endpoint& e) {
            const auto is_meant = [&](const IpAddress& a) { return a == IpAddress::parse(scope.address); };
            if (!scope.address.empty() && std::ranges::none_of(e.addresses, is_meant)) return false;
            return covers(scope, place_of(model(), service, name, model().datacenters[e.datacenter].name));
        });
    });
    return list;
}

/// The services that a command is about.
std::vector<ServiceIndex> Services::touched(const Command& command) const {
    if (auto* c = std::get_if<SetOverride>(&command.what)) return in_scope(c->scope);
    if (auto* c = std::get_if<EndOverride>(&command.what)) return in_scope(c->scope);
    auto about = [&](const ServiceState& s) {
        const Service& service = model().services[s.index];
        auto named = [&](const std::string& said) {
            auto index = model().find_titled(said);
            return index &&
                   (*index == s.index || (service.group && model().services[*index].group == service.group));
        };
        if (auto* c = std::get_if<Failover>(&command.what)) return named(c->service);
        if (auto* c = std::get_if<Failback>(&command.what)) return named(c->service);
        if (auto* c = std::get_if<Move>(&command.what)) return named(c->service);
        if (auto* c = std::get_if<Abort>(&command.what)) return named(c->service);
        if (auto* c = std::get_if<RetryRejoin>(&command.what)) return named(c->service);
        if (std::holds_alternative<Preflight>(command.what)) return false; // it changes nothing
        const ServiceState& leads = services_[leader_of(s.index)];
        return leads.running && leads.running->id == std::get<Approve>(command.what).switch_id;
    };
    std::vector<ServiceIndex> list;
    for (const ServiceState& s : services_)
        if (about(s)) list.push_back(s.index);
    return list;
}

ServiceIndex Services::leader_of(ServiceIndex s) const {
    const auto& group = model().services[s].group;
    return group && model().groups[*group].ordered ? model().groups[*group].services.front() : s;
}

/// Whose switch it is that moves the service: in a group the leader's.
std::optional<ServiceIndex> Services::moved_by(const std::string& service) const {
    auto index = model().find_titled(service);
    return index ? std::optional(leader_of(*index)) : std::nullopt;
}

} // namespace fairway::policies
