#include "daemon/client/destination.hpp"

#include "config/url.hpp"

#include <curl/curl.h>

#include <cstdlib>
#include <memory>

namespace fairway::client {

namespace {

/// A healthy resolver responds within this time. After it, a request uses the last known addresses.
constexpr Duration lookup_wait = 250ms;

/// Asks libcurl, so that no_proxy has exactly its meaning. The transfer is aborted at its first name lookup,
/// where the error code shows whose name that was. It can open no socket.
bool goes_through_proxy(const std::string& url) {
    const std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> easy(curl_easy_init(), curl_easy_cleanup);
    const curl_resolver_start_callback abort_lookup = [](void*, void*, void*) { return 1; };
    const curl_opensocket_callback no_socket = [](void*, curlsocktype, curl_sockaddr*) {
        return CURL_SOCKET_BAD;
    };
    curl_easy_setopt(easy.get(), CURLOPT_URL, url.c_str());
    curl_easy_setopt(easy.get(), CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(easy.get(), CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(easy.get(), CURLOPT_RESOLVER_START_FUNCTION, abort_lookup);
    curl_easy_setopt(easy.get(), CURLOPT_OPENSOCKETFUNCTION, no_socket);
    return curl_easy_perform(easy.get()) != CURLE_COULDNT_RESOLVE_HOST;
}

/// Returns the proxy that libcurl will use, in its order of precedence (lib/url.c, detect_proxy).
std::optional<Url> proxy_for(const Request& request, bool tls) {
    for (const char* variable :
         {tls ? "https_proxy" : "http_proxy", tls ? "HTTPS_PROXY" : "all_proxy", "all_proxy", "ALL_PROXY"})
        if (const char* value = std::getenv(variable); value && *value)
            return goes_through_proxy(request.url) ? Url::parse_proxy(value) : std::nullopt;
    return std::nullopt;
}

struct Host {
    std::string name;
    std::uint16_t port;
    CURLcode unresolved;
};

/// Returns the hosts whose addresses libcurl will need.
std::vector<Host> hosts_for(const Url& url, const std::optional<Url>& proxy) {
    const Host server{url.host, url.port, CURLE_COULDNT_RESOLVE_HOST};
    if (!proxy) return {server};
    const std::string& scheme = proxy->scheme;
    Host first{proxy->host, proxy->port, CURLE_COULDNT_RESOLVE_PROXY};
    if (!proxy->has_port && !proxy->uses_tls()) first.port = 1080;
    // These protocols send the proxy an address. All others send it the name of the server.
    if (scheme == "socks" || scheme == "socks4" || scheme == "socks5") return {first, server};
    return {first};
}

/// libcurl needs no lookup for an IP address or for localhost (RFC 6761), and rejects an empty host.
bool needs_lookup(const std::string& host) {
    return !host.empty() && !IpAddress::parse(host) && !("." + host).ends_with(".localhost");
}

} // namespace

Task<Destination> find_destination(probes::AddressBook& names, const Request& request, unsigned rotation) {
    Destination destination{.url = request.url};
    if (!request.unix_socket.empty()) co_return destination;
    Url url = Url::parse(request.url).value_or(Url{}); // libcurl reports an invalid one
    // Plain HTTP to loopback may carry a secret, which a proxy would receive in clear text.
    destination.may_use_proxy = request.proxy_from_environment && (url.uses_tls() || !url.is_loopback());
    const std::optional<Url> proxy =
        destination.may_use_proxy ? proxy_for(request, url.uses_tls()) : std::nullopt;
    const std::vector<Host> hosts = hosts_for(url, proxy);
    for (const Host& host : hosts) {
        if (!needs_lookup(host.name)) continue;
        Task<probes::Resolution> finding = names.find(host.name, lookup_wait);
        const probes::Resolution found = co_await finding;
        if (found.addresses.empty()) {
            destination.problem = std::string(curl_easy_strerror(host.unresolved)) + ": " + found.error;
            co_return destination;
        }
        std::string entry = host.name + ":" + std::to_string(host.port);
        for (std::size_t i = 0, n = found.addresses.size(); i < n; ++i)
            entry += (i == 0 ? ":" : ",") + url_host(found.addresses[(i + rotation) % n].to_string());
        destination.addresses.push_back(std::move(entry));
    }
    // libcurl verifies the host of the URL, so the server name goes there and the connection is redirected.
    if (!request.trust.server_name.empty()) {
        destination.connect_to.push_back("::" + url_host(url.host) + ":");
        url.host = request.trust.server_name;
        destination.url = url.scheme + "://" + url.authority() + url.target();
    }
    co_return destination;
}

} // namespace fairway::client
