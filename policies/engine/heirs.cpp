// Passes the operations of removed services to their heirs, and keeps track of the hooks that still run
// (L15a).
#include "policies/engine/renamed.hpp"
#include "policies/engine/state.hpp"
#include "policies/service/database/pair.hpp"
#include "policies/service/database/steps.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// Enough for the first probes after a start to find a primary that a fence has stopped.
constexpr Duration heir_sought_for = 30s;

bool awaits_result(const ServiceState& s, const std::string& switch_id, Hook::Step step) {
    if (step == Hook::Step::rejoin) return s.rejoin_hook.running && s.rejoin->switch_id == switch_id;
    return s.running.hook_running() && s.running->id == switch_id;
}

/// A preflight changes nothing, so it blocks no other hook.
std::optional<DetachedHook> blocking_hook(const ServiceState& s, const ServiceContext& c) {
    const auto step = s.running.hook_running() ? hook_step(s.running->step()) : std::nullopt;
    if (!s.rejoin_hook.running && (!step || step == Hook::Step::preflight)) return std::nullopt;
    DetachedHook hook = s.rejoin_hook.running ? DetachedHook{s.rejoin->switch_id, Hook::Step::rejoin}
                                              : DetachedHook{s.running->id, *step};
    hook.services.insert(c.service.title());
    for (const ServiceIndex other : sharing_database(s, c))
        hook.services.insert(c.model.services[other].title());
    for (EndpointIndex e = 0; e < c.bound.size(); ++e) hook.targets.merge(stateful_targets(c, e));
    return hook;
}

Legacy with_names(Legacy legacy, const Renamed& names) {
    if (legacy.running) rename(*legacy.running, names);
    if (legacy.rejoin) rename(*legacy.rejoin, names);
    if (!legacy.definition) return legacy;
    for (auto& [datacenter, targets] : std::exchange(legacy.definition->targets, {}))
        legacy.definition->targets.emplace(name_now(names, datacenter), std::move(targets));
    return legacy;
}

void move_copy(auto& copies, const std::string& from, const std::string& to) {
    if (auto entry = copies.extract(from)) copies.insert_or_assign(to, std::move(entry.mapped()));
}

} // namespace

std::optional<ServiceIndex> Engine::State::awaiting_hook(const std::string& service,
                                                         const std::string& switch_id,
                                                         Hook::Step step) const {
    const auto awaits = [&](const ServiceState& s) { return awaits_result(s, switch_id, step); };
    const auto named = model->find_titled(service);
    if (named && (step == Hook::Step::preflight || awaits(services[*named]))) return named;
    const auto heir = std::ranges::find_if(services, awaits);
    return heir == services.end() ? named : std::optional(heir->index);
}

void Engine::State::detach_hooks(Now now) {
    for (const ServiceState& s : services)
        if (auto hook = blocking_hook(s, context(s.index, now))) databases.hooks.push_back(std::move(*hook));
}

void Engine::State::attach_hooks() {
    std::erase_if(databases.hooks, [&](const DetachedHook& hook) {
        return std::ranges::any_of(
            services, [&](const ServiceState& s) { return awaits_result(s, hook.switch_id, hook.step); });
    });
}

std::vector<Engine::State::Removed> Engine::State::take_operations(const Model& next, Now now) {
    std::vector<Removed> all;
    for (ServiceState& s : services) {
        if (next.find_service(model->services[s.index].name)) continue;
        Removed removed{legacy_of(s, context(s.index, now)), s};
        if (!removed.legacy.running) removed.state.running.end();
        if (removed.legacy.running || removed.legacy.rejoin) all.push_back(std::move(removed));
        s.running.end();
        s.rejoin.reset();
    }
    return all;
}

void Engine::State::bequeath(Removed removed, const Model& old_model, Effects& out, Now now) {
    const Handover models{old_model, *model, {}, renamed(old_model, *model)};
    const Legacy legacy = with_names(std::move(removed.legacy), models.names);
    const bool is_ours = removed.state.running || removed.state.rejoin;
    // The other nodes may still have the service, and would take its operation over.
    if (votes && is_ours)
        out.message.switches.push_back(
            {stored_switch(fresh_state(removed.state.index, old_model, now.mono), old_model), now.wall});
    const auto heir = services.empty() ? std::nullopt : heir_of(legacy, context(0, now));
    if (!heir) return is_ours ? abandon(legacy, now) : void();
    carry_over(removed.state, *heir, models, now);
    pass_on(legacy, std::move(removed.state), out, now);
}

