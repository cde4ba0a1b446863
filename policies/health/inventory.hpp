// What a Kubernetes cluster has of one kind, and what is believed to be deleted.
//
// A watch that lives says what was deleted. What is only missing in a new list counts as deleted if it is
// less than half of what was known: a cluster that suddenly lists nothing has lost its data, or we our
// rights, and takes no address away. Then a person decides, however many lists come meanwhile.
#pragma once

#include "config/address.hpp"
#include "config/kubernetes.hpp"

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace fairway::policies {

/// A ParentReference of the Gateway API: a Gateway or a ListenerSet, or some of its listeners.
struct ParentReference {
    KubernetesObject object;
    std::string listener{}; ///< empty: any name
    unsigned port = 0;      ///< 0: any port
    bool operator==(const ParentReference&) const = default;
};

/// An HTTP or HTTPS listener of a Gateway or a ListenerSet.
struct GatewayListener {
    std::string name;
    unsigned port = 0;
    std::string host{};  ///< empty: all hosts
    bool shared = false; ///< it may allow routes of other namespaces
    bool operator==(const GatewayListener&) const = default;
};

struct ClusterObject {
    KubernetesObject id;
    std::vector<IpAddress> addresses;
    std::vector<std::string> hosts; ///< names that stand for more of its addresses
    bool deleted = false;           ///< it is being deleted: its load balancer goes before it does
    std::string service{};          ///< that it asks to be an endpoint of; empty: none
    unsigned weight = 1;            ///< there
    std::string space{};            ///< of a record: the namespaces of what it is about, between commas
    /// Of an HTTPRoute or a ListenerSet: those that have accepted it. Their addresses are its addresses.
    std::vector<ParentReference> parents{};
    std::vector<std::string> routed{}; ///< the host names that it routes; `*.NAME` stands for those below
    std::string uid{};                 ///< another one after it was deleted and created again
    bool bad_drain = false;            ///< its drain annotation is neither true nor false
    bool drained = false;              ///< its drain annotation is true
    bool inherits_hosts = false;       ///< an HTTPRoute without `hostnames`: it routes those of its listeners
    std::vector<GatewayListener> listeners{};
    bool operator==(const ClusterObject&) const = default;

    bool has_address() const { return !addresses.empty() || !hosts.empty(); }
    Join request() const { return {id, service, weight, space}; }
};

/// What the annotations for weight and drain ask for. A weight that is no whole number counts as none.
unsigned weight_asked(std::string_view weight, std::string_view drain);
/// Whether the drain annotation is absent, true or false.
bool is_valid_drain(std::string_view drain);

/// Finds a Gateway or a ListenerSet; null: there is none.
using FindParent = std::function<const ClusterObject*(const KubernetesObject&)>;
/// Gives an object the addresses of its parents, and their listeners' hosts if it inherits them.
void inherit_from_parents(ClusterObject& child, const FindParent& find);

class Inventory {
  public:
    /// What was known before the first list, from an earlier process.
    explicit Inventory(std::vector<ClusterObject> known = {});

    void put(ClusterObject o); ///< it is so now
    void remove(const KubernetesObject& id);
    /// A whole new list. Where no more than `certain` are missing, somebody has deleted them.
    /// If `space` is not empty, the list covers that namespace only.
    void replace(std::vector<ClusterObject> all, std::size_t certain = 0, std::string_view space = {});

    /// Updates all objects of this inventory after a change of their parents.
    void follow_parents(const FindParent& find_parent);

    /// Missing in the latest list, and kept.
    std::vector<KubernetesObject> missing() const;
    bool is_missing(const KubernetesObject& id) const;
    void accept(); ///< a person says that the missing ones are deleted

    const ClusterObject* find(const KubernetesObject& id) const; ///< null: there is none
    std::vector<const ClusterObject*> asking() const;            ///< for a service
    std::size_t size() const { return all_.size(); }

    struct Changes {
        std::set<KubernetesObject> objects; ///< added, changed or removed
        bool requests = false;              ///< some request for a service differs in more than its weight
    };
    Changes take_changes() { return std::exchange(changes_, {}); } ///< since the previous call

  private:
    struct Known {
        ClusterObject object;
        bool missing = false;
    };
    std::map<KubernetesObject, Known> all_;
    Changes changes_;
};

} // namespace fairway::policies
