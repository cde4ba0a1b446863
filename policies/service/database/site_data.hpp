// What a datacenter's data are: which of its databases count, and which of their members (L16).
//
// The gate, the status, the objectives and the reports all take their figures from site_data().
#pragma once

#include "policies/service/service.hpp"

#include <optional>
#include <string>
#include <vector>

namespace fairway::policies {

/// The members in one datacenter that report one system identifier. Without identifiers, those of one check.
struct SiteDatabase {
    std::string system;
    CheckIndex check = 0; ///< the first that probes it
    std::vector<const MemberState*> members{};
    /// Those that a failover would depend on. Of these the worst counts.
    std::vector<const MemberState*> counted{};
    std::optional<Duration> max_lag{}; ///< the lowest of its checks
    bool elects = false;               ///< the product chooses the member that becomes the primary
    bool needs_primary = false;        ///< as config/check.hpp has it, for one of its checks

    bool is_same(const SiteDatabase& other) const {
        return system == other.system && (!system.empty() || check == other.check);
    }
};

struct SiteData {
    std::vector<SiteDatabase> databases; ///< those that the required checks depend on

    template<class F> void each_counted(F f) const {
        for (const SiteDatabase& database : databases)
            for (const MemberState* m : database.counted) f(*m, database);
    }
};

SiteData site_data(const ServiceState& s, const ServiceContext& c, EndpointIndex e);

/// Every database that the required checks probe in the datacenter, with all its members. None is counted.
std::vector<SiteDatabase> databases_in(const ServiceContext& c, EndpointIndex e);

/// The standby's lag, unless it was measured too long before now, or before the primary's failure.
std::optional<Duration> current_lag(const MemberState& standby, const ServiceState& s,
                                    const ServiceContext& c);
/// Why the standby's data may be too old to promote it automatically. Empty: they are not.
std::string at_risk(const MemberState& standby, const SiteDatabase& database, const ServiceState& s,
                    const ServiceContext& c);

/// Why the standby would not become a working primary: an error or a setting. Empty: nothing shows that.
std::string promotion_obstacle(const MemberState& standby, const ServiceState& s, const ServiceContext& c);

/// The same for the members that count in a datacenter, as a sentence.
std::string cannot_be_promoted(const ServiceState& s, const ServiceContext& c, EndpointIndex to);

/// Begin of the first probe that no longer saw the primary where it was; nullopt while a member still says
/// primary.
std::optional<Instant> primary_lost(const ServiceContext& c, EndpointIndex e);

} // namespace fairway::policies
