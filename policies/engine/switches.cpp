// Switches among the nodes of a cluster (L28): what is told of them, what becomes of that here, and which
// node an operator's command is for.
#include "policies/engine/record_sync.hpp"
#include "policies/service/database/lock.hpp"
#include "policies/service/database/runner.hpp"
#include "policies/service/database/shared_database.hpp"
#include "policies/service/database/switch_end.hpp"
#include "policies/service/latch/order_change.hpp"
#include "policies/service/runbook/gate.hpp"
#include "policies/service/runbook/switch_view.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// What others have to know of it: another text is news to them.
std::string gist(const ServiceState& service) {
    const std::optional<Switch>& s = service.running.get();
    if (!s) return service.rejoin ? "rejoin " + service.rejoin->switch_id + service.rejoin->failure : "";
    return s->id + ' ' + std::string(step_text(*s)) + ' ' + std::string(to_string(s->step())) +
           (s->origin.approved ? " approved " : " ") + (s->fence.begun() ? "fenced " : "") +
           (s->source == Switch::Source::returned ? "returned " : "") + (s->loss.judged ? "judged " : "") +
           (s->fence.voided ? "voided " : "") + (s->promotion_begun() ? "promoted " : "") + s->to +
           s->wait_text() + s->instance + (s->trail.empty() ? "" : s->trail.back()) + s->progress_text;
}

SharedHold hold_of(const ServiceState& s, EndpointIndex e, const Model& model, Now now) {
    const Service& service = model.services[s.index];
    const EndpointState& state = s.endpoints[e];
    const Instant own = state.work.since.value_or(now.mono) + state.delays.damping.calm_needed();
    return {service.title(), model.datacenter_of(service, e).name,
            std::max<Duration>(std::max(own, state.delays.held_until.value_or(own)) - now.mono, 1ms)};
}

/// Its node has lost the switch or was lost before it acted, no other one has taken it over, and this one
/// never can. With a primary at work nothing is left to do.
bool is_abandoned(const ServiceState& s, const ServiceContext& c) {
    const auto copy = c.votes->switches.find(c.service.title());
    if (copy == c.votes->switches.end() || !c.votes->orphaned(copy->second) || takeover_due(c)) return false;
    if (!copy->second.forgotten && copy->second.is.has_acted()) return false;
    const Ability ability = ability_for(c.votes->self(), copy->second.is.to, s, c);
    return (ability == Ability::none || ability == Ability::witness) &&
           (s.claims.claimed || !c.service.follows_primary());
}

} // namespace

void Engine::State::share_switch(ServiceIndex index, Effects& out, Now now) {
    ServiceState& s = services[index];
    if (!votes) return s.history.untold.clear();
    if (!s.history.untold.empty()) RecordSync(*this, out, now).share_ends(s);
    if (s.running || s.rejoin) { // what was taken over is here now
        const std::string title = model->services[index].title();
        const auto rejoin = votes.rejoins.find(title);
        if (s.rejoin && rejoin != votes.rejoins.end() && votes.orphaned(rejoin->second))
            votes.rejoins.erase(rejoin);
        const auto copy = votes.switches.find(title);
        if (s.running && copy != votes.switches.end() && votes.orphaned(copy->second) &&
            copy->second.is.id == s.running->id && copy->second.is.instance == s.running->instance &&
            !is_outdated(*s.running, copy->second.is))
            votes.switches.erase(copy);
    }
    if (!votes.switches.empty() && is_abandoned(s, context(index, now)))
        votes.switches.erase(model->services[index].title());
    if (!model->services[index].hooks.empty()) {
        const Announcement::Hooks hooks = announced_hooks(s, context(index, now));
        votes.owes_announcement |= std::exchange(s.announced.hooks, hooks) != hooks;
    }
    std::string is = gist(s);
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e) {
        EndpointState& state = s.endpoints[e];
        // Another failure extends the hold, and each node may see it end at another time.
        const auto hold =
            state.delays.binds_others() ? std::optional(state.work.since.value_or(Instant{})) : std::nullopt;
        if (std::exchange(state.announced.hold, hold) != hold && hold)
            out.message.holds.push_back(hold_of(s, e, *model, now));
    }
    if (is == s.announced.switch_gist) return;
    s.announced.switch_gist = std::move(is);
    out.message.switches.push_back({stored_switch(s, *model), now.wall});
    RecordSync(*this, out, now).share_progress(s);
}

