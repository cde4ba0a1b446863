#include "tests/sim/schedules/trial.hpp"

#include <algorithm>

namespace fairway::sim::schedules {

namespace {

/// A node takes a hook over 11 s after it began, so one that is still to come shows in this time.
constexpr Duration stays_quiet_for = 15s;

} // namespace

Trial::Trial(Schedule schedule)
    : schedule_(std::move(schedule)),
      random_(schedule_.seed),
      wanted_{schedule_.setup},
      story_(wanted_.yaml(), wanted_.nodes(), schedule_.setup.etcd ? with_etcd : "", schedule_.seed),
      ledger_(story_, schedule_.setup) {
    const Setup& setup = schedule_.setup;
    for (const Stands& n : setup.nodes) files_.emplace(n.node, wanted_);
    for (const std::string& site : sites_of(setup)) story_.world().database(site).lags(setup.lag);
    Runbook& runbook = story_.runbook();
    using enum Hook::Step;
    for (const Hook::Step s : {prepare, fence, promote, unfence, rejoin})
        runbook.programs[s].takes = setup.hooks_take;
    runbook.verifies = story_.hooks_end_with_process = true;
    runbook.begun = [this](const Run& run) { hook_begun(run); };
    runbook.ended = [this](const Run& run) { hooks_.ended(run); };
    story_.answered = [this](auto& node, auto& service, auto& answer) {
        answers_.answered(node, service, answer);
    };
    at(begins - 1s, [this] { snapshot_ = story_.etcd().backup(); });
    for (const Event& e : schedule_.events)
        e.during ? awaiting_hook_.push_back(e) : at(begins + e.at, [this, &e] { happen(e); });
}

void Trial::play() {
    std::optional<Moment> recovered;
    for (Moment next_check{}; !recovered || story_.now() - *recovered < stays_quiet_for; step()) {
        if (!ledger_.violations.empty()) break;
        if (!agenda_.empty()) recovered.reset();
        if (!agenda_.empty() || story_.now() < next_check) continue;
        next_check = story_.now() + 5s;
        const std::string wrong = recovery_.unrecovered();
        recovered = wrong.empty() ? recovered.value_or(story_.now()) : std::optional<Moment>();
        if (!wrong.empty() && story_.now() - last_act_ > recovers_within) ledger_.violated("recovery", wrong);
    }
    if (const std::string broken = story_.take_problems(); !broken.empty())
        ledger_.violated("invariant", broken);
    if (!ledger_.violations.empty()) return;
    ++ledger_.counts["recovery: all nodes agree and are ready in the end"];
    if (!ledger_.world_failed && !ledger_.cuts.empty())
        ++ledger_.counts["G5: a node is cut off from a healthy primary"];
    if (!ledger_.votes_failed && story_.runbook().runs().empty())
        ++ledger_.counts["G8: no hook and no other answer"];
    if (!ledger_.votes_failed && !ledger_.mail_failed && minority_until_ > Moment{})
        ++ledger_.counts["G8: a minority does not move the majority"];
}

void Trial::step() {
    const bool busy = story_.now() > begins && story_.now() - last_act_ < 30s;
    const Duration tick = !busy ? 1s : awaiting_hook_.empty() ? 250ms : 100ms;
    const Moment next =
        std::min(story_.now() + tick, agenda_.empty() ? Moment::max() : agenda_.begin()->first);
    story_.runs(std::max(next - story_.now(), Duration{}));
    look();
    if (!agenda_.empty() && agenda_.begin()->first <= story_.now()) {
        agenda_.extract(agenda_.begin()).mapped()();
        last_act_ = story_.now();
        story_.runs(0s); // starts the nodes that may run again
        look();
    } else if (story_.now() >= next_visit_) visit();
}

void Trial::look() {
    watch_majority();
    // A node that was cut off waits out its own hold-down before it uses a site as a last resort.
    const auto is_cut = [&](const auto& file) { return ledger_.is_cut(file.first, 45s); };
    story_.compare_answers(!ledger_.votes_failed || std::ranges::none_of(files_, is_cut));
    hooks_.look();
    answers_.look();
    recovery_.look();
}

void Trial::hook_begun(const Run& run) {
    hooks_.begun(run);
    last_act_ = story_.now();
    std::erase_if(awaiting_hook_, [&](Event e) {
        if (e.during != run.step) return false;
        if (e.node.empty()) e.node = run.node;
        after(e.at, [this, e] { happen(e); });
        return true;
    });
}

std::string Trial::site_for(const Event& e) {
    if (e.at_primary) return ledger_.primary->site();
    std::vector<std::string> others = sites_of(schedule_.setup);
    std::erase(others, ledger_.primary->site());
    return random_.pick(others);
}

void Trial::happen(const Event& e) {
    using enum Kind;
    ++ledger_.counts["event: " + std::string(to_string(e.kind))];
    if (e.during && e.kind <= cut_off)
        ++ledger_.counts["event: a node fails during " + std::string(to_string(*e.during))];
    switch (e.kind) {
    case power_loss:
    case disk_loss:
    case stop:
    case etcd_cut: return fail_node(e);
    case cut_off:
    case minority:
    case blind: return cut_node(e);
    case change_check:
    case add_service:
    case rename: return routine(e);
    case add_node: return this->add_node(e);
    case remove_node: return this->remove_node(e);
    case etcd_restore: return restore_etcd(e);
    case planned_switch:
    case abort: return switch_or_abort(e);
    case drain:
    case freeze: return set_override(e);
    case site_loss:
    case site_shutdown: return lose_site(e);
    case site_isolation: return isolate_site(e);
    case database_crash:
    case application_failure:
    case mail_failure: return fail_target(e);
    case standby_stall: return stall_standbys();
    }
}

} // namespace fairway::sim::schedules
