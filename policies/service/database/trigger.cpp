#include "policies/service/database/trigger.hpp"

#include "policies/health/hidden_role.hpp"
#include "policies/service/database/cold.hpp"
#include "policies/service/database/database.hpp"
#include "policies/service/database/followers.hpp"
#include "policies/service/database/standbys.hpp"
#include "policies/service/database/systems.hpp"
#include "policies/service/database/unreadable.hpp"
#include "policies/service/overrides/rulings.hpp"
#include "policies/service/sites/quorum.hpp"
#include "policies/service/sites/site_facts.hpp"
#include "policies/service/when.hpp"
#include "policies/timeouts.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

template<class F> void each_database(const ServiceContext& c, EndpointIndex e, F f) {
    c.each_stateful(e, [&](const MemberState& m) {
        if (reports_of(m.spec.check->kind).role) f(m);
    });
}

/// Since when all of the site has been silent.
Instant silent_since(const ServiceContext& c, EndpointIndex e) {
    Instant since{};
    c.each_member(e, [&](const MemberState& m) {
        if (looked_at(m)) since = std::max(since, m.health.unanswered_since);
    });
    return since;
}

/// Somebody outside of the silent site and of this node's own has answered since: the silence is not our own
/// fault.
bool witnessed(const ServiceContext& c, EndpointIndex e, Instant since) {
    const DatacenterIndex silent = c.service.endpoints[e].datacenter;
    return std::ranges::any_of(c.members, [&](const MemberState& m) {
        const bool outside =
            !m.datacenter || (m.datacenter != silent && m.datacenter != c.model.node.datacenter);
        return outside && !is_of_team(m) && speaks_itself(m) && m.health.last.heard() &&
               m.health.last.begun >= since;
    });
}

bool serves_as_primary(const MemberState& m) {
    const Observation& last = m.health.last;
    return last.facts->role == Role::primary && last.outcome != Outcome::fail &&
           last.outcome != Outcome::unknown;
}

/// An application that turns the request away may mean our request and not its users' (L15). Under
/// `force up` an operator has declared the same of any response.
bool may_be_ours(const ServiceContext& c, EndpointIndex e) {
    const bool forced = is_forced_up(c, e);
    for (const BoundCheck& b : c.bound[e].application)
        for (MemberSlot slot : b.members) {
            const Observation& last = c.members[slot].health.last;
            const bool responds =
                last.outcome == Outcome::fail && last.answered() && last.reason != Reason::refused;
            if (last.perhaps_ours || (forced && responds)) return true;
        }
    return false;
}

/// No database of the site serves as primary, and none speaks about us or cannot be looked at.
bool no_database_serves(const ServiceContext& c, EndpointIndex e, bool silence_counts) {
    bool any = false, fails = true;
    each_database(c, e, [&](const MemberState& m) {
        any = true;
        const Observation& last = m.health.last;
        // A check that has passed without a role, such as that of a backup's age, hides no primary.
        const bool has_no_role = m.health.last_pass && !m.health.claim.known;
        const bool others_see_it = m.health.shared && !has_no_role &&
                                   m.health.verdict() == Readiness::ready && last.outcome == Outcome::fail;
        const bool unknown = last.begun == Instant{} || last.outcome == Outcome::unknown || m.health.held ||
                             others_see_it || hides_role(last, m.spec.check->kind);
        const bool silent = last.outcome == Outcome::fail && is_silence(last.reason);
        fails &= !unknown && !serves_as_primary(m) && (!silent || silence_counts);
    });
    return any && fails;
}

/// Its silence counts only while the application there fails as well: a firewall that drops our packets looks
/// the same, and so does one that turns our requests to the application away.
bool database_fails(const ServiceContext& c, EndpointIndex e) {
    return no_database_serves(c, e, application_fails(c, e) && !may_be_ours(c, e));
}

/// A check of the database that is down by inconclusive failures; null: there is none.
const MemberState* excused_member(const ServiceContext& c, EndpointIndex e) {
    const MemberState* found = nullptr;
    c.each_stateful(e, [&](const MemberState& m) {
        if (m.health.excused && m.health.verdict() == Readiness::unready) found = &m;
    });
    return found;
}

