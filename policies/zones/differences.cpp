#include "policies/zones/differences.hpp"

#include "config/counted.hpp"
#include "config/sentence.hpp"

#include <algorithm>

namespace fairway::policies {
namespace {

std::string zones_text(const std::vector<Name>& zones) {
    return "the zone " + zones.front().to_string() +
           (zones.size() > 1 ? " and " + counted(zones.size() - 1, "other zone") : "");
}

std::string difference_text(const std::string& node, const std::vector<Name>& records,
                            const std::vector<Name>& keys) {
    std::vector<std::string> parts;
    if (!records.empty()) parts.push_back("the records of " + zones_text(records));
    if (!keys.empty()) parts.push_back("the keys of " + zones_text(keys));
    return node + " differs from this name server in " + parts.front() +
           (parts.size() > 1 ? ", and in " + parts.back() : "") +
           ". Give all nodes the same configuration, zone files and key files, and reload them";
}

} // namespace

ZoneDifferences compare_zones(const ZoneDigests& own, const NodeZones& other) {
    ZoneDifferences found;
    for (const auto& [zone, digest] : own)
        if (!other.zones.contains(zone)) found.records.push_back(zone);
    for (const auto& [zone, status] : other.zones) {
        const ZoneDigest& theirs = status.digest;
        const auto ours = own.find(zone);
        if (ours == own.end() || ours->second.records != theirs.records) found.records.push_back(zone);
        if (ours == own.end() || ours->second.keys == theirs.keys) continue;
        found.keys.push_back(zone);
        const auto& published = ours->second.published;
        if (!published.empty() && !theirs.published.empty() &&
            std::ranges::find_first_of(published, theirs.published) == published.end())
            found.no_common_key.push_back(zone);
    }
    return found;
}

DifferenceWatch::Alarms DifferenceWatch::review(const ZoneDigests& own, const ClusterView& view,
                                                Instant now) {
    Alarms alarms;
    Since differs, no_common_key;
    for (const auto& entry : view.nodes) {
        const std::string& node = entry.first;
        const auto lasting = [&](const std::vector<Name>& zones, const Since& before, Since& next,
                                 Duration patience) {
            std::vector<Name> found;
            for (const Name& zone : zones) {
                const auto known = before.find({node, zone});
                const Instant since = next[{node, zone}] = known == before.end() ? now : known->second;
                if (now - since >= patience) found.push_back(zone);
            }
            return found;
        };
        const ZoneDifferences d = compare_zones(own, *entry.second);
        const auto records = lasting(d.records, differs_, differs, zone_rollout_time);
        const auto bogus = lasting(d.no_common_key, no_common_key_, no_common_key, key_patience);
        auto keys = lasting(d.keys, differs_, differs, zone_rollout_time);
        std::erase_if(keys, [&](const Name& zone) { return std::ranges::count(bogus, zone) > 0; });
        if (!records.empty() || !keys.empty()) alarms.zones[node] = difference_text(node, records, keys);
        if (!bogus.empty())
            alarms.keys[node] =
                node + " and this name server sign " + zones_text(bogus) +
                " with no key in common, so validating resolvers reject the answers of one of "
                "them. Copy the key file that matches the DS record to all nodes, and reload them";
    }
    differs_ = std::move(differs);
    no_common_key_ = std::move(no_common_key);
    return alarms;
}

WithheldWatch::Alarms WithheldWatch::review(const std::map<Name, std::string>& withheld,
                                            const ClusterView& view, Instant now) {
    Alarms alarms;
    std::erase_if(since_, [&](const auto& entry) { return !withheld.contains(entry.first); });
    for (const auto& [zone, why] : withheld) {
        Since& since = since_.try_emplace(zone, Since{now, now}).first->second;
        const std::vector<std::string> others = view.offering(zone);
        if (!others.empty()) since.unoffered = now;
        const std::string name = zone.to_string();
        const std::string reason = name + ", because " + why;
        if (now - since.unoffered >= patience)
            alarms.critical[name] = "secondaries get no new version of " + reason;
        else if (now - since.withheld >= zone_rollout_time)
            alarms.warning[name] = "secondaries depend on " +
                                   (others.empty() ? "the other nodes" : listed(others)) + " for " + reason;
    }
    return alarms;
}

} // namespace fairway::policies
