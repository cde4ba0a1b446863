// The endpoints of a team's service: the servers that have registered, and the limits of its networks. Pure.
#pragma once

#include "config/load/node.hpp"
#include "config/model.hpp"

#include <set>

namespace fairway::load {

/// Gives the service its own `endpoints`, and moves each address of `registered` into the first endpoint
/// whose networks have it. Reports endpoints that the team cannot have.
void prepare_endpoints(const Node& document, const Team& team, const Model& model, Node& service,
                       std::set<IpAddress>& registered, TeamProblems& problems);

/// Gives a stand-in address to each endpoint that waits for servers. Returns whether there was one.
bool fill_vacant_endpoints(Node& service);

/// Reports each address outside the team's networks. It reads the bound service, so a template is covered.
void review_team_addresses(const Team& team, const Model& model, const Service& service,
                           TeamProblems& problems);

} // namespace fairway::load
