// The commands that alarms offer. None is offered that would be refused.
#pragma once

#include "config/message.hpp"
#include "policies/service/runbook/refusals.hpp"

#include <string>
#include <vector>

namespace fairway::policies {

/// Spells the command. Returns an empty text if it would be refused.
std::string usable_command(const Order& order, const ServiceState& s, const ServiceContext& c);
/// Appends the command, unless it would be refused.
void add_offer(std::vector<Offer>& offers, std::string condition, const Order& order, const ServiceState& s,
               const ServiceContext& c);

/// The next step for a service whose clients fail: the end of an override that keeps them from a working
/// site, or the failover. If several overrides do that, each is offered when the previous one has ended.
std::vector<Offer> ways_out(const ServiceState& s, const ServiceContext& c);

/// An override that keeps something out of rotation whose checks pass. Returns null if there is none.
const Override* needless_exclusion(const ServiceState& s, const ServiceContext& c);
/// The datacenters of healthy endpoints that only their weight of 0 keeps out of rotation.
std::vector<std::string> idle_sites(const ServiceState& s, const ServiceContext& c);

/// The drain of a healthy address of the endpoint; null: there is none.
const Override* drain_of_address(const ServiceState& s, const ServiceContext& c, EndpointIndex e);

} // namespace fairway::policies
