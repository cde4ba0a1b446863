"""The judge's rules for the data loss of a failover: G2."""

import itertools
import math
from collections.abc import Iterator

from .final_rules import Note
from .history import Fault, History, Write
from .promotions import OUTAGES, RECOVERY, STATEMENT, Promotion, approvals_of, hooks_of_switch, is_rightful, primary_at, rejoined_at, states_unobserved_loss
from .violation import Violation

PAUSE = 0.5  # a longer time between two writes is no time "of writes"
LINK_LOST = ("cut", "stall")
SERVER_DOWN = ("power", "cut_off", "crash", "hang", "restart")


def isolation_limit(history: History) -> float:
    timing = history.timing
    return timing.max_lag + 2 * timing.interval + timing.timeout + timing.detection + history.failover_after


def seconds_of(writes: list[Write]) -> float:
    """For how long the database was accepting these writes, at least."""
    ordered = sorted(writes, key=lambda w: w.sent)
    total = sum(min(b.sent - a.sent, PAUSE) for a, b in itertools.pairwise(ordered))
    return max(0, min(total, ordered[-1].sent - min(w.acknowledged for w in ordered))) if ordered else 0


def find_vanished(history: History, promotions: list[Promotion]) -> list[Write]:
    """The writes that are missing at the end, although no promotion lost them."""
    rows = history.final.get(primary_at(history, promotions, math.inf))
    explained = {w for p in promotions for w in p.lost}
    return [w for w in history.writes if rows is not None and w.row not in rows and w not in explained and is_rightful(history, promotions, w)]


def loss_is_bounded(history: History, promotions: list[Promotion], vanished: list[Write]) -> Iterator[Violation]:
    timing = history.timing
    for p in promotions:
        suspects = [*p.unread, p]
        automatic = [q for q in suspects if q.cause == "automatic"]
        if not automatic or any(q.cause == "approved" for q in suspects):
            continue
        limit = sum(timing.max_lag + 2 * timing.interval + timing.timeout + _excused_seconds(history, promotions, q, p.lost) for q in automatic)
        failover = f"the automatic failover from {automatic[-1].old} to {automatic[-1].new} lost"
        if seconds_of(p.lost) > limit:
            yield Violation("G2", p.run.start, f"{failover} {seconds_of(p.lost):.1f} s of writes ({len(p.lost)}); the limit is {limit:.1f} s")
        elif confirmed := [w for w in p.lost if all(_on_reachable_standby(history, promotions, q, w) for q in automatic)]:
            yield Violation("G2", p.run.start, f"{failover} {len(confirmed)} writes that a reachable synchronous standby had confirmed")
    if vanished:
        yield Violation("G2", vanished[0].acknowledged, f"{len(vanished)} acknowledged writes are missing at the end, and no promotion lost them")


def unobserved_loss_is_stated(history: History, promotions: list[Promotion]) -> Iterator[Violation]:
    """An approval covers what the primary accepted behind a network partition only if status and approve had stated that loss."""
    timing = history.timing
    for p in promotions:
        approvals = approvals_of(history, p.run)
        if not approvals or any(map(states_unobserved_loss, approvals)):
            continue
        decided = max(approvals[-1].start, min(h.start for h in hooks_of_switch(history, p.run)))
        partitioned = min((f.start for f in history.faults_during(decided, decided, ("partition",), p.old)), default=math.inf)
        unobserved = seconds_of([w for w in p.lost if w.site == p.old and partitioned < w.sent and w.acknowledged < decided])
        if unobserved > timing.max_lag + 2 * timing.interval + timing.timeout:
            yield Violation("G2", p.run.start, f"the approved failover from {p.old} to {p.new} lost {unobserved:.1f} s of writes that no name server had seen, "
                                               f"and status or approve did not state that \"{STATEMENT}\" then would be lost")


def isolation_notes(history: History, promotions: list[Promotion]) -> Iterator[Note]:
    """Only faults of the schedule isolate a primary."""
    for p in promotions:
        if p.cause == "automatic" and (isolated := [w for w in p.lost if _was_isolated(history, promotions, p, w)]):
            yield Note(f"{p.old} wrote for {seconds_of(isolated):.1f} s while it was isolated", expected=True)


