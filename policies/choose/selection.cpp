#include "policies/choose/selection.hpp"

#include "policies/choose/stand_in.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <map>

namespace fairway::policies {

AnswerPlan only(const Candidate& c) {
    return {.kind = AnswerPlan::Kind::draw, .choices = {{c.endpoint, c.addresses, 1, c.cname}}};
}

namespace {

Pool one_in_order(const ActivePassive& p, const Selecting& g) {
    return in_turn([&](std::span<const Candidate> list) { return best_in_order(p, list); }, g);
}

/// The latched endpoint, while it can be used, is the first.
Pool one_latched(const ActivePassive& p, EndpointIndex active, const Selecting& g) {
    if (!g.service.load && g.service.lost_share != Service::LostShare::spread) return {.members = {{active}}};
    const bool away = !p.order.empty() && p.order.front() != active;
    if (away && g.service.lost_share == Service::LostShare::spread && g.candidates[active].fit) {
        std::vector<Candidate> others(g.candidates.begin(), g.candidates.end());
        others[p.order.front()].usable = others[p.order.front()].fit = false; // awaits failback
        return one_in_order(p, {g.model, g.service, others});
    }
    const Chooser first = [&](std::span<const Candidate> list) {
        return list[active].usable ? std::optional(active) : best_in_order(p, list);
    };
    Pool pool = in_turn(first, g);
    return pool.members.empty() ? Pool{.members = {{active}}} : pool;
}

/// Puts pools of endpoints together to a plan: its choices are those endpoints that somebody gets.
class PlanBuilder {
  public:
    /// Returns the number of the pool. `others`: one a member who stands in for it; none where nobody does.
    std::uint16_t add(Pool pool, std::vector<StandIn> others = {}) {
        auto known = known_.find({key_of(pool), others});
        if (known != known_.end()) return known->second;
        if (out_.plan.pools.size() >= most_pools && pool.members.size() > 1) {
            pool.members.resize(1);
            others.resize(1);
            return add(std::move(pool), std::move(others));
        }
        const auto number = static_cast<std::uint16_t>(out_.plan.pools.size());
        known_.try_emplace({key_of(pool), others}, number);
        out_.plan.pools.push_back(renumbered(std::move(pool), others));
        return number;
    }

    /// `by_class` has the pool of each class; it is empty if there is one pool for all.
    PlanOutline done(ClassTable::Values by_class) && {
        AnswerPlan& plan = out_.plan;
        const bool single = std::ranges::all_of(plan.pools, [](auto& p) { return p.members.size() == 1; });
        if (by_class.empty() && plan.pools[0].how == Pool::How::draw) {
            plan.kind = AnswerPlan::Kind::draw;
            for (const Pool::Member& m : plan.pools[0].members) plan.choices[m.choice].weight = m.weight;
        } else if (single) { // each class has one choice: no pools are needed to say so
            plan.kind = by_class.empty() ? AnswerPlan::Kind::draw : AnswerPlan::Kind::by_client;
            for (auto& k : by_class) k = plan.pools[k].members[0].choice;
        } else {
            plan.kind = AnswerPlan::Kind::pooled;
        }
        if (plan.kind != AnswerPlan::Kind::pooled) plan.pools.clear();
        plan.by_client = std::move(by_class);
        return std::move(out_);
    }

  private:
    /// Pools have 16-bit numbers. Only limits on many datacenters in all their orders make this many; further
    /// classes then get the first endpoint of their pool.
    static constexpr std::size_t most_pools = 4096;

    static std::vector<std::uint32_t> key_of(const Pool& pool) {
        std::vector<std::uint32_t> key{static_cast<std::uint32_t>(pool.how)};
        for (const Pool::Member& m : pool.members) key.insert(key.end(), {m.choice, m.weight});
        return key;
    }

