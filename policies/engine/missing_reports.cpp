// The engine fails a `push` or `prometheus` check without results, and shares such results among nodes (L3a).
#include "policies/health/missing_reports.hpp"
#include "policies/engine/parts.hpp"

namespace fairway::policies {

void Targets::expect_reports(Now now) {
    std::vector<bool> expected(members_.size());
    for (const std::vector<BoundEndpoint>& service : binding_->services)
        for (const BoundEndpoint& endpoint : service)
            for (const BoundCheck& b : endpoint.application)
                for (const MemberSlot slot : b.members) expected[slot] = expected[slot] || b.fails_if_missing;
    for (MemberSlot slot = 0; slot < members_.size(); ++slot) {
        MemberHealth& health = members_[slot].health;
        if (!expected[slot]) health.reports = {};
        else if (!health.expects_reports()) health.reports.edit().expected_since = now.mono;
    }
}

void Targets::take_own(const Observation& seen, Effects& out, Now now) {
    const auto slot = find(seen.member);
    if (!slot) return;
    MemberState& m = members_[*slot];
    if (!m.health.expects_reports()) return take(seen, out, now);
    if (seen.outcome != Outcome::unknown) {
        m.health.reports.edit().latest_own = seen.ended;
        if (votes()) out.message.votes.seen.push_back(seen);
    } else if (!drill().played_lost(m) && has_relayed_result(*m.health.reports, *m.spec.check, now.mono)) {
        return;
    }
    take(seen, out, now);
}

void Targets::review_reports(MemberState& m, const Observation& seen, Effects& out, Now now) {
    const auto announce = [&](const MemberState& changed, Change change, Severity severity, const char* why) {
        out.transitions.push_back(member_transition(changed, change, severity, why, now));
        out.transitions.back().evidence.clear(); // Failed results are those of an earlier outage.
        out.members.push_back(record_of(changed, now));
    };
    if (seen.outcome != Outcome::unknown) {
        if (m.health.reports_missing()) services().stir(m, now);
        if (note_result(m.health.reports.edit(), seen, *m.spec.check) == Moved::up)
            announce(m, Change::member_up, Severity::info, "the check passes");
    }
    if (doubt().is_active()) return;
    for (const ServiceIndex s : m.services)
        for (const MemberSlot slot : overdue_reporters(binding_->services[s], members_, now.mono)) {
            MemberState& overdue = members_[slot];
            services().stir(overdue, now);
            Run& absence = overdue.health.reports.edit().absence;
            absence = {.verdict = absence.verdict, .since = absence.since};
            if (absence.condemn(now.mono) == Moved::down)
                announce(
                    overdue, Change::member_down, Severity::warning,
                    "the check fails: its results are missing, while those of another datacenter arrive");
        }
}

} // namespace fairway::policies
