// A whole cluster in a box: several name servers with the real controller and the real protocol, each with
// its own eyes, clock and disk, in one virtual world.
//
//     ClusterStory s{sites(3, {{"shop", weighted}}), {{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}}};
//     s.runs(1min);
//     const auto death = s.kill("east");              // with its name server
//     CHECK(s.left("shop", "east", death) <= 9s);     // on every node that lives
//
// Every story is held to the invariants of cluster_invariants.hpp, and fails at its end if it has broken one.
#pragma once

#include "policies/incidents/incident_tracker.hpp"
#include "tests/sim/cluster_invariants.hpp"
#include "tests/sim/drill.hpp"
#include "tests/sim/etcd.hpp"
#include "tests/sim/net.hpp"

#include <map>
#include <memory>
#include <string>
#include <vector>

namespace fairway::sim {

/// A node and the datacenter that it stands in.
struct Stands {
    std::string node, datacenter;
    bool witness = false, runbook = false;
    std::string keys{}; ///< more of its `node` mapping, each after a comma
};

/// In place of a line of the cluster's mapping: the configurations have no `cluster`.
inline const std::string no_cluster = "no cluster";

/// Reports the problems that nobody has taken by the end of a story. The test program defines it.
void fail_scenario(const std::string& problems);

/// One more line of the cluster's mapping: it has an etcd, with a member in each of the first three places.
inline const std::string with_etcd =
    "etcd: {endpoints: [\"http://10.1.0.9:2379\", \"http://10.2.0.9:2379\", \"http://10.3.0.9:2379\"]}";

/// Likewise for a pair, which also needs `with_references`.
inline const std::string as_pair = "pair: true";

/// The whole configuration of one node. `yaml` and `more` are as in the constructor of ClusterStory.
std::string file_of(const Stands& node, const std::string& yaml, const std::vector<Stands>& nodes,
                    const std::string& more);

class ClusterStory {
  public:
    /// `yaml`: what all nodes have alike, without `cluster`. `more`: one more line of the cluster's mapping.
    ClusterStory(const std::string& yaml, std::vector<Stands> nodes, const std::string& more = "",
                 std::uint64_t seed = 1);
    ~ClusterStory();

    void runs(Duration d);
    /// A benchmark does not pay for the invariants.
    void without_invariants() { invariants_.reset(); }
    /// Whether invariants 4 and 14 apply. They do not to nodes that have several faults at once.
    void compare_answers(bool on) { invariants_->compares_answers = on; }
    /// Leaves empty answers and dead sites (invariants 3 and 5) to a judge that knows which keys allow them.
    void allow_outages() { invariants_->judges_outages = false; }
    /// Takes `cluster:` out of the configurations before the nodes start. A benchmark compares with that.
    void without_cluster();
    void with_cluster() { clustered_ = true; } ///< again, from a node's next reload on
    Moment now() const { return time_.now(); }
    /// As with the real daemon. Otherwise a hook outlives a process that is stopped or killed.
    bool hooks_end_with_process = false;
    /// The nodes are linked by their private addresses, like the databases, instead of their public ones.
    bool nodes_use_vpn = false;
    /// It is called whenever a node publishes an answer.
    std::function<void(const std::string& node, const std::string& service, const std::string& answer)>
        answered;
    /// If it is set when a node starts, the node tracks incidents, and calls it after each step.
    std::function<void(const std::string& node, std::span<const policies::IncidentTracker::Event>)> stepped;
    /// They are called before a node's process starts, for each plan that it publishes, and for each
    /// transition.
    std::function<void(const std::string& node)> starts;
    std::function<void(const std::string& node, const policies::Engine&, ServiceIndex,
                       std::uint64_t generation)>
        published;
    std::function<void(const std::string& node, const policies::Transition&)> happened;

    // ---- what happens; each returns the moment
    Moment kill(const std::string& site); ///< all that is in it, name servers included
    Moment revive(const std::string& site);
    Moment isolate(const std::string& site); ///< it lives, and nobody elsewhere reaches it
    Moment heal(const std::string& site);
    Moment cut(const std::string& a, const std::string& b); ///< the line between two sites
    Moment mend(const std::string& a, const std::string& b);
    Moment cut_streams(); ///< between all nodes, and nothing else
    Moment mend_streams();
    Moment kill_node(const std::string& node); ///< its process
    Moment stop_node(const std::string& node); ///< in order: it says goodbye
    Moment start_node(const std::string& node);
    /// Unlike kill_node(), it closes no connection, and the node's hooks end. start_node() switches it on.
    Moment power_off(const std::string& node);
    /// The node reaches nothing but the targets in its own site.
    Moment cut_off(const std::string& node, bool cut = true);
    /// Between this node and all others, and nothing else.
    Moment cut_streams_of(const std::string& node, bool cut = true);
    /// The process gets no processor for so long, like one in a suspended virtual machine.
    Moment stall_node(const std::string& node, Duration d);
    /// The node holds still for a new process, which fails after `meanwhile`.
    void failed_upgrade(const std::string& node, const std::function<void()>& meanwhile);
    /// `yaml` is as in the constructor.
    Moment reload(const std::string& node, const std::string& yaml);
    /// The same with another list of nodes. Each of them must have been in the constructor or in add_node().
    Moment reload(const std::string& node, const std::string& yaml, std::vector<Stands> nodes);
    /// A machine with an empty disk and its own list of nodes. It is off until start_node().
    void add_node(const std::string& node, const std::string& yaml, std::vector<Stands> nodes);
    /// Configurations may call the site `name` from now on. Answers and hooks are told with its first name.
    void rename(const std::string& site, const std::string& name) { world_->rename(site, name); }
    Moment target(const std::string& name, const Sight& says); ///< to everybody
    Moment target_for(const std::string& node, const std::string& name,
                      const Sight& says);         ///< to one node alone
    Moment target_works(const std::string& name); ///< for everybody again
    Moment target_works_for(const std::string& node, const std::string& name);
    Moment references(const Sight& says);
    void step_clock(const std::string& node, Duration by);
    void lose_disk(const std::string& node); ///< while it does not run

