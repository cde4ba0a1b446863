// Readiness: what the members of an endpoint come to, as a three-valued verdict a tier (Kleene logic).
#pragma once

#include "policies/health/binding.hpp"
#include "policies/health/lag.hpp"
#include "policies/health/member.hpp"
#include "policies/health/store_track.hpp"

#include <functional>
#include <span>
#include <vector>

namespace fairway::policies {

/// What a database has reported of its replication, beside its lag.
struct Replication {
    std::optional<Instant> read;        ///< begin of the latest probe that found a standby with a position
    std::optional<Instant> moved;       ///< when it last received something, or had all that the primary has
    std::optional<Instant> cut;         ///< since when it reports that it is not connected to its upstream
    std::optional<Testimony> testimony; ///< of a standby
    std::string server;                 ///< as in Facts
    bool in_transactions = false;       ///< the unit of its position
    bool awaits_standby = false;        ///< when it was a primary last
    bool awaits_all = false;            ///< likewise
    /// Of a standby: when it last received from a primary that awaits all. Unset: its latest one did not.
    std::optional<Instant> awaited;
    std::optional<Instant> stuck;       ///< since when it is a primary that completes no write
    std::optional<Lag> unapplied;       ///< of a standby: its lag by what it has applied
    std::optional<ReplayLimits> limits; ///< as it reported them last
    std::string cannot_apply;           ///< likewise
    bool ahead = false;                 ///< of its primary, which has lost writes that this standby has
    /// Of a standby that is behind a position which it had: that position, and when it was seen to go back.
    std::uint64_t went_back_from = 0;
    Instant went_back{};
    /// The end of the latest probe that timed out or was not admitted. A primary may have written unseen until then.
    Instant unsampled{};
    Instant stopping{}; ///< the same of the probes that found it stopping
};

/// A member as the engine keeps it; its index is its MemberSlot.
struct MemberState {
    MemberId id = 0;
    ProbeSpec spec;
    MemberHealth health;
    std::optional<DatacenterIndex> datacenter; ///< unset: a reference
    bool presumed_alive = false; ///< it was configured at the start, and was not down before that (L4)
    std::optional<Lag> lag;                    ///< of a standby, reckoned (L16)
    std::optional<double> load;                ///< as it was said last
    Instant load_at{};                         ///< end of the look that said it
    std::optional<std::uint64_t> position;     ///< of its log, as it said last
    std::optional<Instant> advanced;           ///< when that had last grown: it was written to
    bool fallen = false; ///< a primary whose position has fallen back by more than a minute of writes (L13)
    std::uint64_t fell_from = 0;                ///< where it was a minute before
    bool synchronous = false;                   ///< what it acknowledges is on several members (L12)
    std::optional<std::uint64_t> follows_epoch; ///< of a standby: the newest epoch that it was seen in (L16)
    LagMemory lags;                             ///< what it was lately
    std::optional<Instant> unlinked;    ///< takes writes, and since then says that others' do not reach it
    std::vector<ServiceIndex> services; ///< that depend on it
    Sparse<Replication> replication;
    Sparse<StoreTrack> store{};
};

/// "7 of its last 30 probes"
std::string count_text(const MemberState& m);
/// "has failed 7 of its last 30 probes: unexpected status (wrong_status) HTTP 503"
std::string errors_text(const MemberState& m);
/// The check asks for a standby and has found the primary, which is no fault.
inline bool is_primary_among_standbys(const MemberState& m) {
    return m.spec.check->requirements.role == Role::standby && m.health.claim.known == Role::primary;
}
/// The check asks for a standby, and accepts this primary in place of one.
inline bool is_readers_primary(const BoundCheck& b, const MemberState& m) {
    return b.for_readers && m.health.claim.known == Role::primary;
}

/// False if somebody else reports on it. Such reports, present or missing, say nothing about whether a site
/// answers (L1a).
bool looked_at(const MemberState& m);

/// A team has defined it through the API. One wrong deployment must not start or block the failover of a
/// database, so it is no evidence about a datacenter or about this node's network.
inline bool is_of_team(const MemberState& m) { return !m.spec.check->team.empty(); }
/// Whether its latest answer has a position that can be compared with that of another server (L16).
bool reports_position(const ProbeSpec& spec, const Facts& facts);
/// Why a primary with these facts completes no write; empty: it does, or it is no primary (L14).
std::string commit_failure(const MemberState& m, const Facts& facts);

/// What the checks of one endpoint say.
struct Assessment {
    Readiness application = Readiness::ready, stateful = Readiness::ready; ///< ready where there is no check
    std::vector<bool> healthy;                                             ///< per address: may be answered
    bool lost_v4 = false; ///< its IPv6 works, none of its IPv4 does (L11)
    bool lost_v6 = false; ///< its IPv4 works, none of its IPv6 does
};

Readiness both_tiers(const Assessment& a);

/// `evaluate` gives the verdict of a check. Operands with `required: false` are passed over.
Readiness evaluate(const Expression& e, const std::function<Readiness(CheckIndex)>& verdict);

/// How strictly members are measured.
enum class Measure : std::uint8_t {
    verdict, ///< works, and its facts satisfy the check
    lenient, ///< lag does not take a serving endpoint of an eventually consistent store out (L1)
    passing, ///< its latest result passes, whatever the verdict: neither rise nor hold-down are waited for
    whole,   ///< as `verdict`, and what is degraded does not count as working
    risen,   ///< `rise` passes are enough, the hold-down is not waited for: nothing else is fit (L10)
    recovering, ///< as `passing`, and its facts satisfy the check; in a cluster by the probes of all nodes
    working,    ///< no delay applies: see MemberHealth::is_working(). Undecided until its first probe
    reached,    ///< as `working`, and it is enough that the target passes for one node (L22a)
    cold,       ///< as `verdict`, and a stateful check without `max_lag` counts as satisfied (L16a)
    standbys,   ///< as `verdict`, and no primary counts in place of a standby (L7)
};

Assessment assess(const Service& s, const Endpoint& e, const BoundEndpoint& bound,
                  std::span<const MemberState> members, Measure measure);

/// Ready, and would not be if what is degraded counted as failing: works, and ranks behind.
bool is_degraded(const Service& s, const Endpoint& e, const BoundEndpoint& bound,
                 std::span<const MemberState> members);

/// The share of its traffic that an endpoint asks for, 0 to 1: the mean of what the members of one check say,
/// the least of several checks. Who says nothing asks for all of it; 0 is drained.
double share_of(const BoundEndpoint& bound, std::span<const MemberState> members);

/// The member whose state explains best why the endpoint is not ready; null if none is to blame.
const MemberState* culprit(const BoundEndpoint& bound, std::span<const MemberState> members);
/// The same of one tier.
const MemberState* culprit(std::span<const BoundCheck> tier, std::span<const MemberState> members);

} // namespace fairway::policies
