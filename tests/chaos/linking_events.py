"""Carries out the steps of docs/upgrading.md that link two name servers or separate them, and passes other events on to pair_events.py."""

import dataclasses

from lab import Failure

from .node import Node
from .pair import PairNode
from .pair_events import PairEvents
from .schedule import Event
from .store import wait_for


class LinkingEvents(PairEvents):
    def _dispatch(self, event: Event, node: Node, site: str) -> None:
        assert isinstance(node, PairNode)
        if event.kind in ("link", "unlink"):
            self._reload(node, event.kind == "link")
        elif event.kind in ("gossip", "no_gossip"):
            node.gossips = event.kind == "gossip"
            self._note(f"the Alertmanager of {node.node} restarts with {event.kind}")
            node.start_alertmanager()
        elif event.kind == "old_release":
            self._upgrade_under_load(node, "old", node.older)
        elif event.kind == "command":
            if node.command(*event.words).status != 0:
                raise Failure(f"`{' '.join(event.words)}` has failed on {node.node}: see operator.log")
        elif event.kind == "settle":
            self._settle()
        else:
            super()._dispatch(event, node, site)

    def _reload(self, node: PairNode, linked: bool) -> None:
        with self._under_load(node, "is linked" if linked else "is unlinked"):
            node.edition = dataclasses.replace(node.edition, linked=linked)
            node.configure()
            if node.command("reload").status != 0:
                raise Failure(f"{node.node} refuses its configuration: see operator.log")

    def _settle(self) -> None:
        """Waits until an old primary has rejoined and, in a pair, failover is ready. Then it logs the status, and notes each node's overrides."""
        def has_rejoined() -> bool:
            hooks = [h for h in self.history.hooks if h.step != "preflight"]
            return not hooks or (hooks[-1].step, hooks[-1].status) == ("rejoin", 0)

        wait_for("the old primary has rejoined", has_rejoined, 90)
        if self.pair.is_linked():
            wait_for("both nodes report automatic failover as ready", self.pair.promises_failover, 60)
        for node in self.pair.members():
            node.command("status")
            self._note(f"{node.node} has the overrides: {', '.join(sorted(override['id'] for override in node.status()['overrides']))}")
