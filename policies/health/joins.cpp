#include "policies/health/joins.hpp"

#include <map>
#include <tuple>

namespace fairway::policies {

Joins choose_joins(const std::vector<Join>& before, std::span<const ClusterObject* const> asking,
                   const std::vector<AliasRecord>& answered,
                   const std::function<bool(const KubernetesObject&)>& listed) {
    enum class Rank { address, released_address, no_address };
    std::map<KubernetesObject, const ClusterObject*> unranked;
    for (const ClusterObject* o : asking) unranked.emplace(o->id, o);
    std::map<std::string, bool> deleted; // of the objects whose addresses are answered
    for (const AliasRecord& r : answered) deleted[r.name] |= r.deleted;

    Joins chosen;
    std::multimap<std::tuple<std::string, std::string, Rank>, Join> ranking;
    const auto add = [&](const Join& j, Rank rank) {
        ranking.emplace(std::tuple(j.service, j.object.cluster, rank), j);
        chosen.releasing |= rank == Rank::released_address;
    };
    const auto add_asking = [&](const ClusterObject& o) {
        const bool has = o.has_address() || deleted.contains(o.id.to_string());
        add(o.request(), has ? Rank::address : Rank::no_address);
    };
    for (const Join& j : before) {
        if (const auto still = unranked.find(j.object); still != unranked.end()) {
            if (still->second->service == j.service) add_asking(*unranked.extract(still).mapped());
            continue;
        }
        const auto has = deleted.find(j.object.to_string());
        if (has != deleted.end() && has->second) add(j, Rank::released_address);
        else if (!listed(j.object)) add(j, has != deleted.end() ? Rank::address : Rank::no_address);
    }
    for (const auto& [id, o] : unranked) add_asking(*o);
    for (auto& [rank, j] : ranking) chosen.ranked.push_back(std::move(j));
    return chosen;
}

} // namespace fairway::policies
