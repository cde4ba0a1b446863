#include "daemon/http/server.hpp"

#include "config/encoding.hpp"
#include "config/message.hpp"
#include "config/text.hpp"

#include <arpa/inet.h>
#include <microhttpd.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <condition_variable>
#include <mutex>
#include <new>
#include <stdexcept>
#include <strings.h>
#include <thread>
#include <utility>

namespace fairway::daemon {

using namespace std::chrono_literals;

namespace {

constexpr const char* tls_versions = "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2"; // GnuTLS' words

/// libmicrohttpd's own limit, which nobody meets: Guests has ours.
constexpr unsigned more_than_ever = 20'000;
/// A handler's: what takes more is made elsewhere (daemon/http/response_queue). Hundreds of threads with the
/// usual 8 MB would not fit where address space is limited.
constexpr std::size_t stack = std::size_t{1} << 20;
constexpr auto look_at_the_time = 1s;

/// One request as it arrives; MHD calls several times with the same one.
struct Arriving {
    explicit Arriving(std::atomic<std::size_t>& of_all) : large(of_all) {}
    Arriving(const Arriving&) = delete;
    ~Arriving() { drop(); }

    /// `usual` octets are anybody's; what is beyond is counted with that of all others.
    void take(const char* data, std::size_t size, std::size_t usual) {
        if (oversize || crowded) return;
        const std::size_t whole = request.body.size() + size;
        oversize = whole > most;
        if (!oversize && whole > usual) {
            own += size;
            crowded = (large += size) > HttpLimits::large_bodies;
        }
        if (oversize || crowded) drop();
        else request.body.append(data, size);
    }
    void drop() {
        std::string().swap(request.body);
        large -= std::exchange(own, 0);
    }

    HttpRequest request;
    std::size_t most = 0; ///< octets of its body
    bool oversize = false, crowded = false;

  private:
    std::atomic<std::size_t>& large; ///< octets of all large bodies
    std::size_t own = 0;
};

MHD_Result add_query(void* to, MHD_ValueKind, const char* key, const char* value) {
    static_cast<Arriving*>(to)->request.query[key] = value ? value : "";
    return MHD_YES;
}

MHD_Result add_header(void* to, MHD_ValueKind, const char* key, const char* value) {
    static_cast<Arriving*>(to)->request.headers[lower_case(key)] = value ? value : "";
    return MHD_YES;
}

/// What follows `scheme`, which has a blank at its end.
std::string credentials(MHD_Connection* connection, std::string_view scheme) {
    const char* given =
        MHD_lookup_connection_value(connection, MHD_HEADER_KIND, MHD_HTTP_HEADER_AUTHORIZATION);
    const std::string_view text = given ? given : "";
    const bool fits = text.size() > scheme.size() && // the scheme's case does not matter: RFC 9110, 11.1
                      strncasecmp(text.data(), scheme.data(), scheme.size()) == 0;
    const std::size_t begin = fits ? text.find_first_not_of(' ', scheme.size()) : text.npos;
    return begin == text.npos ? "" : std::string(text.substr(begin));
}

std::string password_of(MHD_Connection* connection) {
    const std::string user = base64_decode(credentials(connection, "Basic ")).value_or("");
    const std::size_t colon = user.find(':');
    return colon == user.npos ? "" : user.substr(colon + 1);
}

/// A body without an end, as libmicrohttpd takes it: a piece at a time.
struct Flow {
    std::function<std::string()> more;
    std::string left;

