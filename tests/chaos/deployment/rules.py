"""Applies the judge to a deployment. Its rules assume a database, and one name server or a cluster; here is what differs from that."""

import dataclasses
import itertools
from collections.abc import Iterator

from ..history import CLIENT, CLIENT_TIMEOUT, Fault, History
from ..judge import Verdict, allowed_outage, judge
from ..page_rules import pages_are_few, pages_are_resolved
from ..promotions import asks_for_switch
from ..violation import SLACK, Violation


def _gaps_are_short(history: History) -> Iterator[Violation]:
    """Without a database, only the loss of the datacenter that serves the client may interrupt it, and for G6's time."""
    served = [w for w in history.writes if w.writer == CLIENT and w.acknowledged > history.start]
    for last, first in itertools.pairwise(served):
        start, end = last.acknowledged, first.acknowledged
        stalled = sum(b - a for a, b in history.stalls if a < end and b > start)
        limit = allowed_outage(history, start, end) if history.faults_during(start, end, ("power",), last.site) else CLIENT_TIMEOUT + SLACK + stalled
        if end - start > limit:
            yield Violation("G6", start, f"no request succeeded for {end - start:.1f} s; the limit is {limit:.1f} s")


def _pages_of_each_node(history: History) -> Iterator[Violation]:
    """Name servers outside a cluster page independently, and to one of them another's switchover is a fault of the database."""
    for node in sorted({page.group.partition(" ")[0] for page in history.pages}):
        switchovers = [Fault("switchover", "", c.start, c.end) for c in history.commands if asks_for_switch(c) and c.node != node]
        own = dataclasses.replace(history, pages=[page for page in history.pages if page.group.startswith(f"{node} ")], faults=[*history.faults, *switchovers])
        yield from (dataclasses.replace(v, text=f"{node}: {v.text}") for v in (*pages_are_few(own), *pages_are_resolved(own)))


def judge_deployment(history: History, unmet: list[Violation], has_database: bool) -> Verdict:
    """`unmet`: the expectations of the scenario that have failed."""
    verdict = judge(history)
    violations = verdict.violations
    if not has_database:  # the other rules are about a primary
        violations = [*(v for v in violations if v.guarantee == "G9"), *_gaps_are_short(history)]
        verdict = dataclasses.replace(verdict, notes=[], lost=0)
    if not history.machines:
        violations = [*(v for v in violations if v.guarantee != "PAGES"), *_pages_of_each_node(history)]
    return dataclasses.replace(verdict, violations=sorted([*violations, *unmet], key=lambda v: v.at))
