#include "policies/health/member.hpp"

#include "policies/health/hidden_role.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace fairway::policies {

Moved Run::pass(const CheckTiming& timing, Instant at) {
    if (passes == 0) begin = at;
    ++passes;
    fails = 0;
    risen |= passes >= timing.rise;
    if (verdict == Readiness::ready) return Moved::no;
    bool earned = passes >= timing.rise && at - begin >= timing.hold_down;
    if (verdict == Readiness::unready && !earned) return Moved::no;
    verdict = Readiness::ready;
    since = at;
    return Moved::up;
}

Moved Run::fail(const CheckTiming& timing, Instant at, bool decisive) {
    if (fails == 0) begin = at;
    ++fails;
    passes = 0;
    risen &= fails < timing.fall;
    return decisive && at_the_brink(timing) ? condemn(at) : Moved::no;
}

Moved Run::condemn(Instant at) {
    if (verdict == Readiness::unready) return Moved::no;
    verdict = Readiness::unready;
    risen = false;
    since = at;
    return Moved::down;
}

namespace {

/// The row of fresh claims is unbroken as long as no claim grows too old before the next.
void claim(RoleTrack& t, const Observation& seen, const CheckTiming& timing) {
    const bool unbroken = t.primary_looks > 0 && seen.ended - t.claimed <= believed_for(timing);
    if (!unbroken) t.claimed_since = seen.ended;
    if (t.primary_looks == 0) t.primary_first = seen.ended;
    t.claims = true;
    t.claimed = seen.ended;
    t.unreadable.reset();
}

/// Another role ends a claim after `fall` looks, and is no claim from the first look on where none was known.
void deny(RoleTrack& t, const Observation& seen, const CheckTiming& timing) {
    const bool named = seen.facts->role.has_value() && !t.claims;
    if (named || t.otherwise >= timing.fall) t.claims = false;
    const bool has_no_role = !t.known && seen.outcome != Outcome::fail; // a pass is all that it ever reports
    if (seen.facts->role || has_no_role) t.unreadable.reset();
}

/// Follows what a member says of its role. Returns whether anything but freshness changed. That one says
/// nothing of a role is news only where its kind could.
bool track_role(RoleTrack& t, const Observation& seen, const Check& check) {
    if (hides_role(seen, check.kind)) {
        t.otherwise = t.roleless = 0;
        if (!t.unreadable) t.unreadable = seen.ended;
        return false;
    }
    const Facts& f = *seen.facts;
    const bool primary = f.role == Role::primary, serves = primary && seen.outcome != Outcome::fail;
    t.was_primary |= serves;
    if (serves) t.unclaimed.reset();
    else if (!t.unclaimed) t.unclaimed = seen.begun;
    if (!f.role) ++t.roleless;
    else t.roleless = 0;
    if (!seen.answered()) return false;

    // An answer may name the role alone, as Patroni's does while its database restarts: the history that it
    // reported before stays, or an old primary would pass for a new one (L13).
    const bool same_system = f.role && (f.system.empty() || f.system == t.system);
    const bool same_epoch = same_system && !f.epoch;
    const std::string& system = same_system ? t.system : f.system;
    const auto epoch = same_epoch ? t.epoch : f.epoch;
    bool changed = t.role != f.role || t.epoch != epoch || t.system != system ||
                   (primary && t.primary_looks < 2) ||
                   (!primary && t.otherwise < check.timing.fall && reports_of(check.kind).role);
    t.otherwise = primary ? 0 : t.otherwise + 1;
    if (primary) claim(t, seen, check.timing);
    else deny(t, seen, check.timing);
    t.primary_looks = primary ? t.primary_looks + 1 : 0;
    t.role = f.role;
    t.begun = seen.begun;
    t.ended = seen.ended;
    if (f.role) {
        // Silence ends no reign: only another role, another epoch or another system does.
        if (primary && (t.known != f.role || t.epoch != epoch || t.system != system)) t.reign = seen.ended;
        t.known = f.role;
        if (!same_epoch) t.counted_by = f.counted_by;
        t.epoch = epoch;
        t.system = system;
        t.agreed = f.agreed;
        t.read_only = f.read_only == true;
        t.paused = f.paused;
        t.serves = seen.outcome != Outcome::fail;
    }
    return changed;
}

/// A requirement on facts regained: a role is believed after one re-test, anything else as health is (L1).
CheckTiming regaining(const Check& check) {
    CheckTiming timing = check.timing;
    if (check.requirements.role) {
        timing.rise = std::min(timing.rise, 2u);
        timing.hold_down = {};
    }
    return timing;
}

Moved take(Run& run, bool ok, const CheckTiming& timing, Instant at) {
    return ok ? run.pass(timing, at) : run.fail(timing, at);
}

void count_unanswered(MemberHealth& h, const Observation& seen) {
    const bool refusal = seen.reason == Reason::refused;
    if (seen.outcome != Outcome::fail || !(refusal || is_silence(seen.reason))) {
        h.unanswered = 0;
        h.refused = false;
        return;
    }
    if (h.unanswered++ == 0) h.unanswered_since = seen.begun;
    h.refused |= refusal;
}

/// A claim ends when its target goes down. After a claim during the hold-down, the next outage changes no
/// verdict, so its probes have to end the claim (L13).
bool is_lost_again(const MemberHealth& h, const CheckTiming& timing) {
    const bool others_reach_it = h.shared && h.shared->recovers;
    return h.proved_down() && h.claim.claims == true && h.claim.claimed >= h.since() &&
           h.claim.roleless >= timing.fall && !others_reach_it;
}

/// The failures of a target that is being restarted.
bool is_absence(Reason r) {
    using enum Reason;
    return is_silence(r) || r == refused || r == reset || r == closed || r == starting;
}

/// The target cannot tell yet whether it has the required quorum. That keeps it healthy, and is no recovery.
bool leaves_quorum_open(const Observation& seen, const Check& check) {
    return check.requirements.quorum && seen.outcome == Outcome::degraded &&
           seen.reason == Reason::no_quorum && !seen.facts->quorum && !seen.facts->role;
}

bool in_motion(const Run& run, const CheckTiming& timing) {
    return (run.fails > 0 && run.fails <= timing.fall) ||
           (run.verdict == Readiness::unready && run.passes > 0);
}

} // namespace

