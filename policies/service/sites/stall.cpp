#include "policies/service/sites/stall.hpp"

#include "config/sentence.hpp"
#include "policies/report/alarms.hpp"
#include "policies/service/service.hpp"
#include "policies/service/sites/early_use.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

bool is_out_of_service(const MemberState& m) {
    return m.health.ready() == Readiness::unready && !m.health.is_working();
}

bool is_stalled_member(const MemberState& m) {
    return m.store->commits.is_stalled() && !is_out_of_service(m);
}

/// Writes wait, and it has not advanced since its previous probe.
bool is_held_member(const MemberState& m) {
    return m.store->commits.last && !m.store->commits.free_since && !is_out_of_service(m);
}

/// After a start, a member has no result at first, and then counts its wait from zero.
bool has_not_resumed(const MemberState& m) {
    if (m.store->ended == Instant{}) return !m.health.passed();
    return !m.store->commits.free_since;
}

/// Whether the endpoint's stateful tier fails without the members for which `is_lost(check, member)` holds.
template<class F> bool fails_without(const ServiceContext& c, EndpointIndex e, F is_lost) {
    const auto verdict = [&](CheckIndex check) {
        const auto b = std::ranges::find(c.bound[e].stateful, check, &BoundCheck::check);
        if (b == c.bound[e].stateful.end()) return Readiness::ready;
        bool has_lost = false;
        for (const MemberSlot slot : b->members) {
            if (is_out_of_service(c.members[slot])) continue;
            if (!is_lost(check, c.members[slot])) return Readiness::undecided;
            has_lost = true;
        }
        return has_lost ? Readiness::unready : Readiness::undecided;
    };
    return c.service.stateful && evaluate(*c.service.stateful, verdict) == Readiness::unready;
}

/// Whether `matches` holds for a member with a recent result that has the check or the cluster of `m`.
template<class F>
bool any_fellow(const ServiceContext& c, CheckIndex check, const MemberState& m, F matches) {
    const auto& own = m.store->commits.last;
    for (const BoundEndpoint& endpoint : c.bound)
        for (const BoundCheck& b : endpoint.stateful)
            for (const MemberSlot slot : b.members) {
                const MemberState& other = c.members[slot];
                const auto& its = other.store->commits.last;
                if (!own || !its || (b.check != check && its->cluster != own->cluster)) continue;
                const bool is_recent =
                    c.now.mono - other.store->ended <= believed_for(other.spec.check->timing);
                if (is_recent && matches(*other.store)) return true;
            }
    return false;
}

bool is_overtaken_member(const ServiceContext& c, CheckIndex check, const MemberState& m) {
    return any_fellow(c, check, m, [&](const StoreTrack& other) { return overtakes(other, *m.store); });
}

/// With a primary to follow or hooks to run, a move is more than another answer, and L14 applies.
bool moves_by_answer_alone(const ServiceContext& c) {
    const auto is_plain = [](const Service& s) { return !s.follows_primary() && s.hooks.empty(); };
    const auto& group = c.service.group;
    return is_plain(c.service) &&
           (!group || is_plain(c.model.services[c.model.groups[*group].services.front()]));
}

Finding describe_standstill(const ServiceContext& c) {
    Finding found{.text = "the database cannot commit in any site", .since = c.now.mono};
    std::vector<std::string> blockers;
    for (EndpointIndex e = 0; e < c.bound.size(); ++e)
        c.each_stateful(e, [&](const MemberState& m) {
            const auto& last = m.store->commits.last;
            if (!last || !last->waited || is_out_of_service(m)) return;
            if (!last->blocks) found.since = std::min(found.since, m.store->ended - *last->waited);
            const std::string name = m.spec.target_text() + " (" + m.spec.datacenter + ")";
            if (last->blocks && std::ranges::count(blockers, name) == 0) blockers.push_back(name);
        });
    if (blockers.empty()) found.text += ". Look for a dump, a lock or a schema change on its members";
    else
        found.text += ", because flow control waits for " + listed(blockers) +
                      ". Look for a dump, a lock or a schema change there";
    return found;
}

} // namespace

void review_stall(Turn& t, EndpointIndex e) {
    Stall& stall = t.s.endpoints[e].stall;
    if (!stall.left_behind && !t.c.any_needed_member(e, is_held_member)) return;
    // The other members may have stopped between the probes of two nodes.
    const bool is_out_elsewhere = is_used_early_elsewhere(t.c, e, EarlyUse::withheld);
    t.due(t.c.now.mono + 1s); // The progress of other members brings no turn.
    const auto is_behind = [&](CheckIndex check, const MemberState& m) {
        if (stall.left_behind || is_out_elsewhere) return has_not_resumed(m);
        return is_stalled_member(m) && is_overtaken_member(t.c, check, m);
    };
    stall.left_behind = moves_by_answer_alone(t.c) && fails_without(t.c, e, is_behind);
}

std::string left_behind_text(const ServiceContext& c, EndpointIndex e) {
    std::vector<std::string> members;
    c.each_stateful(e, [&](const MemberState& m) {
        if (is_held_member(m)) members.push_back(m.spec.target_text());
    });
    const std::string named = members.empty() ? "" : " (" + listed(members) + ")";
    return "the database in " + c.datacenter(e) + named + " cannot commit, and is behind the other members";
}

std::optional<Finding> store_standstill(const ServiceState& s, const ServiceContext& c) {
    const auto advances = [&](const StoreTrack& other) {
        const bool is_busy = other.commits.free_since && other.commits.last->waited;
        return is_busy || other.commits.advanced > c.now.mono - longest_standstill;
    };
    const auto blocks = [](const StoreTrack& other) {
        return other.commits.last->blocks && !other.commits.free_since;
    };
    const auto is_free = [](const StoreTrack& other) { return other.commits.free_since.has_value(); };
    const auto stands_still = [&](CheckIndex check, const MemberState& m) {
        // Health pages that write fail sooner, and their page should name the cause.
        if (s.outage.all_down && any_fellow(c, check, m, blocks) && !any_fellow(c, check, m, is_free))
            return true;
        return is_stalled_member(m) && !is_overtaken_member(c, check, m) &&
               !any_fellow(c, check, m, advances);
    };
    for (EndpointIndex e = 0; e < s.endpoints.size(); ++e) {
        if (s.endpoints[e].excluded || s.endpoints[e].stall.left_behind) continue;
        if (c.any_needed_member(e, is_held_member) && fails_without(c, e, stands_still))
            return describe_standstill(c);
    }
    return std::nullopt;
}

} // namespace fairway::policies
