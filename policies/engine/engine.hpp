// The engine: the whole decision as one value that is stepped. Pure: events and time in, effects out.
//
// It owns no thread, clock, socket or file. daemon/controller feeds it and carries its effects out; the
// simulation drives the same controller in virtual time. Everything it says is in the Effects it returns.
// Every function that returns them takes the same step (policies/engine/step.cpp).
#pragma once

#include "config/model.hpp"
#include "policies/answer_plan.hpp"
#include "policies/command.hpp"
#include "policies/effects.hpp"
#include "policies/health/binding.hpp"
#include "policies/majority_risk.hpp"
#include "policies/observation.hpp"
#include "policies/report/report.hpp"
#include "policies/zones/standing.hpp"
#include "policies/transition.hpp"

#include <memory>
#include <span>
#include <vector>

namespace fairway::policies {

/// A member and how to look at it: what the prober is told.
struct Member {
    MemberId id;
    ProbeSpec spec;
};

struct ClientView;

class Engine {
  public:
    /// Starts deciding: with what was restored where it is young enough, else from nothing (L20).
    Engine(ModelPtr model, const Restored& restored, Now now);
    ~Engine();
    Engine(Engine&&) noexcept;
    Engine& operator=(Engine&&) noexcept;
    Engine copy() const; ///< to be asked what it would do: it shares nothing that changes with this one

    /// The first effects: plans for every service, whatever they are. Call once, before anything else.
    /// `accepted`: the configuration is the intended one, so the state of what it lacks is deleted.
    Effects start(Now now, bool accepted = true);

    Effects observe(std::span<const Observation> batch, Now now);
    Effects resolved(std::span<const NameObservation> seen, Now now); ///< of names()
    Effects tick(Now now);                                            ///< call at next_due() or later
    Effects hand_over(Now now) const; ///< the records that are stored only for an upgrade
    Effects hook_ended(const HookResult& result, Now now);
    Effects hook_reported(const HookProgress& progress, Now now);
    Effects reload(BoundModel next, Now now); ///< what did not change keeps its history
    /// The same configuration with other joined services or other clients. Unlike reload(), it leaves drills,
    /// timers and the services that it does not concern as they are.
    Effects update(BoundModel next, Now now);
    /// Whether what is decided can be stored. As long as it cannot, no switch starts by itself (L17).
    Effects store(bool writes, Now now);
    /// Whether the state directory has less than `least_free_space`. That withdraws readiness, and stops no switch.
    Effects space(bool is_short, Now now);
    /// Notes which services are not ready for an automatic failover. It visits all, so call it at an interval.
    void review_readiness(Now now);

    // ---- in a cluster (L22 to L26); Effects::message is what the others are to be told
    Effects told(NodeIndex from, const NodeMessage& message, Now now);
    /// `first` has the messages of a new connection. They apply in the step in which its votes begin to count.
    Effects peer(NodeIndex node, const PeerState& is, Now now, std::span<const NodeMessage> first = {});
    NodeMessage full_message(Now now) const; ///< all that this node says, for who has just come
    RecordSet records() const;               ///< of it what the shared store keeps (L27)
    Effects records_answer(bool answers, Now now); ///< the shared store, to this node
    bool records_answer() const;
    /// The members of etcd that fail for this node, by endpoint, each with its error.
    Effects etcd_members(const std::map<std::string, std::string>& failing, Now now);
    bool has_other_names(NodeIndex node) const; ///< a datacenter is being renamed, and that node differs
    /// No node of the cluster has the service any more, so its shared records may be deleted.
    bool is_removed_everywhere(const std::string& service) const;
    /// Which other node has the switch that the command is about, or would run its hooks (L28).
    std::optional<NodeIndex> in_charge(const Command& command, Now now) const;
    std::vector<std::string> affected_by(const Command& command, Now now) const; ///< titles of services
    /// For the result of a reload: which of its changes a freeze or an override of weights may hide.
    std::string withheld(Now now) const;
    /// The names under which etcd locks the database that the service's hooks work on (L28).
    std::vector<std::string> locks_of(const std::string& service, Now now) const;
    /// The hook that waits for its lock is still wanted.
    bool wants(const HookRequest& request, Now now) const;

