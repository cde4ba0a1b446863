// Why a command about one service is refused (L17, L19). The command, its dry run and every offer ask these
// functions, so they agree. An empty result means that the command is accepted.
//
// The service is the one whose switch it would be: in a group, the leader.
#pragma once

#include "policies/service/database/offered_commands.hpp"
#include "policies/service/service.hpp"

#include <string>

namespace fairway::policies {

/// All other reasons, which hold on whichever node runs the hooks. Overrides have guards of their own.
std::string refusal(const Order& order, const ServiceState& s, const ServiceContext& c);

/// The first site of the order that can take over. Without one, it is the most preferred.
EndpointIndex failback_target(const ServiceState& s, const ServiceContext& c);
/// When a failback will undo a move to `to`, and the drains that prevent it. Empty: none will.
std::string failback_notice(const ServiceState& s, const ServiceContext& c, EndpointIndex to);
/// Whether an abort runs the unfence hook.
bool abort_rolls_back(const Abort& a, const ServiceState& s, const ServiceContext& c);

} // namespace fairway::policies
