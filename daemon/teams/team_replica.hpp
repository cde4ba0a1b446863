// This node's copy of one team's document, and the only way to change it.
//
// Any thread may call any function. Those that are marked as blocking wait for etcd or the disk, and take
// turns; the control thread must not call them. No team waits for another one's turn.
#pragma once

#include "daemon/teams/team_etcd.hpp"
#include "daemon/teams/team_files.hpp"
#include "policies/teams/allowance.hpp"
#include "policies/teams/replication.hpp"

#include <condition_variable>
#include <mutex>

namespace fairway::daemon {

class TeamReplica {
  public:
    using Clock = std::chrono::steady_clock;

    struct Parts {
        TeamEtcd& etcd;
        const TeamFiles& files;
        ControlThread& control;
        /// Called after the copy has changed, in the thread that has changed it. `before` may be null.
        std::function<void(const std::string& team, const TeamDocument* before, const TeamDocument& after)>
            changed;
    };
    TeamReplica(std::string team, const TeamCopy& first, Parts parts);

    struct State {
        TeamDocumentPtr document{}; ///< null: there is no copy
        policies::CopyView view{};
        Clock::time_point adopted_at{};
        bool in_sync = false;  ///< etcd had the same at the last comparison
        bool is_saved = false; ///< the disk has `document`
        bool is_paused = false;
        std::uint64_t answered = 0; ///< the generation that DNS serves
        std::uint64_t saved = 0;    ///< the generation on disk
        std::size_t left_out = 0;   ///< of the generation that DNS serves
        std::string sync_problem{}, disk_problem{};

        std::uint64_t served() const { return std::min(answered, saved); }
    };
    State state() const;
    void set_peers(policies::CopyView view); ///< its `own` is ignored
    void set_answered(std::uint64_t generation, std::size_t left_out);
    void set_out_of_sync(); ///< etcd cannot be read

    /// While it is paused, nothing is written to the disk or to etcd. Blocks until a write to the disk has
    /// ended.
    void pause(bool paused);

    /// Compares the copy with etcd, and updates the older one. Blocks. False: it is another thread's turn.
    bool synchronize();

    /// Gets the newest entries, and returns the next ones, or nullopt to store nothing. It is called again if
    /// another node was first.
    using Edit = std::function<std::optional<TeamEntries>(const TeamEntries&)>;
    struct Written {
        TeamDocumentPtr document{}; ///< the one that was stored, or else that `edit` got; null: see `why`
        std::string why{};
        bool over_allowance = false;
    };
    Written write(const TeamDocument::Origin& origin, const Edit& edit); ///< blocks

    /// Waits until this node and all connected ones serve the generation, but not for long. Returns those
    /// that do; this node has an empty name.
    std::set<std::string> await_served(std::uint64_t generation);

  private:
    TeamEtcd::Stored compare();
    TeamEtcd::Stored compare_with_etcd();
    TeamEtcd::Stored writable_base();
    std::optional<Written> attempt(const TeamEtcd::Stored& base, TeamDocument next,
                                   std::vector<TeamDocumentPtr>& uncertain);
    std::string save(const TeamDocument& document);
    void adopt(const TeamDocumentPtr& document, bool is_saved);
    template<class F> void update(F change);

    const std::string team_;
    const Parts parts_;
    std::timed_mutex turn_; ///< for the next three
    std::uint64_t writer_ = 0;
    TeamStamp last_written_;
    policies::Allowance etcd_bytes_;
    std::mutex disk_; ///< held during a write to the disk
    mutable std::mutex mutex_;
    std::condition_variable updated_;
    State state_; ///< under `mutex_`
};

} // namespace fairway::daemon
