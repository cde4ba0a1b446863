#include "policies/zones/keys.hpp"

#include "config/witness.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

bool is_released(const ZoneKey& key, const Zone& zone) {
    return std::ranges::any_of(
        zone.keys, [&](const ZoneKey& k) { return std::ranges::count(k.released, key.tag()) > 0; });
}

std::string key_loss(const KnownKeys& known, const Zone& zone) {
    const auto lost = std::ranges::find_if(known.keys, [&](const ZoneKey& key) {
        return std::ranges::find(zone.keys, key.record, &ZoneKey::record) == zone.keys.end() &&
               !is_released(key, zone);
    });
    if (lost == known.keys.end()) return {};
    const std::string change =
        zone.keys.empty() ? "this configuration removes `dnssec` before `fairwayctl key remove` is complete"
                          : "this configuration drops that key before `fairwayctl key roll` is complete";
    return "the zone " + zone.name.to_string() + " has been signed with the key " +
           std::to_string(lost->tag()) + ", and " + change +
           ". If the parent zone has a DS record of that key, validating resolvers answer SERVFAIL for the "
           "whole zone. Restore the key, or confirm the change once it is in force: fairwayctl reload "
           "--force";
}

std::vector<ZoneKey> trusted_keys(const Zone& zone) {
    std::vector<ZoneKey> keys;
    for (const ZoneKey& key : zone.keys)
        if (key.state == ZoneKey::State::active ||
            (key.state != ZoneKey::State::published && !is_released(key, zone)))
            keys.push_back(
                {.state = key.state, .algorithm = key.algorithm, .record = key.record, .secret = {}});
    return keys;
}

} // namespace

KeyReview review_keys(SignedZones known, const Model& model, const KeyLosses& accepted) {
    KeyLosses losses;
    for (const Zone& zone : model.zones) {
        if (!zone.key_fault.empty() || is_witness(model.cluster)) continue;
        KnownKeys& ours = known[zone.name];
        if (!zone.keys.empty()) ours.file = zone.key_file;
        const std::string loss = key_loss(ours, zone);
        const auto confirmed = accepted.find(zone.name);
        if (loss.empty() || (confirmed != accepted.end() && confirmed->second == loss))
            ours.keys = trusted_keys(zone);
        else losses[zone.name] = loss;
        if (ours.keys.empty()) known.erase(zone.name);
    }
    return {std::move(known), std::move(losses)};
}

bool is_removal_complete(const std::vector<ZoneKey>& keys) {
    return !keys.empty() && std::ranges::all_of(keys, [](const ZoneKey& k) {
        return k.state != ZoneKey::State::active && std::ranges::count(k.released, k.tag()) > 0;
    });
}

} // namespace fairway::policies
