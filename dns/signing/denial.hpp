// What proves that something is not there: the names of a signed zone in order, each with its NSEC record
// (RFC 4034 section 4), and how to find the one whose gap holds a name.
#pragma once

#include "dns/tables/name_table.hpp"

#include <string>
#include <vector>

namespace fairway::dns {

/// Of a service the NSEC record says which types it has at the moment, so its node has a record for each
/// case, one after the other: the number of the case says what differs from having both A and AAAA.
namespace denial_case {
inline constexpr unsigned no_a = 1, no_aaaa = 2, cname = 4;
inline constexpr unsigned of_addresses = 4, with_names = 8; ///< how many there are
}

class DenialChain {
  public:
    struct Link {
        const Node* node;
        const RrsetHeader* nsec; ///< the first one of the node
    };

    /// Names in order, the apex first.
    void append(const Node& node);
    /// The last one at or before `name`, which lies in the zone; on its way into the cache.
    const Link& before(Bytes name) const noexcept;
    std::size_t size() const { return links_.size(); }

  private:
    std::string_view key(std::size_t i) const noexcept {
        return {keys_.data() + starts_[i], starts_[i + 1] - starts_[i]};
    }

    std::size_t apex_ = 0;             // octets that all keys begin with, and that are not kept
    std::vector<std::uint64_t> heads_; // the first eight octets of each key: nearly all comparisons end there
    std::vector<Link> links_;
    std::vector<std::uint32_t> starts_{0};
    std::string keys_;
};

} // namespace fairway::dns
