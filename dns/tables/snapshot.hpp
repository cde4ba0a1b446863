// What is answered at one moment, in wire form and immutable; any number of workers read it.
//
// It has three parts: the static one (names, zones), which lives as long as a configuration, the clients'
// networks, and one block of answers a service. A verdict makes a new snapshot that shares all but the blocks
// it replaces.
#pragma once

#include "dns/signing/signing.hpp"
#include "dns/tables/name_table.hpp"
#include "dns/tables/network_table.hpp"
#include "dns/tables/service_answers.hpp"
#include "dns/transfer/transfer.hpp"

#include <span>

namespace fairway::dns {

/// Built once a configuration.
struct StaticPart {
    NameTable names;
    DnsSettings settings;                     ///< the rules and limits of messages
    std::shared_ptr<const Signing> signing{}; ///< null: no zone is signed
    TransfersPtr transfers{};                 ///< null: nobody may take any zone
};

/// Where clients are: built once a configuration, and whenever more is known of them.
struct ClientPart {
    NetworkTable networks;
    CopyOnWrite<Clients> clients;
};

struct Snapshot {
    std::uint64_t generation = 0;
    std::shared_ptr<const StaticPart> fixed;
    std::shared_ptr<const ClientPart> clients;
    std::vector<ServiceAnswers::Ptr> services; ///< by ServiceIndex
    std::shared_ptr<ClientTables> tables; ///< for the next snapshot made of this one; no worker looks at it
};
using SnapshotPtr = std::shared_ptr<const Snapshot>;

/// Everything anew; takes tens of milliseconds for 100,000 names, so not on the control thread.
/// `plans`: one a service of the model. A service in no zone of the model is left out. Zones that have keys
/// are signed, some 30,000 record sets a second, but for what `signer` has signed before. `earlier` is used
/// again if it is of the same clients.
SnapshotPtr compile(const Model& model, std::span<const AnswerPlan> plans, std::uint64_t generation,
                    SignerPtr signer = nullptr, std::shared_ptr<const ClientPart> earlier = nullptr,
                    const PendingZones& pending = {});

/// `previous`, of the same model, with the plans of the services in `changed` replaced. `plans` has one a
/// service.
SnapshotPtr with_plans(const Snapshot& previous, std::span<const ServiceIndex> changed,
                       std::span<const AnswerPlan> plans, std::uint64_t generation);

/// `previous` with the same names signed anew, as they are in `names`. `plans` has one a service.
SnapshotPtr with_signatures(const Snapshot& previous, const Snapshot& names,
                            std::span<const AnswerPlan> plans, std::uint64_t generation);

/// `previous`, of a model that differs from `model` in its clients alone; every service is undecided.
SnapshotPtr with_clients(const Snapshot& previous, const Model& model);

/// Widens the scopes of tables for which there was no time when their plans were published. It takes some
/// tens of milliseconds at most, and belongs to whoever makes snapshots.
void widen_scopes(const Snapshot& snapshot);

} // namespace fairway::dns
