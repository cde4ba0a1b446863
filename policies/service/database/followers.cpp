#include "policies/service/database/followers.hpp"

#include "config/counted.hpp"
#include "config/sentence.hpp"
#include "policies/service/database/cold.hpp"
#include "policies/service/database/standbys.hpp"
#include "policies/service/database/switch_end.hpp"
#include "policies/service/database/unreadable.hpp"
#include "policies/service/sites/eligibility.hpp"
#include "policies/service/sites/site_facts.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// Whether the service, or one of its group, has a working application beside a working primary.
bool serves_clients_now(const ServiceState& s, const ServiceContext& c) {
    if (!s.followed || !s.claims.claimed || s.cannot_commit) return false;
    if (s.endpoints[s.followed->endpoint].excluded) return false;
    bool works = false;
    each_in_group(c, s.followed->endpoint, [&](const ServiceContext& its, EndpointIndex there) {
        works = works || !application_justifies_failover(its, there);
    });
    return works;
}

std::optional<Stranded> stranded_at(const ServiceState& s, const ServiceContext& c, EndpointIndex to) {
    using enum Stranded::Cause;
    const EndpointState& target = s.endpoints[to];
    if (target.excluded) return Stranded{excluded, unfit_reason(s, c, to)};
    if (group_fails(target)) return Stranded{unhealthy, target.group.reason};
    if (lacks_address(c, to)) return Stranded{unhealthy, "it has no address there"};
    if (c.service.has_cold_standbys()) return std::nullopt;
    if (application_is_down(target)) return Stranded{unhealthy, unfit_reason(s, c, to)};
    if (target_down(c, to) || stays_unreadable(c, to))
        return Stranded{unreadable, "its checks see no standby there"};
    if (target.assessment.application == Readiness::ready) return std::nullopt;
    return Stranded{undecided, "its application there has not passed its checks yet"};
}

bool plan_names(const AnswerPlan& plan, EndpointIndex e) {
    return std::ranges::count(plan.choices, e, &Choice::endpoint) > 0;
}

/// Whether a target of the follower has responded since all those of the service fell silent.
bool responds_to_follower(const ServiceContext& c, EndpointIndex e, const ServiceContext& its,
                          EndpointIndex there) {
    Instant silent{};
    c.each_member(e, [&](const MemberState& m) { silent = std::max(silent, m.health.unanswered_since); });
    return its.any_member(there, [&](const MemberState& m) {
        return looked_at(m) && m.health.last.answered() && m.health.last.begun > silent;
    });
}

/// A database may have thousands of services.
std::string first_titles(std::vector<std::string> titles) {
    constexpr std::size_t most_named = 5;
    if (titles.size() <= most_named) return listed(titles);
    const std::size_t others = titles.size() - most_named;
    titles.resize(most_named);
    titles.push_back(counted(others, "other service"));
    return listed(titles);
}

} // namespace

std::vector<ServiceIndex> followers_of(const ServiceState& s, const ServiceContext& c) {
    if (!c.service.follows_primary()) return {};
    std::vector<ServiceIndex> all = sharing_database(s, c);
    std::erase_if(all, [&](ServiceIndex other) { return !c.model.services[other].follows_primary(); });
    return all;
}

const Switch* moving_switch(const ServiceState& s, const ServiceContext& c) {
    const Group* group = c.service.group && c.binding ? &c.model.groups[*c.service.group] : nullptr;
    if (group && group->ordered && group->services.front() != s.index && !c.service.follows_primary())
        return moving_switch(c.all[group->services.front()], context_of(c, group->services.front()));
    const auto moves = [&](const Operation<Switch>& w) {
        if (w.orphaned || !moves_with(s, c, *w.initiator)) return false;
        return !w.copy || void_reason(*w.is, *w.initiator, context_of(c, w.initiator->index)).empty();
    };
    const auto at_work =
        find_switch(s, c, [&](const Operation<Switch>& w) { return is_at_work(*w.is) && moves(w); });
    return at_work ? at_work.is : find_switch(s, c, moves).is;
}

Duration announcement_lasts(const ServiceState& s, const ServiceContext& c) {
    std::vector<ServiceIndex> leaders = followers_of(s, c);
    leaders.push_back(s.index);
    std::set<ServiceIndex> moved(leaders.begin(), leaders.end());
    for (const ServiceIndex leader : leaders)
        if (const auto group = c.model.services[leader].group)
            moved.insert(c.model.groups[*group].services.begin(), c.model.groups[*group].services.end());
    Duration longest{};
    for (const ServiceIndex index : moved) {
        const Ttl& ttl = c.model.services[index].ttl;
        // Another node may serve the long TTL while this one serves the short one.
        const Duration served = c.votes ? ttl.max : std::chrono::seconds(c.all[index].plan.ttl);
        // The second is for the store, which is written before the short TTL is published.
        if (ttl.min != ttl.max) longest = std::max(longest, served + 1s);
    }
    return longest;
}

