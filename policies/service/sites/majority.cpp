#include "policies/service/sites/majority.hpp"

#include "config/counted.hpp"
#include "config/sentence.hpp"

#include <algorithm>
#include <map>

namespace fairway::policies {

namespace {

/// The endpoints that list each target of a check.
using QuorumTargets = std::map<MemberSlot, std::set<EndpointIndex>>;

std::map<CheckIndex, QuorumTargets> quorum_targets(const ServiceContext& c) {
    std::map<CheckIndex, QuorumTargets> by_check;
    for (std::size_t e = 0; e < c.bound.size(); ++e)
        for (const BoundCheck& bound : c.bound[e].stateful) {
            // Cassandra reports LOCAL_QUORUM, which needs no other datacenter.
            if (std::holds_alternative<CassandraCheck>(c.model.checks[bound.check]->kind)) continue;
            for (const MemberSlot slot : bound.members)
                by_check[bound.check][slot].insert(static_cast<EndpointIndex>(e));
        }
    return by_check;
}

bool is_one_quorum_store(const QuorumTargets& targets, const ServiceContext& c) {
    std::set<std::string_view> systems;
    bool has_quorum = false;
    for (const auto& target : targets) {
        const Facts& facts = *c.members[target.first].health.last.facts;
        if (facts.quorum != true) continue;
        has_quorum = true;
        if (!facts.system.empty()) systems.insert(facts.system);
    }
    return has_quorum && systems.size() <= 1;
}

struct StoreVotes {
    unsigned members = 0, stopping = 0, left = 0;
};

StoreVotes count_store_votes(const QuorumTargets& targets, const ServiceContext& c,
                             const std::set<std::string>& stopped) {
    const auto stops = [&](EndpointIndex e) { return stopped.contains(c.datacenter(e)); };
    StoreVotes votes;
    for (const auto& [slot, endpoints] : targets) {
        const MemberHealth& health = c.members[slot].health;
        const std::optional<bool> quorum = health.last.facts->quorum;
        const bool is_plain_replica = health.last.outcome == Outcome::pass && !quorum.has_value();
        if (is_plain_replica) continue;
        ++votes.members;
        // A member votes as soon as it has joined, even if it is still out of rotation.
        if (!quorum.value_or(health.ready() == Readiness::ready)) continue;
        if (std::ranges::all_of(endpoints, stops)) ++votes.stopping;
        else ++votes.left;
    }
    return votes;
}

} // namespace

std::optional<MajorityRisk> majority_risk_of(const ServiceContext& c, const std::set<std::string>& stopped) {
    if (c.service.consistency != Service::Consistency::strong) return std::nullopt;
    for (const auto& [check, targets] : quorum_targets(c)) {
        if (!is_one_quorum_store(targets, c)) continue;
        const StoreVotes votes = count_store_votes(targets, c, stopped);
        if (votes.stopping > 0 && 2 * votes.left <= votes.members)
            return MajorityRisk{c.service.title(), c.model.checks[check]->name, votes.left, votes.members};
    }
    return std::nullopt;
}

std::string majority_warning(std::span<const MajorityRisk> risks, const std::set<std::string>& stopped) {
    const MajorityRisk& first = risks.front();
    const std::string sites = listed(std::vector<std::string>(stopped.begin(), stopped.end()));
    std::string text = "Stopping " + sites + " would leave the store of " + first.service +
                       " without a majority: " + std::to_string(first.left) + " of " +
                       counted(first.members, "member") + " (check " + first.check +
                       "). Writes may then fail in every datacenter, unless an arbiter or another unchecked "
                       "member keeps the quorum.";
    if (risks.size() > 1)
        text += " The risk also applies to " + counted(risks.size() - 1, "other service") + ".";
    return text;
}

} // namespace fairway::policies
