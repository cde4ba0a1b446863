#include "tests/unit/policies/switch_model.hpp"

#include "policies/service/service.hpp"
#include "tests/unit/policies/builders.hpp"

#include <algorithm>

namespace fairway::policies::test {

namespace {

using Step = Hook::Step;
using Kind = SwitchMove::Kind;

/// Longer than every limit of a step, but for that of an approval.
constexpr Duration a_while = 2min;

/// The part of a switch that decides its future. Times and texts do not.
std::string key_of(const Switch& s) {
    const auto letter = [](auto value) { return static_cast<char>('a' + static_cast<int>(value)); };
    const auto* fencing = std::get_if<phase::Fencing>(&s.phase);
    std::string key{
        letter(s.phase.index()),
        letter(s.step()),
        s.wait ? letter(s.wait->cause) : '-',
        letter(s.fence.state),
        letter(s.loss.proof),
        letter(s.promotion_begun() + 2 * s.rolled_back() + 4 * (fencing && fencing->stopped_primary)),
        letter(s.source),
        letter(s.fence.voided + 2 * s.fence.delivered + 4 * s.fence.powered_off)};
    for (const Waiver& waiver : s.waivers) key += letter(waiver.id);
    return key;
}

bool has_failed_hook(const Switch& s) {
    using enum HookRun::Result;
    return s.holds_primary() && s.waits() && s.last_hook &&
           (s.last_hook->result == failed || s.last_hook->result == lost);
}

} // namespace

std::string SwitchSetup::name() const {
    return std::string(to_string(cause)) + (planned ? ", planned" : "") +
           (positions ? " with positions" : "") + (needs_approval ? ", needs approval" : "") +
           (fence == Fence::required   ? ", required fence"
            : fence == Fence::optional ? ", optional fence"
                                       : ", no fence") +
           (unfence ? ", unfence" : "") + (site_may_return ? ", the site may return" : "");
}

std::string SwitchState::key() const {
    if (!running) return "ended" + violation;
    const SwitchWorld& w = world;
    std::string key = key_of(*running) + violation;
    for (const bool flag : {w.source_runs,
                            w.source_reachable,
                            w.source_fenced,
                            w.target_runs,
                            w.target_behind,
                            w.promoted,
                            w.followed,
                            w.may_yet_promote,
                            w.risk_accepted,
                            w.loss_accepted,
                            w.rollback_approved,
                            w.proved,
                            has_failed_hook(*running),
                            has_failed_hook(*running) && running->last_hook->step == SwitchStep::unfence,
                            hook.has_value(),
                            hook && hook->first_fence,
                            hook && hook->no_loss,
                            hook && running->last_hook->first_promotion,
                            running->promotion_begun() && running->last_hook->may_still_run(),
                            hook && running->last_hook->follows_unended})
        key += flag ? '1' : '0';
    return key;
}

/// One event, and the turn that follows it.
class SwitchModel::Run {
  public:
    Run(const SwitchModel& model, SwitchState state)
        : setup_(model.setup_), model_(model.model_), state_(std::move(state)) {}

    SwitchWorld& world() { return state_.world; }
    void wait(Duration d) { now_ = at(d); }

    void end_hook(HookResult result) {
        const HookRequest request = *std::exchange(state_.hook, std::nullopt);
        result.switch_id = request.switch_id;
        result.step = request.step;
        result.first_fence = request.first_fence;
        const bool reports = setup_.site_may_return && request.step == Step::fence;
        result.powered_off = reports && result.ok && !world().source_reachable;
        result.stopped_primary = reports && found_primary_;
        result.delivered = result.ok && result.stopped_primary && !world().target_behind;
        call([&] { return hook_ended(s(), hook_running_, result, view()); });
    }

    /// The hook does what it is for. Returns false if the shipped one would refuse, or cannot reach its site.
    bool act() {
        SwitchWorld& w = world();
        const HookRequest& hook = *state_.hook;
        const bool fences = hook.step == Step::fence || hook.step == Step::failback;
        const bool promotes = hook.step == Step::promote || hook.step == Step::failback;
        if (!w.source_reachable && (hook.step == Step::unfence || (fences && hook.no_loss))) return false;
        if (promotes && !w.promoted) {
            const bool loses = w.target_behind || (w.source_runs && !fences);
            if (!w.target_runs || (hook.no_loss && loses)) return false;
            w.promoted = true;
            w.target_behind = w.may_yet_promote = false;
        }
        found_primary_ = w.source_runs && w.source_reachable;
        if (fences || hook.step == Step::unfence) {
            w.source_fenced = fences;
            w.source_runs = !fences;
        }
        return true;
    }

