#include "policies/service/runbook/switch.hpp"

#include "config/sentence.hpp"
#include "policies/service/database/data_risk.hpp"
#include "policies/service/database/followers.hpp"
#include "policies/service/database/lock.hpp"
#include "policies/service/database/pair.hpp"
#include "policies/service/database/roles.hpp"
#include "policies/service/database/runner.hpp"
#include "policies/service/database/standbys.hpp"
#include "policies/service/database/switch_end.hpp"
#include "policies/service/database/trigger.hpp"
#include "policies/service/database/unreadable.hpp"
#include "policies/service/decided.hpp"
#include "policies/service/latch/provisional.hpp"
#include "policies/service/overrides/rulings.hpp"
#include "policies/service/runbook/automatic_start.hpp"
#include "policies/service/runbook/fence_evidence.hpp"
#include "policies/service/runbook/gate.hpp"
#include "policies/service/runbook/next_action.hpp"
#include "policies/service/runbook/switch_view.hpp"
#include "policies/service/sites/eligibility.hpp"
#include "policies/service/sites/site_facts.hpp"
#include "policies/service/when.hpp"

#include <algorithm>

namespace fairway::policies {

std::string switch_epoch(const ServiceState& s, const ServiceContext& c) {
    if (!c.service.follows_primary()) return "m" + std::to_string(s.latch.moves);
    return s.followed && s.followed->epoch ? "e" + std::to_string(*s.followed->epoch) : "e-";
}

namespace {

/// A database has one switch at a time, whichever service began it (L15). One that would only ask for an
/// approval leaves it to the others to ask, or to go on without.
bool left_to_another(const ServiceState& s, const ServiceContext& c, bool asks) {
    return rival_switch(s, c) || (asks && another_moves_it(s, c));
}

/// Decides about one service's switch. `d_.running` is the switch as it is from now on; the state keeps the
/// one that there was.
class Stage {
  public:
    Stage(const ServiceState& s, const ServiceContext& c, std::span<const SiteClaim> claims)
        : s_(s),
          c_(c),
          claims_(claims),
          d_{.running = s.running.get(),
             .hook_running = s.running.hook_running(),
             .drill_held = s.runbook.drill_held} {}

    SwitchDecision decide() {
        step();
        return std::move(d_);
    }

  private:
    bool waits() const { return d_.running && d_.running->waits(); }

    bool needs_reason() const { return !d_.running->fence.begun() || repeats_fence(*d_.running, s_, c_); }

    void step() {
        if (!s_.start.served() || detached_hook(c_)) return;
        const bool held = s_.frozen && !(d_.running && d_.running->passes_freeze());
        yield_to_another_node();
        // Whoever has just started may have a switch that others have ended since.
        if (const auto when = d_.hook_running ? std::nullopt : others_may_return(c_)) return due(*when);
        if (held) return review_held();
        take_over();
        if (overtaken()) return;
        go_on_without_primary();
        go_on_with_records();
        go_on_with_peer();
        judge_waiting_anew();
        end_outdated_request();
        if (!d_.running && !s_.frozen)
            c_.service.follows_primary() ? start_for_followed() : start_for_latched();
        if (!d_.running || drained_away()) return;
        prefer_most_advanced();
        replace_lost_target();
        watch_return();
        if (s_.running) void_old_fence(c_.now.wall_at(s_.born));
        review_lag();
        const bool was_planned = waits() && d_.running->no_loss() && !d_.running->fence.begun();
        advance_runbook();
        // The failover that replaces a waiting switchover leaves no moment without a request for approval.
        if (!was_planned || d_.running || d_.done || s_.frozen || c_.service.follows_primary()) return;
        start_for_latched();
        due(c_.now.mono + 1ms);
    }

