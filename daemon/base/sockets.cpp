#include "daemon/base/sockets.hpp"

#include "config/system/raw_address.hpp"
#include "dns/server/sockets.hpp"

#include <fcntl.h>
#include <netinet/in.h>
#include <pwd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <stdexcept>

namespace fairway::daemon {

namespace {

/// Connections that wait to be accepted; scrapers and people, not a public service.
constexpr int backlog = 64;

[[noreturn]] void fail(const std::string& what) {
    throw std::runtime_error(what + ": " + std::strerror(errno));
}

/// While it lives, a new socket can listen beside those of the previous process that overlap with it, such as
/// 0.0.0.0 beside 127.0.0.1. Linux requires SO_REUSEPORT on all of them at that moment.
class PortSharing {
  public:
    PortSharing(int socket, std::vector<int> overlapping) : sockets_(std::move(overlapping)) {
        if (!sockets_.empty()) sockets_.push_back(socket);
        share(1);
    }
    ~PortSharing() { share(0); }
    PortSharing(const PortSharing&) = delete;
    PortSharing& operator=(const PortSharing&) = delete;

  private:
    void share(int on) const {
        for (const int fd : sockets_) setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &on, sizeof on);
    }
    std::vector<int> sockets_;
};

sockaddr_un unix_address(const std::string& path) {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    if (path.empty() || path.size() >= sizeof address.sun_path)
        throw std::runtime_error("control socket " + path + ": a path of 1 to 107 bytes is needed");
    std::memcpy(address.sun_path, path.data(), path.size());
    return address;
}

bool somebody_answers(const sockaddr_un& address) {
    Descriptor probe(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    return connect(probe.fd(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 ||
           errno == EAGAIN; // its queue is full: alive and busy
}

void clear_stale(const std::string& path, const sockaddr_un& address) {
    struct stat info {};
    if (lstat(path.c_str(), &info) != 0) return;
    if (!S_ISSOCK(info.st_mode))
        throw std::runtime_error("control socket " + path + ": there is a file of another kind");
    if (somebody_answers(address))
        throw std::runtime_error("control socket " + path + ": another process answers on it");
    unlink(path.c_str());
}

/// /run is empty after every start of the machine. Whoever may connect is the socket's affair, not the
/// directory's.
void make_last_directory(const std::string& path) {
    const std::string directory = std::filesystem::path(path).parent_path().string();
    if (directory.empty()) return;
    if (mkdir(directory.c_str(), 0755) == 0) chmod(directory.c_str(), 0755); // whatever the umask
    else if (errno != EEXIST) fail("control socket " + path + ": cannot make " + directory);
}

}

Descriptor listen_tcp(const SocketAddress& address, dns::GivenSockets* given) {
    if (given)
        if (auto found = given->take(address, SOCK_STREAM); !found.empty()) {
            fcntl(found.front().fd(), F_SETFL, fcntl(found.front().fd(), F_GETFL) | O_NONBLOCK);
            return Descriptor(found.front().release());
        }
    const RawAddress to = raw(address);
    Descriptor fd(socket(to.storage.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    if (!fd) fail(address.to_string());
    const int on = 1;
    setsockopt(fd.fd(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (to.storage.ss_family == AF_INET6) setsockopt(fd.fd(), IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on);
    dns::await_address(fd);
    const PortSharing sharing(fd.fd(), given ? given->displace(address) : std::vector<int>());
    if (bind(fd.fd(), to.get(), to.size) != 0 || listen(fd.fd(), backlog) != 0) fail(address.to_string());
    return fd;
}

Descriptor listen_unix(const std::string& path) {
    const sockaddr_un address = unix_address(path);
    make_last_directory(path);
    clear_stale(path, address);
    Descriptor fd(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    if (!fd) fail("control socket " + path);
    const mode_t before = umask(0117); // 0660 from the first moment
    const int bound = bind(fd.fd(), reinterpret_cast<const sockaddr*>(&address), sizeof address);
    umask(before);
    if (bound != 0 || listen(fd.fd(), backlog) != 0) fail("control socket " + path);
    return fd;
}

std::string peer_user(int connection) {
    ucred peer{};
    socklen_t size = sizeof peer;
    if (getsockopt(connection, SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0) return "unknown";
    std::array<char, 4096> buffer{};
    passwd entry{}, *found = nullptr;
    getpwuid_r(peer.uid, &entry, buffer.data(), buffer.size(), &found);
    return found ? found->pw_name : "uid " + std::to_string(peer.uid);
}

bool peer_may_read_our_files(int connection) {
    ucred peer{};
    socklen_t size = sizeof peer;
    return getsockopt(connection, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 &&
           (peer.uid == 0 || peer.uid == geteuid());
}

SocketAddress bound_address(const Descriptor& fd) {
    RawAddress bound;
    if (getsockname(fd.fd(), bound.get(), &bound.size) != 0) return {};
    return address_in(bound.get()).value_or(SocketAddress{});
}

} // namespace fairway::daemon
