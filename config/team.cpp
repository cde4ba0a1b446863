#include "config/team.hpp"

#include <algorithm>

namespace fairway {

namespace {

/// Whether a connection to it reaches this machine, its link, or an IPv4 address in disguise.
bool is_special_address(const IpAddress& address) {
    static const std::vector<Prefix> special = [] {
        std::vector<Prefix> all;
        for (const char* text : {"0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/3", "::/80",
                                 "64:ff9b::/32", "2002::/16", "fe80::/10", "ff00::/8"})
            all.push_back(Prefix::parse(text).value_or(Prefix()));
        return all;
    }();
    return std::ranges::any_of(special, [&](const Prefix& p) { return p.contains(address); });
}

} // namespace

bool Team::owns(const Name& domain) const {
    return std::ranges::any_of(names, [&](const Name& own) { return domain.is_under(own); });
}

bool Team::permits(std::uint16_t datacenter, const IpAddress& address) const {
    const auto granted = networks.find(datacenter);
    if (granted == networks.end()) return false;
    const bool needs_own_entry = is_special_address(address) || own_addresses.contains(address);
    return std::ranges::any_of(granted->second, [&](const Prefix& p) {
        return p.contains(address) && (!needs_own_entry || p.length == address.bits());
    });
}

bool Team::permits_anywhere(const IpAddress& address) const {
    return std::ranges::any_of(networks, [&](const auto& n) { return permits(n.first, address); });
}

} // namespace fairway
