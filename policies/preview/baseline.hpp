// The baseline of a verification: what works under the running configuration, as this name server sees it.
// The daemon makes it, and fairwayctl compares a candidate with it (policies/preview/verification.hpp).
#pragma once

#include "policies/health/readiness.hpp"

#include <functional>
#include <map>
#include <set>

namespace fairway::policies {

class Engine;

/// From the worst to the best. `responds`: it passes, and misses a requirement such as its role.
enum class Condition : std::uint8_t { fails, unreadable, responds, works };

struct TargetCondition {
    Condition condition = Condition::works;
    bool primary = false;
    std::string error{};
};

struct EndpointCondition {
    std::optional<Condition> application{}, stateful{}; ///< unset: the tier has no check
    bool primary = false;

    Condition worst() const;
};

/// Identifies a target with its check and the contents of its files. Empty: it equals no other.
using TargetFingerprint = std::function<std::string(const ProbeSpec&)>;

struct Baseline {
    struct Site {
        EndpointCondition is{};
        bool drained = false; ///< by an override
        bool active = false;  ///< its primary is followed
        std::string routed_host{};
    };
    using Sites = std::map<std::string, Site>; ///< by datacenter

    std::map<std::string, Sites> services{};                ///< by title
    std::map<std::string, TargetCondition> targets{};       ///< by fingerprint
    std::map<std::string, std::set<IpAddress>> addresses{}; ///< by Endpoint::source()
    std::map<std::string, Duration> lags{};                 ///< of the standbys, by address and port
    std::set<std::string> receivers{};                      ///< of alerts, by receiver_id()
};

/// It does not reveal the URL, which may be a secret.
std::string receiver_id(const AlertTarget& target);

/// Slow for large installations: not for the control thread.
Baseline baseline_of(const Engine& engine, const TargetFingerprint& fingerprint, Now now);

/// Applies the engine's rules for endpoints to given conditions of their targets.
class EndpointJudge {
  public:
    /// `targets` is indexed by slot. The model and the binding must outlive this.
    EndpointJudge(const Model& model, const Binding& binding, std::span<const TargetCondition> targets);
    EndpointCondition of(ServiceIndex s, EndpointIndex e) const;

  private:
    const Model& model_;
    const Binding& binding_;
    std::vector<MemberState> members_;
};

} // namespace fairway::policies
