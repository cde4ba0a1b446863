// The controller's steps of the incident tracker: when one is taken, and where its results go.
//
// Belongs to the control thread.
#pragma once

#include "daemon/controller/outlets.hpp"
#include "daemon/store/state_store.hpp"

#include <memory>

namespace fairway::daemon {

class IncidentSteps {
  public:
    /// `records`: the incidents that the previous process left open.
    IncidentSteps(StateStore& store, const Outlets& outlets, const std::vector<std::string>& records,
                  Instant now);

    /// Whether a step could find anything, so that a report is worth its cost. `changes` counts the
    /// transitions and alarms so far. `quiet`: no alarm or override exists.
    bool is_due(std::uint64_t changes, bool quiet, Now now);
    void take(policies::Report& report);

    /// Whether another node is connected, and the cluster of the model in force.
    void connection(const std::string& node, bool heard, const Cluster& cluster, Instant now);
    void cluster(const Cluster& is, Instant now);
    /// Returns whether the next step should be taken at once.
    bool hear(const std::string& node, const policies::IncidentNews& news, Instant now) {
        return tracker_.hear(node, news, now);
    }
    const policies::IncidentTracker& tracker() const { return tracker_; }

  private:
    void store();

    StateStore& store_;
    const Outlets& outlets_;
    policies::IncidentTracker tracker_;
    policies::Membership membership_;
    std::uint64_t changes_ = 0; ///< at the last step
    Instant taken_{};
    std::string told_; ///< to the other nodes
    /// Set if the last write failed. It is shared with the write's callback, which may outlive this object.
    std::shared_ptr<bool> unstored_ = std::make_shared<bool>(false);
};

} // namespace fairway::daemon