    static ssize_t read(void* self, std::uint64_t, char* buffer, std::size_t most) {
        auto& flow = *static_cast<Flow*>(self);
        try {
            if (flow.left.empty()) flow.left = unmarked(flow.more());
        } catch (const std::exception&) { return MHD_CONTENT_READER_END_WITH_ERROR; }
        if (flow.left.empty()) return MHD_CONTENT_READER_END_OF_STREAM;
        const std::size_t n = flow.left.copy(buffer, most);
        flow.left.erase(0, n);
        return static_cast<ssize_t>(n);
    }
    static void forget(void* self) { delete static_cast<Flow*>(self); }
};

MHD_Response* response_of(const HttpResponse& r) {
    constexpr std::size_t piece = 16 * 1024;
    if (r.more)
        return MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, piece, &Flow::read, new Flow{r.more, {}},
                                                 &Flow::forget);
    using Shared = std::shared_ptr<const std::string>;
    auto keep = std::make_unique<Shared>(r.shared); // as long as it is sent
    MHD_Response* response = MHD_create_response_from_buffer_with_free_callback_cls(
        r.shared->size(), const_cast<char*>(r.shared->data()),
        [](void* kept) { delete static_cast<Shared*>(kept); }, keep.get());
    if (response) keep.release();
    return response;
}

/// What a browser is told with every answer: to load nothing from elsewhere, to run no script but ours, to
/// show us in nobody's frame.
constexpr std::array<std::pair<const char*, const char*>, 4> always{
    {{MHD_HTTP_HEADER_CACHE_CONTROL, "no-store"},
     {"Content-Security-Policy",
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
      "form-action 'self'; base-uri 'none'; frame-ancestors 'none'"},
     {"X-Content-Type-Options", "nosniff"},
     {"Referrer-Policy", "no-referrer"}}};

MHD_Result send(MHD_Connection* connection, const HttpResponse& r) {
    MHD_Response* response = response_of(r);
    if (!response) return MHD_NO;
    MHD_add_response_header(response, MHD_HTTP_HEADER_CONTENT_TYPE, r.type.c_str());
    for (const auto& [name, value] : always) MHD_add_response_header(response, name, value);
    for (const auto& [name, value] : r.headers)
        MHD_add_response_header(response, name.c_str(), value.c_str());
    if (r.more) // nginx would keep events until there are some kilobytes: ngx_http_proxy_module,
                // proxy_buffering
        MHD_add_response_header(response, "X-Accel-Buffering", "no");
    if (r.status == MHD_HTTP_UNAUTHORIZED)
        MHD_add_response_header(response, MHD_HTTP_HEADER_WWW_AUTHENTICATE, "Bearer");
    if (r.status == MHD_HTTP_SERVICE_UNAVAILABLE || r.status == MHD_HTTP_TOO_MANY_REQUESTS)
        MHD_add_response_header(response, MHD_HTTP_HEADER_RETRY_AFTER, "1");
    // Where a method is refused, it is usually not one that reads: RFC 9110, 15.5.6.
    if (r.status == MHD_HTTP_METHOD_NOT_ALLOWED && !r.headers.contains(MHD_HTTP_HEADER_ALLOW))
        MHD_add_response_header(response, MHD_HTTP_HEADER_ALLOW, "GET, HEAD");
    const MHD_Result queued = MHD_queue_response(connection, static_cast<unsigned>(r.status), response);
    MHD_destroy_response(response);
    return queued;
}

std::string peer_of(MHD_Connection* connection) {
    const auto* info = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS);
    std::array<char, INET6_ADDRSTRLEN> text{};
    const sockaddr* peer = info ? info->client_addr : nullptr;
    const void* address = nullptr;
    if (peer && peer->sa_family == AF_INET) address = &reinterpret_cast<const sockaddr_in*>(peer)->sin_addr;
    if (peer && peer->sa_family == AF_INET6)
        address = &reinterpret_cast<const sockaddr_in6*>(peer)->sin6_addr;
    return address && inet_ntop(peer->sa_family, address, text.data(), text.size()) ? text.data() : "";
}

int descriptor(MHD_Connection* connection) {
    const auto* info = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD);
    return info ? info->connect_fd : -1;
}

Guests::Guest* guest_of(MHD_Connection* connection) {
    const auto* info = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT);
    return info ? static_cast<Guests::Guest*>(info->socket_context) : nullptr;
}

/// Operators on this machine share a socket, and not each other's places.
std::string client_of(MHD_Connection* connection) {
    std::string peer = peer_of(connection);
    ucred user{};
    socklen_t size = sizeof user;
    if (peer.empty() && getsockopt(descriptor(connection), SOL_SOCKET, SO_PEERCRED, &user, &size) == 0)
        peer = "uid " + std::to_string(user.uid);
    return peer;
}

}

