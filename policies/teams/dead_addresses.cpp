#include "policies/teams/dead_addresses.hpp"

#include "policies/service/overrides/overrides.hpp"

#include <algorithm>
#include <utility>

namespace fairway::policies {

DeadAddresses::ByName DeadAddresses::review(const ByName& registered, const Model& model,
                                            const Report& report, std::span<const Override> overrides,
                                            Instant now) {
    ByName dead;
    const auto before = std::exchange(failing_since_, {});
    for (const auto& [name, addresses] : registered) {
        const auto s = model.find_service(name);
        if (!s || !model.services[*s].from_api) continue;
        const Service& service = model.services[*s];
        const std::string title = service.title();
        for (std::size_t e = 0; e < service.endpoints.size(); ++e) {
            const EndpointReport& endpoint = report.services.at(*s).endpoints.at(e);
            const Place place = place_of(model, service, title, endpoint.datacenter);
            const auto applies = [&](const Override& o) {
                return o.kind != Override::Kind::weight && covers(o.scope, place);
            };
            if (endpoint.application != Readiness::ready || endpoint.addresses.empty() ||
                std::ranges::any_of(overrides, applies))
                continue;
            for (const IpAddress& address : service.endpoints[e].addresses) {
                if (!addresses.contains(address) || std::ranges::count(endpoint.addresses, address) > 0)
                    continue;
                const auto known = before.find({name, address});
                const Instant since = failing_since_[{name, address}] =
                    known == before.end() ? now : known->second;
                if (now - since >= dead_after) dead[name].insert(address);
            }
        }
    }
    return dead;
}

} // namespace fairway::policies
