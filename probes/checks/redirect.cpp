#include "probes/checks/redirect.hpp"

#include "config/text.hpp"
#include "probes/glue/curl.hpp"

#include <algorithm>

namespace fairway::probes {

namespace {

struct Authority {
    std::string host; ///< in lower case, without a final dot
    std::string port; ///< empty: none is named
};

/// RFC 3986 section 3.2. User information stays in the host, which then matches no name.
Authority authority_of(std::string_view text) {
    const std::size_t colon = text.rfind(':');
    const bool has_port = colon != std::string_view::npos && !text.ends_with(']');
    std::string_view host = has_port ? text.substr(0, colon) : text;
    if (host.ends_with('.')) host.remove_suffix(1);
    return {lower_case(host), std::string(has_port ? text.substr(colon + 1) : "")};
}

} // namespace

std::string url_encoded(std::string_view text) {
    constexpr std::string_view digits = "0123456789ABCDEF";
    std::string encoded;
    for (const char c : text) {
        const auto octet = static_cast<unsigned char>(c);
        if (octet > ' ' && octet < 0x7f) encoded += c;
        else encoded.append({'%', digits[octet / 16], digits[octet % 16]});
    }
    return encoded;
}

std::string resolved_location(std::string_view location, const std::string& base) {
    location = location.substr(0, location.find_last_not_of(" \t") + 1);
    const std::string target = url_encoded(location);
    return target.empty() ? target : resolved_url(target, base).value_or(target);
}

std::optional<std::string> path_at_target(std::string_view location, bool tls,
                                          std::span<const std::string> names, std::uint16_t port) {
    const std::string_view scheme = tls ? "https://" : "http://";
    if (lower_case(location.substr(0, scheme.size())) != scheme) return std::nullopt;
    location.remove_prefix(scheme.size());
    const std::size_t end = std::min(location.find_first_of("/?#"), location.size());
    const Authority to = authority_of(location.substr(0, end));
    const bool stays = std::ranges::any_of(names, [&](const std::string& name) {
        const Authority asked = authority_of(name);
        return !asked.host.empty() && to.host == asked.host &&
               (to.port.empty() || to.port == std::to_string(port) || to.port == asked.port);
    });
    if (!stays) return std::nullopt;
    const std::string rest(location.substr(end));
    return rest.starts_with('/') ? rest : '/' + rest;
}

} // namespace fairway::probes
