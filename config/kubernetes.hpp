// Kubernetes clusters whose objects have the addresses of endpoints: which objects, and how a cluster is
// asked.
#pragma once

#include "config/address.hpp"

#include <compare>
#include <optional>
#include <string>
#include <string_view>

namespace fairway {

/// An object whose status has addresses; or the records of one name that ExternalDNS has set there.
struct KubernetesObject {
    /// A `listenerset` is only read for the routes that are attached to it. It cannot be an endpoint.
    enum class Kind { service, ingress, gateway, httproute, route, listenerset, record };
    Kind kind = Kind::ingress;
    std::string space, name; ///< its namespace, which a record has none of, and its name there
    std::string cluster;     ///< by the datacenter that it is in

    /// "ingress/shop/web", as the configuration has it; without the cluster.
    static std::optional<KubernetesObject> parse(std::string_view text);
    std::string path() const;      ///< what parse() reads
    std::string to_string() const; ///< "ingress shop/web in east"; "NAME of ExternalDNS in east"
    auto operator<=>(const KubernetesObject&) const = default;
};
std::string_view to_string(KubernetesObject::Kind kind); ///< "ingress"
/// The kind of API objects that has this name; never `listenerset` or `record`.
std::optional<KubernetesObject::Kind> kubernetes_kind(std::string_view name);

/// An object's request to be the endpoint of its datacenter in a service.
struct Join {
    KubernetesObject object;
    std::string service;
    unsigned weight = 1; ///< 0: it is drained
    std::string space{}; ///< of a record: the namespaces of its sources, separated by commas
    auto operator<=>(const Join&) const = default;
};

/// PEM: the text itself where a kubeconfig has it, else the file, which is read for each connection.
struct Pem {
    std::string text, file;
    explicit operator bool() const { return !text.empty() || !file.empty(); }
    bool operator==(const Pem&) const = default;
};

/// How the API server of a cluster is asked. Holds secrets, and is never shown.
struct KubernetesCluster {
    std::string name;        ///< that of its datacenter
    std::string server;      ///< https://HOST:PORT, perhaps with a path
    std::string server_name; ///< that its certificate has; empty: that of `server`
    Pem ca, cert, key;
    std::string token,
        token_file;      ///< the file is read for each connection: tokens are replaced while they are used
    bool watched = true; ///< it has an API server that is asked; else ExternalDNS alone tells of it
    std::string external_dns_token_file; ///< ExternalDNS there shows this token; empty: it is not heard
    enum class Addresses { all, only_public, only_private };
    Addresses addresses = Addresses::all; ///< which addresses of its objects are used

    bool selects(const IpAddress& address) const;
    bool operator==(const KubernetesCluster&) const = default;
};

} // namespace fairway
