// This header has the state of one service, and the context of its turn. Each stage declares its own part of
// the state and its functions, and ARCHITECTURE.md lists the stages.
#pragma once

#include "policies/choose/selection.hpp"
#include "policies/choose/shed.hpp"
#include "policies/effects.hpp"
#include "policies/health/readiness.hpp"
#include "policies/health/votes.hpp"
#include "policies/mistake.hpp"
#include "policies/report/report.hpp"
#include "policies/service/announced.hpp"
#include "policies/service/answer/freeze.hpp"
#include "policies/service/answer/group.hpp"
#include "policies/service/answer/last_answer.hpp"
#include "policies/service/answer/plan.hpp"
#include "policies/service/answer/ttl.hpp"
#include "policies/service/database/cold.hpp"
#include "policies/service/database/failed_promotion.hpp"
#include "policies/service/database/pair_standing.hpp"
#include "policies/service/database/primary.hpp"
#include "policies/service/database/superseded.hpp"
#include "policies/service/database/switch_end.hpp"
#include "policies/service/endpoints.hpp"
#include "policies/service/lasting.hpp"
#include "policies/service/latch/latch.hpp"
#include "policies/service/runbook/failover_outlook.hpp"
#include "policies/service/runbook/preflight.hpp"
#include "policies/service/runbook/rejoin.hpp"
#include "policies/service/runbook/runbook.hpp"
#include "policies/service/runbook/switch.hpp"
#include "policies/service/running_switch.hpp"
#include "policies/service/sites/brake.hpp"
#include "policies/service/sites/catch_up.hpp"
#include "policies/service/sites/delays.hpp"
#include "policies/service/sites/ramps.hpp"
#include "policies/service/sites/site_class.hpp"
#include "policies/service/sites/stall.hpp"
#include "policies/service/sites/working.hpp"
#include "policies/service/start/start.hpp"
#include "policies/service/turn.hpp"
#include "policies/service/watchers/redundancy.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace fairway::policies {

/// An endpoint has nine notions of health. Choose by the question:
///
///     What do the checks report, whatever the overrides?   observed
///     What does each tier, and each address, say?          assessment
///     Do its checks pass, with rise, fall and hold-down?   readiness
///     Would a client succeed now, whatever the delays?     work.verdict
///     Is it in rotation, after overrides and damping?      fit
///     May this service answer it, even as a last resort?   usable_here()
///     May the latch move there?                            movable_here()
///     Is its application good enough for a promotion?      proven_application()
///     Which site is the least bad, when none is fit?       rank
///
/// Answers use usable_here(), and alarms `observed`. A switch asks can_take_over(), which adds the database.
struct EndpointState : Eligibility {
    WorkState work;
    Delays delays;
    RampState ramp;
    BrakeState brake;
    GroupVerdict group;
    Succession succession;
    ColdStart cold_start;
    PreflightResult preflight;
    AnnouncedEndpoint announced;
    Stall stall;
    CatchUp catch_up;
    SiteRank rank;            ///< rank_sites() writes it.
    bool had_primary = false; ///< note_primaries() sets it for a service without `follow`.
    bool owes_rejoin = false; ///< await_rejoin() and run_rejoin() queue a further superseded site with it.
    std::optional<Instant> left_answer{}; ///< adopt_plan() notes when the service last moved away.
};

/// The verdict that counts for a promotion, for which every hold-down is awaited.
inline Readiness proven_application(const EndpointState& e) {
    return e.work.continuity == Continuity::bridged ? Readiness::unready : e.assessment.application;
}

/// The endpoint is fit or a last resort, and no other service of the group fails there.
inline bool usable_here(const EndpointState& e) {
    return (e.fit || e.delays.last_resort) && e.group.verdict != Readiness::unready;
}
/// May the service be moved there: it is fit there, or leads a group that is.
inline bool movable_here(const EndpointState& e) { return usable_here(e) || e.group.stands_in; }

