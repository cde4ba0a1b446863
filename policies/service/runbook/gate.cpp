#include "policies/service/runbook/gate.hpp"

#include "policies/service/cold.hpp"
#include "policies/service/objects.hpp"
#include "policies/service/roles.hpp"
#include "policies/service/rules.hpp"
#include "policies/service/runbook/lock.hpp"
#include "policies/service/runbook/quorum.hpp"
#include "policies/service/runbook/runner.hpp"
#include "policies/service/runbook/shared_database.hpp"
#include "policies/service/runbook/site_data.hpp"
#include "policies/service/runbook/standbys.hpp"
#include "policies/service/runbook/switch_end.hpp"
#include "policies/service/runbook/switch_view.hpp"
#include "policies/service/runbook/trigger.hpp"
#include "policies/service/runbook/unobserved.hpp"
#include "policies/service/troubles.hpp"
#include "policies/service/unreadable.hpp"
#include "policies/service/when.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// While a standby catches up, it and its primary are probed this often.
constexpr Duration catch_up_probed_every = 500ms;
/// A switchover waits this long for a standby to apply what it has received. The promotion overcomes the
/// rest.
constexpr Duration backlog_awaited_for = 20s;
static_assert(backlog_awaited_for < catch_up_lasts);

class Gate {
    using enum Blocker::Id;
    using enum Blocker::Hold;
    using Flag = Blocker::Flag;

  public:
    Gate(const Switch& w, const Evidence& e)
        : w_(w), e_(e), s_(e.s), c_(e.c), from_(c_.endpoint_in(w.from)), to_(c_.endpoint_in(w.to)) {}

    Blockers of(GateStep step) && {
        switch (step) {
        case GateStep::start: check_start(); break;
        case GateStep::preflight: add_if(no_runner, waits, never_runs_hooks(c_)); break; // it changes nothing
        case GateStep::lock: check_current(), check_lock(); break;
        case GateStep::routine_preflight: check_routine(); break;
        case GateStep::rejoin: check_rejoin(); break;
        case GateStep::after_failover: check_hooks(), check_sole_runner(); break;
        case GateStep::unfence: check_rollback(); break;
        default: check_forward(step);
        }
        return std::move(all_);
    }

    Blockers ahead() && {
        if (!w_.given_up.empty()) check_rollback();
        else {
            if (!w_.fenced) check_never_passed();
            check_forward(GateStep::promote);
            // The operator is shown a shorter silence too, and the approval covers it however long it gets.
            if (std::ranges::count(all_, unobserved_writes, &Blocker::id) == 0) add_unobserved_writes();
        }
        if (c_.votes && c_.votes->cluster.etcd) check_records();
        if (!w_.requested() && !w_.approved) check_other_runner();
        return std::move(all_);
    }

    /// What lets a failover start, and then keeps it from completing, if the primary's datacenter is lost. It
    /// is only reported: a failover from a datacenter that is partly alive may well succeed.
    Blockers after_loss() && {
        if (!from_) return {};
        const auto& home = c_.model.node.datacenter;
        if (c_.votes) add_if(no_runner, asks, etcd_after_loss(*c_.votes, w_.from));
        else if (home && c_.model.datacenters[*home].name == w_.from)
            add(no_runner, asks,
                "the name server that runs the hooks, " + c_.model.node.name +
                    ", would be lost with the primary in " + w_.from);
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
        if (s_.running) add(not_ready, waits, "switch " + s_.running->id + " needs approval");
        return std::move(all_);
    }

  private:
    Blocker& add(Blocker::Id id, Blocker::Hold hold, std::string text, Flag flag = Flag::none,
                 std::string subject = {}) {
        Blocker& b = all_.emplace_back(Blocker{id, hold, std::move(text), flag, std::move(subject)});
        b.accepted = hold != waits && std::ranges::find(w_.accepted, b.key()) != w_.accepted.end();
        return b;
    }
    void add_if(Blocker::Id id, Blocker::Hold hold, std::string text) {
        if (!text.empty()) add(id, hold, std::move(text));
    }
    bool follows() const { return c_.service.follows_primary(); }
    bool restores() const { return c_.service.standby == Service::Standby::backup; }
    bool has(Hook::Step step) const { return c_.service.hooks.contains(step); }

