"""Carries out the events that only a pair has, and passes the others on to cluster_events.py."""

import math
import time

from .cluster_events import ClusterEvents
from .events import sleep_until
from .history import Fault, History, Promise
from .node import Node
from .pair import Pair
from .pair_links import Links
from .power import Power
from .schedule import Event
from .store import Store


class PairEvents(ClusterEvents):
    promotion_patience = 20

    def __init__(self, store: Store, power: Power, pair: Pair, history: History, events: tuple[Event, ...]) -> None:
        super().__init__(store, power, pair, history, events)
        self.pair, self.links = pair, Links(power)

    def _dispatch(self, event: Event, node: Node, site: str) -> None:
        if event.kind == "links":
            self._lose_links(event, site)
        else:
            super()._dispatch(event, node, site)

    def _node(self, event: Event) -> Node:
        """`primary` and `standby` name the node in that site."""
        return self._node_in(self._site(event.node)) if event.node in ("primary", "standby") else super()._node(event)

    def _node_in(self, site: str) -> Node:
        return next(node for name, node in self.cluster.nodes.items() if self.history.machines[name] == site)

    def _lose_links(self, event: Event, site: str) -> None:
        """After a failover they stay down for `pause`, so that the old primary boots without them."""
        outage = Fault(event.kind, self.primary(), time.time())
        lost = self.links.cut(event.links, site, outage.site)
        sleep_until(lambda: self._replaced(outage), event.lasts)
        self._repair(lost, event.pause, self._replaced(outage))

    def _cut_links(self, primary: str, whole_uplink: bool) -> list[Fault]:
        lost = self.links.cut(("public", "private", *["references"] * whole_uplink), primary, primary)
        return [f for f in self.history.faults if f.start == lost["public"][0].start]

    def _repair(self, lost: dict[str, list[Fault]], pause: float, waits_first: bool) -> None:
        for number, faults in enumerate(lost.values()):
            time.sleep(pause if number or waits_first else 0)
            self._wait_for_page()
            self.links.repair(faults)

    def _lose_site(self, event: Event, site: str) -> None:
        """Its database, its node and its Alertmanager boot at once, and before the links of the event. Until `late`, it stays off after a failover."""
        promising, node = self.cluster.promising(), self._node_in(site)
        self.history.promises.append(Promise(time.time(), bool(promising), promising))
        stops = [self._take_down("stop", node)] if event.kind == "site_shutdown" else []
        time.sleep(1 if stops else 0)
        with self.power.lock:
            node.running = False
            loss, node_loss = self.power.begin_together(("power", site, ""), ("node_power", site, node.node))
        sleep_until(lambda: event.role == "primary" and event.until != "late" and self._replaced(loss), event.lasts)
        self._wait_for_page()
        sleep_until(lambda: not self.power.active(site, "cut_off"), 3)
        lost = self.links.cut(event.links, site, self.primary()) if event.links and not self._was_approved(loss.start) else {}
        if self._was_approved(loss.start):
            sleep_until(lambda: not self.links.is_down("public"), 120)
        self.power.end(loss)
        for fault in (*stops, node_loss):
            self._bring_up(fault)
        self._repair(lost, event.pause, True)

    def _awaits_page(self) -> bool:
        """None can arrive while both nodes are down."""
        return bool(self.cluster.running()) and super()._awaits_page()

    def _was_approved(self, since: float) -> bool:
        """docs/cluster-operations.md then tells the operator to keep the old primary off until the nodes are connected."""
        return any(c.words[0] == "approve" and c.status != 1 and c.start > since for c in self.history.commands)

    def _switch_on(self, cut_off: Fault) -> None:
        began = min((f.start for f in self.history.faults if f.overlaps(cut_off.start, cut_off.start)), default=cut_off.start)
        if self._was_approved(began):
            sleep_until(lambda: not self.links.is_down("public") and (self.power.active(cut_off.site, "power") or len(self.cluster.running()) == 2), 120)
        super()._switch_on(cut_off)

    def _bring_up(self, fault: Fault) -> None:
        """With --without-cluster the operator has vouched that this node stays down during the switch."""
        def is_vouched_for() -> bool:
            given = [c.end for c in self.history.commands if "--without-cluster" in c.words and c.start > fault.start]
            return bool(given) and max([*given, *(h.end for h in self.history.hooks if h.step in ("prepare", "fence", "promote") and h.start > fault.start)],
                                       default=-math.inf) > time.time() - 3
        sleep_until(lambda: not is_vouched_for(), 60)
        super()._bring_up(fault)
