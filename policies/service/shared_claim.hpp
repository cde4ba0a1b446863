// The followed primary as a record that all nodes of a cluster have (L27).
#pragma once

#include "config/model.hpp"
#include "policies/votes.hpp"

namespace fairway::policies {

struct ServiceState;

/// The service has to follow a primary.
SharedClaim shared_claim_of(const ServiceState& s, const Model& model);

/// The higher term counts. Within one term the higher epoch of the same system does.
bool supersedes(const SharedClaim& later, const SharedClaim& earlier);

/// Whether a node that goes from one claim to the other has to raise the term, because no epoch orders the
/// two.
bool needs_new_term(const SharedClaim& from, const SharedClaim& to);

/// Returns a higher term that no other node makes.
std::uint64_t next_term(std::uint64_t term, NodeIndex self);

} // namespace fairway::policies
