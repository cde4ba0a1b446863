#include "policies/service/runbook/fence_evidence.hpp"

#include "policies/service/database/data_risk.hpp"
#include "policies/service/database/site_data.hpp"
#include "policies/service/database/steps.hpp"
#include "policies/service/sites/site_facts.hpp"

#include <algorithm>

namespace fairway::policies {

bool source_has_returned(const Switch& w, const ServiceContext& c) {
    const auto from = c.endpoint_in(w.from);
    if (!from) return false;
    const auto has_passed = [began = c.now.at(w.started)](const MemberState& m) {
        return m.health.last_pass > began;
    };
    const auto check_has_passed = [&](const BoundCheck& check) {
        return !check.should_pass || check.members.empty() ||
               std::ranges::any_of(check.members,
                                   [&](MemberSlot slot) { return has_passed(c.members[slot]); });
    };
    return c.any_member(*from, [&](const MemberState& m) {
        return m.health.claim.was_primary && has_passed(m);
    }) && std::ranges::all_of(c.bound[*from].application, check_has_passed);
}

bool is_reversible(const Switch& w, const ServiceContext& c) {
    const auto from = c.endpoint_in(w.from);
    if (!from || !c.service.follows_primary() || w.fence.powered_off || !can_roll_back(w, c.service))
        return false;
    // After a failed fence, an operator may have stopped the primary by hand.
    if (w.fence.failed() || w.fence.skipped()) return false;
    // No hook reaches a silent datacenter. The fence may have reached it before any probe.
    const auto is_outdated = [&](const MemberState& m) {
        return looked_at(m) && m.health.last.begun < c.now.at(w.fence.ended);
    };
    return !site_is_silent(c, *from) || c.any_member(*from, is_outdated);
}

bool misses_last_writes(const Switch& w, const ServiceState& s, const ServiceContext& c) {
    const auto from = c.endpoint_in(w.from), to = c.endpoint_in(w.to);
    if (w.source != Switch::Source::returned || !w.fence.done() || w.fence.delivered || !from || !to)
        return false;
    bool misses = false;
    site_data(s, c, *to).each_counted([&](const MemberState& m, const SiteDatabase& database) {
        if (m.synchronous || !database.max_lag) return;
        // Only a fence that leaves the server running read-only lets a probe see its final position.
        const bool is_final = follows_present_primary(s, m) && m.lag->sampled >= c.now.at(w.fence.ended);
        misses |= !is_final || m.lag->at_least || m.lag->bytes > 0 || m.lag->time > 0s;
    });
    return misses;
}

bool is_loss_settled(const Switch& w, const ServiceState& s, const ServiceContext& c) {
    const auto to = c.endpoint_in(w.to);
    const bool stands = w.awaits_promotion() && !w.fence.voided && !w.waits() && !w.fence.other_target;
    if (!to || !(stands || w.confirms_power_off()) || !w.fence.powered_off || w.no_loss()) return false;
    bool went_back = false;
    site_data(s, c, *to).each_counted([&](const MemberState& m, const SiteDatabase&) {
        went_back |=
            m.replication->went_back >= c.now.at(w.started) && m.position < m.replication->went_back_from;
    });
    return !went_back;
}

} // namespace fairway::policies
