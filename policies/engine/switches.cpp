// Switches among the nodes of a cluster (L28): what is told of them, what becomes of that here, and which
// node an operator's command is for.
#include "policies/engine/parts.hpp"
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
    const auto copy = c.operations->switches.find(c.service.title());
    if (copy == c.operations->switches.end() || !c.votes->orphaned(copy->second) || takeover_due(c))
        return false;
    if (!copy->second.forgotten && copy->second.is.has_acted()) return false;
    const Ability ability = ability_for(c.votes->self(), copy->second.is.to, s, c);
    return (ability == Ability::none || ability == Ability::witness) &&
           (s.claims.claimed || !c.service.follows_primary());
}

/// What a node had that is no longer listed is left for the others to take over.
template<class Held> Held renumbered(Held all, const Cluster& before, const Cluster& after, Now now) {
    for (auto& [service, held] : all) {
        const auto node = after.find(before.nodes[held.node].name);
        held.node = node.value_or(after.self);
        if (!node) held.forgotten = now.mono;
    }
    return all;
}

void move_copy(auto& copies, const std::string& from, const std::string& to) {
    if (auto entry = copies.extract(from)) copies.insert_or_assign(to, std::move(entry.mapped()));
}

} // namespace

void PeerSwitches::share_switch(ServiceIndex index, Effects& out, Now now) {
    ServiceState& s = services().edit(index);
    if (!votes()) return s.history.untold.clear();
    if (!s.history.untold.empty()) share_ends(s, out);
    if (s.running || s.rejoin) { // what was taken over is here now
        const std::string title = model().services[index].title();
        const auto rejoin = operations_.rejoins.find(title);
        if (s.rejoin && rejoin != operations_.rejoins.end() && votes().orphaned(rejoin->second))
            operations_.rejoins.erase(rejoin);
        const auto copy = operations_.switches.find(title);
        if (s.running && copy != operations_.switches.end() && votes().orphaned(copy->second) &&
            copy->second.is.id == s.running->id && copy->second.is.instance == s.running->instance &&
            !is_outdated(*s.running, copy->second.is))
            operations_.switches.erase(copy);
    }
    if (!operations_.switches.empty() && is_abandoned(s, context(index, now)))
        operations_.switches.erase(model().services[index].title());
    if (!model().services[index].hooks.empty()) {
        const Announcement::Hooks hooks = announced_hooks(s, context(index, now));
        if (std::exchange(s.announced.hooks, hooks) != hooks) voting().owe_announcement();
    }
    std::string is = gist(s);
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e) {
        EndpointState& state = s.endpoints[e];
        // Another failure extends the hold, and each node may see it end at another time.
        const auto hold =
            state.delays.binds_others() ? std::optional(state.work.since.value_or(Instant{})) : std::nullopt;
        if (std::exchange(state.announced.hold, hold) != hold && hold)
            out.message.holds.push_back(hold_of(s, e, model(), now));
    }
    if (is == s.announced.switch_gist) return;
    s.announced.switch_gist = std::move(is);
    out.message.switches.push_back({stored_switch(s, model()), now.wall});
    share_progress(s, out);
}

void PeerSwitches::tell_holds(NodeMessage& all, Now now) const {
    for (const ServiceState& s : services())
        for (EndpointIndex e = 0; e < s.endpoints.size(); ++e)
            if (s.endpoints[e].delays.binds_others()) all.holds.push_back(hold_of(s, e, model(), now));
}

/// The longest time counts for all: a node that was cut off has not seen the endpoint fail (L23).
/// No time at all means that the endpoint was a last resort there, which ends its damping (L10).
void PeerSwitches::take_hold(const SharedHold& hold, Now now) {
    const auto index = model().find_titled(hold.service);
    const auto e = index ? model().endpoint_in(model().services[*index],
                                               name_now(datacenter_names().translation(), hold.datacenter))
                         : std::nullopt;
    if (!e) return;
    // A simulated failure extends no hold. Each node sends its own again when the drill has ended.
    if (drill().is_running() &&
        drill().report()->datacenter == name_now(datacenter_names().translation(), hold.datacenter))
        return;
    EndpointState& state = services().edit(*index).endpoints[*e];
    if (hold.left > Duration{}) state.delays.hold_until(now.mono + std::min(hold.left, calm_after));
    else state.delays.end_damping();
    services().mark(*index);
}

