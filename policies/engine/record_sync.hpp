// Collects the shared records (policies/records.hpp) of this node, and passes those of other nodes and of
// etcd to their owners (L27). Latches and frozen answers are in the states of the services, so it merges them
// itself.
#pragma once

#include "policies/engine/part.hpp"
#include "policies/service/service.hpp"

namespace fairway::policies {

class RecordSync : public Part {
  public:
    // frozen.cpp
    void share_frozen(ServiceState& s, Effects& out);
    void thaw_for(const Override& o, Now now);
    bool frozen_here(ServiceIndex s, Now now) const;
    void thaw_once(ServiceIndex moved, EndpointIndex to);

    // record_sync.cpp
    /// All records that this node has.
    RecordSet all_records() const;
    /// `from` is this node if the records come from etcd. `whole`: the sender has no others.
    void take_records(NodeIndex from, const RecordSet& records, bool whole, Effects& out, Now now);
    void join_cluster(Effects& out, Now now);
    /// Completes take_records(), after the switches of the same message have been taken.
    void take_progress(const RecordSet& records, Now now);

  private:
    // frozen.cpp
    /// Empty: there is nothing to share.
    std::string freeze_tag(const ServiceState& s) const;
    SharedDocument frozen_document(const ServiceState& s, std::string tag) const;
    void take_frozen(ServiceIndex index, const SharedDocument& document, Now now);

    // latches.cpp
    void add_latches(RecordSet& all) const;
    void take_latches(NodeIndex from, std::span<const SharedLatch> latches, Effects& out, Now now);
    void take_latch(NodeIndex from, const SharedLatch& latch, Effects& out, Now now);
    void take_agreed_place(ServiceState& s, const SharedLatch& latch, Effects& out, Now now);
    void take_provisional_place(NodeIndex from, ServiceState& s, const SharedLatch& latch, Effects& out,
                                Now now);
    void follow_latch(ServiceState& s, EndpointIndex to, Now now);
};

} // namespace fairway::policies
