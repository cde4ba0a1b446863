#include "daemon/client/session.hpp"

#include "config/system/text_file.hpp"
#include "daemon/client/destination.hpp"
#include "probes/async/race.hpp"
#include "probes/glue/curl.hpp"
#include "probes/glue/stream.hpp"
#include "probes/glue/user_agent.hpp"

#include <curl/curl.h>
#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <unistd.h>

namespace fairway::client {

namespace {

/// The kernel goes on sending after close(). A request that has timed out in a network partition would arrive
/// when that heals, possibly after later requests, so a connection with undelivered data is reset.
int close_socket(void*, curl_socket_t fd) noexcept {
    int unsent = 0;
    tcp_info info{};
    socklen_t size = sizeof info;
    if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 && ioctl(fd, SIOCOUTQNSD, &unsent) == 0 &&
        (unsent > 0 || info.tcpi_retransmits > 0)) {
        const linger discard{.l_onoff = 1, .l_linger = 0};
        setsockopt(fd, SOL_SOCKET, SO_LINGER, &discard, sizeof discard);
    }
    return close(fd);
}

} // namespace

using Finished = Completion<CURLcode>;

/// The connections of a session. The private pointer of each transfer is its `Finished`.
class Session::Pool : public probes::CurlMulti {
  public:
    explicit Pool(Loop& loop) : CurlMulti(loop, &finish) {}

  private:
    static void finish(void* finished, int code) {
        static_cast<Finished*>(finished)->setter()(static_cast<CURLcode>(code));
    }
};

/// One attempt of a request. Destroying it before it has finished closes its connection.
class Session::Transfer {
  public:
    Transfer(Loop& loop, Pool& pool, const Request& request)
        : loop_(loop), pool_(pool), request_(request), finished_(loop) {}
    ~Transfer() {
        curl_multi_remove_handle(pool_.multi(), easy_);
        curl_easy_cleanup(easy_);
        for (curl_slist* list : lists_) curl_slist_free_all(list);
    }
    Transfer(const Transfer&) = delete;
    Transfer& operator=(const Transfer&) = delete;

    Task<Response> run(const Destination& destination, const std::string& token, Duration time_left) {
        set_destination(destination);
        set_message(token);
        set_trust(request_.trust);
        set_timeouts(time_left);
        if (curl_multi_add_handle(pool_.multi(), easy_) != CURLM_OK) finished_.setter()(CURLE_FAILED_INIT);
        const CURLcode code = co_await finished_;
        Response response{.status = status(), .body = std::move(body_), .date = date()};
        if (code != CURLE_OK)
            response.problem = too_large_ ? "the response is too large" : curl_easy_strerror(code);
        // With OpenSSL 3.2 and later, a body that ends without TLS close_notify is a receive error.
        response.truncated =
            response.status >= 200 && (too_large_ || code == CURLE_RECV_ERROR || code == CURLE_PARTIAL_FILE);
        co_return response;
    }

  private:
    template<class T> void set(CURLoption option, T value) { curl_easy_setopt(easy_, option, value); }

    void set_list(CURLoption option, const std::vector<std::string>& items) {
        curl_slist*& list = lists_.emplace_back();
        for (const std::string& item : items) list = curl_slist_append(list, item.c_str());
        set(option, list);
    }

    void set_pem(CURLoption file, CURLoption blob, const Pem& pem) {
        if (!pem.file.empty()) set(file, pem.file.c_str());
        curl_blob bytes{const_cast<char*>(pem.text.data()), pem.text.size(), CURL_BLOB_COPY};
        if (!pem.text.empty()) set(blob, &bytes);
    }

