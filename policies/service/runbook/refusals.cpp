#include "policies/service/runbook/refusals.hpp"

#include "config/message.hpp"
#include "config/sentence.hpp"
#include "policies/service/database/claims.hpp"
#include "policies/service/database/cold.hpp"
#include "policies/service/database/followers.hpp"
#include "policies/service/database/runner.hpp"
#include "policies/service/database/site_data.hpp"
#include "policies/service/database/standbys.hpp"
#include "policies/service/database/steps.hpp"
#include "policies/service/database/unreadable.hpp"
#include "policies/service/overrides/command_text.hpp"
#include "policies/service/overrides/rules.hpp"
#include "policies/service/runbook/gate.hpp"
#include "policies/service/runbook/switch_view.hpp"
#include "policies/service/sites/delays.hpp"
#include "policies/service/sites/disputed_sites.hpp"
#include "policies/service/sites/eligibility.hpp"
#include "policies/service/sites/site_facts.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// Another service's switch moves the same database (L15). Empty: none does.
std::string moved_by_another(const ServiceState& s, const ServiceContext& c) {
    const auto other = c.service.follows_primary() ? rival_switch(s, c) : Operation<Switch>{};
    if (!other) return {};
    return "switch " + other->id + " moves the same database (" + std::string(step_text(*other.is)) +
           "). Wait for it to finish";
}

/// The sites that an automatic failback would prefer to `to`, and that no override excludes.
std::vector<EndpointIndex> failback_targets(const ServiceState& s, const ServiceContext& c,
                                            EndpointIndex to) {
    std::vector<EndpointIndex> better;
    if (c.service.follows_primary() || c.service.failback == Service::Failback::manual) return better;
    for (const EndpointIndex e : std::get<ActivePassive>(c.service.policy).order) {
        if (e == to) break;
        if (!s.endpoints[e].excluded) better.push_back(e);
    }
    return better;
}

/// Why an operator may not move the service there at all; empty: the site decides.
std::string immovable(const ServiceState& s, const ServiceContext& c, EndpointIndex to) {
    if (!std::holds_alternative<ActivePassive>(c.service.policy))
        return c.service.title() + " is not active/passive. Drain the site that it should leave";
    return c.service.failback == Service::Failback::automatic ? failback_notice(s, c, to) : "";
}

/// What is not known refuses no person (L18a): a standby that answers, but only about us, may well take over.
/// Empty: it is known whether it can.
std::string standby_unknown(const ServiceState& s, const ServiceContext& c, EndpointIndex to) {
    if (c.service.has_cold_standbys()) {
        const MemberState* m = copy_culprit(c, to);
        return claims_primary(c, to) ? ""
                                     : "Fairway cannot verify the copy of the data in " + c.datacenter(to) +
                                           (m ? ": " + unfit_reason(s, c, to) : "");
    }
    for (const BoundCheck& b : c.bound[to].stateful)
        for (MemberSlot slot : b.members)
            if (const MemberState& m = c.members[slot];
                m.health.last.about_us() || m.health.last.inconclusive())
                return "it is not known whether the database in " + c.datacenter(to) +
                       " can take over: " + refusal_text(m);
    return {};
}

/// Why the primary cannot be moved to `to`, with the options that would allow it. Empty: it can.
std::string unfit_to_promote(const ServiceState& s, const ServiceContext& c, EndpointIndex to,
                             Accepted accepted) {
    if (has_standby(s, c, to)) return {};
    const EndpointState& target = s.endpoints[to];
    const bool cold = c.service.has_cold_standbys(), standby = !cold && has_standby_database(s, c, to);
    const bool unhealthy = !cold && application_is_down(target);
    const bool undecided = !cold && !unhealthy && target.assessment.application != Readiness::ready;
    const std::string unknown = standby || undecided ? "" : standby_unknown(s, c, to);
    std::string refusal = c.datacenter(to) + " cannot take over: " +
                          (group_fails(target)        ? target.group.reason
                           : cold                     ? "its database reports that it is primary"
                           : target.fit && !unhealthy ? "no standby database responds there"
                                                      : unfit_reason(s, c, to));
    if (undecided || (!standby && unknown.empty())) return refusal;
    if ((accepted.unhealthy || !unhealthy) && (accepted.unknown || standby)) return {};
    std::string text = unhealthy ? as_sentence(refusal) : "";
    add_sentence(text, unknown);
    if (!c.service.hooks.contains(Hook::Step::promote)) return text;
    const Failover anyway{.service = c.service.title(),
                          .to = c.datacenter(to),
                          .accept_unknown = !standby,
                          .accept_unhealthy = unhealthy};
    return text + " To continue anyway: " + command_text(anyway, s, c);
}

