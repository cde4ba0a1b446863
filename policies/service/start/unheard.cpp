#include "policies/service/start/unheard.hpp"

#include <algorithm>

namespace fairway::policies {
namespace {

bool source_may_join(const UnheardSource& unheard, const Name& service) {
    const auto covers = [&](const Name& domain) { return service != domain && service.is_under(domain); };
    return std::ranges::count(unheard.names, service) > 0 || std::ranges::any_of(unheard.domains, covers);
}

} // namespace

std::size_t unheard_above(const Model& model, const Service& service, EndpointIndex seat) {
    if (!std::holds_alternative<ActivePassive>(service.policy)) return 0;
    const auto preferred = [&](const UnheardSource& unheard) {
        const std::string& cluster = unheard.source.cluster;
        const auto e = model.endpoint_in(service, cluster);
        if (e && service.endpoints[*e].object) {
            const bool record = service.endpoints[*e].object->kind == KubernetesObject::Kind::record;
            return record == unheard.source.external_dns &&
                   endpoints_above(service, *e) < endpoints_above(service, seat);
        }
        const auto& order = service.join_order;
        return source_may_join(unheard, service.name) &&
               std::ranges::find(order, cluster) <
                   std::ranges::find(order, model.datacenter_of(service, seat).name);
    };
    return static_cast<std::size_t>(std::ranges::count_if(model.unheard, preferred));
}

bool may_be_joined(const Model& model, const Name& service) {
    return std::ranges::any_of(model.object_sources,
                               [&](const UnheardSource& source) { return source_may_join(source, service); });
}

std::size_t endpoints_above(const Service& service, EndpointIndex seat) {
    const auto* p = std::get_if<ActivePassive>(&service.policy);
    if (!p) return 0;
    const auto has_joined = [&](EndpointIndex e) { return !service.endpoints[e].vacant; };
    return static_cast<std::size_t>(
        std::count_if(p->order.begin(), std::ranges::find(p->order, seat), has_joined));
}

} // namespace fairway::policies
