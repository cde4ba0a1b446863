// What all nodes of a cluster have to know, kept in their shared store as well (L27): overrides, the places
// of latched services, and which primary is followed. A node that is the first to start again finds
// it there, and a store that has lost its past gets it back.
//
// Nodes tell each other of changes at once, so nothing waits for this. Belongs to the control loop.
#pragma once

#include "daemon/cluster/shared_store.hpp"
#include "policies/engine/engine.hpp"
#include "probes/async/loop.hpp"

#include <map>
#include <memory>
#include <string>

namespace fairway::daemon {

class SharedRecords {
  public:
    /// What has changed is read so often, which also shows whether a majority of the store answers. All of it
    /// is read now and then, because a store that was restored need not look like one.
    static constexpr Duration every = 2s;
    static constexpr unsigned whole_every = 10; ///< rounds

    struct Callbacks {
        std::function<const policies::Engine&()> engine;
        std::function<void(const policies::VoteMessage&)> told;
        std::function<void(const std::string& problem)> answers; ///< it does again, or why it does not
        std::function<void()> restored{};                        ///< it has lost its latest records
    };
    SharedRecords(Loop& loop, SharedStore& store, Callbacks callbacks)
        : loop_(loop), store_(store), callbacks_(std::move(callbacks)) {}

    void start();
    void changed(); ///< a record has changed here or in the store: both are compared soon
    /// Gives the engine what has changed in the store by now. `done` is not called after this object's end.
    void refresh(std::function<void(const std::string& problem)> done);
    /// The store answers, and refuses what is written, as a full one does: it is of no use until it takes a
    /// write.
    void not_written(const std::string& why);

  private:
    void round();
    void come_again(Duration after);
    bool take(const SharedStore::Answer& answer, bool whole); ///< false: the engine has not got it
    void write_news();
    void try_to_write();
    void forget_old_ends(std::vector<SharedStore::Write>& writes) const;
    const SharedStore::Entry* known(const std::string& key) const;

    Loop& loop_;
    SharedStore& store_;
    const Callbacks callbacks_;
    Loop::HandlePtr next_;
    std::map<std::string, SharedStore::Entry> known_; ///< by key: as the store has it
    std::string history_;
    std::uint64_t revision_ = 0;
    unsigned rounds_ = 0;
    bool asked_ = false, wanted_ = false, fails_ = false;
    /// The store may lack a record of this node.
    bool owes_ = false;
    std::string refuses_; ///< why it takes no writes; empty: it does
    std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

} // namespace fairway::daemon