    /// Under a freeze a switch still ends with its cause. One that has stopped the primary is not held, even
    /// if this node has only now started, or takes it over (L19).
    void review_held() {
        if (const auto when = takeover_due(c_)) due(*when);
        if (const auto* left = left_behind(s_, c_);
            left && left->is.is_past_fence() && !freezes_only_this_node())
            take_over();
        if (!d_.running) return;
        Switch& w = *d_.running;
        if (w.is_past_fence() && (!w.rollback() || w.fence.done())) {
            w.while_frozen = d_.durable = true;
            return due(c_.now.mono + 1ms);
        }
        if (overtaken()) return;
        if (w.waits()) due(c_.now.mono + 1s); // A passing probe of the old site brings no turn.
        advance_runbook(true);
    }

    bool freezes_only_this_node() const {
        const Override* freeze = freezing_override(c_);
        return freeze && freeze->this_node;
    }

    /// What keeps a switch to `to` from beginning by itself.
    Blockers at_start(SwitchCause cause, EndpointIndex to, const std::string& unproved = {}) {
        const auto from = seat(s_, c_);
        const Switch draft{
            .origin = {cause}, .from = from ? c_.datacenter(*from) : "", .to = c_.datacenter(to)};
        Blockers all = blockers(GateStep::start, draft, {s_, c_, claims_, unproved});
        await(all);
        return all;
    }

    void await(const Blockers& all) {
        for (const Blocker& b : all) {
            if (b.accepted) continue;
            if (b.due) due(*b.due);
            d_.notes.look.insert(d_.notes.look.end(), b.look.begin(), b.look.end());
        }
    }

    /// With synchronous replication the positions after the failure, or after the fence, choose the target.
    /// One that an operator has named or approved never changes (L16).
    void prefer_most_advanced() {
        Switch& running = *d_.running;
        if (running.target_is_fixed || running.waits() || d_.hook_running || running.promotion_begun() ||
            running.step() > SwitchStep::promote)
            return;
        const auto better = more_advanced_standby(running, s_, c_);
        if (!better) return;
        change_target(*better, "the database in " + c_.datacenter(*better) + " is ahead of the one in " +
                                   running.to + ", and is promoted instead");
    }

    /// The primary is fenced already, so no new failover would start at once (L17a).
    void replace_lost_target() {
        const Switch& w = *d_.running;
        const auto to = c_.endpoint_in(w.to);
        if (!to || w.target_is_fixed || !w.holds_primary() || d_.hook_running ||
            !c_.service.follows_primary())
            return;
        if (!target_down(c_, *to) && !s_.endpoints[*to].excluded) return;
        const auto other = best_standby(s_, c_);
        if (other && other != to && !rpo_guard(s_, c_, *other))
            change_target(*other, c_.datacenter(*other) + " can take over, and " + w.to + " cannot any more");
    }

    void change_target(EndpointIndex to, const std::string& why) {
        Switch& w = *d_.running;
        w.to = c_.datacenter(to);
        w.fence.delivered = false;
        w.fence.other_target = w.fence.done();
        if (c_.service.hooks.contains(Hook::Step::prepare)) w.go_to(SwitchStep::prepare);
        begin_step(why);
    }

    /// Neither a single probe of the lost datacenter nor a new position of the standby brings a turn (L17a).
    void watch_return() {
        Switch& w = *d_.running;
        const bool is_lost = w.source == Switch::Source::lost && w.step() <= SwitchStep::promote;
        if (is_lost && w.fence.begun() && source_has_returned(w, c_)) {
            w.source = Switch::Source::returned;
            d_.durable = true;
        }
        const bool may_resume = w.waits_for(Wait::Cause::blocker) && (w.rollback() || w.promotion_begun());
        if ((is_lost && !w.waits()) || w.holds_primary() || may_resume)
            due(c_.now.mono + (w.waits() ? 1000ms : 250ms));
    }

    /// The process that had the switch `until` then may have begun `unfence`, and that record may be lost.
    void void_old_fence(WallTime until) {
        Switch& w = *d_.running;
        if (!w.awaits_promotion() || w.fence.powered_off || !can_roll_back(w, c_.service)) return;
        if (until - w.fence.ended >= undo_delay(w)) d_.durable |= !std::exchange(w.fence.voided, true);
    }

