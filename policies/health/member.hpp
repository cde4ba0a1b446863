// Member health: rise, fall and hold-down over the results of one member (L1, L2), and nothing else.
//
// Counters of the same make run beside each other: does it work, do its facts satisfy the check, are its data
// current enough, has it lost nothing. A verdict nobody has reached yet is `undecided`; it becomes ready with
// the first pass (L20).
#pragma once

#include "policies/health/failure_count.hpp"
#include "policies/health/responses.hpp"
#include "policies/observation.hpp"
#include "policies/verdict.hpp"
#include "policies/votes.hpp"

#include <array>
#include <optional>

namespace fairway::policies {

enum class Moved : std::uint8_t { no, up, down };

/// Consecutive results of one kind, and the verdict they have led to.
struct Run {
    Readiness verdict = Readiness::undecided;
    bool risen = false;  ///< `rise` passes, and no `fall` failures since, whatever the hold-down
    Instant since{};     ///< of the verdict
    unsigned passes = 0; ///< in a row; 0 while failing
    unsigned fails = 0;  ///< in a row; 0 while passing
    Instant begin{};     ///< end of the first result of the present row

    Moved pass(const CheckTiming& timing, Instant at);
    /// `decisive` false: counted, but the last step to down is left to the caller (silence, L4).
    Moved fail(const CheckTiming& timing, Instant at, bool decisive = true);
    Moved condemn(Instant at);         ///< the last step to down
    void end_failures() { fails = 0; } ///< passes and the verdict stay as they are
    bool at_the_brink(const CheckTiming& timing) const {
        return fails >= timing.fall && verdict != Readiness::unready;
    }
};

/// What the answers of a member say of its role, and whether its claim to be primary stands (L13). An answer
/// that is about us (L1a) and a fault of our own leave all of it as it is, but for the rows that they end.
struct RoleTrack {
    std::optional<Role> role;   ///< of the latest answer about the member; empty: it named none
    Instant begun{}, ended{};   ///< of the look that brought this answer
    std::optional<Role> known;  ///< that it named last, whatever it has said since
    std::optional<bool> claims; ///< it is primary: said so, and not revoked by `fall` looks; empty: not known
    Instant claimed{};          ///< end of the latest look that said primary
    Instant claimed_since{};    ///< begin of the unbroken row of fresh claims
    Instant reign{};            ///< when it first named itself primary in its present epoch
    Instant primary_first{};    ///< end of the first look of the present row of "primary"
    unsigned primary_looks = 0; ///< answers in a row that said primary
    unsigned otherwise = 0;     ///< answers in a row that said something else
    unsigned roleless = 0;      ///< results in a row, silence included, without any role
    bool was_primary = false;   ///< has ever served as primary
    std::optional<Instant>
        unclaimed; ///< begin of the first result since that did not find it serving as primary
    std::optional<Instant> unreadable; ///< end of the first answer since that was about us
    std::optional<std::uint64_t> epoch;
    std::string system, counted_by;
    bool agreed = false; ///< a majority has confirmed the claim at that look
    bool read_only = false;
    bool paused = false; ///< its manager was in maintenance mode, so the database may run without it
    bool serves =
        true; ///< it passed when it named its role last: a database may say "primary" while it only starts
    Instant claimed_elsewhere{}; ///< the latest claim that another node has passed on (L26)
};

/// How long an answer about a role is believed without a new one (L13).
inline Duration believed_for(const CheckTiming& t) { return 2 * t.interval + t.timeout; }

/// The nodes of a cluster disagree about a target (L22a).
struct Dispute {
    NodeSet against = 0; ///< These nodes fail the target, or wait for their hold-down.
    NodeSet passing = 0;
    ProbeFailure failure{}; ///< It is that of the first node in `against`.
    Instant since{};
    std::optional<Instant> calm_since{}; ///< The probes of all nodes have passed since then.
    bool kept = false;                   ///< The peer has left, and the verdict stays as it was.

