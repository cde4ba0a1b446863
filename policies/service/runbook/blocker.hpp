// What stands in the way of a step of a switch (policies/service/runbook/gate.hpp).
#pragma once

#include "policies/observation.hpp"
#include "policies/waiver.hpp"

#include <optional>
#include <string>
#include <vector>

namespace fairway::policies {

/// What the gate is asked about.
enum class GateStep : std::uint8_t {
    start, ///< may a switch begin without an operator?
    preflight,
    prepare,
    catch_up,
    fence, ///< also the failback hook, which fences by itself
    promote,
    unfence,
    after_failover,
    rejoin,
    routine_preflight,
    lock ///< does a hook that was requested still begin, now that etcd has been read?
};

struct Blocker {
    using Id = BlockerId;
    /// The option that an approval needs to override it.
    enum class Flag : std::uint8_t {
        none,
        accept_two_primaries,
        accept_unknown,
        accept_unhealthy,
        without_cluster,
        while_frozen
    };
    enum class Hold : std::uint8_t {
        waits,   ///< until it is gone; no approval overrides it
        patient, ///< an operator is asked after `no_primary_hold`
        asks     ///< an operator is asked at once
    };

    Id id{};
    Hold hold = Hold::asks;
    std::string text; ///< a sentence
    Flag flag = Flag::none;
    std::string subject{};        ///< the datacenter that it is about, where an approval covers only that one
    std::string first{};          ///< the next right act: "stop the database in east"
    bool accepted = false;        ///< by an operator, so it stops nothing
    std::vector<MemberId> look{}; ///< probes that may clear it
    std::optional<Instant> due{}; ///< when time alone may clear it

    Waiver waiver() const { return {id, subject}; } ///< that would cover it
};

/// The `--accept-*` options of a command (L18a).
struct Accepted {
    bool two_primaries = false; ///< the old primary may live on
    bool unknown = false;   ///< a site that cannot be probed may hold a primary, or be unable to take over
    bool unhealthy = false; ///< the application in the target fails
};

using Blockers = std::vector<Blocker>;

/// The one that decides what a step does: the first that asks, else the first that stops it. Null: the step
/// may go.
const Blocker* foremost(const Blockers& all);

} // namespace fairway::policies
