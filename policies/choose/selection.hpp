// Selection: from the endpoints that may be used to the plan that is answered. One file a policy.
//
// Filter, order, choose: who calls has filtered. Each policy says what clients of one class get, so that any
// of them can stand in a branch of another. Ties go to the earlier endpoint in the configuration.
#pragma once

#include "policies/answer_plan.hpp"
#include "policies/cap_cause.hpp"
#include "policies/choose/plan_cache.hpp"

#include <functional>
#include <span>
#include <vector>

namespace fairway::policies {

/// An endpoint as selection sees it.
struct Candidate {
    EndpointIndex endpoint = 0;
    bool fit = false;    ///< false with usable: braked or answered for want of better: ranks behind
    bool usable = false; ///< may be answered at all
    std::vector<IpAddress> addresses; ///< what it would answer
    std::uint32_t weight = 1;
    std::optional<Name> cname{}; ///< answered instead of addresses
    double part = 1;             ///< of its share that it gets: below 1 on its way back (ramp)
    bool degraded = false;       ///< works, and ranks behind those that are whole
    double share = 1;            ///< of its weight, as it asks for itself
    double limit = 1;            ///< the part of any clients that its load leaves it
    double kept = 1;             ///< of its traffic, under a partial drain; `part` includes it
    bool excluded = false;       ///< not even a strict branch without any other may answer it
    bool set_aside = false;      ///< by its tier or a strict branch: it has no share to lose
    bool held_by_group = false;  ///< it would be fit, but another service of its group fails there
    /// Less is better.
    int rank() const { return fit ? int{degraded} : 2; }
    bool answers() const { return !addresses.empty() || cname; }
    bool has(Family family) const; ///< a name has whatever it leads to
};

/// What a selection is made of. `candidates` has one of each endpoint, in the service's order.
struct Selecting {
    const Model& model;
    const Service& service;
    std::span<const Candidate> candidates;
    PlanCache* cache = nullptr; ///< of `model`; null: every class of clients is decided by itself
};

// ---- what clients get from one policy

/// Active/passive: the best in `order`, by rank; nullopt if none is usable.
std::optional<EndpointIndex> best_in_order(const ActivePassive& p, std::span<const Candidate> candidates);

/// The nearest endpoint by `latency`. Without it, the one in the clients' region, else the nearest by map.
Pool nearest(const Latency* latency, const Selecting& g, ClientClassIndex k);

bool matches(const Whom& whom, const ClientClass& clients);

/// In these, a member's `choice` is an EndpointIndex. Empty: nothing usable. `weights` as in Weighted; by
/// weight times share, and what is degraded counts half: it is relieved, and stays warm.
Pool weighted(const std::vector<unsigned>& weights, const Selecting& g);
Pool round_robin(const Selecting& g); ///< whatever the weights, each as often
Pool sticky(const std::vector<unsigned>& weights, const Selecting& g);
Pool all(std::span<const Candidate> candidates);
/// The only member is no_endpoint if a strict branch has nothing to answer.
Pool geo(const Geo& policy, const Selecting& g, ClientClassIndex k);

/// Whether clients of the class belong to a strict branch.
bool is_confined(const Policy& policy, const ClientClass& clients);

/// Takes a candidate out, as if the policy did not have it.
void set_aside(Candidate& c);

/// Which endpoint answers first, were these the candidates.
using Chooser = std::function<std::optional<EndpointIndex>(std::span<const Candidate>)>;

/// Where there is an order: the first keeps what its limit and its ramp leave it, the next has the rest, and
/// so on. The share of a first that cannot be used goes to the next too, or with `lost_share: spread` to all
/// that are fit.
Pool in_turn(const Chooser& first, const Selecting& g);

/// The smallest numbers in the same proportion.
void reduce(Pool& pool);

/// By weight over all that are usable, `weights` by endpoint; nobody beyond its limit.
Pool by_weight(std::vector<double> weights, const Selecting& g);

/// What clients of class `k` get from any policy.
Pool pick(const Policy& policy, const Selecting& g, ClientClassIndex k);

// ---- the plan

/// The plan that answers one endpoint, whatever its state.
AnswerPlan only(const Candidate& c);

/// The plan of a service's policy; `active` is the latched endpoint of an active/passive service.
AnswerPlan select(const Selecting& g, std::optional<EndpointIndex> active);

/// The most that each endpoint gets of the clients of any class.
std::vector<double> most_shares(const AnswerPlan& plan, std::size_t endpoints);

/// The cap that binds an endpoint which gets `most` of the clients of some class, and no more of any.
CapCause cap_of(const Candidate& c, double most, const Service& service);

/// Does what is answered depend on where the client is?
bool topological(const Policy& policy);

/// Is the endpoint ever answered, were it fit? Weight 0, a place outside `order`, and what no branch names
/// count as excluded (L7).
bool named(const Service& service, EndpointIndex e, unsigned weight);

/// Has a half any endpoint with an address of its family? All other services: always.
bool has_family(const Service& service);

/// The share of the answers that each choice of a plan gets, 0 to 1; client classes count alike.
std::vector<double> shares(const AnswerPlan& plan);

/// The same by endpoint, for the plan that select() makes.
std::vector<double> endpoint_shares(const Selecting& g, std::optional<EndpointIndex> active);

std::string to_string(const Policy& policy); ///< as in YAML: "active_passive"

} // namespace fairway::policies