    /// A restart forgets the lag and relies on `AllowedLoss::judged`, so that must not outlast a lag above
    /// `max_lag`.
    void review_lag() {
        Switch& w = *d_.running;
        const auto to = c_.endpoint_in(w.to);
        if (!to || !w.holds_primary()) return;
        const bool at_risk = lag_exceeds(s_, c_, *to) && rpo_guard(s_, c_, *to);
        const bool knows_lag = c_.now.at(w.started) >= s_.born && lag_of(s_, c_, *to);
        const bool judged = !at_risk && (w.loss.judged || knows_lag);
        d_.durable |= judged != w.loss.judged;
        w.loss.judged = judged;
    }

    void begin_step(const std::string& why) {
        d_.running->step_since = c_.now.wall;
        d_.durable = true;
        d_.notes.say(c_, Change::switch_step, Severity::warning, why).subject = d_.running->id;
    }

    void resume(const std::string& why) {
        end_wait(*d_.running, c_.service);
        begin_step(why);
    }

    void end_waiting(const std::string& why) {
        d_.notes.say(c_, Change::switch_obsolete, Severity::info, why).subject = d_.running->id;
        d_.ended = end_of(*d_.running, why, c_.now.wall);
        d_.running.reset();
        d_.durable = true;
    }

    /// Two nodes have begun it, or one is back after the other has gone on: the one that is further keeps it.
    /// Both come to the same (L28).
    void yield_to_another_node() {
        const auto* other = d_.running && !d_.hook_running ? switch_elsewhere(s_, c_) : nullptr;
        if (!other || !yields_to(*other, *d_.running, s_, c_)) return;
        const bool continues = other->is.instance == d_.running->instance || other->is.id == d_.running->id;
        end_waiting(c_.votes->cluster.nodes[other->node].name + " has switch " + other->is.id);
        if (continues) d_.ended.reset();
    }

    /// The node that had it is gone or cannot continue, and this one is the next in line.
    void take_over() {
        const auto* left = left_behind(s_, c_);
        if (const auto when = takeover_due(c_)) due(*when);
        if (!left) return;
        const bool replaceable =
            d_.running && !d_.hook_running && !d_.running->origin.requested() && !d_.running->fence.begun();
        if (replaceable && orphaned_switchover(s_, c_) && left->is.instance != d_.running->instance)
            end_waiting("switch " + left->is.id + " has fenced the primary, and is still open");
        if (d_.running || (c_.service.follows_primary() && rival_switch(s_, c_))) return;
        d_.running = left->is;
        Switch& w = *d_.running;
        w.waivers.erase({BlockerId::without_cluster});
        if (w.wait) w.wait->node.clear();
        // A switch from etcd's record waits for an operator, but not to complete a promotion that took
        // effect.
        const bool interrupted = w.last_hook && w.last_hook->step == SwitchStep::promote &&
                                 w.last_hook->result == HookRun::Result::none;
        if (interrupted && w.step() == SwitchStep::promote && w.promotion_begun() &&
            seat(s_, c_) == c_.endpoint_in(w.to))
            w.wait.reset();
        void_old_fence(c_.now.wall);
        d_.hook_running = false;
        d_.durable = true;
        const std::string why = c_.votes->cluster.nodes[left->node].name + " had this switch and " +
                                (left->forgotten                    ? "has lost it"
                                 : c_.votes->is_present(left->node) ? "cannot run its hooks"
                                                                    : "is unreachable") +
                                ": this node continues it";
        add_to_trail(*d_.running, c_.model.node.name,
                     "it took the switch over from " + c_.votes->cluster.nodes[left->node].name, c_.now.wall);
        d_.notes.say(c_, Change::switch_step, Severity::warning, why).subject = left->is.id;
    }

