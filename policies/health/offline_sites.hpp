// A datacenter whose nodes have lost all their references, while a connected node reaches them (L25).
#pragma once

#include "config/model.hpp"
#include "policies/health/votes.hpp"

namespace fairway::policies {

/// Returns since when all connected nodes of the datacenter have lost every reference. Unset: one has not, no
/// node elsewhere reaches a reference, or the datacenter serves no clients.
std::optional<Instant> offline_since(std::string_view datacenter, const Assembly& votes, const Model& model,
                                     std::span<const MemberSlot> references);

} // namespace fairway::policies
