"""The nodes of a cluster as an operator and a resolver use them: any node that runs will do."""

import itertools
import json
import pathlib
import random
import time
from typing import Any

from lab import Silence, ask, pki

from .clients import ZONE
from .etcd import Etcd
from .history import SERVICES, Command, History, Sample
from .network import MEMBERS, NODES, address
from .node import Node
from .store import Store

SAMPLING = 0.25  # seconds between two queries for one service on one node


class Cluster:
    node_type = Node
    query_timeout = 1.5

    def __init__(self, store: Store, programs: pathlib.Path, hooks: pathlib.Path, history: History, seed: str) -> None:
        assert store.setup.cluster
        self.history, self.commands, self.rng, self.turn = history, history.commands, random.Random(seed), itertools.count()
        self.etcd = Etcd([m for m in MEMBERS if m in history.machines], store.setup.cluster.etcd_auth, store.machines, store.logs)
        pki.authority(store.machines)
        (store.machines / "prepare").write_text(f"#!/bin/sh\nexec sleep {store.setup.cluster.prepare}\n")
        (store.machines / "prepare").chmod(0o755)
        self.nodes = {name: self.node_type(name, store, programs, hooks, history, self.etcd) for name in NODES if name in history.machines}
        self.statuses: dict[str, Any] = {}

    def running(self) -> list[Node]:
        return [node for node in self.nodes.values() if node.running]

    def any_node(self) -> Node:
        return self.rng.choice(self.running() or list(self.nodes.values()))

    def start(self) -> None:
        for node in self.nodes.values():
            if node.in_service:
                node.start()

    def status(self) -> dict[str, Any]:
        """By node."""
        self.statuses = {node.node: status for node in self.running() if (status := node.status())}
        return self.statuses

    def promising(self) -> tuple[str, ...]:
        return tuple(node.node for node in self.running() if node.promises_failover())

    def promises_failover(self) -> bool:
        return {node.node for node in self.running() if node.answers_queries} <= set(self.promising())

    def is_formed(self) -> bool:
        """Every node hears every other one, and all sites are in rotation."""
        statuses, recent = self.status().values(), [s for s in self.history.samples[-100:] if s.asked > time.time() - 1.5]
        hear = len(statuses) == len(self.running()) and all(node["heard"] for status in statuses for node in status["cluster"]["nodes"])
        usual = {"shop": self.history.sites[0], "www": "+".join(self.history.sites), "mail": self.history.sites[0]}
        return hear and {(s.node, s.service, s.site) for s in recent} == {(node.node, *answer) for node in self.running() if node.answers_queries for answer in usual.items()}

    def command(self, *words: str, offered: bool = False, node: str = "") -> Command:
        """An offered command goes to a node that has offered it, and has that node's names for the datacenters."""
        if offered:
            offering = [self.nodes[name] for name, status in self.statuses.items() if " ".join(words) in json.dumps(status)]
            return self.rng.choice(offering or [self.any_node()]).command(*words, offered=True)
        chosen = self.nodes[node] if node and self.nodes[node].running else self.any_node()
        return chosen.command(*map(chosen.name_of, words))

    def addresses(self) -> list[str]:
        """In turn. A resolver soon learns to avoid a name server that is down."""
        nodes = [address(node.node) for node in self.running() if node.answers_queries]
        first = next(self.turn) % max(1, len(nodes))
        return nodes[first:] + nodes[:first]

    def save_status(self) -> None:
        for node in self.running():
            node.save_status()

    def observe(self, node: Node) -> None:
        """Records a node's answers, from the moment at which it starts."""
        while True:
            pause = SAMPLING if node.answers_queries else 0.1
            for service in SERVICES if node.answers_queries else ():
                asked = time.time()
                try:
                    addresses = ask((address(node.node), 53), f"{service}.{ZONE}", timeout=self.query_timeout).addresses
                except (Silence, OSError):
                    pause = 0.1
                    break
                site = "+".join(site for site in self.history.sites if address(site) in addresses)
                self.history.samples.append(Sample(node.node, service, site, asked, time.time()))
            time.sleep(pause)