    void approve(bool two_primaries) {
        const Danger danger = view().danger();
        if (std::ranges::count(danger.blockers, BlockerId::not_ready, &Blocker::id) > 0)
            return; // It is refused.
        world().risk_accepted |= two_primaries;
        world().rollback_approved = s().rollback() != nullptr;
        world().loss_accepted |= two_primaries || !danger.data().empty();
        call([&] { return policies::approve(s(), "ann", view(), {.two_primaries = two_primaries}); });
    }
    bool needs_risk() { return view().danger().needs(Blocker::Flag::accept_two_primaries); }

    void abort() {
        world().rollback_approved = true;
        is_aborted_ = true;
        call([&] { return roll_back(s(), "ann has aborted it", view()); });
    }

    void get_lock() { end_wait(s(), service()); }

    /// As the manual describes it for a service without an `unfence` hook.
    void undo_by_hand() {
        if (!past_return(s(), hook_running_, true)) state_.running.reset();
    }

    void restart() {
        ServiceState service;
        service.running.advance(state_.running, false);
        const std::optional<Switch> read = switch_in(stored_switch(service, model_).fields());
        if (!read || key_of(*read) != key_of(s())) return violate("the stored switch differs");
        state_.running = read;
        state_.hook.reset();
        hook_running_ = false;
    }

    SwitchState turn() && {
        if (state_.running) call([&] { return advance(s(), hook_running_, view()); });
        if (state_.running) s().started = s().step_since = at(0s).wall;
        if (state_.running && s().awaits_promotion() && s().waits()) judge_last_row();
        return std::move(state_);
    }

  private:
    Switch& s() { return *state_.running; }
    const Service& service() const { return model_.services[0]; }
    void violate(const std::string& what) {
        if (state_.violation.empty()) state_.violation = what;
    }

    template<class F> void call(const F& function) {
        const std::string before = key_of(s());
        const bool was_fenced = s().awaits_promotion(), could_be_undone = was_fenced && is_first_row();
        RunbookStep step;
        try {
            step = function();
        } catch (const Mistake& mistake) { return violate(to_string(mistake)); }
        if (was_fenced && s().rollback() && !is_aborted_ && !s().no_loss() &&
            (!could_be_undone || now_.wall == at(0s).wall))
            violate("L17a: it turns back without its conditions");
        if (could_be_undone && s().promotion_begun() && !s().no_loss() && !world().loss_accepted)
            violate("L17a: it promotes, although the first row applies");
        if (!step.changed && key_of(s()) != before) violate("a change is not stored");
        if (s().waits()) world().proved = false;
        if (!hook_running_ && state_.hook && state_.hook->step == Step::preflight) state_.hook.reset();
        for (const HookRequest& request : step.hooks) begin(request);
        if (!step.ended) return;
        const SwitchWorld& w = world();
        if (must_keep_writes() && w.source_fenced && w.source_reachable && !w.promoted && w.target_behind)
            violate("G1: it leaves the primary fenced, so that a failover loses writes");
        // A failover replaces a switchover or a rollback whose old datacenter is lost.
        const bool is_replaced = !w.source_reachable && (s().no_loss() || s().rollback());
        if (w.source_fenced && !w.promoted && !is_replaced)
            violate("G10: it ends, and leaves the primary stopped");
        state_.running.reset();
    }

    bool is_reversible() {
        return can_roll_back(s(), service()) && !s().fence.powered_off && world().source_reachable;
    }

    bool misses_writes() { return s().source == Switch::Source::returned && !s().fence.delivered; }

    /// Apart from its 10 s.
    bool is_first_row() {
        const bool refuses = world().target_behind || (world().source_runs && world().source_reachable);
        return is_reversible() && world().target_runs && !world().promoted && (refuses || misses_writes());
    }

    void judge_last_row() {
        if (has_failed_hook(s()) || s().waits_for(Wait::Cause::lock)) return;
        if (is_first_row() && now_.wall > at(0s).wall)
            violate("L17a: it waits without a primary, although it could turn back");
        if (!is_first_row() && !foremost(gate(GateStep::promote)))
            violate("L17a: it still waits, although the gate passes");
    }

    bool must_keep_writes() { return setup_.planned && !world().loss_accepted; }

    void begin(const HookRequest& request) {
        const SwitchWorld& w = world();
        const bool promotes = request.step == Step::promote || request.step == Step::failback;
        if (state_.hook) violate("G3: two hooks run at once");
        if (request.step == Step::promote && !w.promoted && !w.risk_accepted) {
            if (setup_.fence == SwitchSetup::Fence::required && !w.source_fenced)
                violate("G3: a promotion begins without the fence");
            if (w.source_runs && w.source_reachable) violate("G3: a promotion begins beside the primary");
        }
        if (request.step == Step::unfence && (w.promoted || w.may_yet_promote) && !w.rollback_approved)
            violate("G3: the fence is undone beside a promotion");
        if (promotes && must_keep_writes() && !request.no_loss) violate("G1: a promotion may lose writes");
        if (request.first_fence && s().by_positions() && !w.proved)
            violate("G1: the primary is fenced although the standby may not have caught up");
        state_.hook = request;
    }