/// Each type names its writer in its own header. A comment here does so for the types that others use too.
/// Besides them, restore(), carry_over() and inherit() pass the state to a new process, model or service.
struct ServiceState {
    ServiceIndex index = 0; ///< fresh_state() and carry_over() write it.
    Instant born{};         ///< fresh_state(), carry_over() and open_service() note when the opening began.
    std::optional<Instant> due;       ///< Turn::due() and the engine's set_due() request the next turn.
    Start start;                      ///< open_service() advances it, and others call its functions.
    FirstPlace first_place;           ///< open_service() and the writers of the latch change it.
    RecordDigest written = unwritten; ///< The engine notes the record that it has stored last.
    std::vector<EndpointState> endpoints;

    // These members say where the service is.
    Latch latch;
    /// apply() writes it, or follow_precedent() and follow_accepted() adopt one.
    std::optional<Followed> followed;
    /// note_clones() keeps one server of each other database with the followed system identifier, sorted.
    std::vector<std::string> clones;
    Reign reign;
    ClaimState claims;
    PrimaryAbsence absence;
    SiteFaults site_faults;
    SiteWatch site;
    PairStanding pair; ///< The functions of pair.hpp write it, and commands clear an operation in it.

    // These members belong to the runbook.
    RunningSwitch running;
    RunbookState runbook;
    SwitchHistory history;
    std::optional<FailedPromotion> failed_promotion; ///< The functions of failed_promotion.hpp write it.
    std::optional<Rejoin> rejoin; ///< The functions of rejoin.hpp write it, and a command retries it.
    RejoinHook rejoin_hook;
    /// note_relaxed() keeps the promote hook's warning, and run_rejoin() ends it.
    std::optional<Finding> relaxed;
    std::optional<LostWrites> lost_writes; ///< note_lost_writes() keeps the latest report of a rejoin hook.
    PreflightRun preflight;
    std::string followers_woken_for; ///< The engine's wake_followers() notes the id of the switch.

    // These members make up the answer.
    AnswerPlan plan; ///< adopt_plan() and hold_answer() write it.
    LastAnswer answer;
    /// The engine's review_freezes() sets it, and refreeze() and RecordSync update it.
    std::optional<AnswerPlan> frozen;
    FreezeState freeze;
    OutageState outage;
    Shedding shedding; ///< shed_load() writes it.
    TtlState ttl;
    AnnouncedService announced;

    // These members are for alarms and reports.
    Resilience resilience;
    std::optional<Finding> group_held;    ///< join() notes in the leader that no site suits its whole group.
    std::optional<Finding> cannot_commit; ///< watch_commits() writes it.
    /// broken_off() notes a broken invariant, and end_turn() clears it.
    std::optional<Finding> fault_of_ours;
    std::optional<WallTime> diverging_since; ///< watch_divergence() writes it.
    std::optional<FaultRecord> fault; ///< assess_endpoints() and apply() note what a failure has put at risk.
    std::optional<Instant> not_ready_since; ///< Engine::review_readiness() writes it.
};

/// What a service needs to know of all others that may use its database, without visiting them (L15).
struct DatabaseUsers {
    std::vector<std::set<ServiceIndex>> served; ///< by datacenter: no application of theirs fails there
    std::set<ServiceIndex> moved;               ///< knew of a primary that Fairway has replaced
    /// By stateful member: they follow a primary, and could not be served from the member's datacenter.
    std::map<MemberSlot, std::set<ServiceIndex>> stranded;
    mutable FailoverOutlook outlook;
};

class Databases;

/// Everything a turn may look at.
struct ServiceContext {
    const Model& model;
    const Service& service;
    const std::vector<BoundEndpoint>& bound;
    std::span<const MemberState> members;
    std::span<const Override> overrides;
    bool doubt;
    Now now;
    const DrillReport* drill = nullptr;    ///< under way
    std::span<const ServiceState> all{};   ///< all services: some use the same database
    const Binding* binding = nullptr;      ///< of all services
    bool forgetful = false;                ///< what is decided cannot be stored
    const Assembly* votes = nullptr;       ///< what the other name servers see; null: this one is alone
    const DatabaseUsers* users = nullptr;  ///< set where `all` is
    const PrimaryTracks* tracks = nullptr; ///< set where `all` is
    const Databases* databases = nullptr;  ///< set where `all` is
    PlanCache* plans = nullptr;            ///< set where `all` is
    std::span<const SharedClaim> former_primaries{}; ///< that removed services have followed
    bool short_of_space = false;                     ///< in the state directory
    const PeerOperations* operations = nullptr;      ///< set where `votes` is
    const ToldClaims* peer_claims = nullptr;         ///< set where `votes` is