    // ---- before a switch begins by itself

    void check_start() {
        const bool hooks = !c_.service.hooks.empty();
        if (c_.service.failover == Service::Failover::approval)
            add(needs_approval, asks,
                e_.assumed ? "each failover needs approval (" +
                                 std::string(restores() ? "standby: backup)" : "failover: approval)")
                           : w_.to + " can take over, but the failover needs approval");
        check_other_runner();
        if (e_.assumed) check_standstill();
        else if (c_.votes && hooks && !runs_hooks(s_, c_, *to_, false)) add(no_runner, asks, why_no_runner());
        if (!e_.assumed) check_records(), check_lock();
        if (w_.cause == SwitchCause::application_down && !requires_fence(c_.service))
            add(no_required_fence, asks, database_runs_on());
        if (c_.forgetful && hooks)
            add(not_storable, asks,
                "the state cannot be written to disk, so a restart would lose the progress of the switch");
        if (const auto window = policies::hold_window(c_.model.rules, c_.now.wall, Held::failover))
            add(Blocker::Id::hold_window, asks, window->text()).due = c_.now.at(window->until);
        if (e_.assumed) return check_readiness();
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

    std::string why_no_runner() const {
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

    /// What has to work in the target before its promotion: the application, or a cold standby's copy.
    void check_target(Blocker::Hold unverified) {
        if (!to_ || !follows() || w_.promotion_begun) return;
        const EndpointState& target = s_.endpoints[*to_];
        if (!c_.service.has_cold_standbys()) {
            if (application_is_down(target))
                add(target_unhealthy, asks,
                    "the application in " + w_.to +
                        " is unhealthy. Clients fail unless it recovers after the promotion",
                    Flag::accept_unhealthy);
        } else if (target.superseded && claims_primary(c_, *to_)) {
            add(another_claim, waits, "the replaced primary in " + w_.to + " runs. Stop it");
        } else if (copy_verdict(c_, *to_) != Readiness::ready) {
            add(unknown_site, unverified,
                "Fairway cannot verify the copy of the data in " + w_.to +
                    ". It may not be able to take over",
                Flag::accept_unknown, w_.to);
        }
    }

    /// A primary is not fenced for a standby that cannot take over. After the fence, the promote hook tries
    /// anyway.
    void check_promotable() {
        if (to_ && !w_.fence_begun && !w_.promotion_begun)
            add_if(not_promotable, asks, cannot_be_promoted(s_, c_, *to_));
    }

    /// An application that has never passed beside the primary does not send clients to a standby (L20).
    void check_first_answer() {
        if (!from_ || !to_ || nothing_is_promoted(c_, *to_).empty() || primary_site(c_) != from_) return;
        const auto fails = [](const MemberState& m) { return m.health.failing(); };
        if (s_.endpoints[*from_].was_fit || c_.any_member(*from_, fails))
            add_if(outage_unproved, asks, mistyped(c_, *from_, SwitchCause::application_down));
        else
            add(outage_unproved, asks, "the application beside the primary in " + w_.from + " is recovering");
    }

    /// Without a cluster, nothing shows whether the name server that runs the hooks is running them now.
    void check_other_runner() {
        if (!c_.service.hooks_run_elsewhere) return;
        add(runs_elsewhere, asks,
            e_.assumed
                ? "this name server has `runbook: false`. See the status of the one that runs the hooks"
                : "another name server runs the hooks. Approve on " + c_.model.node.name +
                      " only if that one is down");
    }

    /// A deleted object takes the application away, and leaves the database as it is.
    void check_deletion() {
        const bool primary_lives = !follows() || w_.cause == SwitchCause::application_down;
        if (from_ && primary_lives && !c_.service.hooks.empty())
            add_if(outage_unproved, asks, caused_by_deletion(c_, *from_));
    }

    /// In these states no outage is judged at all.
    void check_standstill() {
        if (!s_.followed) add(not_ready, waits, "no primary has been seen yet");
        if (s_.frozen) add(not_ready, waits, "changes are frozen");
        if (c_.doubt)
            add(not_ready, waits, "nearly all targets are unreachable, so this name server may be isolated");
    }

    /// What would stop the failover of a site that is only assumed to be lost.
    void check_readiness() {
        if (!from_) return;
        if (s_.another_history)
            add(not_ready, waits, "the database in " + w_.from + " has a different history");
        add_if(never_passed, asks, mistyped(c_, *from_, SwitchCause::site_down));
        if (!s_.primaries.empty()) add(another_claim, waits, "two databases accept writes");
        const bool has_begun = s_.running && is_at_work(*s_.running);
        if (const ServiceState* at_work = has_begun ? &s_ : switching_database(s_, c_))
            add(not_ready, waits, "switch " + at_work->running->id + " is under way");
        check_rejoining();
        check_sites();
        add_if(outage_unproved, asks, cannot_prove_loss(c_, *from_));
        if (c_.votes) add_if(no_runner, asks, runs_hooks_after_loss(s_, c_, w_.from, w_.to).why);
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

    /// Whether each standby of the site reports that its cluster has no leader, although a primary runs.
    bool sees_no_leader(EndpointIndex e) const {
        bool any = false, all = true;
        c_.each_stateful(e, [&](const MemberState& m) {
            if (m.health.last.facts->role != Role::standby) return;
            any = true;
            all &= m.health.last.outcome == Outcome::degraded && m.health.last.reason == Reason::no_quorum;
        });
        return any && all && !primary_lost(c_, *from_);
    }

    /// The node that would run the hooks has to read the remaining databases itself.
    void check_runners_reach() {
        const auto runner = runs_hooks_after_loss(s_, c_, w_.from, w_.to).node;
        for (EndpointIndex e = 0; runner && e < s_.endpoints.size(); ++e)
            c_.each_stateful(e, [&](const MemberState& m) {
                if (e != from_ && (outvoted_nodes(c_, m) & only(*runner)) != 0)
                    add(not_ready, waits,
                        c_.votes->cluster.nodes[*runner].name + " would run the hooks, and cannot reach " +
                            m.spec.target_text());
            });
    }

    void check_never_passed() {
        std::string why = from_ ? mistyped(c_, *from_, w_.cause) : "";
        if (!why.empty())
            add(never_passed, asks, std::move(why), Flag::accept_unknown).first = "check the configuration";
    }

    void check_records() {
        std::string why = may_run_elsewhere(c_);
        if (!why.empty())
            add(without_cluster, asks, std::move(why), Flag::without_cluster).accepted = w_.alone;
    }

    /// Once the target is the primary, the remaining hooks wait for the lock without an operator.
    void check_lock() {
        if (!to_ || seat(s_, c_) == to_ || w_.step >= SwitchStep::await_role) return;
        if (std::string why = abandoned_lock(s_, c_); !why.empty())
            add(without_cluster, asks, std::move(why), Flag::without_cluster).accepted = w_.alone;
    }

    /// Without an etcd nothing but its name keeps two nodes apart. With one the lock does.
    void check_sole_runner() {
        if (!c_.votes || c_.votes->cluster.etcd) return;
        check_records();
        if (const auto runner = w_.alone ? std::nullopt : other_sole_runner(c_))
            add(no_runner, waits,
                c_.votes->cluster.nodes[*runner].name + " runs the runbook, and takes over the switch");
    }

    /// A node that was away, or stood still, may hold a switch that the cluster has left behind (L28).
    void check_current() {
        add_if(not_current, waits, void_reason(w_, s_, c_));
        if (!c_.votes) return;
        if (is_outdated(w_, c_)) add(not_current, waits, "another name server has continued the switch");
        const Switch* orphan = orphaned_switchover(s_, c_);
        if (orphan && orphan->instance != w_.instance && !w_.requested() && !w_.fence_begun)
            add(not_current, waits, "switch " + orphan->id + " has fenced the primary, and is still open");
        if (c_.votes->asks(c_.now.mono))
            add(not_current, waits, "the other name servers have not been queried yet").due =
                c_.votes->asks_until;
        if (c_.votes->claims.contains(c_.service.title()))
            add(not_current, waits, "another name server follows a newer primary");
    }

    /// Even a switch that an operator has requested does not continue on the probes of an earlier time.
    void check_source_probed() {
        if (!c_.votes || !from_ || !follows()) return;
        std::vector<MemberId> outdated;
        c_.each_stateful(*from_, [&](const MemberState& m) {
            const CheckTiming& timing = m.spec.check->timing;
            const Instant begun = m.health.last.begun;
            const bool old =
                begun == Instant{} || c_.now.mono - begun > believed_for(timing) + timing.timeout;
            if (old && !is_told(*m.spec.check)) outdated.push_back(m.id);
        });
        if (!outdated.empty())
            add(not_current, waits, "the database in " + w_.from + " is probed first").look =
                std::move(outdated);
    }

    // ---- from prepare to promote

    void check_forward(GateStep step) {
        check_reason();
        if (by_itself(w_) && !w_.approved && !w_.fence_begun) check_deletion();
        check_hooks();
        check_lock();
        check_source_probed();
        check_sole_runner();
        if (step == GateStep::promote) check_fence(), check_old_primary();
        check_witnesses();
        check_promotable();
        check_data();
        check_silence();
        check_ranking();
        check_sites();
        check_target(patient);
        check_claims();
        if (step == GateStep::catch_up) check_catch_up();
    }

    void check_hooks() {
        add_if(no_runner, waits, never_runs_hooks(c_));
        check_current();
        check_rejoining();
    }

    void check_rejoining() {
        if (const ServiceState* other = rejoining_database(s_, c_))
            add(hook_runs, waits, "a rejoin is in progress for " + other->rejoin->datacenter).due =
                c_.now.mono + 1s;
    }

    /// Until the fence begins, and before it is tried again, probes that began after the previous step
    /// confirm the reason.
    void check_reason() {
        const bool again = repeats_fence(w_, s_, c_);
        if ((w_.fence_begun && !again) || cause_holds(w_, s_, c_, e_.claims).has_value()) return;
        // The first try may have stopped the primary, so an operator is asked in the end.
        if (again)
            add(reason_unconfirmed, patient,
                "the fence of " + w_.from +
                    " was interrupted, and it is not known whether it is still needed")
                .accepted = w_.approved;
        else add(reason_unconfirmed, waits, "the failure in " + w_.from + " is probed once more");
        if (c_.votes) all_.back().due = c_.now.mono + 1s; // a vote may be awaited that never comes
    }

    /// Silence does not prove that the primary is off: only the fence does.
    void check_fence() {
        if (w_.fenced || w_.from.empty() || !requires_fence(c_.service)) return;
        const bool again = fence_ahead(w_, c_.service);
        if (again && w_.fence_failure.empty()) return;
        const char* outcome = w_.fence_skipped           ? " was skipped"
                              : w_.fence_failure.empty() ? " has not succeeded"
                                                         : " failed";
        const std::string targets = from_ ? database_targets(c_, *from_) : "";
        std::string text = "the fence of " + w_.from + outcome + ", so the database " +
                           (targets.empty() ? "there" : targets) + " may still accept writes";
        add(unfenced, again ? waits : asks, std::move(text), again ? Flag::none : Flag::accept_two_primaries)
            .accepted = w_.fence_skipped;
    }

    /// What is known of the old primary: in the present where it is fresh, else with its age.
    std::string old_primary_text(const SiteClaim& site) const {
        const std::string database = "the database in " + w_.from;
        if (site.fresh && site.serves && !site.read_only) return database + " still accepts writes";
        if (site.fresh) return database + " still reports that it is primary";
        if (!site.was_primary) return "it is not known whether " + database + " accepts writes";
        const MemberState* mute = unreadable_member(c_, site.endpoint);
        return database + " was primary until " + when(c_.now.wall_at(site.claimed), c_.now.wall) +
               ". Since then " + (mute ? refusal_cause(*mute) : "Fairway cannot reach it");
    }

    void check_old_primary() {
        if (!follows() || !from_ || !s_.followed) return;
        const SiteClaim& site = e_.claims[*from_];
        std::optional<bool> claims = source_claims(w_, c_, site);
        // Another name server may be the first to notice that the old primary is back.
        if (c_.votes && claims == false && by_itself(w_) && !site.answers && database_is_disputed(c_, *from_))
            claims.reset();
        const bool fence = fence_ahead(w_, c_.service), stands = !site.ended() || site.back_unseen();
        const Contradiction witness = w_.fenced || stands ? Contradiction{} : witness_of(c_, *from_);
        if (stands && claims == false) return;
        Blocker* b = nullptr;
        if (stands || (!witness.text.empty() && !requires_fence(c_.service))) {
            const std::string is = stands ? old_primary_text(site) : witness.text;
            if (fence) b = &add(old_primary, waits, is + ". The fence hook has to stop it first");
            else {
                b = &add(old_primary, claims ? asks : patient,
                         is + ". Promoting " + w_.to + (site.fresh ? " would" : " could") +
                             " cause a split brain",
                         Flag::accept_two_primaries);
                const std::string targets = database_targets(c_, *from_);
                b->first = "stop the database in " + w_.from + (targets.empty() ? "" : " (" + targets + ")");
                b->due = witness.lapses;
            }
        } else if (!claims && !fence) {
            b = site.known
                    ? &add(old_primary_unseen, patient,
                           "it is not known whether the database in " + w_.from + " still accepts writes")
                    : &add(old_primary_unseen, patient, old_primary_text(site), Flag::accept_unknown);
        }
        if (b) b->accepted = w_.insisted;
    }

    void check_witnesses() {
        const bool touches_data = has(Hook::Step::fence) || has(Hook::Step::promote);
        if (!from_ || w_.requested() || w_.fenced || !touches_data) return;
        const bool fails = application_fails(c_, *from_) || group_fails(s_.endpoints[*from_]);
        if (fails && requires_fence(c_.service)) return;
        Contradiction witness = witness_of(c_, *from_);
        if (!witness.text.empty()) add(primary_witnessed, asks, std::move(witness.text)).due = witness.lapses;
        else if (const auto heard = fails ? std::nullopt : witnesses_awaited(c_, *from_))
            add(reason_unconfirmed, waits, "the standbys may still be replicating from " + w_.from).due =
                heard;
    }

    /// A switchover loses nothing, because its hooks take a final backup.
    void check_restore() {
        if (!to_ || w_.no_loss) return;
        add(needs_approval, asks, "a restore needs approval", Flag::none, "restore");
        add(data_at_risk, asks, restore_loss(c_, *to_));
    }

    void check_data() {
        // The lag of a copy means nothing while it is promoted, and a restore may take hours.
        if (c_.service.has_cold_standbys() && w_.promotion_begun) return;
        if (restores()) return check_restore();
        // A planned switch proves by positions that nothing is lost. A failover may be approved with a loss.
        // Without a fence hook the primary goes on writing until an operator stops it.
        const bool by_hand = w_.next_step() == SwitchStep::promote && !w_.fence_begun;
        const bool proves =
            w_.by_positions && !by_hand && (w_.cause != SwitchCause::requested_failover || w_.fence_begun);
        // What was judged stays judged but for a lag that has grown: a dead primary cannot be sampled again.
        if (!to_ || proves || (w_.data_judged && !lag_exceeds(s_, c_, *to_))) return;
        auto risk = rpo_guard(s_, c_, *to_);
        if (!risk) return;
        const auto lag = lag_of(s_, c_, *to_);
        add(data_at_risk, asks, std::move(*risk)).accepted &=
            !w_.shown_lag || !lag || *lag <= 2 * *w_.shown_lag;
    }

    void add_unobserved_writes() {
        if (to_ && !w_.no_loss && !restores())
            add_if(unobserved_writes, asks, policies::unobserved_writes(s_, c_, *to_));
    }

    /// The primary may go on writing until it is fenced. An operator who requests a failover has decided.
    void check_silence() {
        if (!to_ || !has(Hook::Step::promote) || w_.requested() || w_.fenced) return;
        if (is_unobserved_too_long(w_, s_, c_, *to_)) add_unobserved_writes();
    }

    /// With synchronous replication another standby may be the only one that has the last commits.
    void check_ranking() {
        if (!from_ || !to_ || w_.no_loss || w_.promotion_begun) return;
        const auto since = positions_final(w_, c_, *from_);
        if (!since) return;
        Ranking r = rank_standbys(s_, c_, *from_, *to_, *since);
        if (!r.complete)
            add(less_advanced, patient, "it is not known yet which standby has the last commits").look =
                std::move(r.unread);
        else if (r.ahead == to_)
            add(less_advanced, asks,
                "replication was synchronous, and " + r.leader->spec.target_text() +
                    " is ahead of a standby in " + w_.to +
                    " that may be promoted. Acknowledged writes may be lost",
                Flag::none, w_.to);
        else if (r.ahead)
            add(less_advanced, asks,
                "replication was synchronous, and the database in " + c_.datacenter(*r.ahead) +
                    " is ahead of the one in " + w_.to + ". Acknowledged writes may be lost",
                Flag::none, c_.datacenter(*r.ahead));
        else if (r.incomparable)
            add(less_advanced, asks,
                "replication was synchronous, and the position of the database in " +
                    c_.datacenter(*r.incomparable) + " is not known. Only it may have the last commits",
                Flag::none, c_.datacenter(*r.incomparable));
    }

    /// A site that cannot be probed may hold a primary by now.
    void check_sites() {
        if (!follows()) return;
        for (const SiteClaim& k : e_.claims) {
            const std::string& site = c_.datacenter(k.endpoint);
            const bool target = k.endpoint == to_;
            if (k.endpoint == from_ || k.databases == 0) continue;
            if (target && c_.service.has_cold_standbys()) continue; // its database need not run
            if (target && k.mute)
                add(unknown_site, patient,
                    "Fairway cannot read the database in " + site + ". It may not be able to take over",
                    Flag::accept_unknown, site);
            else if (!target && s_.endpoints[k.endpoint].promoted && !k.answers)
                add(unknown_site, asks,
                    "the promotion of " + site + " was started earlier, and may have made it a primary",
                    Flag::accept_unknown, site);
            else if (k.dark || (k.unconfirmed && !target && !e_.assumed))
                add(unknown_site, patient, "Fairway cannot reach " + site + ", which may have a primary, too",
                    Flag::accept_unknown, site);
            if (target && !k.answers && !k.mute && !e_.assumed) check_target_without_role();
        }
    }

    /// A promotion that was interrupted may leave a server without a role, and has to run again.
    void check_target_without_role() {
        const std::string database = "the database in " + w_.to;
        if (!responds_without_role(c_, *to_))
            add(target_unseen, waits, database + " has not responded recently");
        else if (!w_.promotion_begun && !s_.endpoints[*to_].promoted)
            add(target_unseen, patient, database + " responds, but is neither a primary nor a standby");
    }

    /// A primary that appears anywhere ends the race before it is one.
    void check_claims() {
        if (!follows()) return;
        for (const SiteClaim& k : e_.claims)
            if (k.fresh && continues(k, s_.followed) && k.endpoint != seat(s_, c_))
                add(another_claim, waits,
                    "the database in " + c_.datacenter(k.endpoint) + " reports that it is primary");
    }

    void check_catch_up() {
        if (!from_ || !to_) return;
        const Instant begun = c_.now.at(w_.step_since), lately = c_.now.mono - catch_up_probed_every;
        const bool received = has_caught_up(s_, c_, *to_, begun);
        if (received && (c_.now.mono >= begun + backlog_awaited_for || !has_backlog(s_, c_, *to_, begun)))
            return;
        Blocker& b = received ? add(backlog, waits,
                                    "the database in " + w_.to + " is still applying what it has received")
                              : add(not_caught_up, waits,
                                    "the database in " + w_.to + " has not caught up with " + w_.from);
        b.due = c_.now.mono + catch_up_probed_every;
        for (const EndpointIndex e : {*from_, *to_})
            c_.each_stateful(e, [&](const MemberState& m) {
                if (m.health.last.begun < std::max(begun, lately)) b.look.push_back(m.id);
            });
    }

    // ---- the other hooks

    /// The old primary gets its writes back only if the target is provably still a standby.
    void check_rollback() {
        expect(!w_.promotion_begun, "a promotion that may have happened is not rolled back");
        check_hooks();
        check_sole_runner();
        check_lock();
        check_claims();
        if (!to_ || c_.bound[*to_].stateful.empty()) return;
        const Instant since = w_.stepped ? c_.now.at(*w_.stepped) : c_.now.at(w_.started);
        std::vector<MemberId> unread;
        bool standby = false;
        c_.each_stateful(*to_, [&](const MemberState& m) {
            if (m.health.last.begun < since) unread.push_back(m.id);
            else
                standby |= m.health.last.facts->role == Role::standby || !reports_of(m.spec.check->kind).role;
        });
        if (standby && unread.empty() && !target_down(c_, *to_)) return;
        if (c_.service.has_cold_standbys() && unread.empty() && has_standby(s_, c_, *to_)) return;
        add(target_unseen, target_down(c_, *to_) ? asks : patient,
            "it is not known whether the database in " + w_.to + " is still a standby")
            .look = std::move(unread);
    }

    /// The old primary is rewound only to a primary that is beyond doubt.
    void check_rejoin() {
        check_hooks();
        check_sole_runner();
        const ServiceState* at_work = s_.running && !s_.running->waits() ? &s_ : switching_database(s_, c_);
        if (at_work) add(hook_runs, waits, "switch " + at_work->running->id + " is under way");
        if (c_.doubt || (follows() && (!s_.claimed || s_.another_history || !s_.primaries.empty())))
            add(not_ready, waits, "it is not certain which database is the primary");
    }

    /// A preflight that fails because a site is down, or is being switched, would report nothing new.
    void check_routine() {
        check_rejoining();
        if (s_.running || switching_database(s_, c_)) add(hook_runs, waits, "a switch is under way");
        const bool runs_none =
            c_.votes && (c_.votes->cluster.etcd ? c_.votes->cluster.nodes[c_.votes->self()].witness
                                                : !c_.model.node.runbook);
        if (runs_none) add(no_runner, waits, "this name server runs no hooks");
        const bool well = follows() ? s_.claimed && can_take_over(s_, c_, *to_)
                                    : usable_here(s_.endpoints[*from_]) && usable_here(s_.endpoints[*to_]);
        if (!s_.served || !well) add(not_ready, waits, "no switch to " + w_.to + " is possible now");
    }

    const Switch& w_;
    const Evidence& e_;
    const ServiceState& s_;
    const ServiceContext& c_;
    std::optional<EndpointIndex> from_, to_;
    Blockers all_;
};

} // namespace

Blockers blockers(GateStep step, const Switch& w, const Evidence& e) { return Gate(w, e).of(step); }

Danger danger_of(const ServiceState& s, const ServiceContext& c, const Switch& w,
                 std::span<const SiteClaim> claims) {
    const Evidence e{s, c, claims};
    Danger danger{Gate(w, e).ahead()};
    if (!w.given_up.empty()) return danger;
    const auto to = c.endpoint_in(w.to);
    if (to && c.service.follows_primary() && !w.by_positions) danger.loss = loss_of(s, c, *to);
    if (to) danger.read_only = nothing_is_promoted(c, *to);
    danger.fence_again = !w.fence_failure.empty() && fence_ahead(w, c.service);
    return danger;
}

std::string needs_operator(const Blockers& at_start) {
    const auto first = std::ranges::find(at_start, Blocker::Hold::asks, &Blocker::hold);
    return first == at_start.end() ? "" : first->text;
}

Blockers blockers_after_loss(const Switch& w, const Evidence& e) { return Gate(w, e).after_loss(); }

} // namespace fairway::policies
