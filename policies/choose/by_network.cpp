#include "policies/choose/by_network.hpp"

#include <algorithm>
#include <map>

namespace fairway::policies {

namespace {

/// Indices into Clients::lists, ascending.
using Lists = std::vector<std::uint16_t>;

Lists named_by(const Service& service) {
    Lists lists;
    for (const Endpoint& e : service.endpoints)
        for (const auto& [address, list] : e.only_for) lists.push_back(list);
    std::ranges::sort(lists);
    lists.erase(std::ranges::unique(lists).begin(), lists.end());
    return lists;
}

/// Whose address it is, of the endpoint or of one that stands in for it.
std::optional<std::uint16_t> networks_of(const IpAddress& a, const Service& service) {
    for (const Endpoint& e : service.endpoints)
        if (const auto list = e.networks_of(a)) return list;
    return std::nullopt;
}

std::vector<IpAddress> seen_from(const Lists& lists, const std::vector<IpAddress>& addresses,
                                 const Service& service) {
    const auto meant = [&](const IpAddress& a, bool own) {
        const auto list = networks_of(a, service);
        return own ? list && std::ranges::binary_search(lists, *list) : !list;
    };
    std::vector<IpAddress> seen;
    for (const Family family : {Family::v4, Family::v6}) {
        const bool own = std::ranges::any_of(
            addresses, [&](const IpAddress& a) { return a.family == family && meant(a, true); });
        std::ranges::copy_if(addresses, std::back_inserter(seen),
                             [&](const IpAddress& a) { return a.family == family && meant(a, own); });
    }
    return seen;
}

/// Without the addresses with `networks` of every endpoint that has none of the source's lists.
std::vector<IpAddress> open_to(const Lists& source, std::vector<IpAddress> addresses,
                               const Service& service) {
    const auto has_source = [&](const auto& entry) {
        return std::ranges::binary_search(source, entry.second);
    };
    std::erase_if(addresses, [&](const IpAddress& a) {
        const auto owner = std::ranges::find_if(service.endpoints,
                                                [&](const Endpoint& e) { return e.only_for.contains(a); });
        return owner != service.endpoints.end() && std::ranges::none_of(owner->only_for, has_source);
    });
    return addresses;
}

/// The ways to answer that a plan has; `by_client` is an index into them.
std::vector<Pool> pools_of(const AnswerPlan& plan) {
    if (plan.kind == AnswerPlan::Kind::pooled) return plan.pools;
    std::vector<Pool> pools;
    if (plan.kind == AnswerPlan::Kind::draw) pools.emplace_back();
    for (std::uint16_t i = 0; i < plan.choices.size(); ++i) {
        const std::uint32_t weight = plan.choices[i].weight;
        if (plan.kind == AnswerPlan::Kind::by_client) pools.push_back({.members = {{i}}});
        else if (weight > 0) pools.front().members.push_back({i, weight});
    }
    return pools;
}

class Seen {
  public:
    Seen(const AnswerPlan& plan, const Service& service) : plan_(plan), service_(service) {
        out_.kind = AnswerPlan::Kind::pooled;
        out_.undecided = plan.undecided;
        out_.ttl = plan.ttl;
    }

    /// Returns the pool of a class, given what the plan has for it and the lists that it is in.
    std::uint16_t add(std::uint16_t number, const Pool& pool, const Lists& lists) {
        const auto [it, fresh] =
            pools_.try_emplace({number, lists}, static_cast<std::uint16_t>(out_.pools.size()));
        if (fresh) {
            out_.pools.push_back(with_choices(pool, lists, nullptr));
            origins_.emplace_back(&pool, lists);
        }
        return it->second;
    }

    /// Returns the row of SubnetGuard for sources in these lists. All pools have been added.
    std::uint16_t add_source(const Lists& source) {
        const auto [it, fresh] = rows_.try_emplace(source, static_cast<std::uint16_t>(rows_.size()));
        if (!fresh) return it->second;
        std::vector<std::uint16_t>& row = out_.guard.pools.emplace_back();
        for (const auto& [pool, lists] : origins_) {
            Pool open = with_choices(*pool, lists, &source);
            const bool is_same = open == out_.pools[row.size()];
            row.push_back(is_same ? static_cast<std::uint16_t>(row.size()) : number_of(std::move(open)));
        }
        return it->second;
    }

    AnswerPlan take(ClassTable by_client, ClassTable by_source) {
        out_.guard.by_source = std::move(by_source);
        out_.by_client = std::move(by_client);
        return std::move(out_);
    }

  private:
    std::uint16_t number_of(Pool pool) {
        const auto index = std::ranges::find(out_.pools, pool) - out_.pools.begin();
        if (index == std::ssize(out_.pools)) out_.pools.push_back(std::move(pool));
        return static_cast<std::uint16_t>(index);
    }

    Pool with_choices(Pool pool, const Lists& lists, const Lists* source) {
        for (Pool::Member& m : pool.members) {
            Choice choice = plan_.choices[m.choice];
            if (source) choice.addresses = open_to(*source, std::move(choice.addresses), service_);
            choice.addresses = seen_from(lists, choice.addresses, service_);
            const auto [it, fresh] = choices_.try_emplace({m.choice, choice.addresses},
                                                          static_cast<std::uint16_t>(out_.choices.size()));
            if (fresh) out_.choices.push_back(std::move(choice));
            m.choice = it->second;
        }
        return pool;
    }

    const AnswerPlan& plan_;
    const Service& service_;
    AnswerPlan out_;
    std::map<std::pair<std::uint16_t, Lists>, std::uint16_t> pools_;
    std::map<std::pair<std::uint16_t, std::vector<IpAddress>>, std::uint16_t> choices_;
    std::vector<std::pair<const Pool*, Lists>> origins_; ///< of each pool that add() has made
    std::map<Lists, std::uint16_t> rows_;
};

Lists both(const Lists& a, const Lists& b) {
    Lists in_both;
    std::ranges::set_intersection(a, b, std::back_inserter(in_both));
    return in_both;
}

} // namespace

std::vector<IpAddress> addresses_for(const ClientClass& clients, const std::vector<IpAddress>& addresses,
                                     const Service& service) {
    const Lists named = named_by(service);
    return named.empty() ? addresses : seen_from(both(named, clients.lists), addresses, service);
}

AnswerPlan by_network(const AnswerPlan& plan, const Service& service, const Clients& clients) {
    const Lists named = named_by(service);
    if (named.empty() || plan.choices.empty()) return plan;
    const std::vector<Pool> pools = pools_of(plan);
    if (pools.front().members.empty()) return plan; // nothing of it is drawn
    Seen seen(plan, service);
    const ClassTable::Values& numbers = plan.by_client.values();
    ClassTable::Values table(clients.classes.size());
    std::vector<std::optional<std::uint16_t>> unlisted(pools.size()); // nearly all classes are in no list
    for (std::size_t k = 0; k < table.size(); ++k) {
        const std::uint16_t number = k < numbers.size() ? numbers[k] : std::uint16_t{0};
        const Lists& lists = clients.classes.place(k).lists;
        if (lists.empty() && !unlisted[number]) unlisted[number] = seen.add(number, pools[number], {});
        table[k] = lists.empty() ? *unlisted[number] : seen.add(number, pools[number], both(named, lists));
    }
    ClassTable::Values sources(table.size(), seen.add_source({}));
    for (std::size_t k = 0; k < sources.size(); ++k)
        if (const Lists& lists = clients.classes.place(k).lists; !lists.empty())
            sources[k] = seen.add_source(both(named, lists));
    return seen.take(std::move(table), std::move(sources));
}

} // namespace fairway::policies
