// Commands: what an operator may ask of the decision, and the records that outlive the process.
#pragma once

#include "policies/answer_plan.hpp"
#include "policies/client_sample.hpp"
#include "policies/observation.hpp"
#include "policies/packed.hpp"
#include "policies/round_trips.hpp"
#include "policies/switch.hpp"

#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace fairway::policies {

/// What an override is about. More of it given is narrower: service and datacenter are one endpoint.
struct Scope {
    std::string service;    ///< empty: every service
    std::string datacenter; ///< empty: every datacenter
    std::string tag;        ///< of services; empty: whatever their tags
    std::string address{};  ///< only of a drain; empty: whole endpoints
    bool operator==(const Scope&) const = default;
    std::string to_string() const; ///< "datacenter east", "shop.gtm.example.com in east"
};

/// An operator's word over health (L19). Persisted; ends by command or at `expires`.
struct Override {
    /// The first that covers an endpoint rules it. Force-down takes it out whatever else is said; maintenance
    /// and drain do too, each for a reason of its own; force-up counts as healthy
    /// (under `follow` the application only). A freeze keeps the published answers as they are.
    /// A drill loses a datacenter for a while (policies/engine/drill.hpp).
    /// The last three rule no endpoint. They change how traffic is divided (policies/service/overrides/steering.hpp).
    enum class Kind {
        force_down,
        maintenance,
        drain,
        force_up,
        freeze,
        drill,
        weight,
        partial_drain,
        address_drain
    };
    static constexpr Kind last_kind = Kind::address_drain;
    using Weights = std::map<std::string, unsigned>; ///< by datacenter
    std::string id;
    Kind kind = Kind::drain;
    Scope scope;
    std::string reason, operator_name;
    WallTime since{}, expires{};
    bool with_hooks = false; ///< drill: the runbook is run too

    // ---- among the nodes of a cluster (L27)
    std::string instance{}; ///< its own name: another one of the same scope is another one
    std::vector<std::string>
        beside{};           ///< the instances that were in force when it was set, as far as its node knew
    bool forced = false;    ///< even if nothing is left
    bool this_node = false; ///< it is told to nobody
    bool ended = false;     ///< kept, so that nobody brings it back
    /// This node was away for long, or has a wrong clock, so the others know better whether it still holds.
    bool unsure = false;
    bool rests = false; ///< set at the same time as another one elsewhere: together they would leave nothing
    std::string ended_by{}; ///< the operator who ended it; empty: it has expired, or was ended automatically

    bool open_ended = false; ///< it lasts until it is ended, and `expires` is decades away

    // ---- of the kinds that steer
    std::uint64_t permille = 0; ///< of its traffic that a partial drain takes from an endpoint
    Weights weights{};          ///< an endpoint that is not named has its configured weight
    Weights earlier_weights{};  ///< of a gradual shift: where it began
    Duration over{};            ///< how long the shift takes without pauses; 0: it is immediate
    std::uint64_t step = 0;     ///< steps of the shift that are done; the highest of all nodes counts
    Instant step_since{};       ///< on this node only; zero while the shift does not advance
    std::string paused{};       ///< on this node only: why it does not
    bool overdue = false;       ///< on this node only: weights that have expired, and stay (L19)

    bool steers() const { return kind >= Kind::weight; }
};

/// The duration of an override that lasts until it is ended.
inline constexpr Duration until_ended = std::chrono::days(50 * 365);

std::string_view to_string(Override::Kind kind);

struct SetOverride {
    Scope scope;
    std::string reason;
    Duration lasts = 24h;
    bool force = false; ///< even the last usable site
    Override::Kind kind = Override::Kind::drain;
    bool with_hooks = false; ///< of a drill
    bool this_node = false;  ///< in a cluster: the others are not told
    double share = 1;        ///< of a drain: the part of the traffic that it takes away
    Override::Weights weights{};
    Duration over{};
    bool dry_run = false; ///< of weights and drains
};
struct EndOverride {
    Scope scope; ///< must be that of an override
    Override::Kind kind = Override::Kind::drain;
    bool force = false;   ///< of a force-up: even if its end takes the last usable site; likewise of weights
    bool dry_run = false; ///< of weights
};
struct Failover {
    std::string service, to;
    bool accept_claim = false; ///< follow a claim below the followed epoch or of another system (L13)
    bool accept_two_primaries = false; ///< promote although the old primary may go on taking writes (L18a)
    bool accept_unknown = false;       ///< go on although a site that may hold a primary cannot be looked at
    bool accept_unhealthy = false;     ///< promote although the application in the target fails
    bool dry_run = false;
};
struct Failback {
    std::string service;
    bool accept_unhealthy = false; ///< as for Failover
};
/// Lets a switch that waits go on; `dry_run` tells what is at stake and lets it wait.
struct Approve {
    std::string switch_id;
    bool dry_run = false;
    bool accept_two_primaries = false, accept_unknown = false; ///< as for Failover
    bool without_cluster = false; ///< the shared records do not answer: a person says that nobody else is at work
    bool accept_unhealthy = false; ///< as for Failover
};
/// A planned switch; `dry_run` tells what it would do and begins nothing.
struct Move {
    std::string service, to;
    bool dry_run = false;
    bool accept_unhealthy = false; ///< as for Failover
};
/// Gives up the service's switch, before anything has been touched.
struct Abort {
    std::string service;
    bool force = false; ///< what was touched has been undone by hand
};

