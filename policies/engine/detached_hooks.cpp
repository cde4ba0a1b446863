// Keeps track of the hooks that run while the model is replaced (L15a).
#include "policies/engine/parts.hpp"
#include "policies/service/database/steps.hpp"

#include <algorithm>

namespace fairway::policies {
namespace {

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

} // namespace

std::optional<ServiceIndex> Services::awaiting_hook(const std::string& service, const std::string& switch_id,
                                                    Hook::Step step) const {
    const auto awaits = [&](const ServiceState& s) { return awaits_result(s, switch_id, step); };
    const auto named = model().find_titled(service);
    if (named && (step == Hook::Step::preflight || awaits(services_[*named]))) return named;
    const auto heir = std::ranges::find_if(services_, awaits);
    return heir == services_.end() ? named : std::optional(heir->index);
}

void Services::detach_hooks(Now now) {
    for (const ServiceState& s : services_)
        if (auto hook = blocking_hook(s, context(s.index, now))) databases_.hooks.push_back(std::move(*hook));
}

void Services::attach_hooks() {
    std::erase_if(databases_.hooks, [&](const DetachedHook& hook) {
        return std::ranges::any_of(
            services_, [&](const ServiceState& s) { return awaits_result(s, hook.switch_id, hook.step); });
    });
}

void Services::end_detached_hook(const HookResult& result) {
    const auto has_ended = [&](const DetachedHook& hook) {
        return hook.switch_id == result.switch_id && hook.step == result.step;
    };
    if (std::erase_if(databases_.hooks, has_ended) > 0) mark_all();
}

} // namespace fairway::policies
