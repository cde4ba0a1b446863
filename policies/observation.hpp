// An observation: what one look at one member saw. The one word that probes/ and policies/ share.
#pragma once

#include "config/address.hpp"
#include "config/check.hpp"
#include "config/sparse.hpp"
#include "config/time.hpp"
#include "policies/store_facts.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace fairway {

/// Issued by policies for each probe spec, never reused while the process lives.
using MemberId = std::uint32_t;

/// Does it work? `unknown` is a fault of our own: it moves no counter and is never shown as up or down (L3).
enum class Outcome : std::uint8_t { pass, degraded, fail, unknown };

/// Why. A closed list: it is a metric label, a log value and a word in the manual.
enum class Reason : std::uint8_t {
    ok,
    expiring_certificate, ///< of a pass: the certificate ends soon
    // silence: the target may be dead, or we may be cut off (rule 1)
    timeout_connect,
    timeout_tls,
    timeout_first_byte,
    timeout_body,
    unreachable,
    // evidence: the target has spoken
    refused,
    reset,
    closed,
    bad_certificate,
    expired_certificate,
    wrong_name,
    tls_failure,
    wrong_status,
    body_mismatch,
    oversize_body,
    redirect,
    bad_response,
    auth_failure,
    not_admitted, ///< the server is full, or has shut out our account or our host
    starting,
    role,
    lag,
    no_quorum,
    read_only,
    reported_down, ///< the target or a program of the operator's says so
    // faults of our own
    resolve_failure,
    no_route,
    local_limit,
    no_data, ///< who was asked about the target knows nothing of it, or could not be asked
    internal,
};
std::string_view to_string(Outcome o);
std::string_view to_string(Reason r); ///< the label: "timeout_connect"
bool is_silence(Reason r);            ///< judged by self-doubt before it may take a member down (L4)
bool is_evidence(Reason r);           ///< the target has spoken

std::string_view in_words(Reason r);                     ///< for people: "connection timed out"
std::optional<Reason> parse_reason(std::string_view id); ///< unset: the id of a later version
/// For alarms and the log: "connection timed out (timeout_connect)". The detail follows the id.
std::string reason_with_id(Reason r, const std::string& detail = {});

/// PostgreSQL stops replay, and shuts down when it is promoted, if one of these settings is lower than on the primary
/// (xlogrecovery.c, RecoveryRequiresIntParameter).
inline constexpr std::array<std::string_view, 5> replay_limit_names{
    "max_connections", "max_worker_processes", "max_wal_senders", "max_prepared_transactions", "max_locks_per_transaction"};
using ReplayLimits = std::array<std::uint32_t, replay_limit_names.size()>;

/// What a stateful member says about itself, beside whether it works (L1). Absent means it did not say.
struct Facts {
    std::optional<Role> role;
    std::optional<bool> quorum;
    std::optional<bool> read_only;
    std::optional<std::uint64_t> epoch;    ///< PostgreSQL: timeline
    std::string counted_by;                ///< who counts it: epochs are compared within one count only (L13)
    bool agreed = false; ///< a majority has confirmed the role at this look: no epoch makes it stale
    std::string system;                    ///< identity of the replicated system; empty: not reported
    bool synchronous = false;              ///< a write is on several members before it is acknowledged (L12)
    /// How much of the log is written (primary) or received (standby): bytes, or transactions.
    std::optional<std::uint64_t> position;
    bool counts_transactions = false; ///< the unit of `position`
    std::string log;      ///< the log that `position` counts in, if it has a name: two logs are not comparable
    std::string server;   ///< what its standbys report as `upstream`; empty: they report its address
    std::string upstream; ///< whom a standby receives from: that one's `server`, or else "host:port"
    std::optional<bool> receives; ///< a standby is connected to its upstream
    bool awaits_standby = false;  ///< a primary acknowledges a commit only when a standby has it
    bool awaits_all = false;      ///< it needs each of its standbys for that, and never falls back by itself
    unsigned standbys = 0;        ///< connected to a primary, if it reports them
    std::string cannot_commit;    ///< why a primary that is not read-only completes no write; empty: it does
    bool commits_untested = false; ///< the account may not run the default test that finds a full disk
    bool paused = false;          ///< its manager (Patroni) is in maintenance mode
    bool stopping = false;        ///< it admits no new session, and open ones may still write
    std::optional<std::uint64_t> applied; ///< how much of `position` a standby has applied
    std::string cannot_apply;             ///< the error at which a standby's applier has stopped
    std::optional<ReplayLimits> limits;
    /// What a standby was told last of its primary's own position, and how long before the look's end (L16).
    std::optional<std::uint64_t> told_position;
    std::optional<Duration> told_ago;
    std::optional<double> weight;          ///< the share of its traffic it asks for, 0 to 1
    std::optional<double> load;            ///< in the unit of whoever measures it
    std::optional<WallTime> certificate_ends;
    std::optional<Duration>
        lag; ///< as the product itself reports it; PostgreSQL's is reckoned in policies (L16)
    std::optional<bool> replicates; ///< what its peers write reaches it; unset: it has none, or does not say
    std::optional<Duration> behind; ///< of what takes writes itself: how old the last is that reached it
    Sparse<StoreFacts> store{};
    bool operator==(const Facts&) const = default;
    std::string to_string() const; ///< "role=standby epoch=3 lag=120ms", for log and explain
};

