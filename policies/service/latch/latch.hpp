// This stage decides where an active/passive service without `follow` stays (L10, L12).
#pragma once

#include "policies/service/stage.hpp"

namespace fairway::policies {

/// The latch has moved on this node, and that does not bind its cluster (L27).
struct ProvisionalMove {
    EndpointIndex agreed = 0; ///< where the cluster has the service
    std::uint64_t moves = 0;  ///< the number of that place
    bool refuted = false;     ///< a majority stays there
};

/// apply() writes the decisions of judge_latch() and of a switch, and go_along() those of a group. In a
/// cluster, RecordSync and follow_active_site() also adopt the place of other nodes.
struct Latch {
    std::optional<EndpointIndex> active;
    Instant since{};
    std::uint64_t moves = 0; ///< The count distinguishes a switch from a later one to the same site.
    std::optional<ProvisionalMove> provisional;
    NodeSet backers = 0; ///< These nodes have made the same provisional move.
    bool awaiting_failback = false;

    void place(EndpointIndex at, Instant now) {
        active = at;
        since = now;
    }
    /// A reload may number the nodes differently. An overtaken service chooses its first place again.
    void reload(bool overtaken) {
        backers = 0;
        if (overtaken) active.reset();
    }
};

/// The best place in the order of an active/passive service, for it and for those it moves with.
std::optional<EndpointIndex> best_place(const ServiceState& s, const ServiceContext& c);
/// Whether a better site than the active one is healthy, and the service has not returned to it.
bool awaits_failback(const ServiceState& s, const ServiceContext& c);
/// How an active/passive service comes back to a better site that is well again: the command, or by itself.
std::string how_to_return(const ServiceState& s, const ServiceContext& c);

} // namespace fairway::policies
