#include "policies/service/runbook/turn_back.hpp"

#include "policies/service/database.hpp"
#include "policies/service/runbook/data_risk.hpp"
#include "policies/service/runbook/site_data.hpp"
#include "policies/service/runbook/standbys.hpp"
#include "policies/service/runbook/trigger.hpp"
#include "policies/timeouts.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

bool has_turned_back_recently(const ServiceState& s, const ServiceContext& c) {
    // In a cluster the shared ends also show what another node or an earlier process has done.
    const auto is_recent_rollback = [&](const SwitchEnd& end) {
        return end.cause == SwitchCause::primary_gone && end.fence_begun && !end.promotion_begun &&
               !end.done && !end.aborted && c.now.wall - end.at < turns_back_at_most_every;
    };
    return std::ranges::any_of(initiators_of(s, c), [&](const ServiceState* initiator) {
        return initiator->runbook.turned_back > c.now.mono - turns_back_at_most_every ||
               std::ranges::any_of(initiator->history.ends, is_recent_rollback);
    });
}

/// When a primary of the datacenter last passed a probe.
std::optional<Instant> primary_passed(const ServiceContext& c, EndpointIndex e) {
    std::optional<Instant> latest;
    c.each_stateful(e, [&](const MemberState& m) {
        if (m.health.claim.was_primary) latest = std::max(latest, m.health.last_pass);
    });
    return latest;
}

/// Whether each check of the application has a target of which the predicate holds.
template<class F> bool each_application_check(const ServiceContext& c, EndpointIndex e, F predicate) {
    return std::ranges::all_of(c.bound[e].application, [&](const BoundCheck& check) {
        return !check.should_pass || check.members.empty() ||
               std::ranges::any_of(check.members,
                                   [&](MemberSlot slot) { return predicate(c.members[slot].health); });
    });
}

} // namespace

bool returned_broken(const Switch& w, const ServiceContext& c) {
    const auto from = c.endpoint_in(w.from);
    const auto passed = from ? primary_passed(c, *from) : std::nullopt;
    if (!passed) return false;
    // With synchronous replication, a sound application fails until the standby is connected again.
    if (awaited_standby(c, *from)) return false;
    const auto may_work = [&](const MemberHealth& health) {
        const Observation& last = health.last;
        return last.outcome != Outcome::fail || !last.answered() || last.begun < c.now.at(w.started) ||
               last.ended > *passed;
    };
    return !each_application_check(c, *from, may_work);
}

bool source_has_returned(const Switch& w, const ServiceState& s, const ServiceContext& c) {
    const auto from = c.endpoint_in(w.from), to = c.endpoint_in(w.to);
    if (w.source == Switch::Source::other || !from || !to || has_turned_back_recently(s, c)) return false;
    if (site_is_silent(c, *from)) return false;
    const Instant began = c.now.at(w.started);
    const auto has_passed = [&](const MemberHealth& health) { return health.last_pass > began; };
    if (primary_passed(c, *from) > began && each_application_check(c, *from, has_passed)) return true;
    // The fence may stop the database before a probe of the application has got through. A new position of
    // the primary is then enough, but only if the failover would otherwise wait without any primary.
    bool sampled = false;
    site_data(s, c, *to).each_counted(
        [&](const MemberState& m, const SiteDatabase&) { sampled |= m.lag && m.lag->sampled > began; });
    return sampled && w.source != Switch::Source::broken && lag_exceeds(s, c, *to);
}

TargetData target_data(const Switch& w, const ServiceState& s, const ServiceContext& c) {
    const auto to = c.endpoint_in(w.to);
    if (!to) return TargetData::unknown;
    const SiteData data = site_data(s, c, *to);
    TargetData worst = data.databases.empty() ? TargetData::unknown : TargetData::complete;
    data.each_counted([&](const MemberState& m, const SiteDatabase& database) {
        if (m.synchronous || !database.max_lag) return;
        const bool current = m.health.last.begun >= c.now.at(w.fence.ended) && follows_present_primary(s, m);
        if (!current || m.lag->at_least) worst = TargetData::unknown;
        else if (m.lag->basis == Lag::Basis::positions ? m.lag->bytes > 0 : m.lag->time > 0s)
            worst = std::max(worst, TargetData::lacks_writes);
    });
    return worst;
}

} // namespace fairway::policies
