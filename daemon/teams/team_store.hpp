// The copies of all teams: it follows etcd and the other nodes, gives the loader what to serve, and raises
// the alarms. Without `teams` it has no timer, thread or connection.
//
// Belongs to the control thread, except where a function says otherwise.
#pragma once

#include "config/load/teams/overlay.hpp"
#include "daemon/base/work_queue.hpp"
#include "daemon/cluster/neighbours.hpp"
#include "daemon/controller/own_alarms.hpp"
#include "daemon/controller/recorder.hpp"
#include "daemon/lifecycle/loader.hpp"
#include "daemon/teams/team_replica.hpp"
#include "policies/teams/dead_addresses.hpp"

namespace fairway::daemon {

class TeamStore {
  public:
    struct Parts {
        Loop& loop;
        ControlThread& control;
        client::Client& client;
        Controller& controller;
        Neighbours& neighbours;
        Loader& loader;
        OwnAlarms& alarms;
        Recorder& recorder;
        NewestReport& reports;
    };
    TeamStore(Parts parts, const std::filesystem::path& state_directory);

    void served(const Loaded& loaded);    ///< after each change of the model, and for the first one
    void refused(const std::string& why); ///< the loader cannot serve the copies; empty: it does
    void start();                         ///< once no other process uses the state directory
    void review();                        ///< after a report of another node
    TeamReports reports() const { return reports_; }
    void observe(policies::Report& report) const;

    /// For the time of an upgrade, in which the new process reads the files. Any thread but control.
    void pause(bool paused);

    /// What requests need. Immutable; any thread.
    struct Snapshot {
        std::shared_ptr<const load::ServedTeams> served{}; ///< null: there are no teams
        std::map<std::string, std::shared_ptr<TeamReplica>> replicas{};
        std::string node{};
        std::vector<std::string> other_nodes{};
    };
    std::shared_ptr<const Snapshot> snapshot() const;

    /// A line for each team whose copy readiness waits for. Any thread.
    std::string awaited() const;

  private:
    struct Standing {
        TeamStanding is = TeamStanding::current;
        bool is_new = false;              ///< a reload has added the team
        std::optional<Instant> doubted{}; ///< since when it has not been found current
    };

    void tick();
    void publish(TeamCopies copies);
    void request_poll();
    void poll();
    void clean_up();
    policies::CopyView view_of(const std::string& team,
                               const std::map<std::string, TeamReports>& peers) const;
    TeamStanding review_standing(const std::string& team, const TeamReplica::State& state);
    void review_alarms();

    const Parts parts_;
    const TeamFiles files_;
    TeamEtcd etcd_;
    std::map<std::string, Standing> standings_;
    TeamCopies published_;
    std::optional<Instant> published_at_; ///< unset: the loader has served them
    Instant next_publication_{};
    TeamReports reports_;
    std::optional<Instant> started_;
    Instant connecting_since_{};
    Cluster cluster_;
    std::string refusal_;
    std::vector<std::string> diverged_;
    policies::DeadAddresses dead_addresses_;
    unsigned ticks_ = 0;
    Loop::HandlePtr timer_, publisher_;
    std::atomic<bool> paused_ = false, poll_waits_ = false;
    mutable std::mutex mutex_;
    std::shared_ptr<const Snapshot> snapshot_ = std::make_shared<const Snapshot>(); ///< under the mutex
    std::optional<WorkQueue> queue_;
};

} // namespace fairway::daemon
