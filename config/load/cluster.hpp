// The cluster's part in loading.
#pragma once

#include "config/load/binding.hpp"

#include <map>

namespace fairway::load {

void read_cluster(const Node& n, Binding& b); ///< after the node, the datacenters and the references

/// `by_target` says how often a second one name server probes each target.
void review_probes_of_cluster(const Binding& b, const std::map<std::string, double>& by_target);

/// What a cluster means for a service.
void review_cluster(const Binding& b, const Service& s, const Place& place);

} // namespace fairway::load
