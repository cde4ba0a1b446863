// An outgoing HTTP request and its response. Both are values.
#pragma once

#include "config/kubernetes.hpp"
#include "config/time.hpp"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace fairway::client {

/// A pause that doubles with each consecutive failure.
struct Backoff {
    Duration first = 1s, longest = 60s;

    /// Returns the pause after `failures` failures, of which there is at least one.
    Duration after(unsigned failures) const {
        return std::min<Duration>(longest, first * (1 << std::min(failures - 1, 10U)));
    }
};

/// The TLS settings of a request. Files are read for each new connection.
struct Trust {
    Pem ca{}; ///< the only CAs that are trusted; empty: those of the system
    Pem cert{}, key{};
    std::string server_name{}; ///< sent as SNI and verified; empty: the host of the URL
    bool ignore_dates = false; ///< accepts certificates that have expired or are not yet valid
};

struct Response {
    long status = 0;                ///< 0: none was received
    std::string body{};             ///< of a stream: its incomplete last line
    std::string problem{};          ///< why the response is missing or incomplete; never contains the URL
    bool truncated = false;         ///< the status is valid, but what follows it was too large or was cut off
    std::optional<WallTime> date{}; ///< from the header `Date`

    /// For callers that need only the status: returns why the request failed, or nothing after a 2xx.
    std::string failure() const {
        if (!problem.empty() && !truncated) return problem;
        return status >= 200 && status < 300 ? "" : "HTTP " + std::to_string(status);
    }
};

/// Redirects are not followed. The callbacks run in the thread of the session, and must neither start nor
/// cancel a request.
struct Request {
    std::string url;                    ///< http or https
    std::optional<std::string> body{};  ///< makes it a POST
    std::vector<std::string> headers{}; ///< "Name: value"
    std::string unix_socket{};          ///< connects to this path instead of the host of the URL

    Trust trust{};
    std::string token{};      ///< a bearer token
    std::string token_file{}; ///< replaces `token` with its first line, which is read for each attempt
    bool proxy_from_environment = false; ///< obeys http_proxy, https_proxy, all_proxy and no_proxy

    /// Uses an idle connection of the session. If the server closes that connection without a response, the
    /// request is sent again on a new one, so it must be safe to repeat.
    bool reuse_connection = false;
    bool accept_gzip = false;

    Duration timeout{};      ///< of one attempt, including the name lookup; zero: none
    Duration idle_timeout{}; ///< the longest wait for data, until a stream is open; zero: none
    std::size_t size_limit = std::size_t{64} << 10; ///< bytes of the head and the body, or of one line

    /// Receives the result of each attempt, and returns true to repeat the request after the backoff. Without
    /// it there is one attempt.
    std::function<bool(const Response&)> retry{};
    Backoff backoff{};

    /// Makes a response with status 200 a stream. It receives each line, and returns false to end the stream.
    std::function<bool(std::string_view line)> on_line{};
    std::function<void()> on_open{}; ///< the head of the stream has arrived
};

} // namespace fairway::client
