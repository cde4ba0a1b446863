// When a difference between the zones of two nodes, or a withheld zone, has lasted long enough for an alarm.
#pragma once

#include "config/time.hpp"
#include "policies/zones/agreement.hpp"

#include <map>
#include <string>
#include <vector>

namespace fairway::policies {

/// Nodes may differ for as long as their checks may (policies/incidents/incidents.cpp).
inline constexpr Duration zone_rollout_time = 10min;

/// The zones in which another node differs from this one. A zone that only one of them has is in `records`.
struct ZoneDifferences {
    std::vector<Name> records{}, keys{};
    std::vector<Name> no_common_key{}; ///< of `keys`: the answers of one of the two cannot be validated
};
ZoneDifferences compare_zones(const ZoneDigests& own, const NodeZones& other);

class DifferenceWatch {
  public:
    /// No step of a rollover leaves two nodes without a common key, so this need not wait for a rollout.
    static constexpr Duration key_patience = 30s;

    struct Alarms {
        std::map<std::string, std::string> zones{}, keys{}; ///< the texts, by node
    };
    Alarms review(const ZoneDigests& own, const ClusterView& view, Instant now); ///< call it at an interval

  private:
    using Since = std::map<std::pair<std::string, Name>, Instant>;
    Since differs_, no_common_key_;
};

class WithheldWatch {
  public:
    static constexpr Duration patience = 1min; ///< while no node offers the zone

    struct Alarms {
        std::map<std::string, std::string> critical{}, warning{}; ///< the texts, by zone
    };
    /// `withheld`: the zones that this node withholds, and why. Call it at an interval.
    Alarms review(const std::map<Name, std::string>& withheld, const ClusterView& view, Instant now);

  private:
    struct Since {
        Instant withheld, unoffered;
    };
    std::map<Name, Since> since_;
};

} // namespace fairway::policies
