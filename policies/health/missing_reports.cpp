#include "policies/health/missing_reports.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// One lost report, or one scrape that fails, moves no traffic.
constexpr int missing_periods = 3;

Duration report_period(const Check& check) {
    const auto* push = std::get_if<PushCheck>(&check.kind);
    return push ? push->ttl : check.timing.interval;
}

Duration result_is_fresh_for(const Check& check) {
    const auto* push = std::get_if<PushCheck>(&check.kind);
    return push ? push->ttl : 2 * check.timing.interval;
}

/// The periods count only while the other site has results. Otherwise the site whose results end first, or
/// return last, would fail in an outage of Prometheus or of this node's network.
bool proves_absence(const ReportTrack& other, Instant missing_since, const Check& check, Instant now) {
    const Duration period = report_period(check);
    const Instant deadline = std::max(missing_since, other.unbroken_since) + missing_periods * period;
    return now >= deadline && other.latest >= deadline - period &&
           now - other.latest <= result_is_fresh_for(check);
}

bool is_overdue(const MemberState& m, CheckIndex index, std::span<const BoundEndpoint> service,
                std::span<const MemberState> members, Instant now) {
    const ReportTrack& own = *m.health.reports;
    const Instant since = std::max(own.latest, own.expected_since);
    const bool has_failed = m.health.reports_missing() && own.absence.passes == 0;
    if (has_failed || now - since < missing_periods * report_period(*m.spec.check)) return false;
    const auto is_witness = [&](MemberSlot slot) {
        const MemberState& other = members[slot];
        return other.datacenter != m.datacenter &&
               proves_absence(*other.health.reports, since, *m.spec.check, now);
    };
    for (const BoundEndpoint& endpoint : service)
        for (const BoundCheck& b : endpoint.application)
            if (b.check == index && std::ranges::any_of(b.members, is_witness)) return true;
    return false;
}

} // namespace

void mark_sole_reports(std::span<BoundCheck> application, const Model& model) {
    const auto is_required = [](const BoundCheck& b) { return b.should_pass && !b.members.empty(); };
    const auto probes = [&](const BoundCheck& b) {
        const CheckKind& kind = model.checks[b.check]->kind;
        return is_required(b) && !std::holds_alternative<PushCheck>(kind) &&
               !std::holds_alternative<PrometheusCheck>(kind);
    };
    if (std::ranges::any_of(application, probes)) return;
    for (BoundCheck& b : application) b.fails_if_missing = is_required(b);
}

Moved note_result(ReportTrack& track, const Observation& seen, const Check& check) {
    if (track.latest == Instant{} || seen.ended - track.latest > result_is_fresh_for(check))
        track.unbroken_since = seen.ended;
    track.latest = std::max(track.latest, seen.ended);
    if (track.absence.verdict != Readiness::unready) return Moved::no;
    return seen.outcome == Outcome::fail ? track.absence.fail(check.timing, seen.ended)
                                         : track.absence.pass(check.timing, seen.ended);
}

bool needs_relayed_result(const ReportTrack& track, const Observation& seen, const Check& check) {
    const Duration interval = check.timing.interval;
    return seen.outcome != Outcome::unknown && seen.ended - track.latest_own > 2 * interval &&
           seen.ended - track.latest >= interval / 2;
}

bool has_relayed_result(const ReportTrack& track, const Check& check, Instant now) {
    return track.latest > track.latest_own && now - track.latest <= result_is_fresh_for(check);
}

std::vector<MemberSlot> overdue_reporters(std::span<const BoundEndpoint> service,
                                          std::span<const MemberState> members, Instant now) {
    std::vector<MemberSlot> overdue;
    for (const BoundEndpoint& endpoint : service)
        for (const BoundCheck& b : endpoint.application)
            for (const MemberSlot slot : b.members)
                if (b.fails_if_missing && is_overdue(members[slot], b.check, service, members, now) &&
                    std::ranges::count(overdue, slot) == 0)
                    overdue.push_back(slot);
    return overdue;
}

} // namespace fairway::policies