void PeerSwitches::take_switches(NodeIndex from, const NodeMessage& message, Now now) {
    const auto reconsider = [&](const std::string& service) {
        const auto index = model().find_titled(service);
        if (!index) return;
        services().note_database(*index, now);
        services().mark_database(*index, now);
    };
    if (message.locks) services().take_locks(*message.locks, now);
    // What the node still has follows. Another node continues what it has lost without an end.
    const auto forget = [&](auto& all, const auto& has_acted) {
        std::erase_if(all, [&](auto& entry) {
            if (entry.second.node != from) return false;
            reconsider(entry.first);
            return entry.second.is.instance.empty() || !has_acted(entry.second.is);
        });
        for (auto& [service, held] : all)
            if (held.node == from && !held.forgotten) held.forgotten = now.mono;
    };
    if (message.whole) {
        forget(operations_.switches, [](const Switch& w) { return w.has_acted(); });
        forget(operations_.rejoins, [](const Rejoin&) { return true; });
    }
    for (const SharedSwitch& shared : message.switches) {
        auto is = switch_in(shared.record.fields());
        auto rejoin = rejoin_in(shared.record.fields());
        const std::string service = local_title(shared.record.service, is       ? is->id
                                                                       : rejoin ? rejoin->switch_id
                                                                                : "");
        const auto known = operations_.switches.find(service);
        const auto ahead = now.wall - shared.clock;
        const auto copies = [&] {
            return operations_.switches.count(service) + operations_.rejoins.count(service);
        };
        const std::size_t copies_before = copies();
        take_rejoin(from, service, std::move(rejoin), ahead);
        const auto index = model().find_titled(service);
        if (is) rename(*is, datacenter_names().translation());
        if (is && index) adapt_copy(*is, *index);
        if (is && index && ended_by(*is, services()[*index])) is.reset(); // that node will learn of the end
        if (is && known != operations_.switches.end() && is_outdated(*is, known->second.is)) continue;
        const bool orphan = index && orphaned_switchover(services()[*index], context(*index, now));
        if (orphan && (is ? !is->has_acted() : known->second.forgotten.has_value()))
            continue; // it is taken over
        if (is) {
            shift(*is, ahead);
            if (index && is->step() <= SwitchStep::await_role &&
                void_reason(*is, services()[*index], context(*index, now)).empty())
                switches().note_promotion(*index, is->to, is->promotion_begun(), now);
            operations_.switches.insert_or_assign(service, Assembly::Elsewhere{from, std::move(*is)});
        } else if (known != operations_.switches.end() && known->second.node == from)
            operations_.switches.erase(known);
        // A node keeps one copy for each service, so the withdrawn one may have displaced that of this node.
        if (index && copies() < copies_before && !gist(services()[*index]).empty())
            services().edit(*index).announced.repeat_switch();
        drop_earlier_copies(from, service);
        reconsider(service);
    }
}

void PeerSwitches::take_rejoin(NodeIndex from, const std::string& service, std::optional<Rejoin> is,
                               WallTime::duration ahead) {
    const auto known = operations_.rejoins.find(service);
    if (is) {
        is->since += ahead;
        rename(*is, datacenter_names().translation());
        operations_.rejoins.insert_or_assign(service, Assembly::Returning{from, std::move(*is)});
    } else if (known != operations_.rejoins.end() && known->second.node == from)
        operations_.rejoins.erase(known);
}

void PeerSwitches::tell_switches(NodeMessage& all, Now now) const {
    for (const ServiceState& s : services())
        if (s.running || s.rejoin) all.switches.push_back({stored_switch(s, model()), now.wall});
}

/// A switch that another node has is shown here as well.
void PeerSwitches::report_switches(Report& r, Now now) const {
    for (const auto& [service, elsewhere] : operations_.switches) {
        const auto index = model().find_titled(service);
        if (!index || r.services[*index].running) continue;
        // A switch outlives its node, because another one takes it over.
        if (!void_reason(elsewhere.is, services()[*index], context(*index, now)).empty()) continue;
        const std::string& node = votes().cluster.nodes[elsewhere.node].name;
        r.services[*index].running = elsewhere.is;
        r.services[*index].running_on = node;
        if (!elsewhere.is.waits()) continue;
        const ServiceContext c = context(*index, now);
        r.services[*index].stake = stake_of(services()[*index], c, elsewhere.is);
        r.services[*index].off_for_switch = r.services[*index].runs_runbook;
    }
}

void PeerSwitches::adapt_copy(Switch& w, ServiceIndex holder) const {
    const std::string title = model().services[holder].title();
    if (w.service.empty() || w.service == title) return;
    w.service = title;
    if (w.term) w.term = services()[holder].reign.term; // Each service counts its own terms.
}

std::string PeerSwitches::local_title(const std::string& title, const std::string& switch_id) {
    if (model().find_titled(title)) return title;
    // The other node has passed the operation to a service that this one does not have yet.
    const std::string initiator = switch_id.substr(0, switch_id.find(':'));
    if (model().find_titled(initiator)) local_titles_.insert_or_assign(title, initiator);
    const auto known = local_titles_.find(title);
    return known == local_titles_.end() ? title : known->second;
}

void PeerSwitches::drop_earlier_copies(NodeIndex from, const std::string& title) {
    const auto drop = [&](auto& copies) {
        const auto latest = copies.find(title);
        if (latest == copies.end() || latest->second.node != from || latest->second.is.instance.empty())
            return;
        std::erase_if(copies, [&](const auto& entry) {
            return entry.first != title && entry.second.is.instance == latest->second.is.instance &&
                   (entry.second.node == from || votes().orphaned(entry.second));
        });
    };
    drop(operations_.switches);
    drop(operations_.rejoins);
}

void PeerSwitches::pass_copies(const std::string& removed_title, ServiceIndex heir) {
    const std::string title = model().services[heir].title();
    move_copy(operations_.switches, removed_title, title);
    move_copy(operations_.rejoins, removed_title, title);
    if (const auto copy = operations_.switches.find(title); copy != operations_.switches.end())
        adapt_copy(copy->second.is, heir);
    local_titles_.insert_or_assign(removed_title, title);
}

void PeerSwitches::renumber_nodes(const Cluster& before, const Cluster& after, Now now) {
    operations_.switches = renumbered(std::move(operations_.switches), before, after, now);
    operations_.rejoins = renumbered(std::move(operations_.rejoins), before, after, now);
}

void PeerSwitches::rename_copies(const Renamed& names) {
    for (auto& [service, elsewhere] : operations_.switches) rename(elsewhere.is, names);
    for (auto& [service, returning] : operations_.rejoins) rename(returning.is, names);
}

void PeerSwitches::follow_clock(std::chrono::milliseconds step) {
    for (auto& [service, elsewhere] : operations_.switches) shift(elsewhere.is, step);
    for (auto& [service, returning] : operations_.rejoins) returning.is.since += step;
}

void PeerSwitches::clear() { operations_ = {}; }

} // namespace fairway::policies
