#include "config/load/binding.hpp"

#include "config/load/idna.hpp"
#include "config/load/text_file.hpp"

#include <algorithm>

namespace fairway::load {

std::optional<DatacenterIndex> Binding::datacenter(std::string_view name, const Place& place) {
    if (auto found = model.find_datacenter(name)) return found;
    std::vector<std::string_view> names;
    for (const Datacenter& d : model.datacenters) names.push_back(d.name);
    problems.error(place, "there is no datacenter " + with_nearest(name, names));
    return std::nullopt;
}

NamedCheck* Binding::check(std::string_view name, const Place& place) {
    if (auto it = checks.find(name); it != checks.end()) return &it->second;
    problems.error(place,
                   "there is no check " +
                       with_nearest(name, suggests() ? names_of(checks) : std::vector<std::string_view>()));
    return nullptr;
}

std::uint16_t Binding::list_of(std::vector<Prefix> networks) {
    const auto& lists = model.clients->lists;
    std::sort(networks.begin(), networks.end());
    const auto same = std::find(lists.begin(), lists.end(), networks);
    const auto index = static_cast<std::uint16_t>(same - lists.begin());
    if (same == lists.end()) model.clients.edit().lists.push_back(std::move(networks));
    return index;
}

std::optional<std::size_t> Binding::zone_of(const Name& name) const {
    zone_index.extend(model.zones, &Zone::name);
    return zone_index.closest(name);
}

std::optional<Name> Binding::name_in_zone(const Node& n, const Name& service) {
    zone_name_index.extend(zone_names);
    const auto zone = zone_name_index.closest(service);
    const Name origin = zone ? zone_names[*zone] : Name();
    std::string why;
    auto name = parse_name(n.text, why, &origin);
    if (name && zone) dotted.add(n.place(), n.text, *name, origin);
    return name;
}

bool plain_name(const Node& key, Diagnostics& problems) {
    constexpr std::string_view allowed = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.";
    constexpr std::size_t longest = 63; // as a DNS label
    const bool fits = !key.text.empty() && key.text.size() <= longest;
    if (fits && key.text.find_first_not_of(allowed) == key.text.npos) return true;
    problems.error(key.place(),
                   key.describe() +
                       " cannot be a name. A name has up to 63 letters, digits, `-`, `_` and `.`");
    return false;
}

void readable_file(const Node* n, const std::string& file, Diagnostics& problems) {
    const std::string why = n && !file.empty() ? closed(file) : "";
    if (!why.empty()) problems.fault(n->place(), "`" + n->text + "` cannot be read: " + why);
}

} // namespace fairway::load
