"""The judge's rules for the pager: G7, the number of pages (PAGES), and their claim that clients are failing (WORDING)."""

import itertools
import math
import re
from collections.abc import Iterator
from dataclasses import dataclass

from . import reach
from .history import CLIENT, CLIENT_TIMEOUT, Fault, History, Page
from .pair_faults import episodes, without_nodes
from .violation import NODE_DOWN, REPLICATION, SLACK, VISIBLE, Violation, long_stalls

DEADLINE = 60.0  # of G7, and for a resolution
LATEST = 20.0    # a switch has ended this long after its fence, and a page that is under way has arrived
ALONE = 25.0     # a node that is cut off for this long sends a page of its own
STALE = 30.0     # a page may describe what was true so long before it arrives
FAILING = re.compile(r"Clients of [^|]*?\bshop\b[^|]*? are failing")


@dataclass(frozen=True)
class Emergency:
    """A period in which the client could not write, or in which a switch needed approval."""

    start: float
    end: float
    approval: bool
    deadline: float
    paged: float  # from then on the pager showed it; infinite if it never did

    @property
    def is_judged(self) -> bool:
        """Alertmanager drops an alert that ends within `group_wait`, so an emergency that ends before its page proves nothing."""
        return self.end > min(self.paged, self.deadline)


def open_pages(history: History, at: float) -> list[Page]:
    return [page for page in {p.group: p for p in history.pages if p.at <= at}.values() if page.severity and not page.is_of_lost_writes]


def shows(history: History, at: float, approval: bool) -> bool:
    """Whether the pager has an unresolved critical alert that names the service, and for an approval also the command."""
    return any(p.severity == "critical" and "shop" in p.services and (p.approve or not approval) for p in open_pages(history, at))


def _lacks_majority(history: History, fault: Fault) -> bool:
    return reach.is_cluster(history) and any(not any(reach.has_majority(history, node, at) for node in reach.nodes_of(history))
                                             for at in reach.moments(history, fault.start, fault.end))


def _deadline(history: History, start: float, approval: bool) -> float:
    """The time does not run until the checks can show the failure, nor while all name servers are down or the machine stalls.

    Nor does it run while only the database times out and no node has a majority, because such a node sends a warning.
    """
    deadline = start + DEADLINE + (0 if approval else history.timing.detection)
    pauses = [*history.stalls, *((f.start, f.end + history.timing.detection) for f in history.faults if f.kind in NODE_DOWN and not history.machines)]
    pauses += [(begin, end + history.timing.detection) for begin, end in without_nodes(history)]
    pauses += [(f.start, f.end + history.timing.detection) for f in history.faults if f.kind == "hang" and not approval and _lacks_majority(history, f)]
    for begin, end in sorted(pauses):
        if begin < deadline and end > start:
            deadline += end - max(begin, start)
    return deadline


def find_emergencies(history: History, now: float) -> list[Emergency]:
    written = [history.start, *sorted(w.acknowledged for w in history.writes if w.writer == CLIENT and w.acknowledged > history.start), now]
    gaps = [(a, b) for a, b in itertools.pairwise(written)
            if b - a > CLIENT_TIMEOUT and not any(f.kind in history.unseen and f.overlaps(a, b) for f in history.faults)]
    periods = [*((a, b, False) for a, b in gaps), *((r.start, min(r.end, now), True) for r in history.requests)]
    return [Emergency(start, end, approval, _deadline(history, start, approval),
                      next((at for at in (start, *(p.at for p in history.pages if p.at > start)) if shows(history, at, approval)), math.inf))
            for start, end, approval in periods]


def awaits_page(history: History, now: float) -> bool:
    """An emergency continues, and its page may still arrive in time."""
    return any(e.end == now and e.paged > now and now < e.deadline + SLACK for e in find_emergencies(history, now))


def emergencies_page(emergencies: list[Emergency]) -> Iterator[Violation]:
    for e in emergencies:
        if min(e.end, e.paged) > e.deadline:
            problem, lacking = ("a switch needed approval", "the service and the command") if e.approval else ("no write succeeded", "the service")
            yield Violation("G7", e.deadline, f"{problem} for {e.end - e.start:.0f} s, and no critical alert with {lacking} reached the pager in time")


def _causes(history: History) -> list[float]:
    """When something happened that may page. Of planned work, only a freeze that keeps clients at a fenced primary, and a node that is listed
    before it runs."""
    listed = [at for at, step in history.work if step.startswith("add_node reaches")][:1]
    fences = [h for h in history.hooks if h.step == "fence"]
    freezes = [c.start for c in history.commands if c.words[0] == "freeze" and c.status != 1 and any(h.start - SLACK < c.end < h.end + LATEST for h in fences)]
    faults = history.faults
    if history.is_pair:  # The parts of a fault count once, and twice if they separate the nodes.
        faults = [*(e[0] for e in episodes(history) for _ in range(1 + any(f.kind == "isolate" for f in e))), *(f for f in faults if f.kind == "cut_off")]
    return [*(f.start for f in faults), *(h.start for h in history.hooks if h.status != 0), *(r.start for r in history.requests),
            *(start for start, _ in long_stalls(history)), *freezes, *listed]