    /// A hook did not begin because nobody could say that it was the only one.
    void go_on_with_records() {
        if (!waits() || !d_.running->waits_for(Wait::Cause::lock) || !c_.votes || !c_.votes->records_answer)
            return;
        if (!abandoned_lock(s_, c_).empty()) return;
        resume("the lock in etcd can be requested again: the switch continues");
    }

    /// In a pair, the peer is back, or has done what this node could only have done with an operator (L30).
    void go_on_with_peer() {
        if (!waits() || !c_.votes || !c_.votes->is_pair() || !c_.service.follows_primary()) return;
        const Switch& w = *d_.running;
        if (!w.has_acted() && !may_run_elsewhere(c_, w.to).empty() && seat(s_, c_) == c_.endpoint_in(w.to))
            return end_waiting("the database in " + w.to + " has become the primary");
        // One that began with a wait is judged anew instead.
        const bool awaits_peer =
            w.waits_for(Wait::Cause::blocker) && (w.wait->blocker.id == BlockerId::without_peer ||
                                                  w.wait->blocker.id == BlockerId::without_cluster);
        if (awaits_peer && is_in_contact(s_, c_) && !other_sole_runner(c_, w.to))
            resume("the name servers are connected again: the switch continues");
    }

    /// One that only waits for an approval ends when another service's switch moves the database.
    bool overtaken() {
        if (!d_.running || is_at_work(*d_.running) || !c_.service.follows_primary()) return false;
        const auto other = rival_switch(s_, c_);
        if (other) end_waiting("switch " + other->id + " moves the same database");
        return static_cast<bool>(other);
    }

    /// A drain of the active site is all the approval that leaving it needs.
    bool drained_away() {
        if (!waits() || c_.service.follows_primary() || !s_.latch.active ||
            !s_.endpoints[*s_.latch.active].excluded)
            return false;
        end_waiting(c_.datacenter(*s_.latch.active) + " was drained, so no approval is needed to leave it");
        return true;
    }

    /// A switch that waited because promoting would have made two primaries goes on once the old one is gone
    /// (L17).
    void go_on_without_primary() {
        if (!waits() || !s_.followed) return;
        Switch& running = *d_.running;
        const SiteClaim& site = claims_[s_.followed->endpoint];
        if (!running.waits_for(Wait::Cause::old_primary) || s_.claims.claimed || c_.doubt || !site.known)
            return;
        const Blockers all = blockers(GateStep::promote, running, {s_, c_, claims_});
        await(all);
        if (std::ranges::count(all, Blocker::Id::old_primary, &Blocker::id) > 0) return;
        resume("the database in " + running.from + " no longer accepts writes, so the switch continues");
    }

    /// A switch that nobody has touched waits only as long as it would still have to ask: at the end of a
    /// hold window, or when the whole site has died since, it is judged anew and may begin by itself.
    void judge_waiting_anew() {
        if (!waits()) return;
        const Switch& running = *d_.running;
        const bool touched = running.step() != SwitchStep::prepare || running.fence.begun() ||
                             running.stepped || running.origin.approved;
        if (touched || running.origin.cause >= SwitchCause::requested_failover) return;
        if (another_can_take_over()) return;
        if (is_still_blocked() || follower_fails_over()) return;
        if (std::ranges::any_of(claims_, &SiteClaim::dark)) return; // would be asked about again
        SwitchCause cause = running.origin.cause;
        const bool follows = c_.service.follows_primary();
        if (follows || s_.latch.active) {
            const Outage o =
                follows ? outage_of(s_, c_, claims_)
                        : outage_of_active(c_, *s_.latch.active, s_.endpoints[*s_.latch.active].since);
            if ((follows && o.kind == Outage::Kind::none) || !o.person.empty()) return;
            if (!follows && c_.now.mono < o.starts) return due(o.starts);
            due(o.starts);
            if (o.loses_primary() && follows) cause = SwitchCause::primary_gone;
        }
        const auto to = follows ? best_standby(s_, c_) : c_.endpoint_in(running.to);
        if (to && needs_operator(at_start(cause, *to)).empty())
            end_waiting("no approval is needed any more, so the switch is re-evaluated");
    }