MemberHealth::Step MemberHealth::observe(const Observation& seen, const Check& check, bool doubt,
                                         Facts facts) {
    Step step;
    if (seen.overtaken) {
        if (seen.outcome != Outcome::unknown && !doubt) count_overtaken(seen);
        return step;
    }
    bool first = last.begun == Instant{};
    const bool was_late = std::exchange(late, false);
    step.changed = first || std::exchange(awaited, false) || was_late || last.outcome != seen.outcome ||
                   last.facts->role != seen.facts->role;
    last = seen;
    if (proves_response(seen, check)) responses.note(seen.ended, check);
    if (seen.outcome == Outcome::pass || seen.outcome == Outcome::degraded) passes.note(seen.ended, check);
    const auto note_row = [&](std::optional<Instant>& since, bool goes_on) {
        since = goes_on ? std::optional(since.value_or(seen.ended)) : std::nullopt;
    };
    note_row(unknown_since, seen.outcome == Outcome::unknown && !seen.about_us());
    note_row(rejected_since, seen.about_us());
    note_row(delayed_since, seen.delayed);
    if (seen.about_us()) hear_of_us(seen, step);
    review_standing_error(seen, check.timing, facts, step);
    if (seen.outcome == Outcome::unknown) return step;

    bool silent = is_silence(seen.reason);
    if (silent && doubt) {
        step.held = !std::exchange(held, true);
        step.changed |= step.held;
        return step;
    }
    const bool failed_before = works.fails > 0;
    step.changed |= std::exchange(held, false);
    const auto what_it_says = [&] {
        return std::tuple(claim.known, claim.claims, claim.epoch, claim.system, claim.unreadable.has_value(),
                          claim.paused);
    };
    const auto before = what_it_says();
    // While the others see it work, what fails for this node alone says nothing of its role (L26).
    const bool contested =
        shared && shared->works == Readiness::ready && seen.outcome == Outcome::fail && !seen.facts->role;
    if (!contested) step.changed |= track_role(claim, seen, check);
    else if (!claim.unclaimed) claim.unclaimed = seen.begun;
    const bool was_excused = excused;
    review_excuse(seen, check.timing);
    if (is_lost_again(*this, check.timing)) claim.claims = false;
    step.named = (reports_of(check.kind).role && what_it_says() != before) || excused != was_excused;
    step.changed |= step.named;
    bool good = seen.outcome != Outcome::fail && facts.meet && facts.keep_up;
    step.changed |= good && failing();
    count_unanswered(*this, seen);
    step.changed |= unanswered == check.timing.fall; // It may have been down before it fell silent.
    if (good) first_failed.reset();
    else if (!first_failed) first_failed = seen.begun;

    if (seen.outcome == Outcome::fail) fall(seen, check.timing, step);
    else rise(seen, check, facts, step);
    review_errors(check, seen.ended, step);
    step.row = (works.fails > 0) != failed_before;
    step.changed |= step.row || step.ranked || step.moved(Moved::up) || step.moved(Moved::down);
    for (const Run* run : {&works, &meets, &keeps_up}) step.changed |= in_motion(*run, check.timing);
    return step;
}

