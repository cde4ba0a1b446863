#include "probes/glue/curl.hpp"

#include "probes/async/wait.hpp"
#include "probes/glue/http_response.hpp"
#include "probes/glue/stream.hpp"
#include "probes/glue/user_agent.hpp"

#include <curl/curl.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <mutex>
#include <stdexcept>
#include <string_view>
#include <unistd.h>
#include <unordered_map>
#include <unordered_set>

namespace fairway::probes {

namespace {

/// Seconds until a changed CA file counts. curl's own is a day; parsing the system's takes some ms.
constexpr long ca_file_believed = 300;

// X509_V_ERR_* of OpenSSL as CURLINFO_SSL_VERIFYRESULT hands them on.
constexpr long verify_ok = 0, verify_unspecified = 1, verify_expired = 10;

/// Whether a full handshake would refuse a chain that expires at `ends`. Only such a handshake shows whether
/// the server has a new certificate.
bool needs_handshake(const HttpRequest& r, std::optional<WallTime> ends, const Loop& loop) {
    return !r.any_date && r.tls.verify != TlsSettings::Verify::none && ends && *ends < loop.now().wall;
}

} // namespace

using Share = std::shared_ptr<CURLSH>;

struct Curl::Impl {
    std::unordered_set<curl_socket_t> torn_down; // sockets that had been reset when curl closed them
    Loop& loop;
    struct Sessions {
        Share share;
        Instant since; ///< its first, full handshake at the earliest
        std::optional<WallTime> chain_ends; ///< of the last full handshake
        void forget(Instant now) {
            share = Share(curl_share_init(), [](CURLSH* s) { curl_share_cleanup(s); });
            since = now;
            curl_share_setopt(share.get(), CURLSHOPT_SHARE, CURL_LOCK_DATA_SSL_SESSION);
        }
    };
    std::unordered_map<std::string, Sessions> sessions; // by whom they are with
    CurlMulti connections; // last: closing them uses the other members

    Impl(Loop& l, std::size_t kept);
    Sessions* sessions_with(const HttpRequest& r); ///< null: without TLS. Valid until the next call
};

namespace {

/// One request in progress. Removing it from the multi handle ends everything curl does for it. Without a
/// socket it only goes out on a connection that is kept.
struct Transfer {
    Curl::Impl& impl;
    CURLM* multi;
    Share sessions; // outlives `easy`, which uses it
    CURL* easy = curl_easy_init();
    const HttpRequest& request;
    Descriptor socket;
    Reason& silence;
    Completion<CURLcode> done;
    Completion<CURLcode>::Setter finished = done.setter();
    HttpAnswer answer;
    std::size_t header_bytes = 0;
    bool too_large = false; // header
    bool ended = false;
    bool was_reset = false;
    bool certificate_refused = false;
    bool outdated = false; // the certificate of the kept connection has expired
    const curl_socket_t first_socket;
    curl_slist* headers = nullptr;
    curl_slist* connect_to = nullptr;
    std::array<char, CURL_ERROR_SIZE> message{};

    Transfer(Curl::Impl& curl, const HttpRequest& r, Descriptor s, Reason& sil)
        : impl(curl),
          multi(curl.connections.multi()),
          request(r),
          socket(std::move(s)),
          silence(sil),
          done(curl.loop),
          first_socket(socket.fd()) {
        if (!easy) throw std::bad_alloc();
        if (auto* known = curl.sessions_with(r)) {
            if (needs_handshake(r, known->chain_ends, curl.loop)) known->forget(curl.loop.now().mono);
            sessions = known->share;
        }
        set_up();
    }
    Transfer(const Transfer&) = delete;
    Transfer& operator=(const Transfer&) = delete;
    ~Transfer() {
        if (!ended) set(CURLOPT_FORBID_REUSE, 1L); // curl would keep an HTTP/2 connection that timed out
        curl_multi_remove_handle(multi, easy);
        curl_easy_cleanup(easy);
        curl_slist_free_all(headers);
        curl_slist_free_all(connect_to);
    }

