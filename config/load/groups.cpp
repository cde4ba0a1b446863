// groups: services that move in one step or not at all; what cannot is refused here.
#include "config/load/groups.hpp"

#include "config/load/draft.hpp"
#include "config/load/idna.hpp"

#include <algorithm>

namespace fairway::load {
namespace {

constexpr std::string_view group_keys = "groups.*";

/// A group while it is read: the places of its members are what later problems point at.
struct Gathered {
    Group group;
    std::vector<Place> places; ///< as group.services
    Place place;
    bool whole = true;     ///< false: something of it was refused
    bool left_out = false; ///< a member is absent, and may have joined before
};

const Service& member(const Gathered& g, std::size_t i, const Binding& b) {
    return b.model.services[g.group.services[i]];
}

void read_member(const Node& n, Gathered& g, Binding& b) {
    const auto refuse = [&](const std::string& why) {
        g.whole = false;
        b.problems.error(n.place(), why);
    };
    std::string why;
    const auto name = n.is_scalar() ? parse_name(n.text, why) : std::nullopt;
    if (!name) {
        g.whole = false;
        return wrong(n, *find_key("groups.*.services.[]"), b.problems);
    }
    const auto index = b.model.find_service(*name);
    if (!index) {
        std::vector<std::string> all;
        for (std::size_t i = 0; b.suggests() && i < b.model.services.size(); ++i)
            all.push_back(b.model.services[i].name.to_string());
        why = "there is no service " +
              with_nearest(name->to_string(), std::vector<std::string_view>(all.begin(), all.end()));
        if (b.patterns.empty()) return refuse(why);
        g.left_out = true;
        return b.problems.fault(n.place(), why);
    }
    Service& s = b.model.services[*index];
    if (!b.services[*index].usable) g.whole = false; // refused already: nothing more is said
    if (s.group)
        return refuse(s.name.to_string() + " is in two groups, " + b.model.groups[*s.group].name + " and " +
                      g.group.name);
    if (std::ranges::find(g.group.services, *index) != g.group.services.end())
        return refuse(s.name.to_string() + " is given twice");
    g.group.services.push_back(*index);
    g.places.push_back(n.place());
}

std::vector<DatacenterIndex> places_of(const Service& s) {
    std::vector<DatacenterIndex> all;
    for (const Endpoint& e : s.endpoints) all.push_back(e.datacenter);
    std::ranges::sort(all);
    return all;
}

std::vector<DatacenterIndex> order_of(const Service& s) {
    std::vector<DatacenterIndex> all;
    for (EndpointIndex e : std::get<ActivePassive>(s.policy).order) all.push_back(s.endpoints[e].datacenter);
    return all;
}

/// What tells one primary from another: the checks, and where they look in each datacenter.
std::string primary_of(const Service& s) {
    std::map<DatacenterIndex, std::string> sites;
    for (const Endpoint& e : s.endpoints)
        each_check(*s.stateful, [&](CheckIndex c, bool) {
            std::string& text = sites[e.datacenter] += " " + std::to_string(c);
            const auto targets = e.targets.find(c);
            if (targets == e.targets.end()) {
                for (const IpAddress& a : e.addresses) text += " " + a.to_string();
                return;
            }
            for (const Target& t : targets->second) {
                const auto* ip = std::get_if<IpAddress>(&t.host);
                text += " " + (ip ? ip->to_string() : std::get<std::string>(t.host)) + ":" +
                        std::to_string(t.port.value_or(0));
            }
        });
    std::string text;
    for (const auto& [site, looks] : sites) text += std::to_string(site) + looks + ";";
    return text;
}

void common_datacenter(Gathered& g, Binding& b) {
    std::vector<DatacenterIndex> common = places_of(member(g, 0, b));
    for (std::size_t i = 1; i < g.group.services.size(); ++i) {
        std::vector<DatacenterIndex> both;
        std::ranges::set_intersection(common, places_of(member(g, i, b)), std::back_inserter(both));
        common = std::move(both);
        if (!common.empty()) continue;
        g.whole = false;
        return b.problems.error(g.places[i], "the services of " + g.group.name +
                                                 " have no datacenter in common with " +
                                                 member(g, i, b).name.to_string());
    }
}

/// All of them answer one datacenter at a time, or none of them does.
void one_kind(Gathered& g, Binding& b) {
    const auto ordered = [](const Service& s) { return std::holds_alternative<ActivePassive>(s.policy); };
    g.group.ordered = ordered(member(g, 0, b));
    for (std::size_t i = 1; i < g.group.services.size(); ++i)
        if (ordered(member(g, i, b)) != g.group.ordered) {
            g.whole = false;
            return b.problems.error(g.places[i], member(g, i, b).name.to_string() + " and " +
                                                     member(g, 0, b).name.to_string() +
                                                     " cannot be grouped: active_passive answers one "
                                                     "datacenter, and the other policy several");
        }
}

/// Who leads: the service that follows a primary, else the one with a runbook, else the first.
std::size_t leader(const Gathered& g, const Binding& b) {
    for (std::size_t i = 0; i < g.group.services.size(); ++i)
        if (member(g, i, b).follows_primary() && !member(g, i, b).hooks.empty()) return i;
    for (std::size_t i = 0; i < g.group.services.size(); ++i)
        if (member(g, i, b).follows_primary()) return i;
    for (std::size_t i = 0; i < g.group.services.size(); ++i)
        if (!member(g, i, b).hooks.empty()) return i;
    return 0;
}

/// Why `s` cannot move together with the leader of an active/passive group.
std::vector<std::string> objections(const Service& first, const Service& s) {
    std::vector<std::string> all;
    if (!s.hooks.empty() && !first.hooks.empty())
        all.emplace_back("both have hooks, and a group has one runbook. Keep `hooks` in only one of them");
    else if (!s.hooks.empty() && !s.follows_primary())
        all.emplace_back("the primary's role moves them, so its hooks would never run");
    if (places_of(s) != places_of(first)) {
        all.emplace_back("they are not in the same datacenters");
    } else if (s.follows_primary() && first.follows_primary()) {
        if (primary_of(s) != primary_of(first)) all.emplace_back("they follow different primaries");
    } else if (!first.follows_primary() && order_of(s) != order_of(first)) {
        all.emplace_back("they prefer datacenters in a different order");
    } else if (order_of(s).size() != s.endpoints.size()) {
        all.emplace_back("its `order` leaves out a datacenter where the primary may be");
    }
    return all;
}

void compare(const Gathered& g, std::size_t i, Binding& b) {
    const Service &first = member(g, 0, b), &s = member(g, i, b);
    for (const std::string& why : objections(first, s))
        b.problems.error(g.places[i], s.name.to_string() + " cannot move together with " +
                                          first.name.to_string() + ": " + why);
}

/// An active/passive group moves as carefully as the most careful of its services.
void most_careful(const Gathered& g, Binding& b) {
    auto failover = Service::Failover::automatic;
    auto failback = Service::Failback::automatic;
    Duration after{};
    for (ServiceIndex s : g.group.services) {
        failover = std::max(failover, b.model.services[s].failover);
        failback = std::max(failback, b.model.services[s].failback);
        after = std::max(after, b.model.services[s].failback_after);
    }
    for (ServiceIndex i : g.group.services) {
        Service& s = b.model.services[i];
        s.failover = failover;
        s.failback = failback;
        s.failback_after = after;
    }
}

void judge_ordered(Gathered& g, Binding& b) {
    const std::size_t first = leader(g, b);
    std::swap(g.group.services[0], g.group.services[first]);
    std::swap(g.places[0], g.places[first]);
    for (std::size_t i = 1; i < g.group.services.size(); ++i) compare(g, i, b);
    if (!member(g, 0, b).follows_primary()) most_careful(g, b);
}

/// A group moves to where all of its services are healthy, which a cold standby never is.
void refuse_cold_standbys(Gathered& g, Binding& b) {
    for (std::size_t i = 0; i < g.group.services.size(); ++i) {
        if (!member(g, i, b).has_cold_standbys()) continue;
        g.whole = false;
        b.problems.error(g.places[i], member(g, i, b).name.to_string() +
                                          " has a cold standby, and cannot be in a group. Services that "
                                          "follow the same primary move together without one");
    }
}

void judge(Gathered& g, Binding& b) {
    if (g.whole) refuse_cold_standbys(g, b);
    if (g.whole) common_datacenter(g, b);
    if (g.whole) one_kind(g, b);
    if (g.whole && g.group.ordered) judge_ordered(g, b);
}

void add(Gathered& g, Binding& b) {
    const bool guarded = std::ranges::any_of(
        g.group.services, [&](ServiceIndex i) { return b.model.services[i].outlives_objects(); });
    std::set<std::string> tags;
    for (ServiceIndex i : g.group.services) {
        Service& s = b.model.services[i];
        s.guarded |= guarded;
        s.group = static_cast<std::uint16_t>(b.model.groups.size());
        g.group.names.push_back(s.name.to_string());
        for (const std::string& tag : s.tags)
            if (tags.insert(tag).second) g.group.tags.push_back(tag);
    }
    std::ranges::sort(g.group.names);
    b.model.groups.push_back(std::move(g.group));
}

void read_group(const Mapping::Entry& entry, Binding& b) {
    Gathered g{.place = entry.place};
    g.group.name = entry.name;
    const Mapping m(*entry.value, group_keys, b.problems);
    bool together = true;
    m.read("together", together);
    const Node* list = m.get("services");
    if (!list) return;
    if (!list->is_sequence()) return wrong(*list, *find_key("groups.*.services"), b.problems);
    for (const Node& item : list->items) read_member(item, g, b);
    if (g.left_out) return;
    if (g.group.services.size() < 2 && g.whole)
        return b.problems.error(list->place(), "the group " + g.group.name + " needs at least two services");
    if (!together) return; // named, and each moves by itself
    judge(g, b);
    add(g, b);
}

} // namespace

bool may_be_grouped(const Service& leader, const Service& s) {
    return !leader.has_cold_standbys() && !s.has_cold_standbys() && objections(leader, s).empty();
}

void read_groups(const Mapping& file, Binding& b) {
    const auto m = file.section("groups");
    if (!m) return;
    for (const auto& entry : m->entries()) read_group(entry, b);
}

} // namespace fairway::load