/// The server is there, whatever it thinks of us: rows of failures end, passes and verdicts stay (L1a).
void MemberHealth::hear_of_us(const Observation& seen, Step& step) {
    step.row = works.fails > 0;
    step.changed |= std::exchange(held, false) || step.row || unanswered > 0;
    for (Run* run : {&works, &meets, &keeps_up}) run->end_failures();
    silent_since.reset();
    first_failed.reset();
    unanswered = 0;
    refused = false;
    claim.otherwise = claim.roleless = 0;
    step.named = !claim.unreadable && claim.known.has_value();
    step.changed |= !claim.unreadable;
    if (!claim.unreadable) claim.unreadable = seen.ended;
}

void MemberHealth::review_standing_error(const Observation& seen, const CheckTiming& timing, Facts facts,
                                         Step& step) {
    const std::optional<Reason> before = standing_error->reason;
    if (!seen.about_us()) {
        if (!before || seen.outcome == Outcome::unknown) return;
        const bool absent = seen.outcome == Outcome::fail && is_absence(seen.reason);
        standing_error.edit() = {.reason = absent ? before : std::nullopt};
    } else if (verdict() == Readiness::ready || (verdict() == Readiness::undecided && proved)) {
        standing_error.edit().reason = seen.reason;
        standing_error.edit().responses = {};
    } else if (seen.reason == before && facts.meet) {
        Run& run = standing_error.edit().responses;
        if (run.verdict == Readiness::undecided) run.condemn(seen.ended);
        run.pass(timing, seen.ended);
    }
    step.stored = standing_error->reason != before;
    if (shared || !has_returned()) return; // A cluster decides when it counts the votes.
    note_return();
    step.works = Moved::up;
    step.changed = true;
}

void MemberHealth::note_return() {
    if (proved_down() && claim.claims && claim.claimed < since()) claim.claims = false;
    works = std::exchange(standing_error.edit().responses, {});
    standing_error.edit().restored = true;
}

void MemberHealth::review_excuse(const Observation& seen, const CheckTiming& timing) {
    if (seen.inconclusive()) {
        const bool ended = works.verdict == Readiness::unready && !excused && claim.claimed < works.since;
        if (ended && claim.claims) claim.claims = false; // an excuse revives no claim
        excused = true;
    } else if (seen.outcome == Outcome::fail ? claim.roleless >= timing.fall
                                             : works.verdict == Readiness::ready) {
        excused = false;
    }
}

/// It moves no verdict, but `rise` and the hold-down begin again.
void MemberHealth::count_overtaken(const Observation& seen) {
    count.add(seen.outcome == Outcome::fail);
    if (seen.outcome != Outcome::fail) return;
    note_error(seen);
    if (works.verdict == Readiness::unready) works.passes = 0;
    note_relapse();
}

void MemberHealth::note_relapse() {
    if (verdict() == Readiness::unready && count.value() >= Errors::relapse) errors.edit().relapsed = true;
}

void MemberHealth::note_error(const Observation& seen) {
    timed_out = is_silence(seen.reason);
    if (works.fails == 0) recent_failures = {};
    auto& failures = recent_failures.edit();
    std::rotate(failures.begin(), failures.begin() + 1, failures.end());
    failures.back() = reason_with_id(seen.reason, seen.detail);
}

void MemberHealth::fall(const Observation& seen, const CheckTiming& timing, Step& step) {
    bool silent = is_silence(seen.reason);
    if (silent && !silent_since) silent_since = seen.begun;
    note_error(seen);
    works.fail(timing, seen.ended, false);
    if (!silent && works.at_the_brink(timing) && !is_below_bar(timing, seen.ended))
        step.works = works.condemn(seen.ended);
    count.note_failure();
    if (works.verdict == Readiness::unready && works.fails >= timing.fall) count.note_outage(timing.rise);
    step.judge = silent && works.at_the_brink(timing);
}

