// The section `teams` of the configuration.
#pragma once

#include "config/load/binding.hpp"

namespace fairway::load {

class JoinRules;

/// Call it before the services are read, because they get the team of their name.
void read_teams(const Mapping& file, Binding& b);

/// Notes the policies that teams can choose, so that the classes of clients serve them. What is wrong with a
/// template is reported when a service uses it, so the caller discards the problems.
void note_team_policies(Binding& b);

/// Checks the teams against the zones, the cluster, the templates and the rules of Kubernetes.
void review_teams(const Mapping& file, const JoinRules& rules, Binding& b);

} // namespace fairway::load
