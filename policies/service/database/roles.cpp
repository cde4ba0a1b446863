#include "policies/service/database/roles.hpp"

#include "config/sentence.hpp"
#include "policies/service/database/database.hpp"
#include "policies/service/database/site_data.hpp"
#include "policies/service/overrides/rulings.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// A promotion by the product or by an operator takes some seconds to be seen everywhere.
constexpr Duration roles_settle_within = 10s;

bool is_ordered(const Service& s) { return s.stateful && std::holds_alternative<ActivePassive>(s.policy); }

bool has_member_in(const SiteDatabase& database, Role role) {
    return std::ranges::any_of(database.members,
                               [&](const MemberState* m) { return m->health.claim.known == role; });
}

/// When the last of the standbys was first seen as one.
Instant standby_since(const SiteDatabase& database) {
    Instant since{};
    for (const MemberState* m : database.members)
        if (m->health.claim.known == Role::standby)
            since = std::max(since, m->health.claim.unclaimed.value_or(Instant{}));
    return since;
}

/// Since when a member that was last seen as the primary has been down, and not merely in its hold-down.
std::optional<Instant> primary_down_since(const SiteDatabase& database) {
    for (const MemberState* m : database.members)
        if (m->health.claim.known == Role::primary && m->health.proved_down() && !m->health.passed())
            return m->health.since();
    return std::nullopt;
}

/// Without system identifiers, a check of its own may probe a local replica of a database that is here
/// already.
bool replicates_locally(const SiteDatabase& database, const ServiceContext& c, EndpointIndex e) {
    return std::ranges::any_of(database.members, [&](const MemberState* standby) {
        const std::string& upstream = standby->health.last.facts->upstream;
        return !upstream.empty() && c.any_member(e, [&](const MemberState& m) {
            return m.health.claim.known == Role::primary &&
                   (upstream == m.replication->server || upstream == m.spec.target_text());
        });
    });
}

} // namespace

bool has_only_standbys(const ServiceContext& c, EndpointIndex e) {
    bool primary = false, standby = false;
    if (!is_ordered(c.service)) return false;
    for (const SiteDatabase& database : databases_in(c, e)) {
        primary |= database.needs_primary && has_member_in(database, Role::primary);
        standby |= database.needs_primary && has_member_in(database, Role::standby);
    }
    return standby && !primary;
}

bool is_first_choice(const ServiceContext& c, EndpointIndex e) {
    const auto* policy = std::get_if<ActivePassive>(&c.service.policy);
    if (!policy || policy->first_choice != e) return false;
    const std::vector<std::string>& joinable = c.service.join_order;
    return !policy->follow_primary && !c.service.hooks.contains(Hook::Step::promote) &&
           (joinable.empty() || joinable.front() == c.datacenter(e));
}

bool is_unwanted_standby(const ServiceContext& c, EndpointIndex e) {
    return has_only_standbys(c, e) && !is_first_choice(c, e);
}

void note_primaries(Turn& t) {
    if (!is_ordered(t.c.service) || t.c.service.follows_primary()) return;
    for (EndpointIndex e = 0; e < t.s.endpoints.size(); ++e)
        t.c.each_stateful(
            e, [&](const MemberState& m) { t.s.endpoints[e].had_primary |= m.health.claim.was_primary; });
}

std::optional<EndpointIndex> primary_site(const ServiceContext& c) {
    if (!is_ordered(c.service)) return std::nullopt;
    const auto serves = [](const MemberState* m) {
        return m->health.claim.role == Role::primary && !m->health.claim.unclaimed &&
               claim_stands(m->health) == true;
    };
    for (const EndpointIndex e : std::get<ActivePassive>(c.service.policy).order)
        for (const SiteDatabase& database : databases_in(c, e))
            if (database.needs_primary && std::ranges::any_of(database.members, serves)) return e;
    return std::nullopt;
}

EndpointIndex first_place(const ServiceState& s, const ServiceContext& c, EndpointIndex best) {
    const auto primary = is_unwanted_standby(c, best) ? primary_site(c) : std::nullopt;
    return primary && !s.endpoints[*primary].excluded && !ruling_override(c, best) ? *primary : best;
}

bool awaits_first_address(const ServiceState& s, const ServiceContext& c) {
    if (!s.latch.active || s.endpoints[*s.latch.active].was_fit || s.endpoints[*s.latch.active].excluded)
        return false;
    const Endpoint& endpoint = c.service.endpoints[*s.latch.active];
    return endpoint.addresses.empty() && !endpoint.cname && !endpoint.deleted &&
           primary_site(c) == s.latch.active;
}

