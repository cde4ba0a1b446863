#include "dns/answers/introduction.hpp"

#include <algorithm>
#include <array>

namespace fairway::dns {
namespace {

constexpr std::array<std::uint8_t, 12> signature{0x0d, 0x0a, 0x0d, 0x0a, 0x00, 0x0d,
                                                 0x0a, 0x51, 0x55, 0x49, 0x54, 0x0a};
/// A proxy with one socket for both families reports an IPv4 client in ::ffff:0:0/96.
constexpr std::array<std::uint8_t, 12> mapped_v4{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
constexpr std::size_t before_addresses = 16;
constexpr std::size_t longest = 4096; ///< with what else a proxy may tell of the connection
enum Command : std::uint8_t { local = 0x20, proxied = 0x21 };
enum Transport : std::uint8_t { tcp4 = 0x11, tcp6 = 0x21 };

} // namespace

Introduction::Introduction(Bytes begin) noexcept {
    const std::size_t known = std::min(begin.size(), signature.size());
    is_wrong =
        !std::equal(begin.begin(), begin.begin() + static_cast<std::ptrdiff_t>(known), signature.begin());
    if (is_wrong || begin.size() < before_addresses) return;
    const std::uint8_t command = begin[12], transport = begin[13];
    const std::size_t length = get16(begin.data() + 14);
    const bool v6 = transport == tcp6;
    const std::size_t octets = v6 ? 16 : 4;
    const bool has_address = command == proxied && (v6 || transport == tcp4);
    is_wrong =
        (command != local && !has_address) || length > longest || (has_address && length < 2 * octets + 4);
    if (is_wrong || begin.size() < before_addresses + length) return;
    size = before_addresses + length;
    if (!has_address) return;
    Bytes address = begin.subspan(before_addresses, octets);
    if (v6 && std::ranges::equal(address.first(mapped_v4.size()), mapped_v4))
        address = address.subspan(mapped_v4.size());
    client.emplace();
    client->family = address.size() == 16 ? Family::v6 : Family::v4;
    std::ranges::copy(address, client->bytes.begin());
}

} // namespace fairway::dns