    struct Commanded {
        CommandResult result;
        Effects effects;
    };
    Commanded command(const Command& command, Now now);

    /// What approving the switch puts at stake: the data, and the load that its target would bear; a sentence each.
    std::vector<std::string> at_stake(const std::string& switch_id, Now now, bool skips_fence = false) const;
    /// All that approving it would do: what could be lost, each step, and the command that goes on at the end.
    /// Empty: no such switch waits. `report` is a recent one.
    std::vector<std::string> if_approved(const std::string& switch_id, const Report& report, Now now, bool skips_fence = false) const;
    /// Whether the service's store would lack a majority if these datacenters stopped.
    std::optional<MajorityRisk> majority_risk(ServiceIndex s, const std::set<std::string>& stopped, Now now) const;

    /// When time alone will next change something. Never in the past of the last call.
    Instant next_due() const;

    const Model& model() const;
    std::span<const Member> members() const; ///< changes with reload(), and where members_changed says so
    /// How far down in the order of a service each of them stands, at best: the least are looked at first.
    std::vector<unsigned> ranks() const;
    /// Of a target that is a `cname`, also from before a restart.
    std::vector<IpAddress> last_addresses(const ProbeSpec& spec) const;
    /// To be kept resolved: of aliases, probed cnames, and those that objects of clusters have. Changes with
    /// reload(), and where names_changed says so.
    std::vector<std::string> names() const;
    std::vector<std::string> sources() const; ///< whose addresses are answered: aliases and objects of clusters
    std::vector<AliasRecord> aliases() const;
    /// What an operator's confirmation for this datacenter is about.
    std::vector<Deletion> deletions(const std::string& datacenter) const;
    const AnswerPlan& plan(ServiceIndex s) const;
    std::span<const Override> overrides() const;
    std::vector<Override>
    stored_overrides() const; ///< and those that have ended, as long as somebody may bring them back

    /// Of a member that a drill plays lost: what its look would have seen (policies/engine/drill.hpp). That is what
    /// observe() is given, when such a look would have ended; truth() is given what was really seen.
    std::optional<Observation> lost_in_drill(const Observation& truth) const;
    bool in_drill() const; ///< else lost_in_drill() is nothing, whatever was seen
    Effects truth(const Observation& seen, Now now);
    const DrillReport* drill() const; ///< the running one or the last; null if there was none

    ClientView client_view(ServiceIndex s, Now now) const; ///< policies/report/service_outage.hpp

    /// For the services of zones with `transfer`. What is not known yet stays as it is in `earlier`. In a
    /// cluster, overrides with --this-node are left out.
    StandingDecisions standing_decisions(const StandingDecisions& earlier, Now now) const;
    /// The zones with `transfer` in which a service is frozen under an override with --this-node. This node
    /// may not know the cluster's decision about it.
    std::set<Name> zones_frozen_here() const;
    /// The zones with `transfer` that have a service for which this node abstains (L30).
    std::set<Name> zones_in_abstention() const;
    bool is_cut_off() const; ///< L25

    StoredService record(ServiceIndex s, Now now) const; ///< as it would be stored now
    Report report(Now now) const;
    /// The same, but it keeps the entries of `earlier` for the healthy services and targets that have not changed.
    Report report(Now now, Report earlier) const;
    std::vector<Alarm> alarms(Now now) const; ///< those of report(), without the cost of the rest
    Explanation explain(ServiceIndex s, std::optional<IpAddress> client, Now now) const;

  private:
    struct State;
    CommandResult obey(const Command& command, Effects& out, Now now);
    CommandResult rehearse(const Command& real, Now now) const;
    explicit Engine(std::unique_ptr<State> state);
    std::unique_ptr<State> state_;
};

} // namespace fairway::policies
