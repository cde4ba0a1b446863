#include "tests/sim/schedules/hook_judge.hpp"

#include <algorithm>

namespace fairway::sim::schedules {

namespace {

/// A hook may begin 3 s after its reason was judged, by probes that are 2 s apart (L28).
constexpr Duration reason_outlasts = 5s;
/// An application counts as recovered after three probes, and until then a switch may still prepare.
constexpr Duration recovery_is_known = 15s;
/// A node has stored the result of a hook and sent it to the others within this time.
constexpr Duration result_is_told = 200ms;

} // namespace

bool HookJudge::primary_is_seen_well() const {
    World& world = ledger_.story.world();
    const Database& primary = *ledger_.primary;
    if (!primary.takes_writes() ||
        !world.works(world.target(target_in(primary.site(), web_port)), ledger_.now()))
        return false;
    const auto receives = [&](const Database& d) {
        return d.facts(ledger_.now()).upstream == primary.address;
    };
    const auto sees = [&](const Stands& n) {
        const std::string& site = world.first_name(n.datacenter);
        return site != primary.site() && world.connected(site, primary.site()) &&
               ledger_.story.running_since(n.node) && !ledger_.is_cut(n.node);
    };
    return std::ranges::any_of(primary.cluster().servers(), receives) ||
           std::ranges::any_of(ledger_.story.stands(), sees);
}

void HookJudge::look() {
    const bool untold = confirmed_ && ledger_.now() - *confirmed_->ended < result_is_told;
    if (untold && (!ledger_.story.running_since(confirmed_->node) || ledger_.is_cut(confirmed_->node)))
        confirmed_.reset();
    if (!primary_is_seen_well()) well_since_.reset();
    else if (!well_since_) well_since_ = ledger_.now();
}

void HookJudge::begun(const Run& run) {
    const std::string what = std::string(to_string(run.step)) + " " + run.from + ">" + run.to + " of " +
                             run.id + " on " + run.node;
    ledger_.note(what + (run.no_loss ? " (planned)" : ""));
    ++ledger_.counts["G3: a hook runs alone"];
    for (const Run& other : ledger_.story.runbook().runs())
        if (&other != &run && !other.ended)
            ledger_.violated("G3", what + " begins beside " + std::string(to_string(other.step)) + " on " +
                                       other.node);
    run.step == Hook::Step::rejoin ? judge_rejoin(run, what) : judge_step(run, what);
}

void HookJudge::judge_step(const Run& run, const std::string& what) {
    ++ledger_.counts["G8: a hook has a cause"];
    if (run.from != ledger_.primary->site()) {
        // A promotion whose result is not known is run again, because the hook may not have completed.
        const bool repeats = run.step == Hook::Step::promote && run.to == ledger_.primary->site();
        const bool knows =
            confirmed_ && ledger_.now() - *confirmed_->ended > reason_outlasts && !ledger_.is_cut(run.node);
        if (!repeats || knows) ledger_.violated("G8", what + " belongs to a switch that is finished");
        return;
    }
    if (ordered || run.step == Hook::Step::unfence) return;
    if (run.no_loss) return ledger_.violated("G8", what + " is planned, and no operator's order is open");
    const Duration well = ledger_.now() - well_since_.value_or(ledger_.now());
    if (run.step == Hook::Step::fence) {
        ++ledger_.counts["G5: an automatic fence meets a failed primary"];
        if (well > reason_outlasts) ledger_.violated("G5", what + " meets a healthy primary");
    } else if (well > recovery_is_known) ledger_.violated("G8", what + " has no cause");
}

void HookJudge::judge_rejoin(const Run& run, const std::string& what) {
    ++ledger_.counts["G8: a rejoin is still needed"];
    const auto done = rejoined_.find(run.from);
    if (run.from == ledger_.primary->site()) ledger_.violated("G8", what + " rewinds the primary");
    else if (done != rejoined_.end() && ledger_.now() - done->second > reason_outlasts)
        ledger_.violated("G8", what + " repeats one that has succeeded");
}

void HookJudge::ended(const Run& run) {
    if (run.interrupted || !run.ok)
        ledger_.note(std::string(to_string(run.step)) + " on " + run.node +
                     (!run.interrupted ? " fails"
                      : run.ok         ? " is interrupted after its effect"
                                       : " is interrupted"));
    const auto& promotions = ledger_.story.runbook().promotions();
    for (; promotions_ < promotions.size(); ++promotions_) judge_promotion(promotions[promotions_]);
    // Nobody may know the result of a hook whose node is lost.
    const bool known = run.ok && !run.interrupted && !ledger_.is_cut(run.node);
    if (known && run.step == Hook::Step::promote && !confirmed_) confirmed_ = run;
    if (known && run.step == Hook::Step::rejoin) rejoined_.try_emplace(run.from, ledger_.now());
    if (known && run.step == Hook::Step::unfence && ordered < run.begun) {
        ++ledger_.counts["G1: a switch is rolled back"];
        ordered.reset();
    }
    look();
}

void HookJudge::judge_promotion(const Promotion& p) {
    const Database& old = *ledger_.primary;
    ++ledger_.counts["G3: a promotion follows a fence"];
    if (old.role() == Role::primary && old.state() != Database::State::stopped)
        ledger_.violated("G3", p.run.to + " is promoted while " + old.site() + " may accept writes");
    if (p.run.no_loss || !ledger_.world_failed) {
        ++ledger_.counts["G1: a planned switch loses nothing"];
        if (p.lost > 0s)
            ledger_.violated("G1", p.run.id + " has lost " + fairway::to_string(p.lost) + " of writes");
    }
    ledger_.primary = &ledger_.story.world().database(p.run.to);
    rejoined_.erase(p.run.to);
    confirmed_.reset();
    well_since_.reset();
    ordered.reset();
}

} // namespace fairway::sim::schedules
