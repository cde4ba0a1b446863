// A turn runs the stages of one service in their order. ARCHITECTURE.md lists them.
#pragma once

#include "policies/mistake.hpp"
#include "policies/service/stage.hpp"

namespace fairway::policies {

ServiceState fresh_state(ServiceIndex index, const Model& model, Instant now);
/// If an expectation is broken on the way, the service keeps its last answer, and an alarm names the place.
Effects take_turn(ServiceState& s, const ServiceContext& c);
std::string internal_fault_text(const ServiceState& s);
Effects broken_off(ServiceState& s, const ServiceContext& c, const Mistake& mistake);

// A turn in its parts, for the services of a group: all see, are joined, and then decide, the leader first.
Turn begin_turn(ServiceState& s, const ServiceContext& c);
void decide(Turn& t);
Effects end_turn(Turn& t);

} // namespace fairway::policies
