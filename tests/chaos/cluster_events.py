"""Carries out the events that only a cluster has, and passes the others on to events.py."""

import contextlib
import dataclasses
import math
import pathlib
import threading
import time
from collections.abc import Callable, Iterator

from lab import Failure
from lab.load import Load

from . import pager, processes
from .anchors import has_occurred, is_idle
from .clients import SERVICE
from .cluster import Cluster
from .events import Events, sleep_until
from .history import Fault, History, Promise
from .network import MEMBERS, NODES, OFF, address
from .node import Edition, Node
from .power import Power
from .promotions import find_promotions, primary_at
from .schedule import CLUSTER_FAULTS, Event
from .store import Store
from .violation import NODE_DOWN, concerns

ANCHOR_PATIENCE = 150
AFTERMATH = 4  # a schedule lasts this much longer after work on a node, which may yet start a hook


class ClusterEvents(Events):
    promotion_patience = 45  # includes the wait for the timeout of a hook whose node was lost

    def __init__(self, store: Store, power: Power, cluster: Cluster, history: History, events: tuple[Event, ...]) -> None:
        super().__init__(store, power, cluster, history)
        self.cluster, self.events, self.finished = cluster, events, [threading.Event() for _ in events]
        for event in events:
            if event.node == "hook":
                (store.logs / f"hold-{event.anchor}").touch()  # see logged-hook

    def primary(self) -> str:
        """A hook that was interrupted may have promoted its target."""
        history = self.history.snapshot()
        return primary_at(history, find_promotions(history), math.inf)

    def carry_out(self, event: Event) -> None:
        number = next(n for n, each in enumerate(self.events) if each is event)
        if event.anchor == "previous":
            self.finished[number - 1].wait()
        elif event.anchor:
            self._wait_for(event.anchor, ANCHOR_PATIENCE)
        time.sleep(event.at)
        self._dispatch(event, self._node(event), self._site(event.role))
        self.finished[number].set()
        time.sleep(AFTERMATH)

    def _dispatch(self, event: Event, node: Node, site: str) -> None:
        if event.kind in ("site_loss", "site_shutdown"):
            self._lose_site(event, site)
        elif event.kind == "etcd_restore":
            self._restore_etcd(event)
        elif event.kind in CLUSTER_FAULTS:
            self._node_fault(event, node, site)
        elif event.kind in ("change_check", "add_service", "rename", "add_node", "remove_node"):
            self._change(event, node, site)
        elif event.kind == "new_release":
            self._upgrade_under_load(node, "new", node.release)
        elif event.kind in ("drain", "freeze", "drain_www", "freeze_mail"):
            self._cluster_override(event, node, *event.kind.split("_"), *([site] if site else []))
        elif event.kind == "wait":
            self._wait_for(event.until, event.lasts)
        elif event.kind == "switchover":
            self._switch(event, node, site)
        else:
            self._begin(event, site)

    def _wait_for(self, anchor: str, seconds: float) -> None:
        sleep_until(lambda: anchor and (has_occurred(self.history, anchor) or is_idle(self.history)), seconds)

    def _node(self, event: Event) -> Node:
        name = event.node
        if name == "hook":
            name = next((h.node for h in reversed(self.history.hooks) if h.step == event.anchor), "")
        return self.cluster.nodes[name] if name else self.cluster.any_node()

    def _note(self, text: str) -> None:
        self.history.work.append((time.time(), text))

    # ---- faults

    def _take_down(self, kind: str, node: Node) -> Fault:
        with self.power.lock:
            node.running = False
            fault = self.power.begin(kind, "", node.node)
            if kind == "node_wipe":
                node.wipe()
            elif kind == "kill":
                node.kill()
        if kind == "stop":
            node.stop()
            with self.power.lock:
                processes.kill(node.place, spared=processes.find(node.place, pager.PROCESS))  # what is left, as systemd does
        return fault

    def _bring_up(self, fault: Fault) -> None:
        with self.power.lock:
            self.power.end(fault)
            if self.power.active(fault.machine, *OFF, *NODE_DOWN):
                return
            if fault.machine in MEMBERS:
                self.cluster.etcd.start(fault.machine)
            elif self.cluster.nodes[fault.machine].in_service:
                self.cluster.nodes[fault.machine].start()

    def _node_fault(self, event: Event, node: Node, site: str) -> None:
        fault = self._take_down(event.kind, node) if event.kind in NODE_DOWN else self.power.begin(event.kind, site, node.node)
        if event.node == "hook":
            (self.store.logs / f"hold-{event.anchor}").unlink(missing_ok=True)
        if event.until:
            sleep_until(lambda: has_occurred(self.history, event.until) and all(h.end < time.time() - 2 for h in self.history.hooks) or is_idle(self.history), event.lasts)
        else:
            time.sleep(event.lasts)
        if event.kind in NODE_DOWN:
            self._bring_up(fault)
        else:
            self.power.end(fault)

    def _lose_site(self, event: Event, site: str) -> None:
        """With its nodes and its etcd member. In an orderly shutdown the nodes stop a second earlier."""
        promising = self.cluster.promising()
        self.history.promises.append(Promise(time.time(), bool(promising), promising))
        machines = [machine for machine, there in self.history.machines.items() if there == site]
        nodes = [self.cluster.nodes[machine] for machine in machines if machine in NODES]
        stops = [self._take_down("stop", node) for node in nodes if event.kind == "site_shutdown"]
        time.sleep(1 if stops else 0)
        with self.power.lock:
            for node in nodes:
                node.running = False
            loss, *others = self.power.begin_together(("power", site, ""), *(("node_power" if m in NODES else "etcd_power", "", m) for m in machines))
        sleep_until(lambda: event.role == "primary" and self._replaced(loss), event.lasts)
        self._wait_for_page()
        self.power.end(loss)
        for fault in (*stops, *others):
            self._bring_up(fault)

    def _restore_etcd(self, event: Event) -> None:
        with self.power.lock:
            faults = self.power.begin_together(*(("etcd_restore", "", member) for member in self.cluster.etcd.members))
        for fault in faults:
            self.cluster.etcd.restore(fault.machine)
        time.sleep(event.lasts)
        for fault in faults:
            self._bring_up(fault)

    # ---- routine work

    def _change(self, event: Event, node: Node, site: str) -> None:
        if event.kind == "change_check":
            self._roll_out(event, node, lambda edition: dataclasses.replace(edition, path="/ready"))
        elif event.kind == "add_service":
            self._roll_out(event, node, lambda edition: dataclasses.replace(edition, billing=True))
        elif event.kind == "rename":
            self._roll_out(event, node, lambda edition: dataclasses.replace(edition, renamed=edition.renamed | {site}))
        elif event.kind == "add_node":
            new = self.cluster.nodes[NODES[3]]
            self._roll_out(event, node, lambda edition: dataclasses.replace(edition, members=edition.members | {new.node}))
            with self.power.lock:
                self._note(f"{new.node} is added in {self.history.machines[new.node]}")
                new.in_service = True
                if not self.power.active(new.node, *NODE_DOWN):
                    new.start()
        else:
            self._note(f"{node.node} is removed")
            node.in_service = False
            self._bring_up(self._take_down("stop", node))
            self._roll_out(event, node, lambda edition: dataclasses.replace(edition, members=edition.members - {node.node}))

    def _roll_out(self, event: Event, first: Node, change: Callable[[Edition], Edition]) -> None:
        """One node at a time. A node that is down gets the file, and reads it when it starts."""
        for number, node in enumerate(sorted(self.cluster.nodes.values(), key=lambda node: node is not first)):
            time.sleep(event.lasts / 2 if number and node.in_service else 0)
            with self.power.lock:
                node.edition = change(node.edition)
                if node.node in node.edition.members:
                    node.configure()
            if node.in_service:
                self._note(f"{event.kind} reaches {node.node}")
            if node.running and node.setup.restarts:
                self._bring_up(self._take_down("stop", node))
                sleep_until(lambda: not node.running or node.status(), 30)
            for _ in range(0 if node.setup.restarts else 30):
                if not node.running or node.command("reload").status == 0:
                    break
                time.sleep(1)

    def _upgrade_under_load(self, node: Node, name: str, release: tuple[pathlib.Path, pathlib.Path]) -> None:
        with self._under_load(node, f"gets the {name} release"):
            node.install(*release)
            for _ in range(15):  # a `preflight` may start at any time
                if "a hook is running" not in node.command("upgrade").last_line:
                    break
                time.sleep(2)
            sleep_until(node.runs_installed, 30)
        if not node.runs_installed():
            raise Failure(f"{node.node} still runs its previous program: see operator.log")

    @contextlib.contextmanager
    def _under_load(self, node: Node, step: str) -> Iterator[None]:
        self._note(f"{node.node} {step}")
        with Load((address(node.node), 53), SERVICE, map(address, self.history.sites), rate=100, patience=10) as load:
            time.sleep(0.5)
            yield
            time.sleep(1.5)
        self._note(f"{node.node} under load: {load.summary()}")
        if not load.good():
            self.history.dropped.append((time.time(), f"{node.node} {step}, and loses queries: {load.summary()}"))

    def _switch(self, event: Event, node: Node, site: str) -> None:
        """A switchover back waits until Fairway accepts the standby that has just rejoined."""
        for _ in range(10 if event.anchor in ("rejoined", "previous") else 1):
            begun = len(self.history.hooks)
            if self.cluster.command("switch", "shop", "--to", site, node=node.node).status != 1 or any(h.step != "preflight" for h in self.history.hooks[begun:]):
                break
            time.sleep(1.5)

    def _cluster_override(self, event: Event, node: Node, verb: str, *scope: str) -> None:
        """It is ended on any node. Without a duration it stays."""
        if self.cluster.command(verb, *scope, "--reason", "chaos test", node=node.node).status in (0, 3) and event.lasts:
            self._wait_for(event.until, event.lasts)
            refusals = 0
            for _ in range(30):
                status = self.cluster.command(f"un{verb}", *scope).status
                refusals += status != 3 and not (verb == "drain" and self._frozen())
                if status == 0 or refusals == 5:
                    break
                time.sleep(2)

    def _frozen(self) -> bool:
        orders = [c for c in self.history.commands if c.words[0] in ("freeze", "unfreeze") and c.status == 0 and concerns(c, "shop")]
        return bool(orders) and orders[-1].words[0] == "freeze"