std::string nothing_is_promoted(const ServiceContext& c, EndpointIndex to) {
    if (c.service.follows_primary() || c.service.hooks.contains(Hook::Step::promote) ||
        !has_only_standbys(c, to))
        return {};
    return "nothing will be promoted: the database in " + c.datacenter(to) +
           " is a standby, and refuses writes until you promote it";
}

std::optional<RoleFault> serves_standby(const ServiceState& s, const ServiceContext& c) {
    if (!s.start.served() || !s.latch.active || c.service.follows_primary() ||
        (s.running && !s.running->waits()))
        return std::nullopt;
    const std::string& here = c.datacenter(*s.latch.active);
    RoleFault fault{.endpoint = *s.latch.active, .since = s.latch.since, .severity = Severity::warning};
    if (awaits_first_address(s, c)) {
        fault.text = "the primary database is in " + here +
                     ", which has no address yet. DNS answers SERVFAIL, and sends no client to a standby";
        return fault;
    }
    if (!has_only_standbys(c, *s.latch.active) || s.endpoints[*s.latch.active].excluded) return std::nullopt;
    for (const SiteDatabase& database : databases_in(c, *s.latch.active))
        fault.since = std::max(fault.since, standby_since(database));
    if (c.now.mono < fault.since + roles_settle_within) return std::nullopt;
    const auto primary = primary_site(c);
    fault.text = "clients are sent to " + here + ", whose database is a read-only standby. ";
    fault.text += primary ? "The primary is in " + c.datacenter(*primary) +
                                ". Add `follow: primary` to the policy, or move the service there. If the "
                                "service only reads, set `role: any` in its check"
                          : "No primary responds. Promote the standby";
    const bool intended = is_first_choice(c, *s.latch.active) && !s.endpoints[*s.latch.active].had_primary;
    if (primary && !intended) fault.severity = Severity::critical;
    return fault;
}

std::optional<RoleFault> missing_primary(const ServiceState& s, const ServiceContext& c) {
    if (!s.followed || !s.claims.claimed ||
        std::ranges::any_of(initiators_of(s, c), [](auto* one) { return one->running.hook_running(); }))
        return std::nullopt;
    const EndpointIndex e = s.followed->endpoint;
    if (c.bound[e].stateful.size() == 1 && c.bound[e].stateful.front().members.size() == 1)
        return std::nullopt;
    const std::vector<SiteDatabase> databases = databases_in(c, e);
    const auto has_primary = [](const SiteDatabase& d) {
        return std::ranges::any_of(d.members, [](const MemberState* m) {
            return m->health.claim.known == Role::primary && m->health.claim.claims != false &&
                   !m->health.proved_down();
        });
    };
    const auto lacks_primary = [&](const SiteDatabase& d) {
        return d.needs_primary && (has_member_in(d, Role::standby) || primary_down_since(d)) &&
               !has_primary(d) && !replicates_locally(d, c, e);
    };
    if (std::ranges::none_of(databases, has_primary)) return std::nullopt;
    RoleFault fault{.endpoint = e, .since = s.reign.since};
    std::vector<std::string> standbys;
    const auto is_writable = [&](CheckIndex check) {
        Readiness writable = Readiness::ready;
        for (const BoundCheck& b : c.bound[e].stateful)
            for (const SiteDatabase& d : databases) {
                const auto probes_it = [&](MemberSlot slot) {
                    return std::ranges::count(d.members, &c.members[slot]) > 0;
                };
                if (b.check != check || !lacks_primary(d) || std::ranges::none_of(b.members, probes_it))
                    continue;
                writable = Readiness::unready;
                fault.since =
                    std::max({fault.since, standby_since(d), primary_down_since(d).value_or(Instant{})});
                if (std::string name = d.members.front()->spec.target_text();
                    std::ranges::count(standbys, name) == 0)
                    standbys.push_back(std::move(name));
            }
        return writable;
    };
    const bool lacks = evaluate(*c.service.stateful, is_writable) == Readiness::unready && !standbys.empty();
    if (!lacks || c.now.mono < fault.since + roles_settle_within) return std::nullopt;
    fault.text = "traffic goes to " + c.datacenter(e) +
                 ", where not every database has its primary. Writes fail until you promote or repair " +
                 listed(standbys);
    return fault;
}

} // namespace fairway::policies