    template<class T> void set(CURLoption option, T value) { curl_easy_setopt(easy, option, value); }
    template<class T> T info(CURLINFO what) const {
        T value{};
        curl_easy_getinfo(easy, what, &value);
        return value;
    }
    void set_up();
    void set_up_method();
    void set_up_tls();
    void keep(std::string_view header);
    void end(CURLcode code); ///< in curl's own turn, while what it knows of the connection is still there
    Reason failure(CURLcode code) const;
    Reason broken(CURLcode code) const;
    Reason certificate_failure() const;
    bool says(std::string_view text) const {
        return std::string_view(message.data()).find(text) != std::string_view::npos;
    }
};

// ---- curl's callbacks of one request: they note, nothing else

curl_socket_t open_socket(void* self, curlsocktype, curl_sockaddr*) noexcept {
    const int fd = static_cast<Transfer*>(self)->socket.release();
    return fd < 0 ? CURL_SOCKET_BAD : fd; // curl owns it from here
}

/// The socket may be a kept one's whose request is long over.
int close_socket(void* self, curl_socket_t s) noexcept {
    auto& torn_down = static_cast<Curl::Impl*>(self)->torn_down;
    if (was_reset(s)) torn_down.insert(s);
    else torn_down.erase(s);
    return close(s);
}

int already_connected(void*, curl_socket_t, curlsocktype) noexcept { return CURL_SOCKOPT_ALREADY_CONNECTED; }

CURLcode on_tls_context(CURL*, void* context, void*) noexcept {
    believe_any_date_in(context);
    return CURLE_OK;
}

int before_request(void* self, char*, char*, int, int) noexcept {
    auto& t = *static_cast<Transfer*>(self);
    t.silence = Reason::timeout_first_byte;
    const auto* session = t.info<curl_tlssessioninfo*>(CURLINFO_TLS_SSL_PTR);
    if (session && session->backend == CURLSSLBACKEND_OPENSSL) {
        if (auto* known = t.impl.sessions_with(t.request))
            t.answer.certificate_ends = known->chain_ends =
                certificate_ends_of(session->internals, known->chain_ends);
        t.outdated = t.first_socket < 0 && needs_handshake(t.request, t.answer.certificate_ends, t.impl.loop);
        if (t.outdated) {
            t.set(CURLOPT_FORBID_REUSE, 1L);
            return CURL_PREREQFUNC_ABORT;
        }
        t.answer.named_in_cn = named_in_cn_alone(session->internals);
        // A body without a length ends with the connection, and few servers say goodbye then. curl 7.88 heard
        // no error in that, curl 8 does (vtls/openssl.c, ossl_recv). What has a length is still held to it.
        accept_end_without_goodbye(session->internals);
    }
    return CURL_PREREQFUNC_OK;
}

std::size_t on_header(char* data, std::size_t, std::size_t n, void* self) noexcept {
    auto& t = *static_cast<Transfer*>(self);
    t.header_bytes += n;
    t.too_large = t.header_bytes > header_limit;
    if (t.too_large) return 0;
    t.keep(std::string_view(data, n));
    const auto status = static_cast<int>(t.info<long>(CURLINFO_RESPONSE_CODE));
    const bool last = std::string_view(data, n) == "\r\n" || std::string_view(data, n) == "\n";
    const Reason verdict = last && status >= 200 ? t.request.judge(status) : Reason::ok;
    t.silence = verdict == Reason::ok ? Reason::timeout_body : verdict;
    return n;
}

std::size_t on_body(char* data, std::size_t, std::size_t n, void* self) noexcept {
    auto& t = *static_cast<Transfer*>(self);
    const std::size_t room = t.request.body_limit - t.answer.body.size();
    t.answer.body.append(data, std::min(n, room));
    t.answer.cut = n > room;
    return t.answer.cut ? 0 : n;
}

// ---- its settings

void Transfer::set_up() {
    set(CURLOPT_PRIVATE, static_cast<void*>(this));
    set(CURLOPT_ERRORBUFFER, message.data());
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_URL, request.url.c_str());
    set(CURLOPT_PROTOCOLS_STR, "http,https");
    set(CURLOPT_PATH_AS_IS, 1L);
    const bool tls = request.url.starts_with("https:");
    // A kept connection speaks HTTP/2 already. Asked for prior knowledge, curl 7.88 starts it a second time
    // (lib/http2.c, Curl_http2_may_switch).
    const long version = !request.http2   ? CURL_HTTP_VERSION_1_1
                         : tls || !socket ? CURL_HTTP_VERSION_2TLS
                                          : CURL_HTTP_VERSION_2_PRIOR_KNOWLEDGE;
    set(CURLOPT_HTTP_VERSION, version);
    set_up_method();
    set(CURLOPT_USERAGENT, user_agent);
    for (const std::string& h : request.headers) headers = curl_slist_append(headers, h.c_str());
    set(CURLOPT_HTTPHEADER, headers);
    set(CURLOPT_PROXY, ""); // whatever the environment says
    set(CURLOPT_FRESH_CONNECT, socket ? 1L : 0L);
    set(CURLOPT_FORBID_REUSE, request.reuse ? 0L : 1L);
    set(CURLOPT_UPLOAD_BUFFERSIZE, 16L * 1024); // the minimum; each request with TLS allocates one
    if (sessions) set(CURLOPT_SHARE, sessions.get());

