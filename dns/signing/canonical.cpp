#include "dns/signing/canonical.hpp"

#include <algorithm>

namespace fairway::dns {
namespace {

/// Where the names begin, and how many there are.
struct NamesAt {
    std::size_t skip, count;
};

/// Order and preference, then three texts (RFC 3403 section 4.1).
std::size_t before_replacement(Bytes naptr) {
    std::size_t at = 4;
    for (int text = 0; text < 3 && at < naptr.size(); ++text) at += naptr[at] + 1u;
    return at;
}

NamesAt names_in(std::uint16_t type, Bytes data) {
    switch (type) {
    case 2:
    case 3:
    case 4:
    case 5:
    case 7:
    case 8:
    case 9:
    case 12:
    case 39: // NS MD MF CNAME MB MG MR PTR DNAME
        return {0, 1};
    case 6:
    case 14:
    case 17: return {0, 2}; // SOA MINFO RP
    case 15:
    case 18:
    case 21:
    case 36: return {2, 1};                        // MX AFSDB RT KX
    case 26: return {2, 2};                        // PX
    case 33: return {6, 1};                        // SRV
    case 35: return {before_replacement(data), 1}; // NAPTR
    default: return {0, 0};
    }
}

} // namespace

// Below the upper case letters, which are folded, octets move up by one, and the zero is free to end a label.
OrderKey::OrderKey(Bytes name) noexcept {
    std::array<std::uint8_t, 128> starts; // 127 labels at most
    std::size_t labels = 0;
    for (std::size_t at = 0; name[at]; at += name[at] + 1u) starts[labels++] = static_cast<std::uint8_t>(at);
    while (labels) {
        const std::size_t at = starts[--labels];
        for (const auto octet : name.subspan(at + 1, name[at]))
            octets[size++] = static_cast<char>(octet < 'A' ? octet + 1 : lower_octet(octet));
        octets[size++] = '\0';
    }
}

std::vector<const Node*> names_in_order(const NameTable& names) {
    std::vector<std::pair<std::string, const Node*>> keyed;
    keyed.reserve(names.names());
    names.each([&](const Node& n) { keyed.emplace_back(OrderKey({n.name(), n.name_length}).view(), &n); });
    std::ranges::sort(keyed);
    std::vector<const Node*> all;
    all.reserve(keyed.size());
    for (const auto& [key, node] : keyed) all.push_back(node);
    return all;
}

std::vector<std::uint8_t> canonical_data(std::uint16_t type, Bytes data) {
    std::vector<std::uint8_t> out(data.begin(), data.end());
    auto [at, count] = names_in(type, data);
    for (; count && at < data.size(); --count) {
        const std::size_t length = name_length(data.subspan(at));
        const std::span name = std::span(out).subspan(at, length);
        std::ranges::transform(name, name.begin(), lower_octet); // lengths lie below 'A'
        at += length;
    }
    return out;
}

} // namespace fairway::dns
