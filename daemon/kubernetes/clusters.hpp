// The Kubernetes clusters that are watched: what they say goes to the decision, and their trouble to a
// person.
//
// Belongs to the control thread. A cluster that cannot be asked takes no address away: it only says nothing.
#pragma once

#include "config/model.hpp"
#include "daemon/kubernetes/cluster_watch.hpp"
#include "daemon/kubernetes/dns_records.hpp"
#include "policies/command.hpp"
#include "probes/async/loop.hpp"

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace fairway::daemon {

struct KubernetesVitals {
    std::string cluster;
    bool heard = false;
    std::size_t objects = 0, missing = 0;
};

class KubernetesClusters {
  public:
    struct Callbacks {
        std::function<void(std::span<const NameObservation>)> seen;
        /// Of a cluster; without a text it is over.
        std::function<void(const std::string& cluster, const std::string& text)> alarm;
        std::function<void()> joined; ///< other objects are endpoints of services: the loader makes them
        std::function<std::vector<policies::AliasRecord>()> aliases; ///< whose addresses are answered now
        DnsRecords::Shared shared{}; ///< what the name servers of a cluster have in common
    };

    /// Who has joined is kept in `state_directory`.
    KubernetesClusters(Loop& loop, const std::string& state_directory, Callbacks callbacks);

    /// `known`: what the objects had so far. `joining`: which of them may join services.
    void configure(const Model& model, const std::vector<policies::AliasRecord>& known,
                   const load::JoinRules& joining);
    std::shared_ptr<const load::JoinRules> joining() const { return joining_; }
    DnsRecords& records() { return records_; } ///< of ExternalDNS; any thread
    void review();                             ///< whether who has left may go; now and then
    /// A person says that what a cluster no longer lists is deleted.
    policies::CommandResult accept(const std::string& cluster);
    std::vector<KubernetesVitals> vitals() const;

  private:
    struct Followed {
        std::unique_ptr<ClusterWatch> watch;
        ClusterNews last{}; ///< without its objects
        bool heard = false; ///< anything
    };
    void hear(ClusterNews news);
    void hold_back(ClusterNews& news);
    void tell_held();
    bool all_told(const KubernetesObject& like) const;
    std::vector<load::Join> joins_now() const;

    Loop& loop_;
    const Callbacks callbacks_;
    std::optional<std::vector<KubernetesCluster>> configured_; ///< nothing before the first configuration
    std::map<std::string, Followed> followed_;
    std::shared_ptr<const load::JoinRules> joining_ = std::make_shared<const load::JoinRules>();
    DnsRecords records_;
    const std::string joins_file_;
    std::vector<load::Join> joins_;               ///< as they are written there
    std::map<std::string, NameObservation> held_; ///< deletions that the decision has not been told yet
    std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

} // namespace fairway::daemon