    const std::string port = std::to_string(request.address.port);
    const bool v6 = request.address.ip.family == Family::v6;
    const std::string ip = request.address.ip.to_string();
    connect_to = curl_slist_append(nullptr, ("::" + (v6 ? "[" + ip + "]" : ip) + ":" + port).c_str());
    set(CURLOPT_CONNECT_TO, connect_to);
    set(CURLOPT_DNS_CACHE_TIMEOUT, 0L); // it keeps numeric addresses too, and walks them all at each request
    set(CURLOPT_OPENSOCKETFUNCTION, &open_socket);
    set(CURLOPT_OPENSOCKETDATA, static_cast<void*>(this));
    set(CURLOPT_CLOSESOCKETFUNCTION, &close_socket);
    set(CURLOPT_CLOSESOCKETDATA, static_cast<void*>(&impl));
    set(CURLOPT_SOCKOPTFUNCTION, &already_connected);
    set(CURLOPT_PREREQFUNCTION, &before_request);
    set(CURLOPT_PREREQDATA, static_cast<void*>(this));
    set(CURLOPT_HEADERFUNCTION, &on_header);
    set(CURLOPT_HEADERDATA, static_cast<void*>(this));
    set(CURLOPT_WRITEFUNCTION, &on_body);
    set(CURLOPT_WRITEDATA, static_cast<void*>(this));
    set_up_tls();
}

void Transfer::set_up_method() {
    if (!request.body.empty()) {
        set(CURLOPT_POSTFIELDSIZE, static_cast<long>(request.body.size()));
        set(CURLOPT_POSTFIELDS, request.body.data());
    }
    if (request.method == "HEAD") set(CURLOPT_NOBODY, 1L);
    else if (request.method != "GET") set(CURLOPT_CUSTOMREQUEST, request.method.c_str());
}

/// "Name: value\r\n", if it is one of those wanted.
void Transfer::keep(std::string_view header) {
    if (!header.starts_with("HTTP/")) return keep_header(header, request, answer);
    // The headers so far belong to an interim response.
    answer.encoding.clear();
    answer.location.clear();
    answer.kept.clear();
}

void Transfer::set_up_tls() {
    const TlsSettings& tls = request.tls;
    set(CURLOPT_SSL_VERIFYPEER, tls.verify == TlsSettings::Verify::none ? 0L : 1L);
    set(CURLOPT_SSL_VERIFYHOST, tls.verify == TlsSettings::Verify::full ? 2L : 0L);
    set(CURLOPT_CAPATH, nullptr); // with a file alone curl parses it once, not once a probe
    set(CURLOPT_CA_CACHE_TIMEOUT, ca_file_believed);
    if (!tls.ca_file.empty()) set(CURLOPT_CAINFO, tls.ca_file.c_str());
    if (!tls.cert_file.empty()) set(CURLOPT_SSLCERT, tls.cert_file.c_str());
    if (!tls.key_file.empty()) set(CURLOPT_SSLKEY, tls.key_file.c_str());
    if (request.any_date) set(CURLOPT_SSL_CTX_FUNCTION, &on_tls_context);
}

// ---- what its failures mean

void Transfer::end(CURLcode code) {
    ended = true;
    was_reset = impl.torn_down.erase(first_socket) > 0;
    certificate_refused = request.tls.verify != TlsSettings::Verify::none && last_certificate_refused();
    finished(code);
}

Reason Transfer::certificate_failure() const {
    switch (info<long>(CURLINFO_SSL_VERIFYRESULT)) {
    case verify_expired: return Reason::expired_certificate;
    case verify_ok:
    case verify_unspecified:
        return Reason::wrong_name; // curl looks at the name before it asks for the chain's result
    default: return Reason::bad_certificate;
    }
}

/// A header line beyond curl's own limit (lib/http.c): of 8.6 and newer, whose headers may be newer than
/// ours.
constexpr int curle_too_large = 100;
constexpr unsigned has_too_large = 0x080600;

/// curl's word for such a line before it had one of its own.
bool means_long_header(int code) {
    static const bool own_word = curl_version_info(CURLVERSION_NOW)->version_num >= has_too_large;
    return code == (own_word ? curle_too_large : CURLE_OUT_OF_MEMORY);
}

/// What speaks of us: a file that cannot be read, a URL or an option that we made badly, no memory.
/// Everything else, whatever newer versions may add, was caused by what the other side did.
bool is_our_fault(int code) {
    switch (code) {
    case CURLE_FAILED_INIT:
    case CURLE_URL_MALFORMAT:
    case CURLE_NOT_BUILT_IN:
    case CURLE_COULDNT_RESOLVE_PROXY:
    case CURLE_COULDNT_RESOLVE_HOST: // it is given an address
    case CURLE_READ_ERROR:
    case CURLE_OUT_OF_MEMORY:
    case CURLE_ABORTED_BY_CALLBACK:
    case CURLE_BAD_FUNCTION_ARGUMENT:
    case CURLE_INTERFACE_FAILED:
    case CURLE_UNKNOWN_OPTION:
    case CURLE_SETOPT_OPTION_SYNTAX:
    case CURLE_SSL_ENGINE_NOTFOUND:
    case CURLE_SSL_ENGINE_SETFAILED:
    case CURLE_SSL_ENGINE_INITFAILED:
    case CURLE_SSL_CERTPROBLEM:
    case CURLE_SSL_CACERT_BADFILE:
    case CURLE_SSL_CRL_BADFILE:
    case CURLE_SEND_FAIL_REWIND:
    case CURLE_AGAIN:
    case CURLE_NO_CONNECTION_AVAILABLE:
    case CURLE_RECURSIVE_API_CALL:
    case CURLE_UNRECOVERABLE_POLL: return true;
    default: return false;
    }
}

Reason Transfer::failure(CURLcode code) const {
    if (means_long_header(code)) return Reason::oversize_body;
    switch (code) {
    case CURLE_OK: return Reason::ok;
    case CURLE_WRITE_ERROR:
        return too_large ? Reason::oversize_body : Reason::ok; // our own stop at the limit
    case CURLE_PEER_FAILED_VERIFICATION: return certificate_failure();
    case CURLE_SSL_CIPHER:
    case CURLE_SSL_ISSUER_ERROR:
    case CURLE_SSL_INVALIDCERTSTATUS:
    case CURLE_SSL_CLIENTCERT: return Reason::tls_failure;
    case CURLE_SSL_CONNECT_ERROR:
    case CURLE_COULDNT_CONNECT: // it wanted to try again on a new connection
    case CURLE_GOT_NOTHING:
    case CURLE_PARTIAL_FILE:
    case CURLE_HTTP2:
    case CURLE_HTTP2_STREAM:
    case CURLE_SEND_ERROR:
    case CURLE_RECV_ERROR: return broken(code);
    default: return is_our_fault(code) ? Reason::internal : Reason::bad_response; // it did not speak HTTP/1
    }
}

/// Of a connection that did not last, or not make sense.
Reason Transfer::broken(CURLcode code) const {
    // To what comes after the end, such as OpenSSL 3.5's alert, a reset is the answer.
    if (code == CURLE_SSL_CONNECT_ERROR && says("unexpected eof")) return Reason::closed;
    if (was_reset || says(std::strerror(ECONNRESET)) || says(std::strerror(EPIPE))) return Reason::reset;
    if (code == CURLE_SSL_CONNECT_ERROR) {
        if (certificate_refused) return Reason::bad_certificate; // its signature is not its issuer's
        return says("SSL_ERROR_SYSCALL") ? Reason::closed : Reason::tls_failure;
    }
    if (says("end of the underlying stream")) return Reason::closed;
    if (code == CURLE_HTTP2_STREAM) return Reason::reset; // the one stream there was
    // Frames that make no sense; newer versions say so (lib/http2.c).
    if (request.http2 && (code == CURLE_GOT_NOTHING || says("expected SETTINGS frame") ||
                          says("shuts down connection with error")))
        return Reason::bad_response;
    if (says("Too large")) return Reason::oversize_body; // curl's own limit of headers
    if (says("chunk"))
        return Reason::bad_response; // "... in chunked-encoding", since 8.5 "chunk hex-length ..."
    return says("alert") ? Reason::tls_failure : Reason::closed;
}

void end_transfer(void* transfer, int code) { static_cast<Transfer*>(transfer)->end(static_cast<CURLcode>(code)); }

} // namespace

