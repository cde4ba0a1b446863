"""Short interruptions of the network, during which every machine keeps running and no operator intervenes."""

import math
import time
from dataclasses import dataclass

from lab.network import Rule, partition

from ..history import Fault, History, HookRun
from ..page_rules import DEADLINE, shows
from ..violation import Violation
from . import on_call
from .scenario import RECOVERY, Job, Scenario

AFTERMATH = 10  # seconds after an interruption in which its failed probes may still start a failover


@dataclass(frozen=True, kw_only=True)
class InterruptionJob(Job):
    uplink: bool
    lengths: tuple[int, ...]  # in seconds

    @property
    def title(self) -> str:
        return f"{super().title} {'uplink' if self.uplink else 'links'} {','.join(map(str, self.lengths))} s"

    def run(self) -> tuple[History, list[Violation]]:
        return (UplinkOutage if self.uplink else LinkInterruptions)(self).run()


class Interruptions(Scenario):
    approves = False
    reboots = False

    def __init__(self, job: InterruptionJob) -> None:
        super().__init__(job)
        self.lengths = job.lengths

    def _exercise(self) -> None:
        for seconds in self.lengths:
            self._expect_true_readiness()  # otherwise an earlier interruption could be what prevents a failover
            time.sleep(self.world.rng.uniform(0, self.history.timing.interval))
            self._episode(seconds)
        on_call.expect_resolution(self, "the interruption")

    def _episode(self, seconds: int) -> None:
        raise NotImplementedError

    def _interrupt(self, rules: list[Rule], faults: list[Fault], seconds: int) -> None:
        self.history.faults.extend(faults)
        self.world.network.filter("interruption", rules)
        time.sleep(seconds)
        self.world.network.filter("interruption", [])
        for fault in faults:
            fault.end = time.time()

    def _namespaces(self, site: str) -> list[str]:
        return [self.world.namespace(name) for name in self.world.hosts_in(site)]

    def _hooks_since(self, since: float) -> list[HookRun]:
        return [hook for hook in self.history.hooks if hook.step != "preflight" and hook.start > since]

    def _switches(self) -> list[dict[str, object]]:
        return [switch for node in self.nodes.values() for service in node.status().get("services", []) if (switch := service.get("switch"))]

    def _expect_recovery(self) -> None:
        self._expect_served("END")
        for site in self.layout.sites:
            self._expect_healthy("G9", site)
        self._check("")


class LinkInterruptions(Interruptions):
    """Between the two database sites. Clients, references, fence agents and a third location still reach both."""

    def _episode(self, seconds: int) -> None:
        begin, what = time.time(), f"an interruption of {seconds} s"
        primary, standby = self.layout.sites
        self._interrupt(partition(self._namespaces(primary), self._namespaces(standby)), self._faults(begin), seconds)
        time.sleep(AFTERMATH)
        self.expect("END", f"no switch is left after {what}", lambda: not self._switches(), RECOVERY, needed=True)
        hooks = [hook.name for hook in self._hooks_since(begin)]
        self.expect("LINKS", f"{what} runs no hook but preflight (run: {hooks})", lambda: not hooks, 0, needed=True)
        self._expect_recovery()
        written = {write.row for write in list(self.history.writes)}
        self.expect("LINKS", f"both databases have all {len(written)} acknowledged writes after {what}",
                    lambda: all(written <= {row for row, in self.applications.ask(site, "SELECT id FROM orders") or ()} for site in self.layout.sites), RECOVERY)

    def _faults(self, now: float) -> list[Fault]:
        """Those of a pair are as in pair_links.py. In a cluster the primary's site stays connected to the majority."""
        primary, standby = self.layout.sites
        if not self.layout.is_pair:
            return [Fault("partition", standby, now), Fault("stall", standby, now)]
        return [*(Fault(kind, site, now) for kind in ("public", "private", "firewall") for site in self.layout.sites),
                *(Fault("isolate", "", now, machine=name) for name in self.nodes), Fault("stall", standby, now), Fault("partition", primary, now)]


class UplinkOutage(Interruptions):
    """Nothing enters or leaves the primary's site, whose local writer continues. Its BMC is unreachable, but the provider's power switch works."""

    def _episode(self, seconds: int) -> None:
        begin, (site, standby) = time.time(), self.layout.sites
        self.world.power_switches.set_site(site, False)
        self._interrupt(self._isolation(site), [Fault("partition", site, begin), Fault("stall", standby, begin)], seconds)
        self.world.power_switches.set_site(site, True)
        time.sleep(AFTERMATH)
        self.expect("UPLINK", f"writes resume without an operator after an outage of {seconds} s, or a critical page has a valid reason",
                    lambda: self._has_resumed() or self._may_wait(begin), RECOVERY, needed=True)
        if not self._has_resumed():
            self.approves = True
            self.expect("UPLINK", "writes resume after the approval", self._has_resumed, RECOVERY, needed=True)
        self.serving = self._written_since(begin)
        if self.world.off:
            self.expect("G7", "the power-off reaches the pager", lambda: any(page.severity and page.at > begin for page in self.history.pages), DEADLINE)
            self.world.restore(site, [])
        if self.serving != site:
            self._expect_rejoin(site, begin)
        self._expect_recovery()

    def _isolation(self, site: str) -> list[Rule]:
        local = ", ".join(address for name in self.world.hosts_in(site) for address in self.layout.hosts[name].addresses)
        return [(chain, f'{link} "{name}" ip {end} != {{ {local} }} drop') for name in self._namespaces(site)
                for chain, link, end in (("prerouting", "iifname", "daddr"), ("postrouting", "oifname", "saddr"))]

    def _has_resumed(self) -> bool:
        return not self._switches() and bool(self._written_since(time.time() - 1))

    def _may_wait(self, since: float) -> bool:
        """After a failed hook, or with a lag above max_lag after a power-off, which no hook can undo. Both need a critical page."""
        failed = any(hook.status != 0 for hook in self._hooks_since(since))
        lags = bool(self.world.off) and "max_lag" in str(self._switches())
        asks = any(request.end == math.inf for request in self.history.requests)
        return (failed or lags) and asks and shows(self.history, time.time(), approval=True)
