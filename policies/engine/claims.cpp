// Which primary the nodes of a cluster follow (L27). A node that was away learns of a failover here, so it
// sends nobody to an old primary that has come back with it.
//
// Another node's record counts only after this node has probed the databases once more. Its earlier results
// would contradict the record: they would raise an alarm, or move the service back.
#include "policies/engine/state.hpp"
#include "policies/service/shared_claim.hpp"
#include "policies/service/superseded.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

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
        else all &= last.begun >= since || !last.facts.role;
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

void Engine::State::share_claim(ServiceState& s, Effects& out) {
    if (!votes || !s.followed) return;
    s.term = next_term(s.term, votes.self());
    out.votes.claims.push_back(shared_claim_of(s, *model));
}

void Engine::State::tell_claims(VoteMessage& all) const {
    for (const ServiceState& s : services)
        if (s.followed) all.claims.push_back(shared_claim_of(s, *model));
}

void Engine::State::take_claim(SharedClaim claim, Effects& out, Now now) {
    rename(claim.datacenter, other_names);
    for (auto* marks : {&claim.superseded, &claim.rejoined})
        for (std::string& datacenter : *marks) rename(datacenter, other_names);
    const auto index = model->find_titled(claim.service);
    if (!index || !model->services[*index].follows_primary()) return;
    if (ServiceState& s = services[*index]; s.followed) {
        const SharedClaim own = shared_claim_of(s, *model);
        const bool same = own.datacenter == claim.datacenter && is_same_reign(own, claim);
        if (same && take_supersessions(s, context(*index, now), claim)) {
            out.services.push_back(stored(s, *model, now));
            mark(*index);
        }
        if (supersedes(own, claim)) out.votes.claims.push_back(own); // The other node was away.
        if (!supersedes(claim, own)) return;
    }
    const auto waiting = votes.claims.find(claim.service);
    if (waiting != votes.claims.end() && !supersedes(claim, waiting->second.is)) {
        if (has_later_marks(claim, waiting->second.is)) waiting->second.is = claim;
        return;
    }
    votes.claims.insert_or_assign(claim.service, Assembly::ToldClaim{claim, now.mono});
    each_probed_database(context(*index, now), [&](const MemberState& m) { out.look.push_back(m.id); });
}

void Engine::State::review_claims(Effects& out, Now now) {
    std::erase_if(votes.claims, [&](const auto& entry) {
        const auto index = model->find_titled(entry.first);
        if (!index || !model->services[*index].follows_primary()) return true;
        if (!has_probed_since(services[*index], context(*index, now), entry.second.since)) return false;
        follow_told(services[*index], entry.second.is, out, now);
        mark(*index);
        return true;
    });
}

void Engine::State::follow_told(ServiceState& s, const SharedClaim& claim, Effects& out, Now now) {
    const auto to = model->endpoint_in(model->services[s.index], claim.datacenter);
    if (!to || frozen_here(s.index, now) || is_of_another_database(claim, s, context(s.index, now))) return;
    if (s.followed && !supersedes(claim, shared_claim_of(s, *model))) return;
    if (!s.followed && is_behind_probes(claim, context(s.index, now))) return;
    const std::string from = s.followed ? shared_claim_of(s, *model).datacenter : "";
    s.term = std::max(s.term, claim.term);
    follow_accepted(s, {*to, claim.epoch, claim.system, claim.counted_by}, now);
    take_supersessions(s, context(s.index, now), claim);
    const bool moves = from != claim.datacenter;
    out.services.push_back(stored(s, *model, now));
    if (!moves) return;
    thaw_once(s.index, *to);
    out.transitions.push_back(
        {.change = Change::primary_followed,
         .service = claim.service,
         .datacenter = claim.datacenter,
         .from = from,
         .to = claim.datacenter,
         .reason = "another name server follows the primary database in " + claim.datacenter,
         .decided = now.mono});
}

} // namespace fairway::policies
