// What follows when the nodes of a cluster disagree about a target (L22a).
#pragma once

#include "policies/health/readiness.hpp"
#include "policies/health/votes.hpp"
#include "policies/timeouts.hpp"

namespace fairway::policies {

/// All timeouts count as one reason, because a blocked path stops a probe at any stage.
bool is_same_failure(Reason a, Reason b);

/// Returns the dispute that the votes of `voters` continue or begin, or none.
Dispute dispute_after(const Dispute& before, std::span<const Cast> casts, NodeSet voters, Instant now);

/// Returns how far the failure of `m` extends to its `siblings`, by this node's own probes.
Breadth breadth_of(const MemberState& m, std::span<const MemberSlot> siblings,
                   std::span<const MemberState> members, const Cast& before);

/// Whether each node that passes the target has also failed it repeatedly of late. The target is then at
/// fault.
bool fails_for_both_sides(const Dispute& dispute, std::span<const Cast> casts, Instant now);

/// With nodes in at most two locations, no majority outvotes a node whose check is broken.
bool lacks_third_opinion(const Assembly& votes);

/// Returns the `voters` whose check may be broken, unless that is true of all of them.
NodeSet suspect_voters(std::span<const Cast> casts, NodeSet voters);

/// With three or more locations, a connected majority that passes outvotes every failure (L24).
Tally with_passing_majority(Tally t, std::span<const Cast> casts, NodeSet voters, const Assembly& votes);

/// Reverses the verdict of a single vote whose node keeps the opposite one.
Tally with_kept_verdict(Tally t, std::span<const Cast> casts);

/// Whether a node's result for a target is still the one with which it began to keep a verdict.
bool has_same_result(const Ballot& then, const Cast& now);

/// Returns "passes for ns1, and fails for ns2: connection timed out (timeout_connect)".
std::string dispute_text(const Dispute& dispute, const Assembly& votes);

} // namespace fairway::policies
