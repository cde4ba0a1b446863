// All parts of the engine. Private to policies/.
#pragma once

#include "policies/engine/aliases.hpp"
#include "policies/engine/datacenter_names.hpp"
#include "policies/engine/drill.hpp"
#include "policies/engine/overrides.hpp"
#include "policies/engine/peer_claims.hpp"
#include "policies/engine/peer_switches.hpp"
#include "policies/engine/positions.hpp"
#include "policies/engine/record_sync.hpp"
#include "policies/engine/removed.hpp"
#include "policies/engine/reporter.hpp"
#include "policies/engine/self_doubt.hpp"
#include "policies/engine/services.hpp"
#include "policies/engine/switches.hpp"
#include "policies/engine/targets.hpp"
#include "policies/engine/voting.hpp"
#include "policies/report/alarms.hpp"

namespace fairway::policies {

struct Parts {
    Instant started{};
    Targets targets{};
    Positions positions{};
    SelfDoubt doubt{};
    Voting voting{};
    Aliases aliases{};
    Overrides overrides{};
    Drill drill{};
    Services services{};
    RemovedServices removed{};
    DatacenterNames datacenter_names{};
    PeerSwitches peer_switches{};
    PeerClaims peer_claims{};
    RecordSync record_sync{};
    Switches switches{};
    Reporter reporter{};

    /// Lets the parts find each other. A copy has to do that again.
    void connect() {
        const auto attach = [this](auto&... part) { (part.attach(*this), ...); };
        attach(targets, positions, doubt, voting, aliases, overrides, drill, services, removed,
               datacenter_names, peer_switches, peer_claims, record_sync, switches, reporter);
    }
};

} // namespace fairway::policies
