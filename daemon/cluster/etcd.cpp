#include "daemon/cluster/etcd.hpp"

#include "config/system/text_file.hpp"
#include "daemon/base/lines.hpp"
#include "daemon/json/etcd_words.hpp"

#include <curl/curl.h>
#include <openssl/ssl.h>
#include <pthread.h>

#include <algorithm>
#include <utility>

namespace fairway::daemon {

namespace {

/// 2,000 latches and as many overrides are a megabyte.
constexpr std::size_t most_octets = std::size_t{32} << 20;

/// A watch is renewed before a firewall forgets its silent connection.
constexpr Duration watch_lasts = 4min;

/// Called by libcurl at least once a second.
int abort_transfer(void* stop, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
    return static_cast<const std::stop_token*>(stop)->stop_requested();
}

std::size_t take_body(char* from, std::size_t size, std::size_t n, void* to) {
    auto& text = *static_cast<std::string*>(to);
    if (text.size() + size * n > most_octets) return 0;
    text.append(from, size * n);
    return size * n;
}

/// A certificate that has ended says nothing about whose it is: it is an alarm of its own, and no reason to
/// stay without the records.
CURLcode ignore_dates(CURL*, void* context, void*) {
    X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(static_cast<SSL_CTX*>(context)),
                                X509_V_FLAG_NO_CHECK_TIME);
    return CURLE_OK;
}

struct Said {
    long status = 0;
    std::string body, problem;
};

/// etcd's own text. Errors that arise before a request reaches the gateway are plain text, not JSON.
std::string quotation(const Said& said) {
    constexpr std::size_t longest = 300;
    if (std::string text = etcd::problem(said.body); !text.empty()) return text;
    if (!said.problem.empty()) return said.problem;
    const std::string status = "HTTP " + std::to_string(said.status);
    if (said.status == 200) return status + " with a response that is not etcd's";
    std::string line = said.body.substr(0, std::min(said.body.find_first_of("\r\n"), longest));
    std::ranges::replace_if(
        line, [](unsigned char c) { return c < ' ' || c > '~'; }, '?');
    return line.empty() ? status : status + ": " + line;
}

/// Explains the errors that come from a limit of the gateway (etcd 3.4 to 3.6, embed/serve.go).
std::string explanation(const Said& said, const EtcdAccess& access) {
    if (said.status == 404)
        return " (the JSON gateway of etcd is off, as is the default with a configuration file before etcd "
               "3.5: set `enable-grpc-gateway: true` there)";
    if (said.status == 400 && said.body.starts_with("CommonName"))
        return " (the JSON gateway of etcd refuses a client certificate that has a common name: use one "
               "without a common name, and log in with `user` and `password_file`)";
    if (access.user.empty() && said.body.find("user name is empty") != said.body.npos)
        return " (etcd requires a login, and its JSON gateway takes none from a certificate: set `user` and "
               "`password_file`)";
    return {};
}

} // namespace

class Etcd::Line {
  public:
    explicit Line(const EtcdAccess& access) : access_(access) {}
    Line(const Line&) = delete;
    Line& operator=(const Line&) = delete;
    ~Line() { curl_easy_cleanup(easy_); }

    /// Logs in where the member wants it: a token ends 300 s after its last use.
    Said ask(std::size_t member, const std::string& path, const std::string& body,
             const std::stop_token& stop) {
        Said said = post(member, path, body, stop);
        const bool refused = said.status == 400 || said.status == 401 || said.status == 403;
        if (!refused || access_.user.empty()) return said;
        std::string why;
        const auto password = secret_in(access_.password_file, why);
        if (!password) return {.problem = access_.password_file + ": " + why};
        token_.clear();
        const Said login = post(member, "/v3/auth/authenticate", etcd::login(access_.user, *password), stop);
        token_ = etcd::token(login.body);
        return token_.empty() ? login : post(member, path, body, stop);
    }

