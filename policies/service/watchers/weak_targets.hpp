// The alarms about targets that fail without taking their datacenter out of rotation.
#pragma once

#include "policies/service/service.hpp"

namespace fairway::policies {

/// A restart or a deployment of one server takes less time, and pages nobody.
inline constexpr Duration weak_target_pages_after = 10min;

/// Some addresses of an endpoint that is fit are down.
std::optional<Alarm> dead_address_alarm(const ServiceState& s, const ServiceContext& c, EndpointIndex e);

/// Some members of the store are down in a datacenter that works.
std::optional<Alarm> dead_member_alarm(const ServiceState& s, const ServiceContext& c, EndpointIndex e);
/// The application of an endpoint with weight 0 fails, and has worked before.
std::optional<Alarm> idle_failure_alarm(const ServiceState& s, const ServiceContext& c, EndpointIndex e);

/// One alarm for each datacenter that has targets with a high rate of failed probes. It pages
/// for no service that has the alarm `high_error_rate` among those `raised`.
std::vector<Alarm> flaky_target_alarms(const Model& model, std::span<const MemberState> members,
                                       std::span<const ServiceState> services, std::span<const Alarm> raised,
                                       Instant now);

/// One alarm for each datacenter in which a certificate of an application is about to expire.
std::vector<Alarm> certificate_alarms(std::span<const MemberState> members, Instant started, Now now);

/// Names the Galera members of the endpoint that were seen writable, and are read-only.
std::optional<Alarm> read_only_member_alarm(const ServiceState& s, const ServiceContext& c, EndpointIndex e);

} // namespace fairway::policies
