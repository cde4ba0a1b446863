// What the facts of a passing database come to: its primary's samples, its lag, and what it testifies (L15,
// L16).
#include "policies/engine/parts.hpp"
#include "policies/service/database/data_risk.hpp"
#include "policies/service/database/systems.hpp"
#include "policies/service/runbook/switch_view.hpp"

#include <algorithm>
#include <tuple>

namespace fairway::policies {

namespace {

std::string_view host_of(std::string_view target) { return target.substr(0, target.rfind(':')); }

/// The servers among which a standby's primary is looked for: those of one of its services.
class Peers {
  public:
    Peers(const ServiceContext& c, const MemberState& standby, const Facts& facts)
        : c_(c), standby_(standby), facts_(facts) {
        const auto slot = static_cast<MemberSlot>(&standby - c.members.data());
        each_check([&](EndpointIndex, const BoundCheck& b) {
            if (std::ranges::find(b.members, slot) != b.members.end()) check_ = b.check;
        });
    }

    /// Null: there is none, or nothing tells which of several it is.
    const MemberState* primary(const ServiceState& s) const {
        const auto place = seat(s, c_);
        const MemberState* best = nullptr;
        std::tuple<bool, bool, bool, std::optional<std::uint64_t>, std::optional<Instant>> highest;
        unsigned serving = 0;
        each([&](EndpointIndex e, const MemberState& m) {
            if (s.followed && e != place) return;
            const RoleTrack& claim = m.health.claim;
            const PrimaryTrack* track = track_of(m);
            const bool named = is_upstream(m), serves = claim.role == Role::primary && !claim.unclaimed;
            if (!named && !track) return;
            serving += serves;
            const auto rank =
                std::tuple(named, serves, e == place, claim.epoch, track ? track->newest() : std::nullopt);
            if (!best || rank > highest) best = &m, highest = rank;
        });
        const bool shards =
            serving > 1 && facts_.system.empty() && facts_.log.empty() && !std::get<0>(highest);
        return shards ? nullptr : best;
    }

    /// Whether the standby provably receives from this primary. A pooler has another port on the same host.
    bool is_upstream(const MemberState& m) const {
        if (facts_.upstream.empty() || m.health.claim.known != Role::primary) return false;
        if (!m.replication->server.empty()) return facts_.upstream == m.replication->server;
        const std::string target = m.spec.target_text();
        if (facts_.upstream == target) return true;
        bool only = host_of(facts_.upstream) == host_of(target) &&
                    host_of(standby_.spec.target_text()) != host_of(target);
        each([&](EndpointIndex, const MemberState& other) {
            only = only && (&other == &m || host_of(other.spec.target_text()) != host_of(target));
        });
        return only;
    }

  private:
    template<class F> void each_check(F f) const {
        for (EndpointIndex e = 0; e < c_.bound.size(); ++e)
            for (auto* tier : {&c_.bound[e].application, &c_.bound[e].stateful})
                for (const BoundCheck& b : *tier) f(e, b);
    }

    /// The others of the same system; without an identifier, of the same check.
    template<class F> void each(F f) const {
        each_check([&](EndpointIndex e, const BoundCheck& b) {
            for (const MemberSlot slot : b.members) {
                const MemberState& m = c_.members[slot];
                const bool same =
                    m.health.claim.system == facts_.system && (!facts_.system.empty() || b.check == check_);
                if (same && &m != &standby_) f(e, m);
            }
        });
    }

    const PrimaryTrack* track_of(const MemberState& m) const {
        const auto found = c_.tracks->find({facts_.system, track_name(m.spec)});
        return found == c_.tracks->end() || found->second.log() != facts_.log ? nullptr : &found->second;
    }

