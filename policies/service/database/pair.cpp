#include "policies/service/database/pair.hpp"

#include "policies/health/readiness.hpp"
#include "policies/service/database/claims.hpp"
#include "policies/service/database/cold.hpp"
#include "policies/service/database/data_risk.hpp"
#include "policies/service/database/database.hpp"
#include "policies/service/database/lone_start.hpp"
#include "policies/service/database/offered_commands.hpp"
#include "policies/service/database/promotion_signs.hpp"
#include "policies/service/database/standbys.hpp"
#include "policies/service/database/switch_end.hpp"
#include "policies/service/sites/site_facts.hpp"
#include "policies/timeouts.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

using Basis = PairStanding::Basis;

struct PairSites {
    EndpointIndex own = 0, other = 0;
};

std::optional<PairSites> sites_of(const ServiceContext& c) {
    const Cluster& cluster = c.model.cluster;
    if (!cluster.pair || !c.service.follows_primary() || c.service.endpoints.size() != 2) return std::nullopt;
    const auto own = c.endpoint_in(cluster.nodes[cluster.self].datacenter);
    const auto other = c.endpoint_in(cluster.nodes[cluster.peer()].datacenter);
    return own && other ? std::optional(PairSites{*own, *other}) : std::nullopt;
}

/// The connection to the peer is known to have outlasted the last interruption.
bool is_connected(const ServiceState& s, const ServiceContext& c) {
    const NodeIndex peer = c.model.cluster.peer();
    const Instant interrupted = s.pair.interrupted;
    return c.votes->is_present(peer) &&
           (c.votes->peers[peer].since >= interrupted || c.now.mono - interrupted >= dead_link_noticed);
}

/// It claims the role with a higher epoch than the followed primary.
bool is_promoted(const SiteClaim& site, const ServiceState& s) {
    return s.followed && site.fresh && !site.superseded && site.epoch > s.followed->epoch;
}

/// The current switch of the database that has begun to replace the followed primary, on either node.
const Switch* replacing_switch(const ServiceState& s, const ServiceContext& c) {
    if (!s.followed) return nullptr;
    const auto replaces = [&](const Operation<Switch>& w) {
        return w->from == c.datacenter(s.followed->endpoint) && (w->fence.begun() || w->promotion_begun()) &&
               !w->rolled_back() &&
               void_reason(*w.is, *w.initiator, context_of(c, w.initiator->index)).empty();
    };
    return find_switch(s, c, replaces).is;
}

/// The promotion may have taken effect, and the old primary may have started again since its fence.
bool is_promotion_in_doubt(const ServiceState& s, const ServiceContext& c,
                           std::span<const SiteClaim> claims) {
    const auto to = promoted_after_fence(s, c);
    if (!to || is_seen_as_standby(claims[*to], s, c)) return false;
    // No node follows a target that shows an earlier history.
    if (claims[*to].fresh && !continues(claims[*to], s.followed) && is_in_contact(s, c)) return false;
    const Switch& w = *replacing_switch(s, c);
    const Instant fenced = c.now.at(w.fence.ended);
    const bool is_lost_from_sight = (w.waits() || claims[*to].mute) && !claims[*to].answers;
    const SiteClaim& old = claims[s.followed->endpoint];
    return (old.fresh && old.latest_begun >= fenced) || fenced < s.pair.interrupted ||
           (to == sites_of(c)->own && is_lost_from_sight);
}

/// The other database replies, or the primary has more standbys than its own datacenter.
bool has_sign_of_standby(const ServiceContext& c, PairSites sites) {
    bool replies = false;
    c.each_stateful(sites.other, [&](const MemberState& m) {
        replies |= proves_response(m.health.last, *m.spec.check) && m.health.last.reason != Reason::refused;
    });
    unsigned connected = 0, local = 0;
    c.each_stateful(sites.own, [&](const MemberState& m) {
        connected = std::max(connected, m.health.last.facts->standbys);
        local += m.health.last.facts->receives == true ? 1 : 0;
    });
    return replies || connected > local;
}

