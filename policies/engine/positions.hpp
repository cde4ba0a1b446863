// Owns the samples of the positions of all primaries, from which it measures replication lag (L16).
#pragma once

#include "policies/engine/part.hpp"
#include "policies/health/readiness.hpp"

namespace fairway::policies {

class Positions : public Part {
  public:
    const PrimaryTracks& tracks() const { return tracks_; }

    /// Measures lag, and returns whether the facts satisfy the check.
    MemberHealth::Facts judge_facts(MemberState& m, const Observation& seen, Now now);
    Effects hand_over(Now now) const;
    /// Forgets the positions of servers that are no longer probed.
    void forget_tracks();
    void restore_sample(const MemberState& m, const MemberRecord::Sample& sample, Now now);
    void sample_during_drill(const MemberState& m, const Observation& seen);

  private:
    void measure_lag(MemberState& m, const Observation& seen, Now now);
    void note_facts(MemberState& m, const Observation& seen, Now now);

    PrimaryTracks tracks_; ///< bounded by what the configuration probes
};

} // namespace fairway::policies