struct HttpServer::State {
    State(Handler h, HttpLimits l) : handler(std::move(h)), limits(std::move(l)) {}

    Handler handler;
    HttpLimits limits;
    Guests guests{limits.guests};
    std::atomic<std::size_t> large_bodies = 0;
    MHD_Daemon* daemon = nullptr;
    std::jthread clock{}; ///< looks at the guests' deadlines

    static void on_connection(void* self, MHD_Connection* connection, void** slot,
                              MHD_ConnectionNotificationCode what) {
        Guests& guests = static_cast<State*>(self)->guests;
        try {
            if (what == MHD_CONNECTION_NOTIFY_STARTED)
                *slot = guests.come(descriptor(connection), client_of(connection));
            else if (*slot) guests.go(static_cast<Guests::Guest*>(*slot));
        } catch (const std::exception&) { Guests::hang_up(descriptor(connection)); } // no memory for one more
    }

    static void on_end(void* self, MHD_Connection* connection, void** arriving, MHD_RequestTerminationCode) {
        delete static_cast<Arriving*>(*arriving);
        *arriving = nullptr;
        if (auto* guest = guest_of(connection))
            static_cast<State*>(self)->guests.now_is(guest, Guests::Phase::asking);
    }

    void watch_the_clock(const std::stop_token& stop) {
        std::mutex mutex;
        std::condition_variable_any ended;
        std::unique_lock hold(mutex);
        while (!stop.stop_requested()) {
            ended.wait_for(hold, stop, look_at_the_time, [] { return false; });
            guests.look_at_the_time();
        }
    }

    /// The first call of a request: nothing but its head is there.
    MHD_Result begin(MHD_Connection* connection, const char* path, const char* method, void** slot) {
        auto fresh = std::make_unique<Arriving>(large_bodies);
        fresh->request.method = method;
        fresh->request.path = path;
        MHD_get_connection_values(connection, MHD_GET_ARGUMENT_KIND, add_query, fresh.get());
        MHD_get_connection_values(connection, MHD_HEADER_KIND, add_header, fresh.get());
        fresh->request.connection = descriptor(connection);
        fresh->request.peer = peer_of(connection);
        fresh->request.bearer = credentials(connection, "Bearer ");
        fresh->request.password = password_of(connection);
        fresh->most = limits.body_of ? limits.body_of(fresh->request) : limits.body;
        *slot = fresh.release();
        return MHD_YES;
    }

    HttpResponse answer(const Arriving& a) const {
        if (a.oversize)
            return {413, R"({"error":"the request is too large: the limit is )" + std::to_string(a.most) +
                             R"( bytes"})"};
        if (a.crowded)
            return {503, R"({"error":"too many large requests are in progress; try again in a moment"})"};
        try {
            return handler(a.request);
        } catch (const std::bad_alloc&) {
            return {503, R"({"error":"there is not enough memory for this response; try again"})"};
        } catch (const std::exception&) { return {500, R"({"error":"internal error"})"}; }
    }

    MHD_Result reply(MHD_Connection* connection, const Arriving& arriving) {
        Guests::Guest* guest = guest_of(connection);
        if (guest) guests.now_is(guest, Guests::Phase::waiting);
        const bool may =
            !guest || (limits.at_any_time && limits.at_any_time(arriving.request)) || guests.has_place(guest);
        HttpResponse r =
            may ? answer(arriving)
                : HttpResponse{503, R"({"error":"the connection limit is reached; try again in a moment"})"};
        if (r.more) {
            if (guest) guests.now_is(guest, Guests::Phase::listening);
            return send(connection, r);
        }
        if (!r.shared) r.shared = std::make_shared<const std::string>(unmarked(std::move(r.body)));
        if (guest && !guests.take(guest, r.shared))
            r = {.status = 503,
                 .shared = std::make_shared<const std::string>(
                     R"({"error":"too many large responses are in progress; try again"})")};
        return send(connection, r);
    }

    static MHD_Result on_request(void* self, MHD_Connection* connection, const char* path, const char* method,
                                 const char*, const char* data, std::size_t* size, void** slot) {
        auto& state = *static_cast<State*>(self);
        try { // whatever fails ends this connection, and no more: libmicrohttpd is C
            if (!*slot) return state.begin(connection, path, method, slot);
            auto& arriving = *static_cast<Arriving*>(*slot);
            if (*size == 0) return state.reply(connection, arriving);
            arriving.take(data, *size, state.limits.body);
            *size = 0;
            return MHD_YES;
        } catch (const std::exception&) { return MHD_NO; }
    }
};

