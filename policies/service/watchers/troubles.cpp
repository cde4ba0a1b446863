#include "policies/service/watchers/troubles.hpp"

#include "config/sentence.hpp"
#include "policies/choose/all_down.hpp"
#include "policies/service/database/claims.hpp"
#include "policies/service/database/first_check.hpp"
#include "policies/service/database/followers.hpp"
#include "policies/service/database/unreadable.hpp"
#include "policies/service/runbook/gate.hpp"
#include "policies/service/sites/eligibility.hpp"
#include "policies/service/sites/ranking.hpp"
#include "policies/service/watchers/offers.hpp"
#include "policies/service/watchers/prospect.hpp"
#include "policies/service/when.hpp"

#include <algorithm>

namespace fairway::policies {

std::string two_primaries_text(const ServiceState& s, const ServiceContext& c,
                               std::span<const EndpointIndex> primaries) {
    std::vector<std::string> addresses;
    std::vector<EndpointIndex> unused;
    for (const EndpointIndex e : primaries) {
        addresses.push_back(database_address(c, e));
        if (!s.followed || s.followed->endpoint != e) unused.push_back(e);
    }
    std::string text = "Split brain: the databases " + listed(addresses) + " accept writes.";
    if (s.followed) add_sentence(text, "traffic stays on " + c.datacenter(s.followed->endpoint));
    if (unused.size() != 1) return text + " Stop all but the intended primary.";
    const std::string& second = c.datacenter(unused.front());
    const auto epoch_of = [&](EndpointIndex e) {
        return claim_of(e, c.bound[e], c.members, c.now.mono).epoch;
    };
    // It may have the only copy of all writes since a failover that this name server has missed.
    const bool promoted_later =
        s.followed && s.followed->epoch &&
        epoch_of(unused.front()) > std::max(s.followed->epoch, epoch_of(s.followed->endpoint));
    if (!promoted_later) return text + " Stop the one in " + second + ", unless it is the intended primary.";
    add_sentence(text, "the one in " + second + " has the higher epoch, so it was promoted later");
    add_sentence(text, "if that was a failover or otherwise intended, stop the one in " +
                           c.datacenter(s.followed->endpoint));
    add_sentence(text, "if it was a mistake, stop the promoted one");
    return text;
}

OperatorMessage stale_claim_text(const ServiceState& s, const ServiceContext& c, EndpointIndex second) {
    const SiteClaim claim = claim_of(second, c.bound[second], c.members, c.now.mono);
    const bool unrelated =
        !claim.system.empty() && !s.followed->system.empty() && claim.system != s.followed->system;
    // Without a cluster, this name server may have missed a failover back to it. It may be the only primary.
    const EndpointIndex seat = s.followed->endpoint;
    const bool may_be_current = !c.votes && !unrelated && s.endpoints[second].succession.superseded &&
                                (!claim.epoch || claim.epoch > s.followed->epoch) &&
                                !claim_of(seat, c.bound[seat], c.members, c.now.mono).fresh;
    std::vector<Offer> offers;
    if (const auto rejoin = stalled_rejoin(s, c);
        rejoin && rejoin->datacenter == c.datacenter(second) && !may_be_current)
        add_offer(offers, "to stop it and make it a standby", RetryRejoin{c.service.title()}, s, c);
    offers.push_back(accept_claim_offer("to use it as the primary instead", s, c, second));
    return {std::string("Split brain: the ") + (unrelated ? "database " : "old primary ") +
                database_address(c, second) + " accepts writes. " +
                (may_be_current ? "Check whether another name server has promoted it again. If not, stop it"
                                : "Stop it") +
                ". Traffic stays on " + c.datacenter(seat),
            std::move(offers)};
}

bool is_only_out_of_reach(const ServiceState& s, const ServiceContext& c) {
    if (!c.votes || !c.votes->hears_no_peer() || s.plan.choices.empty()) return false;
    if (const Switch* w = moving_switch(s, c); w && w->fence.done()) return false;
    const auto responds = [](const MemberState& m) {
        return looked_at(m) && !is_silence(m.health.last.reason);
    };
    return std::ranges::all_of(s.plan.choices, [&](const Choice& k) {
        if (k.endpoint == no_endpoint ||
            c.service.endpoints[k.endpoint].datacenter == c.model.node.datacenter)
            return false;
        return c.any_member(k.endpoint, looked_at) && !c.any_member(k.endpoint, responds);
    });
}

bool is_minority_view(const ServiceState& s, const ServiceContext& c) {
    return c.votes && c.votes->peers.size() >= 3 && !c.votes->are_majority(c.votes->present()) &&
           only_database_times_out(s, c);
}

/// The followed database may still accept writes.
static bool is_primary_out_of_reach(const ServiceState& s, const ServiceContext& c) {
    const Switch* w = moving_switch(s, c);
    return s.followed && !(w && w->fence.done()) && has_unseen_primary(c, s.followed->endpoint);
}

std::string no_primary_text(const ServiceState& s, const ServiceContext& c) {
    std::string text =
        only_database_times_out(s, c) ? "The database in " + c.datacenter(s.followed->endpoint) +
                                            " times out, while the application there passes."
        : is_only_out_of_reach(s, c)    ? c.model.node.name + " reaches no database that accepts writes."
        : is_primary_out_of_reach(s, c) ? "No reachable database accepts writes."
                                        : "No database accepts writes.";
    if (s.followed) add_sentence(text, "traffic stays on " + c.datacenter(s.followed->endpoint));
    add_sentence(text, held_switch(s, c) ? "a freeze holds the switch to " + held_switch(s, c)->to
                       : s.running       ? switch_progress(*s.running)
                                         : who_could_take_over(s, c));
    return text;
}

std::string partial_failure_text(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    if (s.endpoints[e].excluded)
        return "The application in " + c.datacenter(e) +
               ", which has the primary database, is unhealthy: " + observed_reason(s, c, e);
    return "The application in " + c.datacenter(e) +
           " is unhealthy. Traffic stays there with the primary database: " + observed_reason(s, c, e);
}

std::string all_excluded_text() {
    return "Overrides have taken every site out of rotation. DNS answers with an error (SERVFAIL).";
}

static std::string ranked_outage_text(const ServiceState& s, const ServiceContext& c) {
    if (answers_unreached_stores(s, c))
        return c.model.node.name +
               " reaches no majority of the name servers, and no store that works. It answers with the "
               "sites whose application passes, and cannot tell whether their stores work. Ask another name "
               "server "
               "before you bootstrap or promote anything";
    if (s.frozen) return "all sites are unhealthy. A freeze keeps the answer as it is";
    std::set<SiteClass> classes;
    for (const EndpointState& e : s.endpoints)
        if (!e.excluded) classes.insert(e.rank.settled);
    if (classes.size() < 2 || !is_ranked(c.service)) return all_down_text(c.service);
    return "all sites are unhealthy. DNS answers with those that are most likely to work (on_all_down)";
}

OperatorMessage outage_text(const ServiceState& s, const ServiceContext& c) {
    const std::vector<Offer> offers = ways_out(s, c);
    if (const Override* o = needless_exclusion(s, c))
        return {"all sites that get traffic are unhealthy. The checks of " + o->scope.to_string() +
                    " pass, but it is " +
                    (o->kind == Override::Kind::maintenance  ? "under maintenance"
                     : o->kind == Override::Kind::force_down ? "forced down"
                                                             : "drained") +
                    (s.frozen ? ". The service is also frozen" : ""),
                offers};
    const std::vector<std::string> idle = idle_sites(s, c);
    if (idle.empty()) return {ranked_outage_text(s, c), offers};
    const std::string text = "all sites that get traffic are unhealthy. " + listed(idle) +
                             (idle.size() == 1 ? " is healthy, but has" : " are healthy, but have") +
                             " weight 0";
    if (offers.empty()) return text + ". Raise the weight in the configuration, and reload";
    return {text, offers};
}

std::optional<std::vector<EndpointIndex>> stranded_branch(const ServiceState& s, const ServiceContext& c) {
    std::optional<std::vector<EndpointIndex>> found;
    each_strict_branch(c.service.policy, [&](const Branch& branch) {
        std::vector<EndpointIndex> own;
        for (EndpointIndex e = 0; e < s.endpoints.size(); ++e) {
            if (!includes(branch.policy, e)) continue;
            const EndpointState& state = s.endpoints[e];
            if (!named(c.service, e, 1)) continue; // it has no address of this family
            const Endpoint& endpoint = c.service.endpoints[e];
            const bool vacant = s.start.served() && endpoint.borrows() && endpoint.addresses.empty();
            const bool may_pass = state.readiness == Readiness::undecided && !vacant;
            if (!state.excluded && (usable_here(state) || may_pass)) return;
            own.push_back(e);
        }
        // A site that only its group or a delay keeps out serves the clients that have no other.
        const auto works = [&](EndpointIndex e) {
            return s.endpoints[e].observed.readiness == Readiness::ready && !s.endpoints[e].excluded;
        };
        if (!found && !std::ranges::all_of(own, works)) found = std::move(own);
    });
    return found;
}

namespace {

/// Another site says that it is primary, and nobody can tell a promotion from an old primary (L13).
const SiteClaim* claims_elsewhere(const ServiceState& s, std::span<const SiteClaim> claims) {
    for (const SiteClaim& k : claims)
        if (s.followed && k.endpoint != s.followed->endpoint && k.fresh && continues(k, s.followed))
            return &k;
    return nullptr;
}

} // namespace

OperatorMessage unreadable_text(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    const std::string& dc = c.datacenter(e);
    const MemberState* m = unreadable_member(c, e);
    if (!m) return "the database in " + dc + " cannot be read";
    const RoleTrack& t = m->health.claim;
    std::string text = "The database in " + dc + " responds, but since " +
                       when(c.now.wall_at(t.unreadable.value_or(c.now.mono)), c.now.wall) +
                       " Fairway cannot read whether it is primary.";
    const bool followed = s.followed && s.followed->endpoint == e;
    if (followed) text += " Traffic stays there.";
    const bool automatic =
        c.service.failover == Service::Failover::automatic && c.service.hooks.contains(Hook::Step::promote);
    const auto claims = claims_of(s, c);
    if (automatic && followed) {
        const NotAutomatic off = automatic_is_off(s, c, claims);
        text += off.text.empty() || off.untested
                    ? " Automatic failover is off meanwhile, unless everything in " + dc + " dies."
                    : " Automatic failover is off meanwhile.";
    }
    add_sentence(text, refusal_text(*m));
    const SiteClaim* other = followed ? claims_elsewhere(s, claims) : nullptr;
    if (!other) return text;
    const std::string& there = c.datacenter(other->endpoint);
    return {"The database in " + there + " reports that it is primary. " + text,
            {accept_claim_offer("If " + there + " is right", s, c, other->endpoint)}};
}

std::optional<RivalClaim> rival_of_unprobed(const ServiceState& s, const ServiceContext& c) {
    if (!s.followed || s.site_faults.unreadable || !s.claims.primaries.empty() || c.doubt)
        return std::nullopt;
    if (const Switch* w = moving_switch(s, c); w && !w->waits()) return std::nullopt;
    const EndpointIndex followed = s.followed->endpoint;
    if (!claim_of(followed, c.bound[followed], c.members, c.now.mono).dark) return std::nullopt;
    const auto claims = claims_of(s, c);
    const SiteClaim& own = claims[followed];
    const SiteClaim* other = own.unconfirmed ? claims_elsewhere(s, claims) : nullptr;
    if (!other || !other->serves || c.now.mono - other->since < unreadable_patience) return std::nullopt;
    const std::string &here = c.datacenter(own.endpoint), &there = c.datacenter(other->endpoint);
    return RivalClaim{{"The database in " + there + " reports that it is primary. The one in " + here +
                           " was primary until " + when(c.now.wall_at(own.claimed), c.now.wall) +
                           ", and Fairway cannot probe it any more. Traffic stays on " + here + ".",
                       {accept_claim_offer("If " + there + " is right", s, c, other->endpoint)}},
                      other->since};
}

OperatorMessage another_history_text(const ServiceState& s, const ServiceContext& c, const SiteClaim& site) {
    const std::string& dc = c.datacenter(site.endpoint);
    return {
        "the database in " + dc + " has a different history than before (" + difference(site, *s.followed) +
            "). Likely causes are a major upgrade, a restored backup, or an empty volume. Traffic stays on " +
            dc + ", and automatic failover is off",
        {accept_claim_offer("if its data is correct", s, c, site.endpoint)}};
}

} // namespace fairway::policies
