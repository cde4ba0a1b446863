// A store that answers and does not tell its role (L1a).
#pragma once

#include "policies/observation.hpp"

namespace fairway::policies {

/// An etcd that tells its status only after a login, a Sentinel that no majority would follow, and an
/// inconclusive failure: none says that its site is not the primary. The last role stays, and nothing is
/// fenced for it.
inline bool hides_role(const Observation& seen, const CheckKind& kind) {
    if (seen.inconclusive()) return true;
    if (seen.facts->role || (seen.outcome != Outcome::pass && seen.outcome != Outcome::degraded))
        return false;
    const auto* redis = std::get_if<RedisCheck>(&kind);
    if (redis) return redis->mode == RedisCheck::Mode::sentinel && seen.reason == Reason::no_quorum;
    return std::holds_alternative<EtcdCheck>(kind) && seen.reason == Reason::auth_failure;
}

} // namespace fairway::policies
