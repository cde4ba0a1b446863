"""A trial with a pair of name servers."""

import pathlib

from .cluster_trial import DATACENTERS, ClusterTrial
from .events import Events
from .linking_events import LinkingEvents
from .name_server import Fairway
from .pair import PAIR, Pair
from .pair_events import PairEvents


class PairTrial(ClusterTrial):
    def _machines(self) -> dict[str, str]:
        self.history.machines.update(zip(PAIR, DATACENTERS))
        return self.history.machines

    def _cluster(self, programs: pathlib.Path, hooks: pathlib.Path) -> tuple[Fairway, Events]:
        self.cluster = self.pair = Pair(self.store, programs, hooks, self.history, self.schedule.name)
        events = PairEvents if self.pair.is_linked() else LinkingEvents
        return self.pair, events(self.store, self.power, self.pair, self.history, self.schedule.events)

    def _can_fail_over(self) -> bool:
        """Of two unlinked nodes, that with the hooks would be lost with a primary beside it."""
        return super()._can_fail_over() and (self.pair.is_linked() or self.history.machines[PAIR[1]] != self.history.sites[0])

    def _start_pager(self) -> None:
        self.pair.start_alertmanagers()
