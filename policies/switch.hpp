// A switch: moving a service's stateful tier, as it is stored and shown, and the hooks that it asks for (L15 to L18).
#pragma once

#include "config/model.hpp"
#include "config/time.hpp"
#include "policies/switch_phase.hpp"
#include "policies/waiver.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace fairway::policies {

/// Why a switch is wanted. Judged again before fence and before promote; what an operator asked for never
/// goes away by itself. `site_down` is active/passive without `follow`.
enum class SwitchCause : std::uint8_t {
    primary_gone,
    application_down,
    site_down,
    requested_failover,
    requested_failback,
    requested_move ///< a planned switch: announced by a short TTL, and done when the old answers are gone
};
std::string_view to_string(SwitchCause c);

/// A hook that a switch has requested.
struct HookRun {
    enum class Result : std::uint8_t { none, succeeded, failed, lost };
    SwitchStep step{};
    WallTime requested{};
    Result result = Result::none; ///< `none`: it runs, or was interrupted
    bool first_promotion = false; ///< it promotes, and no earlier run may have done so; not stored
    bool follows_unended = false; ///< it promotes, and an earlier run has no result, so that may still be at work

    bool may_still_run() const { return follows_unended || result == Result::none || result == Result::lost; }
};

/// Why a switch needs approval. It ends without one if an `old_primary` stops, or the `lock` can be requested.
struct Wait {
    enum class Cause : std::uint8_t { other, blocker, old_primary, lock, hook_failed };
    Cause cause = Cause::other;
    std::string text{};
    Waiver blocker{};   ///< blocker: the one that an approval accepts
    std::string node{}; ///< hook_failed: where it failed, until another node takes the switch over
};

/// How far the fence of the old primary has come.
struct Fence {
    enum class State : std::uint8_t {
        untouched,
        begun,
        failed,
        done,
        skipped, ///< by an operator, after it had failed
        omitted, ///< by an operator, before it began
        undone   ///< by a rollback
    };
    State state = State::untouched;
    WallTime ended{};      ///< done: what the old primary claimed before has ended
    std::string failure{}; ///< failed or skipped: the hook's message
    bool powered_off = false; ///< the machine was unreachable, and has been or will be switched off
    bool delivered = false;   ///< done: the hook has seen the primary's final position on the target
    bool voided = false;      ///< done: it may have been undone since, so `promote` needs a new one (L17a)
    bool other_target = false; ///< done: the gate had judged the data of another target when it began

    bool begun() const { return state != State::untouched && state != State::omitted; }
    bool failed() const { return state == State::failed; }
    bool done() const { return state == State::done; }
    bool skipped() const { return state == State::skipped || state == State::omitted; }
    void skip() { state = begun() ? State::skipped : State::omitted; }
};

/// What shows that a switchover loses no write (L16).
enum class Proof : std::uint8_t {
    none,     ///< it is a failover
    hooks,    ///< `max_lag`, and the hooks, which compare the final positions
    positions ///< also the positions that probes report before the fence
};

/// What a switch may lose: nothing, the bound of G2, or what an approval has shown.
struct AllowedLoss {
    Proof proof = Proof::none;
    std::optional<Duration> shown_lag{}; ///< what the approval was given for: a greater one asks again
    bool judged = false;                 ///< The gate has let the lag pass. That stands if a restart forgets it.
};

/// Why a switch exists, and who wants it. It serves texts, and the question whether a fence may begin.
struct SwitchOrigin {
    SwitchCause cause{};
    std::string reason{};        ///< a sentence
    std::string operator_name{}; ///< who asked or approved; empty: automatic
    bool approved = false;

    bool requested() const { return cause >= SwitchCause::requested_failover; }
    /// No operator has requested or approved it.
    bool is_automatic() const { return !requested() && operator_name.empty(); }
};

/// Durable: after a restart the step under way is run again with the same id (hooks are idempotent by id).
struct Switch {
    std::string id; ///< of service, followed epoch and target: the same on a second node or after a restart
    SwitchOrigin origin{};
    std::string from{}, to{};     ///< datacenters; `from` is empty if nothing was followed
    bool target_is_fixed = false; ///< An operator has named or approved it.
    AllowedLoss loss{};
    Waivers waivers{};

