#include "probes/checks/redirect.hpp"

#include "config/text.hpp"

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
