#include "policies/health/offline_sites.hpp"

#include <algorithm>

namespace fairway::policies {

std::optional<Instant> offline_since(std::string_view datacenter, const Assembly& votes, const Model& model,
                                     std::span<const MemberSlot> references) {
    const NodeSet inside = votes.nodes_in(datacenter);
    std::optional<Instant> since;
    bool is_reached = false;
    for (const MemberSlot slot : references)
        for (NodeIndex n = 0; n < votes.peers.size(); ++n) {
            if (!votes.is_present(n)) continue;
            const Cast& cast = votes.polls[slot].casts[n];
            const bool is_lost = cast.failing && is_silence(cast.evidence->failure.reason);
            if ((inside & only(n)) == 0) is_reached |= cast.vote != Vote::none && !is_lost;
            else if (is_lost) since = std::max(since, cast.rows->latest);
            else return std::nullopt;
        }
    const auto is_there = [&](const Service& service) {
        return model.endpoint_in(service, datacenter).has_value();
    };
    return since && is_reached && std::ranges::any_of(model.services, is_there) ? since : std::nullopt;
}

} // namespace fairway::policies
