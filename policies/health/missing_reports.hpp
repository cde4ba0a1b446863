// When a `push` or `prometheus` check without results has failed (L3a).
//
// Services share a target, and only some of them depend on its reports alone. So the failure is kept apart
// from the target's verdict, in MemberHealth::reports.
#pragma once

#include "policies/health/readiness.hpp"

namespace fairway::policies {

/// Sets BoundCheck::fails_if_missing in the application tier of an endpoint that no required check probes.
void mark_sole_reports(std::span<BoundCheck> application, const Model& model);

/// Takes a result, which is any outcome but `unknown`. Returns Moved::up if that ends the failure.
Moved note_result(ReportTrack& track, const Observation& seen, const Check& check);

/// Whether a result from another node counts. A report that was sent to several nodes must count once.
bool needs_relayed_result(const ReportTrack& track, const Observation& seen, const Check& check);

/// Whether this node has no result of its own, and a fresh one from another node.
bool has_relayed_result(const ReportTrack& track, const Check& check, Instant now);

/// The targets of a service that fail now: results have arrived for another site, and not for them.
std::vector<MemberSlot> overdue_reporters(std::span<const BoundEndpoint> service,
                                          std::span<const MemberState> members, Instant now);

} // namespace fairway::policies
