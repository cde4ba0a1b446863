// A reload or an update: what an unchanged service knew, decided and answered goes over to the new model.
#include "policies/engine/record_sync.hpp"
#include "policies/service/unheard.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// What the service at `s` has where the old one had endpoint e.
std::optional<EndpointIndex> same_site(const Handover& models, const Service& old_service, EndpointIndex e,
                                       ServiceIndex s) {
    const std::string& name = name_now(models.names, models.before.datacenter_of(old_service, e).name);
    return models.after.endpoint_in(models.after.services[s], name);
}

/// The plan in the new model's endpoint numbers, so that only what really changed is told.
AnswerPlan moved_plan(const ServiceState& from, const ServiceState& to, const Handover& models) {
    AnswerPlan plan = from.plan;
    const Service& before = models.before.services[from.index];
    std::vector<Choice> left;
    std::vector<std::uint16_t> number(plan.choices.size(),
                                      0); // clients of a site that is gone get the first there is
    for (std::size_t i = 0; i < plan.choices.size(); ++i) {
        Choice k = plan.choices[i];
        auto e = k.endpoint == no_endpoint ? std::optional(no_endpoint)
                                           : same_site(models, before, k.endpoint, to.index);
        if (!e) continue;
        k.endpoint = *e;
        number[i] = static_cast<std::uint16_t>(left.size());
        left.push_back(std::move(k));
    }
    if (left.empty()) { // other sites altogether: until one of them passes, the old ones are answered (L20)
        for (Choice& k : plan.choices) k.endpoint = no_endpoint;
        plan.by_client = inherited(plan.by_client, models);
        return plan;
    }
    if (plan.kind == AnswerPlan::Kind::by_client && left.size() < plan.choices.size()) {
        ClassTable::Values choices = plan.by_client.values();
        for (auto& k : choices) k = number[k];
        plan.by_client = std::move(choices);
    }
    plan.choices = std::move(left);
    for (Pool& pool : plan.pools)
        for (Pool::Member& m : pool.members) m.choice = number[m.choice];
    plan.by_client = inherited(plan.by_client, models);
    return plan;
}

/// Which sites a plan answers, in the order of their names.
std::set<std::string> sites_of(const AnswerPlan& plan, const Model& model, ServiceIndex s) {
    std::set<std::string> sites;
    for (const Choice& k : plan.choices)
        if (k.endpoint != no_endpoint) sites.insert(model.datacenter_of(model.services[s], k.endpoint).name);
    return sites;
}

std::string joined(const std::set<std::string>& sites) {
    std::string text;
    for (const std::string& s : sites) text += (text.empty() ? "" : ", ") + s;
    return text.empty() ? "nothing" : text;
}

/// A reload that takes a site out of a service changes its answer: that has a transition too.
void tell_reloaded(Effects& out, const Model& old_model, const std::vector<ServiceState>& old_services,
                   const Model& model, const std::vector<ServiceState>& services, bool reload, Now now) {
    std::set<std::string> told;
    for (const Transition& t : out.transitions)
        if (t.change == Change::plan_changed) told.insert(t.service);
    for (const ServiceState& s : services) {
        const std::string name = model.services[s.index].title();
        const auto o = old_model.find_titled(name);
        if (!o || told.contains(name)) continue;
        auto before = sites_of(old_services[*o].plan, old_model, *o),
             after = sites_of(s.plan, model, s.index);
        if (before != after)
            out.transitions.push_back(
                {.change = Change::plan_changed,
                 .service = name,
                 .from = joined(before),
                 .to = joined(after),
                 .reason = s.frozen
                               ? "the configuration does not have this answer any more. A freeze keeps it"
                           : reload ? "the configuration has changed"
                                    : "an object has joined or left the service",
                 .decided = now.mono});
    }
}

/// Whether the service has a provisional place, and a cluster that it prefers has now been heard or has
/// joined it. Then it chooses its first place again.
bool is_overtaken(const ServiceState& from, ServiceIndex s, const Handover& models, Now now) {
    if (!from.active || !from.first_place.unsure || from.moves > 0 || from.running || from.frozen)
        return false;
    const Service &before = models.before.services[from.index], &after = models.after.services[s];
    const auto seat = same_site(models, before, *from.active, s);
    if (!seat) return false;
    return unheard_above(models.after, after, *seat) < unheard_above(models.before, before, *from.active) ||
           (now.mono < from.first_place.expects_until &&
            endpoints_above(after, *seat) > endpoints_above(before, *from.active));
}

} // namespace

ClassTable inherited(const ClassTable& had, const Handover& models) {
    if (had.empty() || models.heirs.empty()) return had;
    auto& [before, after] = models.tables[had.hash()];
    if (before == had) return after;
    const ClassTable::Values& old = had.values();
    ClassTable::Values have;
    have.reserve(models.heirs.size());
    for (const ClientClassIndex k : models.heirs) have.push_back(old[k < old.size() ? k : 0]);
    before = had;
    return after = std::move(have);
}

