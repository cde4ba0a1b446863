// HTTP/1.1 without TLS, which most checks are: one request on a socket of ours, read by a small parser.
//
// A probe through libcurl costs much more CPU time (docs/internals/measurements.md).
#pragma once

#include "probes/async/loop.hpp"
#include "probes/async/task.hpp"
#include "probes/glue/http.hpp"

#include <map>
#include <vector>

namespace fairway::probes {

/// Belongs to its loop's thread; outlives its requests.
class PlainHttp {
  public:
    /// Of connections to be reused, at most so many are kept at once.
    PlainHttp(Loop& loop, std::size_t kept) : loop_(loop), limit_(kept) {}

    /// Whether the request needs neither TLS nor HTTP/2.
    static bool speaks(const HttpRequest& r);

    /// `silence` as with Curl::perform.
    Task<HttpAnswer> perform(HttpRequest request, Reason& silence);

    void forget(); ///< closes what is kept

  private:
    Descriptor take(const SocketAddress& to);
    void keep(const SocketAddress& to, Descriptor connection);
    Loop& loop_;
    std::size_t limit_, kept_ = 0;
    std::map<SocketAddress, std::vector<Descriptor>> idle_; // the last is the youngest
};

} // namespace fairway::probes
