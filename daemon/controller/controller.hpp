// The controller: the only owner of mutable state. Event in, one call into policies/, effects out.
//
// It decides nothing: an `if` about health belongs in policies/. It runs in the control thread's loop; in
// tests the loop, the prober, the store and the hooks are simulated and everything else is this very code.
#pragma once

#include "daemon/controller/outlets.hpp"
#include "daemon/hooks/runner.hpp"
#include "daemon/store/state_store.hpp"
#include "policies/engine/engine.hpp"
#include "probes/async/loop.hpp"
#include "probes/prober.hpp"

#include <functional>
#include <span>

namespace fairway::daemon {

class Controller {
  public:
    /// How long a publication waits for the store before it goes ahead with an alarm.
    static constexpr Duration store_patience = StateStore::write_patience;
    /// How often the store is told that we still look: a restart within 60 s of it resumes health (L20).
    static constexpr Duration heartbeat = 5s;
    /// Added to the generation in every write, so that one restored after a crash is above any that was
    /// published: more than can be published between two heartbeats.
    static constexpr std::uint64_t generation_reserve = 1000;

    /// `incidents`: as in StateWrite.
    Controller(Loop& loop, probes::Prober& prober, StateStore& store, HookRunner& hooks, Outlets outlets,
               ModelPtr model, const policies::Restored& restored,
               const std::vector<std::string>& incidents = {});
    ~Controller();

    void start(bool accepted = true);                     ///< see Engine::start()
    void observe(std::span<const Observation> batch);     ///< the prober's sink
    void resolved(std::span<const NameObservation> seen); ///< its sink for names
    void resolved(const NameObservation& seen) { resolved(std::span(&seen, 1)); }
    /// What came of a command, at once. `stored` is called once, perhaps before that: what it decided is on
    /// disk (""), or why it is not.
    policies::CommandResult command(const policies::Command& command, StateStore::Done stored = {});
    policies::Discarded reload(policies::BoundModel next);
    policies::Discarded update(policies::BoundModel next); ///< see Engine::update()

    /// Decides nothing until go_on(): another process is about to decide in its place. What is seen meanwhile
    /// waits, commands are refused. Why it cannot be now, or empty.
    std::string hold_still();
    /// Why what was decided last is not on disk, once the store has answered all; or empty.
    std::string not_stored() const;
    void go_on();

    // ---- the other nodes of a cluster
    void told(NodeIndex from, const policies::NodeMessage& votes);
    void peer(NodeIndex node, const policies::PeerState& is,
              const std::vector<policies::NodeMessage>& first = {});
    void told_incidents(const std::string& node, const policies::IncidentNews& news);
    policies::IncidentNews incident_news() const; ///< for a node that has just connected
    void records_answer(bool answers);            ///< the shared store
    void etcd_members(const std::map<std::string, std::string>& failing);
    void keep_token(std::uint64_t token); ///< of a hook, on disk

    /// A transition of the daemon's own, "configuration loaded": numbered and reported like the engine's.
    void announce(policies::Change change, policies::Severity severity, std::string reason,
                  std::vector<std::string> evidence = {});

    /// A part of storage besides the state store fails ("the journal", its error) or is well again ("").
    void storage(const std::string& part, const std::string& error);

    /// Raises an alarm of the daemon's own, or ends it if its text is empty. Returns whether it began or
    /// ended. `announced`: the caller reports this with announce(), so no second transition is needed.
    bool alarm(policies::Alarm alarm, bool announced = false);
    /// The space that is available in the state directory. Call it at an interval.
    void free_space(std::uint64_t bytes);
    /// Reports the beginnings and ends of alarms that no transition has reported yet. It visits every
    /// service, so it is called at an interval and not after each change.
    void review_alarms();
    /// Decides the incidents and their pages. Call it at an interval, after review_alarms().
    void review_incidents();
    /// The `alarm-raised` and `alarm-cleared` entries of the history, oldest first. Call it before any
    /// alarm().
    void inherit_alarms(std::span<const policies::Transition> history);

    /// Reviews the alarms, too: every alarm that a reader is shown has been reported by a transition. It
    /// changes no incident.
    policies::Report report(policies::Report earlier = {}) const; ///< as Engine::report()
    policies::Explanation explain(ServiceIndex s, std::optional<IpAddress> client) const;
    const policies::Engine& engine() const;

  private:
    struct State;
    std::shared_ptr<State> state_; ///< shared, so that an answer that comes after the end finds nobody
};

} // namespace fairway::daemon