    const ServiceContext& c_;
    const MemberState& standby_;
    const Facts& facts_;
    CheckIndex check_ = 0;
};

/// A position that falls is that of another history: only kinds whose log never falls within one epoch can
/// tell (L13). It stays another history when its own writes pass the old position: only a database that has
/// stopped in between may be the old one again.
void sample_primary(PrimaryTracks& tracks, MemberState& m, const Observation& seen) {
    const Facts& f = *seen.facts;
    PrimaryTrack& track = tracks[{f.system, track_name(m.spec)}];
    const CheckKind& kind = m.spec.check->kind;
    const bool never_falls =
        std::holds_alternative<PostgresCheck>(kind) || std::holds_alternative<PatroniCheck>(kind);
    if (!m.fallen && never_falls) m.fell_from = track.minute_before(f.epoch).value_or(0);
    const bool goes_on = m.health.last.facts->role == Role::primary;
    m.fallen = *f.position < m.fell_from || (m.fallen && goes_on);
    if (!m.fallen) track.sample(seen.ended, *f.position, f.epoch, f.log);
}

/// The standby receives nothing, and had its position before a sample that found the primary behind it. The
/// primary has been restored to an earlier state, and its writes since then are not on this standby (L16).
bool is_ahead(const PrimaryTrack& track, const MemberState& m, const Facts& f) {
    if (f.receives != false || !m.replication->cut || m.position != f.position) return false;
    const Instant reached = std::max(*m.replication->cut, m.advanced.value_or(Instant{}));
    return track.newest() > reached + m.spec.check->timing.timeout && track.is_below(*f.position);
}

bool serves_readers(const MemberState& m) {
    return m.spec.check->requirements.role == Role::standby && !m.spec.followed;
}

/// A promotion keeps what the standby has received. Readers see only what it has applied.
std::uint64_t position_for_lag(const MemberState& m, const Facts& f) {
    return serves_readers(m) ? f.applied.value_or(*f.position) : *f.position;
}

void compare_with_primary(PrimaryTrack& track, bool is_upstream, MemberState& m, const Observation& seen) {
    const Facts& f = *seen.facts;
    Replication& r = m.replication.edit();
    if (is_upstream && f.told_position && f.told_ago) {
        track.relay(seen.ended - *f.told_ago, *f.told_position, f.epoch);
        if (!r.testimony || r.testimony->after < seen.begun - *f.told_ago)
            r.testimony = Testimony{seen.begun - *f.told_ago, seen.ended - *f.told_ago};
    }
    // It has followed another primary, so its position says nothing about the writes of this one (L16).
    if (track.epoch() && m.follows_epoch > track.epoch()) return;
    const bool same_epoch = !f.epoch || !track.epoch() || f.epoch == track.epoch();
    r.ahead = same_epoch && is_ahead(track, m, f);
    if (r.ahead) return;
    const bool grew = r.read && m.position < f.position;
    if (same_epoch && track.note_received(*f.position) && grew) r.testimony = Testimony{*r.read, seen.ended};
    if (same_epoch && (grew || track.is_at(*f.position))) r.moved = seen.ended;
    m.lag = track.behind(position_for_lag(m, f));
    if (m.lag) m.lag->basis = Lag::Basis::positions;
    if (f.applied) r.unapplied = track.behind(*f.applied);
}

/// An unreachable primary that still sends to the standby also goes on writing. Progress toward its last
/// sample then does not reduce the lag (L16).
Lag behind_unseen_primary(Lag lag, const std::optional<Lag>& before, const std::optional<Testimony>& heard) {
    if (!heard || heard->after <= lag.sampled) return lag;
    if (lag.bytes > 0) lag.time = heard->after - lag.reached();
    if (before && before->sampled == lag.sampled) lag.time = std::max(lag.time, before->time);
    return lag;
}

/// The only primary with this identifier, which another service probes; null: there is none, or several.
const PrimaryTrack* namesake(const PrimaryTracks& tracks, const Facts& f) {
    constexpr int most_compared = 16;
    const PrimaryTrack* only = nullptr;
    auto at = f.system.empty() ? tracks.end() : tracks.lower_bound({f.system, ""});
    for (int n = 0; n < most_compared && at != tracks.end() && at->first.first == f.system; ++n, ++at) {
        if (at->second.epoch() < f.epoch) continue;
        if (std::exchange(only, &at->second)) return nullptr;
    }
    return only;
}

/// Of a standby whose service knows no position of its primary.
std::optional<Lag> hearsay(PrimaryTracks& tracks, const MemberState& m, const Observation& seen) {
    const Facts& f = *seen.facts;
    const PrimaryTrack* track = namesake(tracks, f);
    if (!track && !f.system.empty()) {
        PrimaryTrack& upstream = tracks[{"upstream of " + f.system, track_name(m.spec)}];
        if (f.told_position && f.told_ago)
            upstream.relay(seen.ended - *f.told_ago, *f.told_position, f.epoch);
        track = &upstream;
    }
    auto lag = track ? track->behind(position_for_lag(m, f)) : std::nullopt;
    if (!lag && f.lag) lag = Lag{.time = *f.lag, .sampled = seen.ended};
    if (lag) lag->basis = Lag::Basis::hearsay;
    return lag;
}

} // namespace

void Positions::measure_lag(MemberState& m, const Observation& seen, Now now) {
    const Facts& f = *seen.facts;
    const bool positions = reports_position(m.spec, f);
    if (m.services.empty() || (!positions && !f.lag)) return; // one that reports nothing keeps what it had
    const auto follows =
        std::ranges::find_if(m.services, [&](auto s) { return services()[s].followed.has_value(); });
    const ServiceState& s = services()[follows == m.services.end() ? m.services.front() : *follows];
    const ServiceContext c = context(s.index, now);
    if (!positions) {
        // Many products count the time since their primary died, in which nothing was written.
        const bool is_lost = s.followed && (primary_lost(c, s.followed->endpoint) ||
                                            is_system_lost(c, s.followed->endpoint, f.system));
        if (!is_lost) m.lag = Lag{.time = *f.lag, .sampled = seen.ended};
        return;
    }
    const Peers peers(c, m, f);
    const MemberState* primary = peers.primary(s);
    PrimaryTrack* track = primary ? &tracks_[{f.system, track_name(primary->spec)}] : nullptr;
    const auto before = std::exchange(m.lag, std::nullopt);
    // A further database of the followed datacenter has its own epochs.
    const bool further =
        s.followed && !f.system.empty() && !s.followed->system.empty() && f.system != s.followed->system;
    const bool outdated_epoch = further && track && m.follows_epoch && m.follows_epoch < track->epoch();
    if (track && track->log() == f.log && !outdated_epoch)
        compare_with_primary(*track, peers.is_upstream(*primary), m, seen);
    if (f.receives == true) {
        const bool awaited = primary && peers.is_upstream(*primary) && primary->replication->awaits_all;
        m.replication.edit().awaited = awaited ? std::optional(seen.ended) : std::nullopt;
    }
    if (m.lag && is_silence(primary->health.last.reason))
        m.lag = behind_unseen_primary(*m.lag, before, m.replication->testimony);
    if (!m.lag && !m.replication->ahead) m.lag = hearsay(tracks_, m, seen);
}

void Positions::note_facts(MemberState& m, const Observation& seen, Now now) {
    const Facts& f = *seen.facts;
    const bool primary = f.role == Role::primary, positions = reports_position(m.spec, f);
    // A standby that receives nothing may report the epoch of an old checkpoint.
    if (f.role == Role::standby && f.epoch)
        m.follows_epoch = f.receives == false ? std::max(m.follows_epoch, f.epoch) : f.epoch;
    if (primary && positions) sample_primary(tracks_, m, seen);
    m.replication.edit().unapplied.reset();
    m.replication.edit().ahead = false;
    if (primary) m.lag.reset();
    else measure_lag(m, seen, now);
    if (m.lag) {
        const Instant measured = m.lag->basis == Lag::Basis::hearsay ? seen.ended : m.lag->sampled;
        m.lags.note(seen.ended, m.lag->time, measured + believed_for(m.spec.check->timing));
    }
    if (f.position) {
        if (m.position && *f.position > *m.position) m.advanced = seen.ended;
        if (f.role == Role::standby && m.position > f.position) {
            Replication& r = m.replication.edit();
            r.went_back_from = *m.position;
            r.went_back = seen.ended;
        }
        m.position = f.position;
    }
    Replication& r = m.replication.edit();
    r.read = positions && !primary ? std::optional(seen.begun) : std::nullopt;
    r.cut = f.receives == false ? std::optional(r.cut.value_or(seen.ended)) : std::nullopt;
    r.server = f.server;
    r.cannot_apply = f.cannot_apply;
    if (f.limits) r.limits = f.limits;
    r.in_transactions = f.counts_transactions;
    if (primary) r.awaits_standby = f.awaits_standby;
    if (primary) r.awaits_all = f.awaits_all;
    r.stuck = commit_failure(m, f).empty() ? std::nullopt : std::optional(r.stuck.value_or(seen.ended));
    m.synchronous = f.synchronous;
    if (f.behind) m.lags.note(seen.ended, *f.behind);
    if (f.replicates == false) m.unlinked = m.unlinked.value_or(seen.ended);
    else if (f.replicates) m.unlinked.reset();
}

MemberHealth::Facts Positions::judge_facts(MemberState& m, const Observation& seen, Now now) {
    const Facts& f = *seen.facts;
    // Most targets report a certificate at most, and need no memory for their replication.
    if (m.replication.is_allocated() || f != Facts{.certificate_ends = f.certificate_ends})
        note_facts(m, seen, now);
    const Requirements& want = m.spec.check->requirements;
    // Readers see what is applied, which the product's own figure tells, and not what is received.
    const auto lag = std::max(m.lag ? std::optional(m.lag->time) : std::nullopt, f.lag);
    const bool role = !want.role || f.role == want.role, quorum = !want.quorum || f.quorum != false;
    // A standby whose replication stands falls behind by an unknown amount, which is within no limit (L1).
    // For readers, the positions tell how much one misses that has only lost its primary.
    const bool is_measured = serves_readers(m) && f.receives == false && m.lag &&
                             m.lag->basis == Lag::Basis::positions &&
                             m.health.keeps_up.verdict == Readiness::ready && m.health.keeps_up.fails == 0;
    const bool stands = seen.reason == Reason::lag && f.role == Role::standby && !f.lag && !is_measured;
    // After a restart at most a lower bound is known, which does not show that a standby has caught up.
    const bool unmeasured = m.lag ? m.lag->at_least : f.role == Role::standby && f.receives == false;
    const bool still_behind = unmeasured && m.health.keeps_up.verdict == Readiness::unready;
    const bool keep_up = !want.max_lag || (!stands && !still_behind && (!lag || *lag <= *want.max_lag));
    return {.meet = role && quorum, .keep_up = keep_up};
}

/// A primary may be lost before the next process has probed it. Its sample is left out if replication had
/// broken by then, because that process would not know since when.
Effects Positions::hand_over(Now now) const {
    std::map<std::string_view, Instant> first_cut; // by system
    for (const MemberState& m : targets())
        if (const auto& cut = m.replication->cut) {
            Instant& first = first_cut.try_emplace(m.health.claim.system, *cut).first->second;
            first = std::min(first, *cut);
        }
    Effects out;
    for (const MemberState& m : targets()) {
        const RoleTrack& claim = m.health.claim;
        if (claim.known != Role::primary || m.fallen) continue;
        const auto found = tracks_.find({claim.system, track_name(m.spec)});
        if (found == tracks_.end()) continue;
        const PrimaryTrack& track = found->second;
        const auto sampled = track.newest();
        const auto cut = first_cut.find(claim.system);
        if (!sampled || (cut != first_cut.end() && cut->second < *sampled)) continue;
        MemberRecord& record = out.members.emplace_back(record_of(m, now));
        record.sample = {track.newest_position(), track.log(), now.wall_at(*sampled), now.wall};
    }
    return out;
}

void Positions::forget_tracks() {
    std::set<std::string> unprobed;
    for (const auto& [key, track] : tracks_) unprobed.insert(key.second);
    for (const MemberState& m : targets()) {
        if (unprobed.empty()) return;
        unprobed.erase(track_name(m.spec));
    }
    std::erase_if(tracks_, [&](const auto& track) { return unprobed.contains(track.first.second); });
}

void Positions::restore_sample(const MemberState& m, const MemberRecord::Sample& sample, Now now) {
    tracks_[{m.health.claim.system, track_name(m.spec)}].sample(now.at(sample.at), sample.position,
                                                                m.health.claim.epoch, sample.log);
}

/// A real loss during a drill needs the real lag for its failover (L16).
void Positions::sample_during_drill(const MemberState& m, const Observation& seen) {
    const Facts& f = *seen.facts;
    if (seen.outcome == Outcome::pass && f.role == Role::primary && !m.fallen && reports_position(m.spec, f))
        tracks_[{f.system, track_name(m.spec)}].sample(seen.ended, *f.position, f.epoch, f.log);
}

} // namespace fairway::policies
