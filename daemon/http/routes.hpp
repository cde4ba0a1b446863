// The table of HTTP routes. Each route is registered with its handler and its options, and the listeners take
// queue, authentication and body limit from there.
//
// Paths below /v1/ are the control API, which every listener serves; http.listen serves only its reads. All
// other paths exist only at http.listen. Routes are added before the listeners open. After that, any thread
// may use the table, and handlers run in the threads of the servers.
#pragma once

#include "daemon/base/asker.hpp"
#include "daemon/http/idempotency.hpp"
#include "daemon/http/server.hpp"
#include "daemon/json/serialize.hpp"
#include "daemon/json/value.hpp"

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace fairway::daemon {

struct RouteOptions {
    /// Where the response is built (daemon/http/response_queue.hpp).
    enum class Queue {
        listener, ///< reads in the listener's queue, where equal requests share a response; others directly
        none,     ///< in the connection's thread: the response is small, endless, or depends on a token
        metrics,  ///< as `listener`, but a scrape does not wait behind pages
        comparisons, ///< one at a time for all listeners, and never shared
    };
    Queue queue = Queue::listener;
    std::vector<std::string_view> parameters{}; ///< if there are any, other query parameters get status 400
    std::size_t max_body = 0;                   ///< for authenticated clients; 0: the server's usual limit
    bool idempotency_key = true;                ///< a POST honors the Idempotency-Key header
    bool monitoring = false; ///< served under any host name, and when all connections are taken
    /// The handler checks a token of its own. Asker::who is empty unless an operator asks.
    bool own_token = false;
    std::function<bool(const HttpRequest& head)> has_own_token{}; ///< decides whether `max_body` applies
    /// A route of the teams: its handler checks the token's permissions, also for reads, and takes its
    /// options from the query. The token may be a Basic password. http.listen does not serve it.
    bool of_teams = false;
};

class Routes {
  public:
    using Handler = std::function<HttpResponse(const HttpRequest&, const Asker&)>;
    static constexpr const char* control_socket = "control socket"; ///< Asker::from of a local operator

    /// `pattern` is "GET /path" (which includes HEAD), "POST /path", or "/path" for any method. A final "*"
    /// matches the rest of the path. An exact path wins, then the longest prefix.
    void add(std::string_view pattern, RouteOptions options, Handler handler);

    const RouteOptions& options(const HttpRequest& head) const { return find(head).options; }
    /// `who` is the authenticated operator, if there is one.
    HttpResponse answer(const HttpRequest& request, const std::string& who);

  private:
    struct Route {
        std::string method, path;
        RouteOptions options;
        Handler handler;
    };
    const Route& find(const HttpRequest& request) const;

    std::vector<Route> routes_;
    Idempotency once_;
};

/// Parses the body, where an empty one is "{}". Returns nullopt unless it is a JSON object.
std::optional<JsonValue> json_body(const HttpRequest& request);
/// Returns a handler that passes a JSON object to `handler`, and rejects one with other fields than these.
Routes::Handler with_fields(std::vector<std::string_view> fields,
                            std::function<HttpResponse(const JsonValue&, const Asker&)> handler);

inline constexpr const char* plain_text = "text/plain; charset=utf-8";

inline HttpResponse error(int status, std::string_view text) { return {status, error_json(text)}; }
inline HttpResponse busy() { return error(503, "the daemon did not answer in time; try again"); }
inline HttpResponse no_such_path() { return error(404, "no such path. This daemon speaks /v1"); }
inline HttpResponse not_an_object() { return error(400, "the body must be a JSON object"); }
inline HttpResponse no_report() {
    return {503, "Fairway has not answered yet. Try again in a moment.\n", plain_text};
}
inline HttpResponse command_response(const policies::CommandResult& r,
                                     const std::optional<std::string>& not_stored = {}) {
    return {r.accepted ? 200 : 409, to_json(r, not_stored)};
}

} // namespace fairway::daemon