struct Observation {
    MemberId member = 0;
    Outcome outcome = Outcome::unknown;
    Reason reason = Reason::internal;
    std::string
        detail; ///< for people: "HTTP 503", "connection refused"; bounded at 200 bytes, never a secret
    Sparse<Facts> facts;
    Instant begun{}; ///< when the probe started: freshness is judged by it
    Instant ended{};
    bool perhaps_ours = false; ///< a failure that may mean our request alone: never starts a runbook (L15)
    /// Of a target that is given by name: a bit for each address that the name had here (L22).
    std::uint32_t addresses = 0;

    std::optional<WallTime> clock{}; ///< what time the target has, where it tells
    /// An answer about us that the absence of the database would cause, too (L1a).
    bool cause_open = false;
    /// It is no result: the probe is still running, and has taken longer than usual (L2b).
    bool late = false;
    bool overtaken = false;          ///< A probe that began later has passed already.
    bool delayed = false;            ///< it waited for its turn so long that its interval was not kept

    bool answered() const { return outcome != Outcome::unknown && !is_silence(reason); }
    /// The target answered, and its answer is about our account, host or connection: the last role and the last
    /// verdict stay (L1a).
    bool about_us() const { return outcome == Outcome::unknown && is_evidence(reason); }
    /// A failure that may concern Fairway alone. It makes the target ineligible, and says nothing about the role
    /// of a database (L1a).
    bool inconclusive() const { return outcome == Outcome::fail && perhaps_ours; }
    /// The target is there, whatever it said.
    bool heard() const { return answered() || about_us(); }
};

/// The load that a result tells, in its own unit: an agent by the part of its share that it gives up.
std::optional<double> reported_load(const Observation& seen, const Check& check);

/// What asking for a name's addresses saw. A family that was not answered (`v4`, `v6`) says nothing; one that
/// was, and has no address, has none.
struct NameObservation {
    std::string name;                 ///< as it was asked for
    std::vector<IpAddress> addresses; ///< empty: it failed, or neither family has one
    bool v4 = false, v6 = false;
    Duration ttl{};    ///< the smallest
    std::string error; ///< of what failed, for people
    Instant at{};
    // Of an object of a Kubernetes cluster, which is told when it changes:
    std::vector<std::string> hosts{}; ///< names whose addresses are its addresses, too
    bool deleted = false; ///< there is none of this name
    std::optional<unsigned> weight{}; ///< that it requests in a service that it joins
    std::optional<std::string> service{}; ///< that it requests; empty: none; unset: not told
    std::vector<std::string> routed{};    ///< the host names that it routes
    bool confirmed = false;               ///< an operator has confirmed that it has left `service`
    std::string uid{};                    ///< as in ClusterObject; empty: not told
    bool missing = false;                 ///< it is not listed, and counts until an operator confirms that
};

/// What the monitor remembers of one member to know when to look again: no verdict, only a rhythm.
struct Cadence {
    unsigned fails = 0;         ///< failing results in a row
    std::optional<Role> role;   ///< last role seen, if any
    unsigned confirmations = 0; ///< quick looks still owed to a changed fact
    /// The start and the duration of the newest probe that has passed.
    std::optional<Instant> passed;
    Duration took{};

    bool has_overtaken(const Observation& seen) const { return passed > seen.begun; }
};

/// What a probe does if it takes longer than usual (L2b).
struct Lateness {
    Duration after;         ///< It is reported as late this long after its start.
    unsigned followers = 0; ///< So many further probes may start, each when the previous one is late.
};
inline constexpr unsigned most_overlapping_probes = 3;

/// For the probe that starts next. Unset: it is never late. `requested`: a decision waits for it.
std::optional<Lateness> lateness_of(const Cadence& cadence, const CheckTiming& timing, Detection detection,
                                    bool requested);

/// How long after `seen.ended` the next quick look is due; nullopt: keep the interval (start to start).
/// A failing result below `fall` and a changed role are looked at again after `retest` (L1, L2).
std::optional<Duration> next_look(Cadence& cadence, const Observation& seen, const Check& check);

} // namespace fairway
