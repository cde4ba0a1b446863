#include "config/kubernetes.hpp"

#include <algorithm>
#include <array>

namespace fairway {

namespace {

constexpr std::array<std::string_view, 7> kinds{"service", "ingress",     "gateway",     "httproute",
                                                "route",   "listenerset", "external-dns"};

/// A name as Kubernetes allows them (RFC 1123): small letters, digits, hyphens and dots.
bool is_name(std::string_view text) {
    constexpr std::size_t longest = 253;
    return !text.empty() && text.size() <= longest &&
           text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-.") == text.npos &&
           text.front() != '-' && text.back() != '-';
}

/// The name of a DNS record, which may be a wildcard.
bool is_record(std::string_view text) {
    return !text.empty() && text.find_first_of(" /\\\"") == text.npos; // what no service is called
}

} // namespace

std::string_view to_string(KubernetesObject::Kind kind) { return kinds.at(static_cast<std::size_t>(kind)); }

std::optional<KubernetesObject::Kind> kubernetes_kind(std::string_view name) {
    const auto found = std::ranges::find(kinds, name);
    const auto kind = static_cast<KubernetesObject::Kind>(found - kinds.begin());
    if (kind >= KubernetesObject::Kind::listenerset) return std::nullopt;
    return kind;
}

bool KubernetesCluster::selects(const IpAddress& address) const {
    return addresses == Addresses::all || is_unroutable(address) == (addresses == Addresses::only_private);
}

std::optional<KubernetesObject> KubernetesObject::parse(std::string_view text) {
    const std::size_t first = text.find('/'), last = text.rfind('/');
    if (first == text.npos) return std::nullopt;
    if (text.starts_with("external-dns/") && is_record(text.substr(first + 1)))
        return KubernetesObject{Kind::record, {}, std::string(text.substr(first + 1)), {}};
    if (first == last) return std::nullopt;
    const auto kind = kubernetes_kind(text.substr(0, first));
    const std::string_view space = text.substr(first + 1, last - first - 1), name = text.substr(last + 1);
    if (!kind || !is_name(space) || !is_name(name)) return std::nullopt;
    return KubernetesObject{*kind, std::string(space), std::string(name), {}};
}

std::string KubernetesObject::path() const {
    return std::string(fairway::to_string(kind)) + "/" + (space.empty() ? "" : space + "/") + name;
}

std::string KubernetesObject::to_string() const {
    if (kind == Kind::record) return name + " of ExternalDNS in " + cluster;
    return std::string(fairway::to_string(kind)) + " " + space + "/" + name + " in " + cluster;
}

} // namespace fairway
