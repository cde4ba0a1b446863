// Sockets the front listens on: opening, binding, saying what is wrong when that fails.
#pragma once

#include "config/address.hpp"
#include "config/system/descriptor.hpp"

#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace fairway::dns {

/// A socket, or why there is none: "127.0.0.1:53 (UDP): address in use ...".
struct Opened {
    Descriptor socket;
    std::string problem;
    int error = 0; ///< errno
};
/// What binding does if this machine does not have the address yet.
enum class Absent { fail, await };
/// Shares its port with others of the user, unless that is 0.
Opened open_udp(const SocketAddress& address, Absent absent = Absent::fail);
Opened open_tcp(const SocketAddress& address, Absent absent = Absent::fail); ///< bound, not yet listening

/// Lets the socket bind to an address that is assigned later (IP_FREEBIND, ip(7)).
void await_address(const Descriptor& socket);
bool is_missing(const IpAddress& address); ///< on this machine, now

/// Sockets bound by somebody else: the process before this one, or the service manager. Whoever wants an
/// address asks here first.
class GivenSockets {
  public:
    void add(Descriptor socket) { sockets_.push_back(std::move(socket)); }
    /// All of this type (SOCK_DGRAM, SOCK_STREAM) at this address.
    std::vector<Descriptor> take(const SocketAddress& address, int type);
    /// Returns the sockets at other addresses that keep a TCP socket from binding to this one, because one of
    /// the two is a wildcard. They stay open until take_rest(), and take() no longer finds them.
    std::vector<int> displace(const SocketAddress& address);
    std::vector<Descriptor> take_rest(); ///< what nobody wanted

  private:
    std::vector<Descriptor> sockets_, displaced_;
};

/// Of UDP, on a socket of ours or a given one: room for queries that wait, and no fragments.
void tune_udp(const Descriptor& socket, Family family);
Descriptor another(const Descriptor& socket); ///< a second descriptor; none where there is no room for it

/// Where a socket is bound: tells the port where 0 was asked for.
SocketAddress bound_address(const Descriptor& socket);

/// 0.0.0.0 or [::] becomes each address of that family this machine has now, but for link-local ones; any
/// other address stays as it is.
std::vector<SocketAddress> expand(const SocketAddress& address);

} // namespace fairway::dns