bool has_current_standby(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    const bool stands_by =
        c.service.has_cold_standbys() ? has_standby(s, c, e) : has_standby_database(s, c, e);
    return stands_by && !is_replaced(s, c, e) && !rpo_guard(s, c, e);
}

bool has_permission(const PairStanding& standing, Instant now) { return standing.may_fail_over_until > now; }

/// The peer's hook still works on this node's standby, and would go on beside a failover (G3).
bool occupies_peer(const Operation<Rejoin>& r) { return r.copy && !r.copy->forgotten && r->failure.empty(); }

/// Contact with the peer grants the permission to fail over, and responses of the primary extend it.
std::optional<Instant> permission_until(const ServiceState& s, const ServiceContext& c, PairSites sites) {
    const Instant now = c.now.mono;
    if (seat(s, c) != sites.other || !c.votes->is_pair()) return std::nullopt;
    const auto held = has_permission(s.pair, now) ? s.pair.may_fail_over_until : std::nullopt;
    if (!has_current_standby(s, c, sites.own) || std::ranges::any_of(rejoins_of(s, c), occupies_peer))
        return held;
    const Assembly::Peer& peer = c.votes->peers[c.model.cluster.peer()];
    if (is_in_contact(s, c) && now - peer.since >= contact_settles) return now + permission_lasts;
    Instant response{};
    c.each_stateful(sites.other,
                    [&](const MemberState& m) { response = std::max(response, m.health.responses.last()); });
    return held ? std::max(held, std::optional(response + permission_lasts)) : std::nullopt;
}

/// What one turn knows about the primary in this node's own datacenter.
struct OwnSite {
    bool contact = false;
    bool informed = false; ///< by the peer, or by a probe of the other database
    bool broken = false, being_replaced = false;
    bool just_promoted = false;
    bool peer_stopped = false; ///< it has said goodbye, and starts without the permission to fail over
    bool alone_for_long = false;
};

Basis basis_of(Basis before, const OwnSite& site) {
    if (!site.contact && (before == Basis::sole || site.just_promoted)) return Basis::sole;
    if (site.broken) return Basis::none;
    if (before == Basis::none && (!site.informed || site.being_replaced)) return Basis::none;
    const bool survives = (site.peer_stopped && !site.being_replaced) || site.alone_for_long;
    return survives && !site.contact ? Basis::sole : Basis::unbroken;
}

/// A service that a reload has added knows what the others know of its database.
Basis inherited_basis(const ServiceState& s, const ServiceContext& c) {
    for (const ServiceIndex other : sharing_database(s, c))
        if (c.all[other].pair.basis != Basis::none) return c.all[other].pair.basis;
    return Basis::none;
}

/// The peer has no record of a service that it has removed, but those of the others concern the same primary.
bool awaits_record_of_database(const ServiceState& s, const ServiceContext& c) {
    if (s.pair.basis != Basis::none || c.peer_claims->empty()) return false;
    return std::ranges::any_of(sharing_database(s, c), [&](ServiceIndex other) {
        return !c.all[other].frozen && c.peer_claims->contains(c.model.services[other].title());
    });
}

struct PairDecision {
    PairStanding standing;
    bool abstains = false;
};

