// The streams between the nodes: TCP with mutual TLS, on a listener of their own.
//
// Of each pair the node whose name sorts first connects, and tries for ever. A certificate has to be signed
// by the cluster's authority and to have the node's name among its DNS names; its dates are an alarm and
// never a reason to refuse (L24). Nothing is read from who has not proved that. Belongs to the control
// thread.
//
// Two machines with one name are detected in two ways. Their connections to a third node keep replacing each
// other. And while a node lacks a connection, it connects to its own URL to see which process responds there:
// this also finds a second machine that no node connects to.
#pragma once

#include "config/system/descriptor.hpp"
#include "daemon/cluster/duplicate_name.hpp"
#include "daemon/cluster/streams.hpp"
#include "dns/server/sockets.hpp"
#include "probes/address_book.hpp"
#include "probes/async/loop.hpp"
#include "probes/async/task.hpp"

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace fairway::daemon {

class TlsStreams : public PeerStreams {
  public:
    static constexpr Duration tries_again_after = 500ms;
    static constexpr Duration handshake_limit = 5s;
    static constexpr Duration self_check_every = 2s;
    static constexpr std::size_t strangers = 64;          ///< at once that have not proved who they are
    static constexpr std::size_t most_waiting = 64 << 20; ///< bytes that the other side does not take

    /// Reads the certificates. If they are unusable, no connection is made or accepted until read_again()
    /// finds usable ones.
    TlsStreams(Loop& loop, const Cluster& cluster);
    ~TlsStreams() override;

    /// Binds, before open(); throws std::runtime_error with what is in the way. `given`: sockets of the
    /// process before us, or of the service manager.
    void listen(dns::GivenSockets* given);
    bool listens() const { return !listeners_.empty(); }

    void open(Sink sink) override;
    void send(NodeIndex to, std::string message) override;
    void end(NodeIndex with) override;

    void read_again(); ///< resolv.conf and the certificates, for new connections
    /// What is wrong with the certificates that were read last, and the consequence; empty: nothing.
    const std::string& certificate_problem() const { return certificate_problem_; }
    /// The addresses of two machines that both use this node's name.
    std::optional<DuplicateName::Addresses> duplicate(NodeIndex n) const;
    std::optional<WallTime> certificate_ends() const;
    std::vector<SocketAddress> addresses() const;
    std::vector<Descriptor> sockets() const; ///< for the process that takes our place
    void leave();                            ///< accepts and connects no more

  private:
    struct Link;
    struct Context;
    void read_certificates();
    void accept_from(int listener);
    Task<void> dial(NodeIndex n);
    void dial_later(NodeIndex n, Duration in);
    void not_connected(NodeIndex n, const std::string& why);
    void begin(std::unique_ptr<Link> link);
    void drive(Link& link);
    void proved(Link& link);
    void check_self(Link& link);
    bool take_self_check();
    void read(Link& link);
    void write(Link& link);
    void lose(Link& link, const std::string& why);
    void bury();

    Loop& loop_;
    const Cluster& cluster_;
    Sink sink_;
    probes::Resolver resolver_;
    probes::AddressBook names_{loop_,
                               [this](std::string name) { return resolver_.resolve(std::move(name)); }};
    std::unique_ptr<Context> context_; ///< null: the link is disabled
    std::string certificate_problem_;
    const std::string self_check_name_;     ///< sent as SNI to our own URL; unique to this object
    std::vector<DuplicateName> duplicates_; ///< by node
    bool self_check_due_ = false;           ///< a link was lost, or the last check found a duplicate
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