/// The check that makes a site ineligible for a service or its group, if only inconclusive failures do (L1a).
/// Null: none does, or there is a conclusive failure as well.
const MemberState* only_inconclusive(const ServiceContext& c, EndpointIndex e) {
    const MemberState* found = nullptr;
    bool conclusive = false;
    each_in_group(c, e, [&](const ServiceContext& its, EndpointIndex there) {
        conclusive = conclusive || application_fails(its, there);
        if (conclusive) return;
        if (its.service.follows_primary()) return; // its database does not decide where the group is
        const MemberState* excused = excused_member(its, there);
        if (excused) found = excused;
        const Assessment a = assess(its.service, its.service.endpoints[there], its.bound[there], its.members,
                                    Measure::verdict);
        conclusive = !excused && a.stateful == Readiness::unready;
    });
    return conclusive ? nullptr : found;
}

/// Every service that uses this database is down in the site: nobody is served there any more. One that has
/// no application to look at is served as long as its database is.
bool all_users_down(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    return !c.users || std::ranges::none_of(c.users->served[c.service.endpoints[e].datacenter],
                                            [&](ServiceIndex o) { return share_database(s, c, c.all[o]); });
}

/// A probe error soon after a reported failure is no recovery if nothing else can use the database either. In
/// a crash loop, Patroni reports the state "unknown" from each crash until its next cycle.
bool is_between_failures(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    const MemberState* m = unreadable_member(c, e);
    if (!m || c.any_member(e, serves_as_primary)) return false;
    const RoleTrack& last = m->health.claim;
    if (!last.unclaimed || last.ended < *last.unclaimed ||
        c.now.mono - last.ended >= c.service.no_primary_hold)
        return false;
    const bool patroni_fails = std::holds_alternative<PatroniCheck>(m->spec.check->kind) &&
                               m->health.last.reason == Reason::not_admitted;
    return patroni_fails || (application_fails(c, e) && !may_be_ours(c, e) && all_users_down(s, c, e));
}

/// Why the other name servers do not bear out that the site is gone; empty: they do (L28). Leaving a site by
/// DNS is cheap, and fencing it is not.
std::string not_borne_out(const ServiceContext& c, EndpointIndex e) {
    const Assembly& votes = *c.votes;
    const std::string& site = c.datacenter(e);
    NodeSet pass = 0;
    bool fails = c.drill && c.drill->datacenter == site;
    c.each_member(e, [&](const MemberState& m) {
        pass |= passing_nodes(c, m);
        const std::vector<Cast>& casts = votes.polls[&m - c.members.data()].casts;
        for (NodeIndex n = 0; n < casts.size(); ++n) fails |= votes.hears(n) && casts[n].vote > Vote::pass;
    });
    if (pass != 0) return votes.names(pass) + " still reached something in " + site;
    if (votes.decides_alone()) return {};
    if (votes.is_pair()) return lacks_quorum(c, e, Loss::target);
    if (votes.places.names.size() - votes.places.find(site).has_value() < 2)
        return "only one datacenter besides " + site +
               " has a name server, and a network partition would look the same";
    if (!votes.are_majority(votes.present(), site))
        return "most of the name servers outside of " + site + " are unreachable";
    return fails ? lacks_quorum(c, e, Loss::site) : "no name server has reported yet that " + site + " fails";
}

/// A database or an application that fails in a living site may only refuse some name servers. So most places
/// have to vote on it, and no node may reach it (L28).
Outage with_votes(Outage o, const ServiceContext& c, EndpointIndex e) {
    if (!c.votes || o.kind == Outage::Kind::none) return o;
    const NodeSet others = disputing_nodes(c, e);
    o.disputed = others != 0;
    const Instant held = o.starts;
    o.starts = std::max(o.starts, first_votes_due(c, e));
    if (o.kind == Outage::Kind::site_gone || !o.person.empty()) return o;
    if (o.disputed)
        o.person = c.votes->names(others) + " still reached the failing targets in " + c.datacenter(e);
    else if (c.votes->decides_alone()) return o;
    else if (!c.votes->are_majority(c.votes->present()))
        o.person =
            "too few name servers are reachable, so " + c.datacenter(e) + " may fail only for this one";
    else o.person = lacks_quorum(c, e, Loss::target);
    if (!o.person.empty()) o.asks = std::max(o.asks, held - c.service.no_primary_hold + others_catch_up);
    return o;
}