PairDecision judge_own_site(const ServiceState& s, const ServiceContext& c, std::span<const SiteClaim> claims,
                            PairSites sites) {
    const Instant now = c.now.mono;
    PairStanding next = s.pair;
    OwnSite site{.contact = is_in_contact(s, c) && !awaits_record_of_database(s, c)};
    site.informed = site.contact || is_seen_as_standby(claims[sites.other], s, c);
    // A pooler hides a fence, because it goes on responding, and so does a start without the peer. The other
    // database may show the promotion, also after it has been seen as a standby.
    const bool may_hide_fence =
        !claims[sites.own].fresh || (!c.votes->informed && s.pair.basis != Basis::sole);
    const bool is_outranked = may_hide_fence && is_promoted(claims[sites.other], s);
    site.being_replaced = replacing_switch(s, c) != nullptr;
    // The failures of a drill are no break. A real one ends the drill, unless it is that of a known fence.
    const bool simulated = c.drill && c.drill->datacenter == c.datacenter(sites.own) && !site.being_replaced;
    site.broken =
        !only_played(c, sites.own) && ((!simulated && is_broken(claims[sites.own], c)) || is_outranked);
    site.just_promoted = s.followed && s.pair.follows_peer;
    site.peer_stopped = c.votes->is_pair() && c.votes->departed != 0;
    const bool alone =
        !site.informed && !site.broken && !c.doubt && !c.drill && !has_sign_of_standby(c, sites);
    next.alone_since = alone ? std::optional(next.alone_since.value_or(now)) : std::nullopt;
    site.alone_for_long = alone && now - *next.alone_since >= sole_after;
    const bool finds_promotion = !s.start.served() && is_promoted(claims[sites.other], s);
    if (finds_promotion && s.pair.basis == Basis::sole) next.basis = Basis::none;
    const bool is_new = !s.start.ever_served() && next.reviewed == Instant{} && !site.informed;
    next.basis = basis_of(is_new ? inherited_basis(s, c) : next.basis, site);
    next.promoted_here = (next.promoted_here || site.just_promoted) && !site.broken;
    // A record of the peer that awaits the next probe begins no abstention.
    const bool stays = is_connected(s, c) && !next.abstains_since && next.reviewed > next.interrupted;
    const bool knows = site.informed || stays || (next.basis != Basis::none && !site.broken);
    return {std::move(next), !knows && may_be_failed_over(s, c)};
}

/// With --without-cluster, the peer may have promoted this node's standby while this node was down.
bool may_have_missed_promotion(const ServiceState& s, const ServiceContext& c, const SiteClaim& own,
                               const SiteClaim& other) {
    const bool returns = s.pair.reviewed == Instant{} && c.votes->was_away && !c.votes->informed;
    if (!returns && !s.pair.doubts_standby) return false;
    if (!s.followed || is_in_contact(s, c) || !may_be_failed_over(s, c)) return false;
    bool probed = true;
    c.each_stateful(own.endpoint, [&](const MemberState& m) {
        probed &= !looked_at(m) || m.health.last.ended >= s.pair.interrupted;
    });
    const bool sees_database = own.answers || other.answers || is_seen_as_standby(own, s, c);
    const bool claims_role = own.fresh && !own.superseded && own.epoch >= s.followed->epoch;
    return !probed || !sees_database || claims_role;
}

PairDecision judge_pair(const ServiceState& s, const ServiceContext& c, std::span<const SiteClaim> claims,
                        PairSites sites) {
    const bool elsewhere = s.followed ? s.followed->endpoint == sites.other : claims[sites.other].fresh;
    PairDecision d = elsewhere ? PairDecision{s.pair} : judge_own_site(s, c, claims, sites);
    if (elsewhere) {
        d.standing.basis = Basis::none;
        d.standing.alone_since.reset();
        d.standing.promoted_here = false;
    }
    d.standing.doubts_standby =
        elsewhere && may_have_missed_promotion(s, c, claims[sites.own], claims[sites.other]);
    d.abstains |= d.standing.doubts_standby || is_promotion_in_doubt(s, c, claims);
    d.standing.follows_peer = elsewhere && s.followed;
    d.standing.may_fail_over_until = permission_until(s, c, sites);
    return d;
}

/// The process has stood still, as in a suspended virtual machine.
PairStanding after_pause(const PairStanding& standing, Instant now) {
    PairStanding next = after_interruption(standing, now);
    if (next.basis == Basis::unbroken) next.basis = Basis::none;
    next.promoted_here = false;
    next.alone_since.reset();
    next.cleared_switch.clear();
    next.cleared_rejoin.clear();
    return next;
}

