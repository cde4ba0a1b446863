// Warnings about what a configuration cannot see, although it works in a first test.
#pragma once

#include "config/load/binding.hpp"

namespace fairway::load {

/// Warns of the first `latency` service that would send all clients on the Internet to one datacenter.
void review_internet_clients(const Binding& b);

/// Warns of two datacenters that a `latency` service cannot tell apart by distance.
void review_equal_coordinates(const Binding& b);

/// Warns of a `max_failure_rate` that has no effect.
void review_failure_rates(const Binding& b);

/// Warns of a name server in a pod that alone checks a load balancer of its own Kubernetes cluster.
void review_lone_pod(const Binding& b);

} // namespace fairway::load
