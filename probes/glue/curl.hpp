// HTTP by libcurl's multi-socket interface on our Loop: one Curl a loop, any number of requests at once.
//
// curl speaks TLS and HTTP over a connection that we made: it never resolves, never connects, never follows a
// redirect; a proxy on the way is asked before it comes to curl. Its callbacks only note and post; the task
// that waits goes on in a turn of its own.
#pragma once

#include "probes/async/loop.hpp"
#include "probes/async/task.hpp"
#include "probes/glue/http.hpp"

#include <map>
#include <memory>
#include <unordered_map>

namespace fairway::probes {

/// A multi handle of libcurl, and thus a set of connections, driven by the loop.
class CurlMulti {
  public:
    /// Receives the CURLOPT_PRIVATE pointer and the CURLcode of each transfer that ends.
    using OnEnd = void (*)(void* transfer, int code);

    CurlMulti(Loop& loop, OnEnd on_end);
    ~CurlMulti();
    CurlMulti(const CurlMulti&) = delete;
    CurlMulti& operator=(const CurlMulti&) = delete;

    void* multi() const { return multi_; } ///< a CURLM*; null if libcurl could not create one

  private:
    void watch(int s, int what);
    void set_timer(long ms);
    void act(int s, int events);

    Loop& loop_;
    const OnEnd on_end_;
    void* const multi_;
    std::unordered_map<int, Loop::HandlePtr> watches_;
    Loop::HandlePtr timer_;
};

class Curl {
  public:
    /// Of connections to be reused, at most so many are kept for each CA file and HTTP version.
    explicit Curl(Loop& loop, std::size_t kept = 1024);
    ~Curl(); ///< after all its requests

    /// `silence` is kept at what a timeout would mean: connecting, TLS, first byte, body, or the status once
    /// that has spoken.
    Task<HttpAnswer> perform(HttpRequest request, Reason& silence);

    /// Later requests read the CA files again, and use no connection or TLS session from before.
    void reload() { pools_.clear(); }

    struct Impl;

  private:
    Loop& loop_;
    const std::size_t kept_;
    /// By CA file, because a multi handle caches one, and by whether HTTP/2 is asked for. A request keeps its
    /// pool alive.
    std::map<std::pair<std::string, bool>, std::shared_ptr<Impl>> pools_;
};

} // namespace fairway::probes