    /// The command of a switchover has exited when it stopped for the lag. Nobody expects it to continue
    /// later, and its request for approval would state a risk that is gone.
    void end_outdated_request() {
        if (!waits()) return;
        const Switch& w = *d_.running;
        const bool untouched =
            w.origin.requested() && w.no_loss() && !w.fence.begun() && !w.promotion_begun();
        if (!untouched || w.rollback() || w.wait->blocker.id != BlockerId::data_at_risk) return;
        if (is_still_blocked()) return due(c_.now.mono + 1s); // A falling lag brings no turn.
        end_waiting(w.to + " has caught up. Nothing was fenced, so request the switch again");
    }

    /// The first step has conditions that the start has not, and a new switch would stop at the same one.
    bool is_still_blocked() const {
        const Switch& w = *d_.running;
        if (!w.waits_for(Wait::Cause::blocker)) return false;
        const Blockers all = blockers(gate_step(w.step()), w, {s_, c_, claims_});
        return std::ranges::count(all, w.wait->blocker, &Blocker::waiver) > 0;
    }

    /// An operator who is asked begins to repair a primary that the automatic failover will then fence.
    bool follower_fails_over() {
        const std::vector<ServiceIndex> followers = followers_of(s_, c_);
        if (!followers.empty()) due(c_.now.mono + 2s); // Their changes give this service no turn.
        const auto starts = [&](ServiceIndex other) {
            return starts_automatically(c_.all[other], context_of(c_, other));
        };
        if (std::ranges::none_of(followers, starts)) return false;
        end_waiting("no approval is needed any more, because the database is due to fail over automatically");
        return true;
    }

    /// The person is asked about a standby that has failed since, or that cannot be read, while another one
    /// is well; or another one has more of a synchronous primary's commits.
    bool another_can_take_over() {
        const auto to = c_.endpoint_in(d_.running->to);
        if (!c_.service.follows_primary() || !to) return false;
        if (const auto ahead = more_advanced_standby(*d_.running, s_, c_)) {
            end_waiting("the database in " + c_.datacenter(*ahead) + " is ahead of the one in " +
                        d_.running->to);
            return true;
        }
        if (!target_failed(s_, c_, *to) && !stays_unreadable(c_, *to)) return false;
        const auto better = best_standby(s_, c_);
        if (!better || better == to) return false;
        end_waiting(c_.datacenter(*better) + " can take over, and " + d_.running->to + " cannot any more");
        return true;
    }

    /// Where nothing is known against it yet, all of a failing site is probed now: that tells a dead site
    /// from a dead database as soon as can be.
    void probe_site() {
        const EndpointIndex e = s_.followed->endpoint;
        std::optional<Instant> begun;
        c_.each_member(e, [&](const MemberState& m) {
            if (m.health.unanswered > 0)
                begun = std::max(begun.value_or(Instant{}), m.health.unanswered_since);
        });
        if (!begun) return;
        c_.each_member(e, [&](const MemberState& m) {
            if (m.health.last.begun < *begun && m.health.unanswered == 0) d_.notes.look.push_back(m.id);
        });
    }

