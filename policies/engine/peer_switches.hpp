// Owns the copies of the switches and rejoins that other nodes have, and shares this node's (L28).
#pragma once

#include "policies/engine/part.hpp"
#include "policies/engine/renamed.hpp"
#include "policies/service/service.hpp"

#include <map>

namespace fairway::policies {

class PeerSwitches : public Part {
  public:
    const PeerOperations& operations() const { return operations_; }

    // switch_records.cpp
    SharedDocument ends_document(const ServiceState& s) const;
    void take_ends(ServiceIndex index, const SharedDocument& document, Effects& out, Now now);
    std::optional<SharedDocument> progress_document(const ServiceState& s) const;
    void take_step(ServiceIndex index, const SharedDocument& document, Now now);

    // switches.cpp
    /// Runs after each turn.
    void share_switch(ServiceIndex index, Effects& out, Now now);
    void tell_holds(NodeMessage& all, Now now) const;
    /// An endpoint flaps on another node.
    void take_hold(const SharedHold& hold, Now now);
    void take_switches(NodeIndex from, const NodeMessage& message, Now now);
    void tell_switches(NodeMessage& all, Now now) const;
    void report_switches(Report& r, Now now) const;
    /// The heir takes the copies of a removed service's operations.
    void pass_copies(const std::string& removed_title, ServiceIndex heir);
    void renumber_nodes(const Cluster& before, const Cluster& after, Now now);
    void rename_copies(const Renamed& names);
    void follow_clock(std::chrono::milliseconds step);
    void clear();

  private:
    // switch_records.cpp
    void share_ends(ServiceState& s, Effects& out);
    void share_progress(const ServiceState& s, Effects& out);

    // switches.cpp
    void take_rejoin(NodeIndex from, const std::string& service, std::optional<Rejoin> is,
                     WallTime::duration ahead);
    void adapt_copy(Switch& w, ServiceIndex holder) const;
    std::string local_title(const std::string& title, const std::string& switch_id);
    /// Drops those under other titles.
    void drop_earlier_copies(NodeIndex from, const std::string& title);

    PeerOperations operations_;
    /// During a rollout, another node may have an operation under a title that this node has not.
    std::map<std::string, std::string> local_titles_;
};

} // namespace fairway::policies
