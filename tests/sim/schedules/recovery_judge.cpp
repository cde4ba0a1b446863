#include "tests/sim/schedules/recovery_judge.hpp"

#include <algorithm>

namespace fairway::sim::schedules {

namespace {

/// An older fault is not a second one, because status has had the time to notice it.
constexpr Duration detection = 9s;
constexpr Duration probe_interval = 2s, probe_timeout = 2s;

} // namespace

std::string RecoveryJudge::why_not_ready(const std::string& node) const {
    const auto services = ledger_.story.report(node).services;
    return std::ranges::find(services, shop, &policies::ServiceReport::name)->automatic_off;
}

void RecoveryJudge::primary_site_dies() {
    for (const std::string& node : ledger_.members())
        if (why_not_ready(node).empty()) promise_ = {ledger_.now(), ledger_.primary, node};
    if (promise_) ledger_.note(promise_->by + " says that automatic failover is ready");
}

bool RecoveryJudge::writes_resumed() const {
    const auto leads_there = [&](const std::string& node) {
        return ledger_.is_cut(node) || ledger_.story.answers(node, "shop") == ledger_.primary->site();
    };
    return ledger_.primary != promise_->lost && ledger_.primary->takes_writes() &&
           std::ranges::all_of(ledger_.members(), leads_there);
}

void RecoveryJudge::look() {
    if (!promise_) return;
    if (ledger_.disturbed > promise_->loss - detection) return promise_.reset();
    // docs/guarantees.md, "Time to resume writes", without the TTL. After prepare the silent site is probed
    // again: the probe under way times out, and then a new one.
    const Duration hook = ledger_.setup.hooks_take;
    const Duration limit =
        detection + 2 * probe_interval + 2 * hook + (ledger_.setup.prepares ? hook + 2 * probe_timeout : 0s);
    const bool resumed = writes_resumed();
    if (!resumed && ledger_.now() - promise_->loss < limit) return;
    ++ledger_.counts["G6: writes resume in time"];
    if (!resumed)
        ledger_.violated("G6", promise_->by + " said ready, and writes have not resumed after " +
                                   fairway::to_string(limit));
    promise_.reset();
}

std::string RecoveryJudge::unrecovered() const {
    const Database& primary = *ledger_.primary;
    if (!primary.takes_writes()) return "the primary in " + primary.site() + " accepts no writes";
    for (const Database& d : primary.cluster().servers())
        if (&d != &primary && d.facts(ledger_.now()).upstream != primary.address)
            return "the database in " + d.site() + " is no standby of " + primary.site();
    const std::vector<std::string> members = ledger_.members();
    std::map<std::string, std::string> expected{{shop, primary.site()}, {www, answers_.all_sites()}};
    if (ledger_.story.model(members.front()).find_titled(admin)) expected[admin] = primary.site();
    for (const auto& [service, answer] : expected)
        if (answers_.common_answer(service) != answer)
            return "not all nodes answer " + answer + " for " + service;
    if (answers_.common_answer(mail).empty()) return "the nodes differ about " + mail;
    const auto runs_hooks_elsewhere = [&](const Stands& n) {
        return !n.witness && (ledger_.setup.etcd || n.runbook) && !ledger_.retired.contains(n.node) &&
               ledger_.story.world().first_name(n.datacenter) != primary.site();
    };
    if (!ledger_.setup.automatic || std::ranges::none_of(ledger_.story.stands(), runs_hooks_elsewhere))
        return {};
    for (const std::string& node : members)
        if (std::string why = why_not_ready(node); !why.empty()) return node + " is not ready: " + why;
    return {};
}

} // namespace fairway::sim::schedules
