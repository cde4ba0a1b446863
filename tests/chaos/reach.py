"""Whom each node of a cluster of three or more reaches at a moment, according to the faults."""

from .history import History
from .network import MEMBERS
from .violation import NODE_DOWN


def nodes_of(history: History) -> list[str]:
    return [machine for machine in history.machines if machine not in MEMBERS]


def is_cluster(history: History) -> bool:
    return len(nodes_of(history)) >= 3


def moments(history: History, start: float, end: float) -> list[float]:
    """Those at which a period may get worse."""
    return [start, *(f.start for f in history.faults if start < f.start < end)]


def _has(history: History, place: str, at: float, *kinds: str) -> bool:
    return bool(history.faults_during(at, at, kinds, place))


def _runs(history: History, machine: str, at: float) -> bool:
    absent = any((step == f"{machine} is removed" and when <= at) or (step.startswith(f"{machine} is added") and when > at) for when, step in history.work)
    return not absent and not _has(history, machine, at, *NODE_DOWN, "etcd_power", "etcd_restore")


def _reaches(history: History, node: str, other: str, at: float) -> bool:
    sites = {history.machines[node], history.machines[other]}
    return _runs(history, other, at) and (len(sites) == 1 or not any(_has(history, site, at, "partition") for site in sites))


def peers(history: History, node: str, at: float) -> list[str]:
    return [other for other in nodes_of(history) if other != node and _reaches(history, node, other, at)
            and not _has(history, node, at, "isolate") and not _has(history, other, at, "isolate")]


def has_majority(history: History, node: str, at: float) -> bool:
    return _runs(history, node, at) and 2 * (1 + len(peers(history, node, at))) > len(nodes_of(history))


def reaches_etcd(history: History, node: str, at: float) -> bool:
    """A deployment has a member on the machine of each node."""
    members = [machine for machine in history.machines if machine in MEMBERS] or nodes_of(history)
    return not _has(history, node, at, "etcd_cut") and 2 * sum(_reaches(history, node, member, at) for member in members) > len(members)
