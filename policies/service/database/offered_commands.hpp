// These functions spell the commands that messages offer, with the option that a freeze requires.
#pragma once

#include "policies/service/service.hpp"

namespace fairway::policies {

using Order = decltype(Command::what);

/// During a freeze, a command needs --while-frozen.
std::string freeze_refusal(const Order& order, const ServiceState& s, const ServiceContext& c);

/// Spells the command, with --while-frozen if it needs that.
std::string command_text(Order order, const ServiceState& s, const ServiceContext& c);

/// The command that makes the service follow the database in `e`.
Offer accept_claim_offer(std::string condition, const ServiceState& s, const ServiceContext& c,
                         EndpointIndex e);

/// The command needs a primary that runs, so the offer says if that has to be started first.
Offer end_abstention_offer(std::string condition, const ServiceState& s, const ServiceContext& c,
                           EndpointIndex e);

} // namespace fairway::policies
