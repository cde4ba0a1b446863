// Inside the engine: its members, its services, its doubt. Private to policies/.
#pragma once

#include "policies/engine/drill.hpp"
#include "policies/engine/engine.hpp"
#include "policies/engine/renamed.hpp"
#include "policies/health/alias.hpp"
#include "policies/health/cnames.hpp"
#include "policies/health/doubt.hpp"
#include "policies/health/votes.hpp"
#include "policies/report/alarms.hpp"
#include "policies/service/database/database.hpp"
#include "policies/service/runbook/heir.hpp"
#include "policies/service/service.hpp"
#include "policies/service/sites/background.hpp"

#include <map>
#include <set>
#include <unordered_map>

namespace fairway::policies {

/// Why a target is healthy again although no probe has passed (L1a).
inline constexpr std::string_view returned_with_error =
    "it responds again with the probe error that it had while it was healthy";

/// Self-doubt under way. The witnesses are fixed while it lasts (L4).
struct Doubt {
    bool active = false;
    Instant since{};
    std::vector<MemberSlot> witnesses;
    std::optional<Instant> clear_since; ///< when its condition ended
    bool references_silent = false;
    Instant references_since{};
};

/// A member that silence is about to take down, and until when the other witnesses are waited for.
struct AboutToFall {
    MemberSlot slot;
    std::optional<Instant> deadline{};
    std::vector<MemberSlot> asked{}; ///< all of these are waited for
    /// `fall` timeouts in turn end then. Neither a raised bar nor self-doubt is judged by time before.
    std::optional<Instant> postponed{};
    bool suspects_uplink = false; ///< That is why it is postponed.
};

/// Whose alias it is: a service, a datacenter, and the name, or the object of the cluster there.
struct AliasKey {
    std::string service, datacenter, name;
    auto operator<=>(const AliasKey&) const = default;
};

struct AliasState {
    Alias alias;
    ServiceIndex service = 0;
    EndpointIndex endpoint = 0;
    /// Of an object: its own addresses, and those of each name that it has.
    std::vector<IpAddress> own{};
    std::map<std::string, std::vector<IpAddress>> hosts{};
    std::optional<unsigned> weight{}; ///< that the object requests; unset: as the model says
    std::string routed_host{};          ///< as in Endpoint
    std::optional<Instant> recreated{}; ///< when the object came back, until its application has proved to work
    std::string uid{};                  ///< of the object as it was last seen
    bool missing = false;               ///< as in NameObservation
    bool needs_confirmation = false;    ///< a record of ExternalDNS whose deletion no operator has confirmed