/// Hooks that touch no database need no majority to be running. One that runs has to vote on the failure,
/// though.
Outage unconfirmed_by_others(const ServiceContext& c, EndpointIndex e, Instant since) {
    if (!c.votes || c.votes->acts() || !c.votes->are_majority(c.votes->present())) return {};
    std::string why = lacks_quorum(c, e, Loss::target);
    if (why.empty()) return {};
    return {
        .kind = Outage::Kind::application_down, .person = std::move(why), .asks = since + others_catch_up};
}

/// The remaining nodes would not believe the timeouts of a lost site (L25).
bool would_be_isolated(const ServiceContext& c, EndpointIndex e) {
    const Assembly& votes = *c.votes;
    NodeSet reached = votes.present();
    if (votes.are_majority(reached & ~votes.nodes_in(c.datacenter(e)))) return false;
    for (const MemberState& m : c.members) {
        if (!m.health.last.heard() || is_told(*m.spec.check) || is_of_team(m)) continue;
        if (!m.datacenter) return false;
        reached |= votes.nodes_in(m.spec.datacenter);
    }
    return !votes.are_majority(reached & ~votes.nodes_in(c.datacenter(e)));
}

/// All references time out, so a node that probes no third datacenter would doubt itself and not vote (L4).
bool too_many_would_doubt(const ServiceContext& c, EndpointIndex e) {
    if (!references_time_out(c)) return false;
    NodeSet sure = 0;
    for (const MemberState& m : c.members)
        if (m.datacenter && m.spec.datacenter != c.datacenter(e) && m.health.last.heard() && !is_of_team(m))
            sure |= c.votes->present() & ~c.votes->nodes_in(m.spec.datacenter);
    return !c.votes->are_majority(sure, c.datacenter(e));
}

Outage gone(const ServiceContext& c, EndpointIndex e, Duration delay = {}) {
    Outage o{.kind = Outage::Kind::site_gone, .asks = c.now.mono};
    o.starts = std::max(c.now.mono, silent_since(c, e) + delay);
    o.what = "nothing in " + c.datacenter(e) + " responds any more";
    if (c.votes) {
        o.person = not_borne_out(c, e);
        if (o.person.empty() && c.votes->is_pair() && !refuses(c, e) && !witnessed(c, e, silent_since(c, e)))
            o.person = "no reference has responded since, so this name server may be isolated";
        if (o.person.empty()) return o;
        o.person = c.datacenter(e) + " may be down, but " + o.person;
        c.each_member(
            e, [&](const MemberState& m) { o.asks = std::max(o.asks, m.health.since() + others_catch_up); });
        return o;
    }
    if (!refuses(c, e) && !witnessed(c, e, silent_since(c, e)))
        o.person =
            c.datacenter(e) +
            " is unreachable, and no other site has responded since, so this name server may be isolated";
    return o;
}

Outage database_down(const ServiceState& s, const ServiceContext& c, const SiteClaim& site) {
    Outage o{.kind = Outage::Kind::database_down};
    o.starts = o.asks = *s.site.database_down + c.service.no_primary_hold;
    o.what = "no database in " + c.datacenter(site.endpoint) + " has been seen to accept writes since " +
             policies::when(c.now.wall_at(*s.site.database_down), c.now.wall);
    const bool names_no_role = site.ended() && site.known && !site.answers;
    if (names_no_role) o.asks = c.now.mono;
    // A cluster manager that restarts its database keeps the leader lock: it may be back at any moment.
    if (site.fresh)
        o.person = "the database in " + c.datacenter(site.endpoint) +
                   " still reports that it is primary, although it serves no clients";
    const auto& losses = s.site.losses;
    if (losses.size() == SiteWatch::many && losses.back() - losses.front() <= losses_count_for) {
        o.person = "the primary in " + c.datacenter(site.endpoint) + " has failed " +
                   std::to_string(SiteWatch::many) + " times within 10 minutes";
        o.starts = o.asks = c.now.mono;
    }
    return o;
}

