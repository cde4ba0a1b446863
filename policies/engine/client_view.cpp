// Which datacenters of a service fail for its clients, and since when.
#include "policies/engine/state.hpp"
#include "policies/report/service_outage.hpp"
#include "policies/service/database/data_risk.hpp"
#include "policies/service/database/fault.hpp"
#include "policies/service/database/followers.hpp"
#include "policies/service/database/runner.hpp"
#include "policies/service/database/shared_database.hpp"
#include "policies/service/database/standbys.hpp"
#include "policies/service/sites/site_facts.hpp"
#include "policies/service/watchers/impact.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

bool is_switched_over(const ServiceState& s, const ServiceContext& c) {
    const Switch* w = moving_switch(s, c);
    return w && w->no_loss();
}

std::optional<Duration> loss_if_left(const ServiceState& s, const ServiceContext& c, EndpointIndex e,
                                     Instant failure) {
    if (is_switched_over(s, c)) return Duration{};
    // The record outlasts a restart, which the measurements do not.
    if (s.fault && s.fault->lag && s.fault->datacenter == c.datacenter(e) &&
        std::chrono::abs(c.now.at(s.fault->at) - failure) < 1s)
        return s.fault->lag;
    if (const auto lag = fault_of(s, c, e, failure).lag) return lag;
    const bool quorum = c.service.consistency == Service::Consistency::strong && !c.service.follows_primary();
    return quorum ? std::optional(Duration{}) : std::nullopt;
}

Unobserved unobserved_writes(const ServiceState& s, const ServiceContext& c, EndpointIndex e,
                             Instant failure) {
    Unobserved worst = Unobserved::none;
    const auto note = [&](const std::string& from, bool powered_off, bool unfenced) {
        if (from != c.datacenter(e) || !(powered_off || unfenced)) return;
        worst = std::max(worst, unfenced ? Unobserved::without_end : Unobserved::until_fence);
    };
    const auto note_open = [&](const Switch& w) {
        note(w.from, w.fence.powered_off, w.promotion_begun() && (w.fence.failed() || w.fence.skipped()));
    };
    for (const Operation<Switch>& w : switches_of(s, c))
        if (!w.orphaned && moves_with(s, c, *w.initiator)) note_open(*w.is);
    for (const ServiceState* mover : initiators_of(s, c)) {
        if (!moves_with(s, c, *mover)) continue;
        if (const auto& end = mover->history.last; end && c.now.at(end->at) >= failure)
            note(end->from, end->powered_off, end->unfenced);
    }
    return worst;
}

ClientView::Site site_for_clients(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    const Eligibility::Observed& verdicts = s.endpoints[e].observed;
    const auto failure = failure_for_clients(s, c, e);
    const auto database = failure ? failure->database : std::nullopt;
    ClientView::Site site{
        .datacenter = c.datacenter(e),
        .answered = std::ranges::any_of(s.plan.choices, [&](const Choice& k) { return k.endpoint == e; }),
        .undecided = verdicts.readiness == Readiness::undecided,
        .failing_since = failure ? std::optional(failure->since) : std::nullopt,
        .passing_since = passing_since(c, e),
        .cause = database ? ServiceOutage::Cause::database : ServiceOutage::Cause::application,
        .unhealthy = verdicts.application == Readiness::unready || verdicts.stateful == Readiness::unready};
    if (!site.failing_since) return site;
    // A primary whose application has failed keeps replicating until it is fenced.
    if (c.service.stateful && (database || !c.service.follows_primary()))
        site.data_loss = loss_if_left(s, c, e, database.value_or(*site.failing_since));
    if (c.service.stateful) site.unobserved_writes = unobserved_writes(s, c, e, *site.failing_since);
    return site;
}

bool has_ready_standby(const ServiceState& s, const ServiceContext& c) {
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e)
        if (c.datacenter(e) != c.drill->datacenter && can_take_over(s, c, e)) return true;
    return false;
}

} // namespace

ClientView Engine::client_view(ServiceIndex index, Now now) const {
    const ServiceState& s = state_->services()[index];
    const ServiceContext c = state_->context(index, now);
    ClientView view{.service = c.service.title(),
                    .undecided = s.plan.undecided,
                    .ttl = std::chrono::seconds(s.plan.ttl),
                    .objectives = c.service.objectives,
                    .has_database = c.service.stateful.has_value(),
                    .switchover = is_switched_over(s, c),
                    .joined_during_drill = state_->drill().spares(c.service.name)};
    view.sites.reserve(s.endpoints.size());
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e) {
        c.each_stateful(e, [&](const MemberState& m) {
            view.unsampled = std::max(view.unsampled, 2 * m.spec.check->timing.interval);
        });
        view.sites.push_back(site_for_clients(s, c, e));
        view.sites.back().simulated =
            c.drill && !view.joined_during_drill && c.datacenter(e) == c.drill->datacenter;
    }
    for (const ServiceState* mover : initiators_of(s, c))
        if (moves_with(s, c, *mover) && mover->lost_writes &&
            (!view.lost_writes || mover->lost_writes->at > view.lost_writes->at))
            view.lost_writes = mover->lost_writes;
    view.no_answer = (s.outage.all_down || s.outage.all_excluded || (s.frozen && answer_is_error(s, c))) &&
                     std::ranges::none_of(view.sites, &ClientView::Site::answered);
    if (c.drill && !c.drill->with_hooks) {
        const ServiceIndex first = state_->services().leader_of(index);
        const ServiceState& leader = state_->services()[first];
        const ServiceContext of_leader = state_->context(first, now);
        view.needs_hooks = !leader.runbook.drill_held.empty() ||
                           (of_leader.service.follows_primary() && has_ready_standby(leader, of_leader));
    }
    return view;
}

} // namespace fairway::policies
