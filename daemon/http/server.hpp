// A small HTTP server on a listening socket of ours; libmicrohttpd stands behind it in one source.
//
// It runs threads of its own, which call the handler; the handler may wait, but not for long.
#pragma once

#include "config/system/descriptor.hpp"
#include "daemon/http/guests.hpp"
#include "policies/permissions.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <stop_token>
#include <string>

namespace fairway::daemon {

struct HttpRequest {
    std::string method, path, body;
    std::map<std::string, std::string> query;
    std::map<std::string, std::string> headers; ///< by name in lower case
    int connection = -1;                        ///< the socket: for the peer's credentials
    std::string peer;                           ///< its address; empty over a Unix socket
    std::string bearer;   ///< the token of `Authorization: Bearer`, RFC 6750; empty: none
    std::string
        password; ///< of `Authorization: Basic`, RFC 7617, which programs send for https://USER:PASSWORD@HOST
    bool anybody = false; ///< asked where nobody says who he is: what targets print is not for him
    std::function<bool()> still_may{}; ///< a stream ends once this says no; unset: it never does
    policies::Permissions permissions{}; ///< of the token

    bool reads() const { return method == "GET" || method == "HEAD"; }
    std::string argument(const std::string& key) const { ///< of the query; empty if it is not there
        const auto found = query.find(key);
        return found == query.end() ? std::string() : found->second;
    }
};

struct HttpResponse {
    int status = 200;
    std::string body;
    std::string type = "application/json";
    /// A body without an end: each call waits for the next part, an empty one ends it. Called in the
    /// connection's thread.
    std::function<std::string()> more{};
    std::shared_ptr<const std::string>
        shared{}; ///< a body that several are given; then `body` is not looked at
    std::map<std::string, std::string> headers{}; ///< besides those that every response has
};

/// A certificate chain and its key, PEM. TLS 1.2 and 1.3 are spoken.
struct HttpTls {
    std::string certificate, key;
};

struct HttpLimits {
    std::size_t body = 64 * 1024; ///< the largest command is some hundred bytes
    /// Octets of all larger bodies together, from their coming until they are answered.
    static constexpr std::size_t large_bodies = std::size_t{64} << 20;
    GuestLimits guests{}; ///< who has to leave when there are more, and every deadline: daemon/http/guests.hpp
    /// Who asks for this is answered although all places are taken. Unset: nobody is.
    std::function<bool(const HttpRequest&)> at_any_time{};
    /// Of a request whose head alone is there: how large its body may be. Unset: `body`.
    std::function<std::size_t(const HttpRequest&)> body_of{};
};

class HttpServer {
  public:
    using Handler = std::function<HttpResponse(const HttpRequest&)>; ///< called in several threads at a time

    /// Throws std::runtime_error. Over TLS if there is a certificate.
    HttpServer(Descriptor listening, Handler handler, HttpLimits limits = {}, const HttpTls& tls = {});
    ~HttpServer(); ///< ends what is under way; other descriptors of the same socket go on listening

    void configure(GuestLimits limits); ///< any thread
    int listening() const;              ///< the descriptor it listens on; stays its own
    /// Takes no new connections; other descriptors of the same socket do. Those there are go on.
    void stop_accepting();
    unsigned connections() const;

    /// Takes no new connections, and waits until those there are have ended, at most so long or until told to
    /// stop. To be called once, in any thread.
    void finish(std::chrono::milliseconds at_most, const std::stop_token& stop);

  private:
    struct State;
    std::unique_ptr<State> state_;
};

} // namespace fairway::daemon
