// Switches as operators ask for them: whether one may begin, what it would do, approval and giving up (L17).
#include "config/sentence.hpp"
#include "policies/engine/record_sync.hpp"
#include "policies/service/cold.hpp"
#include "policies/service/disputed_sites.hpp"
#include "policies/service/pair.hpp"
#include "policies/service/rules.hpp"
#include "policies/service/runbook/data_risk.hpp"
#include "policies/service/runbook/followers.hpp"
#include "policies/service/runbook/gate.hpp"
#include "policies/service/runbook/runner.hpp"
#include "policies/service/runbook/shared_database.hpp"
#include "policies/service/runbook/site_data.hpp"
#include "policies/service/runbook/standbys.hpp"
#include "policies/service/runbook/superseded.hpp"
#include "policies/service/runbook/switch_end.hpp"
#include "policies/service/runbook/switch_view.hpp"
#include "policies/service/runbook/unobserved.hpp"
#include "policies/service/unreadable.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// Why there is nothing that could be moved by this name.
std::string not_one(const Model& model, const std::string& said) {
    const auto known = model.known_title(said);
    if (!known && model.find_datacenter(said)) return said + " is a datacenter, not a service";
    if (!known) return "there is no service " + said;
    return *known + " decides IPv4 and IPv6 separately. Specify \"" + *known + " A\" or \"" + *known +
           " AAAA\"";
}

/// Another service's switch moves the same database (L15). Empty: none does.
std::string moved_by_another(const ServiceState& s, const ServiceContext& c) {
    const auto other = c.service.follows_primary() ? rival_switch(s, c) : Operation<Switch>{};
    if (!other) return {};
    return "switch " + other->id + " moves the same database (" + std::string(step_text(*other.is)) +
           "). Wait for it to finish";
}

/// What a planned switch cannot prove (L16). Empty: it can, or moves no database.
std::string without_positions(const Switch& w, const ServiceContext& c) {
    if (!w.no_loss() || w.by_positions() || !c.service.follows_primary()) return {};
    if (c.service.standby == Service::Standby::backup)
        return "The hooks have to take a final backup, and restore it in " + w.to + ".";
    return "The checks report no replication positions, so Fairway cannot prove that " + w.to +
           " has caught up. Only max_lag and the hooks protect the last writes.";
}

/// An operator gives the running switch up: logs it, and records its end.
void note_abort(ServiceState& s, const ServiceContext& c, const std::string& why, Effects& out) {
    Transition& t = add_transition(out.transitions, c, Change::switch_obsolete, Severity::info, why);
    t.datacenter = s.running->to;
    t.subject = s.running->id;
    SwitchEnd end = end_of(*s.running, why, c.now.wall);
    end.aborted = true;
    note_end(s, c, std::move(end));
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

/// When a failback will undo a move to `to`, and the drains that prevent it. Empty: none will.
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
                ("fairwayctl drain --service " + c.service.name.to_string()) + " --datacenter " +
                c.datacenter(e) + " --reason failover";
    return text;
}

/// Why an operator may not move the service there at all; empty: the site decides.
std::string immovable(const ServiceState& s, const ServiceContext& c, EndpointIndex to) {
    if (!std::holds_alternative<ActivePassive>(c.service.policy))
        return c.service.title() + " is not active/passive. Drain the site that it should leave";
    return c.service.failback == Service::Failback::automatic ? failback_notice(s, c, to) : "";
}

} // namespace

