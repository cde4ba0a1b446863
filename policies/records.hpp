// Shared records: the state that every node of a cluster keeps, sends to the others and stores in etcd (L27).
// Values only. record_fields.hpp describes their fields, and engine/record_sync.hpp merges them.
#pragma once

#include "policies/command.hpp"

namespace fairway::policies {

/// Where an active/passive service without `follow` is (L27). The higher number counts.
struct SharedLatch {
    std::string service, datacenter;
    std::uint64_t moves = 0;
    /// The sender has moved the service from there without a majority.
    struct Provisional {
        std::string datacenter;
        std::uint64_t moves = 0;
        bool operator==(const Provisional&) const = default;
    };
    std::optional<Provisional> provisional{};
    bool refutes = false; ///< a reply to that: a majority was running, and finds `datacenter` healthy
    std::string author{}; ///< in etcd: the node that wrote it; empty: an older version did
    bool operator==(const SharedLatch&) const = default;
};

/// The primary that a service follows (L27). policies/service/database/shared_claim.hpp says which of two
/// counts.
struct SharedClaim {
    std::string service, datacenter, system, counted_by;
    std::optional<std::uint64_t> epoch{};
    std::uint64_t term = 0;
    /// The datacenters whose primary Fairway has replaced (L13), and those of them that have rejoined since.
    std::vector<std::string> superseded{}, rejoined{};
    std::string author{}; ///< as in SharedLatch
};

/// A record that travels and is kept in etcd in its stored form: the ends of a service's switches, a frozen
/// answer, or the names of the datacenters.
struct SharedDocument {
    std::string key; ///< "ends/shop.example.com"
    std::string tag;
    std::uint64_t order = 0;
    Stored body;

    /// Whether it is written over the one in etcd, which the writer has read before.
    bool replaces(const SharedDocument& other) const { return tag != other.tag || order > other.order; }
};

/// What the shared store says of the hooks on one database: who runs one, or ran the latest.
struct RunbookRecord {
    std::string node;
    std::string process; ///< another one after each start of the node
    std::string switch_id, step;
    std::uint64_t token = 0; ///< grows with each hook, whoever runs it
    Duration limit{};        ///< of the hook
    bool runs = false;       ///< its end is not known
    std::string service{};   ///< by its title
};

/// A lock of another process, whose hook may still be running.
struct HeldLock {
    RunbookRecord holder;
    Instant expires{};
};

struct RecordSet {
    std::vector<Override> overrides; ///< set or ended
    std::vector<SharedLatch> latches;
    std::vector<SharedClaim> claims;
    std::vector<SharedDocument> documents;

    bool empty() const { return overrides.empty() && latches.empty() && claims.empty() && documents.empty(); }
};

} // namespace fairway::policies