Curl::Impl::Impl(Loop& l, std::size_t kept) : loop(l), connections(l, &end_transfer) {
    CURLM* multi = connections.multi();
    if (!multi) throw std::runtime_error("libcurl does not start");
    curl_multi_setopt(multi, CURLMOPT_PIPELINING, CURLPIPE_NOTHING); // so that a timeout closes its connection
    curl_multi_setopt(multi, CURLMOPT_MAXCONNECTS, static_cast<long>(kept)); // else four times the busy ones
}

/// A memory of sessions for each target: one shared by all would hold eight.
Curl::Impl::Sessions* Curl::Impl::sessions_with(const HttpRequest& r) {
    if (!r.url.starts_with("https:")) return nullptr;
    const Instant now = loop.now().mono;
    const std::string with = r.url.substr(0, r.url.find('/', 8)) + ' ' + r.address.to_string() + ' ' +
                             std::to_string(static_cast<int>(r.tls.verify)) + ' ' + r.tls.cert_file + (r.any_date ? " any date" : "");
    if (sessions.size() >= sessions_kept && !sessions.contains(with))
        sessions.clear(); // those in use live on with their requests
    Sessions& s = sessions[with];
    if (!s.share || now - s.since >= resumed_for) s.forget(now);
    return &s;
}

// ---- curl's callbacks of the multi handle: sockets and time, by way of the loop

