// The report: everything the decision knows, as plain values, for status, metrics and explain.
#pragma once

#include "policies/answer_plan.hpp"
#include "policies/cap_cause.hpp"
#include "policies/command.hpp"
#include "policies/observation.hpp"
#include "policies/report/incident.hpp"
#include "policies/report/service_status.hpp"
#include "policies/transition.hpp"
#include "policies/verdict.hpp"
#include "policies/votes.hpp"

#include <optional>
#include <string>
#include <vector>

namespace fairway::policies {

/// A target fails for some nodes of a cluster, and passes for others (L22a).
struct DisputeReport {
    struct Failure {
        std::string node;
        ProbeFailure is;
        bool operator==(const Failure&) const = default;
    };
    std::vector<Failure> failures; ///< It is empty if there is no dispute.
    std::vector<std::string> passing;
    bool operator==(const DisputeReport&) const = default;
};

struct MemberReport {
    MemberId id = 0;
    std::string check, kind, target, datacenter;
    std::vector<std::string> services; ///< that it is looked at for
    Readiness verdict = Readiness::undecided;      ///< does it work
    Readiness requirements = Readiness::undecided; ///< do its facts satisfy the check
    bool held = false;                             ///< silent, and not believed because of self-doubt
    std::optional<Observation> last;
    std::optional<Duration> lag; ///< reckoned (L16)
    unsigned passes = 0, fails = 0;
    Instant since{};
    std::vector<Vote> votes{}; ///< in a cluster, by node; empty: all pass it
    bool recovers = false;     ///< it is unhealthy, and its latest probes pass and meet the requirements
    bool cold = false;         ///< it is in a cold standby, where it may be down
    bool stateful = false;
    Instant failing_since{};   ///< `since`, or since when it has not met its requirements
    Instant first_failed{};    ///< the first probe of its failure, which precedes the verdict
    std::string unmet{};       ///< the requirement that it misses, in words: "it is a standby"
    bool fenced = false;       ///< the fence of a failover has stopped it (policies/incidents/fenced_targets.hpp)
    Sparse<DisputeReport> dispute{};
    std::string errors{}; ///< It is unhealthy and keeps failing: its count and its last error.
    bool has_had_lag = false; ///< It is a standby whose lag was measured, although `lag` may be unknown by now.
    bool of_team = false;     ///< A team has defined it, so it is no evidence about its datacenter.
};

/// The name servers that decide together (L22), as this one knows them.
struct ClusterReport {
    struct Node {
        std::string name, datacenter;
        bool witness = false;
        bool heard = false; ///< it hears us as well; this node is heard by itself
        Instant since{};
        std::string why{}; ///< it is not heard
        bool stopped = false; ///< it has said goodbye
        bool rebooting = false; ///< it did so a few minutes ago, or it is this node and has just started
        std::string version{};
        std::optional<Duration> clock{};                    ///< how far it is ahead of this node's
        std::optional<bool> etcd{};                         ///< it can write there; unset: not known, or none
        std::optional<std::vector<std::string>> differs{}; ///< sections of its configuration; unset: not known
        std::vector<std::string> other_records{}, other_keys{}; ///< the zones in which it has them
    };
    /// Who would run the hooks of some services if a datacenter were lost with its nodes.
    struct Runner {
        std::string datacenter;
        std::string node; ///< empty: nobody would, automatically
        std::string why;  ///< nobody would
        std::size_t services = 0;
        std::string example; ///< the first of them
    };
    std::string name, self;
    std::vector<Node> nodes;
    std::optional<Instant> cut_off{}; ///< this node reaches too few of the others
    bool has_etcd = false;
    std::vector<Runner> runners{};
    bool pair = false; ///< both nodes have `cluster.pair`, as far as this one knows
};

/// What a person has to know before a switch that waits goes on (policies/service/runbook/danger.hpp).
struct Stake {
    std::string known;   ///< why it waits, in sentences
    std::string loss;    ///< what could be lost, in sentences
    std::string first;   ///< what to do before: "stop the database in east"; empty: nothing
    std::string command; ///< that lets it go on
    std::vector<Offer> choices{}; ///< where the operator has to choose between several commands
    std::string unobserved{};     ///< the part of `loss` about a primary that may have gone on writing (L16)
    std::string restart{};        ///< how to start the primary that the switch has stopped
    bool barred = false;          ///< That primary is stopped, and no approval can promote the target.
};

/// What an operator has to find out before a command replaces a primary that the probes cannot see.
struct FirstCheck {
    std::string text{};    ///< The question and how to answer it, in sentences. Empty: no check is needed.
    std::string command{}; ///< It answers the question from another network. Empty: none is known.
};

/// The latest run of the preflight hook with one datacenter as the target.
struct PreflightReport {
    std::string datacenter;
    bool pending = false;         ///< it runs, or was asked for
    std::optional<Instant> ended; ///< unset: it has never run
    std::string failure;          ///< empty: it passed
    std::vector<std::string> warnings{}; ///< as the hook printed them
};

/// The lag that one stateful check reports of an endpoint.
struct CheckLag {
    std::string check;
    std::optional<Duration> lag, max_lag;
};

struct EndpointReport {
    std::string datacenter;
    Readiness application = Readiness::undecided,
              stateful = Readiness::undecided; ///< `ready` where there is no check
    bool fit = false, excluded = false, braked = false, suppressed = false;
    bool degraded = false; ///< ready, and ranks behind those that are whole
    bool in_plan = false;
    double share = 0; ///< of the answers, 0..1; by_client plans: of the client classes
    std::optional<Role> role;
    std::optional<std::uint64_t> epoch;
    std::optional<Duration> lag;
    std::optional<double> load, capacity; ///< in one unit; a load without a capacity is in parts of 1
    std::optional<double> use;            ///< of its capacity
    double limit = 1;                     ///< what its load leaves it, of any clients
    std::vector<IpAddress> addresses;     ///< those fit to be answered
    std::string reason;                   ///< why it is fit or not, one sentence
    Instant since{};
    std::string source{}; ///< where its addresses are found: "ingress shop/web in east"; empty: in the configuration
    std::string ordered{}; ///< the override that rules it, by its id; empty: its health does
    /// Of this name server's answers in the last minute, or since they changed: how many had this endpoint,
    /// and their share.
    std::uint64_t answers = 0;
    std::optional<double> observed_share{}; ///< unset: the service was not queried
    std::optional<Instant> left_answer{};   ///< when the service last moved away from it
    bool cold = false; ///< a cold standby, which is `fit` by its copy alone, or one that has not started yet
    std::vector<CheckLag> lags{};
    bool fails_clients = false; ///< It is in the answer, and its checks show that clients fail there.
    CapCause cap = CapCause::none;
    std::optional<Instant> drain_announced{}; ///< since when its agent requests no traffic
    bool replaced = false;       ///< Fairway has replaced its primary, which has not rejoined yet
    bool second_primary = false; ///< its database accepts writes, and does not get the traffic
    bool left_behind = false;    ///< as in Stall
};

/// A failover that starts by itself if the outage lasts.
struct ComingFailover {
    std::string to;
    Instant starts{};
};

/// After a switchover, the old primary has this long to become a healthy standby.
inline constexpr Duration time_to_rejoin = std::chrono::minutes(5);

/// What the clients of a service experience at this moment.
enum class Impact : std::uint8_t {
    served,
    failing,
    unknown ///< The checks fail, but no response shows that the clients do.
};

struct ServiceReport {
    std::string name, policy;
    ServiceStatus state = ServiceStatus::serving;
    std::string active;    ///< the datacenter that answers, where it is one; else empty
    std::string preferred; ///< where it would be if all were fit; empty where there is no such thing
    std::string reason;
    Instant since{};
    std::uint32_t ttl = 0;
    std::vector<EndpointReport> endpoints;
    std::optional<Switch> running;
    std::optional<Stake> stake{}; ///< of `running`, while it waits for approval
    std::optional<ComingFailover> coming_failover{};
    FirstCheck first_check{};
    bool failure_unseen = false; ///< Neither its answer nor a latest probe shows that its clients fail.
    std::string
        unreachable{}; ///< "ns2 and ns3 cannot reach the database in east", of the sites in its answer
    bool fails_over = false;       ///< An automatic failover is due or runs, and needs no operator so far.
    bool moved_by_another = false; ///< another service has a switch that moves its database
    bool rejoins = false;          ///< it has a rejoin hook
    bool switch_held = false;      ///< A freeze keeps a switch that needs no approval from continuing.
    std::string rejoin_progress{}; ///< as a running rejoin hook has reported it
    std::string untested_commits{}; ///< why a full disk of the primary would go unseen
    std::string running_on{}; ///< the other name server that has it; empty: this one
    std::optional<SwitchEnd> last_switch{};
    std::vector<PreflightReport> preflights{};
    std::optional<ClaimRecord> followed;
    unsigned survives = 0, designed = 0;     ///< failure domains that may be lost: now, and if all were well
    std::optional<WallTime> diverging_since; ///< an eventual store is written on both sides of a cut
    std::optional<FaultRecord> fault;        ///< the last one of a datacenter with a stateful tier
    std::string group;                       ///< that it moves with; empty: none
    std::string missed;                      ///< objectives that could not be met now; empty: all could
    bool has_unlinked_servers = false; ///< as the service has: they do not know the overrides of this one
    bool runs_runbook = false; ///< it follows a primary, and has a promote hook
    std::string automatic_off; ///< why the failover would not complete if the followed site were lost now; empty: it would
    bool leaves_nodes_behind = false; ///< the failover would start, but a node would not follow it
    std::string fails_over_on{}; ///< in a pair: the node that would run that failover
    bool off_for_switch = false; ///< `running` is that reason
    bool delays_readiness = true; ///< while it is undecided or awaited
    bool awaited = false; ///< decided for the first time, and the answer is not out yet: its write is awaited
    bool answer_pending = false; ///< The newest decision is not served yet, because it waits for the store.
    std::vector<std::string> tags{};
    std::string team{};             ///< that owns its name; empty: none does
    bool has_database = false;      ///< it has a `stateful` check
    bool approval_required = false; ///< it is configured with `failover: approval`
    // What its alarms say of it (policies/incidents/incidents.hpp):
    Impact impact = Impact::served;
    bool failing = false;                 ///< Its clients have failed for longer than a switch may take.
    bool unconfirmed = false;             ///< other name servers may serve its clients, unknown to this one
    bool stores_unreached = false;        ///< only timeouts on a node without a majority make it `all_down`
    bool database_times_out = false;      ///< its application passes, so it is `unconfirmed`
    bool minority_view = false;           ///< that is so for a node without a majority
    bool store_stalled = false; ///< no member of its store commits (L14a)
    Severity trouble = Severity::info;    ///< of the worst one that is no planned work
    std::string incident{};               ///< that of the worst one; empty: it has no alarm
    std::optional<Instant> state_since{}; ///< when its state began; unset: it is well, however long
    std::string state_detail{};           ///< the mode of `on_all_down`, or the step of the switch
    /// The service, in Report::services, whose requested switch moves the same database, or has moved it last.
    std::optional<std::size_t> switched_with{};

