// A database and its operations: switches, rejoins, hooks and locks (L15).
//
// An operation is stored and sent in the record of its *initiator*, the service that supplies its hooks and
// its id. It applies to every service of the database, on every node, so rules find it with the functions
// below. Only the code that advances or stores an operation reads the initiator's fields.
#pragma once

#include "policies/service/service.hpp"

namespace fairway::policies {

/// A hook that still runs, although a reload has ended its operation.
struct DetachedHook {
    std::string switch_id;
    Hook::Step step{};
    std::set<std::string> services; ///< It blocks the services with these titles,
    std::set<std::string> targets;  ///< and those that probe one of these servers.
};

/// Services that are connected by sharing. That relation is not transitive, because one service may probe two
/// databases, so the functions below also compare the two services in question.
struct Database {
    std::set<ServiceIndex> services;
    std::set<ServiceIndex> initiators; ///< These have an operation on some node, or the result of one.
    /// Of the services that follow a primary with the same targets and `database`, this has the first.
    std::set<ServiceIndex> representatives;
    /// The services with `failover.after`, the longest first.
    std::set<std::pair<Duration, ServiceIndex>, std::greater<>> delays;
};

/// The databases of all services. A service that shares nothing has one of its own. The engine owns this.
class Databases {
  public:
    /// Groups the services by their configuration. note() has to follow for each of them.
    void regroup(const Model& model, const Binding& binding);
    /// Takes in the system identifier that the service follows, and whether it has operations.
    void note(const ServiceState& s, const ServiceContext& c);

    const Database& of(ServiceIndex s) const { return all_[number_[s]]; }
    /// Returns null if no service has followed this system.
    const Database* of_system(const std::string& system) const;

    std::vector<DetachedHook> hooks;
    std::vector<HeldLock> locks; ///< The latest poll of etcd has found these.

  private:
    void merge(ServiceIndex a, ServiceIndex b);

    std::vector<Database> all_;
    std::vector<std::size_t> number_; ///< The index is the service.
    std::map<std::string, ServiceIndex> first_of_system_;
};

/// An operation, and who has it. It is valid until the state changes.
template<class T> struct Operation {
    const T* is = nullptr;
    const ServiceState* initiator = nullptr;
    const Assembly::Copy<T>* copy = nullptr; ///< It is null if this node has the operation.
    bool orphaned = false;                   ///< The other node is gone, or has lost the operation.

    explicit operator bool() const { return is != nullptr; }
    const T* operator->() const { return is; }
};

// ---- services

/// Whether they probe the same target, have the same `database`, or follow the same system without being
/// known for clones. A service does not share with itself.
bool share_database(const ServiceState& s, const ServiceContext& c, const ServiceState& other);
/// Whether they follow the same system, and only the positions of their primaries can tell them apart.
bool may_be_clones(const ServiceState& s, const ServiceContext& c, const ServiceState& other);
/// The other services of the database, in the order of the configuration.
std::vector<ServiceIndex> sharing_database(const ServiceState& s, const ServiceContext& c);
/// This service, and then the others of its database that have an operation or the result of one.
std::vector<const ServiceState*> initiators_of(const ServiceState& s, const ServiceContext& c);
/// Whether the switches of this initiator move the service. Only one that follows the primary moves with
/// others.
inline bool moves_with(const ServiceState& s, const ServiceContext& c, const ServiceState& initiator) {
    return initiator.index == s.index || c.service.follows_primary();
}
/// The longest `failover.after` of the services of the database.
Duration failover_delay(const ServiceState& s, const ServiceContext& c);
/// The servers that the stateful checks of an endpoint probe.
std::set<std::string> stateful_targets(const ServiceContext& c, EndpointIndex e);

// ---- operations

/// These two list the operations of this node first, and those of this service before the others.
std::vector<Operation<Switch>> switches_of(const ServiceState& s, const ServiceContext& c);
std::vector<Operation<Rejoin>> rejoins_of(const ServiceState& s, const ServiceContext& c);

/// Returns the first of switches_of() for which the predicate holds, or an empty value.
template<class F> Operation<Switch> find_switch(const ServiceState& s, const ServiceContext& c, F predicate) {
    for (const Operation<Switch>& w : switches_of(s, c))
        if (predicate(w)) return w;
    return {};
}

/// Whether the switch has done anything, or is about to. One that only requests approval has not.
bool is_at_work(const Switch& w);
/// The switch that moves the database, whichever service and node have it.
Operation<Switch> open_switch(const ServiceState& s, const ServiceContext& c);
/// The switch of another service that is at work on this node. No other switch may begin or continue then.
Operation<Switch> rival_switch(const ServiceState& s, const ServiceContext& c);
/// The rejoin whose hook runs on this node, or null.
const Rejoin* running_rejoin(const ServiceState& s, const ServiceContext& c);
/// Returns null if no such hook works on the database.
const DetachedHook* detached_hook(const ServiceContext& c);
/// The lock of the database in etcd, which may have expired, or null.
const HeldLock* lock_of(const ServiceState& s, const ServiceContext& c);

} // namespace fairway::policies
