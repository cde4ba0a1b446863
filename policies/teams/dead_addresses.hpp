// Finds the registered addresses whose servers have gone without removing them. Pure.
#pragma once

#include "config/model.hpp"
#include "policies/report/report.hpp"

#include <span>

namespace fairway::policies {

class DeadAddresses {
  public:
    static constexpr Duration dead_after = std::chrono::hours(1);
    using ByName = std::map<Name, std::set<IpAddress>>;

    /// Call it at an interval, with the report of `model`. Returns those of `registered` that were unhealthy
    /// at every call of the last hour, while another address of their endpoint was healthy and no override
    /// applied.
    ByName review(const ByName& registered, const Model& model, const Report& report,
                  std::span<const Override> overrides, Instant now);

  private:
    std::map<std::pair<Name, IpAddress>, Instant> failing_since_;
};

} // namespace fairway::policies