/// The machine of the database may be dead behind a health page that does not use it. An operator can tell.
Outage database_silent(const ServiceContext& c, EndpointIndex e) {
    return {.kind = Outage::Kind::database_down,
            .what = "the database in " + c.datacenter(e) + " is unreachable",
            .person = "the application in " + c.datacenter(e) +
                      " does not fail, so its database may be unreachable only for Fairway",
            .starts = Instant::max(),
            .asks = c.now.mono};
}

bool database_moves_automatically(const ServiceState& s, const ServiceContext& c) {
    const auto is_automatic = [](const Service& service) {
        return service.failover == Service::Failover::automatic;
    };
    return is_automatic(c.service) || std::ranges::any_of(followers_of(s, c), [&](ServiceIndex other) {
               return is_automatic(c.model.services[other]);
           });
}

/// The application may be just the first target of a lost site to fail, and that loss needs no approval. So
/// no operator is asked until some node has seen the primary since. The probes of other nodes bring no turn.
void await_primary(Outage& o, const ServiceContext& c, const SiteClaim& site, Instant since) {
    if (site.claimed >= since) return;
    o.asks = std::min(o.starts, c.now.mono + 1s);
    each_database(c, site.endpoint, [&](const MemberState& m) {
        if (looked_at(m) && m.health.last.begun < since && !m.health.failing()) o.look.push_back(m.id);
    });
}

Outage application_down(const ServiceState& s, const ServiceContext& c, const SiteClaim& site) {
    Outage o{.kind = Outage::Kind::application_down, .asks = c.now.mono};
    o.starts = *s.site.application_down + c.service.no_primary_hold;
    if (database_moves_automatically(s, c)) await_primary(o, c, site, *s.site.application_down);
    const std::string lost = partial_loss(c, site.endpoint);
    // A switch keeps this reason while it waits, and the database may fail meanwhile.
    o.what = "the application in " + c.datacenter(site.endpoint) + " is unhealthy";
    if (!lost.empty()) o.what += ", and " + lost;
    if (!requires_fence(c.service)) o.person = database_runs_on();
    else if (has_not_started(s)) // It might not start in the other site either, and move back and forth.
        o.person =
            "the application in " + c.datacenter(site.endpoint) + " has not passed since the promotion";
    else if (!all_users_down(s, c, site.endpoint))
        o.person = "the database still runs, and other services use it in " + c.datacenter(site.endpoint);
    return o;
}

/// What has not passed once since it was configured proves nothing by failing: its address may be mistyped.
/// Empty: something of these checks has passed, or they look at nothing. `silent`: nothing answers there, so
/// only the address could be wrong.
std::string never_passed(const ServiceContext& c, std::span<const BoundCheck> checks, bool silent = false) {
    const MemberState* first = nullptr;
    for (const BoundCheck& b : checks)
        for (const MemberSlot slot : b.members) {
            const MemberState& m = c.members[slot];
            if (m.health.proved || m.health.claim.known || (silent && m.health.address_proved)) return {};
            if (!first) first = &m;
        }
    if (!first) return {};
    return "the check " + first->spec.check->name + " of " + first->spec.target_text() + " in " +
           first->spec.datacenter + " has never passed. It may have a wrong address";
}

/// The same of the applications that fail in a site: the service's own, and those that it moves with.
std::string applications_never_passed(const ServiceContext& c, EndpointIndex e) {
    std::string why;
    bool has_worked = false;
    each_in_group(c, e, [&](const ServiceContext& its, EndpointIndex there) {
        if (!application_fails(its, there)) return;
        const std::string its_why = never_passed(its, its.bound[there].application);
        if (why.empty()) why = its_why;
        has_worked |= its_why.empty();
    });
    return has_worked ? "" : why;
}

