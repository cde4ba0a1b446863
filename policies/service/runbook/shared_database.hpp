// Services that share a database. It has one followed datacenter and one switch at a time (L15).
#pragma once

#include "policies/service/database.hpp"

namespace fairway::policies {

/// The same moment, as another service sees it.
ServiceContext context_of(const ServiceContext& c, ServiceIndex other);

/// Calls `f` for the service, or for each service of its group, with its endpoint in the datacenter of `e`.
template<class F> void each_in_group(const ServiceContext& c, EndpointIndex e, F f) {
    if (!c.service.group || !c.binding) return f(c, e);
    for (const ServiceIndex other : c.model.groups[*c.service.group].services) {
        const ServiceContext its = context_of(c, other);
        if (const auto there = its.service.endpoint_in(c.service.endpoints[e].datacenter)) f(its, *there);
    }
}

/// Brings a service's part of DatabaseUsers::served up to date with its members.
void note_served(DatabaseUsers& users, ServiceIndex index, const ServiceContext& c);

/// Brings a service's part of the other sets of DatabaseUsers up to date with its state.
void note_state(DatabaseUsers& users, const ServiceState& s, const ServiceContext& c);

/// The first of these services that is one of sharing_database(). Null: none is.
const ServiceState* first_sharer(const ServiceState& s, const ServiceContext& c,
                                 std::span<const ServiceIndex> among);

/// Whether the gate would ask an operator if the failover started now.
bool failover_would_ask(const ServiceState& s, const ServiceContext& c, EndpointIndex to);

/// The service has an outage, and needs no approval for its failover.
bool starts_automatically(const ServiceState& s, const ServiceContext& c);

/// Another service of the same database has a switch, or would move it now without asking anybody.
bool another_moves_it(const ServiceState& s, const ServiceContext& c);

/// Where a service of the same database that sees its primary follows it, as an endpoint of this one (L15).
std::optional<EndpointIndex> followed_by_another(const ServiceState& s, const ServiceContext& c);

/// For a service that follows no primary yet: another service of the database whose primary Fairway has
/// replaced, and the endpoint of this one where that service follows the new primary (L15).
struct Precedent {
    const ServiceState* of = nullptr;
    EndpointIndex primary{};
};
std::optional<Precedent> precedent_for(const ServiceState& s, const ServiceContext& c);

/// The names of the locks in etcd that a hook of the service needs (L28): one for each of the database's
/// targets, so that nodes with different services agree, and those that release f05b147 takes.
std::vector<std::string> lock_names(const ServiceState& s, const ServiceContext& c);

} // namespace fairway::policies
