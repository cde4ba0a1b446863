// What is known of one Kubernetes cluster: the objects that its API server lists, and the records that its
// ExternalDNS has set. Nothing is written to the cluster. Belongs to the control thread.
#pragma once

#include "daemon/client/client.hpp"
#include "daemon/kubernetes/feed_reader.hpp"
#include "policies/observation.hpp"

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace fairway::daemon {

class ClusterWatch {
  public:
    using Kind = KubernetesObject::Kind;
    using Wanted = std::set<KubernetesObject>;
    struct Changes {
        std::vector<NameObservation> objects;         ///< wanted ones; `at` is unset
        std::map<KubernetesObject, unsigned> weights; ///< of the changed objects that request a service
        bool requests = false; ///< asking() or listed() may differ in more than weights
    };
    using Sink = std::function<void(const ClusterWatch&, Changes)>;

    /// `known`: what wanted objects had when the last process ended.
    ClusterWatch(client::Client& client, KubernetesCluster cluster,
                 std::vector<policies::ClusterObject> known, Sink sink);

    /// `wanted`: the objects whose addresses are answered. `joining`: objects may request to be endpoints.
    /// Reports all wanted objects again.
    void order(Wanted wanted, bool joining);
    void take(Kind kind, FeedReader::Report report);
    void accept(); ///< what is missing is deleted

    const KubernetesCluster& cluster() const { return cluster_; }
    /// All objects of this kind have been read once, or the cluster has no such kind.
    bool listed(Kind kind) const;
    void add_asking(std::vector<const policies::ClusterObject*>& all) const;
    std::vector<KubernetesObject> missing() const; ///< kept until an operator confirms their deletion
    std::size_t size() const;
    bool heard() const;          ///< some kind has been listed, and there is no trouble
    std::string trouble() const; ///< why a needed source cannot be read; empty: all is well

  private:
    struct Line {
        policies::Inventory inventory;
        bool wanted = false, listed = false, unknown = false;
        std::string trouble;
        std::unique_ptr<client::Job<FeedReader>> reader; ///< stays when no longer needed: a list is expensive
    };
    bool needed(const Line& line) const { return joining_ || line.wanted; }
    void report(bool all, bool requests);

    client::Client& client_;
    const KubernetesCluster cluster_;
    const Sink sink_;
    std::map<Kind, Line> lines_;
    Wanted wanted_;
    bool joining_ = false;
};

} // namespace fairway::daemon