void Engine::State::bequeath(const std::string& title, const Stored& record, Effects& out, Now now) {
    const auto claim = claim_in(record);
    const Legacy legacy =
        with_names({title, switch_in(record), rejoin_in(record), claim ? claim->system : ""}, other_names);
    if (!legacy.running && !legacy.rejoin) return;
    abandon(legacy, now);
    unclaimed.push_back({legacy, record, now.mono + heir_sought_for});
    find_heirs(out, now);
}

bool Engine::State::find_heirs(Effects& out, Now now) {
    std::erase_if(unclaimed, [&](const Unclaimed& one) {
        return now.mono > one.until || services.empty() || model->find_titled(one.legacy.title);
    });
    return std::erase_if(unclaimed, [&](const Unclaimed& one) {
               const auto heir = heir_of(one.legacy, context(0, now));
               if (!heir) return false;
               abandoned.erase(one.legacy.title);
               ServiceState removed = fresh_state(*heir, *model, now.mono);
               policies::restore(removed, one.record, *model, now, other_names, &plans);
               removed.pair = after_start(removed.pair, std::nullopt, now.mono);
               pass_on(one.legacy, std::move(removed), out, now);
               return true;
           }) > 0;
}

void Engine::State::pass_on(const Legacy& legacy, ServiceState removed, Effects& out, Now now) {
    ServiceState& heir = services[removed.index];
    const ServiceContext c = context(heir.index, now);
    const std::string title = c.service.title();
    if (removed.running || removed.rejoin)
        add_transition(out.transitions, c, Change::switch_step, Severity::info,
                       legacy.title + " was removed, so this service continues its " +
                           (removed.running ? "switch" : "rejoin"))
            .subject = removed.running ? removed.running->id : removed.rejoin->switch_id;
    inherit(heir, c, std::move(removed));
    move_copy(votes.switches, legacy.title, title);
    move_copy(votes.rejoins, legacy.title, title);
    if (const auto copy = votes.switches.find(title); copy != votes.switches.end())
        adapt_copy(copy->second.is, heir.index);
    local_titles.insert_or_assign(legacy.title, title);
    databases.note(heir, c);
    update(heir, out, now);
}

void Engine::State::abandon(const Legacy& legacy, Now now) {
    const std::string text = abandonment_text(legacy);
    if (text.empty()) return;
    Alarm alarm = make_alarm(AlarmId::abandoned, text, now.mono);
    alarm.subject = legacy.title;
    abandoned.insert_or_assign(legacy.title, std::move(alarm));
}

void Engine::State::adapt_copy(Switch& w, ServiceIndex holder) const {
    const std::string title = model->services[holder].title();
    if (w.service.empty() || w.service == title) return;
    w.service = title;
    if (w.term) w.term = services[holder].reign.term; // Each service counts its own terms.
}

std::string Engine::State::local_title(const std::string& title, const std::string& switch_id) {
    if (model->find_titled(title)) return title;
    // The other node has passed the operation to a service that this one does not have yet.
    const std::string initiator = switch_id.substr(0, switch_id.find(':'));
    if (model->find_titled(initiator)) local_titles.insert_or_assign(title, initiator);
    const auto known = local_titles.find(title);
    return known == local_titles.end() ? title : known->second;
}

void Engine::State::drop_earlier_copies(NodeIndex from, const std::string& title) {
    const auto drop = [&](auto& copies) {
        const auto latest = copies.find(title);
        if (latest == copies.end() || latest->second.node != from || latest->second.is.instance.empty())
            return;
        std::erase_if(copies, [&](const auto& entry) {
            return entry.first != title && entry.second.is.instance == latest->second.is.instance &&
                   (entry.second.node == from || votes.orphaned(entry.second));
        });
    };
    drop(votes.switches);
    drop(votes.rejoins);
}

} // namespace fairway::policies