void MemberHealth::rise(const Observation& seen, const Check& check, Facts facts, Step& step) {
    silent_since.reset();
    last_pass = seen.ended;
    proved = true;
    if (count.note_pass()) note_relapse();
    const bool was_down = works.verdict == Readiness::unready;
    CheckTiming timing = check.timing;
    if (errors->struggles && 2 * count.value() > failure_limit(check)) timing.hold_down = Duration::max();
    if (facts.is_new_address) {
        timing.rise = 1;
        timing.hold_down = {};
    }
    if (!was_down || !leaves_quorum_open(seen, check)) step.works = works.pass(timing, seen.ended);
    step.meets = take(meets, facts.meet, regaining(check), seen.ended);
    step.keeps_up = take(keeps_up, facts.keep_up, check.timing, seen.ended);
    // A requirement that no probe has met since the outage is lost, also if `rise` is less than `fall`.
    const auto is_outdated = [&](const Run& run) {
        return was_down && step.works == Moved::up && run.verdict == Readiness::ready &&
               run.fails >= works.passes;
    };
    if (is_outdated(meets)) step.meets = meets.condemn(seen.ended);
    if (is_outdated(keeps_up)) step.keeps_up = keeps_up.condemn(seen.ended);
    step.ranked = take(whole, seen.outcome == Outcome::pass, check.timing, seen.ended) != Moved::no;
    step.ranked |= std::exchange(weight, seen.facts->weight) != seen.facts->weight;
}

void MemberHealth::review_errors(const Check& check, Instant now, Step& step) {
    const bool is_healthy = works.verdict == Readiness::ready, at_limit = count.value() >= failure_limit(check);
    if (!at_limit && !errors.is_allocated()) return;
    Errors& e = errors.edit();
    const auto before = e.persistent.since();
    if (is_healthy || at_limit) e.persistent.note(at_limit, now); // A short outage does not end them.
    else e.persistent = {};
    step.changed |= e.persistent.since() != before;
    e.relapsed &= verdict() == Readiness::unready && !(is_healthy && e.struggles);
    // The row of failures with which it reached the limit has become an outage, and has left the count.
    const bool is_outage = works.fails >= check.timing.fall && works.since >= works.begin && !at_limit;
    e.struggles &= !is_healthy && !is_outage;
    if (!e.struggles && !e.relapsed && !e.persistent.is_watching() && now >= e.rests_until) errors = {};
}

Moved MemberHealth::begin_struggle(Instant now) {
    errors.edit().struggles = true;
    if (works.verdict == Readiness::ready) works.passes = 0;
    return works.condemn(now);
}

Moved MemberHealth::return_at_once(Instant now) {
    errors.edit().struggles = errors.edit().relapsed = false;
    works.verdict = Readiness::ready;
    works.since = now;
    return Moved::up;
}

const Dispute& MemberHealth::dispute() const {
    static const Dispute none;
    return shared ? *shared->dispute : none;
}

Readiness MemberHealth::requirements() const { return met() == Readiness::ready ? kept_up() : met(); }

Readiness MemberHealth::ready() const { return verdict() == Readiness::ready ? requirements() : verdict(); }

bool MemberHealth::recovers() const {
    const auto holds = [&](Readiness agreed, const Run& own) {
        // What held before an outage is outdated by the first response that says otherwise.
        if (agreed == Readiness::ready) return verdict() == Readiness::ready || own.fails == 0;
        // A cluster has agreed on no facts of a target that has been down since its start.
        if (agreed == Readiness::undecided && own.verdict != Readiness::unready) return true;
        return own.passes > 0 && (agreed == Readiness::undecided || own.verdict != Readiness::ready);
    };
    const bool passes_again = shared ? shared->recovers : passed() && !errors->struggles;
    return (verdict() == Readiness::ready || passes_again) && holds(met(), meets) && holds(kept_up(), keeps_up);
}

bool MemberHealth::is_working() const {
    const bool stumbles = works.verdict == Readiness::unready && works.risen && works.fails > 0 && !errors->struggles;
    return recovers() || (stumbles && requirements() == Readiness::ready);
}

bool MemberHealth::hear_role(const Observation& seen, const Check& check) {
    if (last.facts->role || seen.begun <= claim.begun || !seen.facts->role) return false;
    return track_role(claim, seen, check);
}

} // namespace fairway::policies
