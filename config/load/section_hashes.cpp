#include "config/load/section_hashes.hpp"

#include "config/fingerprint.hpp"

#include <algorithm>
#include <array>

namespace fairway::load {

namespace {

constexpr std::array<std::string_view, 8> machine_sections{"node",  "dns", "http",   "control",
                                                           "state", "log", "probes", "include"};
constexpr std::array<std::string_view, 2> machine_keys_of_cluster{"listen", "tls"};
constexpr std::array<std::string_view, 1> machine_keys_of_checks{"source"};

std::uint64_t hash_of(const Node& node, std::span<const std::string_view> except) {
    TextHash hash;
    hash.add(node.text);
    for (const Node& item : node.items) hash.add(hash_of(item, except));
    std::uint64_t members = 0;
    for (const Node::Member& m : node.members)
        if (std::ranges::count(except, m.key.text) == 0)
            members += TextHash().add(m.key.text).add(hash_of(m.value, except)).value();
    return hash.add(members).value();
}

} // namespace

std::map<std::string, std::uint64_t> section_hashes(const Node& document) {
    std::map<std::string, std::uint64_t> hashes;
    for (const auto& [key, value] : document.members)
        if (std::ranges::count(machine_sections, key.text) == 0)
            hashes[key.text] = key.text == "cluster" ? hash_of(value, machine_keys_of_cluster)
                                                     : hash_of(value, machine_keys_of_checks);
    return hashes;
}

} // namespace fairway::load
