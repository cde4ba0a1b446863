// The documents of the teams in etcd.
//
// It has its own connections, so that no write of a team makes the lock of a hook wait. configure() belongs
// to the control thread. The other functions block, and may be called in any other thread.
#pragma once

#include "config/team.hpp"
#include "daemon/base/control_thread.hpp"
#include "daemon/cluster/etcd.hpp"

#include <atomic>

namespace fairway::daemon {

class TeamEtcd {
  public:
    TeamEtcd(Loop& loop, ControlThread& control, client::Client& client)
        : loop_(loop), control_(control), client_(client) {}

    void configure(const Cluster& cluster);
    bool is_used() const { return is_used_; }

    /// What etcd has of one team.
    struct Stored {
        std::string problem{}; ///< not empty: nothing is known
        TeamVersion version{};
        std::uint64_t revision = 0; ///< of etcd, at the last change; 0: it has nothing
        TeamDocumentPtr document{}; ///< only from read_document()
    };
    Stored read_version(const std::string& team);
    Stored read_document(const std::string& team);
    /// Of all teams that etcd has; nullopt if it cannot be read.
    std::optional<std::map<std::string, TeamStamp>> read_stamps();

    struct Outcome {
        bool written = false;
        std::string problem{}; ///< not empty: it is unknown whether the write has been carried out
        std::size_t bytes = 0;
    };
    /// Replaces what etcd had at `revision` in one transaction. `base` is that document; null: it is not
    /// known.
    Outcome write(const std::string& team, std::uint64_t revision, const TeamDocument* base,
                  const TeamDocument& next);

  private:
    SharedStore::Answer call(std::function<void(Etcd&, SharedStore::Done)> request);
    SharedStore::Answer read(std::string prefix);

    Loop& loop_;
    ControlThread& control_;
    client::Client& client_;
    std::atomic<bool> is_used_ = false;
    std::pair<EtcdAccess, std::string> settings_; ///< with the name of the cluster
    std::unique_ptr<Etcd> etcd_;
};

} // namespace fairway::daemon
