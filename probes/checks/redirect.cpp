#include "probes/checks/redirect.hpp"

#include "config/encoding.hpp"
#include "config/text.hpp"
#include "config/url.hpp"

#include <algorithm>

namespace fairway::probes {

namespace {

/// Returns the host in lower case, without a final dot.
std::string comparable_host(const Url& url) {
    std::string_view host = url.host;
    if (host.ends_with('.')) host.remove_suffix(1);
    return lower_case(host);
}

} // namespace

std::string url_encoded(std::string_view text) {
    std::string encoded;
    for (const char c : text) {
        const auto octet = static_cast<unsigned char>(c);
        if (octet > ' ' && octet < 0x7f) encoded += c;
        else encoded += percent_encode({&c, 1});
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
    const std::optional<Url> to = Url::parse(location);
    if (!to || to->uses_tls() != tls || to->has_user) return std::nullopt;
    const bool stays = std::ranges::any_of(names, [&](const std::string& name) {
        const std::optional<Url> asked = Url::parse("http://" + name);
        return asked && comparable_host(*to) == comparable_host(*asked) &&
               (!to->has_port || to->port == port || (asked->has_port && to->port == asked->port));
    });
    return stays ? std::optional(to->target()) : std::nullopt;
}

} // namespace fairway::probes
