// Listening sockets of ours, handed to the HTTP servers, and who is at the other end of a Unix one.
#pragma once

#include "config/address.hpp"
#include "config/system/descriptor.hpp"
#include "dns/server/sockets.hpp"

#include <string>

namespace fairway::daemon {

/// Throws std::runtime_error with one sentence: "127.0.0.1:9553: Address already in use". One that is `given`
/// is taken in place of a new one. The address may be assigned to this machine later.
Descriptor listen_tcp(const SocketAddress& address, dns::GivenSockets* given = nullptr);

/// A Unix socket of mode 0660, in a directory that is made (0755) if only that last one is missing. A stale
/// file is replaced only if nobody answers on it; anything else there is an error.
Descriptor listen_unix(const std::string& path);

/// The user at the other end of a Unix connection, by name; "uid 1234" if it has none.
std::string peer_user(int connection);

/// Where a TCP socket is bound: tells the port where 0 was asked for.
SocketAddress bound_address(const Descriptor& fd);

/// Whether root or our own user is at the other end of a Unix socket.
bool peer_may_read_our_files(int connection);

} // namespace fairway::daemon