    /// All that is known of an object, once this is seen of it or of one of its names; nothing: it is of neither.
    std::optional<NameObservation> all(const std::string& name, const NameObservation& seen);
    /// Returns whether the object may have been deleted although no deletion was seen.
    bool take_identity(const NameObservation& seen, Effects& out);
};

/// A cluster remembers the end of an override for so long (L27).
inline constexpr std::chrono::days endings_kept{30};

struct Handover;

struct Engine::State {
    ModelPtr configured; ///< as it was loaded
    ModelPtr model;      ///< the same, with the addresses that aliases have
    std::map<AliasKey, AliasState> aliases;
    Cnames cnames;
    std::vector<ServiceIndex> realiased; ///< whose addresses are others than `model` says
    Instant rebound{};                   ///< when `model` was last brought up to date with them
    std::shared_ptr<const Binding> binding; ///< of `model`; copies share it
    std::vector<MemberState> members;  ///< by slot
    std::shared_ptr<const std::vector<Member>> told; ///< members() as the prober is told; copies share it
    std::vector<std::int32_t> slot_of; ///< by MemberId; -1: gone
    std::vector<ServiceState> services;
    std::vector<Override> overrides;
    std::vector<Override> ended; ///< of a cluster: kept for a while
    struct DiscardedWeights {
        Override is;
        Now when;
    };
    std::map<std::string, DiscardedWeights> discarded_weights; ///< by id: they have lost against others (L27)
    bool forgetful = false; ///< what is decided cannot be stored
    bool short_of_space = false; ///< in the state directory
    PrimaryTracks tracks; ///< bounded by what the configuration probes
    Doubt doubt;
    std::vector<AboutToFall> about_to_fall;
    Assembly votes;                                  ///< empty: this node is alone
    Instant contact_due = Instant::max();            ///< while not all nodes are heard
    Instant steering_due =
        Instant::max(); ///< the next step of a shift, or the expiry of an override that steers
    std::vector<char> dirty;                         ///< by service: is in `marked`
    /// The count of all turns, and its values at the last turn of each service and at the last renumbering.
    std::uint64_t turns_taken = 0, adopted_at = 0;
    std::vector<std::uint64_t> last_turns;
    std::vector<ServiceIndex> marked;                ///< will take a turn
    std::set<std::pair<Instant, ServiceIndex>> dues; ///< ServiceState::due of all that have one
    std::vector<Instant> group_pauses;               ///< by group: until when results wait for its next turn
    DatabaseUsers users;
    Databases databases;
    mutable PlanCache plans; ///< of `model`
    std::vector<MemberRecord> outdated;              ///< to be stored without their verdicts
    std::optional<DrillState> drill;                 ///< the one under way, or the last
    Instant started{};
    bool warm = false;
    std::optional<WallTime> wall_at_zero; ///< of the clock that never steps, as it was at the last step
    std::vector<Override> said_before;    ///< overrides as they were restored, while the clock is not proved
    std::vector<Override> as_said;        ///< what Engine::overrides() told last of these
    Layout own_layout;                           ///< in a cluster: abridged
    std::map<std::string, Layout> other_layouts; ///< of other nodes, and earlier ones of this node
    Renamed other_names;                         ///< what their names, and the stored ones, mean here
    std::optional<Alarm> interrupted; ///< a mistake outside of a service's turn; it lasts until a restart
    Instant clock_proved{};               ///< from then on what the wall clock says of an absence is believed

    // ---- making (make.cpp, reload.cpp)
    /// These two return the previous states of the services, unless those were changed in place.
    std::vector<ServiceState> adopt(BoundModel next, const Restored& restored, Now now,
                                    const Model* old_model, bool reload = true);
    std::vector<ServiceState> adopt_services(const std::optional<Handover>& models, Now now);
    void take_over(BoundModel next, bool reload, Effects& out, Now now);
    void regroup_databases(Now now);
    void restore(const Restored& restored, Now now);
    /// To `model`, for which `prepared` was made. What is known keeps its history.
    void bind_members(Now now, std::optional<Binding> prepared = {});

    // ---- what the configuration does not have (removed.cpp)
    struct Absent {
        Stored record;
        bool of_objects = true; ///< objects of a cluster may have created the service
    };
    std::map<std::string, Absent> absent;       ///< by title: services that may come back
    std::set<std::string> absent_members;       ///< the keys of records that no member has
    std::vector<SharedClaim> former_primaries; ///< that removed services have followed
    bool model_accepted = false;                ///< what the configuration lacks is meant to be gone
    void note_absent(const Model& old_model, const std::vector<ServiceState>& old_services, Now now);
    void recall(ServiceState& s, Now now); ///< what was kept of a service that is back
    void forget_removed(Effects& out, Now now);

