"""Applies the judge to a deployment. Its rules assume a database, and one name server or a cluster; here is what differs from that."""

import dataclasses
import itertools
from collections.abc import Iterator

from ..answer_rules import not_sent_back
from ..history import CLIENT, CLIENT_TIMEOUT, Fault, History
from ..judge import Verdict, allowed_outage, judge
from ..page_rules import pages_are_few, pages_are_resolved
from ..promotions import Promotion, asks_for_switch, is_rightful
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


def _pages_of_each_node(history: History) -> Iterator[Violation]:
    """Name servers outside a cluster page independently, and to one of them another's switchover is a fault of the database."""
    for node in sorted({page.group.partition(" ")[0] for page in history.pages}):
        switchovers = [Fault("switchover", "", c.start, c.end) for c in history.commands if asks_for_switch(c) and c.node != node]
        own = dataclasses.replace(history, pages=[page for page in history.pages if page.group.startswith(f"{node} ")], faults=[*history.faults, *switchovers])
        yield from (dataclasses.replace(v, text=f"{node}: {v.text}") for v in (*pages_are_few(own), *pages_are_resolved(own)))


def _answers_of_each_node(history: History, promotions: list[Promotion], locations: dict[str, str]) -> Iterator[Violation]:
    """G4 outside a cluster. Its exception, a name server that has missed the failover, lasts until that one has probed the databases."""
    learning = history.timing.detection + SLACK
    informed = [s for s in history.samples if not history.faults_during(s.asked - learning, s.asked, ("power",), locations[s.node])]
    return not_sent_back(dataclasses.replace(history, machines=locations, samples=informed), promotions)


def _client_writes_to_primary(history: History, promotions: list[Promotion]) -> Iterator[Violation]:
    """The guide's procedure keeps a client that was sent to the old primary from writing there."""
    if stray := [w for w in history.writes if w.writer == CLIENT and not is_rightful(history, promotions, w)]:
        yield Violation("G4", stray[0].sent, f"the client wrote {len(stray)} rows to {stray[0].site}, which had been replaced as the primary")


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
    elif layout.is_cluster:
        violations = [*verdict.violations, *_client_writes_to_primary(history, verdict.promotions)]
    else:
        locations = {name: layout.hosts[name].location for name in layout.nodes}
        violations = [*(v for v in verdict.violations if v.guarantee not in ("G4", "PAGES")), *_pages_of_each_node(history),
                      *_answers_of_each_node(history, verdict.promotions, locations), *_client_writes_to_primary(history, verdict.promotions)]
    return dataclasses.replace(verdict, violations=sorted([*violations, *unmet], key=lambda v: v.at))