    bool exists() const { return against != 0; }
    bool fails_somewhere() const { return exists() && !calm_since; }
    /// Nodes do not probe at the same moment, so every failure and recovery is disputed for some seconds.
    bool is_lasting(Instant now) const { return exists() && calm_since.value_or(now) - since >= 10s; }
    bool operator==(const Dispute&) const = default;
};

/// What a cluster has agreed on of a member. It counts in place of what this node sees (L22).
struct Shared {
    Readiness works = Readiness::undecided, meets = Readiness::undecided, keeps_up = Readiness::undecided,
              whole = Readiness::undecided;
    Instant since{};       ///< of `works`
    bool recovers = false; ///< `works` is down, and the latest probes of the nodes would bring it up
    Sparse<Dispute> dispute{};
    Instant failed_until{}; ///< Its last disputed failure ended then, which this node's probes may not show.
    bool operator==(const Shared&) const = default;
};

/// A probe error that a target returned while it was healthy. No probe can pass while the error lasts, so
/// after a restart of the target the same error counts toward `rise` (L1a).
struct StandingError {
    std::optional<Reason> reason; ///< unset: there is none, or the target has reported a failure since
    Run responses{};              ///< with that error, while the target is unhealthy
    bool restored = false;        ///< they have made it healthy, which says nothing about its role
};

/// What follows from the failure count of a target (L2a).
struct Errors {
    static constexpr unsigned relapse = 2; ///< One lost probe during the hold-down says little.

    bool struggles = false; ///< The target is unhealthy, and its passes are no recovery.
    bool relapsed = false;  ///< Its count has reached `relapse` during its hold-down.
    Instant rests_until{};
    PersistentErrors persistent{};
};

/// The results of a `push` or `prometheus` check whose absence is a failure for some service (L3a).
struct ReportTrack {
    Instant expected_since{}; ///< the start of this node, or the reload that made the absence count
    Instant latest{};         ///< of any result, also one that another node has passed on
    Instant latest_own{};
    Instant unbroken_since{}; ///< Each result since then has arrived while the previous one was fresh.
    Run absence{};            ///< unready from the failure until `rise` passes and the hold-down
};

/// Everything remembered of one member.
struct MemberHealth {
    Run works;    ///< does it work
    Run meets;    ///< role and quorum are what the check asks for
    Run keeps_up; ///< max_lag is kept: waived for who serves an eventually consistent store (L1)
    Run whole;    ///< its passing results were not `degraded`: never takes it out, only ranks it behind
    std::optional<double> weight; ///< the share of its traffic it asked for last; empty: it never did
    RoleTrack claim;
    Observation last;                     ///< latest result of any outcome; begun is zero before the first
    std::optional<Instant> unknown_since; ///< the first of the present row of faults of this name server (L3)
    std::optional<Instant> rejected_since; ///< likewise of probe errors, whatever other nodes see (L1a)
    std::optional<Instant> delayed_since;  ///< the first of the present row of delayed probes
    std::optional<Instant> last_pass;
    bool proved = false; ///< it has passed once: before that a failure may be a mistyped address (L15)
    bool address_proved = false;         ///< an earlier check of this kind has passed at its address
    std::optional<Instant> silent_since; ///< begin of the first silent probe of the present failing row
    std::optional<Instant> first_failed; ///< begin of the first probe of the present failing row
    unsigned unanswered = 0;             ///< results in a row in which nothing answered: refusals and silence
    bool refused = false;                ///< one of that row was a refusal: its host lives
    Instant unanswered_since{};          ///< begin of that row's first look
    bool awaited = false;                ///< its next result is news, whatever it says: it was asked for
    bool held = false;                   ///< silent, and not believed (self-doubt)
    /// It has failed inconclusively, and has neither recovered nor failed `fall` times otherwise since (L1a).
    bool excused = false;
    Sparse<std::array<std::string, 3>> recent_failures; ///< newest last, for evidence
    std::optional<Shared> shared;                       ///< unset: this node is alone
    FailureCount count;
    unsigned bar = 0;  ///< So many failures in a row make it unhealthy, if that is more than `fall` (L2a).
    bool late = false; ///< Its probe has taken longer than usual, and has no result yet (L2b).
    bool timed_out = false; ///< Its latest failure was silence.
    Sparse<Errors> errors;
    Sparse<StandingError> standing_error;
    Sparse<ReportTrack> reports; ///< allocated exactly if expects_reports()
    Responses responses;         ///< to this node or to another one
    Responses passes;            ///< of an application: for this node, or for one in another datacenter