    // ---- the operations of removed services (heirs.cpp)
    struct Removed {
        Legacy legacy;
        ServiceState state;
    };
    /// During a rollout, another node may have an operation under a title that this node has not.
    std::map<std::string, std::string> local_titles;
    std::map<std::string, Alarm> abandoned; ///< The key is the title of a service that had no heir.
    /// An operation from before the start, whose heir may have yet to see its primary fail.
    struct Unclaimed {
        Legacy legacy;
        Stored record;
        Instant until;
    };
    std::vector<Unclaimed> unclaimed;
    bool find_heirs(Effects& out, Now now);
    /// Takes the operations from the services that the next model lacks.
    std::vector<Removed> take_operations(const Model& next, Now now);
    void bequeath(Removed removed, const Model& old_model, Effects& out, Now now);
    void bequeath(const std::string& title, const Stored& record, Effects& out, Now now);
    void pass_on(const Legacy& legacy, ServiceState removed, Effects& out, Now now);
    void abandon(const Legacy& legacy, Now now);
    /// Before a new model all running hooks are detached, and after it those that a service awaits are attached.
    void detach_hooks(Now now);
    void attach_hooks();
    /// The service that awaits the result of a hook, or else the one that has requested it.
    std::optional<ServiceIndex> awaiting_hook(const std::string& service, const std::string& switch_id, Hook::Step step) const;
    std::string local_title(const std::string& title, const std::string& switch_id);
    void adapt_copy(Switch& w, ServiceIndex holder) const;
    void drop_earlier_copies(NodeIndex from, const std::string& title); ///< It drops those under other titles.

    // ---- the step of every entry (step.cpp)
    /// `body(out)` takes the event in, and marks the services that it concerns.
    template<class Body> Effects step(Now now, const Body& body) {
        Effects out;
        users.outlook = {};
        try {
            follow_clock(out, now);
            body(out);
            end_step(out, now);
        } catch (const Mistake& mistake) { break_off(mistake, out, now); }
        users.outlook = {};
        return out;
    }
    void end_step(Effects& out, Now now);
    void break_off(const Mistake& mistake, Effects& out, Now now);
    /// Nothing to settle, no drill and no maintenance: what nearly every look comes to.
    bool idle(Now now) const;
    void publish_all(Effects& out) const;

    // ---- stepping (engine.cpp)
    void take_hook_result(const HookResult& result, Effects& out, Now now);
    void settle_rejoin(const ServiceState& s, Effects& out, Now now);
    void take(const Observation& seen, Effects& out, Now now);
    void take_own(const Observation& seen, Effects& out, Now now); ///< not one that another node has passed on
    void expect_reports(Now now);                                  ///< after the members have been bound
    void review_reports(MemberState& m, const Observation& seen, Effects& out, Now now);
    void tell(const MemberState& m, const Observation& seen, const MemberHealth::Step& step, Effects& out,
              Now now);
    Effects settle(Now now); ///< turns of every dirty service
    Effects turns(Now now);
    Effects turn_together(const Group& group, Now now);
    Effects turn(ServiceIndex s, Now now); ///< and of those it moves with
    void mark(ServiceIndex s);
    void mark(const MemberState& m);
    void mark(const Scope& scope);
    void mark_database(ServiceIndex s, Now now); ///< the service, and the others of its database
    void mark_all();
    void store_adapted(const Model& old, Effects& out, Now now) const;
    void update(const ServiceState& s, Effects& out, Now now); ///< stores the service and schedules its turn
    void stir(const MemberState& m, Now now); ///< as mark(), but a large group may finish its pause first
    void set_due(ServiceIndex s, Instant due);
    void wake_followers(ServiceState& s, Now now);
    void after_turn(ServiceIndex s, Effects& out, Now now);
    ServiceContext context(ServiceIndex s, Now now) const;
    bool note_load(MemberState& m, const Observation& seen);
    bool all_users_fail(const MemberState& m) const;
    bool is_succeeded(const MemberState& m, Now now) const;
    void note_promotion(ServiceIndex index, const std::string& datacenter, bool begun, Effects& out, Now now);

    // ---- failures against the background (failure_counts.cpp)
    Background background(MemberSlot slot, Now now) const;
    void note_late_probe(MemberState& m, Now now);
    bool apply_count(MemberSlot slot, Effects& out, Now now); ///< Returns whether its own verdict has changed.
    void review_counts(Effects& out, Now now);