Announcement Engine::State::announcement(Now now) const {
    Announcement own{
        .sections = model->sections, .pair = votes.cluster.pair, .short_of_space = short_of_space};
    own.orders = failback_orders(*model);
    if (votes.cluster.etcd) own.etcd = votes.records_answer;
    for (const ServiceState& s : services)
        if (const Service& service = model->services[s.index]; !service.hooks.empty())
            own.hooks.emplace(service.title(), announced_hooks(s, context(s.index, now)));
    return own;
}

void Engine::State::take_announcement(NodeIndex from, const NodeMessage& message) {
    if (!message.announcement && !message.whole) return;
    const auto before = std::exchange(votes.peers[from].announced, message.announcement);
    if (before.has_value() != message.announcement.has_value()) return mark_all();
    if (!before) return;
    if (before->pair != message.announcement->pair || before->orders != message.announcement->orders)
        return mark_all();
    for (const auto& [a, b] : {std::pair(&before->hooks, &message.announcement->hooks),
                               std::pair(&message.announcement->hooks, &before->hooks)})
        for (const auto& [service, hooks] : *a) {
            const auto other = b->find(service);
            const bool same = other != b->end() && other->second == hooks;
            if (const auto index = same ? std::nullopt : model->find_titled(service)) mark(*index);
        }
}

void Engine::State::tell_holds(NodeMessage& all, Now now) const {
    for (const ServiceState& s : services)
        for (EndpointIndex e = 0; e < s.endpoints.size(); ++e)
            if (s.endpoints[e].delays.binds_others()) all.holds.push_back(hold_of(s, e, *model, now));
}

/// The longest time counts for all: a node that was cut off has not seen the endpoint fail (L23).
/// No time at all means that the endpoint was a last resort there, which ends its damping (L10).
void Engine::State::take_hold(const SharedHold& hold, Effects& out, Now now) {
    const auto index = model->find_titled(hold.service);
    const auto e = index ? model->endpoint_in(model->services[*index], name_now(other_names, hold.datacenter))
                         : std::nullopt;
    if (!e) return;
    // A simulated failure extends no hold. Each node sends its own again when the drill has ended.
    if (drilling() && drill->report.datacenter == name_now(other_names, hold.datacenter)) return;
    EndpointState& state = services[*index].endpoints[*e];
    const Damping before = state.delays.damping;
    if (hold.left > Duration{}) state.delays.hold_until(now.mono + std::min(hold.left, calm_after));
    else state.delays.end_damping();
    if (state.delays.damping == before) mark(*index);
    else update(services[*index], out, now);
}

