#include "policies/choose/plan_cache.hpp"

#include <algorithm>
#include <tuple>

namespace fairway::policies {

namespace {

/// States come and go with health and load, so the outlines are dropped when there are this many, or when
/// their tables have this many entries (64 MB).
constexpr std::size_t most_outlines = 4096, most_outline_entries = std::size_t{32} << 20;

/// Divides each kind further by `key_of(class)`.
template<class KeyOf> void divide_kinds(std::vector<std::uint32_t>& of_class, const KeyOf& key_of) {
    std::map<std::pair<std::uint32_t, decltype(key_of(0))>, std::uint32_t> numbers;
    for (std::size_t k = 0; k < of_class.size(); ++k) {
        const auto next = static_cast<std::uint32_t>(numbers.size());
        of_class[k] = numbers.try_emplace({of_class[k], key_of(k)}, next).first->second;
    }
}

} // namespace

const PlanCache::Ranking& PlanCache::ranking(const Model& model, const Latency* latency) {
    Ranking made;
    if (latency) made.margin = {latency->margin_absolute, latency->margin_relative};
    for (const auto& known : rankings_)
        if (known->margin == made.margin) return *known;
    std::map<Ranks, std::uint32_t> numbers;
    for (std::size_t k = 0; k < model.clients->classes.size(); ++k) {
        const ClientClass clients = model.clients->classes[k];
        const auto [at, fresh] = numbers.try_emplace(latency ? ranks_by_latency(model, clients, *latency)
                                                             : ranks_by_map(model, clients),
                                                     static_cast<std::uint32_t>(numbers.size()));
        if (fresh) made.different.push_back(at->first);
        made.of_class.push_back(at->second);
    }
    return *rankings_.emplace_back(std::make_shared<const Ranking>(std::move(made)));
}

const Ranks& PlanCache::ranks(const Model& model, const Latency* latency, ClientClassIndex k) {
    const Ranking& all = ranking(model, latency);
    return all.different[all.of_class[k]];
}

const PlanCache::Kinds& PlanCache::kinds(const Model& model, const Policy& policy) {
    std::vector<const Ranking*> used;
    each_policy(policy, [&](const Policy& p) {
        if (const auto* latency = std::get_if<Latency>(&p)) used.push_back(&ranking(model, latency));
        if (const auto* geo = std::get_if<Geo>(&p))
            used.push_back(geo->branches.empty() ? &ranking(model, nullptr) : nullptr);
    });
    std::ranges::sort(used);
    used.erase(std::ranges::unique(used).begin(), used.end());
    auto& known = kinds_[used];
    if (known) return *known;

    const ClientClasses& classes = model.clients->classes;
    const auto conditions = [&](std::size_t k) {
        const ClientClass& c = classes.place(k);
        return std::tie(c.region, c.subregions, c.country, c.continent, c.asn, c.lists);
    };
    Kinds made{.of_class = std::vector<std::uint32_t>(classes.size(), 0)};
    for (const Ranking* one : used) {
        if (one) divide_kinds(made.of_class, [&](std::size_t k) { return one->of_class[k]; });
        else divide_kinds(made.of_class, conditions);
    }
    for (ClientClassIndex k = 0; k < classes.size(); ++k)
        if (made.of_class[k] == made.examples.size()) made.examples.push_back(k);
    known = std::make_shared<const Kinds>(std::move(made));
    return *known;
}

const PlanOutline* PlanCache::find(const Policy& policy, const std::string& state) const {
    const auto [first, last] = outlines_.equal_range(state);
    for (auto at = first; at != last; ++at)
        if (at->second->policy == policy) return &at->second->outline;
    return nullptr;
}

const PlanOutline& PlanCache::keep(const Policy& policy, std::string state, PlanOutline outline) {
    if (outlines_.size() >= most_outlines ||
        outlines_.size() * outline.plan.by_client.size() > most_outline_entries)
        outlines_.clear();
    auto kept = std::make_shared<const Kept>(Kept{policy, std::move(outline)});
    return outlines_.emplace(std::move(state), std::move(kept))->second->outline;
}

} // namespace fairway::policies
