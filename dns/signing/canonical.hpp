// Names and record data in the one form and order that everybody gives them (RFC 4034 section 6).
#pragma once

#include "dns/tables/name_table.hpp"

#include <array>
#include <string>
#include <vector>

namespace fairway::dns {

/// A name as octets that compare, one by one, as RFC 4034 section 6.1 compares names: the labels from the
/// root on, each ended by a zero. What is below a name begins with its key.
struct OrderKey {
    explicit OrderKey(Bytes name) noexcept; ///< wire form
    std::string_view view() const { return {octets.data(), size}; }

    std::array<char, max_name> octets;
    std::size_t size = 0;
};

/// Every name once, in that order.
std::vector<const Node*> names_in_order(const NameTable& names);

/// The data with its names in lower case, for those types that section 6.2 and RFC 6840 section 5.1 list.
std::vector<std::uint8_t> canonical_data(std::uint16_t type, Bytes data);

} // namespace fairway::dns
