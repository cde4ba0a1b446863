// Whether an automatic failover would complete if the followed datacenter were lost now (G6).
#include "config/sentence.hpp"
#include "policies/service/database/lock.hpp"
#include "policies/service/database/runner.hpp"
#include "policies/service/database/shared_database.hpp"
#include "policies/service/database/standbys.hpp"
#include "policies/service/overrides/rules.hpp"
#include "policies/service/runbook/gate.hpp"

namespace fairway::policies {

static Switch assumed_failover(const ServiceState& s, const ServiceContext& c,
                               std::optional<EndpointIndex> to) {
    Switch draft{.origin = {SwitchCause::primary_gone}};
    if (s.followed) draft.from = c.datacenter(s.followed->endpoint);
    if (to) draft.to = c.datacenter(*to);
    return draft;
}

bool would_start(const ServiceState& s, const ServiceContext& c, std::span<const SiteClaim> claims) {
    return c.service.hooks.contains(Hook::Step::promote) &&
           blockers(GateStep::start, assumed_failover(s, c, best_standby(s, c)),
                    {.s = s, .c = c, .claims = claims, .assumed = true})
               .empty();
}

/// Another service would move the database to a site from which this one cannot be served. Empty: none would.
static std::string left_behind_by_another(const ServiceState& s, const ServiceContext& c) {
    for (EndpointIndex e = 0; c.users && s.followed && e < s.endpoints.size(); ++e) {
        if (e == s.followed->endpoint || (can_take_over(s, c, e) && !lacks_address(c, e))) continue;
        const auto& moving = c.users->outlook.bound_for(c.service.endpoints[e].datacenter, c);
        if (const ServiceState* other = first_sharer(s, c, moving))
            return c.model.services[other->index].title() + " would move the database to " + c.datacenter(e) +
                   ", which cannot take this service over";
    }
    return {};
}

/// The disk of a node may also hold a member of etcd, so every node counts. Empty: all have room.
static std::string lack_of_space(const ServiceContext& c) {
    std::vector<std::string> nodes;
    if (c.short_of_space && !c.votes) nodes.push_back(c.model.node.name);
    for (NodeIndex n = 0; c.votes && n < c.votes->peers.size(); ++n) {
        const auto& announced = c.votes->peers[n].announced;
        if (n == c.votes->self() ? c.short_of_space
                                 : c.votes->is_present(n) && announced && announced->short_of_space)
            nodes.push_back(c.votes->cluster.nodes[n].name);
    }
    if (nodes.empty()) return {};
    return "less than " + std::to_string(least_free_space >> 20) + " MB is free in the state directory of " +
           listed(nodes);
}

NotAutomatic automatic_is_off(const ServiceState& s, const ServiceContext& c,
                              std::span<const SiteClaim> claims) {
    if (!c.service.hooks.contains(Hook::Step::promote)) return {"no promote hook is configured"};
    if (const auto* other = switch_elsewhere(s, c);
        other && other->is.waits() && (other->is.service == c.service.title() || is_at_work(other->is)))
        return {"switch " + other->is.id + " needs approval", other->is.id};
    const Switch draft = assumed_failover(s, c, best_standby_after_loss(s, c));
    const Evidence e{.s = s, .c = c, .claims = claims, .assumed = true};
    Blockers all = blockers(GateStep::start, draft, e);
    if (all.empty()) all = blockers_after_loss(draft, e);
    if (!all.empty())
        return {all.front().text, all.front().id == BlockerId::switch_open ? all.front().subject : ""};
    // A loss is detected later, when the window is open.
    if (const auto window = hold_window(c.model.rules, c.now.wall + 1min, Held::failover))
        return {window->text()};
    if (std::string lock = held_lock(s, c); !lock.empty()) return {std::move(lock)};
    if (std::string other = left_behind_by_another(s, c); !other.empty()) return {std::move(other)};
    if (std::string space = lack_of_space(c); !space.empty()) return {std::move(space)};
    const RunnersPreflight preflight = preflight_after_loss(s, c, draft.from, draft.to);
    if (!preflight.untested) return {};
    return {.text = preflight.hook + " has no result for " + draft.to + " yet", .untested = true};
}

} // namespace fairway::policies