Order accepting_unhealthy(SwitchCause cause, const std::string& service, const std::string& to) {
    if (cause == SwitchCause::requested_failback) return Failback{service, true};
    if (cause == SwitchCause::requested_move)
        return Move{.service = service, .to = to, .accept_unhealthy = true};
    return Failover{.service = service, .to = to, .accept_unhealthy = true};
}

/// Why a switch of the service cannot begin; empty: it can.
std::string cannot_switch(const ServiceState& s, const ServiceContext& c, SwitchCause cause, EndpointIndex to,
                          Accepted accepted = {}) {
    const std::string& dc = c.datacenter(to);
    if (s.running && (!s.running->waits() || s.running->to == dc))
        return "switch " + s.running->id + " is under way (" + std::string(step_text(*s.running)) +
               "). Approve it, or wait for it to finish";
    if (std::string other = moved_by_another(s, c); !other.empty()) return other;
    if (const DetachedHook* hook = detached_hook(c))
        return "a hook of switch " + hook->switch_id +
               " still runs, although its service or its target is not configured any more. Wait for it to "
               "finish";
    const bool planned = cause == SwitchCause::requested_move || cause == SwitchCause::requested_failback;
    if (const auto window = planned ? hold_window(c.model.rules, c.now.wall, Held::commanded) : std::nullopt)
        return window->text() + ". Until then no switchover starts. To move anyway: " +
               command_text(Failover{c.service.title(), dc}, s, c);
    bool follow = c.service.follows_primary();
    const auto seat = policies::seat(s, c);
    if (seat == to && s.pair.abstains_since)
        return c.model.node.name + " abstains. To confirm the primary in " + dc + ", add --accept-claim";
    if (seat == to) return c.service.title() + " is in " + dc + " already";
    if (s.endpoints[to].excluded) return dc + " is out of rotation: " + unfit_reason(s, c, to);
    const bool ends_damping = !follow && waits_only_for_damping(s, c, to);
    if (s.endpoints[to].group.verdict != Readiness::ready && !ends_damping &&
        !(follow && group_fails(s.endpoints[to])))
        return dc + " cannot take over: " + s.endpoints[to].group.reason;
    // An operator may go back to a replaced primary, and is asked about the loss, only if the present one has
    // failed.
    if (is_replaced(s, c, to) && (planned || (seat && is_planned(s, c, *seat, cause)))) {
        const std::string why =
            "the database in " + dc + " was replaced as the primary and has not rejoined. ";
        if (s.rejoin_hook.running && s.rejoin && s.rejoin->datacenter == dc)
            return why + "The rejoin hook is still running. Try again when it has ended";
        return why + "Make it a standby of " + (seat ? c.datacenter(*seat) : "the primary") + " first";
    }
    if (std::string why = follow ? unfit_to_promote(s, c, to, accepted) : ""; !why.empty()) return why;
    if (!follow && !ends_damping && !s.endpoints[to].fit && !s.endpoints[to].group.stands_in &&
        !has_only_kept_failure(s, c, to))
        return dc + " cannot take over: " + unfit_reason(s, c, to);
    if (std::string why = seat && is_planned(s, c, *seat, cause) ? cannot_be_promoted(s, c, to) : "";
        !why.empty())
        return why;
    bool runbook =
        c.service.hooks.contains(Hook::Step::promote) ||
        (cause == SwitchCause::requested_failback && c.service.hooks.contains(Hook::Step::failback));
    if (follow && !runbook)
        return "no promote hook is configured: promote the database in " + dc +
               " manually, and traffic follows it";
    const auto stranded = stranded_follower(s, c, dc);
    if (!stranded || stranded->is_waived(accepted)) return {};
    if (!stranded->is_waived({.unhealthy = true})) return stranded->text;
    return as_sentence(stranded->text) +
           " To continue anyway: " + command_text(accepting_unhealthy(cause, c.service.title(), dc), s, c);
}

