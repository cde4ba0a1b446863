// This stage judges the endpoints by their checks and overrides (L1, L5, L7, L10).
#pragma once

#include "policies/service/stage.hpp"

namespace fairway::policies {

/// assess_endpoints() writes these fields, and a comment names any other writer.
struct Eligibility {
    /// The verdict from before a restart keeps an unchanged one from being logged again.
    struct Before {
        bool fit = false;
        Instant since{};
    };

    /// The verdicts of the checks. They differ from `assessment` and `readiness` under `force up`.
    struct Observed {
        Readiness application = Readiness::ready, stateful = Readiness::ready;
        Readiness readiness = Readiness::undecided;
    };

    Observed observed; ///< Alarms and reports of downtime read this, and plans read `assessment`.
    /// review_work() and use_last_resorts() replace the assessment when an endpoint is used before its
    /// hold-down ends.
    Assessment assessment;
    Readiness readiness = Readiness::undecided;
    bool fit = false;            ///< open_service() also sets it, together with `presumed`.
    bool was_fit = false;        ///< An endpoint that has never been fit was not taken out (L9).
    bool degraded = false;       ///< The endpoint is ready, but ranks behind the others.
    bool excluded = false;       ///< An override, the weight 0 or the policy gives it no traffic (L7).
    bool spares_primary = false; ///< It is excluded only because a standby serves its readers.
    /// Its outage was intended, so its return is no flapping (L5). review_work() also sets this.
    bool planned = false;
    bool presumed = false; ///< open_service() keeps an endpoint fit that cannot be judged yet (L20).
    unsigned weight = 1;   ///< This weight includes the overrides.
    double share = 1;      ///< The endpoint itself requests this part of its traffic.
    double kept = 1;       ///< A partial drain leaves it this part of its traffic.
    std::vector<IpAddress> drained{};
    Instant since{}; ///< `fit` last changed then.
    /// Its checks took it out then. pull_brake() may correct this and `was_fit`.
    std::optional<Instant> out_since;
    std::optional<Before> before{};
    std::optional<Finding> drain_waits; ///< The drain that its object requests is not in force.

    void forget_assessment() { assessment = {}; }
    void forget_outage() { out_since.reset(); }
};

void assess_endpoints(Turn& t);

} // namespace fairway::policies