    // ---- positions and lag (replication.cpp)
    /// Measures lag, and returns whether the facts satisfy the check.
    MemberHealth::Facts judge_facts(MemberState& m, const Observation& seen, Now now);
    void note_facts(MemberState& m, const Observation& seen, Now now);
    void measure_lag(MemberState& m, const Observation& seen, Now now);
    void forget_tracks(); ///< of servers that are not probed any more

    // ---- stores without a primary (stores.cpp)
    void note_store(MemberState& m, const Observation& seen, Effects& out, Now now);

    void follow_clock(Effects& out, Now now); ///< clock.cpp: first of all, whatever comes in
    void leap(std::chrono::milliseconds step, Effects& out, Now now);
    void await_clock(std::chrono::milliseconds absence, Now now);
    const Override* before_start(const Override& o) const; ///< as it was restored; null: the clock is proved

    // ---- aliases (alias.cpp)
    void adopt_aliases(const Restored& restored, Now now); ///< those of `configured`; makes `model`
    void note(std::span<const NameObservation> seen, Effects& out, Now now);
    void note(const AliasKey& key, AliasState& a, const NameObservation& seen, Effects& out, Now now);
    /// Whether the address passed its checks in the last turn. Without checks of addresses, all pass.
    bool address_passes(const AliasState& a, const IpAddress& address) const;
    bool let_go_of_deleted(AliasState& a); ///< once nobody is answered it, or its checks fail
    OperatorMessage trouble_text(const AliasKey& key, const AliasState& a) const;
    void report_aliases(Report& r) const;
    bool review_aliases(Effects& out, Now now); ///< true: `model` and members are others now
    void rebind(Effects& out, Now now);
    Instant alias_due() const; ///< max: never

    // ---- silence (doubt.cpp)
    void weigh_silence(Effects& out, Now now) { ///< all of it, after each batch and each tick
        if (about_to_fall.empty() && !doubt.active && binding->references.empty()) return;
        judge_silence(out, now);
        review_doubt(out, now);
    }
    void judge_silence(Effects& out, Now now);
    void judge_references(Effects& out, Now now);
    void review_doubt(Effects& out, Now now);
    bool waits_for_others(AboutToFall& b, const World& world, Effects& out, Now now);
    std::vector<Witness> witnesses(Now now) const;
    void enter_doubt(const World& world, Effects& out, Now now);
    void leave_doubt(Effects& out, Now now);
    Instant doubt_due() const; ///< max: never

    // ---- a cluster (votes.cpp)
    void convene(Now now); ///< members or nodes are others than before
    void poll(MemberSlot slot, const Observation& seen, Effects& out, Now now);
    void cast(MemberSlot slot, Effects& out, Now now);
    bool send_vote(MemberSlot slot, const MemberHealth& health, Vote vote, Effects& out);
    void recount(MemberSlot slot, Effects& out, Now now);
    void recount_all(Effects& out, Now now);
    void by_own_eyes(MemberSlot slot);
    void note_answer(const MemberState& m, const Observation& seen);
    bool witnessed(const MemberState& m) const;
    void await_witness(MemberSlot slot, Effects& out);
    void hear_witnesses(Effects& out, Now now);
    bool dates_are_doubtful(const MemberState& m) const;
    bool somebody_cannot_see(const Poll& poll) const;
    void take_message(NodeIndex from, const NodeMessage& message, Effects& out, Now now);
    void take_ballot(MemberSlot slot, NodeIndex from, const Ballot& b, bool whole, Effects& out, Now now);
    void take_peer(NodeIndex node, const PeerState& is, Effects& out, Now now);
    void take_sight(const Observation& seen, Effects& out, Now now);
    void tell_agreed(const MemberState& m, const Shared& before, const Tally& t, Effects& out, Now now);
    void review_contact(Effects& out, Now now);
    void report_votes(Report& r, Now now) const;
    void report_nodes(Report& r, Now now) const;
    void report_runbook(Report& r) const;
    void report_runners(Report& r, Now now) const;
    void report_disputes(Report& r, Now now) const;
    void go_alone();

    std::string others_do(const Override& o) const;

