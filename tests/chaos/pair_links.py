"""The links of a pair's datacenters. Each is recorded as the faults that it consists of, most of which the judge knows from other schedules."""

import math

from .history import Fault
from .power import Power


class Links:
    def __init__(self, power: Power) -> None:
        self.power, self.history = power, power.history

    def is_down(self, link: str) -> bool:
        """Of `public` and `private`."""
        return self.power.active(self.history.sites[0], link)

    def cut(self, links: tuple[str, ...], site: str, primary: str) -> dict[str, list[Fault]]:
        """All at once. Only `site` loses its references. Without its public and its private link the pair has a partition."""
        sites = self.history.sites
        parts = {"public": [*(("public", each, "") for each in sites), *(("isolate", "", node) for node in self.history.machines)],
                 "private": [*((kind, each, "") for kind in ("private", "firewall") for each in sites), *(("stall", each, "") for each in sites if each != primary)],
                 "switch": [("no_switch", each, "") for each in sites], "references": [("no_references", site, "")]}
        with self.power.lock:
            splits = all(link in links or self.is_down(link) for link in ("public", "private")) and not self._partitions()
            faults = iter(self.power.begin_together(*(part for link in links for part in parts[link]), *[("partition", primary, "")] * splits))
        return {link: [next(faults) for _ in parts[link]] for link in links}

    def repair(self, faults: list[Fault]) -> None:
        with self.power.lock:
            self.power.end_together(faults)
            if not (self.is_down("public") and self.is_down("private")):
                self.power.end_together(self._partitions())

    def _partitions(self) -> list[Fault]:
        return [f for f in self.history.faults if f.kind == "partition" and f.end == math.inf]