    // ---- what counts: agreed on, or seen by this node where it is alone
    Readiness verdict() const { return shared ? shared->works : works.verdict; }
    Instant since() const { return shared ? shared->since : works.since; }
    Readiness met() const { return shared ? shared->meets : meets.verdict; }
    Readiness kept_up() const { return shared ? shared->keeps_up : keeps_up.verdict; }
    Readiness wholeness() const { return shared ? shared->whole : whole.verdict; }

    const Dispute& dispute() const;

    bool expects_reports() const { return reports.is_allocated(); }
    /// It has failed for the services with BoundCheck::fails_if_missing. For the others verdict() stays.
    bool reports_missing() const { return reports->absence.verdict == Readiness::unready; }

    /// What a result has changed.
    struct Step {
        Moved works = Moved::no, meets = Moved::no, keeps_up = Moved::no;
        bool row = false;    ///< a row of failures has begun or ended
        bool ranked = false; ///< `whole` or `weight` is otherwise than before
        bool held = false;   ///< its silence is not believed from now on
        bool named = false; ///< what it says of its role is another, or cannot be read any more, or can again
        bool stored = false; ///< nothing depends on the change now, but a restart has to keep it
        bool judge = false;  ///< silence is about to take it down: self-doubt has to be asked
        /// Any of these but `judge`, or another thing besides freshness: whoever depends on it decides anew.
        bool changed = false;
        bool moved(Moved to) const { return works == to || meets == to || keeps_up == to; }
    };

    /// What the facts of a passing result come to. A role gained needs no more than a re-test (L1).
    struct Facts {
        bool meet = true, keep_up = true;
        bool is_new_address = false; ///< It has never served, so its failures so far were no outage (L6).
    };

    /// Takes one result. `doubt`: silence is held, it moves no counter. `facts` is looked at for a pass.
    /// For a probe error, `facts.meet` is whether the target may still have the role that the check requires.
    Step observe(const Observation& seen, const Check& check, bool doubt, Facts facts);

    Readiness requirements() const; ///< `meets` and `keeps_up` together
    Readiness ready() const;        ///< works and its facts satisfy the check
    bool failing() const { return works.fails > 0 || meets.fails > 0 || keeps_up.fails > 0; }

    bool passed() const { return last.outcome == Outcome::pass || last.outcome == Outcome::degraded; }
    /// It is ready, or only waits for `rise` and the hold-down.
    bool recovers() const;
    /// As recovers(), but once it has passed `rise` probes, fewer than `fall` failures are tolerated.
    bool is_working() const;

    bool keeps_failing() const { return verdict() == Readiness::unready && errors->struggles; }
    /// Its row of failures has not reached the bar, and has not lasted as long as `fall` timeouts.
    bool is_below_bar(const CheckTiming& timing, Instant now) const {
        return works.verdict == Readiness::ready && works.fails < bar && first_failed &&
               now < *first_failed + timing.time_to_fall();
    }
    Moved begin_struggle(Instant now);
    Moved return_at_once(Instant now);

    /// Down by evidence about the target itself, which ends its claim to be the primary (L13).
    bool proved_down() const {
        return (verdict() == Readiness::unready || standing_error->restored) && !excused;
    }

    /// It is unhealthy only because it was away, and has returned its standing error for long enough since.
    bool has_returned() const {
        return verdict() == Readiness::unready && standing_error->responses.verdict == Readiness::ready;
    }
    /// To be called just before that makes it healthy.
    void note_return();

    /// Nothing has answered there for `fall` looks (L15).
    bool dead(const CheckTiming& timing) const {
        return unanswered >= timing.fall && verdict() != Readiness::ready;
    }

    /// Another node has seen what a database says of its role, and this one cannot see it now (L26). Returns
    /// whether anything but freshness changed.
    bool hear_role(const Observation& seen, const Check& check);

  private:
    void hear_of_us(const Observation& seen, Step& step);
    void review_standing_error(const Observation& seen, const CheckTiming& timing, Facts facts, Step& step);
    void review_excuse(const Observation& seen, const CheckTiming& timing);
    void review_errors(const Check& check, Instant now, Step& step);
    void count_overtaken(const Observation& seen);
    void note_relapse();
    void note_error(const Observation& seen);
    void fall(const Observation& seen, const CheckTiming& timing, Step& step);
    void rise(const Observation& seen, const Check& check, Facts facts, Step& step);
};

} // namespace fairway::policies