/// Once its fence has begun beside the peer, or has succeeded with the permission, a switch is completed.
bool is_cleared(const Switch& w, const ServiceState& s, const ServiceContext& c) {
    if (s.pair.cleared_switch == w.id) return true;
    if (is_in_contact(s, c)) return w.fence.begun() || w.promotion_begun();
    return w.fence.done() && has_permission(s.pair, c.now.mono);
}

} // namespace

void review_pair(Turn& t) {
    const Instant now = t.c.now.mono;
    PairStanding& standing = t.s.pair;
    const Basis before = standing.basis;
    const auto sites = sites_of(t.c);
    const auto own = site_in_larger_cluster(t.c);
    if (own && t.c.votes) review_lone_start(t, *own);
    else if (own) t.abstains = standing.abstains_since && seat(t.s, t.c) == own && before != Basis::sole;
    else if (!sites) standing = {.abstains_since = standing.abstains_since};
    else if (!t.c.votes) // A preview has no news.
        t.abstains = standing.abstains_since && (standing.doubts_standby || seat(t.s, t.c) != sites->other) &&
                     before != Basis::sole;
    else {
        if (standing.reviewed != Instant{} && now - standing.reviewed > longest_pause)
            standing = after_pause(standing, now);
        PairDecision d = judge_pair(t.s, t.c, t.claims, *sites);
        standing = std::move(d.standing);
        t.abstains = d.abstains;
    }
    if (!sites || !t.c.votes) return;
    // A timeout that is not believed brings no further turn, and the primary may be back before the next
    // probe.
    if (standing.basis == Basis::unbroken)
        t.c.each_stateful(sites->own, [&](const MemberState& m) {
            if (m.health.held && m.health.claim.known == Role::primary && !m.health.awaited)
                t.out.look.push_back(m.id);
        });
    standing.reviewed = now;
    const bool awaits_permission = standing.follows_peer && !has_permission(standing, now);
    const bool connected = t.c.votes->is_present(t.c.model.cluster.peer());
    t.due(now + (connected && (awaits_permission || t.abstains) ? 1s : review_every));
    if (standing.may_fail_over_until) t.due(*standing.may_fail_over_until);
}

void note_pair_decisions(Turn& t) {
    PairStanding& standing = t.s.pair;
    t.news |= t.abstains != standing.abstains_since.has_value();
    standing.abstains_since =
        t.abstains ? std::optional(standing.abstains_since.value_or(t.c.now.mono)) : std::nullopt;
    if (!t.c.votes || !has_pair_database(t.c)) return;
    const auto& running = t.s.running;
    standing.cleared_switch = running && is_cleared(*running, t.s, t.c) ? running->id : "";
    if (!t.s.rejoin) standing.cleared_rejoin.clear();
}

PairStanding after_start(PairStanding stored, std::optional<Duration> absence, Instant now) {
    const bool continues =
        absence && *absence > -1s && *absence <= longest_restart && now.time_since_epoch() >= shortest_uptime;
    if (stored.basis == Basis::unbroken && !continues) stored.basis = Basis::none;
    return after_interruption(stored, now);
}

PairStanding after_interruption(PairStanding standing, Instant now) {
    standing.may_fail_over_until.reset();
    return after_reconnection(std::move(standing), now);
}

PairStanding after_reconnection(PairStanding standing, Instant now) {
    standing.interrupted = now;
    return standing;
}

PairStanding after_accepted_claim(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    PairStanding next = s.pair;
    next.doubts_standby = next.doubts_break = false;
    const auto sites = sites_of(c);
    if ((sites ? sites->own : site_in_larger_cluster(c)) == e) next.basis = Basis::sole;
    return next;
}