void Engine::State::take_switches(NodeIndex from, const NodeMessage& message, Effects& out, Now now) {
    const auto stir = [&](const std::string& service) {
        const auto index = model->find_titled(service);
        if (!index) return;
        databases.note(services[*index], context(*index, now));
        mark_database(*index, now);
    };
    if (message.locks) {
        const std::vector<HeldLock> before = std::exchange(databases.locks, *message.locks);
        for (const auto* locks : {&before, &*message.locks})
            for (const HeldLock& lock : *locks)
                if (const auto holder = service_of(lock.holder, *model)) mark_database(*holder, now);
    }
    // What the node still has follows. Another node continues what it has lost without an end.
    const auto forget = [&](auto& all, const auto& has_acted) {
        std::erase_if(all, [&](auto& entry) {
            if (entry.second.node != from) return false;
            stir(entry.first);
            return entry.second.is.instance.empty() || !has_acted(entry.second.is);
        });
        for (auto& [service, held] : all)
            if (held.node == from && !held.forgotten) held.forgotten = now.mono;
    };
    if (message.whole) {
        forget(votes.switches, [](const Switch& w) { return w.has_acted(); });
        forget(votes.rejoins, [](const Rejoin&) { return true; });
    }
    for (const SharedSwitch& shared : message.switches) {
        auto is = switch_in(shared.record.fields());
        auto rejoin = rejoin_in(shared.record.fields());
        const std::string service = local_title(shared.record.service, is       ? is->id
                                                                       : rejoin ? rejoin->switch_id
                                                                                : "");
        const auto known = votes.switches.find(service);
        const auto ahead = now.wall - shared.clock;
        const auto copies = [&] { return votes.switches.count(service) + votes.rejoins.count(service); };
        const std::size_t copies_before = copies();
        take_rejoin(from, service, std::move(rejoin), ahead);
        const auto index = model->find_titled(service);
        if (is) rename(*is, other_names);
        if (is && index) adapt_copy(*is, *index);
        if (is && index && ended_by(*is, services[*index])) is.reset(); // that node will learn of the end
        if (is && known != votes.switches.end() && is_outdated(*is, known->second.is)) continue;
        const bool orphan = index && orphaned_switchover(services[*index], context(*index, now));
        if (orphan && (is ? !is->has_acted() : known->second.forgotten.has_value()))
            continue; // it is taken over
        if (is) {
            shift(*is, ahead);
            if (index && is->step() <= SwitchStep::await_role &&
                void_reason(*is, services[*index], context(*index, now)).empty())
                note_promotion(*index, is->to, is->promotion_begun(), out, now);
            votes.switches.insert_or_assign(service, Assembly::Elsewhere{from, std::move(*is)});
        } else if (known != votes.switches.end() && known->second.node == from) votes.switches.erase(known);
        // A node keeps one copy for each service, so the withdrawn one may have displaced that of this node.
        if (index && copies() < copies_before && !gist(services[*index]).empty())
            services[*index].announced.repeat_switch();
        drop_earlier_copies(from, service);
        stir(service);
    }
}

void Engine::State::take_rejoin(NodeIndex from, const std::string& service, std::optional<Rejoin> is,
                                WallTime::duration ahead) {
    const auto known = votes.rejoins.find(service);
    if (is) {
        is->since += ahead;
        rename(*is, other_names);
        votes.rejoins.insert_or_assign(service, Assembly::Returning{from, std::move(*is)});
    } else if (known != votes.rejoins.end() && known->second.node == from) votes.rejoins.erase(known);
}

void Engine::State::tell_switches(NodeMessage& all, Now now) const {
    for (const ServiceState& s : services)
        if (s.running || s.rejoin) all.switches.push_back({stored_switch(s, *model), now.wall});
}

/// A switch that another node has is shown here as well.
void Engine::State::report_switches(Report& r, Now now) const {
    for (const auto& [service, elsewhere] : votes.switches) {
        const auto index = model->find_titled(service);
        if (!index || r.services[*index].running) continue;
        // A switch outlives its node, because another one takes it over.
        if (!void_reason(elsewhere.is, services[*index], context(*index, now)).empty()) continue;
        const std::string& node = votes.cluster.nodes[elsewhere.node].name;
        r.services[*index].running = elsewhere.is;
        r.services[*index].running_on = node;
        if (!elsewhere.is.waits()) continue;
        const ServiceContext c = context(*index, now);
        r.services[*index].stake = stake_of(services[*index], c, elsewhere.is);
        r.services[*index].off_for_switch = r.services[*index].runs_runbook;
    }
}

Effects Engine::records_answer(bool answers, Now now) {
    State& st = *state_;
    return st.step(now, [&](Effects&) {
        if (!st.votes || std::exchange(st.votes.records_answer, answers) == answers) return;
        st.votes.informed = st.votes.owes_announcement = true;
        st.mark_all(); // a switch that waited for this alone may go on
    });
}

