// What all nodes of a cluster have to know, kept in their shared store as well (L27): overrides, the places
// of latched services, and which primary is followed. A node that is the first to start again finds
// it there, and a store that has lost its past gets it back.
//
// Nodes tell each other of changes at once, so nothing waits for this. Belongs to the control loop.
#pragma once

#include "daemon/cluster/follower.hpp"
#include "policies/engine/engine.hpp"

#include <memory>
#include <string>

namespace fairway::daemon {

class SharedRecords {
  public:
    struct Callbacks {
        std::function<const policies::Engine&()> engine;
        std::function<void(const policies::RecordSet&)> told;
        std::function<void(const std::string& problem)> answers; ///< it does again, or why it does not
        std::function<void()> restored{};                        ///< it has lost its latest records
        std::function<void(const SharedStore::Failing&)>
            members{}; ///< after each check: those that keep failing
        /// Receives all locks of the runbook after each poll.
        std::function<void(const std::map<std::string, SharedStore::Entry>&)> locks{};
    };
    SharedRecords(Loop& loop, SharedStore& store, Callbacks callbacks);

    void start();
    void changed(); ///< a record has changed here or in the store: both are compared soon
    /// Gives the engine what has changed in the store by now. `done` is not called after this object's end.
    void refresh(std::function<void(const std::string& problem)> done) { follower_.refresh(std::move(done)); }
    /// The store answers, and refuses what is written, as a full one does: it is of no use until it takes a
    /// write.
    void not_written(const std::string& why);

  private:
    void take(const Follower::Update& update);
    void write_news();
    void try_to_write();
    void check_members();
    void forget_old_ends(std::vector<SharedStore::Write>& writes) const;
    void forget_removed_services(std::vector<SharedStore::Write>& writes) const;

    Loop& loop_;
    SharedStore& store_;
    const Callbacks callbacks_;
    Follower follower_, locks_;
    bool fails_ = false;
    /// The store may lack a record of this node.
    bool owes_ = false;
    std::string refuses_; ///< why it takes no writes; empty: it does
    Instant trial_due_{};
    bool trial_failed_ = false;                ///< the latest trial write
    std::map<std::string, unsigned> failures_; ///< by endpoint: checks that it has failed in a row
    Loop::HandlePtr check_timer_;
    std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

} // namespace fairway::daemon
