// Which primary the nodes of a cluster follow (L27). A node that was away learns of a failover here, so it
// sends nobody to an old primary that has come back with it.
//
// Another node's record counts only after this node has probed the databases once more. Its earlier results
// would contradict the record: they would raise an alarm, or move the service back.
#include "policies/engine/record_sync.hpp"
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

void RecordSync::share_claim(ServiceState& s) {
    if (!votes_ || !s.followed) return;
    s.reign.term = next_term(s.reign.term, votes_.self());
    outgoing_.claims.push_back(shared_claim_of(s, model_));
}

void RecordSync::take_claim(SharedClaim claim) {
    rename(claim.datacenter, engine_.other_names);
    for (auto* marks : {&claim.superseded, &claim.rejoined})
        for (std::string& datacenter : *marks) rename(datacenter, engine_.other_names);
    const auto index = model_.find_titled(claim.service);
    if (!index || !model_.services[*index].follows_primary()) return;
    if (ServiceState& s = engine_.services[*index]; s.followed) {
        const SharedClaim own = shared_claim_of(s, model_);
        const bool same = own.datacenter == claim.datacenter && is_same_reign(own, claim);
        if (own.datacenter == claim.datacenter) s.pair.confirmed = now_.mono;
        if (same && take_supersessions(s, context(*index), claim)) engine_.update(s, out_, now_);
        if (supersedes(own, claim)) outgoing_.claims.push_back(own); // The other node was away.
        if (!supersedes(claim, own)) return;
    }
    const auto waiting = votes_.claims.find(claim.service);
    if (waiting != votes_.claims.end() && !supersedes(claim, waiting->second.is)) {
        if (has_later_marks(claim, waiting->second.is)) waiting->second.is = claim;
        return;
    }
    votes_.claims.insert_or_assign(claim.service, Assembly::ToldClaim{claim, now_.mono});
    each_probed_database(context(*index), [&](const MemberState& m) { out_.look.push_back(m.id); });
}

void RecordSync::review_claims() {
    std::erase_if(votes_.claims, [&](const auto& entry) {
        const auto index = model_.find_titled(entry.first);
        if (!index || !model_.services[*index].follows_primary()) return true;
        if (!has_probed_since(engine_.services[*index], context(*index), entry.second.since)) return false;
        // A peer that abstains follows the promoted database when this node connects without a record (L30).
        const bool may_be_revised = votes_.cluster.pair && !engine_.services[*index].followed &&
                                    now_.mono - entry.second.since < peer_revises_within;
        if (may_be_revised && is_outranked_by_probes(entry.second.is, context(*index))) return false;
        follow_told(engine_.services[*index], entry.second.is);
        engine_.mark(*index);
        return true;
    });
}

void RecordSync::follow_told(ServiceState& s, const SharedClaim& claim) {
    const auto to = model_.endpoint_in(model_.services[s.index], claim.datacenter);
    if (!to || frozen_here(s.index) || is_of_another_database(claim, s, context(s.index))) return;
    if (s.followed && !supersedes(claim, shared_claim_of(s, model_))) return;
    if (!s.followed && is_behind_probes(claim, context(s.index))) return;
    if (is_of_another_file(claim, s, context(s.index))) return;
    const std::string from = s.followed ? shared_claim_of(s, model_).datacenter : "";
    s.reign.term = std::max(s.reign.term, claim.term);
    engine_.follow_accepted(s, {*to, claim.epoch, claim.system, claim.counted_by}, now_);
    take_supersessions(s, context(s.index), claim);
    const bool moves = from != claim.datacenter;
    out_.services.push_back(stored(s, model_, now_));
    if (!moves) return;
    thaw_once(s.index, *to);
    out_.transitions.push_back(
        {.change = Change::primary_followed,
         .service = claim.service,
         .datacenter = claim.datacenter,
         .from = from,
         .to = claim.datacenter,
         .reason = "another name server follows the primary database in " + claim.datacenter,
         .decided = now_.mono});
}

} // namespace fairway::policies
