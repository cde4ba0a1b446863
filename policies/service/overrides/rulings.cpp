#include "policies/service/overrides/rulings.hpp"

#include "policies/service/overrides/overrides.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// Empty if no override compares it with anything, because a turn would format it several times for each
/// site.
std::string title_for_overrides(const ServiceContext& c) {
    const auto names_service = [](const Override& o) { return !o.scope.service.empty(); };
    return std::ranges::any_of(c.overrides, names_service) ? c.service.title() : "";
}

} // namespace

const Override* ruling_override(const ServiceContext& c, EndpointIndex e) {
    if (c.overrides.empty()) return nullptr;
    const std::string name = title_for_overrides(c);
    return ruling(c.overrides, place_of(c.model, c.service, name, c.datacenter(e)), c.now.wall);
}

const Override* maintenance_of_only_site(const ServiceContext& c) {
    if (c.overrides.empty() || c.service.endpoints.size() != 1) return nullptr;
    const std::string name = title_for_overrides(c);
    return maintained(c.overrides, place_of(c.model, c.service, name, c.datacenter(0)), c.now.wall);
}

const Override* freezing_override(const ServiceContext& c) {
    if (c.overrides.empty()) return nullptr;
    return freezing(c.overrides, place_of(c.model, c.service, title_for_overrides(c)), c.now.wall);
}

bool is_forced_up(const ServiceContext& c, EndpointIndex e) {
    const Override* o = ruling_override(c, e);
    return o && !excludes(o);
}

} // namespace fairway::policies
