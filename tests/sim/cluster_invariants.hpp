// What must hold of a cluster at every moment, whatever happens to it. ClusterStory checks it in every story.
//
// The numbers are those of "What the simulator checks" in docs/internals/rules.md. Invariant 1 needs a world
// with a single fault, and 10 to 12 compare two worlds, so tests/sim/swarm has these four.
#pragma once

#include "tests/sim/story.hpp"

#include <bitset>
#include <map>
#include <set>
#include <span>

namespace fairway::sim {

/// What the invariants may know of one name server at one moment.
struct NodeView {
    const std::string &name, &yaml;
    const std::map<std::string, Answers>& answers;
    const std::vector<Entry>& journal;
    int lost_disks = 0;
    Moment awake_since{};
    /// It is null while the process is gone or stands still. The fields below are empty then.
    const daemon::Controller* controller = nullptr;
    Now clock{};
    Moment wrote_to_etcd{};
    /// By the story's numbers of the nodes. It includes the node itself, and nobody whose line has just been
    /// cut.
    std::bitset<fairway::Cluster::most_nodes> hears{};
};

class ClusterInvariants {
  public:
    static constexpr Duration every = 1s;
    using Nodes = std::span<const NodeView>;

    ClusterInvariants(const Timeline& time, World& world, const Runbook& runbook)
        : time_(time), world_(world), runbook_(runbook) {}

    void check(Nodes nodes);
    void hook_begins(Nodes nodes, NodeIndex on, const Service& service, const policies::HookRequest& request);
    /// Notes which overrides an operator has just set or ended on this node.
    void commanded(const NodeView& node, std::span<const policies::Override> before);
    /// Nodes that are cut off in different ways or at different times keep different answers.
    bool compares_answers = true;
    bool judges_outages = true;
    std::string take_problems() { return std::exchange(problems_, {}); }

  private:
    /// What a node has shown since it got its present disk.
    struct Past {
        int lost_disks = 0;
        std::size_t entries = 0;
        std::optional<Moment> cut_off{};
        /// Each service has the term and the epoch that it follows.
        std::map<std::string, std::pair<std::uint64_t, std::uint64_t>> followed{};
        std::set<std::string> overrides{}, ended{};
        /// This is when it last did not hear each other node.
        std::map<std::size_t, Moment> not_heard{};
        Moment last_apart = std::chrono::hours(-1); ///< when it last heard no other node
        std::string taken_down{};                   ///< a target, while it was cut off
    };
    struct Instance {
        std::string id;
        Moment ends{};
    };

    void check_journal(const NodeView& node, Past& past);
    void check_terms(const NodeView& node, Past& past);
    void check_overrides(const NodeView& node, Past& past);
    void check_answers(const NodeView& node, Nodes nodes);
    void check_equal(const NodeView& a, const NodeView& b);
    /// The invariant is broken if every check finds this for longer than `allowed`.
    void must_end(int invariant, Duration allowed, const std::string& what);
    void broken(int invariant, const std::string& what);

    const Timeline& time_;
    World& world_;
    const Runbook& runbook_;
    std::map<std::string, Past> pasts_;
    std::map<std::string, Instance> instances_;
    /// These are the findings of must_end() at the last check and at this one, each with its begin.
    std::map<std::string, Moment> found_before_, found_;
    std::set<int> broken_;
    std::string problems_;
};

} // namespace fairway::sim