std::optional<EndpointIndex> promoted_for_another(const ServiceState& s, const ServiceContext& c) {
    if (!s.followed || std::ranges::none_of(s.endpoints, [](auto& one) { return one.succession.promoted; }))
        return std::nullopt;
    // A freeze can outlast the initiator. Its rejoin, or any service that has moved, then proves the
    // promotion.
    if (s.rejoin && s.rejoin->datacenter == c.datacenter(s.followed->endpoint))
        if (const auto to = c.endpoint_in(s.rejoin->to); to && s.endpoints[*to].succession.promoted)
            return to;
    std::vector<const ServiceState*> others = initiators_of(s, c);
    if (s.claims.primaries.size() > 1)
        for (const ServiceIndex index : followers_of(s, c)) others.push_back(&c.all[index]);
    for (const ServiceState* other : others) {
        if (other == &s || !other->followed) continue;
        const ServiceContext its = context_of(c, other->index);
        const auto to = c.endpoint_in(its.datacenter(other->followed->endpoint));
        const auto left = its.endpoint_in(c.datacenter(s.followed->endpoint));
        if (to && left && s.endpoints[*to].succession.promoted &&
            other->endpoints[*left].succession.superseded)
            return to;
    }
    return std::nullopt;
}

std::optional<Stranded> stranded_follower(const ServiceState& s, const ServiceContext& c,
                                          const std::string& to) {
    if (s.absence.no_primary) return std::nullopt;
    std::optional<Stranded> gravest;
    for (const ServiceIndex index : followers_of(s, c)) {
        const ServiceContext its = context_of(c, index);
        const auto there = its.endpoint_in(to);
        auto found = there ? stranded_at(c.all[index], its, *there) : std::nullopt;
        if (!found || (gravest && gravest->cause <= found->cause) || !serves_clients_now(c.all[index], its))
            continue;
        found->text = its.service.title() + " uses the same database, and cannot be served from " + to +
                      ": " + found->text;
        gravest = std::move(found);
    }
    return gravest;
}

std::string followers_text(const ServiceState& s, const ServiceContext& c, const std::string& to) {
    std::vector<std::string> moving, left;
    for (const ServiceIndex index : followers_of(s, c)) {
        const Service& service = c.model.services[index];
        (c.model.endpoint_in(service, to) ? moving : left).push_back(service.title());
    }
    std::string text;
    if (!moving.empty()) add_sentence(text, "the database also moves for " + first_titles(moving));
    if (!left.empty())
        add_sentence(text, "without an endpoint in " + to + ", " + first_titles(left) +
                               " cannot follow the database");
    return text;
}

const ServiceState* frozen_follower(const ServiceState& s, const ServiceContext& c) {
    if (!s.followed || std::ranges::count(c.overrides, Override::Kind::freeze, &Override::kind) == 0)
        return nullptr;
    const EndpointIndex from = s.followed->endpoint;
    const bool silent = site_is_silent(c, from);
    for (const ServiceIndex index : followers_of(s, c)) {
        const ServiceState& other = c.all[index];
        const ServiceContext its = context_of(c, index);
        const auto there = other.frozen ? its.endpoint_in(c.datacenter(from)) : std::nullopt;
        if (!there || !plan_names(*other.frozen, *there)) continue;
        if (!silent || responds_to_follower(c, from, its, *there)) return &other;
    }
    return nullptr;
}

const Switch* held_switch(const ServiceState& s, const ServiceContext& c) {
    const Switch* w = s.frozen ? moving_switch(s, c) : nullptr;
    if (!w || w->waits() || w->while_frozen || w->service != c.service.title()) return nullptr;
    // The flag of another node's switch may not have arrived yet.
    return w->is_past_fence() && !w->rollback() ? nullptr : w;
}

bool switch_passes_freeze(const ServiceState& s, const ServiceContext& c) {
    return s.frozen && find_switch(s, c, [&](const Operation<Switch>& w) {
               return !w.copy && w->passes_freeze() && moves_with(s, c, *w.initiator);
           });
}

bool awaits_frozen_follower(const Switch& w, const ServiceState& s, const ServiceContext& c) {
    if (!w.while_frozen || w.step() > SwitchStep::await_role) return false;
    const bool overdue = c.now.mono - s.reign.since >= c.service.no_primary_hold;
    return std::ranges::any_of(followers_of(s, c), [&](ServiceIndex index) {
        const ServiceState& other = c.all[index];
        const ServiceContext its = context_of(c, index);
        const auto there = other.frozen ? its.endpoint_in(w.to) : std::nullopt;
        return there && (is_starting(other, its) || (seat(other, its) != there && !overdue));
    });
}

} // namespace fairway::policies