    SwitchPhase phase{};
    Fence fence{};
    std::optional<Wait> wait{};
    /// A failover has begun for a `lost` datacenter, which may have `returned` since (L17a).
    enum class Source : std::uint8_t { other, lost, returned } source = Source::other;
    bool while_frozen = false; ///< It passes a freeze: an operator has said so, or its fence came first.

    WallTime started{};
    WallTime step_since{};             ///< or since it waits
    std::optional<WallTime> stepped{}; ///< end of its last hook: the reason is judged by probes that began after it
    Duration announced{};              ///< planned: how long answers live that were given before it was asked for
    std::optional<HookRun> last_hook{};
    std::optional<HookRun> hook_before{}; ///< `last_hook` again if that one does not begin; not stored

    // These members identify it in a cluster.
    std::string service{};                        ///< by its title
    std::optional<std::uint64_t> epoch{}, term{}; ///< of the followed primary when it began; a term needs a cluster
    std::string instance{};                       ///< tells it from every other switch with this id
    std::uint64_t progress = 0;                   ///< results of its hooks and approvals: tells an outdated copy
    bool overtaken = false;                       ///< another node has moved the latch while a hook was requested

    // These members are only stored and shown.
    std::vector<std::string> trail{};    ///< in a cluster: its hooks and approvals, each with time and node
    std::vector<std::string> warnings{}; ///< that its hooks have printed
    std::string progress_text{};         ///< as the running hook has reported it last
    std::string promote_error{};         ///< The latest hook that promotes has failed with it, and has not refused.
    SwitchStep resumed_at = SwitchStep::prepare; ///< the step after its latest wait

    SwitchStep step() const;
    bool promotion_begun() const;
    const phase::Undoing* rollback() const { return std::get_if<phase::Undoing>(&phase); }
    /// Sets the phase in which `next` is taken, given the state of the fence.
    void go_to(SwitchStep next, bool has_promoted);
    void go_to(SwitchStep next) { go_to(next, promotion_begun()); }

    bool waits() const { return wait.has_value(); }
    bool waits_for(Wait::Cause what) const { return wait && wait->cause == what; }
    std::string wait_text() const { return wait ? wait->text : ""; }
    bool no_loss() const { return loss.proof != Proof::none; }
    bool by_positions() const { return loss.proof == Proof::positions; }
    bool rolled_back() const { return rollback() && rollback()->done; }
    /// It may have stopped the primary, and has begun neither to promote nor to turn back.
    bool holds_primary() const {
        return std::holds_alternative<phase::Fencing>(phase) || std::holds_alternative<phase::Fenced>(phase);
    }
    /// Its fence has succeeded, and it has not begun to promote.
    bool awaits_promotion() const { return std::holds_alternative<phase::Fenced>(phase) && fence.done(); }
    /// Its fence has ordered a power-off, and runs again to confirm it.
    bool confirms_power_off() const { return fence.state == Fence::State::begun && fence.powered_off && !waits(); }
    /// Its promotion was interrupted, and it has paged because the target has failed since.
    bool awaits_lost_target() const {
        return promotion_begun() && wait && wait->blocker.id == BlockerId::not_ready;
    }
    /// It needs approval while its fence keeps the primary down.
    bool waits_behind_fence() const {
        return waits() && fence.done() && step() <= SwitchStep::await_role && !waits_for(Wait::Cause::old_primary);
    }
    /// Its hooks may have stopped the primary, and it continues without an operator.
    bool is_past_fence() const { return (fence.begun() || promotion_begun()) && !waits(); }
    bool passes_freeze() const { return while_frozen && !waits(); }
    bool has_to_move() const { return !rollback() && step() < SwitchStep::after_failover; }
    bool accepts_two_primaries() const { return waivers.contains({BlockerId::old_primary}); }
    bool accepts_unknown() const { return waivers.contains({BlockerId::unknown_site}); }
    /// An operator has confirmed that no other name server runs its hooks (L28).
    bool alone() const { return waivers.contains({BlockerId::without_cluster}); }
    bool has_acted() const { return origin.requested() || !trail.empty(); } ///< it matters to the other nodes
};

