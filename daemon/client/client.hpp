// The HTTP client of the daemon: one I/O thread that carries all outgoing requests and streams.
//
// A caller moves its protocol into that thread as a Job, whose object sends requests through a Session,
// parses the responses, and passes the results to the control loop with Context::reply. Nothing here waits
// for the I/O thread except the destructor of the client.
#pragma once

#include "daemon/client/session.hpp"

#include <memory>
#include <utility>

namespace fairway::client {

/// Must be destroyed after its jobs, and before the control loop and anything else that their objects use.
class Client {
  public:
    explicit Client(Loop& control); ///< starts the thread
    ~Client();
    Client(const Client&) = delete;
    Client& operator=(const Client&) = delete;

    /// Returns a context whose replies are dropped once `owner` has expired.
    Context context(std::weak_ptr<void> owner);

  private:
    struct State;
    std::unique_ptr<State> state_;
};

/// Owns a T that is constructed, used and destroyed in the I/O thread. The job belongs to the control thread.
/// The object outlives the job by a moment, so only the functions that it passes to Context::reply may refer
/// to the owner of the job. It must not block.
template<class T> class Job {
  public:
    /// Constructs T(context, arguments...).
    template<class... Arguments>
    explicit Job(Client& client, Arguments... arguments) : context_(client.context(alive_)) {
        context_.loop.post([object = object_, context = context_, ... all = std::move(arguments)]() mutable {
            *object = std::make_unique<T>(context, std::move(all)...);
        });
    }
    ~Job() {
        context_.loop.post([object = object_] { object->reset(); });
    }
    Job(const Job&) = delete;
    Job& operator=(const Job&) = delete;

    /// Calls f(object) in the I/O thread. Calls run in the order in which they were posted.
    template<class F> void post(F f) {
        context_.loop.post([object = object_, f = std::move(f)]() mutable { f(**object); });
    }

  private:
    std::shared_ptr<bool> alive_ = std::make_shared<bool>();
    std::shared_ptr<std::unique_ptr<T>> object_ = std::make_shared<std::unique_ptr<T>>();
    Context context_;
};

/// Performs a request in the calling thread and waits for it. This is for processes without an I/O thread:
/// fairwayctl and the child process of a hook. `tick` is called at the start and then ten times a second; if
/// it returns false, the request is cancelled and the response is empty.
Response fetch(Request request, const std::function<bool()>& tick = {});

} // namespace fairway::client
