#include "policies/service/database/standbys.hpp"

#include "policies/service/database/cold.hpp"
#include "policies/service/database/data_risk.hpp"
#include "policies/service/database/site_data.hpp"
#include "policies/service/sites/site_facts.hpp"

#include <algorithm>
#include <tuple>

namespace fairway::policies {

namespace {

template<class F> void each_standby(const ServiceContext& c, F f) {
    for (EndpointIndex e = 0; e < c.bound.size(); ++e)
        c.each_stateful(e, [&](const MemberState& m) {
            if (m.health.claim.known == Role::standby) f(e, m);
        });
}

bool is_comparable(const ServiceState& s, const MemberState& m) {
    return m.replication->read && follows_present_primary(s, m);
}

/// The position with which the database would be promoted.
std::uint64_t promoted_position(const ServiceState& s, const SiteDatabase& database) {
    std::vector<std::uint64_t> positions;
    for (const MemberState* m : database.elects ? database.members : database.counted)
        positions.push_back(is_comparable(s, *m) && m->health.verdict() == Readiness::ready ? *m->position
                                                                                            : 0);
    return database.elects ? std::ranges::max(positions) : std::ranges::min(positions);
}

std::uint64_t total_position(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    std::uint64_t total = 0;
    for (const SiteDatabase& database : site_data(s, c, e).databases) total += promoted_position(s, database);
    return total;
}

/// How many other services follow the same database, and could not be served from this datacenter.
std::size_t stranded_services(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    std::optional<MemberSlot> shared;
    for (const BoundCheck& b : c.bound[e].stateful)
        for (const MemberSlot slot : b.members)
            if (!shared || c.members[slot].services.size() > c.members[*shared].services.size())
                shared = slot;
    if (!shared || !c.users) return 0;
    const auto those = c.users->stranded.find(*shared);
    return those == c.users->stranded.end() ? 0 : those->second.size() - those->second.count(s.index);
}

bool stands_by(const ServiceState& s, const ServiceContext& c, EndpointIndex e, bool group_objects) {
    const EndpointState& state = s.endpoints[e];
    if (state.excluded) return false;
    if (c.service.has_cold_standbys())
        return is_cold(s, c, e) && copy_verdict(c, e) == Readiness::ready && !claims_primary(c, e);
    return proven_application(state) == Readiness::ready && !group_objects && has_standby_database(s, c, e);
}

} // namespace

bool has_standby(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    return stands_by(s, c, e, group_fails(s.endpoints[e]));
}

bool has_standby_database(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    const EndpointState& state = s.endpoints[e];
    bool standby = false;
    c.each_stateful(e, [&](const MemberState& m) {
        const RoleTrack& claim = m.health.claim;
        const bool young =
            claim.ended != Instant{} && c.now.mono - claim.ended <= believed_for(m.spec.check->timing);
        // An interrupted promotion may leave a server that is neither: it is read-only, and replicates from
        // nowhere.
        const bool is_standby = claim.role == Role::standby ||
                                (state.succession.promoted && !claim.role && claim.known == Role::standby);
        standby |= m.health.verdict() == Readiness::ready && is_standby && young;
    });
    return standby;
}

bool can_take_over(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    return has_standby(s, c, e) && !is_replaced(s, c, e);
}

std::optional<EndpointIndex> doubtful_standby(const ServiceState& s, const ServiceContext& c) {
    const auto is_doubtful = [&](EndpointIndex e) {
        if (e == seat(s, c) || s.endpoints[e].excluded || is_replaced(s, c, e)) return false;
        if (c.service.has_cold_standbys()) {
            const auto unprobed = [](const MemberState& m) { return m.health.last.begun == Instant{}; };
            return !c.any_member(e, unprobed) && !claims_primary(c, e) && !site_gone(c, e);
        }
        // One that only waits out its hold-down takes over automatically in a moment.
        return has_standby_database(s, c, e) && application_is_down(s.endpoints[e]) &&
               (application_fails(c, e) || group_fails(s.endpoints[e]));
    };
    const auto rank = [&](EndpointIndex e) {
        return std::pair(rpo_guard(s, c, e).has_value(), lag_of(s, c, e).value_or(Duration::max()));
    };
    std::optional<EndpointIndex> best;
    for (const EndpointIndex e : std::get<ActivePassive>(c.service.policy).order)
        if (is_doubtful(e) && (!best || rank(e) < rank(*best))) best = e;
    return best;
}

bool awaited_standby(const ServiceContext& c, EndpointIndex e) {
    return c.any_member(e, [](const MemberState& m) { return m.replication->awaits_standby; });
}

bool lacks_address(const ServiceContext& c, EndpointIndex e) {
    return c.service.endpoints[e].borrows() && c.service.endpoints[e].addresses.empty();
}

template<class F>
static std::optional<EndpointIndex> best_of(const ServiceState& s, const ServiceContext& c, F is_candidate) {
    const auto from = seat(s, c);
    const bool by_position =
        from && awaited_standby(c, *from) && primary_lost(c, *from) && !witness_of(c, *from).lapses;
    const auto rank = [&](EndpointIndex e) {
        return std::tuple(!cannot_be_promoted(s, c, e).empty(), by_position ? ~total_position(s, c, e) : 0,
                          rpo_guard(s, c, e).has_value(), lacks_address(c, e), stranded_services(s, c, e),
                          lag_of(s, c, e).value_or(Duration::max()));
    };
    std::optional<EndpointIndex> best;
    for (const EndpointIndex e : std::get<ActivePassive>(c.service.policy).order)
        if (e != from && is_candidate(e) && (!best || rank(e) < rank(*best))) best = e;
    return best;
}

std::optional<EndpointIndex> best_standby(const ServiceState& s, const ServiceContext& c) {
    return best_of(s, c, [&](EndpointIndex e) { return can_take_over(s, c, e); });
}

std::optional<EndpointIndex> best_standby_after_loss(const ServiceState& s, const ServiceContext& c) {
    return best_of(s, c, [&](EndpointIndex e) {
        return stands_by(s, c, e, s.endpoints[e].group.fails_after_loss) && !is_replaced(s, c, e);
    });
}

bool have_positions(const ServiceContext& c, EndpointIndex from, EndpointIndex to) {
    const auto reports = [&](EndpointIndex e, Role role) {
        return c.any_member(e, [&](const MemberState& m) {
            return m.health.last.facts->role == role && reports_position(m.spec, *m.health.last.facts);
        });
    };
    return reports(from, Role::primary) && reports(to, Role::standby);
}

bool has_caught_up(const ServiceState& s, const ServiceContext& c, EndpointIndex to, Instant since) {
    bool any = false, all = true;
    site_data(s, c, to).each_counted([&](const MemberState& m, const SiteDatabase&) {
        const bool reached = is_comparable(s, m) && !m.lag->at_least && m.lag->reached() > since;
        all &= reached || !m.replication->read;
        any |= reached;
    });
    return any && all;
}

bool has_backlog(const ServiceState& s, const ServiceContext& c, EndpointIndex to, Instant since) {
    bool backlog = false;
    site_data(s, c, to).each_counted([&](const MemberState& m, const SiteDatabase&) {
        const auto& unapplied = m.replication->unapplied;
        backlog |=
            unapplied ? unapplied->at_least || unapplied->reached() <= since : m.health.last.facts->lag > 1s;
    });
    return backlog;
}

Contradiction witness_of(const ServiceContext& c, EndpointIndex from) {
    const auto failed = primary_lost(c, from);
    const auto former_primary = [&](bool (*is)(const MemberState&)) {
        return c.any_member(from, [&](const MemberState& m) { return m.health.claim.was_primary && is(m); });
    };
    const bool serves_standby =
        former_primary([](auto& m) { return m.health.last.facts->role == Role::standby; });
    const bool was_lost = former_primary([](auto& m) { return m.health.claim.known == Role::primary; });
    if (!failed || (serves_standby && !was_lost)) return {};
    Contradiction witness;
    each_standby(c, [&](EndpointIndex e, const MemberState& m) {
        const auto& heard = m.replication->testimony;
        if (!heard || heard->after < *failed) return;
        const Instant lapses = heard->before + believed_for(m.spec.check->timing);
        if (lapses > c.now.mono && lapses > witness.lapses)
            witness = {"the standby in " + c.datacenter(e) + " is still replicating from the primary in " +
                           c.datacenter(from),
                       lapses};
    });
    if (witness.text.empty() && former_primary([](auto& m) { return m.health.claim.paused; }))
        witness.text = "Patroni in " + c.datacenter(from) + " was paused, so its database may run without it";
    return witness;
}

std::optional<Instant> witnesses_awaited(const ServiceContext& c, EndpointIndex from) {
    const auto failed = primary_lost(c, from);
    Instant heard{};
    each_standby(c, [&](EndpointIndex, const MemberState& m) {
        if (failed && m.replication->read)
            heard = std::max(heard, *failed + 2 * m.spec.check->timing.interval);
    });
    return heard > c.now.mono ? std::optional(heard) : std::nullopt;
}

Ranking rank_standbys(const ServiceState& s, const ServiceContext& c, EndpointIndex from, EndpointIndex to,
                      Instant since) {
    Ranking r;
    if (!awaited_standby(c, from)) return r;
    bool rivals = false;
    for (const SiteDatabase& own : site_data(s, c, to).databases) {
        std::uint64_t highest = promoted_position(s, own);
        const auto compare = [&](EndpointIndex e, const MemberState& m) {
            const bool replaced =
                s.endpoints[e].succession.superseded || (e == from && m.replication->awaits_standby);
            if (m.health.claim.known != Role::standby || replaced || m.health.verdict() == Readiness::unready)
                return;
            rivals |= e != to || (!own.elects && own.members.size() > 1);
            const Observation& last = m.health.last;
            if (last.begun < since) r.unread.push_back(m.id);
            if (last.begun < since || last.outcome == Outcome::fail) r.complete = false;
            else if (!last.facts->position) r.incomparable = e;
            else if (is_comparable(s, m) && *m.position > highest)
                highest = *m.position, r.ahead = e, r.leader = &m;
        };
        // A standby that is not required may be the one that has confirmed the last commits.
        for (EndpointIndex e = 0; e < c.bound.size(); ++e)
            for (const BoundCheck& b : c.bound[e].stateful)
                for (const MemberSlot slot : b.members)
                    if (own.is_same({.system = c.members[slot].health.claim.system, .check = b.check}) ||
                        (own.system.empty() &&
                         c.members[slot].spec.check->kind.index() ==
                             own.members[0]->spec.check->kind.index() &&
                         databases_in(c, to).size() == 1))
                        compare(e, c.members[slot]);
    }
    return rivals ? r : Ranking{};
}

std::optional<EndpointIndex> more_advanced_standby(const Switch& w, const ServiceState& s,
                                                   const ServiceContext& c) {
    const auto from = c.endpoint_in(w.from), to = c.endpoint_in(w.to);
    const auto since =
        from && to && c.service.follows_primary() ? positions_final(w, c, *from) : std::nullopt;
    if (!since) return std::nullopt;
    const Ranking r = rank_standbys(s, c, *from, *to, *since);
    const auto& order = std::get<ActivePassive>(c.service.policy).order;
    const bool eligible = r.complete && r.ahead && r.ahead != from && r.ahead != to &&
                          std::ranges::count(order, *r.ahead) > 0 && can_take_over(s, c, *r.ahead) &&
                          !rpo_guard(s, c, *r.ahead) && cannot_be_promoted(s, c, *r.ahead).empty();
    return eligible ? r.ahead : std::nullopt;
}

std::optional<Instant> positions_final(const Switch& running, const ServiceContext& c, EndpointIndex from) {
    if (running.fence.done()) return c.now.at(running.fence.ended);
    return witness_of(c, from).lapses ? std::nullopt : primary_lost(c, from);
}

} // namespace fairway::policies
