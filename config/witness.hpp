// Whether this node is a witness, which serves no zones.
#pragma once

#include "config/cluster.hpp"

namespace fairway {

inline bool is_witness(const Cluster& cluster) { return cluster && cluster.nodes[cluster.self].witness; }

} // namespace fairway
