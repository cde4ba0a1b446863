// What each service would do with its database. The status of every other service of that database depends on
// it, so it is computed once for all of them. Only texts for operators use it, and no decision.
#pragma once

#include "config/model.hpp"

#include <optional>
#include <vector>

namespace fairway::policies {

struct ServiceContext;

/// A cache for one moment. Its owner replaces it whenever the state may have changed.
class FailoverOutlook {
  public:
    /// The services that would fail over to this datacenter automatically if their primary's site were lost.
    const std::vector<ServiceIndex>& bound_for(DatacenterIndex datacenter, const ServiceContext& c);
    /// The services that have an outage, and need no approval for their failover.
    const std::vector<ServiceIndex>& starting(const ServiceContext& c);

  private:
    void advance_to(Instant now);

    Instant at_{};
    std::vector<std::vector<ServiceIndex>> bound_for_; ///< by datacenter; empty: not computed
    std::optional<std::vector<ServiceIndex>> starting_;
};

} // namespace fairway::policies
