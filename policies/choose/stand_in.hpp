// Who answers the family that a client's own site lacks.
//
// Resolvers keep an empty answer for everybody they serve, whatever network it was meant for (RFC 7871
// section 7.4): where the site depends on the client, one whose site has no IPv6 would take it from all
// others. So the next site in that client's order gives it. Where all clients have the same site, or draw
// one, the family is that site's (L11). So is IPv6 under `sticky`.
#pragma once

#include "policies/choose/selection.hpp"

#include <array>

namespace fairway::policies {

class StandIns {
  public:
    explicit StandIns(const Selecting& g);

    /// For a member of what clients of class `k` get.
    StandIn of(const Pool& pool, const Pool::Member& member, ClientClassIndex k);

  private:
    std::optional<EndpointIndex> next(Family family, const Pool& pool, const Pool::Member& member,
                                      ClientClassIndex k);
    const Selecting& g_;
    /// For a family that some endpoints have and others have not: the candidates, with only the former
    /// usable.
    std::array<std::optional<std::vector<Candidate>>, 2> others_;
};

/// What an endpoint answers with those that stand in for it.
std::vector<IpAddress> addresses_with(const Candidate& own, const StandIn& others, const Selecting& g);

} // namespace fairway::policies