    const std::string& datacenter(EndpointIndex e) const { return model.datacenter_of(service, e).name; }
    std::optional<EndpointIndex> endpoint_in(std::string_view datacenter) const {
        return model.endpoint_in(service, datacenter);
    }
    /// The members of an endpoint's stateful checks.
    template<class F> void each_stateful(EndpointIndex e, F f) const { each_of(bound[e].stateful, f); }
    /// All members of an endpoint, those of its application first.
    template<class F> void each_member(EndpointIndex e, F f) const {
        each_of(bound[e].application, f);
        each_of(bound[e].stateful, f);
    }
    /// Whether `f` is true of any of them.
    template<class F> bool any_member(EndpointIndex e, F f) const {
        bool any = false;
        each_member(e, [&](const MemberState& m) { any = any || f(m); });
        return any;
    }
    /// The same of the members that have to pass.
    template<class F> bool any_needed_member(EndpointIndex e, F f) const {
        for (const auto* tier : {&bound[e].application, &bound[e].stateful})
            for (const BoundCheck& b : *tier)
                for (const MemberSlot slot : b.members)
                    if (b.should_pass && f(members[slot])) return true;
        return false;
    }

  private:
    template<class F> void each_of(const std::vector<BoundCheck>& checks, F& f) const {
        for (const BoundCheck& b : checks)
            for (const MemberSlot slot : b.members) f(members[slot]);
    }
};

/// Appends a transition about the service, and returns it for further fields.
Transition& add_transition(std::vector<Transition>& to, const ServiceContext& c, Change change,
                           Severity severity, std::string reason);

/// What a turn has found new about one endpoint.
struct Cause {
    EndpointIndex endpoint = 0;
    std::string why;
    std::vector<std::string> evidence;
    std::optional<Instant> fault;
};

/// A turn under way: the state it changes, what it sees, and what it wants done.
struct Turn {
    ServiceState& s;
    const ServiceContext& c;
    Effects out;
    std::string why;                   ///< the latest reason: one of `causes`, or a decision of its own
    std::vector<std::string> evidence; ///< behind `why`
    std::vector<Cause> causes{};
    bool news = false;            ///< what the plan rests on is another, even if the plan is the same
    bool outdates_reason = false; ///< A fact has changed that the reason of the answer may name.
    bool ends_exclusion = false;  ///< The reason may still name the override.
    std::optional<Instant> fault;
    bool latched = false;     ///< something durable changed that the plan rests on
    bool frozen = false;      ///< the plan, the followed site, the latch and the switch stay as they are
    bool led = false;         ///< another of its group decides where it is
    bool led_by_role = false; ///< and that one follows the primary
    bool group_split = false; ///< fit somewhere, but nowhere where all of its group are
    bool was_served = false;  ///< before the turn
    std::vector<SiteClaim> claims{};
    bool abstains = false;        ///< this node cannot know whether its site has the primary (L30)
    bool claim_confirmed = false; ///< A second probe has seen the claim of the followed site.

    const std::string& datacenter(EndpointIndex e) const { return c.datacenter(e); }
    /// The service has got its first answer in this turn.
    bool has_opened() const { return !was_served && s.start.served(); }
    Transition& say(Change change, Severity severity, std::string reason);
    void because(EndpointIndex e, std::string reason); ///< the reason is about this endpoint
    void due(Instant when);
};

/// The same moment, as another service sees it.
ServiceContext context_of(const ServiceContext& c, ServiceIndex other);

/// Calls `f` for the service, or for each service of its group, with its endpoint in the datacenter of `e`.
template<class F> void each_in_group(const ServiceContext& c, EndpointIndex e, F f) {
    if (!c.service.group || !c.binding) return f(c, e);
    for (const ServiceIndex other : c.model.groups[*c.service.group].services) {
        const ServiceContext its = context_of(c, other);
        if (const auto there = its.service.endpoint_in(c.service.endpoints[e].datacenter)) f(its, *there);
    }
}

/// Where the service is now, as far as a switch is concerned.
std::optional<EndpointIndex> seat(const ServiceState& s, const ServiceContext& c);

} // namespace fairway::policies
