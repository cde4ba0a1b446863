#include "config/url.hpp"

#include "config/address.hpp"
#include "config/text.hpp"

#include <curl/curl.h>

#include <memory>

namespace fairway {
namespace {

class CurlUrl {
  public:
    /// A second call resolves `text` against the first URL.
    bool set(std::string_view text, unsigned flags) {
        return text.find('\0') == std::string_view::npos && // libcurl would ignore the rest
               curl_url_set(url_.get(), CURLUPART_URL, std::string(text).c_str(), flags) == CURLUE_OK;
    }

    std::optional<std::string> get(CURLUPart part, unsigned flags = 0) const {
        char* text = nullptr;
        if (curl_url_get(url_.get(), part, &text, flags) != CURLUE_OK) return std::nullopt;
        const std::unique_ptr<char, decltype(&curl_free)> owner(text, curl_free);
        return text;
    }

  private:
    std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> url_{curl_url(), curl_url_cleanup};
};

std::optional<Url> split_url(std::string_view text, unsigned flags) {
    CurlUrl url;
    if (!url.set(text, flags)) return std::nullopt;
    const std::string host = url.get(CURLUPART_HOST).value_or("");
    const std::string port = url.get(CURLUPART_PORT, CURLU_DEFAULT_PORT).value_or("");
    if (host.empty()) return std::nullopt;
    return Url{.scheme = url.get(CURLUPART_SCHEME).value_or(""),
               .host = host.starts_with('[') ? host.substr(1, host.size() - 2) : host,
               .path = url.get(CURLUPART_PATH).value_or("/"),
               .query = url.get(CURLUPART_QUERY),
               .port = exact_integer<std::uint16_t>(port).value_or(0),
               .has_port = url.get(CURLUPART_PORT).has_value(),
               .has_user = url.get(CURLUPART_USER) || url.get(CURLUPART_PASSWORD)};
}

} // namespace

std::optional<Url> Url::parse(std::string_view text) {
    std::optional<Url> url = split_url(text, CURLU_PATH_AS_IS);
    return url && (url->scheme == "http" || url->uses_tls()) ? url : std::nullopt;
}

std::optional<Url> Url::parse_proxy(std::string_view text) {
    return split_url(text, CURLU_GUESS_SCHEME | CURLU_NON_SUPPORT_SCHEME);
}

bool Url::is_loopback() const {
    const std::optional<IpAddress> address = IpAddress::parse(host);
    return address ? fairway::is_loopback(*address) : host == "localhost";
}

std::string Url::authority() const { return url_host(host) + (has_port ? ':' + std::to_string(port) : ""); }

std::string Url::target() const { return query ? path + '?' + *query : path; }

std::string url_host(const std::string& host) {
    return host.find(':') == std::string::npos ? host : '[' + host + ']';
}

std::optional<std::string> resolved_url(const std::string& reference, const std::string& base) {
    CurlUrl url;
    if (!url.set(base, 0) || !url.set(reference, CURLU_NON_SUPPORT_SCHEME)) return std::nullopt;
    return url.get(CURLUPART_URL);
}

} // namespace fairway
