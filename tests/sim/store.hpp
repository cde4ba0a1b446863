// A disk that outlives the daemon, and the simulated state store that writes to it.
#pragma once

#include "daemon/store/state_store.hpp"
#include "tests/sim/timeline.hpp"

#include <deque>
#include <map>
#include <utility>

namespace fairway::policies {
class Engine;
}

namespace fairway::sim {

/// What is on disk. Belongs to the story.
class Disk {
  public:
    Duration latency = 2ms; ///< an fsync of a decent disk
    std::string failure;    ///< not empty: every write ends with it
    bool hangs = false;     ///< writes do not end before this does
    bool behind = false;    ///< a write has failed, and the state has not been written again since
    std::vector<std::string> incidents; ///< as in StateWrite

    void apply(daemon::StateWrite write);
    policies::Restored restored() const;
    void lose() {
        services_.clear(), members_.clear(), learned_.clear(), overrides_.clear(), aliases_.clear(), rest_ = {};
        incidents.clear();
    } ///< a new disk: the next start is a first start
    std::uint64_t writes() const { return writes_; }

  private:
    // As state.db has them, so that every story holds the format.
    std::map<std::string, std::string> services_, members_, learned_;
    std::vector<std::string> overrides_, aliases_;
    policies::Restored rest_; ///< alive, generation
    std::uint64_t writes_ = 0;
};

/// Writes in order, each after the disk's latency; what had not ended when the process died is lost.
class SimStore : public daemon::StateStore {
  public:
    SimStore(SimLoop& loop, Disk& disk) : loop_(loop), disk_(disk) {}
    void write(daemon::StateWrite write, Done done) override;
    bool has_unwritten() const { return !waiting_.empty(); }
    /// From now on each write checks that no record of this engine has changed without being written.
    void audit(const policies::Engine& engine, std::function<void(const std::string&)> problem);

  private:
    void end_first();
    void check_records(const daemon::StateWrite& write);

    SimLoop& loop_;
    Disk& disk_;
    std::deque<std::pair<daemon::StateWrite, Done>> waiting_; ///< the first is under way
    Loop::HandlePtr timer_;
    const policies::Engine* engine_ = nullptr;
    std::function<void(const std::string&)> problem_;
    struct Written {
        std::shared_ptr<const policies::StoredService> record;
        Now at; ///< The record has converted its times by these clocks, which drift apart.
    };
    std::map<std::string, Written> written_;
};

} // namespace fairway::sim