    void set_destination(const Destination& destination) {
        set(CURLOPT_URL, destination.url.c_str());
        set(CURLOPT_PROTOCOLS_STR, "http,https");
        set_list(CURLOPT_CONNECT_TO, destination.connect_to);
        set_list(CURLOPT_RESOLVE, destination.addresses);
        if (!request_.unix_socket.empty()) set(CURLOPT_UNIX_SOCKET_PATH, request_.unix_socket.c_str());
        if (!destination.may_use_proxy) set(CURLOPT_PROXY, "");
        set(CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
        // With HTTP/2, requests would share a connection, and libcurl would keep it after a timeout.
        set(CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
    }

    void set_message(const std::string& token) {
        set(CURLOPT_USERAGENT, probes::user_agent);
        set_list(CURLOPT_HTTPHEADER, request_.headers);
        if (!token.empty()) {
            set(CURLOPT_HTTPAUTH, CURLAUTH_BEARER);
            set(CURLOPT_XOAUTH2_BEARER, token.c_str());
        }
        if (request_.body) {
            set(CURLOPT_POSTFIELDSIZE, static_cast<long>(request_.body->size()));
            set(CURLOPT_POSTFIELDS, request_.body->c_str());
        }
        if (request_.accept_gzip) set(CURLOPT_ACCEPT_ENCODING, "gzip");
        set(CURLOPT_HEADERFUNCTION, &forward<&Transfer::on_header>);
        set(CURLOPT_HEADERDATA, this);
        set(CURLOPT_WRITEFUNCTION, &forward<&Transfer::on_body>);
        set(CURLOPT_WRITEDATA, this);
        set(CURLOPT_PRIVATE, &finished_);
    }

    void set_trust(const Trust& trust) {
        set_pem(CURLOPT_CAINFO, CURLOPT_CAINFO_BLOB, trust.ca);
        // libcurl trusts its built-in directory of CAs in addition to a file.
        if (trust.ca) set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
        set(CURLOPT_CA_CACHE_TIMEOUT, 0L);
        set_pem(CURLOPT_SSLCERT, CURLOPT_SSLCERT_BLOB, trust.cert);
        set_pem(CURLOPT_SSLKEY, CURLOPT_SSLKEY_BLOB, trust.key);
        const curl_ssl_ctx_callback ignore_dates = [](CURL*, void* context, void*) {
            probes::believe_any_date_in(context);
            return CURLE_OK;
        };
        if (trust.ignore_dates) set(CURLOPT_SSL_CTX_FUNCTION, ignore_dates);
    }

    /// libcurl divides these timeouts among the addresses of a name.
    void set_timeouts(Duration time_left) {
        set(CURLOPT_NOSIGNAL, 1L);
        if (request_.timeout > 0s) set(CURLOPT_TIMEOUT_MS, std::max<long>(time_left / 1ms, 1));
        set(CURLOPT_CONNECTTIMEOUT_MS, static_cast<long>(request_.idle_timeout / 1ms));
        restart_idle_timer();
        set(CURLOPT_CLOSESOCKETFUNCTION, &close_socket);
        // Only keepalives detect that the connection of a quiet stream is lost.
        set(CURLOPT_TCP_KEEPALIVE, 1L);
        set(CURLOPT_TCP_KEEPIDLE, 15L);
        set(CURLOPT_TCP_KEEPINTVL, 5L);
    }

    void restart_idle_timer() {
        const auto expire = [this] { finished_.setter()(CURLE_OPERATION_TIMEDOUT); };
        const bool limited = request_.idle_timeout > 0s && !streaming_;
        idle_timer_ = limited ? loop_.after(request_.idle_timeout, expire) : nullptr;
    }

    long status() const {
        long code = 0;
        curl_easy_getinfo(easy_, CURLINFO_RESPONSE_CODE, &code);
        return code;
    }

    std::optional<WallTime> date() const {
        curl_header* header = nullptr;
        if (curl_easy_header(easy_, "Date", 0, CURLH_HEADER, -1, &header) != CURLHE_OK) return std::nullopt;
        constexpr std::time_t latest = 4'000'000'000; // the year 2096, which no clock arithmetic overflows
        const std::time_t seconds = curl_getdate(header->value, nullptr);
        if (seconds <= 0 || seconds > latest) return std::nullopt;
        return WallTime(std::chrono::seconds(seconds));
    }

    template<bool (Transfer::*receive)(std::string_view)>
    static std::size_t forward(char* data, std::size_t, std::size_t size, void* self) noexcept {
        auto* transfer = static_cast<Transfer*>(self);
        transfer->too_large_ =
            transfer->head_size_ + transfer->body_.size() + size > transfer->request_.size_limit;
        if (transfer->too_large_ || !(transfer->*receive)({data, size})) return 0;
        transfer->restart_idle_timer();
        return size;
    }

    bool on_header(std::string_view line) {
        head_size_ += line.size();
        if (!request_.on_line || streaming_ || (line != "\r\n" && line != "\n") || status() != 200)
            return true;
        streaming_ = true;
        if (request_.on_open) request_.on_open();
        return true;
    }

    bool on_body(std::string_view part) {
        for (std::size_t end = 0; streaming_ && (end = part.find('\n')) != part.npos;) {
            if (!request_.on_line(std::exchange(body_, {}).append(part.substr(0, end)))) return false;
            part.remove_prefix(end + 1);
        }
        if (body_.empty() && !streaming_) body_.reserve(announced_size());
        body_ += part;
        return true;
    }

    /// Of the body; 0 if it is unknown.
    std::size_t announced_size() const {
        constexpr curl_off_t most_believed = 32 << 20;
        curl_off_t size = 0;
        curl_easy_getinfo(easy_, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &size);
        return std::min(static_cast<std::size_t>(std::clamp<curl_off_t>(size, 0, most_believed)),
                        request_.size_limit);
    }

    Loop& loop_;
    Pool& pool_;
    const Request& request_;
    Finished finished_;
    CURL* easy_ = curl_easy_init();
    std::vector<curl_slist*> lists_;
    Loop::HandlePtr idle_timer_;
    std::string body_;
    std::size_t head_size_ = 0;
    bool streaming_ = false, too_large_ = false;
};

Task<Response> Session::attempt(const Request& request) {
    [[maybe_unused]] static const CURLcode initialized = curl_global_init(CURL_GLOBAL_DEFAULT);
    const Instant deadline = loop_.now().mono + request.timeout;
    Response response;
    std::string token = request.token;
    if (!request.token_file.empty()) {
        std::string why;
        token = secret_in(request.token_file, why).value_or("");
        if (token.empty()) {
            response.problem = request.token_file + (why.empty() ? " is empty" : ": " + why);
            co_return response;
        }
    }

    // A lookup that takes too long continues in the address book, where a later request finds its result.
    Duration lookup_limit = 1h;
    for (const Duration limit : {request.timeout, request.idle_timeout})
        if (limit > 0s) lookup_limit = std::min(lookup_limit, limit);
    Task<std::optional<Destination>> finding =
        with_timeout(loop_, lookup_limit, find_destination(names_, request, failures_));
    const std::optional<Destination> destination = co_await finding;
    response.problem = destination ? destination->problem : "the name lookup timed out";
    if (!response.problem.empty()) co_return response;

    const std::shared_ptr<Pool> pool =
        request.reuse_connection && pool_ ? pool_ : std::make_shared<Pool>(loop_);
    if (request.reuse_connection) pool_ = pool;
    Transfer transfer(loop_, *pool, request);
    Task<Response> running = transfer.run(*destination, token, deadline - loop_.now().mono);
    response = co_await running;
    if (!response.problem.empty()) {
        ++failures_;
        pool_.reset();
    }
    co_return response;
}

Task<Response> Session::perform(Request request) {
    for (unsigned failures = 1;; ++failures) {
        Task<Response> attempting = attempt(request);
        Response response = co_await attempting;
        if (!request.retry || !request.retry(response)) co_return response;
        co_await sleep(loop_, request.backoff.after(failures));
    }
}

} // namespace fairway::client