Effects Engine::etcd_members(const std::map<std::string, std::string>& failing, Now now) {
    return state_->step(now, [&](Effects&) {
        auto& faults = state_->votes.etcd_faults;
        std::erase_if(faults, [&](const auto& fault) { return !failing.contains(fault.first); });
        for (const auto& [endpoint, problem] : failing)
            faults.try_emplace(endpoint, Assembly::EtcdFault{problem, now.mono});
    });
}

bool Engine::records_answer() const { return state_->votes.records_answer; }

RecordSet Engine::records() const { return RecordSync::all(*state_); }

std::vector<std::string> Engine::locks_of(const std::string& service, Now now) const {
    const auto index = state_->model->find_titled(service);
    return index ? lock_names(state_->services[*index], state_->context(*index, now)) : std::vector{service};
}

bool Engine::wants(const HookRequest& request, Now now) const {
    const auto index = state_->model->find_titled(request.service);
    if (!index) return false;
    const ServiceState& s = state_->services[*index];
    const ServiceContext c = state_->context(*index, now);
    const auto passes = [&](const Switch& w) {
        return w.id == request.switch_id && !foremost(blockers(GateStep::lock, w, {s, c, {}}));
    };
    if (request.step != Hook::Step::rejoin) return s.running && passes(*s.running);
    return s.rejoin && !has_ended(*s.rejoin, s) && seat(s, c) != c.endpoint_in(s.rejoin->datacenter) &&
           passes({.id = s.rejoin->switch_id});
}

std::optional<NodeIndex> Engine::in_charge(const Command& given, Now now) const {
    const State& st = *state_;
    if (!st.votes) return std::nullopt;
    const Command command = st.for_initiator(given, now);
    if (const auto* approval = std::get_if<Approve>(&command.what)) {
        const auto has = [&](const std::optional<Switch>& s) { return s && s->id == approval->switch_id; };
        if (std::ranges::any_of(st.services, [&](const ServiceState& s) { return has(s.running.get()); }))
            return std::nullopt;
        for (const auto& [service, elsewhere] : st.votes.switches)
            if (has(elsewhere.is) && !st.votes.orphaned(elsewhere)) return elsewhere.node;
        return std::nullopt;
    }
    if (const auto* retry = std::get_if<RetryRejoin>(&command.what)) {
        const auto index = st.moved_by(retry->service);
        return index ? rejoin_runner(st.services[*index], st.context(*index, now)) : std::nullopt;
    }
    std::string service, to;
    if (const auto* c = std::get_if<Failover>(&command.what); c && !c->accept_claim)
        service = c->service, to = c->to;
    else if (const auto* m = std::get_if<Move>(&command.what)) service = m->service, to = m->to;
    else if (const auto* b = std::get_if<Failback>(&command.what)) service = b->service;
    else if (const auto* a = std::get_if<Abort>(&command.what)) service = a->service;
    const auto index = service.empty() ? std::nullopt : st.moved_by(service);
    if (!index || st.services[*index].running) return std::nullopt;
    const ServiceState& s = st.services[*index];
    const ServiceContext c = st.context(*index, now);
    const auto* policy = std::get_if<ActivePassive>(&c.service.policy);
    if (!policy || policy->order.empty()) return std::nullopt;
    if (const auto* elsewhere = switch_elsewhere(s, c)) return elsewhere->node;
    if (std::holds_alternative<Abort>(command.what) || c.service.hooks.empty()) return std::nullopt;
    const auto target = to.empty() ? std::optional(policy->order.front()) : c.endpoint_in(to);
    const auto runs = target ? runs_hooks(s, c, *target, true) : std::nullopt;
    return runs && *runs != st.votes.self() ? runs : std::nullopt;
}

} // namespace fairway::policies