CurlMulti::CurlMulti(Loop& loop, OnEnd on_end) : loop_(loop), on_end_(on_end), multi_(curl_multi_init()) {
    const curl_socket_callback on_socket = [](CURL*, curl_socket_t s, int what, void* self, void*) noexcept {
        static_cast<CurlMulti*>(self)->watch(s, what);
        return 0;
    };
    const curl_multi_timer_callback on_timer = [](CURLM*, long ms, void* self) noexcept {
        static_cast<CurlMulti*>(self)->set_timer(ms);
        return 0;
    };
    curl_multi_setopt(multi_, CURLMOPT_SOCKETFUNCTION, on_socket);
    curl_multi_setopt(multi_, CURLMOPT_SOCKETDATA, static_cast<void*>(this));
    curl_multi_setopt(multi_, CURLMOPT_TIMERFUNCTION, on_timer);
    curl_multi_setopt(multi_, CURLMOPT_TIMERDATA, static_cast<void*>(this));
}

CurlMulti::~CurlMulti() { curl_multi_cleanup(multi_); }

void CurlMulti::watch(curl_socket_t s, int what) {
    watches_.erase(s); // before curl closes it, and before it is watched anew
    if (what == CURL_POLL_REMOVE || what == CURL_POLL_NONE) return;
    const unsigned events = (what & CURL_POLL_IN ? Loop::readable : Loop::none) |
                            (what & CURL_POLL_OUT ? Loop::writable : Loop::none);
    watches_[s] = loop_.watch(s, events, [this, s](unsigned seen) {
        act(s,
            (seen & Loop::readable ? CURL_CSELECT_IN : 0) | (seen & Loop::writable ? CURL_CSELECT_OUT : 0));
    });
}

