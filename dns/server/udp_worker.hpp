// One thread on one UDP socket: receives a batch, answers it, sends it, and begins again.
//
// There is one for each core and each address listened on; the kernel spreads clients over the sockets of one
// address. All memory is taken at the start.
#pragma once

#include "dns/answers/counters.hpp"
#include "dns/server/handover.hpp"
#include "dns/server/sockets.hpp"

#include <memory>
#include <thread>

namespace fairway::dns {

class UdpWorker {
  public:
    /// Starts at once. `handover` has a snapshot already. `workers`: how many share the address, and with it
    /// the rates of response rate limiting.
    UdpWorker(Descriptor socket, Handover& handover, unsigned workers, std::uint64_t seed);
    ~UdpWorker(); ///< Stops after the current batch. Another process can continue to use the socket.

    /// leave() asks the worker to stop, and left() waits for that, a second at most.
    void leave();
    void left();
    const Descriptor& socket() const;

    const Counters& counters() const;

  private:
    struct Loop;
    std::unique_ptr<Loop> loop_;
    std::thread thread_;
};

} // namespace fairway::dns
