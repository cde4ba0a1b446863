#include "dns/signing/denial.hpp"

#include "dns/signing/canonical.hpp"

#include <algorithm>

namespace fairway::dns {
namespace {

/// As a number that compares as the octets do.
std::uint64_t head_of(std::string_view key) noexcept {
    std::uint64_t head = 0;
    std::memcpy(&head, key.data(), std::min(key.size(), sizeof head));
    return __builtin_bswap64(head);
}

} // namespace

void DenialChain::append(const Node& node) {
    const OrderKey whole({node.name(), node.name_length});
    if (links_.empty()) apex_ = whole.size;
    const std::string_view key = whole.view().substr(apex_);
    heads_.push_back(head_of(key));
    links_.push_back({&node, node.find(rrtype::nsec)});
    keys_ += key;
    starts_.push_back(static_cast<std::uint32_t>(keys_.size()));
}

const DenialChain::Link& DenialChain::before(Bytes name) const noexcept {
    const OrderKey whole(name);
    const std::string_view sought = whole.view().substr(std::min(apex_, whole.size));
    const auto [first, last] = std::equal_range(heads_.begin(), heads_.end(), head_of(sought));
    auto low = static_cast<std::size_t>(first - heads_.begin());
    auto high = static_cast<std::size_t>(last - heads_.begin());
    while (low < high) { // the first that comes after
        const std::size_t middle = (low + high) / 2;
        if (sought < key(middle)) high = middle;
        else low = middle + 1;
    }
    const Link& found = links_[low ? low - 1 : 0]; // the apex has the shortest key
    __builtin_prefetch(found.node);
    for (std::size_t line = 0; line < 4; ++line) // with its signature
        __builtin_prefetch(reinterpret_cast<const char*>(found.nsec) + 64 * line);
    return found;
}

} // namespace fairway::dns
