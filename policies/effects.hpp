// Effects: what a step of the decision wants done, as plain values.
#pragma once

#include "policies/command.hpp"
#include "policies/node_message.hpp"
#include "policies/observation.hpp"
#include "policies/transition.hpp"

#include <memory>
#include <vector>

namespace fairway::policies {

/// Memory that the engine no longer uses. Freeing it takes long, and any thread may do that.
using Discarded = std::shared_ptr<const void>;

/// What a step wants done. What is durable is stored first; then latched plans are published and hooks run.
/// All other plans, withdrawals above all, wait for nothing.
struct Effects {
    Effects() {} // by members: cleared as one block it costs three times as much, and is made for each look
    std::vector<Transition> transitions;
    std::vector<ServiceIndex> plans;     ///< whose plan changed: compile and publish
    std::vector<ServiceIndex> urgent;    ///< those of `plans` that only withdraw: they wait for nothing
    std::vector<ServiceIndex> latched;   ///< those of `plans` that rest on a record in `services`
    std::vector<MemberId> look;          ///< look at these now
    std::vector<HookRequest> hooks;      ///< run these; each is answered by hook_ended()
    std::vector<StoredService> services; ///< write these records
    std::vector<MemberRecord> members;   ///< write these records (health is a hint: losing one is harmless)
    std::vector<std::string> forgotten_services, forgotten_members; ///< delete the records of these
    NodeMessage message;                                            ///< send to the other nodes
    bool overrides = false;                                         ///< write all of overrides()
    bool aliases = false;                                           ///< write all of aliases()
    bool names_changed = false;   ///< other names() are to be resolved than before
    bool members_changed = false; ///< others are to be looked at than before
    Discarded discarded;          ///< by a new model

    void append(Effects other);
    bool empty() const;
};

} // namespace fairway::policies
