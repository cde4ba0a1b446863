#include "config/load/writing.hpp"

#include "config/fingerprint.hpp"

#include <algorithm>
#include <array>

namespace fairway::load {

namespace {

bool is_plain(const Node& n) {
    return !n.is_mapping() &&
           (!n.is_sequence() || std::ranges::all_of(n.items, [](const Node& i) { return is_plain(i); }));
}

std::string value_of(const Node& n) {
    if (!n.is_sequence()) return n.line_end == Node::LineEnd::typed ? n.text + "\\n" : n.text;
    std::string text = "[";
    for (const Node& i : n.items) text += (text.size() > 1 ? ", " : "") + value_of(i);
    return text + "]";
}

void write(const Node& n, const std::string& key, std::vector<Written::Line>& out) {
    const auto under = [&](const std::string& part) {
        return key.empty() ? part : key + Written::within + part;
    };
    if (is_plain(n) || (n.is_mapping() && n.members.empty()))
        return out.push_back({key, n.is_mapping() ? "{}" : value_of(n)});
    for (const Node::Member& m : n.members)
        if (!key.empty() || m.key.text != "include") write(m.value, under(m.key.text), out);
    for (std::size_t i = 0; i < n.items.size(); ++i)
        write(n.items[i], under("[" + std::to_string(i) + "]"), out);
}

constexpr std::array<std::string_view, 8> machine_sections{"node",  "dns", "http",   "control",
                                                           "state", "log", "probes", "include"};
constexpr std::array<std::string_view, 2> machine_keys_of_cluster{"listen", "tls"};
constexpr std::array<std::string_view, 1> machine_keys_of_checks{"source"};
/// A pod reaches the API server of its own cluster by another name and account than the other nodes do.
constexpr std::array<std::string_view, 5> machine_keys_of_kubernetes{"server", "ca", "token_file",
                                                                     "kubeconfig", "context"};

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

std::uint64_t hash_of_section(const std::string& name, const Node& section) {
    if (name == "cluster") return hash_of(section, machine_keys_of_cluster);
    if (name != "kubernetes") return hash_of(section, machine_keys_of_checks);
    std::uint64_t clusters = 0; // a datacenter may have the name of a machine key
    for (const Node::Member& m : section.members)
        clusters += TextHash().add(m.key.text).add(hash_of(m.value, machine_keys_of_kubernetes)).value();
    return TextHash().add(section.text).add(clusters).value();
}

} // namespace

Written written_in(const Node& root) {
    std::vector<Written::Line> lines;
    write(root, "", lines);
    return Written(std::move(lines));
}

std::map<std::string, std::uint64_t> section_hashes(const Node& document) {
    std::map<std::string, std::uint64_t> hashes;
    for (const auto& [key, value] : document.members)
        if (std::ranges::count(machine_sections, key.text) == 0)
            hashes[key.text] = hash_of_section(key.text, value);
    return hashes;
}

} // namespace fairway::load
