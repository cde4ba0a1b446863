#include "config/secondary_limits.hpp"

#include "config/sentence.hpp"

#include <algorithm>
#include <array>

namespace fairway {
namespace {

/// The failover of an active/passive service reaches secondaries, but the loss of one address does not.
bool loses_health(const Service& s) {
    if (!s.application && !s.stateful) return false;
    using enum OnAllDown::Mode;
    if (s.on_all_down.mode != as_if_all_up && s.on_all_down.mode != last_good) return true;
    if (!std::holds_alternative<ActivePassive>(s.policy) && s.endpoints.size() > 1) return true;
    return s.application &&
           std::ranges::any_of(s.endpoints, [](const Endpoint& e) { return e.borrows() || e.checked() > 1; });
}

bool loses_weights(const Service& s) {
    return (std::holds_alternative<Weighted>(s.policy) && s.endpoints.size() > 1) ||
           std::ranges::count(s.endpoints, Endpoint::Select::weighted, &Endpoint::select) > 0;
}

bool loses_routing(const Service& s) {
    return s.endpoints.size() > 1 &&
           (std::holds_alternative<Geo>(s.policy) || std::holds_alternative<Latency>(s.policy) ||
            std::holds_alternative<Sticky>(s.policy));
}

bool loses_networks(const Service& s) {
    return std::ranges::any_of(s.endpoints, [](const Endpoint& e) { return !e.only_for.empty(); });
}

bool loses_cnames(const Service& s) {
    const bool together = std::holds_alternative<Weighted>(s.policy) ||
                          std::holds_alternative<RoundRobin>(s.policy) ||
                          std::holds_alternative<All>(s.policy);
    return together && s.endpoints.size() > 1 &&
           (s.endpoints.front().alias ||
            std::ranges::any_of(s.endpoints, [](const Endpoint& e) { return e.cname.has_value(); }));
}

struct SecondaryLimit {
    bool (*applies)(const Service&);
    const char *before, *after; ///< the names of the services
};
constexpr std::array<SecondaryLimit, 5> all_secondary_limits{{
    {loses_health, "they keep answering addresses of ", " that fail their health checks"},
    {loses_weights, "they ignore the weights of ", ""},
    {loses_routing, "they send all clients of ", " to one datacenter"},
    {loses_networks, "they lack the addresses of ", " that are for some `networks` only"},
    {loses_cnames, "they cannot divide ", " between a CNAME and other endpoints"},
}};

using Services = std::vector<const Service*>;

std::string limits_of(const Zone& zone, const Services& services, const Services& patterns) {
    constexpr std::size_t most_named = 3;
    std::string text;
    for (const SecondaryLimit& limit : all_secondary_limits) {
        std::vector<std::string> names;
        const auto is_affected = [&](const Service* s) { return limit.applies(*s); };
        for (const Service* s : services) // the two halves of a service have one name
            if (is_affected(s) && (names.empty() || names.back() != s->name.to_string()))
                names.push_back(s->name.to_string());
        if (const std::size_t count = names.size(); count > most_named + 1) {
            names.resize(most_named);
            names.push_back(std::to_string(count - most_named) + " more services");
        }
        if (std::ranges::any_of(patterns, is_affected))
            names.emplace_back("services that Kubernetes objects add");
        if (!names.empty()) add_sentence(text, limit.before + listed(names) + limit.after);
    }
    if (text.empty()) return text;
    return "the secondaries of " + zone.name.to_string() +
           " follow only the primary database, failovers of `active_passive` services and drains. " + text +
           " To avoid this, delegate these services to a zone without secondaries";
}

} // namespace

std::vector<std::string> secondary_limits(const Model& model, std::span<const Service> patterns) {
    const ZoneIndex index(model.zones);
    const auto by_zone = [&](std::span<const Service> all) {
        std::vector<Services> lists(model.zones.size());
        for (const Service& s : all)
            if (const auto z = index.closest(s.name)) lists[*z].push_back(&s);
        return lists;
    };
    const std::vector<Services> services = by_zone(model.services), joined = by_zone(patterns);
    std::vector<std::string> texts(model.zones.size());
    for (std::size_t z = 0; z < texts.size(); ++z)
        if (model.zones[z].transfer.on()) texts[z] = limits_of(model.zones[z], services[z], joined[z]);
    return texts;
}

} // namespace fairway
