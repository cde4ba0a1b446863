"""The judge's further rules for a pair: which node runs a hook (G3), G4 for every answer of every node, and that some node answers (SERVFAIL)."""

import itertools
import math
from collections.abc import Iterator

from .answer_rules import end_of_freeze
from .history import Fault, History, Sample
from .pair_faults import episodes, is_survivor, node_in
from .promotions import RECOVERY, Promotion, last_switch_ended, rejoined_at
from .violation import NODE_DOWN, SLACK, Violation

LIVING = 2.0  # a node counts as living for so long after a response
QUICK_RESTART = 3.0  # the manual lets a process keep its answers across a restart of this length


def violations(history: History, promotions: list[Promotion]) -> list[Violation]:
    return [*hooks_run_in_target(history), *replaced_primary_is_not_named(history, promotions), *some_node_answers(history)]


def hooks_run_in_target(history: History) -> Iterator[Violation]:
    """This takes the place of a lock and its tokens. --without-cluster covers one switch, and its `rejoin`."""
    for run in history.hooks:
        if run.step == "preflight" or run.node == node_in(history, run.target):
            continue
        promoted = [h for h in history.hooks if run.step == "rejoin" and h.step == "promote" and h.start < run.start]
        since = last_switch_ended(history, promoted[-1] if promoted else run)
        if not any("--without-cluster" in c.words and c.status != 1 and c.node == run.node and since < c.start < run.start for c in history.commands):
            yield Violation("G3", run.start, f"the hook {run.name} ran for {run.source}>{run.target}, although that node is not in {run.target}")


def _keeps_answer(restart: Fault, samples: list[Sample], site: str) -> bool:
    """Its clients cannot tell this node from one that has run all along."""
    before = max((s for s in samples if s.answered < restart.start), key=lambda s: s.answered, default=None)
    return restart.kind in ("stop", "kill") and restart.end - restart.start <= QUICK_RESTART and before is not None and before.site == site


def replaced_primary_is_not_named(history: History, promotions: list[Promotion]) -> Iterator[Violation]:
    """Also by a node that is cut off, and from the first answer after a start.

    One that has run all along, or has kept its answer across a quick restart, has the time to detect the fence.
    """
    for p in promotions:
        until = min([rejoined_at(history, p), *(q.run.start for q in promotions if q.new == p.old and q.run.start > p.run.start)])
        promoted = min([p.run.end, *(w.acknowledged for w in history.writes if w.site == p.new and w.sent > p.run.start)])
        thawed = end_of_freeze(history, promoted)
        due = max(p.run.end, thawed) + history.timing.detection + SLACK
        for node in history.machines:
            own = [s for s in history.samples if (s.node, s.service) == (node, "shop")]
            samples = sorted((s for s in own if p.run.start < s.asked and s.answered < until), key=lambda s: s.asked)
            moved = next((s.answered for s in samples if s.site == p.new), math.inf)
            started = min((f.end for f in history.faults if f.kind in NODE_DOWN and f.machine == node and f.end > max(promoted, thawed)
                           and not _keeps_answer(f, own, p.old)), default=math.inf)
            if wrong := next((s for s in samples if s.site == p.old and s.answered > min(due, moved, started)), None):
                yield Violation("G4", wrong.asked, f"{node} named {p.old}, which {p.new} had replaced and which had not rejoined")


def _unanswered(history: History, service: str) -> Iterator[list[Sample]]:
    """The responses of each period in which no living node gave an address."""
    samples, latest, marks = sorted((s for s in history.samples if s.service == service), key=lambda s: s.answered), dict[str, Sample](), []
    for sample in samples:
        latest[sample.node] = sample
        marks.append(not any(s.site and s.answered > sample.answered - LIVING for s in latest.values()))
    for unanswered, group in itertools.groupby(zip(marks, samples), lambda marked: marked[0]):
        if unanswered:
            yield [sample for _, sample in group]


def some_node_answers(history: History) -> Iterator[Violation]:
    """Only a second fault may silence all living nodes for longer than a detection, and only while a fault lasts and no survivor has a primary."""
    limit = history.timing.detection + SLACK
    for service in sorted({s.service for s in history.samples}):
        for samples in _unanswered(history, service):
            start, end = samples[0].answered, samples[-1].answered
            faults = [e for e in episodes(history) if any(f.overlaps(start - RECOVERY, start + limit) for f in e)]
            healed = max((f.end for f in history.faults if f.start < end), default=start)
            writing = [w.acknowledged for w in history.writes if start < w.sent < end and is_survivor(history, node_in(history, w.site), w.sent)
                       and not history.faults_during(w.sent, w.sent, NODE_DOWN, node_in(history, w.site))]
            if end - start > limit and len(faults) < 2:
                reason = "after a single fault" if faults else "without a fault"
            elif end - max(start, healed) > limit:
                reason = "although every fault had healed"
            elif writing and any(writing[0] + limit < at for at in writing):
                reason = "although the primary of a survivor accepted writes"
            else:
                continue
            yield Violation("SERVFAIL", start, f"no living node answered {service} for {end - start:.1f} s, {reason}")
    for service in sorted({s.service for s in history.after} - {s.service for s in history.after if s.site}):
        yield Violation("SERVFAIL", history.end, f"at the end no node answers {service}")
