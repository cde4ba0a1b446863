// A failure counts against what the other sites show (L2a). Errors that all sites share, or that come from
// this node's own uplink, are no reason to move clients.
#pragma once

#include "policies/service/service.hpp"

namespace fairway::policies {

/// After errors have followed the clients, the count does not remove the target again for this long.
inline constexpr Duration failure_limit_rests = 10min;

/// What the sites that a target's clients may use show to this node.
struct Background {
    unsigned count = 0;           ///< The lowest failure count of a site, or that of the references.
    bool has_better = true;       ///< A site in rotation is under the limit.
    bool others_struggle = false; ///< A site in rotation has reached the limit.

    /// A target that several services share has to suit the one with the worst alternatives.
    void join(const Background& other);
};

Background background_of(MemberSlot slot, const ServiceState& s, const ServiceContext& c);

/// The number of failures in a row that make the target unhealthy.
unsigned failure_bar(const MemberState& m, const Background& background, Instant now);

enum class CountVerdict : std::uint8_t { unchanged, struggles, returns, returns_and_rests };

/// Whether judge_count() may change anything, which is rare and cheap to tell.
bool is_count_in_question(const MemberState& m);
CountVerdict judge_count(const MemberState& m, const Background& background, Instant now);

/// Whether no strict branch keeps the clients of one endpoint from the other.
bool may_take_clients(const Service& service, EndpointIndex from, EndpointIndex to);

} // namespace fairway::policies
