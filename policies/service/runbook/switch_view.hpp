// How a switch sees the world: whether its reason still holds, what its target is like, and whether the site
// that it leaves still claims to be primary (L15 to L17).
#pragma once

#include "policies/service/service.hpp"

#include <optional>
#include <span>

namespace fairway::policies {

/// The service cannot be moved there any more: the site is excluded, its application is down, or its database
/// fails. Of a cold standby only the copy counts.
bool target_failed(const ServiceState& s, const ServiceContext& c, EndpointIndex to);

/// The followed primary accepts writes, and the application beside it passes.
bool is_serving(const ServiceState& s, const ServiceContext& c);

/// A database there passes, and is neither a primary nor a standby.
bool responds_without_role(const ServiceContext& c, EndpointIndex e);

/// No operator has asked for the switch or approved it, and it does not wait for one.
inline bool by_itself(const Switch& running) {
    return running.origin.operator_name.empty() && !running.waits();
}

/// A switch that is requested now is a planned one: the primary in `from` has not failed. `failover` is the
/// way to leave a datacenter whose application fails at once, so for it the application counts, too.
bool is_planned(const ServiceState& s, const ServiceContext& c, EndpointIndex from, SwitchCause cause);

/// A fence may be tried again much later: after it failed, after an approval, or in a cluster on another
/// node, after a restart, or when the etcd answers again. The primary may be back by then (L17, L28).
bool repeats_fence(const Switch& running, const ServiceState& s, const ServiceContext& c);

/// Returns from when on a probe of this member counts for the next step.
Instant counts_from(const Switch& running, const MemberState& m, const ServiceContext& c);

/// The reason is judged anew before each step, by probes that began after the step before had ended (L15).
bool seen_since_last_step(const Switch& running, const ServiceState& s, const ServiceContext& c);

/// Whether the cause still holds; nullopt while that is not known yet: after a restart, or while the site
/// only answers about us.
std::optional<bool> cause_holds(const Switch& running, const ServiceState& s, const ServiceContext& c,
                                std::span<const SiteClaim> claims);

/// Whether the site that is left still claims to be primary, as far as promoting is concerned; nullopt: it
/// has to be probed once more, because what it answered before the last step proves nothing.
std::optional<bool> source_claims(const Switch& running, const ServiceContext& c, const SiteClaim& site);

SwitchFacts view_of(const Switch& running, const ServiceState& s, const ServiceContext& c,
                    std::span<const SiteClaim> claims);

/// An agent of the latched site requests no traffic. That is no operator's decision (L12).
bool withdrawal_needs_approval(const ServiceState& s, const ServiceContext& c);

SwitchFacts runbook_view(const ServiceState& s, const ServiceContext& c, std::span<const SiteClaim> claims);

} // namespace fairway::policies
