// Moves of the latch that do not bind the cluster (L27).
//
// A node that lacks a majority moves a service for its own clients only. It keeps the place that the cluster
// has agreed on, and either returns there or has its move confirmed.
#pragma once

#include "policies/service/decided.hpp"

namespace fairway::policies {

/// A majority or an operator is behind a move to `to` that is decided now.
bool is_backed(const ServiceState& s, const ServiceContext& c, EndpointIndex to);

/// Confirms the service's provisional move, or takes it back. True: the decision has a move.
bool review_provisional(LatchDecision& d, const ServiceState& s, const ServiceContext& c);

/// The service has to have a place.
SharedLatch shared_latch_of(const ServiceState& s, const Model& model);

} // namespace fairway::policies
