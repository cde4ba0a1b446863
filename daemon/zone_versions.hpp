// Keeps secondaries up to date. It gives the loader the standing decisions and the serials that others
// report, announces each new version to the cluster and the secondaries, and raises the alarms about them.
//
// Belongs to the control thread, except where a function says otherwise.
#pragma once

#include "daemon/cluster/neighbours.hpp"
#include "daemon/controller.hpp"
#include "daemon/dns_front.hpp"
#include "daemon/loader.hpp"
#include "daemon/log/log.hpp"
#include "daemon/report/newest_report.hpp"
#include "daemon/secondaries.hpp"
#include "policies/incidents/alarms.hpp"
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
    };
    /// `first`: of the configuration that is served first.
    ZoneVersions(Parts parts, std::shared_ptr<const Serials> first);

    void start(); ///< this process is the main one, so it is the one that tells secondaries
    /// The zones are answered with these numbers.
    void served(std::shared_ptr<const Serials> newest);

    ZoneNumbers numbers() const; ///< for the other name servers
    void received(const std::string& node, const ZoneNumbers& all);

    std::vector<SecondaryVitals> vitals() const; ///< any thread

  private:
    void tell_secondaries();
    void tick();
    void follow_decisions();
    void join_cluster();
    void take_versions(const std::map<Name, policies::ZoneVersion>& told);
    bool has_majority() const;
    bool is_served_by_peer(const Name& zone, std::uint32_t serial) const;
    bool judge(const Secondaries::Reported& reported);
    void log_transfers();
    std::map<std::string, std::string> withheld_texts();
    void set_alarms(policies::AlarmId id, std::map<std::string, std::string> texts); ///< by subject
    Serials::All versions() const { return newest_ ? newest_->all() : Serials::All(); }

    const Parts parts_;
    std::shared_ptr<const Serials> newest_;
    Secondaries secondaries_;
    std::optional<Instant> started_, majority_since_;
    Loop::HandlePtr timer_;

    policies::StandingDecisions decisions_; ///< as the loader has them
    policies::SerialBudget budget_;
    std::set<Name> outdated_; ///< the zones whose offered version lacks a decision
    std::map<std::string, std::map<Name, policies::ZoneVersion>> peer_versions_; ///< by node
    std::vector<std::shared_ptr<dns::TransferLog>> transfer_logs_; ///< that a transfer may still write to
    std::map<Name, std::uint32_t> last_sent_;
    std::map<std::pair<Name, SocketAddress>, Instant> moved_past_;
    std::map<Name, Instant> withheld_since_;
    std::map<policies::AlarmId, std::map<std::string, std::string>> alarms_;

    mutable std::mutex mutex_;
    std::vector<SecondaryVitals> vitals_; ///< under the mutex
};

} // namespace fairway::daemon