void CurlMulti::set_timer(long ms) {
    timer_.reset();
    if (ms < 0) return;
    timer_ = loop_.after(std::chrono::milliseconds(ms), [this] { act(CURL_SOCKET_TIMEOUT, 0); });
}

void CurlMulti::act(curl_socket_t s, int events) {
    int running = 0, left = 0;
    curl_multi_socket_action(multi_, s, events, &running);
    while (const CURLMsg* m = curl_multi_info_read(multi_, &left)) {
        if (m->msg != CURLMSG_DONE) continue;
        char* transfer = nullptr;
        curl_easy_getinfo(m->easy_handle, CURLINFO_PRIVATE, &transfer);
        on_end_(transfer, m->data.result);
    }
}

Curl::Curl(Loop& loop, std::size_t kept) : loop_(loop), kept_(kept) {
    static std::once_flag once; // the library counts its users only from one thread at a time
    std::call_once(once, [] { curl_global_init(CURL_GLOBAL_DEFAULT); });
    remember_tls_verdicts();
}
Curl::~Curl() = default;

namespace {

/// What came of it; nothing if no usable connection was kept.
Task<std::optional<HttpAnswer>> attempt(Curl::Impl& curl, const HttpRequest& request, Descriptor connected,
                                        Reason& silence) {
    const bool kept = !connected;
    Transfer transfer(curl, request, std::move(connected), silence);
    if (curl_multi_add_handle(transfer.multi, transfer.easy) != CURLM_OK) throw std::bad_alloc();
    const CURLcode code = co_await transfer.done;
    std::optional<HttpAnswer> answer;
    if (kept && (code == CURLE_COULDNT_CONNECT || transfer.outdated)) co_return answer;

    answer.emplace(std::move(transfer.answer));
    answer->status = static_cast<int>(transfer.info<long>(CURLINFO_RESPONSE_CODE));
    answer->reason = transfer.failure(code);
    if (answer->reason != Reason::ok)
        answer->detail = transfer.message[0] != 0 ? transfer.message.data() : curl_easy_strerror(code);
    if (code == CURLE_OK && request.http2 &&
        transfer.info<long>(CURLINFO_HTTP_VERSION) != CURL_HTTP_VERSION_2_0) {
        answer->reason = Reason::bad_response;
        answer->detail = "the server did not agree to HTTP/2";
    }
    co_return answer;
}

} // namespace

Task<HttpAnswer> Curl::perform(HttpRequest request, Reason& silence) {
    std::shared_ptr<Impl>& known = pools_[{request.tls.ca_file, request.http2}];
    if (!known) known = std::make_shared<Impl>(loop_, kept_);
    const std::shared_ptr<Impl> pool = known;
    if (request.reuse && !request.fresh) {
        silence = Reason::timeout_first_byte;
        Task<std::optional<HttpAnswer>> asking = attempt(*pool, request, Descriptor(), silence);
        std::optional<HttpAnswer> answer = co_await asking;
        if (answer) co_return std::move(*answer);
    }
    silence = Reason::timeout_connect;
    Task<Connection> connecting = connect(loop_, request.address, request.route);
    Connection c = co_await connecting;
    if (!c.stands()) {
        HttpAnswer none;
        none.reason = c.reason(request.address);
        none.detail = c.text();
        co_return none;
    }
    silence = request.url.starts_with("https:") ? Reason::timeout_tls : Reason::timeout_first_byte;
    Task<std::optional<HttpAnswer>> asking = attempt(*pool, request, std::move(c.socket), silence);
    std::optional<HttpAnswer> answer = co_await asking;
    co_return std::move(*answer);
}

} // namespace fairway::probes