std::string refusal_of(const Failover& f, const ServiceState& s, const ServiceContext& c) {
    const auto to = c.endpoint_in(f.to);
    if (!to) return f.service + " has no endpoint in " + f.to;
    if (std::string why = immovable(s, c, *to); !why.empty()) return why;
    if (!f.accept_claim)
        return cannot_switch(s, c, SwitchCause::requested_failover, *to,
                             {f.accept_two_primaries, f.accept_unknown, f.accept_unhealthy});
    const bool claims = c.service.follows_primary() && claims_of(s, c)[*to].fresh;
    return claims ? "" : "the database in " + f.to + " does not report that it is primary";
}

std::string refusal_of(const Move& m, const ServiceState& s, const ServiceContext& c) {
    const auto to = c.endpoint_in(m.to);
    if (!to) return m.service + " has no endpoint in " + m.to;
    if (std::string why = immovable(s, c, *to); !why.empty()) return why;
    return cannot_switch(s, c, SwitchCause::requested_move, *to, {.unhealthy = m.accept_unhealthy});
}

std::string refusal_of(const Failback& f, const ServiceState& s, const ServiceContext& c) {
    const auto* policy = std::get_if<ActivePassive>(&c.service.policy);
    if (!policy || policy->order.empty())
        return f.service + " is not active/passive, so it fails back automatically";
    return cannot_switch(s, c, SwitchCause::requested_failback, failback_target(s, c),
                         {.unhealthy = f.accept_unhealthy});
}

/// What the approval does not cover, with the next step and the command that covers it.
std::string not_accepted(const Approve& a, const Danger& danger) {
    const Approve needed = std::get<Approve>(danger.approval(a.switch_id).what);
    if (needed.accept_two_primaries <= a.accept_two_primaries && needed.accept_unknown <= a.accept_unknown &&
        needed.without_cluster <= a.without_cluster && needed.accept_unhealthy <= a.accept_unhealthy)
        return {};
    std::string text = danger.text();
    if (!danger.act().empty()) add_sentence(text, "first " + danger.act());
    return text + " To continue anyway: " + to_string(danger.approval(a.switch_id));
}

std::string refusal_of(const Approve& a, const ServiceState& s, const ServiceContext& c) {
    if (!s.running || s.running->id != a.switch_id) return {}; // The node that has the switch decides.
    const Switch& w = *s.running;
    if (!w.waits())
        return "switch " + w.id + " needs no approval. It is under way (" + std::string(step_text(w)) + ")";
    if (std::string other = moved_by_another(s, c); !other.empty()) return other;
    if (w.origin.cause == SwitchCause::primary_gone && s.claims.claimed && !w.rollback())
        return "the primary responds again, so there is nothing to approve. To move anyway: " +
               command_text(Failover{c.service.title(), w.to}, s, c);
    const Danger danger = danger_of(s, c, w, claims_of(s, c));
    if (const auto barred = std::ranges::find(danger.blockers, BlockerId::not_ready, &Blocker::id);
        barred != danger.blockers.end())
        return barred->text;
    if (std::string why = not_accepted(a, danger); !why.empty()) return why;
    const auto* other = a.without_cluster ? switch_elsewhere(s, c) : nullptr;
    if (!other) return {};
    return c.votes->cluster.nodes[other->node].name + " is reachable and has switch " + other->is.id +
           ": approve that one";
}

std::string refusal_of(const Abort& a, const ServiceState& s, const ServiceContext& c) {
    if (!s.running && s.failed_promotion)
        return a.force ? ""
                       : "the switch has ended, but its promotion has failed. If you have completed it, add "
                         "--force";
    if (!s.running) return "no switch of " + a.service + " is under way";
    const Switch& w = *s.running;
    const bool rolls_back = abort_rolls_back(a, s, c);
    if (const auto why = rolls_back ? std::nullopt : past_return(w, s.running.hook_running(), a.force))
        return "switch " + w.id + " cannot be aborted: " + *why;
    const bool restarts_primary = rolls_back && c.service.follows_primary();
    if (w.origin.requested() || s.frozen || restarts_primary ||
        !runbook_view(s, c, claims_of(s, c)).cause_holds)
        return {};
    return "switch " + w.id +
           " would restart at once, because its cause persists: " + as_sentence(w.origin.reason) +
           (w.waits() ? " It does nothing without your approval." : "") +
           " To abort it, freeze the service, then use --abort --while-frozen: fairwayctl freeze --service " +
           shell_word(c.service.title());
}

