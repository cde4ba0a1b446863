// What the engine of one node sends to the other nodes of its cluster in one message.
#pragma once

#include "policies/records.hpp"
#include "policies/votes.hpp"

namespace fairway::policies {

/// An endpoint that flaps, and how long the node that tells this holds it out still (L5, L23).
struct SharedHold {
    std::string service, datacenter;
    Duration left{};
};

/// A switch, as the node that has it tells the others (L28). Its record names none once it has ended.
struct SharedSwitch {
    StoredService record;
    WallTime clock{}; ///< of the node, when it told this: the times in the record are those of this clock
};

struct NodeMessage {
    bool whole = false; ///< the sender's complete state, which replaces its earlier messages
    VoteMessage votes{};
    RecordSet records{};
    std::vector<SharedHold> holds{};
    std::vector<SharedSwitch> switches{}; ///< those of the sender; with `whole` it has no others
    std::optional<Announcement> announcement{};
    std::optional<std::vector<HeldLock>> locks{}; ///< all that etcd has; never sent to another node

    bool empty() const {
        return !whole && votes.empty() && records.empty() && holds.empty() && switches.empty() &&
               !announcement;
    }
    void append(NodeMessage other);
};

} // namespace fairway::policies
