"""Applies the judge to a deployment. Its rules assume a database with a running standby; here is what differs from that."""

import dataclasses
import itertools
from collections.abc import Iterator

from ..history import CLIENT, CLIENT_TIMEOUT, History
from ..judge import Verdict, allowed_outage, judge
from ..violation import SLACK, Violation
from .layout import Layout


def _gaps_are_short(history: History) -> Iterator[Violation]:
    """Without a database, only the loss of the datacenter that serves the client may interrupt it, and for G6's time."""
    served = [w for w in history.writes if w.writer == CLIENT and w.acknowledged > history.start]
    for last, first in itertools.pairwise(served):
        start, end = last.acknowledged, first.acknowledged
        stalled = sum(b - a for a, b in history.stalls if a < end and b > start)
        limit = allowed_outage(history, start, end) if history.faults_during(start, end, ("power",), last.site) else CLIENT_TIMEOUT + SLACK + stalled
        if end - start > limit:
            yield Violation("G6", start, f"no request succeeded for {end - start:.1f} s; the limit is {limit:.1f} s")


def judge_deployment(layout: Layout, history: History, unmet: list[Violation]) -> Verdict:
    """`unmet`: the expectations of the scenario that have failed."""
    verdict = judge(history)
    if layout.standby != "warm":  # a cold site has no database to read at the end. Its copy is read after each promotion instead (cold.py).
        unread = [note for note in verdict.notes if note.endswith("does not replicate")]
        verdict = dataclasses.replace(verdict, notes=[note for note in verdict.notes if note not in unread],
                                      violations=[v for v in verdict.violations if not (v.guarantee == "NOTE" and v.text.startswith(tuple(unread)))])
    if not any(layout.databases.values()):  # the other rules are about a primary
        violations = [*(v for v in verdict.violations if v.guarantee == "G9"), *_gaps_are_short(history)]
        verdict = dataclasses.replace(verdict, notes=[], lost=0)
    else:
        violations = verdict.violations
    return dataclasses.replace(verdict, violations=sorted([*violations, *unmet], key=lambda v: v.at))