    // ---- nodes that disagree (disputes.cpp)
    void find_siblings();
    /// Probes the other sites when a target begins to fail, and revises the votes that wait for its result.
    void compare_siblings(MemberSlot slot, Effects& out, Now now);
    VoteEvidence evidence_for(MemberSlot slot, const MemberHealth& health, const Ballot& ballot) const;
    bool may_keep_verdict(const MemberState& m, Now now) const;
    /// Begins, continues or ends the keeping of a verdict. Returns whether the verdict is kept.
    bool review_kept_verdict(MemberSlot slot, Effects& out, Now now);
    bool end_kept_verdicts(Effects& out, Now now); ///< Returns whether services need another turn.

    // ---- switches that other nodes have (switches.cpp)
    void share_switch(ServiceIndex s, Effects& out, Now now); ///< after each turn
    Announcement announcement(Now now) const;
    void take_announcement(NodeIndex from, const NodeMessage& message);
    void take_rejoin(NodeIndex from, const std::string& service, std::optional<Rejoin> is,
                     WallTime::duration ahead);
    void take_switches(NodeIndex from, const NodeMessage& message, Effects& out, Now now);
    void tell_switches(NodeMessage& all, Now now) const;
    void report_switches(Report& r, Now now) const;
    void take_hold(const SharedHold& hold, Effects& out, Now now); ///< an endpoint flaps
    void tell_holds(NodeMessage& all, Now now) const;

    // ---- datacenters that have other names elsewhere (renamed.cpp)
    void rename_overrides(const Renamed& names, Effects& out, Now now);
    void recall_names(const Restored& restored);
    void review_names();

    // ---- drills (drill.cpp)
    CommandResult start_drill(const SetOverride& set, const std::string& who, Effects& out, Now now);
    std::string begin_drill(const Override& o, Effects& out, Now now);
    void adopt_drill(Now now);
    void end_drill(Effects& out, const std::string& why, Severity severity, Now now,
                   const std::optional<std::string>& who = {});
    void review_drill(Effects& out,
                      Now now); ///< after each step: its guard
    void take_truth(const Observation& seen, Effects& out, Now now);
    std::string guard_of_drill(const Effects& out) const;
    void mark_drill(Effects& out); ///< drill_marks.cpp
    void await_drill_recovery(Now now);
    void mark_drill_recovery(Effects& out);
    bool drilling() const { return drill && drill->report.running; }
    bool played_lost(const MemberState& m) const;

    // ---- operators: a command on its way (command.cpp)
    std::vector<ServiceIndex> in_scope(Scope scope) const;
    std::vector<ServiceIndex> touched(const Command& command) const;
    Command for_initiator(Command command, Now now) const;
    std::string refusal_by_freeze(const Command& command, Now now) const;
    std::string foretold_refusal(const Command& dry_run, Now now) const;
    std::string freeze_notice(std::span<const ServiceIndex> frozen, Now now) const;

    // ---- operators: overrides (override.cpp)
    CommandResult run(const SetOverride& o, const std::string& who, Effects& out, Now now);
    CommandResult run(const EndOverride& o, const std::string& who, Effects& out, Now now);
    std::string held_by_another(const Scope& scope, Now now) const;
    void expire_overrides(Effects& out, Now now);
    void review_freezes(Effects& out, Now now); ///< freezes and thaws the services that overrides say
    void let_fenced_switch_pass(ServiceIndex frozen, Effects& out, Now now);
    void quiet_maintenance(Effects& out, Now now) const;

