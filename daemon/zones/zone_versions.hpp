// Keeps secondaries up to date. It gives the loader the standing decisions and the serials that others
// report, announces each new version to the cluster and the secondaries, and raises the alarms about them.
// It also compares all zones with those of the other nodes.
//
// Belongs to the control thread, except where a function says otherwise.
#pragma once

#include "daemon/cluster/neighbours.hpp"
#include "daemon/controller/controller.hpp"
#include "daemon/lifecycle/loader.hpp"
#include "daemon/log/log.hpp"
#include "daemon/report/newest_report.hpp"
#include "daemon/serving/dns_front.hpp"
#include "daemon/zones/secondaries.hpp"
#include "policies/report/alarms.hpp"
#include "policies/zones/differences.hpp"
#include "probes/async/loop.hpp"

#include <memory>
#include <mutex>

namespace fairway::daemon {

class ZoneVersions {
  public:
    struct Parts {
        Loop& loop;
        const Log& log;
        Controller& controller;
        NewestReport& reports;
        const DnsFront& front;
        Neighbours& neighbours;
        Loader& loader;
        std::function<bool()> replaced; ///< a new process has taken over
        std::function<bool(const ObjectSource&)> is_readable;
    };
    /// `first`: the configuration that is served first.
    ZoneVersions(Parts parts, const Loaded& first);

    void start(); ///< this process is the main one, so it is the one that tells secondaries
    void served(const Loaded& loaded); ///< its zones are answered from now on

    ZoneNumbers numbers() const; ///< for the other name servers
    void received(const std::string& node, const ZoneNumbers& all);
    void observe(policies::Report& report) const; ///< adds the zones in which each node differs

    std::vector<SecondaryVitals> vitals() const; ///< any thread

  private:
    void tell_secondaries();
    void tick();
    void tell_nodes();
    void review_cluster();
    std::map<Name, unsigned> review_sources();
    void review_alarms();
    void follow_decisions();
    void join_cluster();
    void take_versions(const std::map<Name, policies::ZoneVersion>& told);
    policies::ClusterContact contact() const;
    bool is_served_by_peer(const Name& zone, std::uint32_t serial) const;
    bool judge(const Secondaries::Reported& reported);
    void log_transfers();
    using Texts = std::map<std::string, std::string>; ///< by subject
    /// `texts` have the severity of the table.
    void set_alarms(policies::AlarmId id, Texts texts, const Texts& warnings = {});
    Serials::All versions() const { return newest_ ? newest_->all() : Serials::All(); }

    const Parts parts_;
    std::shared_ptr<const Serials> newest_;
    std::shared_ptr<const policies::ZoneDigests> digests_;
    Secondaries secondaries_;
    std::optional<Instant> started_, majority_since_, minority_since_;
    Loop::HandlePtr timer_;

    policies::StandingDecisions decisions_; ///< as the loader has them
    policies::SerialBudget budget_, team_budget_;
    std::set<Name> outdated_; ///< the zones whose offered version lacks a decision
    std::set<Name> decided_;  ///< the zones with a decision that no secondary is known to have
    std::map<std::string, std::map<Name, policies::ZoneVersion>> peer_versions_; ///< by node
    std::vector<std::shared_ptr<dns::TransferLog>> transfer_logs_; ///< that a transfer may still write to
    std::map<Name, std::uint32_t> last_sent_;
    std::map<std::pair<Name, SocketAddress>, Instant> moved_past_;
    struct PeerZones {
        std::shared_ptr<const policies::NodeZones> zones;
        Instant heard; ///< when the node was last reachable
    };
    std::map<std::string, PeerZones> peer_zones_; ///< by node
    std::map<Name, Instant> frozen_;              ///< when each zone was last seen frozen on this node only
    /// When each source of a zone was last seen unreadable.
    std::map<std::pair<Name, ObjectSource>, Instant> unread_;
    policies::ClusterView view_;
    bool loader_has_view_ = false;
    ZoneNumbers told_; ///< what the other nodes have of this one
    policies::DifferenceWatch differences_;
    policies::WithheldWatch withheld_;
    std::map<policies::AlarmId, Texts> alarms_;

    mutable std::mutex mutex_;
    std::vector<SecondaryVitals> vitals_; ///< under the mutex
};

} // namespace fairway::daemon
