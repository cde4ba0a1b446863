// This stage moves traffic away from overloaded sites.
#pragma once

#include "policies/choose/shed.hpp"
#include "policies/service/stage.hpp"

namespace fairway::policies {

/// What is known of the load of an endpoint's site, while it is young enough to be believed.
struct SiteLoad {
    double load = 0;                ///< in the unit of the capacity; without one, in parts of 1
    std::optional<double> capacity; ///< unset: `load` is a part already
    double use() const { return capacity ? load / *capacity : load; }
};

void shed_load(Turn& t);
std::optional<SiteLoad> load_of(const ServiceContext& c, EndpointIndex e);
std::optional<double> capacity_of(const ServiceContext& c, EndpointIndex e);
/// "east is at 95% of its capacity (950 of 1000). It gets at most 41% of the answers".
std::string load_text(const ServiceState& s, const ServiceContext& c, EndpointIndex e);
/// Since when nothing has said its load, where something should; nullopt: something does, or it has just
/// begun.
std::optional<Instant> load_unknown_since(const ServiceState& s, const ServiceContext& c, EndpointIndex e);
/// The load of each datacenter by all that report one, each report once, beside its capacity.
std::vector<LoadReport> load_reports(const Model& model, std::span<const ServiceContext> services);
std::vector<DatacenterReport> datacenter_loads(const Model& model, std::span<const ServiceContext> services,
                                               std::span<const ServiceReport> reports);
std::vector<LoadedSite> loaded_sites(const ServiceState& s, const ServiceContext& c);

} // namespace fairway::policies