inline constexpr std::string_view awaiting_approval = "awaiting approval";
/// The step as messages, JSON, metrics and records name it: `awaiting_approval` while the switch waits.
std::string_view step_text(const Switch& s);
/// The field `resume` of JSON and records.
std::string_view resume_text(const Switch& s);

/// That its fence has failed or was skipped, or keeps a healthy primary down, in a sentence; empty: none of these.
std::string fence_text(const Switch& s);

/// The commits of an old primary that the new one lacks, as the rejoin hook has reported them.
struct LostWrites {
    std::optional<std::uint64_t> commits{}; ///< unset: the hook cannot count them
    std::string path{};                     ///< where they are set aside
    std::string datacenter{};
    WallTime at{};

    bool possible() const { return commits != std::uint64_t{0}; }
};

/// How a switch ended. In a cluster it is a shared record (L28).
struct SwitchEnd {
    std::string id, to;
    SwitchCause cause{};
    bool done = false;
    std::string reason;
    bool aborted = false; ///< by an operator
    bool of_rejoin = false; ///< it is the rejoin hook after the switch that has ended
    std::string instance{}, from{}, began_for{};
    bool fence_begun = false, promotion_begun = false;
    std::uint64_t progress = 0;
    WallTime started{}, at{};
    std::vector<std::string> trail{};
    std::string node{};       ///< that ended it
    std::uint64_t serial = 0; ///< orders the ends of one service, together with `node`
    bool unfenced = false;    ///< it is done, although its fence had failed or was skipped
    bool powered_off = false; ///< as in Fence
    bool no_loss = false;     ///< as the switch was
    std::optional<LostWrites> lost_writes{}; ///< of_rejoin
    std::string promote_error{};             ///< It is that of the switch.
    bool automatic = false;                  ///< It has fenced or promoted without an operator.
    bool undone = false;                     ///< `unfence` has succeeded.
    bool target_unhealthy = false;           ///< It has turned back for the application in the target.
};

/// Ask to run one hook. The answer comes back as HookResult with the same switch id and step.
struct HookRequest {
    std::string service; ///< by name: it may wait for the store while services are numbered anew
    std::string switch_id;
    Hook::Step step{};
    std::string from, to, reason;
    std::optional<Duration> lag; ///< of the target behind the last known primary
    bool alone = false;          ///< as the switch is: the shared records are not asked
    std::uint64_t token = 0;     ///< in a cluster with shared records: higher than that of every hook before
    /// This is when the reason for the hook was judged. It is empty if the hook may begin at any later time.
    std::optional<Now> judged{};
    /// No fence of this switch was requested before this one.
    bool first_fence = false;
    bool no_loss = false;    ///< as the switch is
    bool superseded = false; ///< rejoin: Fairway itself has replaced this primary
};

/// What a hook that still runs reports of its work.
struct HookProgress {
    std::string service, switch_id;
    Hook::Step step{};
    std::string text;
};

struct HookResult {
    std::string service; ///< by name: indices change with a reload
    std::string switch_id;
    Hook::Step step{};
    bool ok = false;
    std::string detail; ///< "exit status 1: could not connect", "timed out after 10s"
    bool lost = false;  ///< what ran it is gone: nobody knows how far the hook came
    bool barred = false; ///< it did not begin: another name server runs it, or may do so (L28)
    /// It was barred because the right to run it came late, so its reason is judged anew.
    bool late = false;
    bool first_fence = false;
    bool refused = false;  ///< it failed, and states that it has changed nothing
    std::vector<std::string> warnings{}; ///< what a promotion has relaxed, or a preflight has noticed
    std::vector<std::string> promotes{}; ///< preflight: the servers that `promote` would act on, as HOST:PORT
    std::string cannot_fence{};          ///< preflight: why an unreachable machine could not be fenced
    std::string to{};                    ///< as requested
    bool powered_off = false;            ///< fence: as in Fence
    bool stopped_primary = false;        ///< fence: it has found a running primary, and has stopped it
    bool delivered = false;              ///< fence: as in Fence
    std::optional<LostWrites> lost_writes{}; ///< rejoin
};

} // namespace fairway::policies
