#include "config/model.hpp"

#include "config/url.hpp"

#include <algorithm>
#include <cmath>

namespace fairway {

std::string Endpoint::source() const {
    if (object) return object->to_string();
    if (vacant) return "the object that joins";
    return alias ? alias->to_string() : "";
}

std::optional<EndpointIndex> Service::endpoint_in(DatacenterIndex datacenter) const {
    const auto it = std::ranges::find(endpoints, datacenter, &Endpoint::datacenter);
    if (it == endpoints.end()) return std::nullopt;
    return static_cast<EndpointIndex>(it - endpoints.begin());
}

bool includes(const Policy& policy, EndpointIndex e) {
    const auto weighs = [&](const std::vector<unsigned>& w) { return w.empty() || w[e] > 0; };
    if (const auto* p = std::get_if<ActivePassive>(&policy)) return std::ranges::count(p->order, e) > 0;
    if (const auto* p = std::get_if<Weighted>(&policy)) return weighs(p->weights);
    if (const auto* p = std::get_if<Sticky>(&policy)) return weighs(p->weights);
    if (const auto* p = std::get_if<Latency>(&policy))
        return p->datacenters.empty() || std::ranges::count(p->datacenters, e) > 0;
    const auto* geo = std::get_if<Geo>(&policy);
    return !geo || geo->branches.empty() ||
           std::ranges::any_of(geo->branches, [&](const Branch& b) { return includes(b.policy, e); });
}

bool Service::weigh_joined(bool resolved) {
    for (const bool drains : {true, false}) {
        bool answers = false;
        for (EndpointIndex i = 0; i < endpoints.size(); ++i) {
            Endpoint& e = endpoints[i];
            if (const auto wish = e.requested_weight)
                e.weight = drains && *wish == 0 ? 0 : e.policy_weight.value_or(std::max(*wish, 1U));
            const bool pending = resolved && e.borrows() && e.addresses.empty();
            answers |= e.weight > 0 && !pending && includes(policy, i);
        }
        if (answers) return drains;
    }
    return false;
}

std::optional<EndpointIndex> Model::endpoint_in(const Service& s, std::string_view datacenter) const {
    const auto d = find_datacenter(datacenter);
    return d ? s.endpoint_in(*d) : std::nullopt;
}

std::optional<ServiceIndex> Model::find_service(const Name& name) const {
    auto it = std::lower_bound(services.begin(), services.end(), name,
                               [](const Service& s, const Name& n) { return s.name < n; });
    if (it == services.end() || it->name != name) return std::nullopt;
    return static_cast<ServiceIndex>(it - services.begin());
}

std::optional<ServiceIndex> Model::find_service(const Title& title) const {
    auto s = find_service(title.name);
    if (s && services[*s].family && title.family == Family::v6) ++*s;
    return s && services[*s].family == title.family ? s : std::nullopt;
}

std::optional<ServiceIndex> Model::find_titled(std::string_view title) const {
    const auto parsed = Title::parse(title);
    return parsed ? find_service(*parsed) : std::nullopt;
}

std::optional<ServiceIndex> Model::find_answering(const Name& name, std::uint16_t type) const {
    auto s = find_service(name);
    if (s && services[*s].family && type == rrtype::aaaa) ++*s;
    return s;
}

std::optional<std::string> Model::known_title(std::string_view said) const {
    const auto title = Title::parse(said);
    if (!title || !(title->family ? find_service(*title) : find_service(title->name))) return std::nullopt;
    return title->to_string();
}

std::optional<DatacenterIndex> Model::find_datacenter(std::string_view name) const {
    for (std::size_t i = 0; i < datacenters.size(); ++i)
        if (datacenters[i].name == name) return static_cast<DatacenterIndex>(i);
    return std::nullopt;
}

std::size_t MinHealthy::of(std::size_t addresses) const {
    const auto by_share = static_cast<std::size_t>(std::ceil(share * static_cast<double>(addresses) - 1e-9));
    return std::max<std::size_t>(1, std::min(addresses, std::max<std::size_t>(count, by_share)));
}

std::string AlertTarget::host() const { return Url::parse(url).value_or(Url{}).authority(); }

const Team* Model::find_team(std::string_view name) const {
    const auto found = std::ranges::find(teams, name, &Team::name);
    return found == teams.end() ? nullptr : &*found;
}

const Team* Model::team_of(const Name& name) const {
    const auto found = std::ranges::find_if(teams, [&](const Team& team) { return team.owns(name); });
    return found == teams.end() ? nullptr : &*found;
}

} // namespace fairway