bool is_in_contact(const ServiceState& s, const ServiceContext& c) {
    return is_connected(s, c) && !c.peer_claims->contains(c.service.title());
}

std::optional<EndpointIndex> promoted_after_fence(const ServiceState& s, const ServiceContext& c) {
    const Switch* w = c.votes && has_pair_database(c) ? replacing_switch(s, c) : nullptr;
    return w && w->fence.done() && w->promotion_begun() ? c.endpoint_in(w->to) : std::nullopt;
}

std::optional<EndpointIndex> promoted_without_record(const ServiceState& s, const ServiceContext& c,
                                                     std::span<const SiteClaim> claims) {
    if (!s.pair.abstains_since || !may_be_replaced(s, c) || !is_connected(s, c)) return std::nullopt;
    if (s.pair.confirmed >= c.votes->peers[c.model.cluster.peer()].since) return std::nullopt;
    const SiteClaim& other = claims[sites_of(c)->other];
    return is_promoted(other, s) ? std::optional(other.endpoint) : std::nullopt;
}

bool has_pair_database(const ServiceContext& c) { return sites_of(c).has_value(); }

bool may_be_replaced(const ServiceState& s, const ServiceContext& c) {
    const auto sites = sites_of(c);
    return sites && seat(s, c) == sites->own && s.pair.basis == Basis::none;
}

bool may_fail_over_alone(const ServiceState& s, const ServiceContext& c) {
    return has_permission(s.pair, c.now.mono) && requires_fence(c.service);
}

bool may_be_rejoined_by_peer(const ServiceState& s, const ServiceContext& c) {
    const auto sites = sites_of(c);
    if (!sites || seat(s, c) != sites->other || !c.service.hooks.contains(Hook::Step::rejoin)) return false;
    return s.claims.claimed && !has_permission(s.pair, c.now.mono);
}

bool rejoin_needs_peer(const std::string& switch_id, const ServiceState& s, const ServiceContext& c) {
    return c.votes->is_pair() && has_pair_database(c) && !is_in_contact(s, c) && !s.pair.promoted_here &&
           s.pair.cleared_rejoin != switch_id;
}

OperatorMessage abstention_text(const ServiceState& s, const ServiceContext& c) {
    if (const auto own = site_in_larger_cluster(c)) return lone_start_text(s, c, *own);
    const Cluster& cluster = c.model.cluster;
    const ClusterNode &self = cluster.nodes[cluster.self], &peer = cluster.nodes[cluster.peer()];
    const auto promoted = promoted_after_fence(s, c);
    const std::string& standby = promoted ? c.datacenter(*promoted) : peer.datacenter;
    OperatorMessage message{self.name + " abstains, and returns SERVFAIL for " + c.service.title() + ". "};
    if (const auto sites = sites_of(c); sites && s.pair.doubts_standby) {
        message.prose += "It cannot know whether " + peer.name + " has moved the primary to " +
                         self.datacenter + " in its absence";
        const auto claims = claims_of(s, c);
        for (const EndpointIndex e : {sites->own, sites->other})
            if (claims[e].fresh)
                message.offers.push_back(
                    accept_claim_offer("if you know that the primary is in " + c.datacenter(e), s, c, e));
        if (message.offers.empty())
            message.prose += ". Start the database in " + self.datacenter + ", or reconnect the nodes";
        return message;
    }
    if (promoted) message.prose += "It cannot know whether the promotion in " + standby + " has taken effect";
    else
        message.prose += "It cannot know whether the primary is still in " + self.datacenter + ", because " +
                         peer.name + " and the database in " + standby + " are unreachable. Resolvers use " +
                         peer.name + " if it runs";
    if (const auto sites = sites_of(c)) {
        const EndpointIndex primary = seat(s, c).value_or(sites->own);
        message.offers.push_back(end_abstention_offer(
            "if you know that the database in " + standby + " has not been promoted", s, c, primary));
    }
    return message;
}

} // namespace fairway::policies
