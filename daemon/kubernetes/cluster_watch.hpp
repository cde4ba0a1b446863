// Watches the objects of one cluster, and the records that its ExternalDNS has set, in a thread of its own,
// and tells what has changed of those that are wanted.
//
// Changes are gathered for 200 ms, so a hundred in a second are not a hundred decisions. Nothing is written
// to the cluster. Tokens and certificates that are files are read for each connection: they are replaced
// while they are used.
#pragma once

#include "config/kubernetes.hpp"
#include "config/load/joined.hpp"
#include "policies/health/inventory.hpp"
#include "policies/observation.hpp"

#include <cstddef>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace fairway::daemon {

/// What is heard of a cluster.
struct ClusterNews {
    std::string cluster;
    std::vector<NameObservation> objects;  ///< wanted ones that have changed; `at` is unset
    std::string trouble;                   ///< why nothing is heard of it; empty: all is well
    std::vector<KubernetesObject> missing; ///< kept until a person says that they are deleted
    std::size_t known = 0;
    std::vector<load::Join> joins{}; ///< all of the kinds in `listed`
    std::set<KubernetesObject::Kind> listed{};
    std::set<KubernetesObject> pending{}; ///< those of `joins` that have no address
};

class ClusterWatch {
  public:
    static constexpr auto gathering = std::chrono::milliseconds(200);
    using Wanted = std::set<KubernetesObject>;
    struct Orders {
        Wanted wanted;        ///< whose addresses are answered
        bool joining = false; ///< objects may ask to be endpoints
    };
    using Sink = std::function<void(ClusterNews)>; ///< called in the thread

    /// `known`: what wanted objects had when the last process ended. `records`: the file of DnsRecords.
    ClusterWatch(KubernetesCluster cluster, Orders orders, std::vector<policies::ClusterObject> known,
                 std::string records, Sink sink);
    ~ClusterWatch();

    const KubernetesCluster& cluster() const { return cluster_; }
    void order(Orders orders); ///< from now on
    void accept();             ///< what is missing is deleted

  private:
    class Thread;
    const KubernetesCluster cluster_;
    std::unique_ptr<Thread> thread_;
};

} // namespace fairway::daemon
