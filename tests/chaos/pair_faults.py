"""What the faults of a pair's history amount to: separate events, times without any node, and survivors."""

import itertools

from .history import Fault, History
from .promotions import RECOVERY
from .violation import NODE_DOWN, SLACK

SHUTDOWN = 5.0  # a node that stops at most so long before its site loses power is part of that shutdown


def node_in(history: History, site: str) -> str:
    return next(node for node, there in history.machines.items() if there == site)


def peer_of(history: History, node: str) -> str:
    return next(other for other in history.machines if other != node)


def episodes(history: History) -> list[list[Fault]]:
    """The faults that one event has caused, such as the loss of a site with its node. `cut_off` is none, because Fairway causes it."""
    def begin(fault: Fault) -> float:
        losses = [f for f in history.faults if fault.kind == "stop" and f.kind == "power" and f.site == history.machines[fault.machine]]
        return next((f.start for f in losses if 0 <= f.start - fault.start <= SHUTDOWN and f.start < fault.end), fault.start)
    faults = sorted((f for f in history.faults if f.kind != "cut_off"), key=lambda f: (begin(f), f.start))
    return [list(group) for _, group in itertools.groupby(faults, begin)]


def without_nodes(history: History) -> list[tuple[float, float]]:
    """When both nodes of a pair were down."""
    down = [f for f in history.faults if f.kind in NODE_DOWN] if history.is_pair else []
    return [(max(a.start, b.start), min(a.end, b.end)) for a, b in itertools.combinations(down, 2) if a.machine != b.machine and a.overlaps(b.start, b.end)]


def is_survivor(history: History, node: str, at: float) -> bool:
    """Its peer is down, and since then it has promoted its standby, or the peer has stopped in order. No other fault came near that moment."""
    for absence in history.faults_during(at, at, NODE_DOWN, peer_of(history, node)):
        others = [f for episode in episodes(history) if absence not in episode for f in episode]
        moments = [h.end for h in history.hooks if (h.step, h.node, h.status) == ("promote", node, 0) and absence.start < h.start]
        for moment in [*moments, *[absence.start] * (absence.kind == "stop")]:
            wiped = history.faults_during(moment, at, ("node_wipe",), node)
            if moment < at and not wiped and not any(f.overlaps(moment - RECOVERY, moment + SLACK) for f in others):
                return True
    return False
