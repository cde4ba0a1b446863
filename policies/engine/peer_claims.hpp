// Owns the primaries that other nodes follow, until this node has probed them once more (L27).
#pragma once

#include "policies/engine/part.hpp"
#include "policies/service/service.hpp"

namespace fairway::policies {

class PeerClaims : public Part {
  public:
    const ToldClaims& waiting() const { return waiting_; }

    /// An operator has accepted the primary on this node.
    void share_claim(ServiceState& s, Effects& out);
    void take_claim(SharedClaim claim, Effects& out, Now now);
    void review_claims(Effects& out, Now now);
    void clear();

  private:
    void follow_told(ServiceState& s, const SharedClaim& claim, Effects& out, Now now);

    ToldClaims waiting_;
};

} // namespace fairway::policies