def _excused_seconds(history: History, promotions: list[Promotion], promotion: Promotion, lost: list[Write]) -> float:
    """G2's exception: the writes of an isolated primary, but only those of the detection time, of `failover.after`, and of `prepare` and `fence`.

    A fence that switches it off cannot be undone, so it also covers what was written after the links returned.
    """
    isolated = [w for w in lost if _was_isolated(history, promotions, promotion, w)]
    if not isolated:
        return 0
    first, is_off = min(w.sent for w in isolated), _was_switched_off(history, promotion)
    excused = [w for w in lost if w.site == promotion.old and w.sent >= first] if is_off else isolated
    last = max(w.acknowledged for w in excused)
    hooks = sum(max(0, min(h.end, last) - max(h.start, first)) for h in hooks_of_switch(history, promotion.run) if h.step in ("prepare", "fence"))
    return min(seconds_of(excused), history.timing.detection + history.failover_after + hooks)


def _was_switched_off(history: History, promotion: Promotion) -> bool:
    begun = min(h.start for h in hooks_of_switch(history, promotion.run))
    return any((f.kind, f.site) == ("cut_off", promotion.old) and begun <= f.start <= promotion.run.start for f in history.faults)


def exceptions(history: History, promotions: list[Promotion]) -> Iterator[str]:
    """One for each automatic failover that has lost more than G2's usual bound as an isolated primary."""
    timing = history.timing
    for p in promotions:
        if p.cause == "automatic" and seconds_of(p.lost) > timing.max_lag + 2 * timing.interval + timing.timeout and _excused_seconds(history, promotions, p, p.lost):
            yield "an isolated primary was switched off" if _was_switched_off(history, p) else "the primary was isolated"


def _direct_standbys(history: History, promotions: list[Promotion], promotion: Promotion) -> list[str]:
    """Those that may have replicated from the old primary. After a promotion the history does not show who replicates from whom."""
    earlier = promotions[:promotions.index(promotion)]
    if history.cascade and not earlier:
        return [history.sites[1]]
    absent = {p.old for p in earlier if rejoined_at(history, p) > promotion.run.start}
    return [site for site in history.sites if site != promotion.old and site not in absent]


def _was_isolated(history: History, promotions: list[Promotion], promotion: Promotion, write: Write) -> bool:
    """The primary had lost its links to the name server and to every standby, and no probe could have shown the latter beforehand."""
    def breaks(standby: str) -> list[Fault]:
        return [*history.faults_during(write.sent, write.acknowledged, LINK_LOST + SERVER_DOWN, standby),
                *history.faults_during(write.sent, write.acknowledged, LINK_LOST, promotion.old)]

    partitions = history.faults_during(write.sent, write.acknowledged, ("partition",), promotion.old)
    links = [breaks(standby) for standby in _direct_standbys(history, promotions, promotion)]
    if history.reader and promotion.old == history.sites[0]:  # it has a link of its own, which no fault of the other standby breaks
        links.append(history.faults_during(write.sent, write.acknowledged, ("power", "cut_off"), history.sites[1]))
    if write.site != promotion.old or not partitions or not all(links):
        return False
    last_link_lost = max((min(f.start for f in faults) for faults in links), default=-math.inf)
    return last_link_lost >= min(f.start for f in partitions) - 2 * history.timing.interval - history.timing.timeout


def _on_reachable_standby(history: History, promotions: list[Promotion], promotion: Promotion, write: Write) -> bool:
    """Some standby has each synchronous commit. Clients cannot tell which one, so all must have been reachable. The promoted one was."""
    if not history.synchronous:
        return False
    for earlier in promotions:  # a promotion may relax synchronous replication until the old primary has rejoined
        if earlier.run.start < write.acknowledged and earlier is not promotion and rejoined_at(history, earlier) > write.sent:
            return False
    begun = min(h.start for h in hooks_of_switch(history, promotion.run))
    return not any(history.faults_during(begun - RECOVERY, promotion.run.end, OUTAGES, site)
                   for site in _direct_standbys(history, promotions, promotion) if site != promotion.new)
