#include "daemon/kubernetes/call.hpp"

#include "config/system/text_file.hpp"
#include "daemon/base/clock.hpp"
#include "daemon/base/lines.hpp"

#include <utility>

namespace fairway::daemon {

namespace {

/// A page of 500 objects is a megabyte or two. The API takes no object above 1.5 MB (etcd's limit).
constexpr std::size_t largest_page = std::size_t{64} << 20;
constexpr Duration head_patience = 15s;

} // namespace

Call::Call(const KubernetesCluster& cluster, Feed& feed) : cluster_(cluster), feed_(feed) {}

Call::~Call() {
    curl_easy_cleanup(easy_);
    curl_slist_free_all(headers_);
    curl_slist_free_all(connect_to_);
}

std::string Call::token(std::string& why) const {
    if (cluster_.token_file.empty()) return cluster_.token;
    const auto read = secret_in(cluster_.token_file, why);
    if (!why.empty()) why = cluster_.token_file + ": " + why;
    else if (!read || read->empty()) why = cluster_.token_file + " is empty";
    return read.value_or("");
}

void Call::set_pem(CURL* easy, CURLoption file, CURLoption blob, const Pem& pem) {
    if (!pem.file.empty()) curl_easy_setopt(easy, file, pem.file.c_str());
    if (pem.text.empty()) return;
    curl_blob octets{const_cast<char*>(pem.text.data()), pem.text.size(),
                     CURL_BLOB_COPY}; // which libcurl only reads
    curl_easy_setopt(easy, blob, &octets);
}

/// libcurl expects the certificate to have the host of the URL. So with `tls-server-name` the URL has that
/// name, and the connection is led to the server.
void Call::set_url() {
    std::string url = cluster_.server.substr(0, cluster_.server.find_last_not_of('/') + 1) + feed_.path();
    if (!cluster_.server_name.empty()) {
        const std::size_t begin = std::string_view("https://").size();
        const std::size_t length = url.find_first_of(":/", url[begin] == '[' ? url.find(']') : begin) - begin;
        const std::string route = "::" + url.substr(begin, length) + ":"; // the port stays
        curl_slist_free_all(std::exchange(connect_to_, curl_slist_append(nullptr, route.c_str())));
        curl_easy_setopt(easy_, CURLOPT_CONNECT_TO, connect_to_);
        const std::string& name = cluster_.server_name;
        url.replace(begin, length, name.find(':') == name.npos ? name : "[" + name + "]");
    }
    curl_easy_setopt(easy_, CURLOPT_URL, url.c_str());
}

bool Call::begin(Instant now) {
    feed_.begun(now);
    std::string why;
    const std::string secret = token(why);
    if (!easy_) why = "libcurl cannot be started";
    if (!why.empty()) return feed_.ended({.problem = why}, now), false;
    curl_easy_reset(easy_);
    const auto set = [&](CURLoption option, auto value) { curl_easy_setopt(easy_, option, value); };
    set_url();
    // A connection or a session that is used again would show a client certificate that has been replaced.
    set(CURLOPT_FORBID_REUSE, 1L);
    set(CURLOPT_SSL_SESSIONID_CACHE, 0L);
    set(CURLOPT_PROTOCOLS_STR, "https");
    set(CURLOPT_HTTP_VERSION,
        static_cast<long>(CURL_HTTP_VERSION_1_1)); // a watch has a connection of its own
    set(CURLOPT_USERAGENT, "fairway/" FAIRWAY_VERSION);
    set(CURLOPT_NOPROXY, "*");
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_PRIVATE, this);
    curl_slist_free_all(std::exchange(headers_, curl_slist_append(nullptr, "Accept: application/json")));
    set(CURLOPT_HTTPHEADER, headers_);
    if (!secret.empty()) {
        set(CURLOPT_HTTPAUTH, static_cast<long>(CURLAUTH_BEARER));
        set(CURLOPT_XOAUTH2_BEARER, secret.c_str());
    }
    set_pem(easy_, CURLOPT_CAINFO, CURLOPT_CAINFO_BLOB, cluster_.ca);
    if (cluster_.ca) set(CURLOPT_CAPATH, static_cast<const char*>(nullptr)); // and not the system's as well
    set(CURLOPT_CA_CACHE_TIMEOUT, 0L);                                       // the file may be replaced
    set(CURLOPT_DNS_CACHE_TIMEOUT, 0L);                                      // and so may resolv.conf
    set_pem(easy_, CURLOPT_SSLCERT, CURLOPT_SSLCERT_BLOB, cluster_.cert);
    set_pem(easy_, CURLOPT_SSLKEY, CURLOPT_SSLKEY_BLOB, cluster_.key);
    set(CURLOPT_CONNECTTIMEOUT, 10L);
    set(CURLOPT_TCP_KEEPALIVE, 1L); // a line that was cut says nothing by itself
    set(CURLOPT_TCP_KEEPIDLE, 15L);
    set(CURLOPT_TCP_KEEPINTVL, 5L);
    watches_ = feed_.watches();
    if (watches_) {
        set(CURLOPT_TIMEOUT, static_cast<long>(Feed::watch_time / 1s) + 30);
    } else {
        set(CURLOPT_ACCEPT_ENCODING, "gzip");
        set(CURLOPT_TIMEOUT, 120L);
        set(CURLOPT_LOW_SPEED_LIMIT, 1L);
        set(CURLOPT_LOW_SPEED_TIME, static_cast<long>(head_patience / 1s));
    }
    set(CURLOPT_WRITEFUNCTION, static_cast<curl_write_callback>(&Call::take));
    set(CURLOPT_WRITEDATA, this);
    text_.clear();
    begun_ = now;
    running_ = true;
    return true;
}

long Call::status() const {
    long status = 0;
    curl_easy_getinfo(easy_, CURLINFO_RESPONSE_CODE, &status);
    return status;
}

std::size_t Call::take(char* from, std::size_t size, std::size_t n, void* self) {
    return static_cast<Call*>(self)->take({from, size * n}) ? size * n : 0;
}

bool Call::take(std::string_view part) {
    if (text_.size() + part.size() > largest_page) return false;
    text_ += part;
    const auto take_line = [this](std::string_view line) { return feed_.line(line, clock_now().mono); };
    return !watches_ || status() != 200 || take_lines(text_, part.size(), take_line);
}

bool Call::review(Instant now) {
    if (!running_ || !watches_) return true;
    if (status() == 200) feed_.opened(now);
    return status() != 0 || now - begun_ < head_patience;
}

void Call::end(CURLcode code, Instant now) {
    running_ = false;
    Feed::Answer a{.status = status(), .body = std::exchange(text_, {})};
    if (code != CURLE_OK) a.problem = curl_easy_strerror(code);
    else if (watches_ && a.status == 200 && !a.body.empty()) a.problem = "its watch ended within an event";
    feed_.ended(a, now);
}

} // namespace fairway::daemon