    void start_for_followed() {
        if (!s_.followed || !c_.service.hooks.contains(Hook::Step::promote)) return;
        // A follower with probes of its own may not have seen the result of the database's switch yet.
        if (promoted_for_another(s_, c_)) return;
        probe_site();
        const Outage o = outage_of(s_, c_, claims_);
        // Another node may see the primary before this node's own probe has returned.
        if (o.kind == Outage::Kind::none || (o.loses_primary() && s_.claims.claimed)) return;
        auto to = best_standby(s_, c_);
        if (!to && o.loses_primary()) to = doubtful_standby(s_, c_);
        if (!to || left_to_another_node(s_, c_, *to)) return; // it goes where the primary is then
        const bool application = o.kind == Outage::Kind::application_down;
        const SwitchCause cause = application ? SwitchCause::application_down : SwitchCause::primary_gone;
        const Blockers all = at_start(cause, *to, o.person);
        const std::string wait = needs_operator(all);
        const Instant when = wait.empty() ? o.starts : o.asks;
        if (!wait.empty()) d_.notes.look.append_range(o.look);
        if (c_.now.mono < when) return due(when);
        const auto is_read = [](const Blocker& b) {
            return !b.look.empty();
        }; // its position may change the target
        if (std::ranges::none_of(all, is_read) && !left_to_another(s_, c_, !wait.empty()))
            begin(cause, *to, o.what, wait);
    }

    /// Active/passive without `follow`: only where hooks, an approval or the RPO guard stand between.
    void start_for_latched() {
        if (!std::holds_alternative<ActivePassive>(c_.service.policy) || !s_.latch.active) return;
        const EndpointState& active = s_.endpoints[*s_.latch.active];
        if (active.excluded || awaits_first_address(s_, c_)) return;
        const bool fails =
            active.readiness == Readiness::unready && !active.group.stands_in && !active.delays.last_resort;
        if (!fails && !group_fails(active) && !withdrawal_needs_approval(s_, c_)) return;
        const auto to = best_place(s_, c_);
        if (!to || *to == *s_.latch.active || !movable_here(s_.endpoints[*to]) ||
            s_.endpoints[*to].group.verdict != Readiness::ready)
            return;
        if (awaits_recovery(c_, *s_.latch.active, *to, d_.notes) || left_to_another_node(s_, c_, *to)) return;
        const bool free = needs_operator(at_start(SwitchCause::site_down, *to)).empty();
        if (free && c_.service.hooks.empty()) return; // the latch moves it
        // Where the runbook touches data, what can come back by itself has the time to do so (L15).
        const Outage o = fails ? outage_of_active(c_, *s_.latch.active, active.since)
                               : outage_of_group(c_, *s_.latch.active);
        const bool asks = !o.person.empty() || !free;
        if (c_.votes && free && asks && c_.now.mono < o.asks) return due(o.asks); // The others may catch up.
        if (o.kind != Outage::Kind::none && !asks && c_.now.mono < o.starts) return due(o.starts);
        begin(SwitchCause::site_down, *to,
              c_.datacenter(*s_.latch.active) +
                  (fails || group_fails(active) ? " is unhealthy: " : " is out of rotation: ") +
                  unfit_reason(s_, c_, *s_.latch.active),
              needs_operator(at_start(SwitchCause::site_down, *to, o.person)));
    }

    void begin(SwitchCause cause, EndpointIndex to, std::string reason, const std::string& wait) {
        const auto from = seat(s_, c_);
        if (from && only_played(c_, *from)) return stay_in_drill(to, reason, wait);
        d_.running = new_switch(c_.service, cause, switch_epoch(s_, c_), from ? c_.datacenter(*from) : "",
                                c_.datacenter(to), std::move(reason), wait, c_.now);
        note_origin(*d_.running, s_, c_);
        if (cause == SwitchCause::primary_gone && site_gone(c_, *from))
            d_.running->source = Switch::Source::lost;
        d_.hook_running = false;
        d_.durable = true;
        const Switch& running = *d_.running;
        std::string text = wait.empty() ? running.origin.reason
                                        : waiting_text(running, danger_of(s_, c_, running, claims_)).text();
        if (const std::string away = unreached_nodes_text(c_); wait.empty() && !away.empty())
            text = as_sentence(text) + " " + as_sentence(away);
        auto& said = d_.notes.say(c_, wait.empty() ? Change::switch_started : Change::switch_waiting,
                                  Severity::critical, text);
        said.subject = running.id;
        said.from = running.from;
        said.to = said.datacenter = running.to;
    }