    void add(Blockers& all, Blocker blocker) {
        blocker.accepted |= blocker.hold != Blocker::Hold::waits && s().waivers.contains(blocker.waiver());
        all.push_back(std::move(blocker));
    }

    void add_primary_blockers(Blockers& all) {
        using enum BlockerId;
        using enum Blocker::Hold;
        constexpr auto flag = Blocker::Flag::accept_two_primaries;
        const bool ahead = fence_ahead(s(), service());
        if (!s().fence.done() && requires_fence(service()) && !(ahead && !s().fence.failed()))
            add(all, {.id = unfenced,
                      .hold = ahead ? waits : asks,
                      .text = "unfenced",
                      .flag = ahead ? Blocker::Flag::none : flag,
                      .accepted = s().fence.skipped()});
        if (world().source_runs && world().source_reachable)
            add(all, {.id = old_primary,
                      .hold = ahead ? waits : asks,
                      .text = "it writes",
                      .flag = ahead ? Blocker::Flag::none : flag,
                      .accepted = s().accepts_two_primaries()});
    }

    Blockers gate(GateStep step) {
        using enum BlockerId;
        using enum Blocker::Hold;
        const SwitchWorld& w = world();
        Blockers all;
        if (step == GateStep::preflight || step == GateStep::after_failover) return all;
        if (w.promoted && w.target_runs && !w.followed) add(all, {another_claim, waits, "it is primary"});
        if (step == GateStep::unfence) {
            if (!w.target_runs || w.promoted) add(all, {target_unseen, asks, "it may be no standby"});
            return all;
        }
        if (step == GateStep::promote) add_primary_blockers(all);
        const bool by_hand = s().step() == SwitchStep::promote && !s().fence.begun();
        const bool proves = s().by_positions() && !by_hand &&
                            (s().origin.cause != SwitchCause::requested_failover || s().fence.begun());
        if (w.target_behind && !proves) add(all, {data_at_risk, asks, "it is behind"});
        if (!w.target_runs) add(all, {target_unseen, waits, "it does not respond"});
        if (!w.target_runs && s().holds_primary()) add(all, {not_ready, asks, "it is down"});
        if (step == GateStep::catch_up && w.target_behind) add(all, {not_caught_up, waits, "it catches up"});
        world().proved |= step == GateStep::catch_up && !foremost(all);
        return all;
    }

    SwitchFacts view() {
        const SwitchWorld& w = world();
        const bool serves = w.source_runs && w.source_reachable;
        const auto danger = [this] {
            return Danger{gate(!s().rollback() ? GateStep::promote : GateStep::unfence)};
        };
        // Once the target is followed, it is the place of the service.
        const bool left_well = w.followed ? w.target_runs : serves;
        return {.service = service(),
                .now = now_,
                .gate = [this](GateStep step) { return gate(step); },
                .danger = danger,
                .needs_lock = true,
                .cause_holds = s().origin.requested() || !left_well,
                .repeats_fence = s().fence.begun() && !s().fence.voided && !hook_running_ &&
                                 s().step() == SwitchStep::fence,
                .source_well = left_well,
                .source_failed = !left_well,
                .source_lost = !w.followed && !w.source_reachable,
                .source_claims = serves && !w.followed,
                .source_writes = serves,
                .source_serves = left_well,
                .reversible = is_reversible(),
                .misses_writes = misses_writes(),
                .target_failed = !w.target_runs && !s().holds_primary(),
                .role_arrived = w.followed};
    }

