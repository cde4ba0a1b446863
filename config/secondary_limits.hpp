// What the secondary name servers of a zone cannot follow, for check-config and check-delegation.
#pragma once

#include "config/model.hpp"

#include <span>
#include <string>

namespace fairway {

/// For a tool that sees only the zone's name servers, and not its configuration.
inline constexpr const char* secondary_limits_in_general =
    "A secondary follows the primary database, failovers of `active_passive` services and drains. It does "
    "not "
    "follow other health checks, weights, or where a client is";

/// For each zone, sentences that name the services; empty if the zone has no `transfer`, or secondaries miss
/// nothing. `patterns` stand for the services that Kubernetes objects may add.
std::vector<std::string> secondary_limits(const Model& model, std::span<const Service> patterns = {});

} // namespace fairway
