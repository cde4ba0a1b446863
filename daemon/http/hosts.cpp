#include "daemon/http/hosts.hpp"

#include "config/address.hpp"
#include "config/text.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cstdlib>
#include <sstream>

namespace fairway::daemon {

namespace {

constexpr std::string_view any = "*";

std::string lower(std::string_view text) {
    std::string out = lower_case(text);
    if (out.ends_with('.')) out.pop_back();
    return out;
}

/// "[2001:db8::1]:9553", "name:9553", "name": without the port.
std::string_view without_port(std::string_view host) {
    if (host.starts_with('[')) return host.substr(1, host.find(']') - 1);
    const std::size_t colon = host.find(':');
    return colon != host.npos && host.find(':', colon + 1) == host.npos ? host.substr(0, colon) : host;
}

}

void Hosts::configure(const std::vector<std::string>& names, const std::string& node) {
    std::set<std::string, std::less<>> all{"localhost", lower(node)};
    std::array<char, 256> host{};
    if (gethostname(host.data(), host.size() - 1) == 0 && host[0]) all.insert(lower(host.data()));
    for (const std::string& name : names) all.insert(lower(name));
    const char* const variable = std::getenv("FAIRWAY_HTTP_HOSTS");
    std::istringstream more(variable ? variable : "");
    for (std::string name; more >> name;) all.insert(lower(name));
    const std::lock_guard hold(mutex_);
    names_ = std::move(all);
}

bool Hosts::know(std::string_view host) const {
    const std::string_view bare = without_port(host);
    if (bare.empty() || IpAddress::parse(bare)) return true;
    const std::lock_guard hold(mutex_);
    return names_.contains(any) || names_.contains(lower(bare));
}

std::string Hosts::name(std::string_view host) {
    constexpr std::size_t longest = 253;
    const std::string text = lower(without_port(host));
    const bool plain = std::ranges::all_of(
        text, [](unsigned char c) { return std::isalnum(c) || c == '-' || c == '.' || c == '_'; });
    return plain && text.size() <= longest ? text : "";
}

} // namespace fairway::daemon