    /// As in Story. Both outlast a reload and a restart.
    void learns(const std::string& node, policies::Learned all);
    void joins(const std::string& node, std::vector<Join> all);
    /// The sources that the node has never synchronized, from its next joins() on.
    std::vector<UnheardSource>& unheard(const std::string& node);
    void push(const std::string& node, const std::string& check, const std::string& site, const Facts& facts);
    void drop_connections(const std::string& target); ///< those of all nodes

    // ---- operators: on one node
    policies::CommandResult command(const std::string& node, decltype(policies::Command::what) what,
                                    bool while_frozen = false);
    policies::CommandResult drain(const std::string& node, const std::string& service,
                                  const std::string& site, bool this_node = false);
    policies::CommandResult undrain(const std::string& node, const std::string& service,
                                    const std::string& site);
    policies::CommandResult failback(const std::string& node, const std::string& service);
    policies::CommandResult lose(const std::string& node, const std::string& site); ///< a drill
    /// Of a switch: from whichever node it is given, it goes to the one that has the switch.
    policies::CommandResult approve(const std::string& node, const std::string& id,
                                    bool without_cluster = false);
    policies::CommandResult failover(const std::string& node, const std::string& service,
                                     const std::string& to);

    World& world() { return *world_; }
    Net& net() { return *net_; }
    Runbook& runbook() { return *runbook_; }
    Eye& eye(const std::string& node);
    Disk& disk(const std::string& node);
    daemon::Controller* controller(const std::string& node) const; ///< null: its process does not run
    Now clock(const std::string& node) const;                      ///< of a node that runs
    SimEtcd& etcd() { return *etcd_; }
    Moment cut_from_etcd(const std::string& node, bool cut = true); ///< this one alone

    // ---- what came of it
    std::string answers(const std::string& node, const std::string& service) const;
    bool equal(const std::string& service) const; ///< all nodes that run answer the same
    /// How long after `since` the last running node ceased to name the site; more than a day: one still does.
    Duration left(const std::string& service, const std::string& site, Moment since) const;
    std::size_t moves(const std::string& service, Moment since) const; ///< of all nodes
    std::size_t count(const std::string& node, Change change, Moment since = {}) const;
    policies::Report report(const std::string& node) const;
    std::string alarm(const std::string& node, const std::string& id) const; ///< its text; empty: none
    std::string journal() const;
    std::vector<std::string> running() const;
    /// When the node's process began; empty: it does not run.
    std::optional<Moment> running_since(const std::string& node) const;
    /// Both run, each lists the other, and the line between them stands.
    bool linked(const std::string& a, const std::string& b) const;
    bool reaches_etcd(const std::string& node) const;
    const Model& model(const std::string& node) const; ///< its own configuration
    const std::vector<Stands>& stands() const { return stands_; }
    /// Returns what has broken an invariant so far. The end of the story does not report it again.
    std::string take_problems();

  private:
    struct Node;
    Node& node(const std::string& name) const;
    Node& add(const std::string& name, const std::string& yaml, std::vector<Stands> listed);
    void configure(Node& n, const std::string& yaml, std::vector<Stands> listed);
    void bind(Node& n);
    void end_process(Node& n);
    std::vector<NodeView> views() const;
    const Service& service(const std::string& label) const;
    bool lives(const Node& n) const;
    bool reaches(NodeIndex from, NodeIndex to) const;

    std::vector<Stands> stands_; ///< by the net's numbers
    Timeline time_;
    ModelPtr model_;
    std::unique_ptr<World> world_;
    std::unique_ptr<Runbook> runbook_;
    std::unique_ptr<Net> net_;
    std::unique_ptr<SimEtcd> etcd_;
    Random random_;
    std::vector<std::unique_ptr<Node>> nodes_;
    std::optional<ClusterInvariants> invariants_;
    std::string problems_, yaml_, more_;
    bool clustered_ = true;
};

} // namespace fairway::sim