    /// Calls `changed` for each line of a watch, until the watch ends or `current` names another member.
    void watch(const std::atomic<std::size_t>& current, const std::string& prefix,
               const std::function<void()>& changed, const std::stop_token& stop) {
        const std::size_t member = current;
        // A watch without a valid token is cancelled within a status of 200, so a range logs in first.
        if (ask(member, "/v3/kv/range", etcd::range(prefix + "?", 0), stop).status != 200) return;
        const std::unique_ptr<CURLM, decltype(&curl_multi_cleanup)> multi(curl_multi_init(),
                                                                          curl_multi_cleanup);
        if (!multi) return;
        const std::stop_callback wake(stop, [&] { curl_multi_wakeup(multi.get()); });
        const std::string body = etcd::watch(prefix);
        std::string text;
        const Headers headers = prepare(member, "/v3/watch", body, text, stop);
        // Without this header a member that has lost its majority keeps a watch silent for ever.
        curl_slist_append(headers.get(), "Grpc-Metadata-hasleader: true");
        curl_easy_setopt(easy_, CURLOPT_TIMEOUT_MS, static_cast<long>(watch_lasts / 1ms));
        curl_multi_add_handle(multi.get(), easy_);
        const auto take_line = [&](std::string_view line) { return changed(), etcd::watch_goes_on(line); };
        for (int running = 1; !stop.stop_requested() && current == member;) {
            const std::size_t had = text.size();
            if (curl_multi_perform(multi.get(), &running) != CURLM_OK) break;
            if (!take_lines(text, text.size() - had, take_line) || running == 0) break;
            curl_multi_poll(multi.get(), nullptr, 0, 1000, nullptr);
        }
        curl_multi_remove_handle(multi.get(), easy_);
    }

  private:
    using Headers = std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)>;

    /// The headers, `body` and `answer` have to live as long as the request.
    Headers prepare(std::size_t member, const std::string& path, const std::string& body, std::string& answer,
                    const std::stop_token& stop) {
        curl_easy_reset(easy_); // its connections stay
        const std::string url = access_.endpoints[member] + path, token = "Authorization: " + token_;
        curl_slist* headers = curl_slist_append(nullptr, "Content-Type: application/json");
        if (!token_.empty()) headers = curl_slist_append(headers, token.c_str());
        const auto set = [&](CURLoption option, auto value) { curl_easy_setopt(easy_, option, value); };
        set(CURLOPT_URL, url.c_str());
        set(CURLOPT_PROTOCOLS_STR, "http,https");
        set(CURLOPT_HTTPHEADER, headers);
        set(CURLOPT_POSTFIELDS, body.c_str());
        set(CURLOPT_POSTFIELDSIZE, static_cast<long>(body.size()));
        set(CURLOPT_TIMEOUT_MS, static_cast<long>(patience / 1ms));
        set(CURLOPT_NOSIGNAL, 1L);
        set(CURLOPT_NOPROXY, "*");
        set(CURLOPT_WRITEFUNCTION, &take_body);
        set(CURLOPT_WRITEDATA, &answer);
        set(CURLOPT_NOPROGRESS, 0L);
        set(CURLOPT_XFERINFOFUNCTION, &abort_transfer);
        set(CURLOPT_XFERINFODATA, &stop);
        set(CURLOPT_SSL_CTX_FUNCTION, &ignore_dates);
        set(CURLOPT_CA_CACHE_TIMEOUT, 0L);  // the file may be replaced
        set(CURLOPT_DNS_CACHE_TIMEOUT, 0L); // and so may resolv.conf
        if (!access_.ca_file.empty()) set(CURLOPT_CAINFO, access_.ca_file.c_str());
        if (!access_.cert_file.empty()) set(CURLOPT_SSLCERT, access_.cert_file.c_str());
        if (!access_.key_file.empty()) set(CURLOPT_SSLKEY, access_.key_file.c_str());
        return {headers, curl_slist_free_all};
    }

    Said post(std::size_t member, const std::string& path, const std::string& body,
              const std::stop_token& stop) {
        if (!easy_) return {.problem = "libcurl cannot be started"};
        Said said;
        const Headers headers = prepare(member, path, body, said.body, stop);
        const CURLcode code = curl_easy_perform(easy_);
        if (code != CURLE_OK) said.problem = curl_easy_strerror(code);
        curl_easy_getinfo(easy_, CURLINFO_RESPONSE_CODE, &said.status);
        // A token contains the Raft index of its login, and etcd waits until it has applied that index
        // (auth/simple_token.go). So a restored etcd blocks on an old token instead of refusing it.
        if (code != CURLE_OK || said.status >= 500) token_.clear();
        return said;
    }

    const EtcdAccess& access_;
    CURL* easy_ = curl_easy_init();
    std::string token_;
};