def _cut_off_nodes(history: History, fault: Fault) -> set[str]:
    return {node for node, site in history.machines.items() if site == fault.site and fault.kind == "partition" and fault.end - fault.start >= ALONE}


def _without_repeats(history: History) -> Iterator[Page]:
    """After the page of a node that was cut off, Alertmanagers that reconnect may repeat what its group has already received."""
    cut_off = {node for fault in history.faults for node in _cut_off_nodes(history, fault)}
    seen: dict[str, set[tuple[str, str, int]]] = {}
    for page in history.pages:
        earlier = seen.get(page.group, set())
        seen[page.group] = earlier | set(page.revisions) if page.severity else set()
        if not (earlier.issuperset(page.revisions) and any(instance in cut_off for instance, _, _ in earlier)):
            yield page


def pages_are_few(history: History) -> Iterator[Violation]:
    """Each cause may open one incident at the pager, and send one more message when that gets worse."""
    causes, firing = _causes(history), [p for p in _without_repeats(history) if p.severity and not (p.is_update or p.is_of_lost_writes)]
    opened = 0
    for sent, page in enumerate(firing, 1):
        opened += all(earlier.group != page.group for earlier in open_pages(history, math.nextafter(page.at, 0)))
        allowed = sum(at < page.at for at in causes)
        if opened > allowed or sent > 2 * allowed:
            yield Violation("PAGES", page.at, f"{allowed} faults, failed hooks and approvals opened {opened} incidents with {sent} pages")
            return


def _single_faults(history: History) -> Iterator[tuple[Fault, float]]:
    """The losses and partitions of one location that nothing else comes near, each with the time until which pages are due to it.

    Of a pair, every fault that leaves the link between its nodes intact.
    """
    for fault in history.faults:
        together: list[Fault]
        if history.is_pair:
            together = next((e for e in episodes(history) if e[0] is fault and all(f.kind != "isolate" for f in e)), [])
            together += [f for f in history.faults if together and f.kind == "cut_off" and max(g.end for g in together) >= f.start >= fault.start]
        else:
            together = [f for f in history.faults if f.site == fault.site and (abs(f.start - fault.start) < 1 or f.kind == "cut_off" and fault.overlaps(f.start, f.start))]
        if not together or fault is not together[0] or not (history.is_pair or fault.kind in ("power", "node_power", "partition")) or open_pages(history, fault.start):
            continue
        end = max(f.end for f in together)
        others = sorted(at for at in _causes(history) if all(at != f.start for f in together))
        if not any(f.overlaps(fault.start, end) for f in history.faults if f not in together) and not any(fault.start - LATEST < at < end for at in others):
            yield fault, next((at for at in others if at >= end), math.inf)


def single_faults_page_once(history: History) -> Iterator[Violation]:
    """In a cluster. The repeats that docs/incidents.md lists are the revisions of the page, and the page of a node that was cut off."""
    for fault, until in _single_faults(history) if history.machines else ():
        cut_off = _cut_off_nodes(history, fault)
        pages = [page for page in history.pages if fault.start < page.at < until and not page.is_of_lost_writes]
        seen: set[tuple[str, str, int]] = set()
        for number, page in enumerate(pages):
            new = set(page.revisions) - seen
            seen |= new
            incidents = {(instance, uid) for instance, uid, _ in seen if instance not in cut_off}
            repeats = bool(page.severity) and not new and not any(instance in cut_off for instance, _, _ in seen)
            reopens = number > 0 and not pages[number - 1].severity and not cut_off
            if len(incidents) > 1 or repeats or reopens:
                yield Violation("PAGES", page.at, f"the single fault {fault.kind} of {fault.site} has paged again: {page.summary}")
                break


def _only_probes_time_out(history: History, start: float, end: float) -> bool:
    """A firewall hides the database, whose application passes and serves the client."""
    kinds = {f.kind for f in history.faults if f.kind in VISIBLE and f.overlaps(start, end)}
    served = [start, *sorted(w.acknowledged for w in history.writes if w.writer == CLIENT and start < w.acknowledged < end), end]
    return (kinds - set(REPLICATION) == {"firewall"} and all(b - a <= CLIENT_TIMEOUT for a, b in itertools.pairwise(served))
            and not any(start < at < end for at, _ in history.failures) and not any(a < end and b > start for a, b in long_stalls(history)))


def served_clients_are_not_failing(history: History) -> Iterator[Violation]:
    """With three nodes. A page that repeats the words of an open one is judged with that."""
    for page in history.pages if reach.is_cluster(history) else ():
        repeats = any(FAILING.search(earlier.summary) for earlier in open_pages(history, math.nextafter(page.at, 0)))
        if page.severity and FAILING.search(page.summary) and not repeats and _only_probes_time_out(history, max(history.start, page.at - STALE), page.at):
            yield Violation("WORDING", page.at, f"the client was served and only probes of the database timed out, but a page says: {page.summary}")


def pages_are_resolved(history: History) -> Iterator[Violation]:
    """Applies once everything has been in order for DEADLINE."""
    for page in open_pages(history, history.end):
        yield Violation("PAGES", history.end, f"everything has recovered, but this page is not resolved: {page.summary}")
