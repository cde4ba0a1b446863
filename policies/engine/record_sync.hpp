// Keeps the shared records (policies/records.hpp) of one node in step with its cluster (L27): it publishes
// local changes, and merges the records of other nodes and of etcd into the engine's state.
//
// An object lives for a part of one engine step, during which the model does not change. Private to
// policies/engine.
#pragma once

#include "policies/engine/state.hpp"

namespace fairway::policies {

/// Override::ended_by of a drill that has not run its course.
inline const std::string ended_by_failure = "a real failure";

class RecordSync {
    using State = Engine::State;

  public:
    RecordSync(State& engine, Effects& out, Now now) : engine_(engine), out_(out), now_(now) {}

    /// All records that the node has.
    static RecordSet all(const State& engine);

    /// `from` is this node if the records come from etcd. `whole`: the sender has no others.
    void take(NodeIndex from, const RecordSet& records, bool whole);
    /// Completes take(), after the switches of the same message have been taken.
    void take_progress(const RecordSet& records) {
        take_documents(records, "progress/", &RecordSync::take_step);
    }

    void join_cluster();                             ///< after a start or a reload
    void share(Override& o, const SetOverride& set); ///< it is set on this node
    void share_step(const Override& o);              ///< its shift has advanced
    /// The override ends on this node. `who`: the operator who ends it, and knows of the freezes in force.
    void share_end(const Override& o, const std::optional<std::string>& who = {});
    void share_claim(ServiceState& s); ///< an operator has accepted the primary on this node
    void share_ends(ServiceState& s);
    void share_progress(const ServiceState& s);
    void share_frozen(ServiceState& s);
    void review_rests();
    void review_claims();

  private:
    using TakeDocument = void (RecordSync::*)(ServiceIndex, const SharedDocument&);
    void take_early_uses(NodeIndex from, const RecordSet& records, bool whole);
    void take_documents(const RecordSet& records, std::string_view prefix, TakeDocument take_one);
    ServiceContext context(ServiceIndex s) const { return engine_.context(s, now_); }

    // ---- shared_overrides.cpp
    static void add_overrides(const State& engine, RecordSet& all);
    void take_overrides(std::span<const Override> theirs, bool whole);
    bool take_override(const Override& o, bool whole);
    void discard(const Override& o, const Override::Weights& in_favor_of);
    bool loses_to_reset(const Override& o) const;
    bool loses_to_failure(const Override& o) const;
    bool drop_unsure(std::span<const Override> theirs);
    bool frozen_here(ServiceIndex s) const;
    void thaw_for(const Override& o);
    void thaw_once(ServiceIndex moved, EndpointIndex to);

    // ---- latches.cpp
    static void add_latches(const State& engine, RecordSet& all);
    void take_latches(NodeIndex from, std::span<const SharedLatch> latches);
    void take_latch(NodeIndex from, const SharedLatch& latch);
    void take_agreed_place(ServiceState& s, const SharedLatch& latch);
    void take_provisional_place(NodeIndex from, ServiceState& s, const SharedLatch& latch);
    void follow_latch(ServiceState& s, EndpointIndex to);

    // ---- claims.cpp
    void take_claim(SharedClaim claim);
    void follow_told(ServiceState& s, const SharedClaim& claim);

    // ---- switch_records.cpp
    static SharedDocument ends_document(const ServiceState& s, const Model& model);
    static std::optional<SharedDocument> progress_document(const ServiceState& s, const Model& model);
    void take_ends(ServiceIndex index, const SharedDocument& document);
    void take_step(ServiceIndex index, const SharedDocument& document);

    // ---- frozen.cpp
    static std::string freeze_tag(const State& engine, const ServiceState& s); ///< empty: nothing to share
    static SharedDocument frozen_document(const ServiceState& s, const Model& model, std::string tag);
    void take_frozen(ServiceIndex index, const SharedDocument& document);

    // ---- renamed.cpp
    static SharedDocument layout_document(const State& engine);
    void take_layout(const SharedDocument& document);

    State& engine_;
    Effects& out_;
    const Now now_;
    const Model& model_ = *engine_.model;
    Assembly& votes_ = engine_.votes;
    std::vector<Override>& overrides_ = engine_.overrides;
    RecordSet& outgoing_ = out_.message.records;
};

} // namespace fairway::policies
