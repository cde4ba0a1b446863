// Which keys the parent of a zone may trust, and whether a new configuration drops one of them.
//
// `key roll` and `key remove` mark a key as released once no resolver can hold its DS record. A key that
// disappears without that mark may still be needed.
#pragma once

#include "config/model.hpp"

#include <map>
#include <string>
#include <vector>

namespace fairway::policies {

/// What is remembered of a signed zone.
struct KnownKeys {
    std::string file;          ///< the key file that the zone was last served with
    std::vector<ZoneKey> keys; ///< those that the parent may trust, without their secrets
    bool operator==(const KnownKeys&) const = default;
};
using SignedZones = std::map<Name, KnownKeys>;

/// For each zone that has lost a key, sentences that say so and what to do.
using KeyLosses = std::map<Name, std::string>;

struct KeyReview {
    SignedZones known; ///< a lost key stays here until it is back, or its loss is accepted
    KeyLosses losses;
};

/// Compares the keys of `model` with the known ones. A loss that is in `accepted` is not reported again. A
/// zone that the model lacks, or whose key file is faulty, stays as it is known. So do all zones of a
/// witness.
KeyReview review_keys(SignedZones known, const Model& model, const KeyLosses& accepted = {});

/// Whether these are the keys of a file after the last step of `key remove`.
bool is_removal_complete(const std::vector<ZoneKey>& keys);

} // namespace fairway::policies
