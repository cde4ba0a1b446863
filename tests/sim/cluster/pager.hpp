// The pager of a simulated cluster: each node's ledger of alerts, and an Alertmanager outside all sites.
//
// It groups and deduplicates as Alertmanager does with the shipped configuration (dispatch.aggrGroup and
// notify.DedupStage). tests/integration/cluster/cluster_pages.py has the real one.
#pragma once

#include "daemon/alerts/alarm_ledger.hpp"
#include "tests/sim/cluster.hpp"

#include <set>

namespace fairway::sim {

class Pager {
  public:
    /// Construct it before the story runs.
    explicit Pager(ClusterStory& story);
    ~Pager() { story_.stepped = nullptr; }
    Pager(const Pager&) = delete;
    Pager& operator=(const Pager&) = delete;

    /// Runs the story, and the senders with it.
    void runs(Duration time);
    /// The node reaches no Alertmanager.
    std::set<std::string> cut_off;

    struct Notification {
        Moment at;
        std::string state, summary, description, command;
    };
    const std::vector<Notification>& notifications() const { return notifications_; }
    /// The notifications since the last call: "critical site-east, update site-east, resolved site-east".
    std::string take();
    /// The same with their times and texts, and the events of the incidents, since the start.
    std::string log() const { return log_; }
    const std::string& last_description() const { return description_; }
    /// The incidents that have ended on the node, each with its times and services.
    const std::string& history(const std::string& node) { return histories_[node]; }

  private:
    using Labels = daemon::Alert::Fields;
    struct Sender {
        Moment started;
        daemon::AlarmLedger ledger;
        Moment due{}, steady_from{};
    };
    struct Stored {
        Moment ends;
        std::string summary, description, command;
    };
    struct Group {
        Moment flush;
        std::map<Labels, Stored> alerts{};
    };
    struct Notified {
        std::set<Labels> firing, resolved;
    };
    void send(const std::string& node);
    void receive(const std::string& body, WallTime sent);
    void flush(const std::string& key, Group& group);
    void note(const std::string& line);

    ClusterStory& story_;
    std::map<std::string, Sender> senders_;
    std::map<std::string, Group> groups_;
    std::map<std::string, Notified> notified_;
    std::map<std::string, std::string> histories_;
    std::vector<Notification> notifications_;
    std::string messages_, log_, description_;
};

} // namespace fairway::sim