/// Why a failure in a site may be one of the configuration; empty: what fails there has worked.
std::string mistyped(const ServiceContext& c, EndpointIndex e, Outage::Kind kind) {
    using enum Outage::Kind;
    std::string why;
    if (kind == site_gone || kind == database_down) why = never_passed(c, c.bound[e].stateful);
    if (why.empty() && kind == site_gone) why = never_passed(c, c.bound[e].application, true);
    if (kind == application_down) why = applications_never_passed(c, e);
    return why;
}

Outage judged_outage(Outage seen, const ServiceContext& c, EndpointIndex e) {
    Outage o = with_votes(std::move(seen), c, e);
    if (std::string why = mistyped(c, e, o.kind); !why.empty()) o.person = std::move(why);
    return o;
}

Outage seen_outage(const ServiceState& s, const ServiceContext& c, std::span<const SiteClaim> claims) {
    const EndpointIndex e = s.followed->endpoint;
    if (site_gone(c, e)) return gone(c, e, failover_delay(s, c));
    if (s.site.database_down && unreadable_member(c, e) && !database_fails(c, e)) return {};
    if (s.site.database_down) return database_down(s, c, claims[e]);
    // The site is watched before the services of a group are joined, so one of them may have recovered since.
    const bool fails =
        s.endpoints[e].group.verdict == Readiness::unready || application_justifies_failover(c, e);
    if (claims[e].fresh && s.site.application_down && fails && !s.endpoints[e].excluded && !is_starting(s, c))
        return application_down(s, c, claims[e]);
    if (s.absence.critical && no_database_serves(c, e, true) && witness_of(c, e).text.empty())
        return database_silent(c, e);
    return {};
}

} // namespace

bool references_time_out(const ServiceContext& c) {
    const auto times_out = [&](MemberSlot slot) {
        const MemberHealth& h = c.members[slot].health;
        return h.works.verdict == Readiness::unready && !h.last.heard();
    };
    return c.binding && !c.binding->references.empty() &&
           std::ranges::all_of(c.binding->references, times_out);
}

bool database_is_disputed(const ServiceContext& c, EndpointIndex e) {
    bool disputed = false;
    each_database(c, e, [&](const MemberState& m) { disputed |= disputing_nodes(c, m) != 0; });
    return disputed;
}

SiteWatch watched_site(const ServiceState& s, const ServiceContext& c, const SiteClaim& site) {
    const EndpointIndex e = site.endpoint;
    SiteWatch w = s.site.endpoint == e ? s.site : SiteWatch{.endpoint = e};
    const auto note = [&](std::optional<Instant>& since, bool fails) {
        if (!fails) since.reset();
        else if (!since) since = c.now.mono;
    };
    const bool failed = w.database_down.has_value();
    note(w.database_down, database_fails(c, e) || (failed && is_between_failures(s, c, e)));
    if (failed && !w.database_down) w.application_down.reset(); // It could not work without its database.
    const bool others_fail =                                    // others of its group
        s.endpoints[e].group.verdict == Readiness::unready &&
        !(s.endpoints[e].group.excused && only_inconclusive(c, e));
    note(w.application_down, others_fail || (application_justifies_failover(c, e) && !may_be_ours(c, e)));
    const Switch* moving = moving_switch(s, c);
    const bool by_us = moving && (moving->fence.begun() || moving->promotion_begun());
    // A new process detects the failure again that its predecessor has counted.
    const bool counted = !w.losses.empty() && w.losses.back() < s.born && site.claimed <= w.losses.back();
    if (w.database_down && !failed && site.known && !by_us && !counted) {
        w.losses.push_back(c.now.mono);
        if (w.losses.size() > SiteWatch::many) w.losses.erase(w.losses.begin());
    }
    return w;
}

Outage outage_of(const ServiceState& s, const ServiceContext& c, std::span<const SiteClaim> claims) {
    if (!s.followed || c.doubt) return {};
    const EndpointIndex e = s.followed->endpoint;
    const bool elsewhere = std::ranges::any_of(
        claims, [&](const SiteClaim& k) { return k.endpoint != e && k.fresh && continues(k, s.followed); });
    if (elsewhere || s.claims.another_history) return {};
    return judged_outage(seen_outage(s, c, claims), c, e);
}

