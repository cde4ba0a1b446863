// Policies: which of its fit endpoints a service answers, to whom. The configuration only; the decisions are
// in policies/.
#pragma once

#include "config/time.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace fairway {

using EndpointIndex = std::uint16_t; ///< within its service

/// Active/passive: by priority, or wherever the database's primary is. In a branch it is an order and no
/// more: it latches nothing, and returns by itself.
struct ActivePassive {
    std::vector<EndpointIndex> order; ///< best first; those not named are excluded
    bool follow_primary = false;      ///< of a service's own policy only
    /// The endpoint that `order` names first. Unset: the key is absent.
    std::optional<EndpointIndex> first_choice{};
    bool operator==(const ActivePassive&) const = default;
};
/// One datacenter an answer, drawn by weight.
struct Weighted {
    std::vector<unsigned> weights{}; ///< of a branch, by endpoint; empty: those of the endpoints
    bool operator==(const Weighted&) const = default;
};
/// One datacenter an answer, each as often as the others.
struct RoundRobin {
    bool operator==(const RoundRobin&) const = default;
};
/// Nearest by round-trip time, else by distance.
struct Latency {
    /// Reported samples overrule distance only for a gain above the larger of these two.
    Duration margin_absolute = 10ms;
    double margin_relative = 0.15;
    std::vector<EndpointIndex> datacenters{}; ///< it chooses among these; empty: among all
    bool operator==(const Latency&) const = default;
};
/// One datacenter for each client network, shared out by weight; only the clients of one that leaves move.
struct Sticky {
    std::vector<unsigned> weights{}; ///< as in Weighted
    bool operator==(const Sticky&) const = default;
};
/// Every fit address in one answer.
struct All {
    bool operator==(const All&) const = default;
};

struct Branch;
/// By where the client is: the first branch that matches and has a fit endpoint. Without branches the
/// datacenter in the client's own region, else the nearest by map.
struct Geo {
    std::vector<Branch> branches;
    bool operator==(const Geo& other) const;
};

using Policy = std::variant<ActivePassive, Weighted, RoundRobin, Latency, Geo, Sticky, All>;

/// Which clients a branch is for: each thing that is said must hold, of a list one word; nothing said: all.
struct Whom {
    std::vector<std::string> regions, countries, continents;
    std::vector<std::uint32_t> asns;
    std::optional<std::uint16_t> networks; ///< index into Clients::lists
    bool operator==(const Whom&) const = default;
};
struct Branch {
    Whom whom;
    Policy policy;
    bool strict = false; ///< its clients get no endpoint that `policy` does not include
    bool operator==(const Branch&) const = default;
};
inline bool Geo::operator==(const Geo& other) const { return branches == other.branches; }

/// Calls `f` for the policy and for those of all its branches.
template<class F> void each_policy(const Policy& policy, const F& f) {
    f(policy);
    if (const auto* geo = std::get_if<Geo>(&policy))
        for (const Branch& branch : geo->branches) each_policy(branch.policy, f);
}

/// Calls `f` for each strict branch, however deep it lies.
template<class F> void each_strict_branch(const Policy& policy, const F& f) {
    each_policy(policy, [&](const Policy& p) {
        if (const auto* geo = std::get_if<Geo>(&p))
            for (const Branch& branch : geo->branches)
                if (branch.strict) f(branch);
    });
}

/// Whether `order`, `weights`, `datacenters` and the branches let the policy choose this endpoint.
bool includes(const Policy& policy, EndpointIndex e);

} // namespace fairway