    /// The released words: "serving", "all down: last_good".
    std::string state_text() const {
        return std::string(to_string(state)) + (state_detail.empty() ? "" : ": " + state_detail);
    }
};

/// A site as a whole.
struct DatacenterReport {
    std::string name;
    std::optional<double> capacity, load; ///< in one unit
    std::optional<double> use;            ///< 1: all of its capacity; of several loads the highest
    double services = 0;                  ///< the sum of its shares of their answers
    unsigned answers = 0;                 ///< how many services it answers
    bool down = false;                    ///< its checked targets are unreachable
};

/// What one report said last that a site bears, be it long ago, and whose it is: of the services that name
/// the report; the only one of a site, about the site as a whole, is of all that are there.
struct LoadReport {
    std::string datacenter;
    double load = 0;
    std::vector<std::size_t> services; ///< as in Report::services
};

/// A drill under way, or the last one (policies/engine/drill.hpp).
struct DrillReport {
    std::string datacenter, reason, operator_name;
    bool running = false, with_hooks = false;
    Instant begun{};
    WallTime since{}, until{};
    std::string ended;                                ///< why it is over
    std::optional<Duration> seen, decided, published; ///< from its begin to the first that ...
    std::vector<std::string> held;                    ///< services that did not move, and why
};

/// What locates clients, and how well it does.
struct ClientsReport {
    std::vector<DataFile> files;
    /// Answers since the start that depended on the client's place, and those of them for which it was unknown.
    std::uint64_t queries = 0, unlocated = 0;
    double unlocated_share() const {
        return queries == 0 ? 0 : static_cast<double>(unlocated) / static_cast<double>(queries);
    }
};

/// A request of a Kubernetes object or an ExternalDNS record that is refused.
struct IgnoredObject {
    std::string object, why;
    auto operator<=>(const IgnoredObject&) const = default;
};

struct Report {
    Now at;
    std::uint64_t generation = 0;
    bool doubt = false;
    std::vector<Alarm> alarms;
    std::vector<ServiceReport> services;
    std::vector<MemberReport> members;
    std::vector<Override> overrides;
    std::vector<DatacenterReport> datacenters{};
    std::vector<LoadReport> loads{};
    std::optional<DrillReport> drill{};
    std::vector<Incident> incidents{}; ///< the worst first
    std::optional<ClusterReport> cluster{};
    ClientsReport clients{};
    std::vector<IncidentPage> pages{};
    bool redetecting = false; ///< incidents of the previous process have yet to be detected again
    std::string node{}, status_url{}; ///< the URL ends with a slash; empty: there is no status page
    Instant configured{};             ///< when the configuration came into force
    std::string node_datacenter{};    ///< empty: not configured
    std::vector<IgnoredObject> ignored{};
    std::vector<Alarm> muted{}; ///< These have `muted_by`. They are in no metric, event or alert.
    std::vector<std::string> awaited_clusters{}; ///< readiness waits for their first list
    std::uint64_t turns = 0; ///< The engine had taken so many, which tells it what has changed since.
};

/// Why a client gets the answer it gets: every stage and every candidate, kept or dropped.
struct Explanation {
    struct Line {
        std::string
            stage; ///< "name", "client", "application", "stateful", "override", "brake", "policy", "answer"
        std::string subject; ///< datacenter, or empty
        std::string verdict; ///< "kept", "dropped", "chosen", ...
        std::string reason;
    };
    struct Outcome {
        std::string datacenter;
        std::vector<IpAddress> addresses;
        double probability = 0;
        std::optional<Name> cname{}; ///< answered instead of addresses
    };
    std::string name, client;
    std::vector<Line> lines;
    std::vector<Outcome> answer; ///< empty: SERVFAIL or NODATA, as the last line says
    std::uint32_t ttl = 0;
};

} // namespace fairway::policies
