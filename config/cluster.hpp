// A cluster: the name servers that decide as one, and where they stand.
#pragma once

#include "config/address.hpp"

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace fairway {

using NodeIndex = std::uint8_t; ///< into Cluster::nodes

struct ClusterNode {
    std::string name;
    std::string datacenter; ///< where it stands; one that no service answers with is as good
    std::string host;       ///< of its url: an address or a name
    std::uint16_t port = 0;
    bool witness = false;    ///< probes and votes, and answers no queries
    std::string etcd_host{}; ///< of the member of etcd on its machine; empty: `host`
    bool operator==(const ClusterNode&) const = default;
};

/// The etcd that holds what must exist once (L27, L28).
struct EtcdAccess {
    std::vector<std::string> endpoints; ///< of its members: https://HOST:PORT
    std::string user, password_file;
    std::string ca_file, cert_file, key_file; ///< PEM
    /// For each endpoint, the node on whose host the member runs. Unset: its location is not known.
    std::vector<std::optional<NodeIndex>> hosts{};
    explicit operator bool() const { return !endpoints.empty(); }
    bool operator==(const EtcdAccess&) const = default;
};

struct Cluster {
    enum class NoQuorum { unsaid, hold, act };
    static constexpr std::size_t most_nodes = 32; ///< a set of them is one word

    std::string name;
    std::vector<ClusterNode> nodes; ///< sorted by name, so that all have one order; empty: this node is alone
    NodeIndex self = 0;
    std::vector<SocketAddress> listen; ///< where the others come to; empty: the port of this node's url
    std::string cert_file, key_file, ca_file; ///< PEM
    NoQuorum no_quorum = NoQuorum::unsaid;
    EtcdAccess etcd;   ///< without endpoints: there is none, and one node runs the hooks
    bool pair = false; ///< two nodes in two datacenters, each of which promotes the database beside it (L30)

    NodeIndex peer() const { return self == 0 ? 1 : 0; } ///< the other node of a pair
    explicit operator bool() const { return !nodes.empty(); }
    std::optional<NodeIndex> find(std::string_view node) const {
        for (std::size_t i = 0; i < nodes.size(); ++i)
            if (nodes[i].name == node) return static_cast<NodeIndex>(i);
        return std::nullopt;
    }
    /// The number of datacenters that have a node.
    std::size_t locations() const {
        std::set<std::string_view> names;
        for (const ClusterNode& node : nodes) names.insert(node.datacenter);
        return names.size();
    }
    bool operator==(const Cluster&) const = default;
};

} // namespace fairway
