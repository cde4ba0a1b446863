#include "config/address.hpp"

#include "config/text.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <charconv>

namespace fairway {
namespace {

/// Decimal digits only, no sign, no needless zero in front.
std::optional<unsigned> parse_number(std::string_view text, unsigned most) {
    const auto n = exact_integer<unsigned>(text);
    if (!n || *n > most) return std::nullopt;
    if (text.size() > 1 && text.front() == '0') return std::nullopt;
    return n;
}

/// The mask of octet `i` in a prefix of `length` bits.
std::uint8_t mask(std::size_t i, unsigned length) {
    const unsigned before = static_cast<unsigned>(i) * 8;
    if (length >= before + 8) return 0xff;
    if (length <= before) return 0;
    return static_cast<std::uint8_t>(0xff << (before + 8 - length));
}

} // namespace

std::optional<IpAddress> IpAddress::parse(std::string_view text) {
    if (text.find('\0') != text.npos) return std::nullopt; // inet_pton would stop there
    const std::string z(text);
    IpAddress a;
    a.family = text.find(':') == text.npos ? Family::v4 : Family::v6;
    if (inet_pton(a.family == Family::v4 ? AF_INET : AF_INET6, z.c_str(), a.bytes.data()) != 1)
        return std::nullopt;
    return a;
}

bool IpAddress::unspecified() const {
    return std::all_of(bytes.begin(), bytes.end(), [](std::uint8_t b) { return b == 0; });
}

std::string IpAddress::to_string() const {
    char out[INET6_ADDRSTRLEN];
    if (family != Family::v4) return inet_ntop(AF_INET6, bytes.data(), out, sizeof out);
    // inet_ntop() would call sprintf(), which takes ten times as long.
    char* end = out;
    for (std::size_t i = 0; i < 4; ++i) {
        if (i > 0) *end++ = '.';
        end = std::to_chars(end, end + 3, bytes[i]).ptr;
    }
    return {out, end};
}

std::optional<SocketAddress> SocketAddress::parse(std::string_view text) {
    const auto colon = text.rfind(':');
    if (colon == text.npos) return std::nullopt;
    std::string_view host = text.substr(0, colon);
    const bool bracketed = host.size() >= 2 && host.front() == '[' && host.back() == ']';
    if (bracketed) host = host.substr(1, host.size() - 2);
    auto ip = IpAddress::parse(host);
    auto port = parse_number(text.substr(colon + 1), 65535);
    if (!ip || !port || bracketed != (ip->family == Family::v6)) return std::nullopt;
    return SocketAddress{*ip, static_cast<std::uint16_t>(*port)};
}

std::string SocketAddress::to_string() const {
    const std::string host = ip.to_string();
    return (ip.family == Family::v6 ? '[' + host + ']' : host) + ':' + std::to_string(port);
}

std::optional<Prefix> Prefix::parse(std::string_view text) {
    const auto slash = text.find('/');
    if (slash == text.npos) return std::nullopt;
    auto address = IpAddress::parse(text.substr(0, slash));
    if (!address) return std::nullopt;
    auto length = parse_number(text.substr(slash + 1), address->bits());
    if (!length) return std::nullopt;
    for (std::size_t i = 0; i < address->size(); ++i)
        if (address->bytes[i] & ~mask(i, *length)) return std::nullopt;
    return Prefix{*address, static_cast<std::uint8_t>(*length)};
}

bool Prefix::contains(const IpAddress& a) const {
    if (a.family != address.family) return false;
    for (std::size_t i = 0; i * 8 < length; ++i)
        if ((a.bytes[i] ^ address.bytes[i]) & mask(i, length)) return false;
    return true;
}

std::string Prefix::to_string() const { return address.to_string() + '/' + std::to_string(length); }

Prefix network_of(IpAddress address, unsigned length) {
    for (std::size_t i = length / 8; i < address.bytes.size(); ++i)
        address.bytes[i] &= static_cast<std::uint8_t>(i == length / 8 ? 0xff00 >> length % 8 : 0);
    return {address, static_cast<std::uint8_t>(length)};
}

bool is_unroutable(const IpAddress& address) noexcept {
    const unsigned top = address.bytes[0] * 256U + address.bytes[1];
    const auto in = [top](unsigned network, unsigned length) {
        return (top ^ network) >> (16 - length) == 0;
    };
    if (address.family == Family::v6) return top == 0 || in(0xfc00, 7) || in(0xfe80, 10);
    return in(0, 8) || in(0x0a00, 8) || in(0x6440, 10) || in(0x7f00, 8) || in(0xa9fe, 16) || in(0xac10, 12) ||
           in(0xc0a8, 16);
}

bool is_loopback(const IpAddress& address) {
    return address.family == Family::v4 ? address.bytes[0] == 127 : address == IpAddress::parse("::1");
}

} // namespace fairway
