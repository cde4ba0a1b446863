#include "policies/service/database/shared_database.hpp"

#include "policies/service/database/standbys.hpp"
#include "policies/service/sites/site_facts.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

bool is_stranded(const ServiceState& s, const ServiceContext& c, EndpointIndex e) {
    if (!s.followed) return false;
    const EndpointState& state = s.endpoints[e];
    if (state.excluded) return true;
    return c.service.has_cold_standbys() ? lacks_address(c, e)
                                         : proven_application(state) != Readiness::ready;
}

} // namespace

void note_served(DatabaseUsers& users, ServiceIndex index, const ServiceContext& c) {
    for (EndpointIndex e = 0; c.service.stateful && e < c.bound.size(); ++e) {
        auto& served = users.served[c.service.endpoints[e].datacenter];
        const Endpoint& endpoint = c.service.endpoints[e];
        const bool may_return = endpoint.deleted || endpoint.recreated; // its failure proves nothing
        if (c.bound[e].application.empty() || may_return || !application_justifies_failover(c, e))
            served.insert(served.end(), index);
        else served.erase(index);
    }
}

void note_state(DatabaseUsers& users, const ServiceState& s, const ServiceContext& c) {
    const auto note = [&](std::set<ServiceIndex>& those, bool is) {
        if (is) those.insert(s.index);
        else those.erase(s.index);
    };
    note(users.moved, std::ranges::any_of(s.endpoints, [](auto& e) {
             return e.succession.superseded || e.succession.rejoined;
         }));
    for (EndpointIndex e = 0; c.service.follows_primary() && e < c.bound.size(); ++e)
        for (const BoundCheck& b : c.bound[e].stateful)
            for (const MemberSlot slot : b.members) note(users.stranded[slot], is_stranded(s, c, e));
}

std::vector<std::string> lock_names(const ServiceState& s, const ServiceContext& c) {
    constexpr std::size_t most_of_a_kind = 50; // etcd takes 128 operations in a transaction
    std::vector<ServiceIndex> users = sharing_database(s, c);
    users.push_back(s.index);
    std::set<std::string> services, targets;
    for (const ServiceIndex user : users) {
        services.insert(c.model.services[user].title());
        const ServiceContext its = context_of(c, user);
        for (EndpointIndex e = 0; e < its.bound.size(); ++e)
            its.each_stateful(e, [&](const MemberState& m) {
                if (m.spec.port != 0 && !is_told(*m.spec.check))
                    targets.insert(".target/" + m.spec.target_text());
            });
    }
    std::vector<std::string> names;
    for (const auto* kind : {&services, &targets})
        std::copy_n(kind->begin(), std::min(kind->size(), most_of_a_kind), std::back_inserter(names));
    return names;
}

const ServiceState* first_sharer(const ServiceState& s, const ServiceContext& c,
                                 std::span<const ServiceIndex> among) {
    for (const ServiceIndex index : among)
        if (share_database(s, c, c.all[index])) return &c.all[index];
    return nullptr;
}

std::optional<Precedent> precedent_for(const ServiceState& s, const ServiceContext& c) {
    if (!c.users || s.followed) return std::nullopt;
    for (const ServiceIndex index : c.users->moved) {
        const ServiceState& other = c.all[index];
        if (!other.followed || !share_database(s, c, other)) continue;
        const auto there = c.model.services[index].endpoints[other.followed->endpoint].datacenter;
        if (const auto e = c.service.endpoint_in(there)) return Precedent{&other, *e};
    }
    return std::nullopt;
}

std::optional<EndpointIndex> followed_by_another(const ServiceState& s, const ServiceContext& c) {
    for (const ServiceState& other : c.all) {
        if (!other.followed || !other.claims.claimed || other.claims.another_history ||
            !other.claims.primaries.empty())
            continue;
        if (!share_database(s, c, other)) continue;
        const auto there = c.model.services[other.index].endpoints[other.followed->endpoint].datacenter;
        if (const auto e = c.service.endpoint_in(there)) return e;
    }
    return std::nullopt;
}

} // namespace fairway::policies