    /// In a drill what would need the runbook, or a person, is reported and not done.
    void stay_in_drill(EndpointIndex to, const std::string& reason, const std::string& wait) {
        const std::string& dc = c_.datacenter(to);
        const std::string text =
            as_sentence(reason) + " " +
            (wait.empty() ? "The runbook would now move the service to " + dc + "."
                          : "A switch to " + dc + " would now need approval. " + as_sentence(wait));
        if (std::exchange(d_.drill_held, text).empty())
            d_.notes.say(c_, Change::switch_waiting, Severity::info,
                         text + " In this drill the service stays.");
    }

    /// Before the next step, the site that is left is probed once more.
    void probe_source() {
        const Switch& running = *d_.running;
        if (const auto from = seat(s_, c_); from && running.rollback() && running.stepped && !d_.hook_running)
            return c_.each_member(*from, [&](const MemberState& m) {
                if (m.health.last.begun < c_.now.at(*running.stepped)) d_.notes.look.push_back(m.id);
            });
        if (!s_.followed || d_.hook_running || running.step() > SwitchStep::promote) return;
        if (running.waits()) return;
        const bool promotes = running.step() == SwitchStep::promote;
        const bool open = promotes && !source_claims(running, c_, claims_[s_.followed->endpoint]);
        if (!open && (!needs_reason() || seen_since_last_step(running, s_, c_))) return;
        c_.each_member(s_.followed->endpoint, [&](const MemberState& m) {
            const Instant since = running.stepped ? counts_from(running, m, c_) : c_.now.mono;
            if (m.health.last.begun < since) d_.notes.look.push_back(m.id);
        });
    }

    void advance_runbook(bool held = false) {
        const SwitchStep was = d_.running->step();
        SwitchFacts view = view_of(*d_.running, s_, c_, claims_);
        view.held = held;
        RunbookStep step = advance(*d_.running, d_.hook_running, view);
        d_.durable |= step.changed;
        d_.hooks = std::move(step.hooks);
        await(step.blockers);
        if (step.ended) d_.ended = end_of(*d_.running, step.transitions.back().reason, c_.now.wall);
        std::ranges::move(step.transitions, std::back_inserter(d_.notes.transitions));
        const SwitchStep is = d_.running->step();
        const bool moved = was < SwitchStep::after_failover && is >= SwitchStep::after_failover &&
                           is != SwitchStep::obsolete;
        if (moved && !c_.service.follows_primary()) {
            const auto to = c_.endpoint_in(d_.running->to);
            const Switch& w = *d_.running;
            // What the hooks have moved does not return to the fenced site, even if the target has failed.
            const bool hooked = to && (w.fence.begun() || w.promotion_begun()) && !s_.endpoints[*to].excluded;
            if (to && s_.latch.active != to && (hooked || !target_failed(s_, c_, *to))) {
                d_.to = to;
                d_.binds = !by_itself(w) || w.fence.begun() || w.promotion_begun() || is_backed(s_, c_, *to);
                d_.why = "a switch has moved it to " + d_.running->to + ". " +
                         as_sentence(d_.running->origin.reason);
            }
        }
        if (!step.ended) {
            probe_source();
            // The turn of a frozen follower gives this service none.
            if (is == SwitchStep::await_role && d_.running->while_frozen) due(c_.now.mono + 250ms);
            if (step.due) due(c_.now.at(*step.due));
            return;
        }
        if (is == SwitchStep::done) d_.done = std::move(d_.running);
        d_.running.reset();
    }

    void due(Instant when) { d_.notes.due.push_back(when); }

    const ServiceState& s_;
    const ServiceContext& c_;
    std::span<const SiteClaim> claims_;
    SwitchDecision d_;
};

} // namespace

SwitchDecision judge_switch(const ServiceState& s, const ServiceContext& c,
                            std::span<const SiteClaim> claims) {
    return Stage(s, c, claims).decide();
}

} // namespace fairway::policies
