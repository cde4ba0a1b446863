// Which class a client's address belongs to: networks flattened to sorted ranges, both families.
//
// Built with the snapshot, read by every worker. The longest prefix wins where networks are nested.
#pragma once

#include "config/class_table.hpp"
#include "config/model.hpp"
#include "dns/answers/random.hpp"

#include <vector>

namespace fairway::dns {

class NetworkTable {
  public:
    struct Found {
        ClientClassIndex client_class;
        /// The shortest prefix around the address in which every address has this class (RFC 7871's scope).
        std::uint8_t scope;
    };

    explicit NetworkTable(const std::vector<Clients::Network>& networks);
    /// The same addresses by the number that `answers` has for their class.
    NetworkTable(const NetworkTable& classes, const std::vector<ClientClassIndex>& answers);
    Found find(const IpAddress& address) const noexcept;
    std::size_t ranges() const { return v4_.starts.size() + v6_.starts.size(); }
    std::size_t bytes() const; ///< of memory

    struct Range {
        ClientClassIndex client_class : 24 = 0;
        ClientClassIndex scope : 8 = 0; ///< of every address in it; `varies` where they differ in that
        static constexpr std::uint8_t varies = 255;
    };
    /// Range i begins at starts[i] and ends before starts[i + 1]; neighbours differ in class.
    template<typename Key> struct Ranges {
        std::vector<Key> starts{0};
        std::vector<Range> ranges{{}};
        /// By the upper 16 bits of an address: the range around the first such address. Empty where the
        /// ranges are few.
        std::vector<std::uint32_t> index;
    };

  private:
    Ranges<std::uint32_t> v4_;
    Ranges<uint128> v6_;
};

} // namespace fairway::dns
