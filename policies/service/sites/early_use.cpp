#include "policies/service/sites/early_use.hpp"

namespace fairway::policies {

namespace {

EarlyUse early_use_of(const EndpointState& state) {
    if (state.catch_up.waits || state.stall.left_behind) return EarlyUse::withheld;
    if (state.work.continuity == Continuity::bridged) return EarlyUse::bridged;
    return state.delays.last_resort && !state.fit ? EarlyUse::last_resort : EarlyUse::none;
}

} // namespace

SharedDocument early_use_document(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    return {.key = std::string(early_use_key) + c.service.title(),
            .tag = c.datacenter(e),
            .order = static_cast<std::uint64_t>(s.endpoints[e].announced.early_use),
            .body = {}};
}

void share_early_uses(Turn& t) {
    for (EndpointIndex e = 0; t.c.votes && e < t.s.endpoints.size(); ++e) {
        const EarlyUse use = early_use_of(t.s.endpoints[e]);
        if (std::exchange(t.s.endpoints[e].announced.early_use, use) != use)
            t.out.message.records.documents.push_back(early_use_document(t.s, t.c, e));
    }
}

bool is_used_early_elsewhere(const ServiceContext& c, EndpointIndex e, EarlyUse use) {
    for (NodeIndex n = 0; c.votes && n < c.votes->peers.size(); ++n) {
        const auto& uses = c.votes->peers[n].early_uses;
        if (uses.empty() || !c.votes->is_present(n)) continue;
        const auto found = uses.find({c.service.title(), c.datacenter(e)});
        if (found != uses.end() && found->second == use) return true;
    }
    return false;
}

} // namespace fairway::policies
