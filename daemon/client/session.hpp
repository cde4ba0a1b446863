// Performs the HTTP requests of one caller as coroutines, with libcurl. Belongs to the thread of its loop.
#pragma once

#include "daemon/client/request.hpp"
#include "probes/async/loop.hpp"
#include "probes/async/task.hpp"

#include <memory>

namespace fairway::probes {
class AddressBook;
}

namespace fairway::client {

/// What an object needs to send requests. The client passes it to each of its jobs.
struct Context {
    Loop& loop; ///< of the thread that performs the requests
    probes::AddressBook& names;
    /// Runs a function in the control loop, unless the job has been destroyed by then.
    std::function<void(Loop::Callback)> reply{};
};

/// Sessions share no connections. After a timeout or another failure of a connection, a session discards all
/// of its idle connections, since a firewall that has forgotten one has probably forgotten the others.
class Session {
  public:
    explicit Session(const Context& context) : loop_(context.loop), names_(context.names) {}

    /// Any number of requests may run at once. Destroying the task cancels the request, and must precede the
    /// destruction of the session.
    Task<Response> perform(Request request);

  private:
    class Pool;
    class Transfer;
    Task<Response> attempt(const Request& request);

    Loop& loop_;
    probes::AddressBook& names_;
    std::shared_ptr<Pool> pool_;
    unsigned failures_ = 0; ///< selects the address of a name that is tried first
};

} // namespace fairway::client