Outage outage_of_active(const ServiceContext& c, EndpointIndex e, Instant since) {
    const auto& hooks = c.service.hooks;
    if (const MemberState* m = hooks.empty() ? nullptr : only_inconclusive(c, e))
        return {.kind = Outage::Kind::database_down,
                .person = "the check " + m->spec.check->name + " in " + c.datacenter(e) +
                          " fails in a way that may affect only Fairway, so no hook starts automatically",
                .starts = c.now.mono,
                .asks = c.now.mono};
    if (!hooks.contains(Hook::Step::fence) && !hooks.contains(Hook::Step::promote)) return {};
    if (!c.service.stateful) return unconfirmed_by_others(c, e, since);
    if (site_gone(c, e)) return judged_outage(gone(c, e), c, e);
    const bool application = application_fails(c, e);
    Outage o{.kind = application ? Outage::Kind::application_down : Outage::Kind::database_down,
             .starts = since + c.service.no_primary_hold,
             .asks = c.now.mono};
    const bool said = c.any_member(e, [](const MemberState& m) {
        const Observation& last = m.health.last;
        const bool unmet = m.health.requirements() == Readiness::unready && last.answered();
        return unmet || (last.outcome == Outcome::fail && !is_silence(last.reason) && !last.perhaps_ours);
    });
    if (!said)
        o.person = c.datacenter(e) + " is unreachable, and nothing there has reported a failure, so only "
                                     "this name server may be blocked";
    return judged_outage(std::move(o), c, e);
}

Outage outage_of_group(const ServiceContext& c, EndpointIndex e) {
    Outage own = outage_of_active(c, e, c.now.mono);
    if (only_inconclusive(c, e)) return own;
    if (!c.votes || own.kind == Outage::Kind::none) return {};
    return with_votes({.kind = Outage::Kind::application_down}, c, e);
}

std::string mistyped(const ServiceContext& c, EndpointIndex e, SwitchCause cause) {
    using enum Outage::Kind;
    switch (cause) {
    case SwitchCause::application_down: return mistyped(c, e, application_down);
    case SwitchCause::site_down: return mistyped(c, e, site_gone);
    case SwitchCause::primary_gone:
        return mistyped(c, e, fairway::policies::site_gone(c, e) ? site_gone : database_down);
    default: return {}; // a person has ordered it
    }
}

std::string database_runs_on() {
    return "the old database still runs, and no required fence hook would stop it";
}

std::string cannot_prove_loss(const ServiceContext& c, EndpointIndex e) {
    const std::string& site = c.datacenter(e);
    if (c.votes && c.votes->is_pair())
        return references_time_out(c)
                   ? "no reference responds, so the loss of " + site + " would look like an isolation"
                   : "";
    if (c.votes && !c.votes->acts()) {
        if (c.votes->places.names.size() - c.votes->places.find(site).has_value() < 2)
            return "only one datacenter besides " + site +
                   " has a name server, and a network partition would look like a dead site";
        if (c.votes->are_majority(c.votes->present(), site)) {
            if (would_be_isolated(c, e))
                return "the name servers outside of " + site +
                       " would reach only half of the locations, and no reference";
            if (too_many_would_doubt(c, e))
                return "no reference responds, so too few name servers could confirm the loss of " + site;
            return lacks_quorum(c, e, Loss::site);
        }
        const auto all = static_cast<NodeSet>((std::uint64_t{1} << c.votes->peers.size()) - 1);
        return "too few of the other name servers are reachable. Without " +
               c.votes->names(all & ~c.votes->present() & ~c.votes->nodes_in(site)) +
               " no majority could confirm the loss of " + site;
    }
    const NodeSet stopped = c.votes ? c.votes->departed & ~c.votes->nodes_in(site) : 0;
    if (stopped != 0 && !c.votes->are_majority(c.votes->present(), site))
        return "the last votes of " + c.votes->names(stopped) +
               " count for a minute after a shutdown, and would keep " + site + " healthy";
    if (refuses(c, e) || witnessed(c, e, Instant{})) return {};
    return "only " + site +
           " and this name server's own site respond. A third site or a reference is needed to distinguish a "
           "dead site from a network partition";
}

} // namespace fairway::policies
