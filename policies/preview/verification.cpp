#include "policies/preview/verification.hpp"

#include <algorithm>
#include <iterator>

namespace fairway::policies {

namespace {

/// It is above the longest timeout of a probe.
constexpr Duration longest_stall = 90s;

std::set<MemberSlot> verified_slots(const BoundEndpoint& bound) {
    std::set<MemberSlot> all(bound.load.begin(), bound.load.end());
    for (const auto* tier : {&bound.application, &bound.stateful})
        for (const BoundCheck& check : *tier) all.insert(check.members.begin(), check.members.end());
    return all;
}

bool is_push_target(const ProbeSpec& spec) { return std::holds_alternative<PushCheck>(spec.check->kind); }

/// Empty: it meets all. A lag that is derived from positions needs their history, which only the daemon has.
std::string missed_by_candidate(const ProbeSpec& spec, const Facts& facts, const Baseline& baseline) {
    const Requirements& wanted = spec.check->requirements;
    if (wanted.role && facts.role != wanted.role)
        return wanted.role == Role::primary ? "it is not a primary" : "it is not a standby";
    if (wanted.quorum && facts.quorum == false) return "it has no quorum";
    Duration lag = facts.lag.value_or(0s);
    if (const auto known = baseline.lags.find(spec.target_text());
        known != baseline.lags.end() && facts.position)
        lag = std::max(lag, known->second);
    if (wanted.max_lag && lag > *wanted.max_lag) return "its lag of " + brief(lag) + " exceeds max_lag";
    return {};
}

TargetCondition probed_condition(const ProbeSpec& spec, const Observation& seen, const Baseline& baseline) {
    using enum Condition;
    const bool is_reference = spec.datacenter.empty();
    if (is_reference && seen.answered()) return {};
    if (seen.outcome == Outcome::fail || seen.outcome == Outcome::unknown)
        return {seen.outcome == Outcome::fail ? fails : unreadable, false,
                reason_with_id(seen.reason, seen.detail)};
    const std::string missed = missed_by_candidate(spec, *seen.facts, baseline);
    return {missed.empty() ? works : responds, seen.facts->role == Role::primary, missed};
}

/// Each tier counts by itself, because a standby's application has to work although its database misses
/// `role: primary`. A tier that gets its first check is compared with the other one.
bool is_regression(const EndpointCondition& before, const EndpointCondition& after) {
    const auto worsens = [&](std::optional<Condition> EndpointCondition::*tier) {
        const Condition was = (before.*tier).value_or(before.worst());
        return was >= Condition::responds && (after.*tier).value_or(Condition::works) < was;
    };
    return worsens(&EndpointCondition::application) || worsens(&EndpointCondition::stateful);
}

} // namespace

std::set<std::string> unresolved_aliases(const Model& candidate, const Baseline& baseline) {
    std::set<std::string> names;
    for (const Service& service : candidate.services)
        for (const Endpoint& e : service.endpoints)
            if (e.alias && !baseline.addresses.contains(e.source())) names.insert(e.source());
    return names;
}

Verification::Verification(Model candidate, Baseline baseline, const TargetFingerprint& fingerprint)
    : model_(std::move(candidate)), baseline_(std::move(baseline)) {
    for (ServiceIndex s = 0; s < model_.services.size(); ++s)
        for (EndpointIndex e = 0; e < model_.services[s].endpoints.size(); ++e) borrow_addresses(s, e);
    binding_ = bind(model_);
    targets_.resize(binding_.probes.size());
    for (MemberSlot slot = 0; slot < targets_.size(); ++slot) {
        const auto known = baseline_.targets.find(fingerprint(spec(slot)));
        if (known == baseline_.targets.end()) changed_.insert(slot);
        else targets_[slot] = known->second;
    }
    for (ServiceIndex s = 0; s < model_.services.size(); ++s)
        for (EndpointIndex e = 0; e < model_.services[s].endpoints.size(); ++e) select_targets(s, e);
    for (const MemberSlot slot : binding_.references)
        if (changed_.contains(slot)) pending_.insert(slot);
}

/// A change of `families` changes the title, and not the service.
const Baseline::Sites& Verification::running_sites(ServiceIndex s) const {
    static const Baseline::Sites none;
    const Service& service = model_.services[s];
    const auto other = service.family ? std::nullopt : std::optional(Family::v4);
    auto found = baseline_.services.find(service.title());
    if (found == baseline_.services.end() && service.family != Family::v6)
        found = baseline_.services.find(Title{service.name, other}.to_string());
    return found == baseline_.services.end() ? none : found->second;
}

const Baseline::Site* Verification::running_site(ServiceIndex s, EndpointIndex e) const {
    const Baseline::Sites& sites = running_sites(s);
    const auto found = sites.find(model_.datacenter_of(model_.services[s], e).name);
    return found == sites.end() ? nullptr : &found->second;
}

void Verification::borrow_addresses(ServiceIndex s, EndpointIndex e) {
    Service& service = model_.services[s];
    Endpoint& endpoint = service.endpoints[e];
    const auto known = baseline_.addresses.find(endpoint.source());
    if (!endpoint.borrows() || known == baseline_.addresses.end()) return;
    for (const IpAddress& address : known->second)
        if (!service.family || address.family == service.family) endpoint.addresses.push_back(address);
    if (const auto* site = running_site(s, e); site && endpoint.requested_weight)
        endpoint.routed_host = site->routed_host;
    if (!endpoint.addresses.empty()) return;
    // It has only addresses of the other family.
    endpoint.alias.reset();
    endpoint.object.reset();
}

/// A `push` check is assumed to report what the service needs.
void Verification::select_targets(ServiceIndex s, EndpointIndex e) {
    if (!why_unverified(s, e).empty()) return;
    const BoundEndpoint& bound = binding_.services[s][e];
    for (const MemberSlot slot : verified_slots(bound))
        if (changed_.contains(slot) && !is_push_target(spec(slot))) pending_.insert(slot);
    for (const auto* tier : {&bound.application, &bound.stateful})
        for (const BoundCheck& check : *tier)
            for (const MemberSlot slot : check.members)
                if (changed_.contains(slot) && is_push_target(spec(slot)) && !check.should_pass)
                    targets_[slot].condition = Condition::fails;
}

bool Verification::is_cold_standby(ServiceIndex s, EndpointIndex e) const {
    const Service& service = model_.services[s];
    if (!service.has_cold_standbys()) return false;
    for (const auto& [datacenter, site] : running_sites(s))
        if (const auto active = model_.endpoint_in(service, datacenter); active && site.active)
            return active != e;
    const auto* policy = std::get_if<ActivePassive>(&service.policy);
    return policy && !policy->order.empty() && policy->order.front() != e;
}

std::string Verification::why_unverified(ServiceIndex s, EndpointIndex e) const {
    const Endpoint& endpoint = model_.services[s].endpoints[e];
    if (const auto* site = running_site(s, e); site && site->drained) return "the endpoint is drained";
    if (endpoint.weight == 0) return "the endpoint is drained by its weight of 0";
    if (is_cold_standby(s, e)) return "the endpoint is a cold standby";
    if (endpoint.object && endpoint.addresses.empty()) return "the daemon knows no address of the object";
    return {};
}

void Verification::observe(const Observation& seen) {
    const MemberSlot slot = seen.member;
    if (!pending_.contains(slot)) return;
    if (progress_ == Instant{} || seen.reason != Reason::local_limit) progress_ = seen.ended;
    if (seen.reason == Reason::local_limit) {
        // It is tried again, and gets its turn when other probes have ended.
        if (seen.ended - progress_ < longest_stall) return;
        starved_.insert(slot);
        pending_.erase(slot);
        return;
    }
    probed_[probe_id(spec(slot))] = seen;
    targets_[slot] = probed_condition(spec(slot), seen, baseline_);
    const unsigned results = ++results_[slot];
    if (targets_[slot].condition == Condition::works ||
        results >= std::max(spec(slot).check->timing.fall, 2U))
        pending_.erase(slot);
}

VerificationResult::Finding Verification::finding(ServiceIndex s, EndpointIndex e,
                                                  std::optional<MemberSlot> slot, std::string error) const {
    const Service& service = model_.services[s];
    return {.service = service.title(),
            .datacenter = model_.datacenter_of(service, e).name,
            .check = slot ? spec(*slot).check->name : "",
            .target = slot ? spec(*slot).target_text() : service.endpoints[e].source(),
            .error = std::move(error)};
}

Verification::Findings Verification::unverified(ServiceIndex s, EndpointIndex e) const {
    const std::string why = why_unverified(s, e);
    const Endpoint& endpoint = model_.services[s].endpoints[e];
    Findings all;
    if (endpoint.object && endpoint.addresses.empty()) all.push_back(finding(s, e, std::nullopt, why));
    for (const MemberSlot slot : verified_slots(binding_.services[s][e]))
        if (starved_.contains(slot))
            all.push_back(finding(s, e, slot, "fairwayctl lacks the resources to probe it"));
        else if (changed_.contains(slot) && (!why.empty() || is_push_target(spec(slot))))
            all.push_back(finding(s, e, slot, why.empty() ? "a push check cannot be probed" : why));
    return all;
}

Verification::Findings Verification::programs_passed(ServiceIndex s, EndpointIndex e) const {
    Findings all;
    for (const MemberSlot slot : verified_slots(binding_.services[s][e]))
        if (std::holds_alternative<ExecCheck>(spec(slot).check->kind) && results_.contains(slot) &&
            targets_[slot].condition >= Condition::responds)
            all.push_back(
                finding(s, e, slot, "the program has passed, but outside the sandbox of the daemon's unit"));
    return all;
}

/// `decisive`: they reject the candidate, so there is at least one. Unchanged targets are to blame if only
/// the rule that combines them has changed.
Verification::Findings Verification::faults(ServiceIndex s, EndpointIndex e, bool decisive) const {
    const Endpoint& endpoint = model_.services[s].endpoints[e];
    if (endpoint.alias && endpoint.addresses.empty())
        return {finding(s, e, std::nullopt, "the name cannot be resolved")};
    const Condition enough = decisive || !running_site(s, e) ? Condition::works : Condition::responds;
    Findings probed, unchanged;
    for (const MemberSlot slot : verified_slots(binding_.services[s][e])) {
        if (targets_[slot].condition >= enough) continue;
        if (results_.contains(slot)) probed.push_back(finding(s, e, slot, targets_[slot].error));
        else if (!changed_.contains(slot)) unchanged.push_back(finding(s, e, slot, targets_[slot].error));
    }
    if (!probed.empty() || !decisive) return probed;
    if (!unchanged.empty()) return unchanged;
    return {finding(s, e, std::nullopt, endpoint.vacant ? "there is none" : "a check under `not` passes")};
}

/// A wrong address may be that of another healthy database. The service then has no primary, or two.
Verification::Findings Verification::changed_roles(ServiceIndex s,
                                                   std::span<const EndpointCondition> after) const {
    const auto was_primary = [](const auto& site) { return site.second.is.primary; };
    if (!model_.services[s].follows_primary() || std::ranges::count_if(running_sites(s), was_primary) != 1 ||
        std::ranges::count(after, true, &EndpointCondition::primary) == 1)
        return {};
    Findings all;
    for (EndpointIndex e = 0; e < after.size(); ++e) {
        const Baseline::Site* site = running_site(s, e);
        if (!site || site->is.stateful < Condition::responds || site->is.primary == after[e].primary ||
            !unverified(s, e).empty())
            continue;
        const char* error =
            after[e].primary ? "the service would have two primaries" : "the service would have no primary";
        for (const MemberSlot slot : verified_slots(binding_.services[s][e]))
            if (reports_of(spec(slot).check->kind).role) all.push_back(finding(s, e, slot, error));
    }
    return all;
}

void Verification::judge_service(ServiceIndex s, const EndpointJudge& judge,
                                 VerificationResult& result) const {
    std::vector<EndpointCondition> after;
    for (EndpointIndex e = 0; e < binding_.services[s].size(); ++e) after.push_back(judge.of(s, e));
    // New endpoints that replace all working ones, as in a renamed datacenter, have to work.
    const auto worked = [](const auto& site) { return site.second.is.worst() == Condition::works; };
    const bool goes_down = std::ranges::any_of(running_sites(s), worked) &&
                           std::ranges::count(after, Condition::works, &EndpointCondition::worst) == 0;
    const auto is_changed = [&](MemberSlot slot) { return changed_.contains(slot); };
    const std::size_t earlier_failures = result.failures.size();
    for (EndpointIndex e = 0; e < after.size(); ++e) {
        if (std::ranges::any_of(verified_slots(binding_.services[s][e]), is_changed))
            result.changed_services.insert(model_.services[s].title());
        std::ranges::move(unverified(s, e), std::back_inserter(result.unverified));
        std::ranges::move(programs_passed(s, e), std::back_inserter(result.unverified));
        if (!why_unverified(s, e).empty()) continue;
        const Baseline::Site* site = running_site(s, e);
        const bool decisive = site ? is_regression(site->is, after[e]) : goes_down;
        std::ranges::move(faults(s, e, decisive),
                          std::back_inserter(decisive ? result.failures : result.warnings));
    }
    if (result.failures.size() == earlier_failures)
        std::ranges::move(changed_roles(s, after), std::back_inserter(result.failures));
}

VerificationResult Verification::result() const {
    VerificationResult result;
    const EndpointJudge judge(model_, binding_, targets_);
    for (ServiceIndex s = 0; s < model_.services.size(); ++s) judge_service(s, judge, result);
    for (const MemberSlot slot : binding_.references)
        if (changed_.contains(slot) && targets_[slot].condition != Condition::works)
            result.warnings.push_back({.check = spec(slot).check->name,
                                       .target = spec(slot).target_text(),
                                       .error = targets_[slot].error});
    return result;
}

} // namespace fairway::policies
