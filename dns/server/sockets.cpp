#include "dns/server/sockets.hpp"

#include "config/system/raw_address.hpp"

#include <arpa/inet.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <netinet/in.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <memory>

namespace fairway::dns {
namespace {

// Room for some 5,000 queries while a worker is not scheduled. Beyond net.core.rmem_max only root may go.
constexpr int receive_buffer = 4 << 20;

void set(int fd, int level, int name, int value) { setsockopt(fd, level, name, &value, sizeof value); }

int room(int fd) {
    int size = 0;
    socklen_t length = sizeof size;
    getsockopt(fd, SOL_SOCKET, SO_RCVBUF, &size, &length);
    return size;
}

// Only ever wider. Without the right to go beyond net.core.rmem_max the kernel cuts what is asked for to that
// (socket(7), SO_RCVBUF), and so takes away what a service manager gave; another socket shows how much it is.
void widen(int fd) {
    const int size = receive_buffer;
    if (room(fd) >= 2 * size) return; // the kernel tells twice what it was given
    if (setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &size, sizeof size) == 0) return;
    const Descriptor trial(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    if (!trial) return;
    set(trial.fd(), SOL_SOCKET, SO_RCVBUF, size);
    if (room(trial.fd()) > room(fd)) set(fd, SOL_SOCKET, SO_RCVBUF, size);
}

std::string advice(int error, std::uint16_t port) {
    switch (error) {
    case EADDRINUSE:
        return "address in use: another program serves port " + std::to_string(port) +
               " there; stop it or give another address under dns.listen";
    case EACCES: return "permission denied: a port below 1024 needs root or CAP_NET_BIND_SERVICE";
    case EADDRNOTAVAIL: return "no such address on this machine";
    default: return std::strerror(error);
    }
}

Opened failed(const SocketAddress& address, const char* transport) {
    const int error = errno;
    return {Descriptor(), address.to_string() + " (" + transport + "): " + advice(error, address.port),
            error};
}

// No path MTU discovery: a forged "fragmentation needed" must not make us send fragments (RFC 9715).
void never_fragment(int fd, Family family) {
    if (family == Family::v4) set(fd, IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_OMIT);
    else set(fd, IPPROTO_IPV6, IPV6_MTU_DISCOVER, IPV6_PMTUDISC_OMIT);
}

Opened open_bound(const SocketAddress& address, int type, int reuse, const char* transport, Absent absent) {
    const int family = address.ip.family == Family::v4 ? AF_INET : AF_INET6;
    Descriptor socket(::socket(family, type | SOCK_CLOEXEC, 0));
    if (!socket) return failed(address, transport);
    // With SO_REUSEPORT the kernel would choose port 0 among those that other sockets share, too.
    if (address.port != 0 || reuse != SO_REUSEPORT) set(socket.fd(), SOL_SOCKET, reuse, 1);
    if (family == AF_INET6) set(socket.fd(), IPPROTO_IPV6, IPV6_V6ONLY, 1);
    if (absent == Absent::await) await_address(socket);
    const RawAddress to = raw(address);
    if (bind(socket.fd(), to.get(), to.size)) return failed(address, transport);
    return {std::move(socket), {}, 0};
}

int socket_type(const Descriptor& socket) {
    int type = 0;
    socklen_t length = sizeof type;
    getsockopt(socket.fd(), SOL_SOCKET, SO_TYPE, &type, &length);
    return type;
}

bool link_local(const IpAddress& a) {
    return a.family == Family::v6 && a.bytes[0] == 0xfe && (a.bytes[1] & 0xc0) == 0x80;
}

} // namespace

void await_address(const Descriptor& socket) {
    set(socket.fd(), IPPROTO_IP, IP_FREEBIND, 1);
} // also for IPv6

bool is_missing(const IpAddress& address) {
    return open_bound({address, 0}, SOCK_DGRAM, SO_REUSEPORT, "UDP", Absent::fail).error == EADDRNOTAVAIL;
}

Opened open_udp(const SocketAddress& address, Absent absent) {
    Opened opened = open_bound(address, SOCK_DGRAM, SO_REUSEPORT, "UDP", absent);
    if (!opened.socket) return opened;
    tune_udp(opened.socket, address.ip.family);
    return opened;
}

void tune_udp(const Descriptor& socket, Family family) {
    widen(socket.fd());
    never_fragment(socket.fd(), family);
}

Descriptor another(const Descriptor& socket) { return Descriptor(fcntl(socket.fd(), F_DUPFD_CLOEXEC, 0)); }

std::vector<Descriptor> GivenSockets::take(const SocketAddress& address, int type) {
    std::vector<Descriptor> found;
    for (auto& s : sockets_)
        if (socket_type(s) == type && bound_address(s) == address) found.push_back(std::move(s));
    std::erase_if(sockets_, [](const Descriptor& s) { return !s; });
    return found;
}

std::vector<int> GivenSockets::displace(const SocketAddress& address) {
    const auto overlaps = [&](const Descriptor& s) {
        const SocketAddress its = bound_address(s);
        return socket_type(s) == SOCK_STREAM && its.port == address.port &&
               its.ip.family == address.ip.family && its.ip.unspecified() != address.ip.unspecified();
    };
    for (Descriptor& s : sockets_)
        if (overlaps(s)) displaced_.push_back(std::move(s));
    std::erase_if(sockets_, [](const Descriptor& s) { return !s; });
    std::vector<int> found;
    for (const Descriptor& s : displaced_)
        if (overlaps(s)) found.push_back(s.fd());
    return found;
}

std::vector<Descriptor> GivenSockets::take_rest() {
    displaced_.clear();
    return std::exchange(sockets_, {});
}

Opened open_tcp(const SocketAddress& address, Absent absent) {
    return open_bound(address, SOCK_STREAM | SOCK_NONBLOCK, SO_REUSEADDR, "TCP", absent);
}

SocketAddress bound_address(const Descriptor& socket) {
    RawAddress bound;
    getsockname(socket.fd(), bound.get(), &bound.size);
    return address_in(bound.get()).value_or(SocketAddress{});
}

std::vector<SocketAddress> expand(const SocketAddress& address) {
    if (!address.ip.unspecified()) return {address};
    ifaddrs* list = nullptr;
    if (getifaddrs(&list)) return {address};
    const std::unique_ptr<ifaddrs, decltype(&freeifaddrs)> owner(list, freeifaddrs);
    std::vector<SocketAddress> found;
    for (const ifaddrs* i = list; i; i = i->ifa_next) {
        const auto own = i->ifa_addr ? address_in(i->ifa_addr) : std::nullopt;
        if (own && own->ip.family == address.ip.family && !link_local(own->ip))
            found.push_back({own->ip, address.port});
    }
    return found;
}

} // namespace fairway::dns
