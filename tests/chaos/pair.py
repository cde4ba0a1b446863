"""The two nodes of a pair, each with an Alertmanager on its machine."""

import json
import pathlib
import signal
import urllib.request
from typing import Any

from lab.network import inside

from . import pager, processes
from .cluster import Cluster
from .etcd import Etcd
from .events import sleep_until
from .history import History
from .network import NODES, address
from .node import Edition, Node
from .store import Store

PAIR = NODES[:2]
GOSSIP_PORT = 9094


class PairNode(Node):
    """While the nodes are unlinked, ns2 runs the hooks, and each node has an Alertmanager of its own."""

    def __init__(self, name: str, store: Store, programs: pathlib.Path, hooks: pathlib.Path, history: History, etcd: Etcd) -> None:
        super().__init__(name, store, programs, hooks, history, etcd)
        self.edition, self.gossips = Edition(frozenset(PAIR), linked=self.setup.linked), self.setup.linked

    def configuration(self) -> dict[str, Any]:
        configuration = super().configuration()
        configuration["alerts"]["alertmanager"] = [f"http://{address(node)}:{pager.PORT}" for node in (PAIR if self.edition.linked else [self.node])]
        if self.edition.linked:
            del configuration["cluster"]["etcd"]
            configuration["cluster"]["pair"] = True
        else:
            del configuration["cluster"]
            configuration["node"] |= {"datacenter": self.history.machines[self.node], "runbook": self.node == PAIR[1]}
        return configuration

    def start(self) -> None:
        """After a power loss, the Alertmanager starts at the same time."""
        super().start()
        if not processes.find(self.place, pager.PROCESS):
            self.start_alertmanager()

    def start_alertmanager(self) -> None:
        """Stops one that runs."""
        processes.send(running := processes.find(self.place, pager.PROCESS), signal.SIGTERM)
        sleep_until(lambda: not any(map(processes.is_alive, running)), 30)
        peers = [f"--cluster.peer={address(node)}:{GOSSIP_PORT}" for node in PAIR]
        gossip = [f"--cluster.listen-address={address(self.node)}:{GOSSIP_PORT}", "--cluster.peer-timeout=1s", *peers] if self.gossips else ["--cluster.listen-address="]
        processes.spawn(self.place, self.store.logs / f"{self.node}-alertmanager.log", "prometheus-alertmanager", *gossip,
                        f"--config.file={self.release[0] / pager.CONFIGURATION}", f"--web.listen-address={address(self.node)}:{pager.PORT}",
                        f"--storage.path={self.store.machines}/{self.node}-alertmanager")
        sleep_until(lambda: processes.find(self.place, pager.PROCESS), 5)  # `start` ends a process that has not got its name yet

    def alertmanager_is_ready(self) -> bool:
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{address(self.node)}:{pager.PORT}/api/v2/status", timeout=2) as response:
                cluster = json.load(response)["cluster"]
        except OSError:
            return False
        return not self.gossips or (cluster["status"] == "ready" and len(cluster["peers"]) == len(PAIR))


class Pair(Cluster):
    node_type = PairNode
    query_timeout = 3  # A node that starts holds a query for up to 2 s, and that first answer counts.

    def members(self) -> list[PairNode]:
        return [node for node in self.nodes.values() if isinstance(node, PairNode)]

    def start_alertmanagers(self) -> None:
        """Each reaches the pager whenever its machine has power."""
        for node in self.members():
            with inside(node.place):
                pager.listen(node.store, self.history.pages)
            node.start_alertmanager()

    def is_linked(self) -> bool:
        return all(node.edition.linked for node in self.members())

    def promises_failover(self) -> bool:
        return super().promises_failover() if self.is_linked() else PAIR[1] in self.promising()

    def is_formed(self) -> bool:
        return all(node.alertmanager_is_ready() for node in self.members()) and (not self.is_linked() or super().is_formed())

    def addresses(self) -> list[str]:
        """In turn, also one that is down."""
        return [address(node) for node in (PAIR[::-1] if next(self.turn) % 2 else PAIR)]