HttpServer::HttpServer(Descriptor listening, Handler handler, HttpLimits limits, const HttpTls& tls)
    : state_(std::make_unique<State>(std::move(handler), std::move(limits))) {
    std::array<MHD_OptionItem, 4> secure{{{MHD_OPTION_END, 0, nullptr}}};
    if (!tls.certificate.empty())
        secure = {{{MHD_OPTION_HTTPS_MEM_CERT, 0, const_cast<char*>(tls.certificate.c_str())},
                   {MHD_OPTION_HTTPS_MEM_KEY, 0, const_cast<char*>(tls.key.c_str())},
                   {MHD_OPTION_HTTPS_PRIORITIES, 0, const_cast<char*>(tls_versions)},
                   {MHD_OPTION_END, 0, nullptr}}};
    // A thread a connection: handlers wait for the control thread, and connections are few. ITC: a server
    // that ends leaves the listening socket to others that have it.
    unsigned flags =
        MHD_USE_INTERNAL_POLLING_THREAD | MHD_USE_THREAD_PER_CONNECTION | MHD_USE_POLL | MHD_USE_ITC;
    if (!tls.certificate.empty()) flags |= MHD_USE_TLS;
    state_->daemon = MHD_start_daemon(
        flags, 0, nullptr, nullptr, &State::on_request, state_.get(), MHD_OPTION_LISTEN_SOCKET,
        listening.fd(), MHD_OPTION_CONNECTION_LIMIT, more_than_ever, MHD_OPTION_THREAD_STACK_SIZE, stack,
        MHD_OPTION_CONNECTION_TIMEOUT, static_cast<unsigned>(Guests::request_lasts.count()),
        MHD_OPTION_NOTIFY_CONNECTION, &State::on_connection, state_.get(), MHD_OPTION_NOTIFY_COMPLETED,
        &State::on_end, state_.get(), MHD_OPTION_ARRAY, secure.data(), MHD_OPTION_END);
    if (!state_->daemon)
        throw std::runtime_error(
            tls.certificate.empty()
                ? "cannot start an HTTP server"
                : "cannot start an HTTPS server. Check that the certificate matches its key");
    listening.release(); // MHD closes it
    state_->clock =
        std::jthread([s = state_.get()](const std::stop_token& stop) { s->watch_the_clock(stop); });
}

void HttpServer::configure(GuestLimits limits) { state_->guests.configure(limits); }

int HttpServer::listening() const {
    const auto* info = MHD_get_daemon_info(state_->daemon, MHD_DAEMON_INFO_LISTEN_FD);
    return info ? info->listen_fd : -1;
}

void HttpServer::stop_accepting() {
    const Descriptor no_longer_listening(MHD_quiesce_daemon(state_->daemon));
}

unsigned HttpServer::connections() const {
    const auto* info = MHD_get_daemon_info(state_->daemon, MHD_DAEMON_INFO_CURRENT_CONNECTIONS);
    return info ? info->num_connections : 0;
}

void HttpServer::finish(std::chrono::milliseconds at_most, const std::stop_token& stop) {
    stop_accepting();
    const auto end = std::chrono::steady_clock::now() + at_most;
    while (std::chrono::steady_clock::now() < end && !stop.stop_requested()) {
        if (connections() == 0) return;
        std::this_thread::sleep_for(20ms); // libmicrohttpd tells nobody when the last one ends
    }
}

HttpServer::~HttpServer() { MHD_stop_daemon(state_->daemon); }

} // namespace fairway::daemon
