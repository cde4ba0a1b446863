#include "tests/sim/swarm/exceptions.hpp"

namespace fairway::sim::swarm {

std::span<const Exception> exceptions() {
    using enum Excuse;
    // clang-format off
    static constexpr Exception all[] = {
        {repeated_hook, "Restart", "internals/rules.md", "Hooks run one at a time but not exactly once, so they must be idempotent."},
        {drill_ends, "Restart", "drills.md", "or the configuration is reloaded."},
        {lag_forgotten, "Restart", "internals/rules.md", "If the standby is behind the oldest sample, as after a restart, the lag is unknown."},

        {borrowed_family, "Preview", "configuration.md", "comes from the next datacenter."},
        {empty_family, "Preview", "configuration.md", "If it has no healthy address of a family, that answer is empty"},
        {unhealthy_share, "Preview", "traffic.md", "Fairway first determines which endpoints are eligible, that is, healthy and not drained."},
        {adjusted_share, "Preview", "traffic.md", "## What changes a share"},
        {frozen_share, "Preview", "walkthrough.md", "The published answers stay as they are, through failures, reloads and restarts."},
        {kept_share, "Preview", "traffic.md", "If no other datacenter is healthy, it keeps all its traffic."},
        {least_lag, "Preview", "internals/rules.md", "Without synchronous replication the least lag wins, and then the configured order."},

        {ordered_move, "No needless move", "internals/rules.md", "`switch` and `failback` are switchovers while the primary is healthy"},
        {override_move, "No needless move", "internals/rules.md", "An endpoint is eligible if its application is healthy, its requirements are met, and no override excludes it."},
        {group_move, "No needless move", "traffic.md", "The `active_passive` services of a group are always served from the same datacenter."},
        {shared_database, "No needless move", "internals/rules.md", "fails over with it, even if it is configured to need approval"},
        {drill_move, "No needless move", "drills.md", "Fairway continues to probe east, but treats every probe as a timeout."},
        {majority_move, "No needless move", "internals/rules.md", "A latch has a sequence number that grows with each move, and the higher number wins."},

        {frozen, "No needless outage", "walkthrough.md", "The published answers stay as they are, through failures, reloads and restarts."},
        {forced_up, "No needless outage", "walkthrough.md", "Treated as healthy, regardless of its checks."},
        {excluded, "No needless outage", "internals/rules.md", "`on_all_down` selects among those that no override excludes."},
        {weightless, "No needless outage", "traffic.md", "With 0 it is never chosen, even if all others are down."},
        {strict_branch, "No needless outage", "traffic.md", "If none of them is healthy, they stay in rotation"},
        {follows_primary, "No needless outage", "internals/rules.md", "Without a primary the answer stays"},
        {approval, "No needless outage", "configuration.md", "whether the service fails over automatically, or waits for `fairwayctl approve`."},
        {hooks_run, "No needless outage", "internals/rules.md", "No hook starts while its step has a blocker that no operator has accepted."},
        {brake, "No needless outage", "internals/rules.md", "failing ones fill the remaining places"},
        {group_held, "No needless outage", "traffic.md", "If no datacenter is eligible for all services, none fails over"},
        {self_doubt, "No needless outage", "internals/rules.md", "when most targets time out at once, Fairway suspects its own network and marks nothing down."},
        {unchecked, "No needless outage", "configuration.md", "It is returned as long as its endpoint is in rotation."},
        {probe_error, "No needless outage", "internals/rules.md", "Missing information changes nothing."},
        {never_passed, "No needless outage", "internals/rules.md", "After a reload that changes the checks, the old answer stays until one of the new checks has passed"},
        {no_address, "No needless outage", "internals/rules.md", "the service is placed beside that primary, and answers SERVFAIL until the endpoint has an address."},
        {forced_out, "No needless outage", "guarantees.md", "An operator has forced the whole service out of rotation."},
        {abstains, "No needless outage", "internals/rules.md", "A node that cannot know abstains."},
        {last_votes, "No needless outage", "internals/rules.md", "After an orderly shutdown, its last votes count toward the verdict for 60 s."},

        {failed_hook, "Fenced", "guarantees.md", "A hook has failed, other than a fence that has stopped the primary and can be undone."},
        {dead_target, "Fenced", "guarantees.md", "The target's database is down or cannot be read."},
        {no_runner, "Fenced", "guarantees.md", "No name server may run hooks."},
        {irreversible_loss, "Fenced", "guarantees.md", "The fence cannot be undone, the machine has not just been switched off, and a promotion could lose more than the switch may"},
        {unknown_site, "Fenced", "guarantees.md", "or a third datacenter may have a primary."},
        {ordered_stop, "Fenced", "guarantees.md", "An operator has excluded the target, has ended the switch with `--force`, or has frozen the service and the switch has needed an operator."},

        {unlinked_node, "G4", "guarantees.md", "A node outside the old primary's datacenter reaches no other node and no etcd."},
        {acts_alone, "G4", "guarantees.md", "A node with `no_quorum: act` is isolated."},
    };
    // clang-format on
    return all;
}

std::string title_of(const Exception& e) {
    return "exception to " + std::string(e.judge) + ": " + std::string(e.quote);
}

} // namespace fairway::sim::swarm
