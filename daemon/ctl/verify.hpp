// check-config --verify: would an endpoint or a service that works now fail under a candidate configuration?
#pragma once

#include "config/json/parse.hpp"
#include "daemon/ctl/command.hpp"
#include "policies/preview/verification.hpp"

namespace fairway::ctl {

struct Verified {
    enum class Result : std::uint8_t { passed, failed, no_daemon, error };
    Result result = Result::error;
    std::string error{}; ///< why nothing was verified
    std::size_t probed = 0;
    policies::VerificationResult found{};

    int exit_code() const;
};

/// A request to POST /v1/compare, and the response. That is null if the daemon has given none.
struct Comparison {
    nlohmann::ordered_json request, response;
};

/// Root becomes the daemon's user for the rest of the process, so call this last.
Verified verify_candidate(Context& c, const Model& candidate, const Comparison& comparison);

nlohmann::ordered_json verification_json(const Verified& verified);
void show_verification(Context& c, const Verified& verified);

} // namespace fairway::ctl
