// The operator's runbook in the simulated world: programs that take time, fail or hang, and do what they say.
//
// Unless the story says otherwise, fence switches the old site's servers off for good, promote promotes the
// standby of the new site that has received most, failback is an ordinary switchover, and rejoin makes a
// standby of what was fenced. Programs go on when the daemon that started them dies; only their answer is
// then heard by nobody. With `verifies` they do what the shipped hooks do.
#pragma once

#include "daemon/hooks/runner.hpp"
#include "tests/sim/world.hpp"

#include <map>
#include <vector>

namespace fairway::sim {

/// How one step's program behaves.
struct Program {
    Duration takes = 1s;
    std::string failure;         ///< not empty: it ends with this instead of doing anything
    std::string warning;         ///< printed when it succeeds
    std::string cannot_fence;    ///< likewise, by a preflight
    std::string cannot_fence_on; ///< the only node that prints it; empty: all
    std::string fails_on{};      ///< `failure` applies to this node alone; empty: to all
    std::optional<policies::LostWrites> lost_writes{}; ///< reported by a rejoin
    bool hangs = false;                                ///< until it is killed at its timeout
    bool gets_lost = false;  ///< it does its work, and the process that runs it dies before it reports
    bool lies = false;       ///< it reports success and does nothing
    bool fails_late = false; ///< It does its work, and then ends with `failure`.
};

/// The surroundings of a fence that acts as the shipped one does (docs/hooks.md).
struct ShippedFence {
    Duration connect_timeout = 5s; ///< of one attempt to log in
    Duration power_off_takes = 1s; ///< from the order until the machine is off
    bool shares_uplink = false;    ///< the power switch is behind the uplink of its site
};

/// The name server that runs a program.
struct Origin {
    std::string node;
    std::function<bool(const std::string& site)> reaches; ///< null: all sites
};

/// One run of a program, for asserts.
struct Run {
    Moment begun{};
    Hook::Step step{};
    std::string service, id, from, to, reason;
    std::uint64_t token = 0;
    std::optional<Duration> lag;
    std::optional<Moment> ended;
    bool ok = false;
    bool no_loss = false, superseded = false;
    std::string node;
    bool interrupted = false;     ///< it ended with its node
    bool cuts_power = false;      ///< a fence that has used the power switch
    bool took_effect = false;     ///< It has done its work, whatever it has reported.
    bool stopped_primary = false; ///< a shipped fence has logged in, and has stopped a running primary
    bool delivered = false;       ///< and the standby in the target has its final position
};

/// What a promotion by a hook did to the data, as the world knows it.
struct Promotion {
    Run run;
    const Database* old_primary = nullptr; ///< null: the site that was left never had one
    const Database* promoted = nullptr;
    Duration lost{}; ///< for so long the old primary acknowledged writes that the new one lacks
    bool old_primary_writes = false;  ///< at that moment
    bool standby_passed_over = false; ///< a running standby in a reachable site had more
};

/// The programs, and what they have done. Belongs to the story.
class Runbook {
  public:
    Runbook(Timeline& timeline, World& world) : time_(timeline), world_(world) {}

    std::map<Hook::Step, Program> programs;
    /// The fence stops a reachable primary cleanly and for good; promote refuses a loss where none is
    /// allowed.
    bool verifies = false;
    /// As the shipped hooks, they know only the first server of each site. `preflight` may report it.
    bool one_server = false, reports_server = false;
    /// Set: a fence that does not reach the old primary switches its machine off, if this switch works.
    std::optional<bool> power_switch;
    /// Set: the fence of a failover retries its login until its timeout, beside the power switch.
    std::optional<ShippedFence> shipped_fence;
    bool knows_shard = true; ///< they also act on a service's second database
    const std::vector<Promotion>& promotions() const { return promotions_; }
    const std::vector<Run>& runs() const { return runs_; }
    std::string text(Moment since = {}) const; ///< "fence east, promote west"
    /// Of what a cluster with shared records must never do: two programs at work at once, or a token that
    /// does not grow. Empty: neither.
    std::string collisions() const;

    void start(const Hook& hook, const Service& service, const policies::HookRequest& request,
               std::function<void(policies::HookResult)> told, Origin origin = {});
    /// Ends the node's programs now. `takes_effect`: they had already given their command to the database.
    void interrupt(const std::string& node, bool takes_effect);
    /// They are called when a program has begun, and when it has ended.
    std::function<void(const Run&)> begun, ended;
    /// It is called when a machine loses its power, which may be after the end of the fence.
    std::function<void()> switched_off;
    std::map<std::string, daemon::HookRunner::Progress>
        progress; ///< by node: receives what its programs report

  private:
    struct Job {
        Service service;
        Program program;
        Origin origin;
        std::function<void(policies::HookResult)> told;
        std::optional<Moment> logged_in{}; ///< the current attempt of a shipped fence
        bool is_off = false;               ///< its order has been carried out
    };
    // shipped_fence.cpp
    bool is_shipped_fence(const Job& job, const Run& run) const;
    void drive_fence(std::size_t which);
    bool reaches_power_switch(const Job& job, const Run& run) const;
    void order_power_off(std::size_t which);
    void note_final_position(const Service& service, Run& run);
    std::vector<Database*> servers_in(const Service& service, const std::string& site);

    void finish(std::size_t which, std::string wrong);
    std::string unreached(const Job& job, const Run& run) const;
    std::string carry_out(const Service& service, const Run& run); ///< what went wrong, or nothing
    std::string act_on(Cluster& cluster, const Run& run);
    std::vector<std::string> servers_to_promote(const Service& service, const Run& run);
    std::string promote(Cluster& cluster, const Run& run);
    std::string fence(Cluster& cluster, const Run& run);
    std::string unfence(Cluster& cluster, const Run& run);
    bool reaches(const std::string& site) const;
    void step_down(Cluster& cluster, const std::string& site);

    Timeline& time_;
    World& world_;
    std::vector<Run> runs_;
    std::map<std::size_t, Job> jobs_; ///< of the runs that have not ended
    std::vector<Promotion> promotions_;
};

std::string_view to_string(Hook::Step step);

/// The daemon's end of it: hears how a program ended while its process lives.
class SimHooks : public daemon::HookRunner {
  public:
    explicit SimHooks(Runbook& runbook, Origin origin = {}) : runbook_(runbook), origin_(std::move(origin)) {}
    void run(const Hook& hook, const Service& service, const policies::HookRequest& request,
             Done done) override;
    void on_progress(const Progress& progress) override { runbook_.progress[origin_.node] = progress; }
    /// It is called for each program that this process has started.
    std::function<void(const Service&, const policies::HookRequest&)> begins;

  private:
    Runbook& runbook_;
    const Origin origin_;
    std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

} // namespace fairway::sim
