// This node's part in its cluster: the streams to the other nodes, and who is heard on them. Without a
// cluster it does nothing and holds nothing.
//
// Belongs to the control thread.
#pragma once

#include "daemon/cluster/etcd.hpp"
#include "daemon/cluster/peers.hpp"
#include "daemon/cluster/shared_records.hpp"
#include "daemon/cluster/tls_streams.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <set>

namespace fairway::daemon {

class Neighbours {
  public:
    /// Binds; throws std::runtime_error with what is in the way.
    Neighbours(Loop& loop, client::Client& client, const Cluster& cluster, dns::GivenSockets* given,
               Peers::Callbacks callbacks);

    void start();                           ///< nobody is called or heard before that
    void configure(const Cluster& cluster); ///< of a reload: nodes may have come and gone
    void members(std::span<const policies::Member> all);
    void tell(policies::NodeMessage votes);
    void tell_zones() {
        if (parts_) parts_->peers.tell_zones();
    }
    void tell_incidents(const policies::IncidentNews& news) {
        if (parts_) parts_->peers.tell_incidents(news);
    }
    void tell_outage(const policies::ServiceOutage& outage) {
        if (parts_) parts_->peers.tell_outage(outage);
    }
    void tell_teams() {
        if (parts_) parts_->peers.tell_teams();
    }
    std::map<std::string, TeamReports> team_reports() const {
        return parts_ ? parts_->peers.team_reports() : std::map<std::string, TeamReports>();
    }
    bool hears(std::string_view node) const { return parts_ && parts_->peers.hears(node); }
    void order(NodeIndex n, policies::Command command, Peers::Done done);
    void refresh(std::function<void(const std::string& problem)> done) {
        if (parts_ && parts_->records) parts_->records->refresh(std::move(done));
    }
    void not_written(const std::string& why) {
        if (parts_ && parts_->records) parts_->records->not_written(why);
    }
    SharedStore* store() { return parts_ ? parts_->etcd.get() : nullptr; } ///< null: there is none
    void review(WallTime now); ///< now and then: the end of the certificate, and duplicate names
    std::string addresses() const;
    std::vector<Descriptor> sockets() const;
    void leave(); ///< says goodbye: the last votes count until somebody else speaks for this node

  private:
    struct Parts {
        Parts(Loop& loop, const Cluster& c, const Peers::Callbacks& callbacks)
            : cluster(c), streams(loop, cluster), peers(loop, streams, cluster, callbacks) {}
        const Cluster cluster;
        TlsStreams streams;
        Peers peers;
        std::unique_ptr<Etcd> etcd; ///< null: the cluster has none
        std::optional<SharedRecords> records;
    };
    Peers::Callbacks tracking_alarms(Peers::Callbacks callbacks);
    void disconnect();
    void replace_parts(const Cluster& cluster);
    void review_certificate();
    void review_names();
    void share();
    void start_parts();
    void records(const std::string& problem);
    Loop& loop_;
    client::Client& client_;
    std::set<std::string> raised_; ///< ids of the alarms that are active
    const Peers::Callbacks callbacks_;
    std::unique_ptr<Parts> parts_;
    bool started_ = false;
};

} // namespace fairway::daemon