Etcd::Etcd(Loop& loop, EtcdAccess access, const std::string& cluster)
    : loop_(loop), access_(std::move(access)), root_("/fairway/" + cluster + "/1/") {
    for (int i = 0; i < 2; ++i) {
        threads_.emplace_back([this](const std::stop_token& stop) { work(stop); });
        pthread_setname_np(threads_.back().native_handle(), "etcd"); // for whoever looks at one that hangs
    }
}

Etcd::~Etcd() {
    for (std::jthread& t : threads_) t.request_stop();
}

void Etcd::queue(std::string path, std::string body, Done done) {
    {
        std::lock_guard hold(mutex_);
        calls_.push_back({std::move(path), std::move(body), std::move(done)});
    }
    waits_.notify_one();
}

void Etcd::read(std::string prefix, std::uint64_t after, Done done) {
    queue("/v3/kv/range", etcd::range(root_ + prefix, after), std::move(done));
}

void Etcd::write(std::vector<Write> all, Done done) {
    std::vector<etcd::Put> puts;
    for (Write& w : all) puts.push_back({root_ + w.key, std::move(w.value), w.stood});
    queue("/v3/kv/txn", etcd::transaction(puts), std::move(done));
}

void Etcd::watch(std::string prefix, std::function<void()> changed) {
    const auto post = [this, alive = std::weak_ptr(alive_), changed = std::move(changed)] {
        loop_.post([alive, changed] {
            if (alive.lock()) changed();
        });
    };
    threads_.emplace_back(
        [this, key = root_ + prefix, post](const std::stop_token& stop) { keep_watching(key, post, stop); });
    pthread_setname_np(threads_.back().native_handle(), "etcd-watch");
}

/// It reports no failure: the reads find the same one, and choose the next member.
void Etcd::keep_watching(const std::string& prefix, const std::function<void()>& changed,
                         const std::stop_token& stop) {
    Line line(access_);
    std::mutex mutex;
    std::condition_variable_any pause;
    for (std::unique_lock hold(mutex); !stop.stop_requested();) {
        line.watch(member_, prefix, changed, stop);
        pause.wait_for(hold, stop, patience, [] { return false; });
    }
}

void Etcd::work(const std::stop_token& stop) {
    Line line(access_);
    for (;;) {
        Call call;
        {
            std::unique_lock hold(mutex_);
            if (!waits_.wait(hold, stop, [&] { return !calls_.empty(); })) return;
            call = std::move(calls_.front());
            calls_.pop_front();
        }
        Answer answer = ask(line, call, stop);
        if (stop.stop_requested()) return;
        loop_.post([alive = std::weak_ptr(alive_), done = std::move(call.done), answer = std::move(answer)] {
            if (alive.lock()) done(answer);
        });
    }
}

/// A write is sent to one member only, unless that could not be reached: nobody knows whether one that gave
/// no answer was carried out, and whoever asked reads first.
SharedStore::Answer Etcd::ask(Line& line, const Call& call, const std::stop_token& stop) {
    Answer answer;
    bool quoted = false; // a member's own error says more than that another member is unreachable
    for (std::size_t tried = 0; tried < access_.endpoints.size() && !stop.stop_requested(); ++tried) {
        const std::size_t member = member_;
        const Said said = line.ask(member, call.path, call.body, stop);
        const etcd::Reply reply =
            said.status == 200 && said.problem.empty() ? etcd::reply(said.body) : etcd::Reply{};
        if (reply.understood) {
            answer = {.written = reply.succeeded, .revision = reply.revision, .history = reply.cluster};
            for (const etcd::KeyValue& e : reply.all)
                if (e.key.starts_with(root_))
                    answer.entries.push_back({e.key.substr(root_.size()), e.value, e.changed});
            return answer;
        }
        if (!quoted)
            answer.problem = access_.endpoints[member] + ": " + quotation(said) + explanation(said, access_);
        quoted = quoted || said.status != 0;
        std::size_t expected = member;
        member_.compare_exchange_strong(expected, (member + 1) % access_.endpoints.size());
        if (call.path.ends_with("txn") && said.status != 0) return answer;
    }
    return answer;
}

} // namespace fairway::daemon
