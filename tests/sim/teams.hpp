// Teams that publish services from Kubernetes clusters. It stands in for the watches of the daemon: the
// choice of the joined endpoints and the binding of the services are the product's own.
#pragma once

#include "policies/health/joins.hpp"
#include "tests/sim/story.hpp"

namespace fairway::sim {

class Teams {
  public:
    /// The `kubernetes` and `templates` sections for clusters in `sites`, with a weighted template.
    static std::string yaml(const std::vector<std::string>& sites, const std::string& policy = "weighted");

    /// The name server that watches the objects.
    struct Watcher {
        std::function<std::vector<policies::AliasRecord>()> aliases;
        std::function<void(const std::vector<Join>&)> joins;
        std::function<void(const NameObservation&)> report;
    };
    explicit Teams(Watcher watcher) : watcher_(std::move(watcher)) {}
    explicit Teams(Story& story)
        : watcher_{[&story] { return story.engine().aliases(); }, [&story](auto& all) { story.joins(all); },
                   [&story](auto& seen) { story.cluster_says(seen); }} {}

    /// The object of `site` requests the service with this first label. A weight of 0 drains it.
    void publish(const std::string& label, const std::string& site, const std::string& address,
                 unsigned weight = 1);
    void withdraw(const std::string& label, const std::string& site); ///< its object is deleted
    void put(policies::ClusterObject object);                         ///< any other change of an object
    void review(); ///< as after a list: reports all objects, and lets go of those that were deleted

    const policies::Inventory& objects() const { return objects_; }

  private:
    void report();

    Watcher watcher_;
    policies::Inventory objects_;
    std::vector<Join> joins_;
};

} // namespace fairway::sim
