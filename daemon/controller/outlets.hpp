// Outlets: where the controller hands over what follows from a decision.
#pragma once

#include "daemon/base/logged_transition.hpp"
#include "policies/engine/engine.hpp"
#include "policies/incidents/incident_tracker.hpp"

#include <functional>
#include <span>

namespace fairway::daemon {

/// The controller calls these functions after a decision. None of them may block; unset ones are skipped.
struct Outlets {
    /// Hands changed plans to dns/: `changed` names the services, `engine` has their plans. After a reload it
    /// names every service of the new model.
    std::function<void(std::span<const ServiceIndex> changed, const policies::Engine& engine,
                       std::uint64_t generation)>
        publish;
    /// Reports each transition to log, journal, metrics and notifications when it is decided.
    std::function<void(const LoggedTransition&)> happened;
    /// Reports a transition that changed a plan again when its answer is served.
    std::function<void(const AnswerCause&)> answered;
    /// Sends votes to the other nodes of a cluster.
    std::function<void(policies::NodeMessage)> votes{};
    /// Gives the cluster the list of probed members whenever it changes.
    std::function<void(std::span<const policies::Member>)> members{};
    /// Receives the result of each step of the incidents, with the report that it was taken on.
    std::function<void(std::span<const policies::IncidentTracker::Event>, const policies::Report&)>
        incidents{};
    /// Sends this node's incidents to the other nodes of a cluster.
    std::function<void(const policies::IncidentNews&)> incident_news{};
    /// Reports that a node's ability to vote or to run hooks may have changed. That causes no transition, but
    /// decides whether automatic failover is ready (G6).
    std::function<void()> nodes_changed = [] {};
    /// Transitions are numbered on from this id, which is the last one in the journal.
    std::uint64_t last_id = 0;
};

} // namespace fairway::daemon
