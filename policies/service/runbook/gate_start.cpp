// The gate: whether a switch begins by itself, or would after the loss of a datacenter (L15).
#include "policies/health/dispute.hpp"
#include "policies/service/database/database.hpp"
#include "policies/service/database/objects.hpp"
#include "policies/service/database/roles.hpp"
#include "policies/service/database/runner.hpp"
#include "policies/service/database/site_data.hpp"
#include "policies/service/database/standbys.hpp"
#include "policies/service/database/steps.hpp"
#include "policies/service/database/trigger.hpp"
#include "policies/service/overrides/rules.hpp"
#include "policies/service/runbook/commits.hpp"
#include "policies/service/runbook/gate_checks.hpp"
#include "policies/service/sites/quorum.hpp"
#include "policies/service/when.hpp"
#include "policies/timeouts.hpp"

namespace fairway::policies {

void Gate::check_start() {
    const bool hooks = !c_.service.hooks.empty();
    if (c_.service.failover == Service::Failover::approval)
        add(needs_approval, asks,
            e_.assumed ? "each failover needs approval (" +
                             std::string(restores() ? "standby: backup)" : "failover: approval)")
                       : w_.to + " can take over, but the failover needs approval");
    if (e_.assumed) check_standstill();
    else if (c_.votes && hooks && !runs_hooks(s_, c_, *to_, false)) add(no_runner, asks, why_no_runner());
    if (!e_.assumed) check_records(), check_lock(), check_peer();
    if (w_.origin.cause == SwitchCause::application_down && !requires_fence(c_.service))
        add(no_required_fence, asks, database_runs_on());
    if (c_.forgetful && hooks)
        add(not_storable, asks,
            "the state cannot be written to disk, so a restart would lose the progress of the switch");
    if (const auto window = policies::hold_window(c_.model.rules, c_.now.wall, Held::failover))
        add(Blocker::Id::hold_window, asks, window->text()).due = c_.now.at(window->until);
    if (s_.freeze.outage_began_frozen == true)
        add(needs_approval, asks,
            "the outage in " + w_.from + " began under a freeze, so it may be planned work");
    if (follows()) check_earlier_failovers();
    if (e_.assumed) return check_readiness();
    check_frozen_followers();
    check_deletion();
    check_witnesses();
    if (from_ && has(Hook::Step::promote)) add_if(cannot_commit, asks, commits_fail(c_, *from_));
    check_promotable();
    check_data();
    check_silence();
    check_ranking();
    check_first_answer();
    add_if(outage_unproved, asks, e_.unproved);
    check_target(asks);
}

std::string Gate::why_no_runner() const {
    for (NodeIndex n = 0; n < c_.votes->peers.size(); ++n) {
        const auto& announced = c_.votes->peers[n].announced;
        if (!announced || !c_.votes->is_present(n) || c_.votes->cluster.nodes[n].datacenter == w_.from)
            continue;
        const auto hooks = announced->hooks.find(c_.service.title());
        if (hooks != announced->hooks.end() && hooks->second.ability == Ability::unsure)
            return "the name servers outside of " + w_.from +
                   " have not seen the primary since they started, so they cannot verify the replication "
                   "lag";
    }
    return "no name server that may run the hooks automatically is reachable";
}

/// An application that has never passed beside the primary does not send clients to a standby (L20).
void Gate::check_first_answer() {
    if (!from_ || !to_ || nothing_is_promoted(c_, *to_).empty() || primary_site(c_) != from_) return;
    const auto fails = [](const MemberState& m) { return m.health.failing(); };
    if (s_.endpoints[*from_].was_fit || c_.any_member(*from_, fails))
        add_if(outage_unproved, asks, mistyped(c_, *from_, SwitchCause::application_down));
    else add(outage_unproved, asks, "the application beside the primary in " + w_.from + " is recovering");
}

/// Under overload the application fails wherever the primary is, and a site that does not recover from an
/// `unfence` would be fenced for ever.
void Gate::check_earlier_failovers() {
    for (const ServiceState* initiator : initiators_of(s_, c_)) {
        const SwitchHistory& history = initiator->history;
        if (history.unproven)
            add(outage_unproved, asks,
                "the primary in " + w_.from +
                    " and its application have not passed since their fence was undone");
        if (w_.origin.cause != SwitchCause::application_down || !history.failed_over) continue;
        if (const Instant until = *history.failed_over + failover_counts_for; c_.now.mono < until)
            add(outage_unproved, asks,
                "the database had an automatic failover at " +
                    when(c_.now.wall_at(*history.failed_over), c_.now.wall) +
                    ", and another one for its application may not help")
                .due = until;
    }
}

/// The same approval would stop the primary, and turn back, once more. The application in the target passes
/// again by now, so only this blocker offers the option that completes the switch.
void Gate::check_turn_back() {
    for (const ServiceState* initiator : initiators_of(s_, c_)) {
        const SwitchHistory& history = initiator->history;
        if (!history.unproven || history.turned_back.empty()) continue;
        const std::string text = "the previous switch has turned back: " + history.turned_back;
        if (history.target_unhealthy) add(target_unhealthy, asks, text, Flag::accept_unhealthy);
        else add(turned_back, asks, text);
    }
}

/// A deleted object takes the application away, and leaves the database as it is.
void Gate::check_deletion() {
    const bool primary_lives = !follows() || w_.origin.cause == SwitchCause::application_down;
    if (from_ && primary_lives && !c_.service.hooks.empty())
        add_if(outage_unproved, asks, caused_by_deletion(c_, *from_));
}

/// In these states no outage is judged at all.
void Gate::check_standstill() {
    if (!s_.followed) add(not_ready, waits, "no primary has been seen yet");
    if (s_.frozen) add(not_ready, waits, "changes are frozen");
    if (c_.doubt)
        add(not_ready, waits, "nearly all targets are unreachable, so this name server may be isolated");
}

/// What would stop the failover of a site that is only assumed to be lost.
void Gate::check_readiness() {
    if (!from_) return;
    if (s_.claims.another_history)
        add(not_ready, waits, "the database in " + w_.from + " has a different history");
    add_if(never_passed, asks, mistyped(c_, *from_, SwitchCause::site_down));
    if (!s_.claims.primaries.empty()) add(another_claim, waits, "two databases accept writes");
    if (const auto at_work = find_switch(s_, c_, [](const auto& w) { return !w.copy && is_at_work(*w.is); }))
        add(switch_open, waits, "switch " + at_work->id + " is under way", Flag::none, at_work->id);
    check_rejoining();
    check_sites();
    add_if(outage_unproved, asks, cannot_prove_loss(c_, *from_));
    if (c_.votes && to_) add_if(no_runner, asks, runs_hooks_after_loss(s_, c_, w_.from, w_.to).why);
    check_promotable();
    const std::size_t before = all_.size();
    if (to_) check_data();
    else add(not_ready, waits, "no standby can take over");
    // How far the others were behind is not known to one who has not seen the primary for so long.
    if (const auto& since = e_.claims[*from_].unreadable; since && all_.size() > before)
        all_.back().text = "the database in " + w_.from + " has been unreadable since " +
                           when(c_.now.wall_at(*since), c_.now.wall);
    if (const RunnersPreflight preflight = preflight_after_loss(s_, c_, w_.from, w_.to); preflight.fails)
        add(not_ready, waits, preflight.hook + " fails for " + w_.to);
}

/// What lets a failover start, and then keeps it from completing, if the primary's datacenter is lost. It
/// is only reported: a failover from a datacenter that is partly alive may well succeed.
Blockers Gate::after_loss() && {
    if (!from_) return {};
    const auto& home = c_.model.node.datacenter;
    if (c_.votes) add_if(no_runner, asks, etcd_after_loss(*c_.votes, w_.from));
    else if (home && c_.model.datacenters[*home].name == w_.from)
        add(no_runner, asks,
            "the name server that runs the hooks, " + c_.model.node.name +
                ", would be lost with the primary in " + w_.from);
    if (c_.votes) add_if(no_runner, asks, pair_after_loss(s_, c_, w_.from));
    if (c_.votes) check_runners_reach();
    if (to_ && lacks_address(c_, *to_))
        add(not_ready, waits, c_.service.endpoints[*to_].source() + " in " + w_.to + " has no address");
    if (to_ && sees_no_leader(*to_))
        add(not_ready, waits,
            "the database in " + w_.to + " sees no leader, so it may be cut off from its cluster");
    const RunnersPreflight preflight = preflight_after_loss(s_, c_, w_.from, w_.to);
    if (preflight.cannot_fence && requires_fence(c_.service))
        add(not_ready, waits,
            preflight.hook + " reports that an unreachable machine in " + w_.from + " cannot be fenced");
    // It comes last, because the loss may make the approval unnecessary, which what-if has to know.
    if (s_.running)
        add(switch_open, waits, "switch " + s_.running->id + " needs approval", Flag::none, s_.running->id);
    return std::move(all_);
}

/// Whether each standby of the site reports that its cluster has no leader, although a primary runs.
bool Gate::sees_no_leader(EndpointIndex e) const {
    bool any = false, all = true;
    c_.each_stateful(e, [&](const MemberState& m) {
        if (m.health.last.facts->role != Role::standby) return;
        any = true;
        all &= m.health.last.outcome == Outcome::degraded && m.health.last.reason == Reason::no_quorum;
    });
    return any && all && !primary_lost(c_, *from_);
}

/// The nodes that would make a healthy target unhealthy, once those in the `lost` datacenter cannot outvote
/// them.
static NodeSet objectors_after_loss(const ServiceContext& c, const MemberState& m, const std::string& lost) {
    if (m.health.verdict() != Readiness::ready || !m.datacenter || outvoted_nodes(c, m) == 0) return 0;
    const Assembly& votes = *c.votes;
    const std::vector<Cast>& casts = votes.polls[&m - c.members.data()].casts;
    const NodeSet left = votes.present() & ~votes.nodes_in(lost);
    const Tally tally =
        count(casts, left & ~suspect_voters(casts, left), votes.places, votes.place_of[*m.datacenter], true);
    return tally.verdict == Readiness::unready ? tally.refused | tally.silent : 0;
}

/// The node that would run the hooks has to read the remaining databases itself. The survivor of a pair also
/// judges the application alone.
void Gate::check_runners_reach() {
    const auto runner = runs_hooks_after_loss(s_, c_, w_.from, w_.to).node;
    for (EndpointIndex e = 0; runner && e < s_.endpoints.size(); ++e)
        c_.each_member(e, [&](const MemberState& m) {
            const bool is_needed =
                m.spec.stateful || (e == to_ && c_.votes->is_pair() && !c_.service.has_cold_standbys());
            if (is_needed && e != from_ && (outvoted_nodes(c_, m) & only(*runner)) != 0)
                add(not_ready, waits,
                    c_.votes->cluster.nodes[*runner].name + " would run the hooks, and cannot reach " +
                        m.spec.target_text());
            const bool must_pass = e == to_ && !c_.service.has_cold_standbys();
            if (const NodeSet nodes = must_pass ? objectors_after_loss(c_, m, w_.from) : 0; nodes != 0)
                add(not_ready, waits,
                    m.spec.target_text() + " in " + w_.to + " fails for " + c_.votes->names(nodes) +
                        ", and would be unhealthy without the votes from " + w_.from);
        });
}

void Gate::check_never_passed() {
    std::string why = from_ ? mistyped(c_, *from_, w_.origin.cause) : "";
    if (!why.empty())
        add(never_passed, asks, std::move(why), Flag::accept_unknown).first = "check the configuration";
}

} // namespace fairway::policies
