// A reload or an update: what an unchanged service knew, decided and answered goes over to the new model.
#include "policies/engine/state.hpp"
#include "policies/service/start/unheard.hpp"

#include <algorithm>
#include <ranges>

namespace fairway::policies {

namespace {

/// What the service at `s` has where the old one had endpoint e.
std::optional<EndpointIndex> same_site(const Handover& models, const Service& old_service, EndpointIndex e,
                                       ServiceIndex s) {
    const std::string& name = name_now(models.names, models.before.datacenter_of(old_service, e).name);
    return models.after.endpoint_in(models.after.services[s], name);
}

/// The plan in the new model's endpoint numbers, so that only what really changed is told.
AnswerPlan moved_plan(AnswerPlan plan, const Service& before, ServiceIndex to, const Handover& models) {
    std::vector<Choice> left;
    std::vector<std::uint16_t> number(plan.choices.size(),
                                      0); // clients of a site that is gone get the first there is
    for (std::size_t i = 0; i < plan.choices.size(); ++i) {
        Choice& k = plan.choices[i];
        auto e = k.endpoint == no_endpoint ? std::optional(no_endpoint)
                                           : same_site(models, before, k.endpoint, to);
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
void tell_reloaded(Effects& out, const Model& old_model, std::span<const std::set<std::string>> old_sites,
                   const Model& model, std::span<const ServiceState> services, bool reload, Now now) {
    std::set<std::string> told;
    for (const Transition& t : out.transitions)
        if (t.change == Change::plan_changed) told.insert(t.service);
    for (const ServiceState& s : services) {
        const std::string name = model.services[s.index].title();
        const auto o = old_model.find_titled(name);
        if (!o || told.contains(name)) continue;
        const auto& before = old_sites[*o];
        const auto after = sites_of(s.plan, model, s.index);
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
    if (!from.latch.active || !from.first_place.unsure || from.latch.moves > 0 || from.running || from.frozen)
        return false;
    const Service &before = models.before.services[from.index], &after = models.after.services[s];
    const auto seat = same_site(models, before, *from.latch.active, s);
    if (!seat) return false;
    return unheard_above(models.after, after, *seat) <
               unheard_above(models.before, before, *from.latch.active) ||
           (now.mono < from.first_place.expects_until &&
            endpoints_above(after, *seat) > endpoints_above(before, *from.latch.active));
}

/// Adapts the state to a service that has `count` endpoints now, except for its plan and its shedding.
void move_endpoints(ServiceState& s, const EndpointNumbers& number, std::size_t count) {
    if (std::ranges::equal(number, std::views::iota(std::size_t{0}, count),
                           [](auto is, std::size_t was) { return is == was; }))
        return;
    renumber(s, number);
    auto old = std::exchange(s.endpoints, std::vector<EndpointState>(count));
    for (EndpointIndex e = 0; e < number.size(); ++e)
        if (number[e]) s.endpoints[*number[e]] = std::move(old[e]);
}

void move_shedding(ServiceState& s, const EndpointNumbers& number, std::optional<Instant> acted) {
    std::vector<double> limits(s.endpoints.size(), 1);
    for (EndpointIndex e = 0; e < s.shedding.limits.size(); ++e)
        if (number[e]) limits[*number[e]] = s.shedding.limits[e];
    if (std::ranges::count(limits, 1.0) == std::ssize(limits)) s.shedding = {.lag = s.shedding.lag};
    else s.shedding = {.limits = std::move(limits), .acted = acted, .lag = s.shedding.lag};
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

void carry_over(ServiceState& s, ServiceIndex index, const Handover& models, Now now) {
    const Service &before = models.before.services[s.index], &after = models.after.services[index];
    const bool overtaken = is_overtaken(s, index, models, now);
    s.due.reset(); // its next turn sets it
    if (s.frozen) s.frozen->by_client = inherited(s.frozen->by_client, models);
    if (!models.reload && !overtaken && before.revision == after.revision) {
        s.index = index;
        s.plan.by_client = inherited(s.plan.by_client, models);
        return;
    }
    EndpointNumbers number;
    number.reserve(s.endpoints.size());
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e)
        number.push_back(same_site(models, before, e, index));

    // All of it goes on; what is otherwise stands below.
    if (!s.frozen) s.plan = moved_plan(std::move(s.plan), before, index, models);
    s.index = index;
    move_endpoints(s, number, after.endpoints.size());
    move_shedding(s, number, models.reload ? now.mono : s.shedding.acted);
    for (EndpointState& e : s.endpoints) e.forget_assessment();
    s.claims.reload(number);
    if (s.followed) s.site.endpoint = s.followed->endpoint;
    if (s.frozen) s.plan = *s.frozen; // is answered as it was

    if (s.running)
        s.running.rename(name_now(models.names, s.running->from), name_now(models.names, s.running->to));
    if (s.rejoin) rename(*s.rejoin, models.names);
    if (s.fault) rename(s.fault->datacenter, models.names);

    // What is under way goes on where it still can.
    if (s.running && !models.after.endpoint_in(after, s.running->to)) s.running.end();
    if (!s.rejoin) s.rejoin_hook.forget();

    if (s.start.has_answer()) s.born = now.mono;
    s.start.reload(s.frozen.has_value());
    s.latch.reload(overtaken);
    if (overtaken) s.first_place.expects_until = now.mono + objects_arrive_within;
    if (!s.latch.active) s.first_place.unsure = false;

    // These begin anew.
    s.freeze.end_thaw();
    s.ttl.reload();
    s.runbook.end_drill();
    s.resilience.reload();
}

void Engine::State::take_over(BoundModel next, bool reload, Effects& out, Now now) {
    const ModelPtr old = aliases().shared_model();
    struct Previous {
        std::vector<ServiceState> services;
        Discarded binding;
    };
    const auto previous = std::make_shared<Previous>(Previous{.binding = targets().shared_binding()});
    out.discarded = previous;
    std::vector<std::set<std::string>> old_sites;
    old_sites.reserve(services().size());
    for (const ServiceState& s : services()) old_sites.push_back(sites_of(s.plan, *old, s.index));
    services().detach_hooks(now);
    std::vector<RemovedService> orphans =
        reload ? removed().take_operations(*next.model, now) : std::vector<RemovedService>();
    previous->services = adopt(std::move(next), {}, now, old.get(), reload);
    for (RemovedService& one : orphans) removed().bequeath(std::move(one), *old, out, now);
    services().attach_hooks();
    record_sync().join_cluster(out, now);
    if (reload) removed().forget_removed(out, now);
    removed().forget_deleted(*old, out);
    out.aliases = !aliases().all().empty();
    for (const MemberState& m : targets()) // what is looked at in another way from now on has its old role
        if (m.health.claim.known && m.health.last.begun == Instant{})
            out.members.push_back(record_of(m, now));
    drill().spare_new_services(*old);
    doubt().review(out, now);
    out.append(settle(now));
    services().store_adapted(*old);
    tell_reloaded(out, *old, old_sites, model(), services(), reload, now);
}

Effects Engine::reload(BoundModel next, Now now) {
    State& st = *state_;
    Effects all = st.step(now, [&](Effects& out) {
        if (st.drill().is_running())
            st.drill().end_drill(out, "the configuration was reloaded", Severity::info, now);
        const Renamed names = renamed(st.model(), *next.model);
        st.overrides().rename_overrides(names, out, now);
        st.peer_switches().rename_copies(names);
        st.doubt().forget_suspects(); // The next probe of each brings it back.
        st.take_over(std::move(next), true, out, now);
    });
    st.services().publish_all(all);
    return all;
}

Effects Engine::update(BoundModel next, Now now) {
    Effects all =
        state_->step(now, [&](Effects& out) { state_->take_over(std::move(next), false, out, now); });
    state_->services().publish_all(all);
    return all;
}

} // namespace fairway::policies
