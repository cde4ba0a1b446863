// The Kubernetes clusters that are watched. Addresses, weights and drains of their objects go to the engine,
// and objects that join or leave services go to the loader.
//
// Belongs to the control thread. A cluster that cannot be asked takes no address away: it only says nothing.
#pragma once

#include "daemon/cluster/neighbours.hpp"
#include "daemon/controller/controller.hpp"
#include "daemon/controller/own_alarms.hpp"
#include "daemon/kubernetes/cluster_watch.hpp"
#include "daemon/kubernetes/dns_records.hpp"
#include "daemon/lifecycle/loader.hpp"

#include <map>
#include <memory>
#include <mutex>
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
    struct Parts {
        Loop& loop;
        client::Client& client;
        Storage& storage;
        Controller& controller;
        Neighbours& neighbours;
        OwnAlarms& alarms;
        Loader& loader;
        const Log& log;
    };
    /// The requests to join are stored in `state_directory`.
    KubernetesClusters(const Parts& parts, const std::string& state_directory);

    /// The engine has a new configuration, with these rules. `forced`: an operator agrees that most services
    /// go.
    void configure(std::shared_ptr<const load::JoinRules> rules, bool forced);
    /// Objects have joined or left the engine's services; or they cannot, and `refusal` says why.
    void joined(const std::string& refusal);
    /// Logs the requests that the loader newly ignores, and keeps all of them for the status.
    void requests_reviewed(const Diagnostics& warnings);
    /// Adds the ignored requests, and what readiness waits for.
    void observe(policies::Report& report) const;
    void review(); ///< ends what waits for time; call it now and then
    /// An operator says that what a cluster no longer lists is deleted; or, if nothing is missing, that the
    /// addresses of its deleted objects are to be released.
    policies::CommandResult accept(const std::string& cluster);

    /// Whether this process has read the source, and has found no lasting fault since.
    bool is_readable(const ObjectSource& source) const;

    std::shared_ptr<const load::JoinRules> joining() const { return rules_; }
    DnsRecords& records() { return records_; }
    std::vector<KubernetesVitals> vitals() const; ///< any thread

  private:
    const Model& model() const { return parts_.controller.engine().model(); }
    void watch_endpoints();
    void hear(const ClusterWatch& watch, ClusterWatch::Changes changes);
    void hold_back(const ClusterWatch& watch, std::vector<NameObservation>& seen);
    bool listed(const KubernetesObject& like) const;
    void choose(bool guarded = true);
    std::string guard(std::vector<Join>& next) const;
    void store();
    policies::CommandResult confirm_deletions(const std::string& cluster);
    bool note_heard();
    void review_annotations();
    void review_unheard();
    void review_start(); ///< after each change of the services
    void raise_alarm(const std::string& cluster);

    const Parts parts_;
    std::map<std::string, ClusterWatch> watches_;
    std::shared_ptr<const load::JoinRules> rules_ = std::make_shared<const load::JoinRules>();
    const std::string joins_file_;
    std::shared_ptr<const std::vector<Join>> joins_;
    std::shared_ptr<const std::vector<Join>> stored_; ///< what the file has, or is about to have
    HeardSources heard_;
    std::map<ObjectSource, Instant> unheard_since_;
    const Instant started_ = parts_.loop.now().mono;
    /// The services that existed when all API servers had been listed; unset: some have not been.
    std::optional<std::set<std::string>> first_services_;
    std::set<policies::IgnoredObject> refused_, ignored_; ///< by the loader; all that are reported
    std::string refusal_;                                 ///< of the loader
    bool storing_ = false;
    bool configuring_ = false;                    ///< some watches may not exist yet
    bool waiting_ = false;                        ///< the choice can change without news from a cluster
    std::map<std::string, NameObservation> held_; ///< deletions that the engine has not been told yet
    mutable std::mutex mutex_;
    std::map<std::string, KubernetesVitals> vitals_; ///< under the mutex
    DnsRecords records_;
};

} // namespace fairway::daemon
