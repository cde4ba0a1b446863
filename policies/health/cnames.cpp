#include "policies/health/cnames.hpp"

#include "config/probe_spec.hpp"
#include "config/text.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// Results that arrive within this time belong to one round of lookups.
constexpr Duration same_round = 1s;

/// In the form of Name::to_string(); empty if the target is an address.
template<class Host> std::string host_name_of(const Host& host) {
    const auto* name = std::get_if<std::string>(&host);
    if (!name) return {};
    return lower_case(std::string_view(*name).substr(0, name->size() - name->ends_with('.')));
}

std::string cname_of(const Endpoint& e) { return e.cname ? lower_case(e.cname->to_string()) : ""; }

bool probes_cname(const Service& service, const Endpoint& e) {
    const auto is_cname = [&](const Target& t) { return host_name_of(t.host) == cname_of(e); };
    return e.cname && is_checked(service, e) && std::ranges::any_of(e.targets, [&](const auto& of) {
               return std::ranges::any_of(of.second, is_cname);
           });
}

} // namespace

void Cnames::adopt(const Model& model, std::span<const AliasRecord> stored) {
    auto before = std::exchange(names_, {});
    for (const AliasRecord& r : stored)
        if (r.service.empty()) before[r.name].addresses = r.addresses;
    uses_.clear();
    for (const Service& service : model.services)
        for (const Endpoint& e : service.endpoints) {
            if (!probes_cname(service, e)) continue;
            Use& use = uses_.emplace_back(
                Use{service.title(), model.datacenters[e.datacenter].name, cname_of(e), {}});
            for (const Endpoint& other : service.endpoints) {
                if (&other != &e) use.others.push_back(cname_of(other));
                if (other.cname) names_.try_emplace(cname_of(other), before[cname_of(other)]);
            }
        }
    note({});
}

bool Cnames::note(std::span<const NameObservation> seen) {
    bool changed = false;
    for (const NameObservation& n : seen) {
        const auto found = names_.find(n.name);
        if (found == names_.end()) continue;
        Lookups& known = found->second;
        const bool failed = n.addresses.empty();
        if (failed && n.v4 && n.v6) known.denied_since = known.denied_since.value_or(n.at);
        else if (!failed) known.denied_since.reset(); // a timeout does not bring a deleted name back
        if (!known.denied_since) known.not_denied = n.at;
        if (failed && known.failures == 0) known.failing_since = n.at;
        known.failures = failed ? known.failures + 1 : 0;
        known.error = !failed ? "" : n.error.empty() ? "it has no address" : n.error;
        if (!failed) changed |= std::exchange(known.addresses, n.addresses) != n.addresses;
    }
    deleted_.clear();
    for (const Use& use : uses_)
        if (is_deleted(use)) deleted_.insert(use.name);
    return changed;
}

bool Cnames::is_deleted(const Use& use) const {
    const auto since = names_.at(use.name).denied_since;
    return since && std::ranges::any_of(use.others, [&](const std::string& name) {
               if (name.empty()) return true;
               const Lookups& other = names_.at(name);
               return !other.denied_since && other.not_denied && *other.not_denied + same_round >= *since;
           });
}

std::optional<Observation> Cnames::failure(const ProbeSpec& spec, const Observation& seen) const {
    if (deleted_.empty() || seen.outcome == Outcome::fail) return std::nullopt;
    const std::string name = host_name_of(spec.target);
    if (!deleted_.contains(name)) return std::nullopt;
    return Observation{.member = seen.member,
                       .outcome = Outcome::fail,
                       .reason = Reason::resolve_failure,
                       .detail = "the name does not exist, or has no address",
                       .begun = seen.begun,
                       .ended = seen.ended,
                       .perhaps_ours = spec.stateful, // the database may still be the primary
                       .addresses = seen.addresses};
}

std::vector<IpAddress> Cnames::last_addresses(const ProbeSpec& spec) const {
    const auto found = names_.empty() ? names_.end() : names_.find(host_name_of(spec.target));
    return found == names_.end() ? std::vector<IpAddress>() : found->second.addresses;
}

std::vector<std::string> Cnames::names() const {
    std::vector<std::string> all;
    for (const auto& [name, known] : names_) all.push_back(name);
    return all;
}

std::vector<AliasRecord> Cnames::records() const {
    std::vector<AliasRecord> all;
    for (const auto& [name, known] : names_)
        if (!known.addresses.empty()) all.push_back({.name = name, .addresses = known.addresses});
    return all;
}

std::vector<Alarm> Cnames::alarms() const {
    std::vector<Alarm> all;
    for (const Use& use : uses_) {
        const Lookups& known = names_.at(use.name);
        if (known.failures < 2 || deleted_.contains(use.name)) continue; // that fails its checks
        std::string text = use.name + " cannot be resolved: " + known.error;
        if (!known.addresses.empty()) text += ". Fairway probes its last addresses";
        all.push_back(make_alarm(AlarmId::cname, text, known.failing_since, use.service, use.datacenter));
    }
    return all;
}

} // namespace fairway::policies
