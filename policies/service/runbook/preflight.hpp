// This stage runs the preflight hook outside of a switch: at first, hourly, and on command (L18).
#pragma once

#include "policies/service/stage.hpp"

#include <functional>

namespace fairway::policies {

/// preflight_ended() writes the result for one target datacenter, and forget_failed_preflights() clears it.
struct PreflightResult {
    std::optional<Instant> ended;
    std::string failure;
    std::vector<std::string> warnings;
    std::vector<std::string> promotes; ///< The promote hook will act on these servers.
    bool cannot_fence = false;         ///< An unreachable primary could not be fenced.
    bool asked = false;                ///< An operator waits for the next result.
    /// The hook runs then, because another service has had a different result.
    std::optional<Instant> doubted{};

    void request(bool wanted) { asked = wanted; }
};

/// run_preflight() begins the run, and preflight_ended() ends it.
struct PreflightRun {
    std::string running;   ///< The id of the hook is empty while none runs outside of a switch.
    bool outdated = false; ///< The primary has changed since the hook began.
    bool queued = false;   ///< The first run waits for those of other services.
};

void run_preflight(Turn& t);
/// Also passes the result on to the other services of the database. Returns those that need a turn for it.
std::vector<ServiceIndex> preflight_ended(const std::function<ServiceState&(ServiceIndex)>& edit,
                                          ServiceState& s, const ServiceContext& c, const HookResult& result,
                                          Effects& out);
std::vector<PreflightReport> preflight_reports(const ServiceState& s, const ServiceContext& c);

} // namespace fairway::policies
