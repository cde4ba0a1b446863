// What the result of a hook changes, and what a hook that waits for its lock may ask.
#include "policies/engine/state.hpp"
#include "policies/service/database/claims.hpp"
#include "policies/service/database/followers.hpp"
#include "policies/service/database/lock.hpp"
#include "policies/service/database/shared_database.hpp"
#include "policies/service/database/site_data.hpp"
#include "policies/service/database/superseded.hpp"
#include "policies/service/database/switch_end.hpp"
#include "policies/service/runbook/gate.hpp"
#include "policies/service/runbook/switch_view.hpp"

#include <algorithm>

namespace fairway::policies {

/// Every service of the database has to know that it is Fairway that moves the primary there (L13).
void Switches::note_promotion(ServiceIndex index, const std::string& datacenter, bool begun, Now now) {
    const auto note = [&](ServiceIndex s) {
        const auto e = model().endpoint_in(model().services[s], datacenter);
        return e && expect_promotion(services().edit(s), *e, begun);
    };
    if (note(index))
        for (const ServiceIndex other : sharing_database(services()[index], context(index, now))) note(other);
}

/// A database rejoins once, for all its services. One that has a further database there still owes that
/// rejoin.
void Switches::settle_rejoin(const ServiceState& s, Effects& out, Now now) {
    const ServiceContext c = context(s.index, now);
    const std::string& site = s.rejoin->datacenter;
    const auto own = c.endpoint_in(site);
    for (const ServiceIndex index : sharing_database(s, c)) {
        ServiceState& other = services().edit(index);
        const ServiceContext its = context(index, now);
        const auto e = its.endpoint_in(site);
        if (!own || !e || other.rejoin_hook.running ||
            databases_in(its, *e).size() > databases_in(c, *own).size())
            continue;
        const bool planned = other.rejoin && other.rejoin->datacenter == site;
        if (!planned && !other.endpoints[*e].owes_rejoin) continue;
        Transition& event = add_transition(out.transitions, its, Change::rejoin_ended, Severity::info,
                                           "the rejoin hook has finished for " + c.service.title());
        event.datacenter = site;
        event.subject = (planned ? other : s).rejoin->switch_id;
        if (planned) other.rejoin.reset();
        other.endpoints[*e].owes_rejoin = false;
        services().mark(other.index);
    }
}

void Switches::take_hook_result(const HookResult& result, Effects& out, Now now) {
    services().end_detached_hook(result);
    const auto index = services().awaiting_hook(result.service, result.switch_id, result.step);
    if (!index) return;
    services().mark(*index);
    ServiceState& s = services().edit(*index);
    if (result.step == Hook::Step::rejoin && s.rejoin && s.rejoin_hook.running &&
        s.rejoin->switch_id == result.switch_id) {
        if (result.ok) settle_rejoin(s, out, now);
        out.transitions.push_back(rejoin_ended(s, model().services[*index], result, now));
        return;
    }
    const ServiceContext c = context(*index, now);
    const auto edit = [this](ServiceIndex other) -> ServiceState& { return services().edit(other); };
    if (result.step == Hook::Step::preflight && !result.barred)
        for (const ServiceIndex other : preflight_ended(edit, s, c, result, out)) services().mark(other);
    if (!s.running) return;
    const auto claims = claims_of(s, c);
    const bool promoted = s.running->promotion_begun();
    RunbookStep step = s.running.hook_ended(result, runbook_view(s, c, claims));
    std::ranges::move(step.transitions, std::back_inserter(out.transitions));
    if (promoted && !s.running->promotion_begun()) note_promotion(*index, s.running->to, false, now);
    if (promoted && result.ok && !result.warnings.empty()) note_relaxed(s, c, result.warnings.back(), out);
    if (result.ok && result.step == Hook::Step::promote && s.running->accepts_unknown()) {
        believe_promotion(*index, s.running->to, out, now);
        for (const ServiceIndex other : followers_of(s, c)) believe_promotion(other, s.running->to, out, now);
        services().mark_database(*index, now);
    }
    // The answer moves as soon as a probe has seen the new primary.
    if (const auto to = c.endpoint_in(result.to);
        to && s.running->promotion_begun() && result.step == Hook::Step::promote)
        c.each_stateful(*to, [&](const MemberState& m) { out.look.push_back(m.id); });
    if (step.ended) {
        note_end(s, c, end_of(*s.running, out.transitions.back().reason, now.wall));
        s.running.end();
    }
}

std::vector<std::string> Engine::locks_of(const std::string& service, Now now) const {
    const auto index = state_->model().find_titled(service);
    return index ? lock_names(state_->services()[*index], state_->context(*index, now))
                 : std::vector{service};
}

bool Engine::wants(const HookRequest& request, Now now) const {
    const auto index = state_->model().find_titled(request.service);
    if (!index) return false;
    const ServiceState& s = state_->services()[*index];
    const ServiceContext c = state_->context(*index, now);
    const auto passes = [&](const Switch& w) {
        return w.id == request.switch_id && !foremost(blockers(GateStep::lock, w, {s, c, {}}));
    };
    if (request.step != Hook::Step::rejoin) return s.running && passes(*s.running);
    return s.rejoin && !has_ended(*s.rejoin, s) && seat(s, c) != c.endpoint_in(s.rejoin->datacenter) &&
           passes({.id = s.rejoin->switch_id});
}

} // namespace fairway::policies
