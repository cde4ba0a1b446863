// Services that share a database. It has one followed datacenter and one switch at a time (L15).
#pragma once

#include "policies/service/database/database.hpp"

namespace fairway::policies {

/// Brings a service's part of DatabaseUsers::served up to date with its members.
void note_served(DatabaseUsers& users, ServiceIndex index, const ServiceContext& c);

/// Brings a service's part of the other sets of DatabaseUsers up to date with its state.
void note_state(DatabaseUsers& users, const ServiceState& s, const ServiceContext& c);

/// The first of these services that is one of sharing_database(). Null: none is.
const ServiceState* first_sharer(const ServiceState& s, const ServiceContext& c,
                                 std::span<const ServiceIndex> among);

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
/// targets, so that nodes with different services agree, and one for each of its services.
std::vector<std::string> lock_names(const ServiceState& s, const ServiceContext& c);

} // namespace fairway::policies
