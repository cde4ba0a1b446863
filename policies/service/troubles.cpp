#include "policies/service/troubles.hpp"

#include "config/sentence.hpp"
#include "policies/choose/all_down.hpp"
#include "policies/service/endpoints.hpp"
#include "policies/service/offers.hpp"
#include "policies/service/overrides.hpp"
#include "policies/service/ranking.hpp"
#include "policies/service/runbook/followers.hpp"
#include "policies/service/runbook/prospect.hpp"
#include "policies/service/runbook/switch.hpp"
#include "policies/service/runbook/trigger.hpp"
#include "policies/service/steering.hpp"

#include <algorithm>

namespace fairway::policies {

std::string database_targets(const ServiceContext& c, EndpointIndex e) {
    std::vector<std::string> all, primaries;
    c.each_stateful(e, [&](const MemberState& m) {
        if (is_told(*m.spec.check)) return;
        const auto add_to = [target = m.spec.target_text()](std::vector<std::string>& list) {
            if (std::ranges::find(list, target) == list.end()) list.push_back(target);
        };
        add_to(all);
        if (m.health.claim.known == Role::primary) add_to(primaries);
    });
    return listed(primaries.empty() ? all : primaries);
}

std::string database_address(const ServiceContext& c, EndpointIndex e) {
    const std::string targets = database_targets(c, e);
    return targets.empty() ? "in " + c.datacenter(e) : targets + " (" + c.datacenter(e) + ")";
}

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

Offer end_abstention_offer(std::string condition, const ServiceState& s, const ServiceContext& c,
                           EndpointIndex e) {
    if (!claims_of(s, c)[e].fresh)
        condition += ", start the primary in " + c.datacenter(e) + ", and then run";
    return accept_claim_offer(std::move(condition), s, c, e);
}

Offer accept_claim_offer(std::string condition, const ServiceState& s, const ServiceContext& c,
                         EndpointIndex e) {
    return {std::move(condition), command_text(Failover{c.service.title(), c.datacenter(e), true}, s, c),
            true};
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

/// For this node, or else for another one, which may outvote this one. A vote lasts through its hold-down.
static bool times_out(const MemberState& m, const ServiceContext& c) {
    if (!c.votes || !m.health.passed()) return is_silence(m.health.last.reason);
    const std::vector<Cast>& casts = c.votes->polls[&m - c.members.data()].casts;
    for (NodeIndex n = 0; n < casts.size(); ++n)
        if (const Cast& k = casts[n];
            c.votes->hears(n) && (k.vote == Vote::silent || (k.failing && k.vote != Vote::refused)))
            return true;
    return false;
}

bool only_database_times_out(const ServiceState& s, const ServiceContext& c) {
    if (!s.followed || !c.service.follows_primary()) return false;
    const EndpointIndex e = s.followed->endpoint;
    const auto has_targets = [](const BoundCheck& b) { return !b.members.empty(); };
    if (std::ranges::none_of(c.bound[e].application, has_targets) || application_fails(c, e) ||
        s.endpoints[e].assessment.application != Readiness::ready)
        return false;
    const auto is_former_primary = [](const MemberState& m) {
        return m.spec.stateful && m.health.claim.known == Role::primary;
    };
    const auto responds = [&](const MemberState& m) { return is_former_primary(m) && !times_out(m, c); };
    if (!c.any_member(e, is_former_primary) || c.any_member(e, responds)) return false;
    const Switch* w = moving_switch(s, c);
    return !w || !w->fence.begun();
}

bool is_minority_view(const ServiceState& s, const ServiceContext& c) {
    return c.votes && c.votes->peers.size() >= 3 && !c.votes->are_majority(c.votes->present()) &&
           only_database_times_out(s, c);
}

std::string no_primary_text(const ServiceState& s, const ServiceContext& c) {
    std::string text =
        only_database_times_out(s, c) ? "The database in " + c.datacenter(s.followed->endpoint) +
                                            " times out, while the application there passes."
        : is_only_out_of_reach(s, c) ? c.model.node.name + " reaches no database that accepts writes."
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

const Override* drain_of_address(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    const EndpointState& state = s.endpoints[e];
    if (state.drained.empty()) return nullptr;
    const std::vector<IpAddress>& addresses = c.service.endpoints[e].addresses;
    const std::string title = c.service.title();
    const Place place = place_of(c.model, c.service, title, c.datacenter(e));
    for (std::size_t i = 0; i < std::min(addresses.size(), state.assessment.healthy.size()); ++i)
        if (const Override* o = address_drain(c.overrides, place, addresses[i], c.now.wall);
            o && state.assessment.healthy[i])
            return o;
    return nullptr;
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
        if (!found && !own.empty()) found = std::move(own);
    });
    return found;
}

} // namespace fairway::policies