void carry_over(ServiceState& to, const ServiceState& from, const Handover& models, Now now) {
    const Service& before = models.before.services[from.index];
    const bool overtaken = is_overtaken(from, to.index, models, now);
    if (!models.reload && !overtaken && before.revision == models.after.services[to.index].revision) {
        const ServiceIndex index = to.index;
        to = from;
        to.index = index;
        to.due.reset(); // its next turn sets it
        to.plan.by_client = inherited(from.plan.by_client, models);
        if (to.frozen) to.frozen->by_client = inherited(from.frozen->by_client, models);
        return;
    }
    std::vector<std::optional<EndpointIndex>> number; // of each endpoint now
    for (EndpointIndex e = 0; e < from.endpoints.size(); ++e)
        number.push_back(same_site(models, before, e, to.index));
    const auto there = [&](const std::vector<EndpointIndex>& list) {
        std::vector<EndpointIndex> result;
        for (const EndpointIndex e : list)
            if (number[e]) result.push_back(*number[e]);
        return result;
    };

    // All of it goes on; what is otherwise stands below.
    ServiceState next = from;
    next.index = to.index;
    renumber(next, number);
    auto endpoints = std::exchange(next.endpoints, std::move(to.endpoints));
    for (EndpointIndex e = 0; e < number.size(); ++e)
        if (number[e]) {
            next.endpoints[*number[e]] = std::move(endpoints[e]);
            next.endpoints[*number[e]].assessment = {};
        }
    next.primaries = there(from.primaries);
    if (next.primaries.size() == 1) next.primaries.clear();
    next.refused_claims = there(from.refused_claims);
    if (next.followed) next.site.endpoint = next.followed->endpoint;
    if (next.frozen) {
        next.plan = *next.frozen; // is answered as it was
        next.plan.by_client = inherited(from.frozen->by_client, models);
        next.frozen = next.plan;
    } else next.plan = moved_plan(from, next, models);

    if (next.running) rename(*next.running, models.names);
    if (next.rejoin) rename(*next.rejoin, models.names);
    if (next.fault) rename(next.fault->datacenter, models.names);

    // What is under way goes on where it still can.
    if (next.running && !models.after.endpoint_in(models.after.services[to.index], next.running->to)) {
        if (from.hook_running) next.orphan = from.running->id;
        next.running.reset();
    }
    next.hook_running &= next.running.has_value();
    next.rejoin_running &= next.rejoin.has_value();
    next.shedding = {.limits = std::vector<double>(next.endpoints.size(), 1),
                     .acted = models.reload ? now.mono : from.shedding.acted,
                     .lag = from.shedding.lag};
    for (EndpointIndex e = 0; e < from.shedding.limits.size(); ++e)
        if (number[e]) next.shedding.limits[*number[e]] = from.shedding.limits[e];
    if (std::ranges::count(next.shedding.limits, 1.0) == std::ssize(next.shedding.limits))
        next.shedding = {.lag = from.shedding.lag};

    if (from.start.has_answer()) next.born = to.born;
    next.start.reload(next.frozen.has_value());
    if (overtaken) next.active.reset();
    if (overtaken) next.first_place.expects_until = now.mono + objects_arrive_within;
    if (!next.active) next.first_place.unsure = false;

    // These begin anew.
    next.claimed = next.thawed = next.unquiet = false;
    next.backers = 0;
    next.drill_held.clear();
    next.objectives_turned.reset();
    next.due.reset();
    to = std::move(next);
}

void Engine::State::take_over(ModelPtr next, bool reload, Effects& out, Now now) {
    const ModelPtr old = model;
    const auto old_services = std::move(services);
    adopt(std::move(next), {}, now, old_services, old.get(), reload);
    RecordSync(*this, out, now).join_cluster();
    if (reload) forget_removed(out, now);
    out.aliases = !aliases.empty();
    for (const MemberState& m : members) // what is looked at in another way from now on has its old role
        if (m.health.claim.known && m.health.last.begun == Instant{})
            out.members.push_back(record_of(m, now));
    for (const Service& s : model->services)
        if (drilling() && !old->find_service(s.name)) drill->spared.insert(s.name);
    review_doubt(out, now);
    out.append(settle(now));
    tell_reloaded(out, *old, old_services, *model, services, reload, now);
}

Effects Engine::reload(ModelPtr model, Now now) {
    State& st = *state_;
    Effects all = st.step(now, [&](Effects& out) {
        if (st.drilling()) st.end_drill(out, "the configuration was reloaded", Severity::info, now);
        const Renamed names = renamed(*st.model, *model);
        st.rename_overrides(names, out, now);
        for (auto& [service, elsewhere] : st.votes.switches) rename(elsewhere.is, names);
        for (auto& [service, returning] : st.votes.rejoins) rename(returning.is, names);
        st.about_to_fall.clear(); // the next look at each brings it back
        st.take_over(std::move(model), true, out, now);
    });
    st.publish_all(all);
    return all;
}

Effects Engine::update(ModelPtr model, Now now) {
    Effects all =
        state_->step(now, [&](Effects& out) { state_->take_over(std::move(model), false, out, now); });
    state_->publish_all(all);
    return all;
}

} // namespace fairway::policies