/// Runs the preflight hook for each datacenter that the service could move to.
struct Preflight {
    std::string service;
};

/// Runs the rejoin hook again, after it has failed or was lost with its node.
struct RetryRejoin {
    std::string service;
};

struct Command {
    std::variant<SetOverride, EndOverride, Failover, Failback, Approve, Move, Abort, Preflight, RetryRejoin> what;
    std::string operator_name;
    bool while_frozen = false; ///< said in the knowledge that a freeze holds what it is about
    std::string reason{};      ///< for the history; a SetOverride has its own
    ClientSamples clients{};   ///< for a dry run; the daemon adds them
};

struct CommandResult {
    bool accepted = false;
    std::string message;              ///< one sentence: what was done, or why not and what to do instead
    std::vector<std::string> details; ///< the services it would have emptied, ...
};

// ---- what is durable (L20). Datacenters and services by name: indices change with a reload.

struct ClaimRecord {
    std::string datacenter, system;
    std::optional<std::uint64_t> epoch;
    std::string counted_by{};
};

/// What the last fault of a datacenter may have cost: how far behind it the others were when it began.
struct FaultRecord {
    std::string datacenter;
    WallTime at{};
    std::optional<Duration> lag; ///< unset: nothing reported one
};

/// A site that was left by a switch, and is to become a standby once it answers again.
struct Rejoin {
    std::string switch_id, datacenter, to; ///< `to` has the primary now
    WallTime since{};                      ///< the end of the switch
    std::string failure;                   ///< of the hook, which is not repeated; empty: it has not run
    bool superseded = false;               ///< the switch has promoted `to` itself
    std::string instance{};                ///< of that switch
    bool alone = false;                    ///< as that switch was
};

struct MemberRecord {
    std::string key;     ///< ProbeSpec::key()
    bool decided = true; ///< false: forget what was written before
    bool up = false;
    WallTime since{};
    unsigned passes = 0, fails = 0;
    WallTime run_since{};                  ///< begin of the present unbroken run
    std::optional<bool> requirements_hold; ///< role and quorum
    std::optional<bool> keeps_up;          ///< max_lag is kept
    bool degraded = false;
    std::optional<double> weight; ///< the share of its traffic it asked for
    /// Of a database: the role that it named last. It stays through any restart, and only grows old (L1a).
    struct Named {
        Role role{};
        bool claims = false; ///< its claim to be primary has not ended
        std::string system, counted_by;
        std::optional<std::uint64_t> epoch;
        std::optional<WallTime> until{}; ///< since then it could not be read; unset: it was read to the end
        std::optional<WallTime> reign{};   ///< when it first named itself primary in this epoch
        std::optional<WallTime> claimed{}; ///< when it did so last; unset: at the latest look
        bool paused = false;               ///< as in RoleTrack
    };
    std::optional<Named> named{};
    bool proved = true; ///< it has passed once
    bool excused = false; ///< as in MemberHealth
    bool reports_missing = false; ///< likewise
    std::optional<Reason> standing_error{}; ///< likewise
    /// The last position of a primary, which only the process of an upgrade takes over (L16).
    struct Sample {
        std::uint64_t position = 0;
        std::string log;
        WallTime at{}, handed_over{};
    };
    std::optional<Sample> sample{};
    bool isolated = false; ///< as in RosterTrack
};

/// What an alias' name had (L3): a restart while it cannot be resolved loses nothing.
struct AliasRecord {
    std::string service, datacenter, name; ///< of a `cname` only the name
    std::vector<IpAddress> addresses;
    bool deleted = false; ///< the object that had them
    /// Of an object whose status has host names: what each resolved to, and the addresses beside them.
    std::map<std::string, std::vector<IpAddress>> hosts{};
    std::vector<IpAddress> own{};
    std::string routed_host{}; ///< as in Endpoint
    bool recreated = false;    ///< likewise
    bool outlives = false;     ///< Service::outlives_objects(); not stored
    std::string uid{};         ///< of the object
};

/// An endpoint that keeps the addresses of a deleted object.
struct Deletion {
    std::string service; ///< its name
    KubernetesObject object;
    std::string refusal{}; ///< why it cannot be confirmed now; empty: it can
};

/// What the state store gives back at the start.
struct Restored {
    std::vector<StoredService> services;
    std::vector<MemberRecord> members;
    std::vector<Override> overrides;
    std::vector<AliasRecord> aliases;
    std::vector<LearnedRecord> learned;
    std::optional<WallTime> alive; ///< when the last process was last known to look; unset: a first start
    std::uint64_t generation = 0;
    std::uint64_t token = 0; ///< the highest that a hook of the cluster has had, as far as it was known (L28)
};

} // namespace fairway::policies
