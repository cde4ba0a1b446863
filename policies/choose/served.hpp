// From the decided plan to the one that is served: which of a site's addresses each answer has.
#pragma once

#include "policies/answer_plan.hpp"

namespace fairway::policies {

/// The endpoint that has the address: that of the choice if it has it, else the first. no_endpoint: none has
/// it.
EndpointIndex owner_of(const IpAddress& address, EndpointIndex chosen, const Service& service);

/// What `select` makes of the addresses that a client may get. There is at least one variant. Each address
/// has the share of its weight among those of its family.
std::vector<Choice::Variant> variants_of(EndpointIndex chosen, const std::vector<IpAddress>& addresses,
                                         const Service& service);

/// by_network(), then variants_of().
AnswerPlan served_plan(const AnswerPlan& plan, const Service& service, const Clients& clients);

RoundTrips round_trips_of(const Service& service);

} // namespace fairway::policies
