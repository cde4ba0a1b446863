// URLs, parsed by libcurl. What is validated here is therefore what a request connects to.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace fairway {

/// The parts of an absolute URL, without its fragment.
struct Url {
    std::string scheme; ///< in lower case
    std::string host;   ///< an IPv6 address has no brackets
    std::string path;   ///< as written; at least "/"
    std::optional<std::string> query;
    std::uint16_t port = 0; ///< the default of the scheme unless `has_port`; 0 if there is neither
    bool has_port = false;
    bool has_user = false; ///< a user name or a password precedes the host

    /// Returns nullopt unless the text is a valid http or https URL.
    static std::optional<Url> parse(std::string_view text);
    /// Parses the value of a variable such as http_proxy, which may have any scheme or none.
    static std::optional<Url> parse_proxy(std::string_view text);

    bool uses_tls() const { return scheme == "https"; }
    /// Whether the host is a loopback address, or `localhost`, which libcurl resolves without a lookup.
    bool is_loopback() const;
    /// Whether a request may carry a secret: it is encrypted, or stays on this machine.
    bool is_confidential() const { return uses_tls() || is_loopback(); }
    std::string authority() const; ///< HOST, or HOST:PORT if `has_port`
    std::string target() const;    ///< the path and the query
};

/// Puts an IPv6 address into brackets, and returns any other host unchanged.
std::string url_host(const std::string& host);

/// Resolves a reference (RFC 3986 section 5.2). Returns nullopt if the result is not a URL.
std::optional<std::string> resolved_url(const std::string& reference, const std::string& base);

} // namespace fairway