    Pool renumbered(Pool pool, const std::vector<StandIn>& others) {
        for (std::size_t i = 0; i < pool.members.size(); ++i) {
            std::uint16_t& member = pool.members[i].choice;
            const StandIn with = others.empty() ? StandIn{} : others[i];
            const auto [choice, fresh] =
                choice_of_.try_emplace({member, with}, static_cast<std::uint16_t>(out_.plan.choices.size()));
            if (fresh) {
                out_.plan.choices.push_back({.endpoint = member});
                out_.stand_ins.push_back(with);
            }
            member = choice->second;
        }
        return pool;
    }

    PlanOutline out_;
    std::map<std::pair<std::vector<std::uint32_t>, std::vector<StandIn>>, std::uint16_t> known_;
    std::map<std::pair<std::uint16_t, StandIn>, std::uint16_t> choice_of_;
};

PlanOutline outline_of(const Selecting& g) {
    const bool by_class = topological(g.service.policy);
    const PlanCache::Kinds* kinds =
        by_class && g.cache ? &g.cache->kinds(g.model, g.service.policy) : nullptr;
    const std::size_t count = kinds ? kinds->examples.size() : by_class ? g.model.clients->classes.size() : 1;
    PlanBuilder plan;
    StandIns stand_ins(g);
    ClassTable::Values pools;
    for (ClientClassIndex i = 0; i < count; ++i) {
        const ClientClassIndex k = kinds ? kinds->examples[i] : i;
        Pool pool = pick(g.service.policy, g, k);
        if (pool.members.empty()) return {};
        std::vector<StandIn> others;
        if (by_class || pool.how == Pool::How::stick)
            for (const Pool::Member& m : pool.members) others.push_back(stand_ins.of(pool, m, k));
        pools.push_back(plan.add(std::move(pool), std::move(others)));
    }
    if (!kinds) return std::move(plan).done(by_class ? std::move(pools) : ClassTable::Values());
    ClassTable::Values of_class(kinds->of_class.size());
    std::ranges::transform(kinds->of_class, of_class.begin(),
                           [&](std::uint32_t kind) { return pools[kind]; });
    return std::move(plan).done(std::move(of_class));
}

/// All that outline_of() reads of the service and its candidates, besides the policy.
std::string state_key(const Selecting& g) {
    std::string key;
    const auto put = [&](auto... values) {
        (key.append(reinterpret_cast<const char*>(&values), sizeof values), ...);
    };
    const Service& s = g.service;
    put(s.family.has_value(), s.reported_weights, s.lost_share ? static_cast<int>(*s.lost_share) : -1,
        s.load ? s.load->max_share : -1.0);
    for (const Candidate& c : g.candidates)
        put(s.endpoints[c.endpoint].datacenter, s.endpoints[c.endpoint].backup, c.kept, c.excluded, c.fit,
            c.usable, c.degraded, c.weight, c.part, c.share, c.limit, c.cname.has_value(), c.has(Family::v4),
            c.has(Family::v6), c.held_by_group, s.endpoints[c.endpoint].weight);
    return key;
}

AnswerPlan with_addresses_of(const PlanOutline& outline, const Selecting& g) {
    AnswerPlan plan = outline.plan;
    for (std::size_t i = 0; i < plan.choices.size(); ++i) {
        if (plan.choices[i].endpoint == no_endpoint) continue;
        const Candidate& c = g.candidates[plan.choices[i].endpoint];
        plan.choices[i].addresses = addresses_with(c, outline.stand_ins[i], g);
        plan.choices[i].cname = c.cname;
    }
    return plan;
}

} // namespace

bool Candidate::has(Family family) const {
    return cname || std::ranges::any_of(addresses, [&](const IpAddress& a) { return a.family == family; });
}

void set_aside(Candidate& c) {
    c.fit = c.usable = false;
    c.weight = 0;
    c.set_aside = true;
}

Pool nearest(const Latency* latency, const Selecting& g, ClientClassIndex k) {
    const ClientClasses& classes = g.model.clients->classes;
    Ranks own;
    if (!g.cache)
        own = latency ? ranks_by_latency(g.model, classes[k], *latency) : ranks_by_map(g.model, classes[k]);
    const Ranks& ranks = g.cache ? g.cache->ranks(g.model, latency, k) : own;
    const auto order = [&](const Candidate& c) {
        return std::pair(c.rank(), ranks[g.service.endpoints[c.endpoint].datacenter]);
    };
    const auto first = [&order](std::span<const Candidate> list) {
        const Candidate* best = nullptr;
        for (const Candidate& c : list)
            if (c.usable && (!best || order(c) < order(*best))) best = &c;
        return best ? std::optional(best->endpoint) : std::nullopt;
    };
    return in_turn(first, g);
}

namespace {

/// The candidates among which the policy chooses: its own, and of those the backups only if no other is fit.
/// Unset: all of them.
std::optional<std::vector<Candidate>> tier_of(const Policy& policy, const Selecting& g) {
    const auto* latency = std::get_if<Latency>(&policy);
    const bool limited = latency && !latency->datacenters.empty();
    if (!limited && std::ranges::none_of(g.service.endpoints, &Endpoint::backup)) return std::nullopt;
    std::vector<Candidate> list(g.candidates.begin(), g.candidates.end());
    const auto is_backup = [&](const Candidate& c) { return g.service.endpoints[c.endpoint].backup; };
    const auto tier = [&](const Candidate& c) { // less is better
        return !c.usable || !includes(policy, c.endpoint) ? 4 : 2 * int{!c.fit} + int{is_backup(c)};
    };
    const bool backups = tier(*std::ranges::min_element(list, {}, tier)) % 2 == 1;
    for (Candidate& c : list)
        if (is_backup(c) != backups || (limited && !includes(policy, c.endpoint))) set_aside(c);
    return list;
}

} // namespace

Pool pick(const Policy& policy, const Selecting& whole, ClientClassIndex k) {
    const auto* by_place = std::get_if<Geo>(&policy);
    if (by_place && !by_place->branches.empty()) return geo(*by_place, whole, k);
    const auto tier = tier_of(policy, whole);
    const Selecting g{whole.model, whole.service, tier ? *tier : whole.candidates, whole.cache};
    if (auto* p = std::get_if<ActivePassive>(&policy)) return one_in_order(*p, g);
    if (auto* p = std::get_if<Weighted>(&policy)) return weighted(p->weights, g);
    if (auto* p = std::get_if<Sticky>(&policy)) return sticky(p->weights, g);
    if (by_place || std::holds_alternative<Latency>(policy))
        return nearest(std::get_if<Latency>(&policy), g, k);
    return std::holds_alternative<All>(policy) ? all(g.candidates) : round_robin(g);
}

AnswerPlan select(const Selecting& g, std::optional<EndpointIndex> active) {
    const Policy& policy = g.service.policy;
    if (auto* p = std::get_if<ActivePassive>(&policy); p && active) {
        std::vector<Candidate> whole(g.candidates.begin(), g.candidates.end());
        for (Candidate& c : whole) c.part = 1; // a failback is all or nothing
        PlanBuilder plan;
        plan.add(one_latched(*p, *active, {g.model, g.service, whole}));
        return with_addresses_of(std::move(plan).done({}), g);
    }
    if (!g.cache || !topological(policy)) return with_addresses_of(outline_of(g), g);
    std::string state = state_key(g);
    const PlanOutline* known = g.cache->find(policy, state);
    if (!known) known = &g.cache->keep(policy, std::move(state), outline_of(g));
    return with_addresses_of(*known, g);
}

bool topological(const Policy& policy) {
    return std::holds_alternative<Latency>(policy) || std::holds_alternative<Geo>(policy);
}

bool named(const Service& service, EndpointIndex e, unsigned weight) {
    if (service.follows_primary()) return true; // the role alone decides
    const Endpoint& endpoint = service.endpoints[e];
    if (service.family && endpoint.addresses.empty() && !endpoint.borrows()) return false;
    return weight > 0 && includes(service.policy, e);
}

bool has_family(const Service& service) {
    return !service.family || std::ranges::any_of(service.endpoints, [](const Endpoint& e) {
        return e.borrows() || !e.addresses.empty();
    });
}

std::vector<double> shares(const AnswerPlan& plan) {
    std::vector<double> share(plan.choices.size(), 0);
    auto give = [&](const Pool& pool, double part) {
        double total = 0;
        for (const Pool::Member& m : pool.members) total += m.weight;
        for (const Pool::Member& m : pool.members) share[m.choice] += part * m.weight / total;
    };
    const auto& classes = plan.by_client.counts();
    const auto part = [&](std::size_t i) { return classes[i] / static_cast<double>(plan.by_client.size()); };
    if (plan.kind == AnswerPlan::Kind::pooled && plan.by_client.empty()) give(plan.pools[0], 1);
    else if (plan.kind == AnswerPlan::Kind::pooled)
        for (std::size_t i = 0; i < classes.size(); ++i) give(plan.pools[i], part(i));
    else if (plan.kind == AnswerPlan::Kind::by_client)
        for (std::size_t i = 0; i < classes.size(); ++i) share[i] = part(i);
    else {
        double total = 0;
        for (const Choice& c : plan.choices) total += c.weight;
        for (std::size_t i = 0; i < share.size() && total > 0; ++i) share[i] = plan.choices[i].weight / total;
    }
    return share;
}

std::vector<double> endpoint_shares(const Selecting& g, std::optional<EndpointIndex> active) {
    const AnswerPlan plan = select(g, active);
    const std::vector<double> parts = shares(plan);
    std::vector<double> by_endpoint(g.candidates.size(), 0);
    for (std::size_t i = 0; i < parts.size(); ++i)
        if (const EndpointIndex e = plan.choices[i].endpoint; e != no_endpoint) by_endpoint[e] += parts[i];
    return by_endpoint;
}

std::vector<double> most_shares(const AnswerPlan& plan, std::size_t endpoints) {
    std::vector<double> most(endpoints, 0);
    const auto note = [&](std::uint16_t choice, double share) {
        const EndpointIndex e = plan.choices[choice].endpoint;
        if (e < endpoints) most[e] = std::max(most[e], share);
    };
    const auto& classes = plan.by_client.counts();
    if (plan.kind == AnswerPlan::Kind::by_client)
        for (std::size_t i = 0; i < classes.size(); ++i) note(static_cast<std::uint16_t>(i), classes[i] > 0);
    else if (plan.kind == AnswerPlan::Kind::pooled)
        for (const Pool& pool : plan.pools) {
            double total = 0;
            for (const Pool::Member& m : pool.members) total += m.weight;
            for (const Pool::Member& m : pool.members) note(m.choice, m.weight / total);
        }
    else {
        const auto all = shares(plan);
        for (std::size_t i = 0; i < all.size(); ++i) note(static_cast<std::uint16_t>(i), all[i]);
    }
    return most;
}

CapCause cap_of(const Candidate& c, double most, const Service& service) {
    constexpr double rounding = 0.002;
    if (most == 0 || most > 1 - 1e-9 || std::holds_alternative<All>(service.policy)) return CapCause::none;
    if (c.limit < 1 && most > c.limit - rounding) return CapCause::load;
    if (c.kept < 1) return CapCause::drain;
    if (c.part < 1) return CapCause::ramp;
    const bool obeys_reports = service.reported_weights || !topological(service.policy);
    if (c.share < 1 && obeys_reports) return CapCause::reported_weight;
    const bool is_full = service.load && std::abs(most - service.load->max_share) < rounding;
    return is_full ? CapCause::max_share : CapCause::none;
}

std::string to_string(const Policy& policy) {
    constexpr std::array<const char*, std::variant_size_v<Policy>> words{
        "active_passive", "weighted", "round_robin", "latency", "geo", "sticky", "all"};
    return words[policy.index()];
}

} // namespace fairway::policies
