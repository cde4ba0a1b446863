"""A trial with three nodes and an etcd."""

import pathlib
import threading
import time

from lab.world import run

from .cluster import Cluster
from .cluster_events import ClusterEvents
from .events import Events
from .name_server import Fairway
from .network import MEMBERS, NODES
from .store import wait_for
from .trial import Trial

DATACENTERS = ("east", "west", "cloud")


class ClusterTrial(Trial):
    patience = 50  # another node takes over only after the timeout of a hook

    def _machines(self) -> dict[str, str]:
        assert self.schedule.setup.cluster
        machines = self.history.machines
        machines.update(zip(NODES, DATACENTERS))
        machines.update(zip(MEMBERS, DATACENTERS[-self.schedule.setup.cluster.etcd_members:]))
        self.history.witnesses = (NODES[2],) if self.schedule.setup.cluster.witness else ()
        for event in self.schedule.events:
            if event.kind == "add_node":  # beside the node with which its rollout begins
                machines[NODES[3]] = machines[event.node]
        return machines

    def _fairway(self, programs: pathlib.Path, hooks: pathlib.Path) -> tuple[Fairway, Events]:
        # This resolver refuses at once, so that no lookup waits for a timeout.
        (self.store.machines / "resolv.conf").write_text("nameserver 127.0.0.1\n")
        if pathlib.Path("/etc/resolv.conf").exists():
            run("mount", "--bind", self.store.machines / "resolv.conf", "/etc/resolv.conf")
        return self._cluster(programs, hooks)

    def _cluster(self, programs: pathlib.Path, hooks: pathlib.Path) -> tuple[Fairway, Events]:
        self.cluster = Cluster(self.store, programs, hooks, self.history, self.schedule.name)
        return self.cluster, ClusterEvents(self.store, self.power, self.cluster, self.history, self.schedule.events)

    def _start(self, template: pathlib.Path) -> list[threading.Thread]:
        if self.cluster.etcd.members:
            self.cluster.etcd.install()
        for node in self.cluster.nodes.values():
            self.background(self.cluster.observe, node)
        writers = super()._start(template)
        wait_for("the nodes hear each other and agree", self.cluster.is_formed, 60)
        if any(event.kind == "etcd_restore" for event in self.schedule.events):
            self.cluster.etcd.save()
        time.sleep(0.5)
        return writers
