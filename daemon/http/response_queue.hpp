// This queue builds the large responses of one listener, one after the other, in a thread of its own.
//
// A report of 2,000 services takes tens of megabytes while it is written, and anybody may ask for it. So only
// one is written at a time, and all who asked for the same thing before it was begun are handed the same
// text. A request that would wait too long gets status 503.
#pragma once

#include "daemon/base/work_queue.hpp"
#include "daemon/http/server.hpp"

#include <functional>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <string>

namespace fairway::daemon {

class ResponseQueue {
  public:
    using Make = std::function<HttpResponse()>;

    static constexpr std::size_t most_waiting = 16; ///< different things that are asked for
    /// Longer than the control thread is waited for, and than the largest what-if takes.
    static constexpr std::chrono::seconds patience{15};

    /// Waits for the response that is being built.
    ~ResponseQueue() { close(); }
    /// Waiting requests and all later ones get status 503.
    void close();

    /// `what` is asked for, and `make` makes it. 503: too many wait, or it would take too long. Any thread.
    HttpResponse answer(const std::string& what, Make make, std::chrono::milliseconds at_most = patience);

    /// What is asked for: path, query, and what else the answer depends on.
    static std::string title(const HttpRequest& request);

  private:
    struct Order {
        Make make;
        std::promise<HttpResponse> made{};
        std::shared_future<HttpResponse> answer = made.get_future().share();
        unsigned wanted = 0; ///< by how many who still wait
    };
    std::shared_ptr<Order> ordered(const std::string& what, Make make); ///< null: too many wait
    void write(const std::string& what);

    std::mutex mutex_;
    std::map<std::string, std::shared_ptr<Order>> orders_; ///< not yet begun, by what is asked for
    bool stop_ = false;
    WorkQueue queue_{"responses"};
};

} // namespace fairway::daemon
