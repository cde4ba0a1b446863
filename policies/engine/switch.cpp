// Carries out the commands about a switch (L17). policies/service/runbook/refusals.hpp decides whether they
// are accepted.
#include "config/sentence.hpp"
#include "policies/engine/parts.hpp"
#include "policies/service/database/claims.hpp"
#include "policies/service/database/data_risk.hpp"
#include "policies/service/database/followers.hpp"
#include "policies/service/database/pair.hpp"
#include "policies/service/database/runner.hpp"
#include "policies/service/database/shared_database.hpp"
#include "policies/service/database/site_data.hpp"
#include "policies/service/database/standbys.hpp"
#include "policies/service/database/superseded.hpp"
#include "policies/service/database/switch_end.hpp"
#include "policies/service/database/unobserved.hpp"
#include "policies/service/runbook/gate.hpp"
#include "policies/service/runbook/refusals.hpp"
#include "policies/service/runbook/switch_view.hpp"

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

} // namespace

/// The switch as it would begin.
Switch Switches::drafted(ServiceIndex index, SwitchCause cause, EndpointIndex to, const std::string& who,
                         Now now) {
    const ServiceState& s = services()[index];
    ServiceContext c = context(index, now);
    const auto seat = policies::seat(s, c);
    Switch draft = new_switch(c.service, cause, switch_epoch(s, c), seat ? c.datacenter(*seat) : "",
                              c.datacenter(to), std::string(to_string(cause)) + " by " + who, "", now);
    draft.origin.operator_name = who;
    draft.target_is_fixed = true;
    note_origin(draft, s, c);
    // The primary may be down only because another planned switch has fenced it.
    const bool replaces_planned = s.running && s.running->no_loss();
    if (seat && is_planned(s, c, *seat, cause)) plan_switch(draft, c.service, have_positions(c, *seat, to));
    else if (replaces_planned && cause != SwitchCause::requested_failover) draft.loss.proof = Proof::hooks;
    draft.announced = announcement_lasts(s, c);
    return draft;
}

/// An operator who moves a service to a flapping site ends its damping, for the whole group and on all nodes.
void Switches::end_damping(ServiceIndex index, EndpointIndex e, Effects& out, Now now) {
    each_in_group(context(index, now), e, [&](const ServiceContext& its, EndpointIndex there) {
        const auto member = static_cast<ServiceIndex>(&its.service - model().services.data());
        Delays& delays = services().edit(member).endpoints[there].delays;
        if (!delays.is_damping()) return;
        delays.end_damping();
        if (votes()) out.message.holds.push_back({its.service.title(), its.datacenter(there)});
        services().mark(member);
    });
}

CommandResult Switches::request_switch(ServiceIndex index, SwitchCause cause, EndpointIndex to,
                                       Accepted accepted, const std::string& who, Effects& out, Now now) {
    ServiceState& s = services().edit(index);
    ServiceContext c = context(index, now);
    if (const std::string witness = never_runs_hooks(c); !witness.empty()) return refused(witness);
    const std::string& dc = c.datacenter(to);
    Switch draft = drafted(index, cause, to, who, now);
    const auto claims = claims_of(s, c);
    // How far behind the standby is belongs to what is not known.
    if (accepted.unknown) accept_blockers(draft, view_of(draft, s, c, claims), accepted);
    if (accepted.unhealthy) draft.waivers.insert({BlockerId::target_unhealthy});
    // No option of the request accepts a restore, because the age of the backup has not been shown yet.
    draft.waivers.erase({BlockerId::needs_approval, "restore"});
    if (accepted.two_primaries) accept_two_primaries(draft);
    draft.origin.approved = accepted.unknown;
    draft.loss.shown_lag = lag_of(s, c, to);
    std::string caveat = without_positions(draft, c);
    if (!draft.no_loss() && c.service.hooks.contains(Hook::Step::promote))
        add_sentence(caveat, unobserved_writes(s, c, to));
    add_sentence(caveat, followers_text(s, c, dc));
    add_sentence(caveat, unreached_nodes_text(c));
    if (cause != SwitchCause::requested_failback) add_sentence(caveat, failback_notice(s, c, to));
    if (s.running) note_abort(s, c, who + " has started another switch.", out);
    end_damping(index, to, out, now);
    s.pair.cleared_switch = draft.no_loss() ? "" : draft.id; // An operator's failover needs no peer.
    s.running.begin(std::move(draft));
    services().mark(s.index);
    Transition& t =
        add_transition(out.transitions, c, Change::switch_started, Severity::info, s.running->origin.reason);
    t.subject = s.running->id;
    t.from = s.running->from;
    t.to = t.datacenter = dc;
    services().mark_database(index, now); // what waits there is overtaken
    return {.accepted = true,
            .message = "switch " + s.running->id + " has started" + (caveat.empty() ? "" : ". " + caveat),
            .details = {s.running->id}};
}