    const SwitchSetup& setup_;
    const Model& model_;
    SwitchState state_;
    bool hook_running_ = state_.hook.has_value();
    bool found_primary_ = false; ///< the hook did, when it acted
    bool is_aborted_ = false;
    Now now_ = at(0s);
};

SwitchModel::SwitchModel(const SwitchSetup& setup) : setup_(setup), model_(world(2)) {
    Service& service = follow_service(model_);
    add_hooks(service, {Step::preflight, Step::prepare, Step::promote, Step::failback, Step::after_failover});
    if (setup.unfence) add_hooks(service, {Step::unfence});
    if (setup.fence == SwitchSetup::Fence::none) return;
    add_hooks(service, {Step::fence});
    service.hooks[Step::fence].required = setup.fence == SwitchSetup::Fence::required;
}

SwitchState SwitchModel::first() const {
    const Service& service = model_.services[0];
    SwitchState state{.world = {.source_reachable = setup_.planned},
                      .running = new_switch(service, setup_.cause, "e1", "east", "west", "a reason",
                                            setup_.needs_approval ? "it needs approval" : "", at(0s))};
    if (setup_.planned) plan_switch(*state.running, service, setup_.positions);
    if (setup_.site_may_return) state.running->source = Switch::Source::lost;
    return Run(*this, std::move(state)).turn();
}

std::vector<SwitchMove> SwitchModel::moves(const SwitchState& from) const {
    std::vector<SwitchMove> all;
    if (!from.running || !from.violation.empty()) return all;
    const auto move = [&](const char* name, Kind kind, bool possible, const auto& event) {
        if (!possible) return;
        Run run(*this, from);
        event(run);
        all.push_back({name, kind, std::move(run).turn()});
    };
    const SwitchWorld& w = from.world;
    const auto change = [&](const char* name, Kind kind, bool possible, bool SwitchWorld::*fact, bool to) {
        move(name, kind, possible && w.*fact != to, [&](Run& run) { run.world().*fact = to; });
    };
    const Switch& s = *from.running;

    // An operator stops the primary if no fence does.
    change("the primary stops", Kind::repair, true, &SwitchWorld::source_runs, false);
    change("the primary starts", Kind::repair, !w.source_fenced, &SwitchWorld::source_runs, true);
    change("an operator undoes the fence, as the page says", Kind::other, s.awaits_promotion() && s.waits(),
           &SwitchWorld::source_fenced, false);
    change("east falls silent", Kind::other, true, &SwitchWorld::source_reachable, false);
    change("east responds", Kind::repair, true, &SwitchWorld::source_reachable, true);
    change("the target fails", Kind::other, true, &SwitchWorld::target_runs, false);
    change("the target recovers", Kind::repair, true, &SwitchWorld::target_runs, true);
    change("the target falls behind", Kind::other, w.source_runs && !w.promoted, &SwitchWorld::target_behind,
           true);
    change("the target catches up", Kind::repair, w.source_runs, &SwitchWorld::target_behind, false);
    change("the last writes arrive after the fence", Kind::other, setup_.site_may_return && !w.source_runs,
           &SwitchWorld::target_behind, false);
    change("the promotion is seen", Kind::progress, w.promoted && w.target_runs, &SwitchWorld::followed,
           true);
    move("the target is promoted late, or by hand", Kind::other, w.target_runs && !w.promoted, [](Run& run) {
        run.world().promoted = true;
        run.world().target_behind = run.world().may_yet_promote = false;
    });
    move("two minutes pass", Kind::progress, !from.hook, [](Run& run) { run.wait(a_while); });
    move("a day passes", Kind::other, s.waits(), [](Run& run) { run.wait(approval_lasts); });
    move("the daemon restarts", Kind::other, !from.hook, [](Run& run) { run.restart(); });
    move("etcd returns", Kind::repair, s.waits_for(Wait::Cause::lock), [](Run& run) { run.get_lock(); });
    move("an operator approves", Kind::approval, s.waits(), [](Run& run) { run.approve(run.needs_risk()); });
    move("an operator accepts two primaries", Kind::other, s.waits(), [](Run& run) { run.approve(true); });
    move("an operator aborts", Kind::other, !from.hook && can_roll_back(s, model_.services[0]),
         [](Run& run) { run.abort(); });
    move("an operator undoes the fence by hand", Kind::repair, s.waits() && !setup_.unfence,
         [](Run& run) { run.undo_by_hand(); });
    if (!from.hook) return all;

    const bool promotes = from.hook->step == Step::promote || from.hook->step == Step::failback;
    move("the hook ends", Kind::progress, true, [&](Run& run) {
        const bool ok = run.act();
        run.end_hook({.ok = ok, .refused = !ok && promotes});
    });
    for (const bool late : {false, true})
        move(late ? "the lock comes late" : "etcd does not respond", Kind::other,
             from.hook->step != Step::preflight,
             [&](Run& run) { run.end_hook({.barred = true, .late = late}); });
    for (const bool acts : {false, true}) {
        const auto breaks_off = [&](Run& run) {
            if (acts) run.act();
            run.world().may_yet_promote |= promotes && !run.world().promoted;
        };
        move(acts ? "the hook fails after its effect" : "the hook fails", Kind::other, true, [&](Run& run) {
            if (acts) run.act();
            run.end_hook({});
        });
        move(acts ? "the hook is lost after its effect" : "the hook is lost", Kind::other, true,
             [&](Run& run) { breaks_off(run), run.end_hook({.lost = true}); });
        move(acts ? "the daemon restarts after the hook's effect" : "the daemon restarts in the hook",
             Kind::other, true, [&](Run& run) { breaks_off(run), run.restart(); });
    }
    return all;
}

} // namespace fairway::policies::test