    // ---- operators: weights (weights.cpp)
    /// Completes the override of a command. The result says what it will do, or why it is refused.
    CommandResult plan_weights(const SetOverride& set, Override& o, Now now) const;
    CommandResult judge_weights(const Scope& scope, const Override::Weights& weights, bool force,
                                Now now) const;
    CommandResult plan_partial_drain(const SetOverride& set, Override& o, Now now) const;
    std::optional<std::string> awaited_reload(const Override& o) const; ///< why it may not be reset yet
    bool must_stay(const Override& weights, Now now) const; ///< their end would be refused, or cannot be judged yet
    void report_weights(Report& r, Now now) const;
    std::string hidden_weights(Now now) const; ///< for a reload: which weights have no effect; or empty
    std::string void_weights(const Override& o, Now now) const; ///< why they do not apply; or empty
    std::string shift_obstacle(const Override& o, Now now) const;
    bool advance_shifts(Effects& out, Now now); ///< true: services have to take a turn

    // ---- operators: switches (switch.cpp)
    CommandResult run(const Failover& f, const std::string& who, Effects& out, Now now);
    CommandResult run(const Failback& f, const std::string& who, Effects& out, Now now);
    CommandResult run(const Approve& a, const std::string& who, Effects& out, Now now);
    CommandResult run(const Move& m, const std::string& who, Effects& out, Now now);
    CommandResult run(const Abort& a, const std::string& who, Effects& out, Now now);
    CommandResult run(const Preflight& p, const std::string& who, Effects& out, Now now);
    CommandResult run(const RetryRejoin& r, const std::string& who, Effects& out, Now now);
    Switch drafted(ServiceIndex index, SwitchCause cause, EndpointIndex to, const std::string& who, Now now);
    void end_damping(ServiceIndex index, EndpointIndex e, Effects& out, Now now);
    CommandResult request_switch(ServiceIndex index, SwitchCause cause, EndpointIndex to, Accepted accepted,
                                 const std::string& who, Effects& out, Now now);
    /// The hook has promoted a database that only speaks about us: so it is primary, as far as anybody knows.
    void believe_promotion(ServiceIndex index, const std::string& datacenter, Effects& out, Now now);
    void accept_claim(ServiceIndex index, EndpointIndex to, const std::string& who, Effects& out, Now now);
    void follow_accepted(ServiceState& s, Followed claim, Now now);
    ServiceIndex leader_of(ServiceIndex s) const;
    std::optional<ServiceIndex> moved_by(const std::string& service) const;
};

/// From one model to the next.
struct Handover {
    const Model &before, &after;
    std::vector<ClientClassIndex> heirs; ///< by class of `after`: the one of `before` that it goes on from; empty: the same
    Renamed names{};                     ///< of datacenters
    bool reload = true;                  ///< false: both models are of one configuration
    /// By hash: tables of `before` with what they became. Many services have the same one.
    mutable std::map<std::uint64_t, std::pair<ClassTable, ClassTable>> tables{};
};
/// What each class of the old model had, for those of the new one.
ClassTable inherited(const ClassTable& had, const Handover& models);
/// Carries the latch, the followed claim, the running switch and the rest over to the same service of a new
/// model.
void carry_over(ServiceState& s, ServiceIndex index, const Handover& models, Now now);

/// Not fit, perhaps, but it passes: it is used at once where nothing else is fit (L10).
bool usable_if_needed(const ServiceState& s, const ServiceContext& c, EndpointIndex e);

/// What a member's key begins with: the kind, and what is looked at (config/check.cpp).
std::string place_in(const std::string& key);
/// Moves the expiry of an open-ended override decades away, if a node message or a wrong clock has brought it near.
void keep_open(Override& o, Now now);
std::string override_text(const Override& o); ///< "the drain of datacenter east"
void log_override(const Override& o, Change change, std::string reason, Effects& out, Now now,
                  Severity severity = Severity::info);
CommandResult refused(std::string why);
Stake stake_of(const ServiceState& s, const ServiceContext& c, const Switch& w); ///< that waits for approval
/// The failure that counts in place of the result of an isolated broker. Unset: the result counts (L14a).
std::optional<Observation> isolation_failure(const MemberState& m, const Observation& seen);
MemberRecord record_of(const MemberState& m, Now now);
Transition member_transition(const MemberState& m, Change change, Severity severity, std::string reason,
                             Now now);

} // namespace fairway::policies
