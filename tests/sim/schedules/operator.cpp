// The operator of a trial, who works on any node. No flag that the operator gives excuses a violation.
#include "tests/sim/schedules/trial.hpp"

#include <algorithm>

namespace fairway::sim::schedules {

using policies::Override;

std::optional<std::string> Trial::console(const std::string& preferred) {
    std::vector<std::string> members = ledger_.members();
    if (members.empty()) return std::nullopt;
    return std::ranges::count(members, preferred) > 0 ? preferred : random_.pick(members);
}

bool Trial::command(const std::string& node, const std::string& text,
                    decltype(policies::Command::what) what) {
    const policies::CommandResult result = story_.command(node, std::move(what));
    ledger_.note(text + " on " + node + (result.accepted ? ": " : " is refused: ") + result.message);
    unanswered_ = result.message.find("has not responded. To check") != std::string::npos;
    doubts_address_ = result.message.find("It may have a wrong address") != std::string::npos;
    return result.accepted;
}

/// A hook may begin on another node before the answer is back.
void Trial::order_switch(const std::string& node, const std::string& text,
                         decltype(policies::Command::what) what) {
    const std::optional<Moment> before = std::exchange(hooks_.ordered, story_.now());
    if (!command(node, text, std::move(what)) && !unanswered_ && hooks_.ordered) hooks_.ordered = before;
}

void Trial::switch_or_abort(const Event& e) {
    const auto node = console(e.node);
    if (!node) return;
    disturb();
    if (e.kind == Kind::abort) {
        if (!command(*node, "abort", policies::Abort{switched_service_})) return;
        ++ledger_.counts["G8: an aborted switch stays so"];
        return hooks_.ordered.reset();
    }
    const Configuration& file = files_.at(*node);
    switched_service_ = file.added_service == admin && e.variant % 2 == 0 ? admin : shop;
    const std::string to = file.name_of(site_for({.at_primary = false}));
    order_switch(*node, "switch to " + to, policies::Move{switched_service_, to});
}

void Trial::set_override(const Event& e) {
    const auto node = console(e.node);
    if (!node) return;
    const bool drains = e.kind == Kind::drain;
    const Override::Kind kind = drains ? Override::Kind::drain : Override::Kind::freeze;
    const std::string site = site_for(e), service = drains ? www : e.variant % 4 == 0 ? "" : mail;
    const auto scope_on = [=, this](const std::string& n) {
        return policies::Scope{service, drains ? files_.at(n).name_of(site) : ""};
    };
    const std::string text = std::string(to_string(e.kind)) + " of " + scope_on(*node).to_string();
    const auto release = [drains, this] { drains ? answers_.undrained() : answers_.thawed(); };
    drains ? answers_.drained(site) : answers_.frozen();
    if (!command(*node, text,
                 policies::SetOverride{.scope = scope_on(*node), .reason = "work", .kind = kind}))
        return release();
    if (service.empty()) disturb();
    after(e.lasts, [=, this] {
        release();
        if (const auto n = console(""))
            command(*n, "end of " + text, policies::EndOverride{scope_on(*n), kind});
    });
}

/// Approves what waits. When the schedule is over, it also ends the overrides that are left.
void Trial::visit() {
    next_visit_ = story_.now() + schedule_.setup.operator_visits;
    const auto node = console("");
    if (!node) return;
    const policies::Report report = story_.report(*node);
    for (const policies::ServiceReport& s : report.services) {
        if (!s.running || !s.running->waits()) continue;
        // A node with an empty disk cannot tell a dead primary from a wrong address, so the operator checks
        // it.
        const bool verified = ledger_.disk_lost && doubts_address_ && !ledger_.primary->takes_writes();
        order_switch(*node, "approve " + s.running->id + (verified ? " --accept-unknown" : ""),
                     policies::Approve{.switch_id = s.running->id, .accept_unknown = verified});
    }
    if (!agenda_.empty()) return;
    for (const Override& o : report.overrides)
        command(*node, "end of " + o.id, policies::EndOverride{o.scope, o.kind});
    rejoin_by_hand();
}

/// A rejoin that was still to come may be lost with a disk, or with a node that is removed.
void Trial::rejoin_by_hand() {
    const Database& primary = *ledger_.primary;
    const bool may_be_lost =
        ledger_.disk_lost || std::ranges::any_of(story_.runbook().runs(), [&](const Run& run) {
            return ledger_.retired.contains(run.node);
        });
    if (!may_be_lost || !primary.takes_writes() || story_.now() - last_act_ < 40s) return;
    for (Database& d : primary.cluster().servers()) {
        if (&d == &primary || d.facts(story_.now()).upstream == primary.address) continue;
        ledger_.note("the operator makes " + d.site() + " a standby");
        ++ledger_.counts["recovery: a rejoin by hand after a lost disk or node"];
        d.rejoin();
    }
}

} // namespace fairway::sim::schedules
