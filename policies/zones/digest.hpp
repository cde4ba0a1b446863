// What the nodes of a cluster compare of a zone: what is configured, and nothing that is decided.
//
// Digests are stored and sent to other nodes, so their values must not change between versions.
#pragma once

#include "config/model.hpp"

#include <cstdint>
#include <map>
#include <vector>

namespace fairway::policies {

struct ZoneDigest {
    /// Of the records in any order, and of the configured endpoints of services. The serial, the records of
    /// keys and what Kubernetes objects add are left out.
    std::uint64_t records = 0;
    std::uint64_t keys = 0; ///< of the public keys and their states; 0: the zone is not signed
    /// Of each DNSKEY record, sorted. Empty if no resolver validates the zone with them.
    std::vector<std::uint64_t> published{};
    bool operator==(const ZoneDigest&) const = default;

    std::uint64_t value() const; ///< of records and keys together; never 0
};
using ZoneDigests = std::map<Name, ZoneDigest>;

/// `model` must have the records of its zones. Empty outside a cluster, and for a witness.
ZoneDigests zone_digests(const Model& model);

} // namespace fairway::policies
