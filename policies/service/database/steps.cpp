#include "policies/service/database/steps.hpp"

namespace fairway::policies {

Switch new_switch(const Service& service, SwitchCause cause, std::string epoch, std::string from,
                  std::string to, std::string reason, std::string wait, Now now) {
    Switch s{.origin = {cause, std::move(reason)}, .from = std::move(from), .to = std::move(to)};
    s.id = service.title() + ":" + epoch + ":" + s.to;
    s.service = service.title();
    s.resumed_at = step_after(s, SwitchStep::announce, service);
    s.go_to(step_after(s, SwitchStep::preflight, service));
    if (!wait.empty()) s.wait = Wait{.text = std::move(wait)};
    s.started = s.step_since = now.wall;
    return s;
}

void plan_switch(Switch& s, const Service& service, bool by_positions) {
    s.loss.proof = by_positions ? Proof::positions : Proof::hooks;
    s.resumed_at = step_after(s, SwitchStep::announce, service);
    const bool checks =
        s.origin.cause != SwitchCause::requested_failover && service.hooks.contains(Hook::Step::preflight);
    s.go_to(checks ? SwitchStep::preflight : step_after(s, SwitchStep::preflight, service));
}

SwitchStep step_after(const Switch& s, SwitchStep step, const Service& service) {
    using enum SwitchStep;
    const bool direct = is_direct(s, service), announced = s.origin.cause == SwitchCause::requested_move;
    const SwitchStep cut = direct ? failback : fence, proved_cut = s.by_positions() ? catch_up : cut;
    const SwitchStep first = direct ? proved_cut : prepare;
    switch (step) {
    case preflight: return announced ? announce : first;
    case announce: return first;
    case prepare: return proved_cut;
    case catch_up: return cut;
    case fence: return promote;
    case promote:
    case failback: return await_role;
    case await_role: return after_failover;
    case after_failover: return announced ? old_answers : done;
    default: return done;
    }
}

std::optional<Hook::Step> hook_step(SwitchStep step) {
    switch (step) {
    case SwitchStep::preflight: return Hook::Step::preflight;
    case SwitchStep::prepare: return Hook::Step::prepare;
    case SwitchStep::fence: return Hook::Step::fence;
    case SwitchStep::promote: return Hook::Step::promote;
    case SwitchStep::failback: return Hook::Step::failback;
    case SwitchStep::unfence: return Hook::Step::unfence;
    case SwitchStep::after_failover: return Hook::Step::after_failover;
    default: return std::nullopt;
    }
}

bool is_direct(const Switch& s, const Service& service) {
    return s.origin.cause == SwitchCause::requested_failback && service.hooks.contains(Hook::Step::failback);
}

bool requires_fence(const Service& service) {
    const auto fence = service.hooks.find(Hook::Step::fence);
    return fence != service.hooks.end() && fence->second.required;
}

bool fence_ahead(const Switch& s, const Service& service) {
    if (is_direct(s, service)) return true;
    if (s.fence.done() || !service.hooks.contains(Hook::Step::fence)) return false;
    const bool owed =
        s.waits() && s.step() == SwitchStep::promote && requires_fence(service) && !s.fence.skipped();
    return owed || s.step() <= SwitchStep::fence;
}

bool can_roll_back(const Switch& s, const Service& service) {
    return s.holds_primary() && service.hooks.contains(Hook::Step::unfence);
}

std::vector<std::string> steps_ahead(const Switch& s, const Service& service) {
    std::vector<std::string> lines;
    for (SwitchStep step = s.step(); step < SwitchStep::await_role; step = step_after(s, step, service)) {
        if (step == SwitchStep::announce && s.announced > Duration{})
            lines.push_back("DNS answers get a TTL of " + brief(service.ttl.min) + ", and for " +
                            brief(s.announced) + " the switch waits for older ones to expire.");
        if (step == SwitchStep::catch_up)
            lines.push_back("Fairway waits at most " + brief(catch_up_lasts) + " until the database in " +
                            s.to + " has caught up. Otherwise the switch ends.");
        const auto hook = hook_step(step) ? service.hooks.find(*hook_step(step)) : service.hooks.end();
        if (hook != service.hooks.end())
            lines.push_back("The " + std::string(to_string(step)) + " hook runs, for " +
                            brief(hook->second.timeout) + " at most.");
    }
    if (s.rollback()) {
        lines.push_back("Traffic stays on " + s.from + ".");
        return lines;
    }
    if (service.follows_primary())
        lines.push_back("Fairway waits until the database in " + s.to + " is primary.");
    if (service.has_cold_standbys())
        lines.push_back("Fairway waits at most " + brief(service.start_timeout) +
                        " until the application in " + s.to + " passes its checks.");
    lines.push_back("Traffic goes to " + s.to + (s.from.empty() ? "" : " instead of " + s.from) + ".");
    if (service.hooks.contains(Hook::Step::after_failover))
        lines.emplace_back("The after failover hook runs.");
    if (!s.from.empty())
        lines.push_back("After " + brief(service.ttl.min) + " no client has a cached answer for " + s.from +
                        ".");
    return lines;
}

std::optional<std::string> past_return(const Switch& s, bool hook_running, bool forced) {
    if (hook_running)
        return "its " + std::string(to_string(s.step())) + " hook has not finished. Wait for it";
    const bool open = s.waits() || s.step() <= SwitchStep::await_role;
    if (forced && open) return std::nullopt;
    if ((s.fence.begun() || s.promotion_begun()) && open)
        return std::string(s.promotion_begun() ? "its promotion has begun, and may yet complete"
                                               : "its fence has begun") +
               ". Let it continue, or manually undo what its hooks did (unfence.sh, if the target is still a "
               "standby) and use --abort --force";
    if (s.step() <= SwitchStep::fence) return std::nullopt;
    return "it is past the point of no return (" + std::string(step_text(s)) + ")";
}

} // namespace fairway::policies
