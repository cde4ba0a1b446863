// Where the primary is, compared with where clients are sent (L14, L20).
#pragma once

#include "policies/service/service.hpp"

#include <optional>
#include <string>

namespace fairway::policies {

/// Its databases have last reported that they are standbys, and the service needs a primary.
bool has_only_standbys(const ServiceContext& c, EndpointIndex e);

/// An explicit `order` names it first, and Fairway never promotes its database. The service may only read.
bool is_first_choice(const ServiceContext& c, EndpointIndex e);

/// It has only standbys, and the configuration does not ask for that.
bool is_unwanted_standby(const ServiceContext& c, EndpointIndex e);

/// Remembers which datacenters of a service without `follow` have had a primary.
void note_primaries(Turn& t);

/// The first datacenter in which a primary that the service needs responds, whether or not it has an address.
std::optional<EndpointIndex> primary_site(const ServiceContext& c);

/// Where an active/passive service goes first: to `best`, unless that is an unwanted standby and the primary
/// is elsewhere.
EndpointIndex first_place(const ServiceState& s, const ServiceContext& c, EndpointIndex best);

/// The service is placed beside its primary, and that endpoint has never had an address. Nothing has failed
/// there.
bool awaits_first_address(const ServiceState& s, const ServiceContext& c);

/// Why a move to `to` would leave clients with a read-only database. Empty: it would not, as far as is known.
std::string nothing_is_promoted(const ServiceContext& c, EndpointIndex to);

/// A role that keeps clients from writing.
struct RoleFault {
    std::string text;
    EndpointIndex endpoint = 0;
    Instant since{};
    Severity severity = Severity::critical;
};

/// Without `follow`: the served endpoint has only standbys, or none is served because the only other one has.
std::optional<RoleFault> serves_standby(const ServiceState& s, const ServiceContext& c);

/// With `follow`: the followed datacenter has the primary of some of its databases, and only standbys of
/// another.
std::optional<RoleFault> missing_primary(const ServiceState& s, const ServiceContext& c);

} // namespace fairway::policies
