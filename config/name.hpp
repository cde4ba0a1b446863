// A domain name (RFC 1035 section 3.1), kept in wire form with ASCII letters in lower case.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace fairway {

class Name {
  public:
    Name() : wire_(1, '\0') {} ///< the root

    /// Presentation form with escapes (\. \065); the final dot is optional. Empty labels, labels over
    /// 63 octets and names over 255 are refused.
    static std::optional<Name> parse(std::string_view text);

    /// As parse(), but a name without a final dot is taken relative to `origin`; "@" is the origin.
    static std::optional<Name> parse(std::string_view text, const Name& origin);

    /// From uncompressed wire form; nullopt if it is not one whole name.
    static std::optional<Name> from_wire(std::span<const std::uint8_t> wire);

    std::span<const std::uint8_t> wire() const {
        return {reinterpret_cast<const std::uint8_t*>(wire_.data()), wire_.size()};
    }
    std::string to_string() const; ///< presentation form without the final dot; the root is "."
    std::size_t labels() const;    ///< the root has none
    bool is_root() const { return wire_.size() == 1; }
    bool is_under(const Name& ancestor) const; ///< equal counts
    Name parent() const;                       ///< of the root: the root
    std::optional<Name> child(std::string_view label) const;

    auto operator<=>(const Name&) const = default; ///< by octets, not canonical DNS order

  private:
    explicit Name(std::string wire) : wire_(std::move(wire)) {}
    std::string wire_;
};

/// The longest of `zones` that holds `name`; null if none does. `name_of` gives the name of a zone.
template<class Zone, class NameOf = std::identity>
const Zone* closest_zone(const Name& name, const std::vector<Zone>& zones, NameOf name_of = {}) {
    const Zone* best = nullptr;
    for (const Zone& z : zones)
        if (const Name& apex = std::invoke(name_of, z); name.is_under(apex))
            if (!best || apex.labels() > std::invoke(name_of, *best).labels()) best = &z;
    return best;
}

/// The same for many names, at a cost that does not depend on the number of zones.
class ZoneIndex {
  public:
    ZoneIndex() = default;
    template<class Zone> explicit ZoneIndex(const std::vector<Zone>& zones) { extend(zones, &Zone::name); }

    /// Adds those that were appended to `zones` since the last call.
    template<class Zone, class NameOf = std::identity>
    void extend(const std::vector<Zone>& zones, NameOf name_of = {}) {
        for (; size_ < zones.size(); ++size_)
            positions_.try_emplace(std::invoke(name_of, zones[size_]), size_);
    }
    /// The position of the longest zone that holds `name`.
    std::optional<std::size_t> closest(Name name) const;

  private:
    std::map<Name, std::size_t> positions_;
    std::size_t size_ = 0;
};

/// Takes one octet of presentation form off the front, an escape resolved; nothing if the escape is none.
std::optional<std::uint8_t> take_octet(std::string_view& text);
/// Appends the escape \DDD.
void append_decimal(std::string& out, char c);

} // namespace fairway