CommandResult Switches::run(const Failover& f, const std::string& who, Effects& out, Now now) {
    auto index = services().moved_by(f.service);
    if (!index) return refused(not_one(model(), f.service));
    if (const std::string why = refusal(f, services()[*index], context(*index, now)); !why.empty())
        return refused(why);
    const Service& service = model().services[*index];
    const auto to = model().endpoint_in(service, f.to);
    if (!f.accept_claim) {
        const Accepted accepted{f.accept_two_primaries, f.accept_unknown, f.accept_unhealthy};
        return request_switch(*index, SwitchCause::requested_failover, *to, accepted, who, out, now);
    }
    // A database has one followed site: the word counts for all that use it (L15).
    const auto others = sharing_database(services()[*index], context(*index, now));
    accept_claim(*index, *to, who, out, now);
    for (const ServiceIndex o : others)
        if (const auto there = model().endpoint_in(model().services[o], f.to);
            there && model().services[o].follows_primary())
            accept_claim(o, *there, who, out, now);
    return {.accepted = true, .message = service.title() + " follows the primary database in " + f.to};
}

void Switches::believe_promotion(ServiceIndex index, const std::string& datacenter, Effects& out, Now now) {
    const auto to = model().endpoint_in(model().services[index], datacenter);
    if (!to) return;
    for (const BoundCheck& b : binding().services[index][*to].stateful)
        for (MemberSlot slot : b.members) {
            MemberState& m = targets().edit(slot);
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

void Switches::accept_claim(ServiceIndex index, EndpointIndex to, const std::string& who, Effects& out,
                            Now now) {
    ServiceState& s = services().edit(index);
    const SiteClaim claim = claims_of(s, context(index, now))[to];
    if (!claim.fresh) return;
    const std::string& dc = model().datacenter_of(model().services[index], to).name;
    // Each other database that claims to be the primary is replaced by this one, too.
    for (const SiteClaim& k : claims_of(s, context(index, now)))
        s.endpoints[k.endpoint].succession.note_claim(k.fresh);
    follow_accepted(s, {to, claim.epoch, claim.system, claim.counted_by}, now);
    s.pair = after_accepted_claim(s, context(index, now), to);
    peer_claims().share_claim(s, out);
    services().mark(s.index);
    Transition& t =
        add_transition(out.transitions, context(index, now), Change::primary_followed, Severity::warning,
                       who + " has confirmed that the database in " + dc + " is the primary.");
    t.to = t.datacenter = dc;
}

void Switches::follow_accepted(ServiceState& s, Followed claim, Now now) {
    const EndpointIndex to = claim.endpoint;
    leave_primary(s, to, now.mono);
    s.followed = std::move(claim);
    s.claims.accept_history();
    for (const BoundCheck& b : binding().services[s.index][to].stateful)
        for (MemberSlot slot : b.members) {
            targets().edit(slot).fallen = false;
            targets().edit(slot).fell_from = 0;
        }
}

CommandResult Switches::run(const Failback& f, const std::string& who, Effects& out, Now now) {
    auto index = services().moved_by(f.service);
    if (!index) return refused(not_one(model(), f.service));
    const ServiceContext c = context(*index, now);
    if (const std::string why = refusal(f, services()[*index], c); !why.empty()) return refused(why);
    return request_switch(*index, SwitchCause::requested_failback, failback_target(services()[*index], c),
                          {.unhealthy = f.accept_unhealthy}, who, out, now);
}

CommandResult Switches::run(const Approve& a, const std::string& who, Effects& out, Now now) {
    for (ServiceState& s : services().edit_all()) {
        if (!s.running || s.running->id != a.switch_id) continue;
        ServiceContext c = context(s.index, now);
        if (a.dry_run && s.running->waits())
            return {.accepted = true, .message = "If you approve " + a.switch_id + ":"};
        if (const std::string why = refusal(a, s, c); !why.empty()) return refused(why);
        if (const std::string witness = never_runs_hooks(c); !witness.empty()) return refused(witness);
        const Danger danger = danger_of(s, c, *s.running, claims_of(s, c));
        // Without that blocker the lock is requested, whatever the options are.
        const bool without_cluster = danger.needs(Blocker::Flag::without_cluster);
        s.pair.cleared_switch = s.running->id;
        const Accepted flags{a.accept_two_primaries, a.accept_unknown, a.accept_unhealthy};
        RunbookStep step =
            s.running.approve(who, runbook_view(s, c, claims_of(s, c)), flags, without_cluster);
        out.transitions.insert(out.transitions.end(), step.transitions.begin(), step.transitions.end());
        out.hooks.insert(out.hooks.end(), step.hooks.begin(), step.hooks.end());
        services().mark(s.index);
        return {.accepted = true,
                .message = "switch " + a.switch_id + " continues. To watch it: fairwayctl status"};
    }
    return refused("no switch " + a.switch_id + " needs approval. To list those that do: fairwayctl status");
}

CommandResult Switches::run(const Move& m, const std::string& who, Effects& out, Now now) {
    auto index = services().moved_by(m.service);
    if (!index) return refused(not_one(model(), m.service));
    if (const std::string why = refusal(m, services()[*index], context(*index, now)); !why.empty())
        return refused(why);
    const Service& service = model().services[*index];
    const auto to = model().endpoint_in(service, m.to);
    constexpr auto cause = SwitchCause::requested_move;
    const Accepted accepted{.unhealthy = m.accept_unhealthy};
    if (!m.dry_run) return request_switch(*index, cause, *to, accepted, who, out, now);
    ServiceContext c = context(*index, now);
    if (const std::string witness = never_runs_hooks(c); !witness.empty()) return refused(witness);
    const Switch draft = drafted(*index, cause, *to, who, now);
    CommandResult result{.accepted = true,
                         .message = "If you move " + m.service + " to " + m.to + ":",
                         .details = steps_ahead(draft, service)};
    if (std::string caveat = without_positions(draft, c); !caveat.empty()) result.details.push_back(caveat);
    const ServiceState& s = services()[*index];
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
        else if (b.flag == Blocker::Flag::while_frozen) continue; // The refusal names the freeze.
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

CommandResult Switches::run(const Preflight& p, const std::string&, Effects&, Now now) {
    const auto index = services().moved_by(p.service);
    if (!index) return refused(not_one(model(), p.service));
    const ServiceContext c = context(*index, now);
    if (const std::string why = refusal(p, services()[*index], c); !why.empty()) return refused(why);
    const auto from = seat(services()[*index], c);
    for (EndpointIndex to = 0; to < c.bound.size(); ++to)
        services().edit(*index).endpoints[to].preflight.request(to != from);
    services().mark(*index);
    return {.accepted = true, .message = "the preflight hook of " + c.service.title() + " runs"};
}

CommandResult Switches::run(const RetryRejoin& r, const std::string&, Effects&, Now now) {
    const auto index = services().moved_by(r.service);
    if (!index) return refused(not_one(model(), r.service));
    ServiceState& s = services().edit(*index);
    const ServiceContext c = context(*index, now);
    if (const std::string why = refusal(r, s, c); !why.empty()) return refused(why);
    auto rejoin = stalled_rejoin(s, c);
    // Without its peer, the node of a pair takes the command for an approval.
    if (c.votes && c.votes->is_pair() && c.votes->decides_alone()) {
        rejoin->alone |= !may_run_elsewhere(c, rejoin->to).empty();
        s.pair.cleared_rejoin = rejoin->switch_id;
    }
    const std::string site = rejoin->datacenter;
    rejoin->failure.clear();
    s.rejoin = std::move(rejoin);
    s.rejoin_hook.end_pause();
    services().mark(s.index);
    return {.accepted = true,
            .message = "the rejoin hook runs for " + site + ". To watch it: fairwayctl status"};
}

CommandResult Switches::run(const Abort& a, const std::string& who, Effects& out, Now now) {
    auto index = services().moved_by(a.service);
    if (!index) return refused(not_one(model(), a.service));
    ServiceState& s = services().edit(*index);
    const ServiceContext c = context(*index, now);
    if (const std::string why = refusal(a, s, c); !why.empty()) return refused(why);
    if (!s.running) {
        end_failed_promotion(s, c, who + " has confirmed that the promotion is complete");
        services().mark(s.index);
        return {.accepted = true,
                .message = "the alarm about the failed promotion has ended. No hook has run"};
    }
    const std::string id = s.running->id;
    const bool untouched = !past_return(*s.running, s.running.hook_running());
    if (abort_rolls_back(a, s, c)) {
        RunbookStep step =
            s.running.roll_back(who + " has aborted the switch", runbook_view(s, c, claims_of(s, c)));
        std::ranges::move(step.transitions, std::back_inserter(out.transitions));
        const Blockers in_the_way = blockers(GateStep::unfence, *s.running, {s, c, claims_of(s, c)});
        services().mark(s.index);
        const Blocker* b = foremost(in_the_way);
        if (b && b->hold == Blocker::Hold::asks)
            return {.accepted = true,
                    .message = "switch " + id + " is to be rolled back, but " + b->text +
                               ". To run the unfence hook anyway: " + command_text(Approve{id}, s, c)};
        return {.accepted = true,
                .message =
                    "switch " + id + " is rolled back by the unfence hook. To watch it: fairwayctl status"};
    }
    note_abort(s, c, who + " has aborted the switch.", out);
    s.running.end();
    services().mark(s.index);
    return {.accepted = true,
            .message = "switch " + id + " is aborted. " +
                       (untouched ? "Nothing was changed" : "Manually undo what its hooks did")};
}

} // namespace fairway::policies
