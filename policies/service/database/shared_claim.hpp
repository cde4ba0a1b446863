// The followed primary as a record that all nodes of a cluster have (L27).
#pragma once

#include "config/model.hpp"
#include "policies/records.hpp"

namespace fairway::policies {

struct ServiceContext;
struct ServiceState;

/// The service has to follow a primary.
SharedClaim shared_claim_of(const ServiceState& s, const Model& model);

/// The higher term counts. Within one term the higher epoch of the same system does.
bool supersedes(const SharedClaim& later, const SharedClaim& earlier);

/// Whether a node that goes from one claim to the other has to raise the term, because no epoch orders the
/// two.
bool needs_new_term(const SharedClaim& from, const SharedClaim& to);

/// Nodes that see the same move each make a term of their own for it. These terms are of one round.
constexpr std::uint64_t round_of(std::uint64_t term) { return term / Cluster::most_nodes; }

/// No move lies between the two, as far as their numbers show.
bool is_same_reign(const SharedClaim& a, const SharedClaim& b);

/// `a` is of the reign of `b`, and knows more of the superseded primaries.
bool has_later_marks(const SharedClaim& a, const SharedClaim& b);

/// This node has just found a primary of the same system with a higher epoch in another datacenter. No
/// operator has chosen the claim over it.
bool is_outranked_by_probes(const SharedClaim& claim, const ServiceContext& c);
/// And it has found none in the datacenter of the claim.
bool is_behind_probes(const SharedClaim& claim, const ServiceContext& c);

/// The claim names the history that this node follows, but in a datacenter where this node has just found a
/// standby. Nothing was promoted then: the nodes have different files, and each would overrule the other for
/// ever.
bool is_of_another_file(const SharedClaim& claim, const ServiceState& s, const ServiceContext& c);

/// Returns a higher term that no other node makes.
std::uint64_t next_term(std::uint64_t term, NodeIndex self);

} // namespace fairway::policies
