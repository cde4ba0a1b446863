// The streams between the nodes: TCP with mutual TLS, on a listener of their own.
//
// Of each pair the node whose name sorts first connects, and tries for ever. A certificate has to be signed
// by the cluster's authority and to have the node's name among its DNS names; its dates are an alarm and
// never a reason to refuse (L24). Nothing is read from who has not proved that. Belongs to the control
// thread.
#pragma once

#include "config/system/descriptor.hpp"
#include "daemon/cluster/streams.hpp"
#include "dns/sockets.hpp"
#include "probes/async/loop.hpp"
#include "probes/async/task.hpp"
#include "probes/glue/resolver.hpp"

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace fairway::daemon {

class TlsStreams : public PeerStreams {
  public:
    static constexpr Duration tries_again_after = 500ms;
    static constexpr Duration handshake_limit = 5s;
    static constexpr std::size_t strangers = 64;          ///< at once that have not proved who they are
    static constexpr std::size_t most_waiting = 64 << 20; ///< bytes that the other side does not take

    /// Binds, and reads the certificates; throws std::runtime_error with what is in the way. `given`: sockets
    /// of the process before us, or of the service manager.
    TlsStreams(Loop& loop, const Cluster& cluster, dns::GivenSockets* given);
    ~TlsStreams() override;

    void open(Sink sink) override;
    void send(NodeIndex to, std::string message) override;
    void end(NodeIndex with) override;

    std::string read_again(); ///< the certificates, for new connections; why they cannot be used
    std::optional<WallTime> certificate_ends() const;
    std::vector<SocketAddress> addresses() const;
    std::vector<Descriptor> sockets() const; ///< for the process that takes our place
    void leave();                            ///< accepts and connects no more

  private:
    struct Link;
    struct Context;
    void accept_from(int listener);
    Task<void> dial(NodeIndex n);
    void dial_later(NodeIndex n, Duration in);
    void begin(std::unique_ptr<Link> link);
    void drive(Link& link);
    void proved(Link& link);
    void read(Link& link);
    void write(Link& link);
    void lose(Link& link, const std::string& why);
    void bury();

    Loop& loop_;
    const Cluster& cluster_;
    Sink sink_;
    probes::Resolver resolver_;
    std::unique_ptr<Context> context_;
    struct Listener {
        Descriptor socket;
        Loop::HandlePtr watch;
    };
    std::vector<Listener> listeners_;
    std::vector<std::unique_ptr<Link>> links_; ///< those that have ended are empty until bury()
    std::vector<Link*> by_node_;
    struct Dialling {
        Task<void> task;
        Loop::HandlePtr next;
    };
    std::vector<Dialling> dialling_; ///< by node
    Loop::HandlePtr burying_;
    bool left_ = false;
};

} // namespace fairway::daemon