std::string refusal_of(const Preflight& p, const ServiceState& s, const ServiceContext& c) {
    if (!c.service.hooks.contains(Hook::Step::preflight))
        return p.service + " has no preflight hook. Add hooks.preflight to the service";
    return seat(s, c) ? "" : "it is not known yet where " + p.service + " is";
}

std::string refusal_of(const RetryRejoin& r, const ServiceState& s, const ServiceContext& c) {
    if (!c.service.hooks.contains(Hook::Step::rejoin)) return r.service + " has no rejoin hook";
    const auto rejoin = stalled_rejoin(s, c);
    if (!rejoin)
        return s.rejoin ? "the rejoin of " + s.rejoin->datacenter +
                              " has not failed. It runs when that datacenter responds"
                        : "no rejoin of " + r.service + " has failed";
    Blockers all = blockers(GateStep::rejoin, switch_before(*rejoin), {s, c, claims_of(s, c)});
    // Another node may get the command. Without its peer, the node of a pair takes it for an approval.
    const bool forwarded = rejoin_runner(s, c).has_value();
    const bool approves = c.votes && c.votes->is_pair() && c.votes->decides_alone();
    std::erase_if(all, [&](const Blocker& b) {
        const bool of_database = b.id == BlockerId::not_ready || b.id == BlockerId::hook_runs;
        return !of_database && (forwarded || (approves && never_runs_hooks(c).empty()));
    });
    const Blocker* b = foremost(all);
    return b ? "the rejoin hook cannot run now: " + b->text : "";
}

std::string refusal_of(const SetOverride&, const ServiceState&, const ServiceContext&) { return {}; }
std::string refusal_of(const EndOverride&, const ServiceState&, const ServiceContext&) { return {}; }

} // namespace

std::string refusal(const Order& order, const ServiceState& s, const ServiceContext& c) {
    return std::visit([&](const auto& what) { return refusal_of(what, s, c); }, order);
}

EndpointIndex failback_target(const ServiceState& s, const ServiceContext& c) {
    const std::vector<EndpointIndex>& order = std::get<ActivePassive>(c.service.policy).order;
    for (const EndpointIndex e : order) {
        if (e == seat(s, c)) break;
        if (!s.endpoints[e].degraded && cannot_switch(s, c, SwitchCause::requested_failback, e).empty())
            return e;
    }
    return order.front();
}

std::string failback_notice(const ServiceState& s, const ServiceContext& c, EndpointIndex to) {
    const auto better = failback_targets(s, c, to);
    if (better.empty()) return {};
    const auto healthy = std::ranges::find_if(better, [&](EndpointIndex e) { return s.endpoints[e].fit; });
    const bool soon = healthy != better.end();
    const std::string& back = c.datacenter(soon ? *healthy : better.front());
    std::string text = "The service would fail back to " + back +
                       (soon ? " at once" : " as soon as that is healthy") +
                       " (failback: auto). Drain the site that it should leave:";
    if (c.service.failback == Service::Failback::delayed) {
        const Duration after = c.service.failback_after;
        text = "The service will fail back to " + back +
               (soon ? " " + brief(std::max(after, c.model.rules.switch_at_most_every.value_or(0s))) +
                           " after the move"
                     : " once that has been healthy for " + brief(after)) +
               ". To keep it away:";
    }
    for (const EndpointIndex e : better)
        text += (e == better.front() ? " " : " && ") +
                ("fairwayctl drain --service " + shell_word(c.service.name.to_string())) + " --datacenter " +
                c.datacenter(e) + " --reason failover";
    return text;
}

bool abort_rolls_back(const Abort& a, const ServiceState& s, const ServiceContext& c) {
    return !a.force && !s.running.hook_running() && can_roll_back(*s.running, c.service);
}

} // namespace fairway::policies
