// Which primary the nodes of a cluster follow (L27). A node that was away learns of a failover here, so it
// sends nobody to an old primary that has come back with it.
//
// Another node's record counts only after this node has probed the databases once more. Its earlier results
// would contradict the record: they would raise an alarm, or move the service back.
#include "policies/engine/parts.hpp"
#include "policies/service/database/shared_claim.hpp"
#include "policies/service/database/superseded.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

constexpr Duration peer_revises_within = std::chrono::seconds(1);

template<class F> void each_probed_database(const ServiceContext& c, F f) {
    for (EndpointIndex e = 0; e < c.bound.size(); ++e)
        c.each_stateful(e, [&](const MemberState& m) {
            if (!std::holds_alternative<PushCheck>(m.spec.check->kind)) f(m);
        });
}

bool has_probed_since(const ServiceState& s, const ServiceContext& c, Instant since) {
    bool all = true;
    each_probed_database(c, [&](const MemberState& m) {
        const Observation& last = m.health.last;
        if (last.begun == Instant{}) all &= s.followed.has_value();
        else all &= last.begun >= since || !last.facts->role;
    });
    return all;
}

/// The record is about a database that the service had in an earlier configuration.
bool is_of_another_database(const SharedClaim& claim, const ServiceState& s, const ServiceContext& c) {
    bool same = false, other = s.followed && s.followed->system != claim.system;
    for (EndpointIndex e = 0; e < c.bound.size(); ++e)
        c.each_stateful(e, [&](const MemberState& m) {
            const std::string& system = m.health.claim.system;
            if (!system.empty()) (system == claim.system ? same : other) = true;
        });
    return other && !same;
}

} // namespace

void PeerClaims::share_claim(ServiceState& s, Effects& out) {
    if (!votes() || !s.followed) return;
    s.reign.term = next_term(s.reign.term, votes().self());
    out.message.records.claims.push_back(shared_claim_of(s, model()));
}

void PeerClaims::take_claim(SharedClaim claim, Effects& out, Now now) {
    rename(claim.datacenter, datacenter_names().translation());
    for (auto* marks : {&claim.superseded, &claim.rejoined})
        for (std::string& datacenter : *marks) rename(datacenter, datacenter_names().translation());
    const auto index = model().find_titled(claim.service);
    if (!index || !model().services[*index].follows_primary()) return;
    if (ServiceState& s = services().edit(*index); s.followed) {
        const SharedClaim own = shared_claim_of(s, model());
        const bool same = own.datacenter == claim.datacenter && is_same_reign(own, claim);
        if (own.datacenter == claim.datacenter) s.pair.confirmed = now.mono;
        if (same && take_supersessions(s, context(*index, now), claim)) services().mark(s.index);
        if (supersedes(own, claim)) out.message.records.claims.push_back(own); // The other node was away.
        if (!supersedes(claim, own)) return;
    }
    const auto waiting = waiting_.find(claim.service);
    if (waiting != waiting_.end() && !supersedes(claim, waiting->second.is)) {
        if (has_later_marks(claim, waiting->second.is)) waiting->second.is = claim;
        return;
    }
    waiting_.insert_or_assign(claim.service, Assembly::ToldClaim{claim, now.mono});
    each_probed_database(context(*index, now), [&](const MemberState& m) { out.look.push_back(m.id); });
}

void PeerClaims::review_claims(Effects& out, Now now) {
    std::erase_if(waiting_, [&](const auto& entry) {
        const auto index = model().find_titled(entry.first);
        if (!index || !model().services[*index].follows_primary()) return true;
        if (!has_probed_since(services()[*index], context(*index, now), entry.second.since)) return false;
        // A peer that abstains follows the promoted database when this node connects without a record (L30).
        const bool may_be_revised = votes().cluster.pair && !services()[*index].followed &&
                                    now.mono - entry.second.since < peer_revises_within;
        if (may_be_revised && is_outranked_by_probes(entry.second.is, context(*index, now))) return false;
        follow_told(services().edit(*index), entry.second.is, out, now);
        services().mark(*index);
        return true;
    });
}

void PeerClaims::follow_told(ServiceState& s, const SharedClaim& claim, Effects& out, Now now) {
    const auto to = model().endpoint_in(model().services[s.index], claim.datacenter);
    if (!to || record_sync().frozen_here(s.index, now) ||
        is_of_another_database(claim, s, context(s.index, now)))
        return;
    if (s.followed && !supersedes(claim, shared_claim_of(s, model()))) return;
    if (!s.followed && is_behind_probes(claim, context(s.index, now))) return;
    if (is_of_another_file(claim, s, context(s.index, now))) return;
    const std::string from = s.followed ? shared_claim_of(s, model()).datacenter : "";
    s.reign.term = std::max(s.reign.term, claim.term);
    switches().follow_accepted(s, {*to, claim.epoch, claim.system, claim.counted_by}, now);
    take_supersessions(s, context(s.index, now), claim);
    const bool moves = from != claim.datacenter;
    if (!moves) return;
    record_sync().thaw_once(s.index, *to);
    out.transitions.push_back(
        {.change = Change::primary_followed,
         .service = claim.service,
         .datacenter = claim.datacenter,
         .from = from,
         .to = claim.datacenter,
         .reason = "another name server follows the primary database in " + claim.datacenter,
         .decided = now.mono});
}

void PeerClaims::clear() { waiting_.clear(); }

} // namespace fairway::policies
