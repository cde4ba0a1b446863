#include "policies/service/database/lone_start.hpp"

#include "policies/service/database/offered_commands.hpp"
#include "policies/service/database/promotion_signs.hpp"
#include "policies/service/sites/site_facts.hpp"
#include "policies/timeouts.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

struct LoneStartDecision {
    PairStanding standing;
    bool abstains = false;
};

/// The others may fail over without this node, and it would not learn of that.
bool is_cut_off(const Assembly& votes) {
    return !votes.are_majority(votes.present()) && !(votes.cluster.etcd && votes.records_answer);
}

LoneStartDecision judge_lone_start(const ServiceState& s, const ServiceContext& c,
                                   std::span<const SiteClaim> claims, EndpointIndex own) {
    const Instant now = c.now.mono;
    const Assembly& votes = *c.votes;
    PairStanding next{.reviewed = s.pair.reviewed, .abstains_since = s.pair.abstains_since};
    const bool may_be_unlinked = votes.added_by_reload && !votes.informed;
    if (!s.followed || s.followed->endpoint != own || votes.acts() || may_be_unlinked) return {next};
    // A node that has just started believes the first node that it reaches.
    const bool has_break =
        is_cut_off(votes) && !only_played(c, own) && (s.pair.doubts_break || is_broken(claims[own], c));
    if (votes.informed &&
        !has_break) { // The records of the others arrive after the connection, and may await a probe.
        if (is_cut_off(votes)) next.basis = s.pair.basis; // An operator's --accept-claim lasts that long.
        const bool opening_is_over = !votes.was_away || next.reviewed >= votes.asks_until;
        const bool has_waited = next.abstains_since && opening_is_over;
        const bool awaits =
            now - next.reviewed < records_arrive || c.peer_claims->contains(c.service.title());
        return {next, has_waited && awaits};
    }
    next.basis = s.pair.basis;
    next.reviewed = now;
    const auto may_be_promoted = [&](const SiteClaim& site) {
        return site.endpoint != own && !is_seen_as_standby(site, s, c);
    };
    const bool has_missed_time =
        has_break || votes.was_away || s.pair.doubts_standby || now >= votes.asks_until;
    const bool abstains = has_missed_time && next.basis != PairStanding::Basis::sole &&
                          std::ranges::any_of(claims, may_be_promoted) && may_be_failed_over(s, c);
    next.doubts_break = abstains && has_break;
    return {next, abstains};
}

} // namespace

std::optional<EndpointIndex> site_in_larger_cluster(const ServiceContext& c) {
    const Cluster& cluster = c.model.cluster;
    if (cluster.nodes.size() < 3 || !c.service.follows_primary()) return std::nullopt;
    return c.endpoint_in(cluster.nodes[cluster.self].datacenter);
}

void review_lone_start(Turn& t, EndpointIndex own) {
    LoneStartDecision d = judge_lone_start(t.s, t.c, t.claims, own);
    d.standing.doubts_standby = d.abstains;
    t.s.pair = std::move(d.standing);
    t.abstains = d.abstains;
    // A timeout that an isolated node does not believe brings no turn.
    if (t.abstains || (seat(t.s, t.c) == own && is_cut_off(*t.c.votes))) t.due(t.c.now.mono + 1s);
    if (!t.c.votes->informed) t.due(t.c.votes->asks_until);
}

OperatorMessage lone_start_text(const ServiceState& s, const ServiceContext& c, EndpointIndex own) {
    const char* why =
        s.pair.doubts_break
            ? "that database has failed its probes while this node reached no majority and no etcd"
            : "it has reached no other name server since it started";
    OperatorMessage message{c.model.node.name + " abstains, and returns SERVFAIL for " + c.service.title() +
                            ". It cannot know whether the primary is still in " + c.datacenter(own) +
                            ", because " + why + ". Resolvers use the others if they run"};
    message.offers.push_back(
        end_abstention_offer("if you know that no other database has been promoted", s, c, own));
    return message;
}

} // namespace fairway::policies
