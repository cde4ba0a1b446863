// These stages follow the primary (L13, L14). policies/service/decided.hpp declares their decisions.
#pragma once

#include "policies/service/database/follow.hpp"
#include "policies/service/stage.hpp"

namespace fairway::policies {

/// This state belongs to the followed primary.
struct Reign {
    /// leave_primary() writes it. An earlier lag was measured against another primary (L16).
    Instant since{};
    std::uint64_t term = 0; ///< apply() and RecordSync count the claims that no higher epoch orders (L27).
};

/// apply() writes what judge_followed() has found.
struct ClaimState {
    bool claimed = false; ///< A claim that can be followed is fresh.
    /// The followed site's claim has not continued its history since then.
    std::optional<Instant> another_history;
    std::vector<EndpointIndex> primaries; ///< These sites accept writes at the same time.
    std::vector<EndpointIndex> refused;   ///< These sites have stale claims.
    Instant primaries_since{}, refused_since{};

    void accept_history() { another_history.reset(); }
    /// No claim is fresh until the next turn has judged the new checks.
    void reload(const EndpointNumbers& number) {
        for (std::vector<EndpointIndex>* sites : {&primaries, &refused}) {
            std::erase_if(*sites, [&](EndpointIndex e) { return !number[e]; });
            for (EndpointIndex& e : *sites) e = *number[e];
        }
        if (primaries.size() == 1) primaries.clear();
        claimed = false;
    }
};

/// apply() writes what judge_presence() has found.
struct PrimaryAbsence {
    std::optional<Instant> unclaimed_since; ///< `no_primary_hold` begins then, before the absence is certain.
    bool no_primary = false;
    bool critical = false; ///< `no_primary_hold` has passed.
};

/// apply() writes what judge_followed_site() has found, here and in SiteWatch.
struct SiteFaults {
    bool unreadable = false;                ///< The followed database returns only probe errors (L1a).
    std::optional<Instant> partial_failure; ///< The application has failed beside the primary since then.
};

/// What the followed site has been like without a break (L15).
struct SiteWatch {
    static constexpr std::size_t many = 3;
    EndpointIndex endpoint = 0;
    std::optional<Instant> database_down{};    ///< none of its databases has served as primary since
    std::optional<Instant> application_down{}; ///< its application has failed since
    std::vector<Instant> losses{};             ///< of its primary, the last three, newest last
};

/// The followed database only times out while the application beside it passes, so clients may well be
/// served.
bool only_database_times_out(const ServiceState& s, const ServiceContext& c);

} // namespace fairway::policies