/// What is not known refuses no person (L18a): a standby that answers, but only about us, may well take over.
/// Empty: it is known whether it can.
static std::string standby_unknown(const ServiceState& s, const ServiceContext& c, EndpointIndex to) {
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

/// The command that requests such a switch.
static std::string command_for(SwitchCause cause, const ServiceContext& c, EndpointIndex to) {
    if (cause == SwitchCause::requested_failback) return "fairwayctl failback " + c.service.title();
    return (cause == SwitchCause::requested_move ? "fairwayctl switch " : "fairwayctl failover ") +
           c.service.title() + " --to " + c.datacenter(to);
}

/// Why the primary cannot be moved to `to`, with the options that would allow it. Empty: it can.
static std::string unfit_to_promote(const ServiceState& s, const ServiceContext& c, EndpointIndex to,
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
    return text + " To continue anyway: fairwayctl failover " + c.service.title() + " --to " +
           c.datacenter(to) + (standby ? "" : " --accept-unknown") + (unhealthy ? " --accept-unhealthy" : "");
}

ServiceIndex Engine::State::leader_of(ServiceIndex s) const {
    const auto& group = model->services[s].group;
    return group && model->groups[*group].ordered ? model->groups[*group].services.front() : s;
}

/// Whose switch it is that moves the service: in a group the leader's.
std::optional<ServiceIndex> Engine::State::moved_by(const std::string& service) const {
    auto index = model->find_titled(service);
    return index ? std::optional(leader_of(*index)) : std::nullopt;
}

/// Why a switch of the service cannot begin; empty: it can.
std::optional<std::string> Engine::State::cannot_switch(ServiceIndex index, SwitchCause cause,
                                                        EndpointIndex to, Now now, Accepted accepted) {
    const ServiceState& s = services[index];
    ServiceContext c = context(index, now);
    const std::string& dc = c.datacenter(to);
    if (s.running && (!s.running->waits() || s.running->to == dc))
        return "switch " + s.running->id + " is under way (" + std::string(step_text(*s.running)) +
               "). Approve it, or wait for it to finish";
    if (const std::string other = moved_by_another(s, c); !other.empty()) return other;
    if (const std::string witness = never_runs_hooks(c); !witness.empty()) return witness;
    if (const DetachedHook* hook = detached_hook(c))
        return "a hook of switch " + hook->switch_id +
               " still runs, although its service or its target is not configured any more. Wait for it to "
               "finish";
    const bool planned = cause == SwitchCause::requested_move || cause == SwitchCause::requested_failback;
    if (const auto window = planned ? hold_window(model->rules, now.wall, Held::commanded) : std::nullopt)
        return window->text() + ". Until then no switchover starts. To move anyway: fairwayctl failover " +
               c.service.title() + " --to " + dc;
    bool follow = c.service.follows_primary();
    const auto seat = policies::seat(s, c);
    if (seat == to && s.pair.abstains_since)
        return c.model.node.name + " abstains. To confirm the primary in " + dc + ", add --accept-claim";
    if (seat == to) return c.service.title() + " is in " + dc + " already";
    if (s.endpoints[to].excluded) return dc + " is out of rotation: " + unfit_reason(s, c, to);
    if (s.endpoints[to].group.verdict != Readiness::ready && !(follow && group_fails(s.endpoints[to])))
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
    if (!follow && !s.endpoints[to].fit && !s.endpoints[to].group.stands_in &&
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
    if (!stranded || stranded->is_waived(accepted)) return std::nullopt;
    if (!stranded->is_waived({.unhealthy = true})) return stranded->text;
    return as_sentence(stranded->text) + " To continue anyway: " + command_for(cause, c, to) +
           " --accept-unhealthy";
}

/// The switch as it would begin.
Switch Engine::State::drafted(ServiceIndex index, SwitchCause cause, EndpointIndex to, const std::string& who,
                              Now now) {
    const ServiceState& s = services[index];
    ServiceContext c = context(index, now);
    const auto seat = policies::seat(s, c);
    Switch draft = new_switch(c.service, cause, switch_epoch(s, c), seat ? c.datacenter(*seat) : "",
                              c.datacenter(to), std::string(to_string(cause)) + " by " + who, "", now);
    draft.operator_name = who;
    note_origin(draft, s, c);
    // The primary may be down only because another planned switch has fenced it.
    const bool replaces_planned = s.running && s.running->no_loss();
    if (seat && is_planned(s, c, *seat, cause)) plan_switch(draft, c.service, have_positions(c, *seat, to));
    else if (replaces_planned && cause != SwitchCause::requested_failover) draft.proof = Proof::hooks;
    draft.announced = announcement_lasts(s, c);
    return draft;
}

CommandResult Engine::State::request_switch(ServiceIndex index, SwitchCause cause, EndpointIndex to,
                                            Accepted accepted, const std::string& who, Effects& out,
                                            Now now) {
    if (auto why = cannot_switch(index, cause, to, now, accepted)) return refused(*why);
    ServiceState& s = services[index];
    ServiceContext c = context(index, now);
    const std::string& dc = c.datacenter(to);
    Switch draft = drafted(index, cause, to, who, now);
    const auto claims = claims_of(s, c);
    // How far behind the standby is belongs to what is not known.
    if (accepted.unknown) accept_blockers(draft, view_of(draft, s, c, claims), accepted);
    if (accepted.unhealthy) draft.waivers.insert({BlockerId::target_unhealthy});
    // No option of the request accepts a restore, because the age of the backup has not been shown yet.
    draft.waivers.erase({BlockerId::needs_approval, "restore"});
    if (accepted.two_primaries) accept_two_primaries(draft);
    draft.approved = accepted.unknown;
    draft.shown_lag = lag_of(s, c, to);
    std::string caveat = without_positions(draft, c);
    if (!draft.no_loss() && c.service.hooks.contains(Hook::Step::promote))
        add_sentence(caveat, unobserved_writes(s, c, to));
    add_sentence(caveat, followers_text(s, c, dc));
    add_sentence(caveat, unreached_nodes_text(c));
    if (cause != SwitchCause::requested_failback) add_sentence(caveat, failback_notice(s, c, to));
    if (s.running) note_abort(s, c, who + " has started another switch.", out);
    s.runbook.forget_hook();
    s.pair.cleared_switch = draft.no_loss() ? "" : draft.id; // An operator's failover needs no peer.
    s.running = std::move(draft);
    update(s, out, now);
    Transition& t =
        add_transition(out.transitions, c, Change::switch_started, Severity::info, s.running->reason);
    t.subject = s.running->id;
    t.from = s.running->from;
    t.to = t.datacenter = dc;
    mark_database(index, now); // what waits there is overtaken
    return {.accepted = true,
            .message = "switch " + s.running->id + " has started" + (caveat.empty() ? "" : ". " + caveat),
            .details = {s.running->id}};
}

CommandResult Engine::State::run(const Failover& f, const std::string& who, Effects& out, Now now) {
    auto index = moved_by(f.service);
    if (!index) return refused(not_one(*model, f.service));
    auto to = model->endpoint_in(model->services[*index], f.to);
    if (!to) return refused(f.service + " has no endpoint in " + f.to);
    const Service& service = model->services[*index];
    if (const std::string why = immovable(services[*index], context(*index, now), *to); !why.empty())
        return refused(why);
    if (!f.accept_claim) {
        const Accepted accepted{f.accept_two_primaries, f.accept_unknown, f.accept_unhealthy};
        return request_switch(*index, SwitchCause::requested_failover, *to, accepted, who, out, now);
    }
    if (!service.follows_primary() || !claims_of(services[*index], context(*index, now))[*to].fresh)
        return refused("the database in " + f.to + " does not report that it is primary");
    // A database has one followed site: the word counts for all that use it (L15).
    const auto others = sharing_database(services[*index], context(*index, now));
    accept_claim(*index, *to, who, out, now);
    for (const ServiceIndex o : others)
        if (const auto there = model->endpoint_in(model->services[o], f.to);
            there && model->services[o].follows_primary())
            accept_claim(o, *there, who, out, now);
    return {.accepted = true, .message = service.title() + " follows the primary database in " + f.to};
}

void Engine::State::believe_promotion(ServiceIndex index, const std::string& datacenter, Effects& out,
                                      Now now) {
    const auto to = model->endpoint_in(model->services[index], datacenter);
    if (!to) return;
    for (const BoundCheck& b : binding->services[index][*to].stateful)
        for (MemberSlot slot : b.members) {
            MemberState& m = members[slot];
            if (!m.health.last.about_us() && !m.health.last.inconclusive()) continue;
            RoleTrack& t = m.health.claim;
            if (t.reign == now.mono) continue; // Another service has the same member.
            t.known = Role::primary;
            t.claims = t.was_primary = true;
            t.claimed = t.reign = now.mono;
            if (t.epoch) ++*t.epoch; // a promotion begins the next one
            out.members.push_back(record_of(m, now));
        }
}

void Engine::State::accept_claim(ServiceIndex index, EndpointIndex to, const std::string& who, Effects& out,
                                 Now now) {
    ServiceState& s = services[index];
    const SiteClaim claim = claims_of(s, context(index, now))[to];
    if (!claim.fresh) return;
    const std::string& dc = model->datacenter_of(model->services[index], to).name;
    // Each other database that claims to be the primary is replaced by this one, too.
    for (const SiteClaim& k : claims_of(s, context(index, now)))
        s.endpoints[k.endpoint].succession.note_claim(k.fresh);
    follow_accepted(s, {to, claim.epoch, claim.system, claim.counted_by}, now);
    s.pair = after_accepted_claim(s, context(index, now), to);
    RecordSync(*this, out, now).share_claim(s);
    update(s, out, now);
    Transition& t =
        add_transition(out.transitions, context(index, now), Change::primary_followed, Severity::warning,
                       who + " has confirmed that the database in " + dc + " is the primary.");
    t.to = t.datacenter = dc;
}

void Engine::State::follow_accepted(ServiceState& s, Followed claim, Now now) {
    const EndpointIndex to = claim.endpoint;
    leave_primary(s, to, now.mono);
    s.followed = std::move(claim);
    s.claims.accept_history();
    for (const BoundCheck& b : binding->services[s.index][to].stateful)
        for (MemberSlot slot : b.members) {
            members[slot].fallen = false;
            members[slot].fell_from = 0;
        }
}

CommandResult Engine::State::run(const Failback& f, const std::string& who, Effects& out, Now now) {
    auto index = moved_by(f.service);
    if (!index) return refused(not_one(*model, f.service));
    auto* p = std::get_if<ActivePassive>(&model->services[*index].policy);
    if (!p || p->order.empty())
        return refused(f.service + " is not active/passive, so it fails back automatically");
    // The first that is fit, as status tells it; with none, the refusal is about the one preferred most.
    constexpr auto cause = SwitchCause::requested_failback;
    EndpointIndex to = p->order.front();
    const ServiceState& s = services[*index];
    const auto seat = p->follow_primary && s.followed ? std::optional(s.followed->endpoint) : s.latch.active;
    for (EndpointIndex e : p->order) {
        if (e == seat) break;
        if (s.endpoints[e].degraded || cannot_switch(*index, cause, e, now)) continue;
        to = e;
        break;
    }
    return request_switch(*index, cause, to, {.unhealthy = f.accept_unhealthy}, who, out, now);
}

/// What the approval does not cover, with the next right act and the command that covers it.
static std::optional<std::string> not_accepted(const Approve& a, const Danger& danger) {
    using enum Blocker::Flag;
    const bool two = danger.needs(accept_two_primaries) && !a.accept_two_primaries;
    const bool unknown = danger.needs(accept_unknown) && !a.accept_unknown;
    const bool alone = danger.needs(without_cluster) && !a.without_cluster;
    const bool unhealthy = danger.needs(accept_unhealthy) && !a.accept_unhealthy;
    if (!two && !unknown && !alone && !unhealthy) return std::nullopt;
    std::string text = danger.text();
    if (!danger.act().empty()) add_sentence(text, "first " + danger.act());
    return text + " To continue anyway: fairwayctl approve " + a.switch_id + danger.flags();
}

CommandResult Engine::State::run(const Approve& a, const std::string& who, Effects& out, Now now) {
    for (ServiceState& s : services) {
        if (!s.running || s.running->id != a.switch_id) continue;
        if (!s.running->waits())
            return refused("switch " + a.switch_id + " needs no approval. It is under way (" +
                           std::string(step_text(*s.running)) + ")");
        ServiceContext c = context(s.index, now);
        const Danger danger = danger_of(s, c, *s.running, claims_of(s, c));
        if (a.dry_run) return {.accepted = true, .message = "If you approve " + a.switch_id + ":"};
        if (const std::string other = moved_by_another(s, c); !other.empty()) return refused(other);
        if (const std::string witness = never_runs_hooks(c); !witness.empty()) return refused(witness);
        if (s.running->cause == SwitchCause::primary_gone && s.claims.claimed && !s.running->rollback)
            return refused("the primary responds again, so there is nothing to approve. To move anyway: "
                           "fairwayctl failover " +
                           c.service.title() + " --to " + s.running->to);
        if (const auto excluded = std::ranges::find(danger.blockers, BlockerId::not_ready, &Blocker::id);
            excluded != danger.blockers.end())
            return refused(excluded->text);
        if (auto why = not_accepted(a, danger)) return refused(*why);
        if (const auto* other = a.without_cluster ? switch_elsewhere(s, c) : nullptr)
            return refused(votes.cluster.nodes[other->node].name + " is reachable and has switch " +
                           other->is.id + ": approve that one");
        // Without that blocker the lock is requested, whatever the options are.
        s.running->waivers.erase({BlockerId::without_cluster});
        if (danger.needs(Blocker::Flag::without_cluster))
            s.running->waivers.insert({BlockerId::without_cluster});
        s.pair.cleared_switch = s.running->id;
        RunbookStep step =
            approve(*s.running, s.runbook.hook_running, who, runbook_view(s, c, claims_of(s, c)),
                    {a.accept_two_primaries, a.accept_unknown, a.accept_unhealthy});
        out.transitions.insert(out.transitions.end(), step.transitions.begin(), step.transitions.end());
        out.hooks.insert(out.hooks.end(), step.hooks.begin(), step.hooks.end());
        update(s, out, now);
        return {.accepted = true,
                .message = "switch " + a.switch_id + " continues. To watch it: fairwayctl status"};
    }
    return refused("no switch " + a.switch_id + " needs approval. To list those that do: fairwayctl status");
}

CommandResult Engine::State::run(const Move& m, const std::string& who, Effects& out, Now now) {
    auto index = moved_by(m.service);
    if (!index) return refused(not_one(*model, m.service));
    auto to = model->endpoint_in(model->services[*index], m.to);
    if (!to) return refused(m.service + " has no endpoint in " + m.to);
    const Service& service = model->services[*index];
    if (const std::string why = immovable(services[*index], context(*index, now), *to); !why.empty())
        return refused(why);
    constexpr auto cause = SwitchCause::requested_move;
    const Accepted accepted{.unhealthy = m.accept_unhealthy};
    if (!m.dry_run) return request_switch(*index, cause, *to, accepted, who, out, now);
    if (auto why = cannot_switch(*index, cause, *to, now, accepted)) return refused(*why);
    ServiceContext c = context(*index, now);
    const Switch draft = drafted(*index, cause, *to, who, now);
    CommandResult result{.accepted = true,
                         .message = "If you move " + m.service + " to " + m.to + ":",
                         .details = steps_ahead(draft, service)};
    if (std::string caveat = without_positions(draft, c); !caveat.empty()) result.details.push_back(caveat);
    const ServiceState& s = services[*index];
    if (std::string others = followers_text(s, c, draft.to); !others.empty())
        result.details.push_back(std::move(others));
    if (const std::string away = unreached_nodes_text(c); !away.empty())
        result.details.push_back(as_sentence(away));
    for (const Blocker& b : danger_of(s, c, draft, claims_of(s, c)).blockers) {
        if (b.id == Blocker::Id::old_primary && !b.first.empty())
            result.details.push_back("Before it promotes, it waits until you have stopped the database in " +
                                     draft.from + ", because no fence hook does that.");
        else if (b.id == Blocker::Id::target_unhealthy && accepted.unhealthy)
            result.details.push_back(as_sentence(b.text));
        else if (b.flag == Blocker::Flag::while_frozen)
            result.details.push_back("It needs --while-frozen, because " + b.text + ".");
        else if (b.hold == Blocker::Hold::asks || b.flag != Blocker::Flag::none)
            result.details.push_back("Before it prepares, it needs approval: " + as_sentence(b.text));
        else if (b.id == Blocker::Id::hook_runs) result.details.push_back("It waits while " + b.text + ".");
    }
    if (const std::string failure = preflight_text(s, c, *to); !failure.empty())
        result.details.push_back(as_sentence(failure));
    if (const auto risk = draft.by_positions() ? rpo_guard(s, c, *to) : std::nullopt)
        result.details.push_back("The standby may not catch up in time: " + as_sentence(*risk));
    if (std::string notice = failback_notice(s, c, *to); !notice.empty())
        result.details.push_back(std::move(notice));
    return result;
}

CommandResult Engine::State::run(const Preflight& p, const std::string&, Effects&, Now now) {
    const auto index = moved_by(p.service);
    if (!index) return refused(not_one(*model, p.service));
    const ServiceContext c = context(*index, now);
    if (!c.service.hooks.contains(Hook::Step::preflight))
        return refused(p.service + " has no preflight hook. Add hooks.preflight to the service");
    const auto from = seat(services[*index], c);
    if (!from) return refused("it is not known yet where " + p.service + " is");
    for (EndpointIndex to = 0; to < c.bound.size(); ++to)
        services[*index].endpoints[to].preflight.request(to != from);
    mark(*index);
    return {.accepted = true, .message = "the preflight hook of " + c.service.title() + " runs"};
}

CommandResult Engine::State::run(const RetryRejoin& r, const std::string&, Effects& out, Now now) {
    const auto index = moved_by(r.service);
    if (!index) return refused(not_one(*model, r.service));
    ServiceState& s = services[*index];
    const ServiceContext c = context(*index, now);
    if (!c.service.hooks.contains(Hook::Step::rejoin)) return refused(r.service + " has no rejoin hook");
    auto rejoin = stalled_rejoin(s, c);
    if (!rejoin)
        return refused(s.rejoin ? "the rejoin of " + s.rejoin->datacenter +
                                      " has not failed. It runs when that datacenter responds"
                                : "no rejoin of " + r.service + " has failed");
    // Without its peer, the node of a pair takes the command for an approval.
    if (c.votes && c.votes->is_pair() && c.votes->decides_alone()) {
        rejoin->alone |= !may_run_elsewhere(c, rejoin->to).empty();
        s.pair.cleared_rejoin = rejoin->switch_id;
    }
    const Switch left = switch_before(*rejoin);
    const Blockers all = blockers(GateStep::rejoin, left, {s, c, claims_of(s, c)});
    if (const Blocker* b = foremost(all)) return refused("the rejoin hook cannot run now: " + b->text);
    rejoin->failure.clear();
    s.rejoin = std::move(rejoin);
    s.rejoin_hook.end_pause();
    update(s, out, now);
    return {.accepted = true,
            .message = "the rejoin hook runs again for " + left.from + ". To watch it: fairwayctl status"};
}

CommandResult Engine::State::run(const Abort& a, const std::string& who, Effects& out, Now now) {
    auto index = moved_by(a.service);
    if (!index) return refused(not_one(*model, a.service));
    ServiceState& s = services[*index];
    if (!s.running && s.failed_promotion) {
        if (!a.force)
            return refused(
                "the switch has ended, but its promotion has failed. If you have completed it, add --force");
        end_failed_promotion(s, context(*index, now), who + " has confirmed that the promotion is complete");
        update(s, out, now);
        return {.accepted = true,
                .message = "the alarm about the failed promotion has ended. No hook has run"};
    }
    if (!s.running) return refused("no switch of " + a.service + " is under way");
    const std::string id = s.running->id;
    const bool rolls_back =
        !a.force && !s.runbook.hook_running && can_roll_back(*s.running, model->services[*index]);
    if (auto why = rolls_back ? std::nullopt : past_return(*s.running, s.runbook.hook_running, a.force))
        return refused("switch " + id + " cannot be aborted: " + *why);
    const bool untouched = !past_return(*s.running, s.runbook.hook_running);
    const ServiceContext c = context(*index, now);
    const bool restarts_primary = rolls_back && s.running->is_automatic() && c.service.follows_primary();
    if (!s.running->requested() && !s.frozen && !restarts_primary &&
        runbook_view(s, c, claims_of(s, c)).cause_holds)
        return refused("switch " + id + " would restart at once, because its cause persists: " +
                       as_sentence(s.running->reason) +
                       (s.running->waits() ? " It does nothing without your approval." : "") +
                       " To abort it, freeze the service, then use --abort --while-frozen: fairwayctl freeze "
                       "--service " +
                       c.service.title());
    if (rolls_back) {
        RunbookStep step =
            roll_back(*s.running, who + " has aborted the switch", runbook_view(s, c, claims_of(s, c)));
        std::ranges::move(step.transitions, std::back_inserter(out.transitions));
        const Blockers in_the_way = blockers(GateStep::unfence, *s.running, {s, c, claims_of(s, c)});
        update(s, out, now);
        const Blocker* b = foremost(in_the_way);
        if (b && b->hold == Blocker::Hold::asks)
            return {.accepted = true,
                    .message = "switch " + id + " is to be rolled back, but " + b->text +
                               ". To run the unfence hook anyway: fairwayctl approve " + id};
        return {.accepted = true,
                .message =
                    "switch " + id + " is rolled back by the unfence hook. To watch it: fairwayctl status"};
    }
    note_abort(s, c, who + " has aborted the switch.", out);
    s.running.reset();
    update(s, out, now);
    return {.accepted = true,
            .message = "switch " + id + " is aborted. " +
                       (untouched ? "Nothing was changed" : "Manually undo what its hooks did")};
}

} // namespace fairway::policies
